package parser

import (
	"cmp"
	"slices"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
	"github.com/pandabeardb/panda/internal/namecase"
)

// A commonTable is a common table expression that is in scope.
type commonTable struct {
	definition     *ast.DerivedTable // its Query is nil while that is being parsed
	tokens         int               // the size of the query, with its references expanded
	selfReferences int
}

// commonTablesMax bounds the common table expressions in scope, which are searched for each table name.
const commonTablesMax = 1024

// parseWithStatement parses a SELECT, UPDATE or DELETE that begins with WITH.
func (p *parser) parseWithStatement() ast.Statement {
	defer p.endWith(len(p.commonTables))
	with := p.parseWith()
	switch p.Tok.Kind {
	case lexer.Update:
		s := p.parseUpdate().(*ast.Update)
		s.With = with
		return s
	case lexer.Delete:
		s := p.parseDelete().(*ast.Delete)
		if s.With = with; !s.MultiTable && p.findCommonTable(s.Tables[0]) != nil {
			p.FailWithCode(errno.NonUpdatableTable, s.Tables[0].Name, "DELETE")
		}
		return s
	}
	return &ast.SelectStatement{Query: p.parseQueryAfterWith(with, contextTop)}
}

// parseWith parses an optional WITH clause. Its names stay in scope until endWith.
func (p *parser) parseWith() (with []*ast.DerivedTable) {
	if !p.Accept(lexer.With) {
		return nil
	}
	recursive := p.atUnquoted("recursive") && lexer.IsIdentifier(p.Peek())
	if recursive {
		p.Next()
	}
	p.ParseList(func() {
		d := p.parseCommonTable(recursive)
		if slices.ContainsFunc(with, func(other *ast.DerivedTable) bool { return other.Common.Name == d.Common.Name }) {
			p.FailWithCode(errno.NonuniqTable, d.Common.Name)
		}
		with = append(with, d)
	})
	return with
}

func (p *parser) endWith(outer int) { p.commonTables = p.commonTables[:outer] }

func (p *parser) parseCommonTable(recursive bool) *ast.DerivedTable {
	if len(p.commonTables) == commonTablesMax {
		p.FailWithCode(errno.TooManyTables, commonTablesMax)
	}
	start := p.TokenCount()
	d := &ast.DerivedTable{Common: &ast.CommonTable{Name: p.foldName(p.checkName(p.ParseIdentifier(), errno.WrongTableName)), Number: start}}
	if p.Is('(') {
		d.Columns = p.ParseParenIdentifiers()
	}
	p.Expect(lexer.As)
	p.usesAddition = true
	c := &commonTable{definition: d}
	if recursive {
		p.commonTables = append(p.commonTables, c)
	}
	if d.Query = p.parseSubquery(); !recursive {
		p.commonTables = append(p.commonTables, c)
	}
	if c.tokens = p.TokenCount() - start; c.selfReferences > 0 {
		d.Common.Anchors = p.checkRecursion(d.Query, d.Common.Name, c.selfReferences)
	}
	return d
}

func (p *parser) foldName(name string) string {
	if p.foldsNames {
		return namecase.Lower(name)
	}
	return name
}

func (p *parser) findCommonTable(t *ast.TableName) *commonTable {
	for _, c := range slices.Backward(p.commonTables) {
		if t.Schema == "" && c.definition.Common.Name == p.foldName(t.Name) {
			return c
		}
	}
	return nil
}

// resolveCommonTable returns a reference to the common table expression that t names, or else t.
func (p *parser) resolveCommonTable(t *ast.TableName) ast.TableRef {
	c := p.findCommonTable(t)
	if c == nil {
		return t
	}
	reference := *c.definition
	reference.Alias = p.foldName(cmp.Or(t.Alias, t.Name))
	if t.Partitions != nil {
		p.FailWithCode(errno.PartitionClauseOnNonpartitioned)
	}
	for _, hint := range t.Hints {
		if len(hint.Names) > 0 {
			p.FailWithCode(errno.KeyDoesNotExists, hint.Names[0], reference.Alias)
		}
	}
	if reference.Query == nil {
		c.selfReferences++
		return &ast.RecursiveTable{Name: reference.Common.Name, Alias: reference.Alias}
	}
	p.CountRepeated(c.tokens)
	return &reference
}

// checkRecursion checks the form of a query that refers to itself, and returns the number of its anchors.
func (p *parser) checkRecursion(q *ast.Query, name string, references int) (anchors int) {
	if len(q.Selects) == 1 || q.Operator != ast.Union {
		p.FailWithCode(errno.RecursionRequiresUnion, name)
	}
	if q.Order != nil {
		p.FailWithCode(errno.NotSupportedYet, "ORDER BY over UNION in recursive Common Table Expression")
	}
	for i, s := range q.Selects {
		switch recursive := p.joinsItself(s.From, name); {
		case !recursive && i == anchors:
			anchors++
		case !recursive || i == 0:
			p.FailWithCode(errno.RecursionRequiresAnchor, name)
		case s.Group != nil:
			p.FailWithCode(errno.RecursionForbidsAggregation, name)
		case s.Distinct || s.Order != nil || s.Limit != nil:
			p.FailWithCode(errno.NotSupportedYet, "ORDER BY / LIMIT / SELECT DISTINCT in recursive query block of Common Table Expression")
		case i > anchors && !q.All[i-1] && q.All[len(q.All)-1]:
			p.FailWithCode(errno.NotSupportedYet, "recursive query blocks with UNION DISTINCT then UNION ALL, in recursive Common Table Expression")
		}
	}
	if references != len(q.Selects)-anchors {
		p.FailWithCode(errno.RecursionRequiresSingleReference, name)
	}
	return anchors
}

// joinsItself reports whether a FROM clause has a recursive reference. It fails if that table cannot be read first.
func (p *parser) joinsItself(from ast.TableRef, name string) bool {
	switch t := from.(type) {
	case *ast.RecursiveTable:
		return t.Name == name
	case *ast.Join:
		left, right := p.joinsItself(t.Left, name), p.joinsItself(t.Right, name)
		if right && !left && (t.Outer || t.Straight) {
			p.FailWithCode(errno.RecursionForbidsJoinOrder, name)
		}
		return left || right
	}
	return false
}
