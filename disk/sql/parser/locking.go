package parser

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// parseLockingClauses adds any number of locking clauses to a SELECT, and reports whether there was one.
func (p *parser) parseLockingClauses(s *ast.Select) (found bool) {
	for ; p.IsOneOf(lexer.For, lexer.Lock); found = true {
		if s.Locking == nil && (s.ForUpdate || s.ShareMode) {
			s.Locking = []ast.LockingClause{{Exclusive: s.ForUpdate}}
		}
		c := p.parseLockingClause()
		if s.Locking != nil || c.Of != nil || c.NoWait || c.SkipLocked {
			s.Locking = append(s.Locking, c)
		}
		s.ForUpdate, s.ShareMode = s.ForUpdate || c.Exclusive, s.ShareMode || !c.Exclusive
		if c.Exclusive {
			markForUpdate(s.From, c.Of)
		}
	}
	return found
}

// markForUpdate sets ForUpdate in the named tables of a FROM clause, or in all of them if there are no names. A table's
// metadata lock is chosen before the planner resolves the names, so the match is generous.
func markForUpdate(from ast.TableRef, names []ast.LockedName) {
	switch t := from.(type) {
	case *ast.Join:
		markForUpdate(t.Left, names)
		markForUpdate(t.Right, names)
	case *ast.TableName:
		t.ForUpdate = t.ForUpdate || names == nil || slices.ContainsFunc(names, func(n ast.LockedName) bool { return strings.EqualFold(n.Alias, cmp.Or(t.Alias, t.Name)) })
	}
}

func (p *parser) parseLockingClause() (c ast.LockingClause) {
	if p.Accept(lexer.Lock) {
		p.Expect(lexer.In, lexer.Share, lexer.Mode)
		return c
	}
	p.Expect(lexer.For)
	if c.Exclusive = !p.Accept(lexer.Share); c.Exclusive {
		p.Expect(lexer.Update)
	}
	for more := p.acceptWord("of"); more; more = p.Accept(',') {
		c.Of = append(c.Of, p.parseLockedName())
	}
	if c.SkipLocked = p.acceptWord("skip"); !c.SkipLocked {
		c.NoWait = p.acceptWord("nowait")
	} else if !p.acceptWord("locked") {
		p.Fail()
	}
	return c
}

// parseLockedName parses [schema.]table[.*].
func (p *parser) parseLockedName() (n ast.LockedName) {
	n.Alias = p.ParseIdentifier()
	if p.Accept('.') && !p.Accept('*') {
		n.Schema = n.Alias
		if n.Alias = p.ParseIdentifier(); p.Accept('.') {
			p.Expect('*')
		}
	}
	return n
}
