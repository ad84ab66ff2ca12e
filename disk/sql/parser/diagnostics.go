package parser

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// atGetDiagnostics tells GET DIAGNOSTICS from a label named get.
func (p *parser) atGetDiagnostics() bool { return p.atBareWord("get") && lexer.IsIdentifier(p.Peek()) }

func (p *parser) parseGetDiagnostics() ast.Statement {
	p.Next()
	s := &ast.GetDiagnostics{Stacked: !p.acceptBareWord("current") && p.acceptBareWord("stacked")}
	p.expectBareWord("diagnostics")
	items := "number|row_count"
	if p.Accept(lexer.Condition) {
		s.Condition, items = p.parseSignalValue(), signalItems+"|returned_sqlstate"
	}
	p.ParseList(func() {
		if p.Accept('@') {
			s.Targets = append(s.Targets, &ast.UserVariable{Name: p.ParseIdentifierOrString()})
		} else {
			s.Targets = append(s.Targets, &ast.Column{Name: p.ParseIdentifier()})
		}
		p.Expect('=')
		if !slices.ContainsFunc(strings.Split(items, "|"), p.atBareWord) {
			p.Fail()
		}
		s.Items = append(s.Items, lexer.Lower(p.TakeString()))
	})
	return s
}
