package parser

import (
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// atBareWord reports whether the token is the given unquoted word, which may be a keyword.
func (p *parser) atBareWord(word string) bool {
	return p.Tok.To-p.Tok.From == len(word) && strings.EqualFold(p.Slice(p.Tok.From, p.Tok.To), word)
}

func (p *parser) acceptBareWord(word string) bool {
	found := p.atBareWord(word)
	if found {
		p.Next()
	}
	return found
}

func (p *parser) expectBareWord(word string) {
	if !p.acceptBareWord(word) {
		p.Fail()
	}
}

// refuseClause refuses a clause of an account statement, if it is present.
func (p *parser) refuseClause(present bool, name string) {
	if present {
		p.FailWithCode(errno.NotSupportedYet, name)
	}
}

// requireRoleTables refuses a feature that the grant tables of MySQL 5.5 cannot store.
func (p *parser) requireRoleTables(feature string) {
	p.refuseClause(!p.personality.HasRoles(), feature+" in a data directory of MySQL 5.5")
}

// parseCreateUser parses CREATE USER or ALTER USER, from the keyword USER on.
func (p *parser) parseCreateUser(alter bool) ast.Statement {
	p.Next()
	s := &ast.CreateUser{Alter: alter, IfClause: alter && p.AcceptIfExists() || !alter && p.AcceptIfNotExists()}
	if alter && p.Is(lexer.User) && p.Peek() == '(' {
		p.Expect(lexer.User, '(', ')')
		p.refuseClause(p.programDepth > 0, "ALTER USER USER() in a stored program")
		s.Users = []ast.User{p.parseIdentified(ast.Account{Current: true})}
		p.refuseSecondPassword()
		return s
	}
	p.ParseList(func() {
		s.Users = append(s.Users, p.parseIdentified(p.parseAccount()))
		p.refuseSecondPassword()
	})
	start := p.Tok.From
	if p.Accept(lexer.Default) {
		p.expectBareWord("role")
		if alter {
			if u := &s.Users[0]; len(s.Users) > 1 || u.Plugin != "" || u.Password != nil {
				p.Fail()
			}
			s.DefaultRoles = p.parseRoleSet()
			return s
		}
		s.DefaultRoles = &ast.RoleSet{Roles: p.parseRoles()}
	}
	var options ast.Grant
	if p.parseGrantOptions(&options); options.Option {
		p.Fail()
	}
	s.TLS, s.Limits = options.TLS, options.Limits
	for p.parseAccountOption(s) {
	}
	if p.Accept(lexer.Comment) {
		p.requireRoleTables("COMMENT of an account")
		s.Comment = p.ParseStringBytes()
	} else if p.acceptBareWord("attribute") {
		p.requireRoleTables("ATTRIBUTE of an account")
		s.Attribute = p.ParseStringBytes()
	}
	if p.Tok.From != start {
		s.OptionsText = p.SourceSince(start)
	}
	return s
}

// parseIdentified parses the optional authentication clause of an account.
func (p *parser) parseIdentified(account ast.Account) ast.User {
	u := ast.User{Account: account}
	if !p.Accept(lexer.Identified) {
		return u
	}
	if p.Accept(lexer.With) {
		if u.Plugin = p.ParseIdentifierOrString(); p.Accept(lexer.As) {
			if p.Is(lexer.HexLiteral) {
				u.Auth = p.ParseStringOrBinary()
			} else {
				u.Auth = p.ParseStringBytes()
			}
			return u
		}
		if !p.Is(lexer.By) {
			return u
		}
	}
	p.Expect(lexer.By)
	p.refuseClause(p.atBareWord("random"), "RANDOM PASSWORD")
	u.Hashed = u.Plugin == "" && !p.personality.SetsClearPasswords() && p.Accept(lexer.Password)
	u.Password = p.parsePassword()
	return u
}

// parsePassword parses a password. MySQL 8 hashes it in the client's character set, as the client sends it at login.
func (p *parser) parsePassword() []byte {
	if p.Is(lexer.StringLiteral) && p.personality.SetsClearPasswords() {
		return p.ParseStringOrBinary()
	}
	return p.ParseStringBytes()
}

func (p *parser) refuseSecondPassword() {
	p.refuseClause(p.Is(lexer.Replace), "REPLACE with the current password")
	p.refuseClause(p.atBareWord("retain"), "RETAIN CURRENT PASSWORD")
	p.refuseClause(p.atBareWord("discard"), "DISCARD OLD PASSWORD")
	p.refuseClause(p.IsOneOf(lexer.And, lexer.Add, lexer.Modify, lexer.Drop), "multifactor authentication")
}

// parseAccountOption parses a lock or password option, and reports whether there was one.
func (p *parser) parseAccountOption(s *ast.CreateUser) bool {
	switch {
	case p.acceptBareWord("account"):
		s.Lock = p.ExpectPhrase("lock|unlock") == "lock"
		if s.Unlock = !s.Lock; s.Lock {
			p.requireRoleTables("ACCOUNT LOCK")
		}
	case p.Accept(lexer.Password):
		p.parsePasswordOption(s)
	case p.atBareWord("failed_login_attempts"), p.atBareWord("password_lock_time"):
		name := lexer.Upper(p.TakeString())
		p.refuseClause(p.atBareWord("unbounded") || p.ParseNumber() != 0, name)
	default:
		return false
	}
	return true
}

func (p *parser) parsePasswordOption(s *ast.CreateUser) {
	switch {
	case p.acceptBareWord("history"):
		p.refuseClause(!p.Accept(lexer.Default), "PASSWORD HISTORY")
	case p.acceptBareWord("reuse"):
		p.Expect(lexer.Interval)
		p.refuseClause(!p.Accept(lexer.Default), "PASSWORD REUSE INTERVAL")
	case p.Accept(lexer.Require):
		p.expectBareWord("current")
		p.refuseClause(!p.Accept(lexer.Default), "PASSWORD REQUIRE CURRENT")
	default:
		p.expectBareWord("expire")
		if s.Lifetime = p.parseLifetime(); s.Lifetime == nil || *s.Lifetime > 0 {
			p.requireRoleTables("PASSWORD EXPIRE")
		}
		s.Expire = s.Lifetime == nil
	}
}

func (p *parser) parseLifetime() *int {
	const daysMax = 65535
	switch {
	case p.Accept(lexer.Default):
		return new(ast.LifetimeDefault)
	case p.acceptBareWord("never"):
		return new(0)
	case !p.Accept(lexer.Interval):
		return nil
	}
	days := p.ParseNumber()
	if p.Expect(lexer.Day); days == 0 || days > daysMax {
		p.FailWithCode(errno.WrongValue, "DAY", days)
	}
	return new(int(days))
}

// parseSetForAccount parses the rest of SET ROLE, SET DEFAULT ROLE, or SET PASSWORD with a clear password. It returns
// nil for any other SET.
func (p *parser) parseSetForAccount() ast.Statement {
	switch {
	case p.atBareWord("role") && !isEqual(p.Peek()) && p.Peek() != '.':
		return p.parseSetRole()
	case p.Is(lexer.Default) && lexer.IsIdentifier(p.Peek()):
		return p.parseSetDefaultRole()
	case !p.personality.SetsClearPasswords() || !p.Accept(lexer.Password):
		return nil
	}
	u := ast.User{Account: ast.Account{Current: true}}
	if p.Accept(lexer.For) {
		u.Account = p.parseAccount()
	} else {
		p.refuseClause(p.programDepth > 0, "SET PASSWORD without FOR in a stored program") // a variable may be meant
	}
	p.refuseClause(p.Is(lexer.To), "SET PASSWORD TO RANDOM")
	p.ExpectEqual()
	u.Password = p.parsePassword()
	p.refuseSecondPassword()
	return &ast.CreateUser{Alter: true, SetPassword: true, Users: []ast.User{u}}
}
