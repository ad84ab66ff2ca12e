package parser

import (
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// OVER and WINDOW are not reserved. They are aliases unless a name or a parenthesis follows.

// windowFunctions lists the functions that exist only with an OVER clause. The field `count` is the position, from 1,
// of the argument that must be an unsigned integer, a parameter or a variable.
var windowFunctions = map[string]struct{ min, max, count int }{
	"row_number": {}, "rank": {}, "dense_rank": {}, "percent_rank": {}, "cume_dist": {}, "ntile": {1, 1, 1},
	"lag": {1, 3, 2}, "lead": {1, 3, 2}, "first_value": {1, 1, 0}, "last_value": {1, 1, 0}, "nth_value": {2, 2, 0},
}

// precedesWindowName reports whether the current token is the given word, and a window's name follows it.
func (p *parser) precedesWindowName(word string) bool {
	return p.Is(lexer.Identifier) && strings.EqualFold(p.TokenString(), word) && lexer.IsIdentifier(p.Peek())
}

func (p *parser) atOver() bool {
	return p.precedesWindowName("over") || p.Is(lexer.Identifier) && strings.EqualFold(p.TokenString(), "over") && p.Peek() == '('
}

func (p *parser) atWindowClause() bool { return p.precedesWindowName("window") }

// parseAggregateOver parses the optional OVER clause after an aggregate. It returns other expressions unchanged.
func (p *parser) parseAggregateOver(x ast.Expr) ast.Expr {
	a, ok := x.(*ast.Aggregate)
	switch {
	case !ok || !p.atOver():
		return x
	case a.Name == "group_concat":
		p.FailWithCode(errno.NotSupportedYet, "group_concat as window function")
	case a.Distinct && a.Name != "min" && a.Name != "max":
		p.FailWithCode(errno.NotSupportedYet, "<window function>(DISTINCT ..)")
	}
	return p.parseOver(a.Name, a.Args)
}

// parseCallOver parses the clauses after the arguments of a window function. A call without OVER is returned unchanged.
func (p *parser) parseCallOver(c *ast.Call) ast.Expr {
	form, ok := windowFunctions[c.Name]
	if !ok {
		return c
	}
	if needsOver := form.min > 0 && c.Name != "ntile" && p.parseValueOptions(c.Name); !needsOver && !p.atOver() {
		return c
	}
	if !p.atOver() || len(c.Args) < form.min || len(c.Args) > form.max {
		p.Fail()
	}
	if form.count > 0 && form.count <= len(c.Args) {
		p.checkRowCount(c.Args[form.count-1])
	}
	return p.parseOver(c.Name, c.Args)
}

// parseValueOptions parses FROM FIRST and RESPECT NULLS, which are the defaults, and reports whether there was one.
func (p *parser) parseValueOptions(function string) (found bool) {
	if function == "nth_value" && p.atFromEdge() {
		if p.Next(); !p.Accept(lexer.First) {
			p.FailWithCode(errno.NotSupportedYet, "FROM LAST")
		}
		found = true
	}
	ignores := p.Is(lexer.Ignore)
	if !ignores && !p.precedesWindowName("respect") {
		return found
	}
	if p.Next(); !p.acceptWord("nulls") {
		p.Fail()
	}
	if ignores {
		p.FailWithCode(errno.NotSupportedYet, "IGNORE NULLS")
	}
	return true
}

// atFromEdge tells FROM FIRST and FROM LAST from a FROM clause whose table has one of these names.
func (p *parser) atFromEdge() bool {
	if !p.Is(lexer.From) || p.Peek() != lexer.First && p.Peek() != lexer.Last {
		return false
	}
	ahead := parser{Scanner: p.Scanner}
	ahead.Next()
	ahead.Next()
	return ahead.atOver() || ahead.precedesWindowName("respect") || ahead.Is(lexer.Ignore) && ahead.Peek() == lexer.Identifier
}

func (p *parser) checkRowCount(x ast.Expr) {
	switch x := x.(type) {
	case *ast.Parameter, *ast.UserVariable:
	case *ast.Column:
		p.programVariableRef(x.Name)
	case *ast.Literal:
		if x.Kind != ast.LiteralInteger {
			p.Fail()
		}
	default:
		p.Fail()
	}
}

func (p *parser) parseOver(function string, args []ast.Expr) ast.Expr {
	call := &ast.WindowCall{Name: function, Args: args}
	if p.Next(); p.Is('(') {
		call.Window = p.parseWindow("")
	} else {
		call.WindowName = p.ParseIdentifier()
	}
	return call
}

// parseWindowClause parses the optional WINDOW name AS (…), …
func (p *parser) parseWindowClause(s *ast.Select) {
	if !p.atWindowClause() {
		return
	}
	p.Next()
	p.ParseList(func() {
		name := p.ParseIdentifier()
		p.Expect(lexer.As)
		s.Windows = append(s.Windows, p.parseWindow(name))
	})
}

// parseWindow parses a window specification in parentheses.
func (p *parser) parseWindow(name string) *ast.Window {
	w := &ast.Window{Name: name}
	p.Expect('(')
	p.rejectGroupsFrame()
	if lexer.IsIdentifier(p.Tok.Kind) && !p.IsOneOf(lexer.Partition, lexer.Rows) {
		w.Base = p.ParseIdentifier()
	}
	if p.Accept(lexer.Partition) {
		p.Expect(lexer.By)
		p.ParseList(func() { w.Partition = append(w.Partition, ast.OrderItem{Expr: p.parseExpr()}) })
	}
	if p.Is(lexer.Order) {
		w.Order = p.parseOrderBy()
	}
	p.rejectGroupsFrame()
	if units := p.AcceptOne(lexer.Rows, lexer.Range); units != 0 {
		w.Frame = p.parseFrame(units == lexer.Rows)
	}
	p.Expect(')')
	return w
}

func (p *parser) rejectGroupsFrame() {
	if p.acceptWord("groups") {
		p.FailWithCode(errno.NotSupportedYet, "GROUPS")
	}
}

func (p *parser) parseFrame(rows bool) *ast.Frame {
	between := p.Accept(lexer.Between)
	f := &ast.Frame{Rows: rows, Start: p.parseFrameBound(between), End: ast.FrameBound{Kind: ast.CurrentRow}}
	if between {
		p.Expect(lexer.And)
		f.End = p.parseFrameBound(true)
	}
	if p.acceptWord("exclude") {
		p.FailWithCode(errno.NotSupportedYet, "EXCLUDE")
	}
	return f
}

func (p *parser) parseFrameBound(mayFollow bool) (b ast.FrameBound) {
	before, after := ast.Preceding, ast.Following
	switch {
	case p.acceptWord("current"):
		p.Expect(lexer.Row)
		return ast.FrameBound{Kind: ast.CurrentRow}
	case p.acceptWord("unbounded"):
		before, after = ast.UnboundedPreceding, ast.UnboundedFollowing
	case p.Accept(lexer.Interval):
		b.Offset, b.Unit = p.parseExpr(), p.parseUnit()
	case p.IsOneOf(lexer.IntegerLiteral, lexer.LongLiteral, lexer.UnsignedLiteral, lexer.DecimalLiteral, lexer.FloatLiteral, lexer.Placeholder):
		b.Offset = p.parsePrimary()
	default:
		p.Fail()
	}
	switch {
	case p.acceptWord("preceding"):
		b.Kind = before
	case mayFollow && p.acceptWord("following"):
		b.Kind = after
	default:
		p.Fail()
	}
	return b
}
