package parser

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// ParseRoles parses a list of roles, which may be empty.
func ParseRoles(text []byte, o *Options) (roles []ast.Account, err error) {
	p := newParser(text, o)
	defer p.release(&err)
	if !p.Is(lexer.EOF) {
		roles = p.parseRoles()
	}
	p.Expect(lexer.EOF)
	return roles, nil
}

func (p *parser) parseRoles() (roles []ast.Account) {
	p.requireRoleTables("roles")
	p.ParseList(func() { roles = append(roles, p.parseRole()) })
	return roles
}

func (p *parser) parseRole() ast.Account {
	if p.IsOneOf(lexer.CurrentUser, lexer.None) || p.atPrivilege() {
		p.Fail()
	}
	return p.parseAccount()
}

// atPrivilege reports whether the token can begin a static privilege. Such a word cannot name a role.
func (p *parser) atPrivilege() bool {
	return !p.IsIdentifierOrString() ||
		p.IsOneOf(lexer.Execute, lexer.Reload, lexer.Shutdown, lexer.Process, lexer.File, lexer.Super, lexer.Replication, lexer.Event, lexer.Proxy)
}

// parseRoleSet parses NONE, ALL or a list of roles.
func (p *parser) parseRoleSet() *ast.RoleSet {
	p.requireRoleTables("roles")
	if k := p.AcceptOne(lexer.None, lexer.All); k != 0 {
		return &ast.RoleSet{All: k == lexer.All}
	}
	return &ast.RoleSet{Roles: p.parseRoles()}
}

func (p *parser) parseCreateRole() ast.Statement {
	s := &ast.CreateUser{Role: true, IfClause: p.AcceptIfNotExists(), Lock: true, Expire: true}
	for _, role := range p.parseRoles() {
		s.Users = append(s.Users, ast.User{Account: role})
	}
	return s
}

func (p *parser) parseSetRole() ast.Statement {
	p.Next()
	p.refuseClause(p.programDepth > 0, "SET ROLE in a stored program")
	set := &ast.RoleSet{Default: true}
	if !p.Accept(lexer.Default) {
		if set = p.parseRoleSet(); set.All && p.acceptBareWord("except") {
			set.Roles = p.parseRoles()
		}
	}
	return &ast.SetStatement{Items: []ast.Assignment{{Kind: ast.AssignRole, Roles: set}}}
}

func (p *parser) parseSetDefaultRole() ast.Statement {
	p.Next()
	p.expectBareWord("role")
	s := &ast.CreateUser{Alter: true, DefaultRoles: p.parseRoleSet()}
	p.Expect(lexer.To)
	s.Users = p.parseUsers()
	return s
}

// parseRoleGrantees parses the rest of a GRANT or REVOKE of roles, from TO or FROM on.
func (p *parser) parseRoleGrantees(g *ast.Grant) {
	if g.Privileges != nil || g.Option {
		p.Fail()
	}
	p.requireRoleTables("roles")
	p.Next()
	if g.Users = p.parseUsers(); !g.Revoke && p.Accept(lexer.With) {
		p.expectBareWord("admin")
		p.Expect(lexer.Option)
		g.Option = true
	}
}

// takeDynamicPrivileges is called at ON, which shows that the names in the list were not roles.
func (p *parser) takeDynamicPrivileges(g *ast.Grant) {
	for _, name := range g.Roles {
		if name.Host != "%" || !p.personality.HasRoles() {
			p.Fail()
		}
		g.Dynamic = append(g.Dynamic, lexer.Upper(name.User))
	}
	g.Roles = nil
}
