package parser

import (
	"cmp"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// showPart is a clause that may follow the keywords of a SHOW statement.
type showPart uint8

const (
	showSchema showPart = 1 << iota // FROM schema
	showTable                       // FROM table
	showLike                        // LIKE or WHERE
	showWhere                       // WHERE alone
	showLimit                       // LIMIT
	showNamed                       // schema.name
	showEvents                      // IN file FROM position
)

// showSyntax maps the keywords of each SHOW statement to the clauses that may follow. GLOBAL and FULL precede the
// keywords.
var showSyntax = map[string]showPart{
	"databases": showLike, "tables": showSchema | showLike, "triggers": showSchema | showLike, "events": showSchema | showLike,
	"table status": showSchema | showLike, "open tables": showSchema | showLike, "columns": showTable | showSchema | showLike,
	"keys": showTable | showSchema | showWhere, "index": showTable | showSchema | showWhere, "indexes": showTable | showSchema | showWhere,
	"status": showLike, "variables": showLike, "collation": showLike, "charset": showLike, "character set": showLike,
	"procedure status": showLike, "function status": showLike, "procedure code": showNamed, "function code": showNamed,
	"create table": showNamed, "create view": showNamed, "create procedure": showNamed, "create function": showNamed,
	"create trigger": showNamed, "create event": showNamed, "create database": 0, "create user": 0,
	"master logs": 0, "binary logs": 0, "master status": 0, "slave status": 0, "slave hosts": 0,
	"binlog events": showEvents | showLimit, "relaylog events": showEvents | showLimit,
	"engines": 0, "storage engines": 0, "engine": 0, "plugins": 0, "authors": 0, "contributors": 0, "privileges": 0,
	"processlist": 0, "profiles": 0, "profile": 0, "grants": 0, "count": 0, "warnings": showLimit, "errors": showLimit,
}

// showPhrases holds the keys of showSyntax in the form that AcceptPhrase takes.
var showPhrases = func() string {
	words := make([]string, 0, len(showSyntax))
	for phrase := range showSyntax {
		words = append(words, phrase)
	}
	return strings.Join(words, "|")
}()

// showSynonyms maps alternative spellings of SHOW statements to their canonical form.
var showSynonyms = map[string]string{
	"index": "keys", "indexes": "keys", "character set": "charset", "binary logs": "master logs", "storage engines": "engines",
}

// parseShow reads any SHOW.
func (p *parser) parseShow() ast.Statement {
	p.Next()
	if p.Is(lexer.Extended) {
		p.FailWithCode(errno.NotSupportedYet, "SHOW EXTENDED")
	}
	if s := p.acceptShowReplica(); s != nil {
		return s
	}
	s := &ast.Show{Full: p.Accept(lexer.Full), Scope: scopes[p.Tok.Kind]}
	phrases := showPhrases
	if s.Full {
		phrases = "tables|triggers|columns|processlist"
	} else if s.Scope != ast.ScopeDefault {
		p.Next()
		phrases = "status|variables"
	}
	phrase := p.ExpectPhrase(phrases)
	s.What = ast.Named[ast.ShowKind](p.parseShowSpecial(s, cmp.Or(showSynonyms[phrase], phrase)))
	p.parseShowParts(s, showSyntax[phrase])
	return s
}

// parseShowSpecial parses the clauses that are specific to one SHOW statement, and returns its complete keywords.
func (p *parser) parseShowSpecial(s *ast.Show, keywords string) string {
	switch keywords {
	case "create database":
		s.IfNotExists = p.AcceptIfNotExists()
		s.Schema = p.ParseIdentifier()
	case "engine":
		if s.Name = "all"; !p.Accept(lexer.All) {
			s.Name = p.ParseIdentifierOrString()
		}
		return "engine " + p.ExpectPhrase("status|mutex|logs")
	case "count":
		p.Expect('(', '*', ')')
		s.Count = true
		return p.ExpectPhrase("warnings|errors")
	case "grants":
		if p.Accept(lexer.For) {
			a := p.parseAccount()
			s.Account = &a
			if p.Accept(lexer.Using) {
				s.Using = p.parseRoles()
			}
		}
	case "create user":
		s.Account = new(p.parseAccount())
	case "profile":
		const types = "cpu|memory|block io|context switches|page faults|ipc|swaps|source|all"
		if first := p.AcceptPhrase(types); first != "" {
			s.Types = []string{first}
			for p.Accept(',') {
				s.Types = append(s.Types, p.ExpectPhrase(types))
			}
		}
		if p.Accept(lexer.For) {
			p.Expect(lexer.Query)
			s.Query = p.ParseSmallInteger()
		}
		s.Limit = p.parseLimit()
	}
	return keywords
}

func (p *parser) parseShowParts(s *ast.Show, parts showPart) {
	if parts&showNamed != 0 {
		t := p.parseTableName()
		s.Schema, s.Name = t.Schema, t.Name
	}
	if parts&showTable != 0 {
		if p.AcceptOne(lexer.From, lexer.In) == 0 {
			p.Fail()
		}
		t := p.parseTableName()
		s.Schema, s.Name = t.Schema, t.Name
	}
	if parts&showSchema != 0 && p.AcceptOne(lexer.From, lexer.In) != 0 {
		s.Schema = p.parseSchemaName()
	}
	if parts&showEvents != 0 {
		if p.Accept(lexer.In) {
			s.File = p.ParseString()
		}
		if p.Accept(lexer.From) {
			s.Position = p.ParseNumber()
		}
	}
	if parts&showLike != 0 && p.Accept(lexer.Like) {
		if s.Like = p.ParseStringBytes(); len(s.Like) > showPatternMax {
			p.FailWithCode(errno.TooLongIdent, s.Like[:100])
		}
	} else if parts&(showLike|showWhere) != 0 && p.Accept(lexer.Where) {
		s.Where = p.parseExpr()
	}
	if parts&showLimit != 0 {
		s.Limit = p.parseLimit()
	}
}

// parseAccount reads 'user'@'host' and CURRENT_USER.
func (p *parser) parseAccount() ast.Account {
	if p.Accept(lexer.CurrentUser) {
		p.parseEmptyParens()
		return ast.Account{Current: true}
	}
	a := ast.Account{User: p.ParseIdentifierOrString(), Host: "%"}
	if p.Accept('@') {
		a.Host = p.ParseIdentifierOrString()
	}
	most := 16
	if p.personality.HasRoles() {
		most = 32
	}
	p.CheckLength(a.User, "user name", most)
	p.CheckLength(a.Host, "host name", 60)
	return a
}

// showPatternMax is far above the length of any name that SHOW … LIKE can match.
const showPatternMax = 4 << 10
