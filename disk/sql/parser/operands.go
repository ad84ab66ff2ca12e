package parser

import (
	"math"
	"slices"
	"strconv"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// parsePrimary parses a primary expression, such as a literal, a name, a call or a parenthesized expression.
func (p *parser) parsePrimary() ast.Expr {
	k := p.Tok.Kind
	switch k {
	case lexer.Identifier:
		return p.parseNameOperand()
	case lexer.IntegerLiteral, lexer.LongLiteral, lexer.UnsignedLiteral:
		return p.newLiteral(ast.LiteralInteger)
	case lexer.DecimalLiteral:
		return p.newLiteral(ast.LiteralDecimal)
	case lexer.FloatLiteral:
		if f, _ := strconv.ParseFloat(string(p.Value()), 64); math.IsInf(f, 0) {
			p.FailWithCode(errno.IllegalValueForType, "double", p.Value())
		}
		return p.newLiteral(ast.LiteralFloat)
	case lexer.StringLiteral, lexer.NationalLiteral, lexer.Introducer:
		return p.parseStringLiteral()
	case lexer.HexLiteral:
		return &ast.Literal{Kind: ast.LiteralHex, Text: p.TakeBytes()}
	case lexer.BitLiteral:
		return &ast.Literal{Kind: ast.LiteralBit, Text: p.TakeBytes()}
	case lexer.Placeholder:
		p.rejectInView(errno.ViewSelectVariable)
		p.Next()
		p.parameters++
		return &ast.Parameter{Index: p.parameters - 1}
	case '(':
		return p.parseParenthesis()
	case '@':
		return p.parseVariable()
	case '.':
		return p.parseColumn()
	case '{':
		return p.parseODBCEscape()
	}
	if !lexer.IsKeyword(k) {
		p.Fail()
	}
	return p.parseAggregateOver(p.parseKeywordOperand(k))
}

// parseStringLiteral parses a string literal. Adjacent strings are concatenated.
func (p *parser) parseStringLiteral() ast.Expr {
	l := &ast.Literal{Kind: ast.LiteralString}
	switch p.Tok.Kind {
	case lexer.NationalLiteral:
		l.Kind = ast.LiteralNational
	case lexer.Introducer:
		l.Charset = lexer.Lower(string(p.TakeValue()))
		switch p.Tok.Kind {
		case lexer.HexLiteral, lexer.BitLiteral:
			l.Text = p.TakeBytes()
			return l
		case lexer.StringLiteral:
		default:
			p.Fail()
		}
	}
	l.Text = p.TakeValue()
	p.firstStringPart = l.Text
	if p.Is(lexer.StringLiteral) {
		l.Text = slices.Clip(l.Text) // it may point into the statement
	}
	for p.Is(lexer.StringLiteral) {
		l.Text = append(l.Text, p.TakeValue()...)
	}
	return l
}

// parseParenthesis reads (SELECT …), (x) and (x, y).
func (p *parser) parseParenthesis() ast.Expr {
	if p.precedesQuery() {
		return &ast.Subquery{Query: p.parseSubquery()}
	}
	p.Next()
	x := p.parseExprOrQuery()
	if !p.Is(',') {
		p.Expect(')')
		return x
	}
	p.Next()
	row := &ast.Row{Items: append([]ast.Expr{x}, p.parseExprs()...)}
	p.Expect(')')
	return row
}

// parseODBCEscape reads an ODBC escape such as {d '2001-01-01'}.
func (p *parser) parseODBCEscape() ast.Expr {
	p.Next()
	escape := lexer.Lower(p.ParseIdentifier())
	x := p.parseExpr()
	if l, ok := x.(*ast.Literal); ok && l.Kind == ast.LiteralString && l.Temporal == 0 {
		l.Temporal = odbcKeywords[escape]
	}
	p.Expect('}')
	return x
}

var (
	odbcKeywords     = map[string]ast.TemporalKeyword{"d": ast.KeywordDate, "t": ast.KeywordTime, "ts": ast.KeywordTimestamp}
	temporalKeywords = map[lexer.Kind]ast.TemporalKeyword{lexer.Date: ast.KeywordDate, lexer.Time: ast.KeywordTime, lexer.Timestamp: ast.KeywordTimestamp}
)

// parseVariable reads @name, @name := value and @@name.
func (p *parser) parseVariable() ast.Expr {
	p.rejectInView(errno.ViewSelectVariable)
	p.Next()
	if p.Accept('@') {
		return p.parseSystemVariable()
	}
	name := p.ParseIdentifierOrString()
	if p.Accept(lexer.Assign) {
		return &ast.Assign{Name: name, Value: p.parseExpr()}
	}
	return &ast.UserVariable{Name: name}
}

func (p *parser) parseSystemVariable() ast.Expr {
	v := &ast.SystemVariable{Scope: p.parseVariableScope()}
	reserved := p.IsOneOf(lexer.Global, lexer.Session, lexer.Local)
	v.Name = p.ParseIdentifierOrString()
	if p.Accept('.') {
		v.Group = v.Name
		v.Name = p.ParseIdentifier()
		if reserved {
			p.Fail()
		}
	}
	v.Group, v.Name = lexer.Lower(v.Group), lexer.Lower(v.Name)
	return v
}

// parseVariableScope parses a qualifier such as "GLOBAL." after @@.
func (p *parser) parseVariableScope() ast.Scope {
	scope := scopes[p.Tok.Kind]
	if scope != ast.ScopeDefault {
		p.Next()
		p.Expect('.')
	}
	return scope
}

var scopes = map[lexer.Kind]ast.Scope{lexer.Global: ast.ScopeGlobal, lexer.Session: ast.ScopeSession, lexer.Local: ast.ScopeLocal}

// parseNameOperand parses a column reference or a function call that begins with an identifier.
func (p *parser) parseNameOperand() ast.Expr {
	if p.Peek() != '(' {
		return p.parseColumnOperand()
	}
	text := p.TokenString()
	p.Next()
	call := &ast.Call{Name: lexer.Lower(text), Text: text}
	if n := jsonAggregates[call.Name]; n > 0 {
		return p.parseAggregateOver(&ast.Aggregate{Name: call.Name, Args: p.parseArguments(lexer.KeywordFunction{MinArgs: n, MaxArgs: n})})
	}
	aliased, compares := false, call.Name == "greatest" || call.Name == "least" || call.Name == "nullif"
	p.ParseParenListOrEmpty(func() {
		start, size := p.Tok.From, p.TokenCount()
		if call.Args = append(call.Args, p.parseExpr()); compares {
			call.ArgTexts = append(call.ArgTexts, p.SourceSince(start))
		}
		if call.Name == "json_value" && len(call.Args) == 2 && !p.IsOneOf(',', ')') {
			p.parseJSONValueClauses(call)
		}
		if call.Name == "nullif" && len(call.Args) == 1 { // the first argument is evaluated twice
			p.CountRepeated(p.TokenCount() - size)
		}
		if c, ok := call.Args[len(call.Args)-1].(*ast.Cast); ok {
			c.Name = p.SourceSince(start)
		}
		if p.Accept(lexer.As) || lexer.IsIdentifier(p.Tok.Kind) || p.Is(lexer.StringLiteral) {
			p.parseAlias()
			aliased = true
		}
	})
	if aliased { // only loadable functions accept named arguments
		p.FailWithCode(errno.WrongParametersToNativeFct, text)
	}
	return p.parseCallOver(call)
}

// parseColumn parses a column name, or a call of a stored function that is qualified by its schema.
func (p *parser) parseColumn() ast.Expr {
	c := p.newColumn()
	if p.Accept('.') { // .table.column
		c.Table = p.ParseIdentifier()
		p.Expect('.')
		c.Name = p.ParseIdentifier()
		return c
	}
	from := p.Tok.From
	c.Name = p.ParseIdentifier()
	if !p.Accept('.') {
		p.noteName(c, from)
		return c
	}
	c.Table, c.Name = c.Name, p.ParseIdentifier()
	if p.Is('(') {
		return p.parseStoredCall(c)
	}
	if p.Accept('.') {
		c.Schema, c.Table, c.Name = c.Table, c.Name, p.ParseIdentifier()
	}
	return c
}

// parseStoredCall reads the arguments of schema.function.
func (p *parser) parseStoredCall(c *ast.Column) ast.Expr {
	return &ast.Call{Schema: c.Table, Name: lexer.Lower(c.Name), Text: c.Name, Args: p.parseParenExprsOrEmpty()}
}

// parsePlainColumn parses a column name where no other expression is allowed.
func (p *parser) parsePlainColumn() *ast.Column {
	c, ok := p.parseColumn().(*ast.Column)
	if !ok {
		p.Fail()
	}
	return c
}
