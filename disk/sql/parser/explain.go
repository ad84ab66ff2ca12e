package parser

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

var explainFormats = map[string]ast.ExplainFormat{"traditional": ast.ExplainTraditional, "tree": ast.ExplainTree, "json": ast.ExplainJSON}

// parseExplain parses what follows EXPLAIN. It returns nil if that is the name of a table.
func (p *parser) parseExplain() *ast.Explain {
	e, start := &ast.Explain{}, p.TokenCount()
	if e.Analyze = p.Accept(lexer.Analyze); e.Analyze {
		e.Format = ast.ExplainTree
	} else if p.precedesQuery() || p.Peek() == '(' {
		option := p.AcceptOne(lexer.Extended, lexer.Partitions)
		e.Extended, e.Partitions = option == lexer.Extended, option == lexer.Partitions
	}
	if p.Peek() == '=' && p.acceptTerm("format") {
		p.parseExplainFormat(e)
	}
	switch {
	case p.standard && p.IsOneOf(lexer.Insert, lexer.Replace, lexer.For, lexer.Into):
		p.FailWithCode(errno.NotSupportedYet, "EXPLAIN "+lexer.Upper(p.TokenString()))
	case p.standard && p.IsOneOf(lexer.With, lexer.Update, lexer.Delete):
		e.Change = p.parseWithStatement()
		if s, ok := e.Change.(*ast.SelectStatement); ok {
			e.Query, e.Change = s.Query, nil
		} else if e.Analyze {
			p.FailWithCode(errno.NotSupportedYet, "EXPLAIN ANALYZE of UPDATE and DELETE")
		}
	case p.atQuery() || p.Is('(') || p.TokenCount() > start:
		e.Query = p.parseQuery()
	default:
		return nil
	}
	return e
}

func (p *parser) parseExplainFormat(e *ast.Explain) {
	p.Expect('=')
	name := p.ParseIdentifierOrString()
	format, known := explainFormats[lexer.Lower(name)]
	if e.Format = format; !known {
		p.FailWithCode(errno.UnknownExplainFormat, name)
	}
	if e.Analyze && format == ast.ExplainTraditional {
		p.FailWithCode(errno.NotSupportedYet, "EXPLAIN ANALYZE with TRADITIONAL format")
	}
}
