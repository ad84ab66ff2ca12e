package parser

import (
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

const nestedPathsMax = 16 // levels of COLUMNS clauses

// parseJSONTable parses JSON_TABLE(…) and its alias.
func (p *parser) parseJSONTable() ast.TableRef {
	p.usesAddition = true
	p.Expect(lexer.Identifier, '(')
	document := p.newSelect()
	document.Items = append(document.Items, ast.SelectItem{Expr: p.parseExpr()})
	p.Expect(',')
	rows, depth := p.parseJSONRows()
	p.Expect(')')
	d := &ast.DerivedTable{Query: p.queryOf(document), Lateral: true, JSON: rows, Alias: p.parseTableAlias()}
	if d.Alias == "" {
		p.FailWithCode(errno.TableFunctionMustHaveAlias)
	}
	if depth > nestedPathsMax {
		p.FailWithCode(errno.JSONTableTooDeep, nestedPathsMax, d.Alias)
	}
	return d
}

func (p *parser) parseJSONRows() (rows *ast.JSONRows, depth int) {
	p.Enter()
	defer p.Leave()
	rows = &ast.JSONRows{Path: p.parseJSONTableString()}
	p.Expect(lexer.Columns)
	p.ParseParenList(func() {
		if !p.atUnquoted("nested") || p.Peek() != lexer.Identifier && p.Peek() != lexer.StringLiteral {
			rows.Columns = append(rows.Columns, p.parseJSONColumn())
			return
		}
		p.Next()
		p.acceptWord("path")
		nested, below := p.parseJSONRows()
		rows.Columns, depth = append(rows.Columns, ast.JSONColumn{Nested: nested}), max(depth, below)
	})
	return rows, depth + 1
}

// parseJSONTableString parses a path or a default. MySQL writes them with an introducer in the text of a view.
func (p *parser) parseJSONTableString() string {
	if p.Is(lexer.Introducer) && strings.HasPrefix(lexer.Lower(p.TokenString()), "utf8") {
		return string(p.parseStringLiteral().(*ast.Literal).Text)
	}
	return p.ParseString()
}

func (p *parser) parseJSONColumn() ast.JSONColumn {
	c := ast.JSONColumn{Name: p.ParseIdentifier()}
	if c.Ordinality = p.Accept(lexer.For); c.Ordinality {
		if !p.acceptWord("ordinality") {
			p.Fail()
		}
		c.Type = ast.DataType{Name: "bigint", Length: -1, Decimals: -1}
		return c
	}
	start := p.Tok.From
	if c.Type = p.parseDataType(); p.Accept(lexer.Collate) {
		c.Type.Collation = p.ParseCollation()
	}
	c.TypeText = p.SourceSince(start)
	if c.Exists = p.Accept(lexer.Exists); !p.acceptWord("path") {
		p.Fail()
	}
	c.Path = p.parseJSONTableString()
	for hasEmpty, hasError := false, false; p.IsOneOf(lexer.Null, lexer.Error, lexer.Default); {
		response := p.parseJSONResponse()
		switch p.Expect(lexer.On); {
		case !hasEmpty && p.acceptWord("empty"):
			c.OnEmpty, hasEmpty = response, true
		case !hasError && p.Accept(lexer.Error):
			c.OnError, hasError = response, true
		default:
			p.Fail()
		}
	}
	return c
}

func (p *parser) parseJSONResponse() ast.JSONResponse {
	if !p.Accept(lexer.Default) {
		return ast.JSONResponse{Fails: p.AcceptOne(lexer.Null, lexer.Error) == lexer.Error}
	}
	if !p.IsOneOf(lexer.StringLiteral, lexer.Introducer, lexer.Null) {
		p.parseJSONValueDefault()
		p.FailWithCode(errno.NotSupportedYet, "non-string DEFAULT value for a column in a JSON_TABLE expression")
	}
	return ast.JSONResponse{HasDefault: true, Default: p.parseJSONTableString()}
}
