package parser

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// parseBegin reads BEGIN [WORK].
func (p *parser) parseBegin() ast.Statement {
	p.ExpectPhrase("begin|begin work")
	return &ast.Begin{}
}

// parseStart reads START TRANSACTION and START SLAVE.
func (p *parser) parseStart() ast.Statement {
	if p.Peek() != lexer.Transaction {
		return p.parseReplication()
	}
	p.Expect(lexer.Start, lexer.Transaction)
	b := &ast.Begin{}
	for more := p.IsOneOf(lexer.With, lexer.Read); more; more = p.Accept(',') {
		if p.Is(lexer.Read) && b.Access == ast.AccessUnchanged {
			b.Access = p.parseAccessMode()
		} else {
			p.ExpectPhrase("with consistent snapshot")
			b.Snapshot = true
		}
	}
	return b
}

// parseCommitOrRollback reads COMMIT and ROLLBACK.
func (p *parser) parseCommitOrRollback() ast.Statement {
	e := &ast.EndTransaction{Rollback: p.Is(lexer.Rollback)}
	p.Next()
	p.Accept(lexer.Work)
	if e.Rollback && p.Accept(lexer.To) {
		p.Accept(lexer.Savepoint)
		e.To = p.ParseIdentifier()
		return e
	}
	chain := p.AcceptPhrase("and chain|and no chain")
	e.Chain, e.NoChain = chain == "and chain", chain == "and no chain"
	if e.Chain && p.Is(lexer.Release) {
		p.Fail()
	}
	release := p.AcceptPhrase("release|no release")
	e.Release, e.NoRelease = release == "release", release == "no release"
	return e
}

// parseSavepoint reads SAVEPOINT and RELEASE SAVEPOINT.
func (p *parser) parseSavepoint() ast.Statement {
	return &ast.Savepoint{Release: p.ExpectPhrase("savepoint|release savepoint") != "savepoint", Name: p.ParseIdentifier()}
}

// xidPartMax is the length of either part of an XA transaction's name.
const xidPartMax = 64

func (p *parser) parseXA() ast.Statement {
	p.Next()
	verb := p.ExpectPhrase("start|begin|end|prepare|commit|rollback|recover")
	x := &ast.XA{Action: ast.Named[ast.XAAction](lexer.Either(verb == "begin", "start", verb)), Format: 1}
	if x.Action == ast.XARecover {
		if x.ConvertXID = p.Accept(lexer.Convert); x.ConvertXID && !p.acceptWord("xid") {
			p.Fail()
		}
		return x
	}
	x.Global = p.ParseStringOrBinary()
	if p.Accept(',') {
		x.Branch = p.ParseStringOrBinary()
		if p.Accept(',') {
			x.Format = p.ParseNumber()
		}
	}
	if len(x.Global) > xidPartMax || len(x.Branch) > xidPartMax {
		p.Fail()
	}
	options := map[ast.XAAction]string{ast.XAStart: "join|resume", ast.XAEnd: "suspend|suspend for migrate", ast.XACommit: "one phase"}[x.Action]
	if options == "" {
		return x
	}
	option := p.AcceptPhrase(options)
	x.Join, x.Resume, x.OnePhase = option == "join", option == "resume", option == "one phase"
	x.Migrate = option == "suspend for migrate"
	x.Suspend = x.Migrate || option == "suspend"
	return x
}

func (p *parser) parseLockTables() ast.Statement {
	p.Next()
	if p.acceptWord("instance") {
		p.FailWithCode(errno.NotSupportedYet, "LOCK INSTANCE")
	}
	p.ExpectPhrase("table|tables")
	p.rejectInProgram("LOCK")
	s := &ast.LockTables{}
	p.ParseList(func() {
		t := ast.LockedTable{Table: p.parseTableName()}
		t.Table.Alias = p.parseTableAlias()
		lock := p.ExpectPhrase("read|read local|write|low_priority write")
		t.ReadLocal, t.LowPriority = lock == "read local", lock == "low_priority write"
		t.Write = t.LowPriority || lock == "write"
		s.Tables = append(s.Tables, t)
	})
	return s
}

func (p *parser) parseUnlockTables() ast.Statement {
	p.Next()
	p.rejectInProgram("UNLOCK")
	p.ExpectPhrase("table|tables")
	return &ast.UnlockTables{}
}

func (p *parser) parseUse() ast.Statement {
	p.Next()
	u := &ast.Use{Schema: p.ParseIdentifier()}
	p.rejectInProgram("USE")
	return u
}

func (p *parser) parsePrepare() ast.Statement {
	p.Next()
	s := &ast.Prepare{Name: p.ParseIdentifier()}
	p.Expect(lexer.From)
	if p.Accept('@') {
		s.Text = &ast.UserVariable{Name: p.ParseIdentifierOrString()}
	} else {
		s.Text = &ast.Literal{Kind: ast.LiteralString, Text: p.ParseStringBytes()}
	}
	return s
}

func (p *parser) parseExecute() ast.Statement {
	p.Next()
	s := &ast.Execute{Name: p.ParseIdentifier()}
	if p.Accept(lexer.Using) {
		p.ParseList(func() {
			p.Expect('@')
			s.Using = append(s.Using, p.ParseIdentifierOrString())
		})
	}
	return s
}

func (p *parser) parseDeallocate() ast.Statement {
	p.Expect(lexer.Deallocate, lexer.Prepare)
	return &ast.Deallocate{Name: p.ParseIdentifier()}
}
