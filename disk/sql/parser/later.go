package parser

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
	"slices"
)

// This file parses syntax of MySQL 5.6 and 5.7. All of it is an error in 5.5, and its words are not keywords.

// acceptWord consumes an identifier that matches `word`, ignoring case. The argument must be in lower case.
func (p *parser) acceptWord(word string) bool {
	if !p.Is(lexer.Identifier) || lexer.Lower(p.TokenString()) != word {
		return false
	}
	p.Next()
	return true
}

func (p *parser) expectJSON() string {
	if !p.acceptWord("json") {
		p.Fail()
	}
	return "json"
}

// parseFraction parses the optional (n) of a temporal type. It returns -1 if there is none.
func (p *parser) parseFraction() int {
	if !p.Is('(') || p.Peek() != lexer.IntegerLiteral {
		return -1
	}
	p.Next()
	n := p.ParseSmallInteger()
	p.Expect(')')
	return n
}

// parseNowFraction parses the optional () or (n) after CURRENT_TIMESTAMP in a column's definition.
func (p *parser) parseNowFraction() int {
	if n := p.parseFraction(); n >= 0 {
		return n
	}
	p.parseEmptyParens()
	return 0
}

func (p *parser) parseColumnOperand() ast.Expr { return p.parseArrow(p.parseColumn()) }

// parseArrow parses the optional -> or ->> and JSON path after a column.
func (p *parser) parseArrow(x ast.Expr) ast.Expr {
	if _, column := x.(*ast.Column); !column || !p.Is('-') || p.Peek() != '>' && p.Peek() != lexer.ShiftRight {
		return x
	}
	p.Next()
	unquotes := p.Is(lexer.ShiftRight)
	if p.Next(); !p.Is(lexer.StringLiteral) {
		p.Fail()
	}
	x = &ast.Call{Name: "json_extract", Text: "json_extract", Args: []ast.Expr{x, p.parseStringLiteral()}}
	if unquotes {
		x = &ast.Call{Name: "json_unquote", Text: "json_unquote", Args: []ast.Expr{x}}
	}
	return x
}

// jsonAggregates holds the number of arguments of each JSON aggregate.
var jsonAggregates = map[string]int{"json_arrayagg": 1, "json_objectagg": 2}

// parseAccessMode parses READ ONLY or READ WRITE.
func (p *parser) parseAccessMode() ast.AccessMode {
	p.Expect(lexer.Read)
	if p.acceptWord("only") {
		return ast.ReadOnly
	}
	p.Expect(lexer.Write)
	return ast.ReadWrite
}

// isStatisticsOption reports whether a table option for InnoDB's persistent statistics begins here.
func (p *parser) isStatisticsOption() bool {
	return p.Is(lexer.Identifier) && slices.Contains(ast.StatisticsOptions[:], lexer.Lower(p.TokenString()))
}

func (p *parser) parseStatisticsValue(o *ast.TableOptions, name string) {
	if p.AcceptEqual(); p.Accept(lexer.Default) {
		delete(o.Number, name)
		return
	}
	n := p.ParseNumber()
	if isCount := name == "stats_sample_pages"; p.personality.KeepsStatisticsOptions() && (isCount && (n == 0 || n >= 1<<16) || !isCount && n > 1) {
		p.Fail()
	}
	if o.Number == nil {
		o.Number = map[string]uint64{}
	}
	o.Number[name] = n
}
