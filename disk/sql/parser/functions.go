package parser

import (
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// specialCallParsers holds the parsers of functions with their own syntax. Each is called after the function's
// keyword.
var specialCallParsers map[lexer.Kind]func(p *parser, text string) ast.Expr

func init() {
	specialCallParsers = map[lexer.Kind]func(*parser, string) ast.Expr{
		lexer.Char: (*parser).parseCharCall, lexer.Cast: (*parser).parseCast, lexer.Convert: (*parser).parseConvert, lexer.Trim: (*parser).parseTrim,
		lexer.Extract: (*parser).parseExtract, lexer.GetFormat: (*parser).parseGetFormat, lexer.Position: (*parser).parsePosition,
		lexer.Substring: (*parser).parseSubstring, lexer.Timestampadd: (*parser).parseTimestampCall, lexer.Timestampdiff: (*parser).parseTimestampCall,
		lexer.Adddate: (*parser).parseDateAdd, lexer.Subdate: (*parser).parseDateAdd, lexer.DateAdd: (*parser).parseDateAdd, lexer.DateSub: (*parser).parseDateAdd,
		lexer.Count: (*parser).parseCount, lexer.GroupConcat: (*parser).parseGroupConcat,
	}
}

// parseKeywordOperand parses an operand that begins with a keyword. The operand may be a constant, a function call or a
// name.
func (p *parser) parseKeywordOperand(k lexer.Kind) ast.Expr {
	switch k {
	case lexer.Null, lexer.True, lexer.False:
		p.Next()
		return &ast.Literal{Kind: map[lexer.Kind]ast.LiteralKind{lexer.Null: ast.LiteralNull, lexer.True: ast.LiteralTrue, lexer.False: ast.LiteralFalse}[k]}
	case lexer.Case:
		return p.parseCaseExpr()
	case lexer.Exists:
		p.Next()
		return &ast.Exists{Query: p.parseSubquery()}
	case lexer.Match:
		return p.parseMatch()
	case lexer.Interval:
		return p.parseLeadingInterval()
	case lexer.Default, lexer.Values:
		return p.parseDefaultOrValues(k)
	case lexer.Date, lexer.Time, lexer.Timestamp: // DATE '2001-01-01' is a plain string, except in JSON
		if n := p.Peek(); n == lexer.StringLiteral || n == lexer.NationalLiteral || n == lexer.Introducer {
			p.Next()
			x := p.parseStringLiteral()
			if l, ok := x.(*ast.Literal); ok {
				l.Temporal = temporalKeywords[k]
			}
			return x
		}
	}
	text := p.TokenString()
	if moment, ok := lexer.NiladicFunctions[k]; ok {
		call := &ast.Call{Name: moment.Name, Text: text}
		if p.Next(); p.Is('(') {
			call.Args = p.parseArguments(moment)
		}
		return call
	}
	if lexer.IsIdentifier(k) && p.Peek() != '(' {
		return p.parseColumnOperand()
	}
	if k == lexer.Row {
		return p.parseRow()
	}
	if call := specialCallParsers[k]; call != nil {
		p.Next()
		p.Expect('(')
		x := call(p, text)
		p.Expect(')')
		return x
	}
	if a, ok := lexer.Aggregates[k]; ok {
		p.Next()
		return p.parseAggregate(a.Name, a.Distinct)
	}
	if k == lexer.Mod {
		p.Next()
		args := p.parseArguments(lexer.KeywordFunction{Name: "mod", MinArgs: 2, MaxArgs: 2})
		return &ast.Binary{Op: ast.OpModulo, X: args[0], Y: args[1]}
	}
	a, ok := lexer.KeywordFunctions[k]
	if !ok {
		if lexer.IsIdentifier(k) {
			p.Next()
		}
		p.Fail()
	}
	if k == lexer.Geometrycollection && p.personality.HasStandardGeometry() {
		a.MinArgs = 0
	}
	p.Next()
	return &ast.Call{Name: a.Name, Text: text, Args: p.parseArguments(a)}
}

// parseArguments parses a parenthesized argument list of the length that the function accepts.
func (p *parser) parseArguments(a lexer.KeywordFunction) (args []ast.Expr) {
	p.Expect('(')
	for len(args) != a.MaxArgs {
		if len(args) >= a.MinArgs && !p.Is(',') && (len(args) > 0 || p.Is(')')) {
			break
		}
		if len(args) > 0 {
			p.Expect(',')
		}
		args = append(args, p.parseExpr())
	}
	p.Expect(')')
	return args
}

func (p *parser) parseRow() ast.Expr {
	p.Next()
	p.Expect('(')
	row := &ast.Row{Items: []ast.Expr{p.parseExpr()}}
	p.Expect(',')
	row.Items = append(row.Items, p.parseExprs()...)
	p.Expect(')')
	return row
}

func (p *parser) parseCaseExpr() ast.Expr {
	p.Next()
	c, start := &ast.Case{}, p.TokenCount()
	if !p.Is(lexer.When) {
		c.Operand = p.parseExpr()
	}
	operandSize := p.TokenCount() - start
	for len(c.Whens) == 0 || p.Is(lexer.When) {
		p.Expect(lexer.When)
		start = p.TokenCount()
		when := p.parseExpr()
		if c.Operand != nil { // the operand is compiled once for each WHEN, and each WHEN is compiled twice
			p.CountRepeated(operandSize + p.TokenCount() - start)
		}
		p.Expect(lexer.Then)
		c.Whens = append(c.Whens, ast.When{When: when, Then: p.parseExpr()})
	}
	if p.Accept(lexer.Else) {
		c.Else = p.parseExpr()
	}
	p.Expect(lexer.End)
	return c
}

func (p *parser) parseMatch() ast.Expr {
	p.Next()
	m := &ast.Match{}
	column := func() { m.Columns = append(m.Columns, p.parsePlainColumn()) }
	if p.Is('(') {
		p.ParseParenList(column)
	} else {
		p.ParseList(column)
	}
	p.Expect(lexer.Against, '(')
	m.Against = p.parseArithmetic(1)
	mode := p.AcceptPhrase("in boolean mode|in natural language mode|in natural language mode with query expansion|with query expansion")
	m.Boolean = mode == "in boolean mode"
	m.Expansion = strings.HasSuffix(mode, "expansion")
	p.Expect(')')
	return m
}

// parseLeadingInterval reads INTERVAL amount unit + x, or a call of the function INTERVAL.
func (p *parser) parseLeadingInterval() ast.Expr {
	call, amount, unit := p.parseInterval()
	if call != nil {
		return call
	}
	p.Expect('+')
	p.Enter()
	defer p.Leave()
	return &ast.Interval{X: p.parseComparison(), Amount: amount, Unit: unit}
}

// parseDefaultOrValues reads DEFAULT(column) and VALUES(column).
func (p *parser) parseDefaultOrValues(k lexer.Kind) ast.Expr {
	p.Next()
	p.Expect('(')
	c := p.parsePlainColumn()
	p.Expect(')')
	if k == lexer.Values {
		return &ast.ValuesOf{Column: c}
	}
	return &ast.DefaultOf{Column: c}
}

func (p *parser) parseCharCall(text string) ast.Expr {
	call := &ast.Call{Name: "char", Text: text, Args: p.parseExprs()}
	if p.Accept(lexer.Using) {
		call.Using = p.ParseCharset()
	}
	return call
}

func (p *parser) parseCast(string) ast.Expr {
	c := &ast.Cast{X: p.parseExpr()}
	if p.Is(lexer.At) {
		p.FailWithCode(errno.NotSupportedYet, "CAST with AT TIME ZONE")
	}
	p.Expect(lexer.As)
	c.Type = p.parseCastType()
	if c.Array = p.acceptWord("array"); c.Array && c.Type.Name == "char" && (c.Type.Charset != "" || c.Type.Binary) {
		p.FailWithCode(errno.NotSupportedYet, "specifying charset for multi-valued index")
	}
	return c
}

func (p *parser) parseConvert(text string) ast.Expr {
	x := p.parseExpr()
	if p.Accept(lexer.Using) {
		return &ast.Call{Name: "convert", Text: text, Args: []ast.Expr{x}, Using: p.ParseCharset()}
	}
	p.Expect(',')
	return &ast.Cast{X: x, Type: p.parseCastType()}
}

func (p *parser) parseTrim(string) ast.Expr {
	t := &ast.Trim{}
	side := p.AcceptOne(lexer.Leading, lexer.Trailing, lexer.Both)
	t.Leading, t.Trailing = side == lexer.Leading, side == lexer.Trailing
	if side != 0 && p.Accept(lexer.From) {
		t.X = p.parseExpr()
		return t
	}
	t.X = p.parseExpr()
	if side != 0 && !p.Is(lexer.From) {
		p.Fail()
	}
	if p.Accept(lexer.From) {
		t.Remove, t.X = t.X, p.parseExpr()
	}
	return t
}

func (p *parser) parseExtract(text string) ast.Expr {
	call := &ast.Call{Name: "extract", Text: text, Unit: p.parseUnit()}
	p.Expect(lexer.From)
	call.Args = []ast.Expr{p.parseExpr()}
	return call
}

// parseGetFormat parses GET_FORMAT. Its first argument becomes the string "date", "time" or "datetime".
func (p *parser) parseGetFormat(text string) ast.Expr {
	of := []byte(strings.Replace(p.ExpectPhrase("date|time|datetime|timestamp"), "timestamp", "datetime", 1))
	p.Expect(',')
	return &ast.Call{Name: "get_format", Text: text, Args: []ast.Expr{&ast.Literal{Kind: ast.LiteralString, Text: of}, p.parseExpr()}}
}

func (p *parser) parsePosition(text string) ast.Expr {
	x := p.parseArithmetic(1)
	p.Expect(lexer.In)
	return &ast.Call{Name: "locate", Text: text, Args: []ast.Expr{x, p.parseExpr()}}
}

func (p *parser) parseSubstring(text string) ast.Expr {
	args := []ast.Expr{p.parseExpr()}
	last := lexer.For
	if !p.Accept(lexer.From) {
		p.Expect(',')
		last = ','
	}
	args = append(args, p.parseExpr())
	if p.Accept(last) {
		args = append(args, p.parseExpr())
	}
	return &ast.Call{Name: "substring", Text: text, Args: args}
}

func (p *parser) parseTimestampCall(text string) ast.Expr {
	call := &ast.Call{Name: lexer.Lower(text), Text: text, Unit: p.parseSimpleUnit()}
	p.Expect(',')
	call.Args = []ast.Expr{p.parseExpr()}
	p.Expect(',')
	call.Args = append(call.Args, p.parseExpr())
	return call
}

// parseDateAdd parses DATE_ADD, DATE_SUB, ADDDATE and SUBDATE. The last two also accept a number of days.
func (p *parser) parseDateAdd(text string) ast.Expr {
	name := lexer.Lower(text)
	i := &ast.Interval{X: p.parseExpr(), Unit: ast.UnitDay, Subtract: name == "date_sub" || name == "subdate"}
	p.Expect(',')
	if name[0] == 'd' && !p.Is(lexer.Interval) {
		p.Fail()
	}
	if p.Is(lexer.Interval) {
		call, amount, unit := p.parseInterval()
		if call == nil {
			i.Amount, i.Unit = amount, unit
			return i
		}
		p.pendingOperand = call
	}
	if i.Amount = p.parseExpr(); name[0] == 'd' {
		p.Fail()
	}
	return i
}

func (p *parser) parseAggregate(name string, distinct bool) ast.Expr {
	p.Expect('(')
	a := &ast.Aggregate{Name: name}
	if distinct && p.Accept(lexer.Distinct) {
		a.Distinct = true
	}
	p.Accept(lexer.All)
	a.Args = []ast.Expr{p.parseExpr()}
	p.Expect(')')
	return a
}

func (p *parser) parseCount(string) ast.Expr {
	a := &ast.Aggregate{Name: "count"}
	if p.Accept(lexer.Distinct) {
		a.Distinct = true
		a.Args = p.parseExprs()
		return a
	}
	p.Accept(lexer.All)
	if !p.Accept('*') {
		a.Args = []ast.Expr{p.parseExpr()}
	}
	return a
}

func (p *parser) parseGroupConcat(string) ast.Expr {
	a := &ast.Aggregate{Name: "group_concat", Distinct: p.Accept(lexer.Distinct), Args: p.parseExprs()}
	if p.Is(lexer.Order) {
		a.Order = p.parseOrderBy()
	}
	if p.Accept(lexer.Separator) {
		a.Separator = p.ParseStringOrBinary()
	}
	return a
}
