package parser

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// acceptAlterMethod parses an optional ALGORITHM or LOCK clause.
func (p *parser) acceptAlterMethod(a *ast.AlterTable) bool {
	switch {
	case p.Accept(lexer.Algorithm):
		a.Algorithm = p.parseAlterChoice(errno.UnknownAlterAlgorithm, ast.AlgorithmInstant, ast.AlgorithmInPlace, ast.AlgorithmCopy)
	case p.Accept(lexer.Lock):
		a.Lock = p.parseAlterChoice(errno.UnknownAlterLock, ast.AlterLockNone, ast.AlterLockShared, ast.AlterLockExclusive)
	default:
		return false
	}
	return true
}

// parseAlterChoice parses one of the given words. It returns "" for DEFAULT.
func (p *parser) parseAlterChoice(unknown errno.Code, words ...string) string {
	if p.AcceptEqual(); p.Accept(lexer.Default) {
		return ""
	}
	from := p.Tok.From
	word := p.ParseIdentifier()
	choice := lexer.Upper(word)
	if !slices.Contains(words, choice) {
		p.FailWithCode(unknown, word)
	}
	if choice == ast.AlgorithmInstant || choice == ast.AlgorithmInPlace || choice == ast.AlterLockNone {
		p.onlineChoices = append(p.onlineChoices, [2]int{from, p.PrevEnd})
	}
	return choice
}

// WithoutOnlineDemands returns an ALTER TABLE, CREATE INDEX or DROP INDEX with DEFAULT in place of ALGORITHM's INSTANT and
// INPLACE, and of LOCK's NONE.
func WithoutOnlineDemands(text []byte, o *Options) (_ []byte, err error) {
	p := newParser(slices.Clone(text), o)
	defer p.release(&err)
	p.standard = o.Personality.NestsQueryExpressions()
	p.parseStatement()
	var result []byte
	at := 0
	for _, word := range p.onlineChoices {
		result, at = append(append(result, text[at:word[0]]...), " DEFAULT "...), word[1]
	}
	return append(result, text[at:]...), nil
}

// parseIndexMethod parses the ALGORITHM and LOCK clauses at the end of CREATE INDEX and DROP INDEX.
func (p *parser) parseIndexMethod(a *ast.AlterTable) *ast.AlterTable {
	for p.acceptAlterMethod(a) {
	}
	return a
}

// parseAlterAttribute parses what follows ALTER in a clause of ALTER TABLE.
func (p *parser) parseAlterAttribute() (c ast.AlterSpec) {
	complete := true
	switch p.AcceptOne(lexer.Index, lexer.Check, lexer.Constraint, lexer.Column) {
	case lexer.Index:
		c.Kind, c.Name = ast.SetKeyVisibility, p.ParseIdentifier()
		complete = p.acceptVisibility(&c.Key.Invisible)
	case lexer.Check:
		c.Kind, c.Name = ast.AlterCheck, p.ParseIdentifier()
		complete = p.acceptEnforcement(&c.Check.NotEnforced)
	case lexer.Constraint:
		c.Kind, c.Name = ast.AlterConstraint, p.ParseIdentifier()
		complete = p.acceptEnforcement(&c.Check.NotEnforced)
	default:
		c = p.parseAlterColumn()
	}
	if !complete {
		p.Fail()
	}
	return c
}

func (p *parser) parseAlterColumn() ast.AlterSpec {
	c := ast.AlterSpec{Kind: ast.SetDefault, Name: p.parseFieldName()}
	if p.Accept(lexer.Drop) {
		p.Expect(lexer.Default)
		return c
	}
	if p.Expect(lexer.Set); p.acceptVisibility(&c.Column.Invisible) {
		c.Kind = ast.SetColumnVisibility
	} else if p.Expect(lexer.Default); p.Is('(') {
		c.Column.DefaultExpr = p.parseParenExpr()
	} else {
		c.Column.Default = p.parseConstant()
	}
	return c
}

// parseAlterRename parses what follows RENAME in a clause of ALTER TABLE.
func (p *parser) parseAlterRename() (c ast.AlterSpec) {
	switch {
	case p.IsOneOf(lexer.Index, lexer.Key) && lexer.IsIdentifier(p.Peek()):
		p.Next()
		c.Kind, c.Name = ast.RenameKey, p.ParseIdentifier()
		p.Expect(lexer.To)
		c.Key.Name = p.checkName(p.ParseIdentifier(), errno.WrongNameForIndex)
	case p.Accept(lexer.Column):
		c.Kind, c.Name = ast.RenameColumn, p.ParseIdentifier()
		p.Expect(lexer.To)
		c.Column.Name = p.ParseIdentifier()
	default:
		p.AcceptOne(lexer.To, '=', lexer.As)
		c.Kind, c.Table = ast.RenameTo, p.parseTableName()
	}
	return c
}
