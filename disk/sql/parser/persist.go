package parser

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

var persistences = map[string]ast.Persistence{"persist": ast.Persist, "persist_only": ast.PersistOnly}

func (p *parser) requirePersistence() {
	p.refuseClause(!p.personality.HasNewerVariables(), "PERSIST in a data directory of MySQL 5.5")
}

// parseSetPersist parses the assignment after PERSIST or PERSIST_ONLY.
func (p *parser) parseSetPersist(persistence ast.Persistence) ast.Assignment {
	p.requirePersistence()
	a := p.parseSetVariable(ast.ScopeGlobal)
	a.Persistence = persistence
	return a
}

// parseResetPersist parses the rest of RESET PERSIST, which has the privileges and the routing of SET GLOBAL.
func (p *parser) parseResetPersist() ast.Statement {
	p.requirePersistence()
	a := ast.Assignment{Kind: ast.AssignResetPersist, Scope: ast.ScopeGlobal, IfExists: p.AcceptIfExists()}
	if a.IfExists || !p.IsOneOf(lexer.EOF, ';') {
		if a.Name = lexer.Lower(p.ParseIdentifier()); a.Name == "" {
			p.Fail()
		}
	}
	return &ast.SetStatement{Items: []ast.Assignment{a}}
}
