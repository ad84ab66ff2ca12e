package parser

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// parseParenExpr parses an expression between parentheses.
func (p *parser) parseParenExpr() ast.Expr {
	p.Expect('(')
	e := p.parseExpr()
	p.Expect(')')
	return e
}

// parseCheck parses a CHECK constraint and appends it to a list, unless the personality discards such constraints.
func (p *parser) parseCheck(checks *[]ast.Check, name, column string) {
	p.Expect(lexer.Check)
	c := ast.Check{Name: name, Column: column, Expr: p.parseParenExpr()}
	if p.personality.EnforcesChecks() {
		p.acceptEnforcement(&c.NotEnforced)
		*checks = append(*checks, c)
	}
	p.refuseClause(!p.personality.EnforcesChecks() && p.acceptWord("enforced"), "ENFORCED in the personality of MySQL 5.5")
}

// acceptEnforcement parses an optional [NOT] ENFORCED.
func (p *parser) acceptEnforcement(notEnforced *bool) bool {
	*notEnforced = p.Is(lexer.Not) && p.Peek() == lexer.Identifier && p.Accept(lexer.Not)
	found := p.acceptWord("enforced")
	if *notEnforced && !found {
		p.Fail()
	}
	return found
}

// acceptVisibility parses an optional VISIBLE or INVISIBLE.
func (p *parser) acceptVisibility(invisible *bool) bool {
	switch {
	case p.acceptWord("visible"):
		*invisible = false
	case p.acceptWord("invisible"):
		*invisible = true
	default:
		return false
	}
	return true
}

// parseGeneration parses the optional [GENERATED ALWAYS] AS (expression) [VIRTUAL | STORED] after a column's type.
func (p *parser) parseGeneration(c *ast.ColumnDefinition) {
	if p.Is(lexer.Collate) {
		p.parseColumnAttribute(c)
	}
	if p.acceptWord("generated") && !(p.acceptWord("always") && p.Is(lexer.As)) {
		p.Fail()
	}
	if p.Accept(lexer.As) {
		c.Generated = p.parseParenExpr()
		c.Stored = !p.acceptWord("virtual") && p.acceptWord("stored")
	}
}

// acceptColumnConstraint parses an optional CHECK constraint, SRID or visibility among a column's attributes.
func (p *parser) acceptColumnConstraint(c *ast.ColumnDefinition) bool {
	p.refuseAttribute()
	p.refuseIdleClause(p.Is(lexer.Storage), "STORAGE")
	if p.acceptWord("srid") {
		c.HasSRID, c.SRID = true, p.ParseInteger()
		return true
	}
	if !p.IsOneOf(lexer.Constraint, lexer.Check) || !p.personality.EnforcesChecks() {
		return p.acceptVisibility(&c.Invisible)
	}
	name := ""
	if p.Accept(lexer.Constraint) && !p.Is(lexer.Check) {
		name = p.ParseIdentifier()
	}
	p.parseCheck(&c.Checks, name, c.Name)
	return true
}

var unsupportedAttributes = strings.Fields(`autoextend_size column_format engine_attribute secondary_engine
	secondary_engine_attribute`)

// refuseAttribute fails at an attribute of a column, key or table that panda lacks.
func (p *parser) refuseAttribute() {
	if word := p.term(); slices.Contains(unsupportedAttributes, word) {
		p.FailWithCode(errno.NotSupportedYet, lexer.Upper(word))
	}
}

// refuseIdleClause refuses a clause that would have no effect, unless the personality has always accepted it.
func (p *parser) refuseIdleClause(present bool, name string) {
	p.refuseClause(present && p.personality.RefusesIdleClauses(), name)
}

// offValues has the table options that must be off, and the values that say so.
var offValues = map[string][]string{"encryption": {"N"}, "compression": {"NONE", ""}}

// acceptOffOption parses one of the offValues, if it is next.
func (p *parser) acceptOffOption() bool {
	option := p.term()
	if offValues[option] == nil || !p.acceptWord(option) {
		return false
	}
	p.AcceptEqual()
	p.refuseClause(!slices.Contains(offValues[option], lexer.Upper(p.ParseString())), lexer.Upper(option))
	return true
}

// parseIndexPart parses a part of an index: a column, or an expression in parentheses.
func (p *parser) parseIndexPart() ast.KeyPart {
	if !p.Is('(') {
		return p.parseKeyPart()
	}
	return ast.KeyPart{Expr: p.parseParenExpr(), Descending: p.AcceptOne(lexer.Asc, lexer.Desc) == lexer.Desc}
}
