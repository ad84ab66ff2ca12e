package parser

import (
	"cmp"
	"slices"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

const privileges = "select|insert|update|references|delete|usage|index|alter|create|drop|execute|reload|shutdown|process|file|" +
	"grant option|show databases|super|create temporary tables|lock tables|replication slave|replication client|create view|" +
	"show view|create routine|alter routine|create user|event|trigger|create tablespace"

// parseGrant reads GRANT and REVOKE.
func (p *parser) parseGrant() ast.Statement {
	g := &ast.Grant{Revoke: p.Is(lexer.Revoke)}
	p.Next()
	g.IfExists = g.Revoke && p.AcceptIfExists()
	if p.parseGrantBody(g); g.Revoke && p.Accept(lexer.Ignore) {
		p.Expect(lexer.Unknown, lexer.User)
		g.IgnoreUnknown = true
	}
	p.refuseClause(!g.Revoke && p.Is(lexer.As), "GRANT ... AS")
	return g
}

func (p *parser) parseGrantBody(g *ast.Grant) {
	to := lexer.To
	if g.Revoke {
		to = lexer.From
	}
	switch {
	case p.Accept(lexer.Proxy):
		p.Expect(lexer.On)
		a := p.parseAccount()
		g.Proxy = &a
		p.Expect(to)
		g.Users = p.parseUsers()
		if !g.Revoke && p.Accept(lexer.With) {
			p.Expect(lexer.Grant, lexer.Option)
			g.Option = true
		}
		return
	case p.Accept(lexer.All):
		g.All = true
		p.Accept(lexer.Privileges)
		if g.Revoke && p.Accept(',') {
			p.Expect(lexer.Grant, lexer.Option, lexer.From)
			g.Option = true
			g.Users = p.parseUsers()
			return
		}
	default:
		p.ParseList(func() { p.parsePrivilege(g) })
		if p.Is(to) {
			p.parseRoleGrantees(g)
			return
		}
		p.takeDynamicPrivileges(g)
	}
	p.Expect(lexer.On)
	p.parseGrantObject(g)
	p.Expect(to)
	g.Users = p.parseUsers()
	if !g.Revoke && p.personality.GrantCreatesUsers() {
		p.parseGrantOptions(g)
	} else if !g.Revoke && p.Accept(lexer.With) {
		p.Expect(lexer.Grant, lexer.Option)
		g.Option = true
	}
	if hasColumns(g) && g.Kind.IsRoutine() {
		p.Fail()
	}
}

func (p *parser) parsePrivilege(g *ast.Grant) {
	if p.personality.HasRoles() && !p.atPrivilege() {
		g.Roles = append(g.Roles, p.parseRole())
		return
	}
	pr := ast.Privilege{Name: p.ExpectPhrase(privileges)}
	switch pr.Name {
	case "create", "drop":
		if p.personality.HasRoles() && p.acceptBareWord("role") {
			pr.Name += " role"
		}
	case "grant option":
		g.Option, g.OptionListed = true, true
		return
	case "select", "insert", "update", "references":
		if p.Is('(') {
			pr.Columns = p.ParseParenIdentifiers()
		}
	}
	g.Privileges = append(g.Privileges, pr)
}

// parseGrantObject parses the object to which the privileges apply.
func (p *parser) parseGrantObject(g *ast.Grant) {
	g.Kind = ast.Named[ast.GrantObject](p.AcceptPhrase("table|function|procedure"))
	if p.Accept('*') {
		g.AllObjects = true
		if g.Global = p.Accept('.'); g.Global {
			p.Expect('*')
		}
	} else if p.Accept('.') {
		g.Name = p.ParseIdentifier()
	} else if g.Name = p.ParseIdentifier(); p.Accept('.') {
		g.Schema, g.Name = g.Name, ""
		if g.AllObjects = p.Accept('*'); !g.AllObjects {
			g.Name = p.ParseIdentifier()
		}
		if g.AllObjects && p.personality.ShortensGrantedDatabases() && utf8.ValidString(g.Schema) {
			g.Schema = cmp.Or(g.Schema, " ") // it is stored as empty, and does not mean the current database
		} else {
			p.checkName(g.Schema, errno.WrongDbName) // the grant tables would store another name
		}
	}
	if !g.AllObjects {
		p.checkName(g.Name, errno.WrongTableName)
	} else if hasColumns(g) {
		p.FailWithCode(errno.IllegalGrantForTable)
	}
}

func hasColumns(g *ast.Grant) bool {
	return slices.ContainsFunc(g.Privileges, func(p ast.Privilege) bool { return p.Columns != nil })
}

func (p *parser) parseUsers() (users []ast.User) {
	p.ParseList(func() { users = append(users, p.parseUser()) })
	return users
}

// parseUser parses an account and its authentication clause.
func (p *parser) parseUser() ast.User {
	u := ast.User{Account: p.parseAccount()}
	if !p.personality.GrantCreatesUsers() || !p.Accept(lexer.Identified) {
		return u
	}
	if p.Accept(lexer.With) {
		u.Plugin = p.ParseIdentifierOrString()
		if p.Accept(lexer.As) {
			u.Auth = p.ParseStringBytes()
		}
		return u
	}
	p.Expect(lexer.By)
	u.Hashed = p.Accept(lexer.Password)
	u.Password = p.ParseStringBytes()
	return u
}

func (p *parser) parseGrantOptions(g *ast.Grant) {
	if p.Accept(lexer.Require) {
		p.parseRequire(&g.TLS)
	}
	if !p.Accept(lexer.With) {
		return
	}
	const options = "grant option|max_queries_per_hour|max_updates_per_hour|max_connections_per_hour|max_user_connections"
	for option := p.ExpectPhrase(options); option != ""; option = p.AcceptPhrase(options) {
		if option == "grant option" {
			g.Option = true
			continue
		}
		if g.Limits == nil {
			g.Limits = map[string]uint64{}
		}
		g.Limits[option] = p.ParseNumber()
	}
}

func (p *parser) parseRequire(r *ast.TLSRequirement) {
	const parts = "subject|issuer|cipher"
	part := p.ExpectPhrase("ssl|x509|none|" + parts)
	if part == "ssl" || part == "x509" || part == "none" {
		r.Kind = ast.Named[ast.TLSKind](part)
		return
	}
	r.Kind = ast.TLSSpecified
	for part != "" {
		text := map[string]*string{"subject": &r.Subject, "issuer": &r.Issuer, "cipher": &r.Cipher}[part]
		if *text != "" {
			p.FailWithCode(errno.DupArgument, lexer.Upper(part))
		}
		*text = p.ParseString()
		if p.Accept(lexer.And) {
			part = p.ExpectPhrase(parts)
		} else {
			part = p.AcceptPhrase(parts)
		}
	}
}
