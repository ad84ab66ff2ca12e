package parser

import (
	"errors"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// Queries have two grammars. That of MySQL 5.5 (select.go) has only flat UNIONs. The standard grammar
// (queryexpression.go) nests them, and rejects or reinterprets a few forms of 5.5. The personality chooses the grammar
// that is tried first, so a valid statement never changes its meaning.

// grammar is the grammar of one attempt to parse a statement.
type grammar struct {
	standard     bool
	usesAddition bool // the statement has a clause that MySQL 5.5 lacks
}

// parseInEitherGrammar implements Parse.
func parseInEitherGrammar(text []byte, o *Options) (ast.Statement, []byte, error) {
	g := grammar{standard: o.Personality.NestsQueryExpressions()}
	s, rest, err := parseInGrammar(text, o, &g)
	if err == nil || !dependsOnGrammar(err) {
		return s, rest, err
	}
	stored := o.StoredView || o.Program && g.standard // the other grammar may have accepted the definition
	if g.standard && !stored {
		return nil, nil, refuseByName(text, err)
	}
	g = grammar{standard: !g.standard}
	s, rest, second := parseInGrammar(text, o, &g)
	if second == nil && stored || g.usesAddition {
		return s, rest, second
	}
	return nil, nil, err
}

func dependsOnGrammar(err error) bool {
	e, ok := errors.AsType[*errno.Error](err)
	return ok && (e.Code == errno.ParseError || e.Code == errno.ViewSelectDerived)
}

// atUnquoted reports whether the current token is a word that only the standard grammar knows.
func (p *parser) atUnquoted(word string) bool {
	return p.standard && p.Is(lexer.Identifier) && p.Tok.To-p.Tok.From == len(word) && strings.EqualFold(p.TokenString(), word)
}

// atQuery reports whether the current token is the first keyword of a query.
func (p *parser) atQuery() bool {
	return p.Is(lexer.Select) || p.standard && (p.Is(lexer.With) || p.Is(lexer.Table) || p.Is(lexer.Values) && p.Peek() == lexer.Row)
}

// precedesQuery is atQuery for the next token.
func (p *parser) precedesQuery() bool {
	next := p.Peek()
	if p.standard && next == lexer.Values { // VALUES(column) is a function
		ahead := p.Scanner
		ahead.Next()
		return ahead.Peek() == lexer.Row
	}
	return next == lexer.Select || p.standard && (next == lexer.With || next == lexer.Table)
}

// opensSourceQuery reports whether a parenthesis after the table of INSERT or CREATE TABLE begins a query.
func (p *parser) opensSourceQuery() bool { return p.precedesQuery() || p.standard && p.Peek() == '(' }

// atImplicitAlias reports whether the current token is an alias without AS.
func (p *parser) atImplicitAlias() bool {
	return lexer.IsIdentifier(p.Tok.Kind) && !p.atWindowClause() && !p.atSetOperator(ast.Intersect) && !p.atSetOperator(ast.Except)
}
