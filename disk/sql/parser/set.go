package parser

import (
	"cmp"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// parseSet reads SET and all of its assignments.
func (p *parser) parseSet() ast.Statement {
	p.Next()
	if s := p.parseSetForAccount(); s != nil {
		return s
	}
	p.Accept(lexer.Option)
	s := &ast.SetStatement{OneShot: p.Is(lexer.OneShot)}
	var scope ast.Scope // GLOBAL or SESSION also applies to the following names, except in a stored program
	var persistence ast.Persistence
	p.ParseList(func() {
		keyword, isWord := scopes[p.Tok.Kind], !p.Is('@')
		a := p.parseSetItem()
		if keyword != ast.ScopeDefault || isWord && a.Persistence != ast.Transient {
			scope, persistence = a.Scope, a.Persistence
		} else if a.Kind == ast.AssignSystem && a.Scope == ast.ScopeDefault && p.programDepth == 0 {
			a.Scope, a.Persistence = scope, persistence
		}
		s.Items = append(s.Items, a)
	})
	return s
}

func isEqual(k lexer.Kind) bool { return k == '=' || k == lexer.Assign }

// parseSetItem parses one assignment of SET. Its first keyword may also be the name of a variable.
func (p *parser) parseSetItem() ast.Assignment {
	next := p.Peek()
	if scopes[p.Tok.Kind] == ast.ScopeDefault && !p.IsOneOf(lexer.OneShot, lexer.Char, lexer.Charset) && (isEqual(next) || next == '.') {
		switch {
		case p.Is(lexer.Names) && next != '.':
			p.Next()
			p.Next()
			p.parseExpr()
			p.Fail()
		case p.Is(lexer.Password) && next != '.':
			return p.parseSetPassword()
		}
		return p.parseSetVariable(ast.ScopeDefault)
	}
	switch p.Tok.Kind {
	case '@':
		return p.parseSetAtVariable()
	case lexer.Global, lexer.Session, lexer.Local:
		scope := scopes[p.Tok.Kind]
		p.Next()
		if p.Is(lexer.Transaction) && (p.Peek() == lexer.Isolation || p.Peek() == lexer.Read) {
			return p.parseSetIsolation(scope)
		}
		return p.parseSetVariable(scope)
	case lexer.Identifier:
		if persistence := persistences[p.term()]; persistence != ast.Transient {
			p.Next()
			return p.parseSetPersist(persistence)
		}
	case lexer.OneShot:
		p.Next()
		return p.parseSetItem()
	case lexer.Transaction:
		return p.parseSetIsolation(ast.ScopeDefault)
	case lexer.Names:
		return p.parseSetNames()
	case lexer.Password:
		return p.parseSetPassword()
	case lexer.Char, lexer.Charset:
		p.AcceptCharset()
		if p.IsIdentifierOrString() && lexer.Lower(p.TokenString()) == "cp1251_koi8" { // an obsolete name
			p.Next()
			return ast.Assignment{Kind: ast.AssignCharset, Charset: "cp1251"}
		}
		return ast.Assignment{Kind: ast.AssignCharset, Charset: p.ParseCharsetOrDefault()}
	}
	return p.parseSetVariable(ast.ScopeDefault)
}

// parseSetVariable reads name = value and group.name = value.
func (p *parser) parseSetVariable(scope ast.Scope) ast.Assignment {
	a := ast.Assignment{Kind: ast.AssignSystem, Scope: scope}
	if p.Accept(lexer.Default) { // DEFAULT.key_buffer_size
		p.Expect('.')
		a.Group, a.Name = "default", p.ParseIdentifier()
	} else if a.Name = p.ParseIdentifier(); p.Accept('.') {
		switch lexer.Lower(a.Name) {
		case "global", "session", "local": // a scope keyword is not followed by a dot
			p.Fail()
		}
		a.Group, a.Name = a.Name, p.ParseIdentifier()
	}
	if p.inTrigger && strings.EqualFold(a.Group, "new") {
		a.Kind, a.Group = ast.AssignNew, ""
	} else if p.programDepth == 0 || a.Group != "" {
		a.Group, a.Name = lexer.Lower(a.Group), lexer.Lower(a.Name)
	}
	p.ExpectEqual()
	a.Value = p.parseSetValue()
	return a
}

// parseSetValue parses the value of an assignment and returns nil for DEFAULT. Some keywords are taken as strings.
func (p *parser) parseSetValue() ast.Expr {
	next := p.Peek()
	switch p.Tok.Kind {
	case lexer.Default:
		if next == '(' {
			break
		}
		p.Next()
		return nil
	case lexer.Binary:
		if next != ',' && next != ';' && next != lexer.EOF {
			break
		}
		fallthrough
	case lexer.On, lexer.All:
		return &ast.Literal{Kind: ast.LiteralString, Text: []byte(p.TakeString())}
	}
	return p.parseExpr()
}

// parseSetAtVariable reads @name = value and @@scope.name = value.
func (p *parser) parseSetAtVariable() ast.Assignment {
	p.Next()
	if !p.Accept('@') {
		a := ast.Assignment{Kind: ast.AssignUser, Name: p.ParseIdentifierOrString()}
		p.ExpectEqual()
		a.Value = p.parseExpr()
		return a
	}
	if p.personality.HasNewerVariables() && p.Peek() == '.' {
		if persistence := persistences[p.term()]; persistence != ast.Transient {
			p.Expect(lexer.Identifier, '.')
			return p.parseSetPersist(persistence)
		}
	}
	scope := p.parseVariableScope()
	a := p.parseSetVariable(cmp.Or(scope, ast.ScopeSession))
	a.Unscoped = scope == ast.ScopeDefault
	return a
}

func (p *parser) parseSetNames() ast.Assignment {
	p.Next()
	a := ast.Assignment{Kind: ast.AssignNames, Charset: p.ParseCharsetOrDefault()}
	if p.Accept(lexer.Collate) {
		a.Collation = p.ParseCollationOrDefault()
		p.CheckCollation(a.Collation, a.Charset)
	}
	return a
}

func (p *parser) parseSetPassword() ast.Assignment {
	if p.personality.SetsClearPasswords() { // it is then a statement of its own
		p.Fail()
	}
	p.Next()
	a := ast.Assignment{Kind: ast.AssignPassword}
	if p.Accept(lexer.For) {
		account := p.parseAccount()
		a.Account = &account
	}
	p.ExpectEqual()
	name := ""
	if k := p.AcceptOne(lexer.Password, lexer.OldPassword); k != 0 {
		name = lexer.KeywordFunctions[k].Name
		p.Expect('(')
	}
	if !p.Is(lexer.StringLiteral) {
		p.Fail()
	}
	a.Value = &ast.Literal{Kind: ast.LiteralString, Text: p.TakeValue()}
	if name != "" {
		p.Expect(')')
		a.Value = &ast.Call{Name: name, Text: name, Args: []ast.Expr{a.Value}}
	}
	return a
}

func (p *parser) parseSetIsolation(scope ast.Scope) ast.Assignment {
	p.Expect(lexer.Transaction)
	a := ast.Assignment{Kind: ast.AssignIsolation, Scope: scope}
	if p.Is(lexer.Read) {
		if a.Access = p.parseAccessMode(); !p.Accept(',') {
			return a
		}
	}
	p.Expect(lexer.Isolation, lexer.Level)
	a.Isolation = lexer.Upper(p.ExpectPhrase("read uncommitted|read committed|repeatable read|serializable"))
	if a.Access == ast.AccessUnchanged && p.Is(',') && p.Peek() == lexer.Read {
		p.Next()
		a.Access = p.parseAccessMode()
	}
	return a
}
