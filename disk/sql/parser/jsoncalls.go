package parser

import (
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// parseMemberOf parses the optional MEMBER [OF] (array) after a value. MEMBER alone is an alias.
func (p *parser) parseMemberOf(x ast.Expr) ast.Expr {
	if p.Tok.To-p.Tok.From != len("member") || !strings.EqualFold(p.TokenString(), "member") || p.Peek() != '(' && p.Peek() != lexer.Identifier {
		return x
	}
	p.Next()
	p.acceptWord("of")
	p.Expect('(')
	call := &ast.Call{Name: ast.MemberOf, Args: []ast.Expr{x, p.parseExpr()}}
	p.Expect(')')
	return call
}

// parseJSONValueClauses parses RETURNING, ON EMPTY and ON ERROR after the two arguments of JSON_VALUE.
func (p *parser) parseJSONValueClauses(call *ast.Call) {
	call.Name, call.Text = ast.JSONValueWithClauses, ""
	for len(call.Args) < ast.JSONValueArgs {
		call.Args = append(call.Args, &ast.Literal{Kind: ast.LiteralNull})
	}
	if p.acceptWord("returning") {
		t := p.parseCastType()
		if t.Name == "char" && t.Charset == "" {
			t.Charset, t.Collation = "utf8mb4", "utf8mb4_0900_bin"
		}
		call.Args[ast.JSONValueReturning] = &ast.Cast{X: call.Args[ast.JSONValueReturning], Type: t}
	}
	for at := 0; !p.Is(')'); {
		fails, value := ast.LiteralFalse, ast.Expr(&ast.Literal{Kind: ast.LiteralNull})
		switch {
		case p.Accept(lexer.Error):
			fails = ast.LiteralTrue
		case p.Accept(lexer.Default):
			value = p.parseJSONValueDefault()
		default:
			p.Expect(lexer.Null)
		}
		switch p.Expect(lexer.On); {
		case at < ast.JSONValueOnEmpty && p.acceptWord("empty"):
			at = ast.JSONValueOnEmpty
		case at < ast.JSONValueOnError && p.Accept(lexer.Error):
			at = ast.JSONValueOnError
		default:
			p.Fail()
		}
		call.Args[at], call.Args[at+1] = &ast.Literal{Kind: fails}, value
	}
}

// parseJSONValueDefault parses a literal with an optional sign.
func (p *parser) parseJSONValueDefault() ast.Expr {
	value := p.parseConcat()
	operand := value
	if u, ok := value.(*ast.Unary); ok && u.Op == ast.OpNegate {
		operand = u.X
	}
	if _, ok := operand.(*ast.Literal); !ok {
		p.Fail()
	}
	return value
}
