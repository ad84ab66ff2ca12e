package parser

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// parseProgramStatement reads a statement of a stored program.
func (p *parser) parseProgramStatement() ast.Statement {
	p.Enter()
	defer p.Leave()
	if lexer.IsLabel(p.Tok.Kind) && !p.atGetDiagnostics() { // no other statement begins with such a word
		return p.parseLabeled()
	}
	switch p.Tok.Kind {
	case lexer.Begin:
		return p.parseBlock()
	case lexer.Loop, lexer.While, lexer.Repeat:
		return p.parseLoop()
	case lexer.If:
		return p.parseIfStatement()
	case lexer.Case:
		return p.parseCaseStatement()
	case lexer.Return:
		p.Next()
		return &ast.Return{Value: p.parseExpr()}
	case lexer.Leave:
		p.Next()
		return &ast.Leave{Label: p.parseLabel()}
	case lexer.Iterate:
		p.Next()
		return &ast.Iterate{Label: p.parseLabel()}
	case lexer.Open:
		p.Next()
		return &ast.OpenCursor{Name: p.ParseIdentifier()}
	case lexer.Close:
		p.Next()
		return &ast.CloseCursor{Name: p.ParseIdentifier()}
	case lexer.Fetch:
		return p.parseFetch()
	}
	return p.parseSourcedStatement()
}

// rejectInProgram fails if the parser is inside a stored program, where the named statement is not allowed.
func (p *parser) rejectInProgram(what string) {
	if p.programDepth > 0 {
		p.FailWithCode(errno.SpBadstatement, what)
	}
}

func (p *parser) parseLabel() string {
	if !lexer.IsLabel(p.Tok.Kind) {
		p.Fail()
	}
	return p.TakeString()
}

// parseLabeled parses a label and the block or loop that follows it.
func (p *parser) parseLabeled() ast.Statement {
	label := p.parseLabel()
	p.Expect(':')
	var s ast.Statement
	switch p.Tok.Kind {
	case lexer.Begin:
		b := p.parseBlock()
		b.Label, s = label, b
	case lexer.Loop, lexer.While, lexer.Repeat:
		l := p.parseLoop()
		l.Label, s = label, l
	default:
		p.Fail()
	}
	if lexer.IsLabel(p.Tok.Kind) {
		if end := p.parseLabel(); lexer.Lower(end) != lexer.Lower(label) {
			p.FailWithCode(errno.SpLabelMismatch, end)
		}
	}
	return s
}

// parseStatementsUntil reads statements, each with its semicolon, up to a word that ends them.
func (p *parser) parseStatementsUntil(least int, ends ...lexer.Kind) (list []ast.Statement) {
	for len(list) < least || !p.IsOneOf(ends...) {
		list = append(list, p.parseProgramStatement())
		p.Expect(';')
	}
	return list
}

func (p *parser) parseBlock() *ast.Block {
	p.Next()
	b := &ast.Block{}
	cursors, handlers := false, false
	for p.Is(lexer.Declare) {
		d := p.parseDeclare()
		p.Expect(';')
		switch d.(type) {
		case *ast.Declare, *ast.DeclareCondition:
			if cursors || handlers {
				p.FailWithCode(errno.SpVarcondAfterCurshndlr)
			}
		case *ast.DeclareCursor:
			if handlers {
				p.FailWithCode(errno.SpCursorAfterHandler)
			}
			cursors = true
		case *ast.DeclareHandler:
			handlers = true
		}
		b.Declarations = append(b.Declarations, d)
	}
	b.Body = p.parseStatementsUntil(0, lexer.End)
	p.Expect(lexer.End)
	return b
}

func (p *parser) parseDeclare() ast.Statement {
	p.Next()
	if k := p.AcceptOne(lexer.Exit, lexer.Continue); k != 0 {
		p.Expect(lexer.Handler, lexer.For)
		h := &ast.DeclareHandler{Exit: k == lexer.Exit}
		p.ParseList(func() { h.Conditions = append(h.Conditions, p.parseHandlerCondition()) })
		h.Body = p.parseProgramStatement()
		return h
	}
	names := []string{p.ParseIdentifier()}
	switch {
	case p.Accept(lexer.Condition):
		p.Expect(lexer.For)
		return &ast.DeclareCondition{Name: names[0], Condition: p.parseErrorCondition()}
	case p.Accept(lexer.Cursor):
		p.Expect(lexer.For)
		from := p.Tok.From
		c := &ast.DeclareCursor{Name: names[0], Query: p.parseQuery()}
		p.takeHints(from, &c.Query.Hints)
		if c.Query.Selects[len(c.Query.Selects)-1].Into != nil {
			p.FailWithCode(errno.SpBadCursorSelect)
		}
		return c
	}
	for p.Accept(',') {
		names = append(names, p.ParseIdentifier())
	}
	d := &ast.Declare{Names: names, Type: p.parseProgramType()}
	if p.Accept(lexer.Default) {
		d.Default = p.parseExpr()
	}
	return d
}

// parseErrorCondition reads an error's number or its SQLSTATE.
func (p *parser) parseErrorCondition() ast.Condition {
	if p.Is(lexer.Sqlstate) {
		return ast.Condition{State: p.parseSQLState()}
	}
	text := p.Value()
	n := p.ParseNumber()
	if n == 0 {
		p.FailWithCode(errno.WrongValue, "CONDITION", text)
	}
	return ast.Condition{Number: int(min(n, 1<<31))}
}

func (p *parser) parseSQLState() string {
	p.Next()
	p.Accept(lexer.Value)
	if !p.Is(lexer.StringLiteral) {
		p.Fail()
	}
	state := string(p.TakeValue())
	valid := len(state) == 5 && state[:2] != "00"
	for _, c := range []byte(state) {
		valid = valid && ('0' <= c && c <= '9' || 'A' <= c && c <= 'Z')
	}
	if !valid {
		p.FailWithCode(errno.SpBadSqlstate, state)
	}
	return state
}

// parseHandlerCondition reads a condition of a handler.
func (p *parser) parseHandlerCondition() ast.Condition {
	switch {
	case p.Accept(lexer.Sqlwarning):
		return ast.Condition{Class: "SQLWARNING"}
	case p.Accept(lexer.Sqlexception):
		return ast.Condition{Class: "SQLEXCEPTION"}
	case p.AcceptNot():
		p.Expect(lexer.Found)
		return ast.Condition{Class: "NOT FOUND"}
	case lexer.IsIdentifier(p.Tok.Kind):
		return ast.Condition{Name: p.ParseIdentifier()}
	}
	return p.parseErrorCondition()
}

func (p *parser) parseLoop() *ast.Loop {
	l := &ast.Loop{}
	k := p.Tok.Kind
	p.Next()
	switch k {
	case lexer.While:
		l.While = p.parseExpr()
		p.Expect(lexer.Do)
		l.Body = p.parseStatementsUntil(1, lexer.End)
	case lexer.Repeat:
		l.Body = p.parseStatementsUntil(1, lexer.Until)
		p.Expect(lexer.Until)
		l.Until = p.parseExpr()
	default:
		l.Body = p.parseStatementsUntil(1, lexer.End)
	}
	p.Expect(lexer.End, k)
	return l
}

func (p *parser) parseIfStatement() ast.Statement {
	s := &ast.If{}
	for {
		p.Next()
		b := ast.Branch{When: p.parseExpr()}
		p.Expect(lexer.Then)
		b.Then = p.parseStatementsUntil(1, lexer.Elseif, lexer.Else, lexer.End)
		s.Branches = append(s.Branches, b)
		if !p.Is(lexer.Elseif) {
			break
		}
	}
	if p.Accept(lexer.Else) {
		s.Else = p.parseStatementsUntil(1, lexer.End)
	}
	p.Expect(lexer.End, lexer.If)
	return s
}

func (p *parser) parseCaseStatement() ast.Statement {
	p.Next()
	s := &ast.CaseStatement{}
	if !p.Is(lexer.When) {
		s.Operand = p.parseExpr()
	}
	for len(s.Branches) == 0 || p.Is(lexer.When) {
		p.Expect(lexer.When)
		b := ast.Branch{When: p.parseExpr()}
		p.Expect(lexer.Then)
		b.Then = p.parseStatementsUntil(1, lexer.When, lexer.Else, lexer.End)
		s.Branches = append(s.Branches, b)
	}
	if p.Accept(lexer.Else) {
		s.HasElse = true
		s.Else = p.parseStatementsUntil(1, lexer.End)
	}
	p.Expect(lexer.End, lexer.Case)
	return s
}

func (p *parser) parseFetch() ast.Statement {
	p.Next()
	if p.Is(lexer.Next) && p.Peek() == lexer.From {
		p.Next()
	}
	p.Accept(lexer.From)
	f := &ast.Fetch{Name: p.ParseIdentifier()}
	p.Expect(lexer.Into)
	p.ParseList(func() { f.Into = append(f.Into, p.ParseIdentifier()) })
	return f
}

// signalItems are the condition items that SIGNAL may set.
const signalItems = "class_origin|subclass_origin|constraint_catalog|constraint_schema|constraint_name|catalog_name|schema_name|" +
	"table_name|column_name|cursor_name|message_text|mysql_errno"

// parseSignal parses SIGNAL and RESIGNAL, which are also allowed outside stored programs.
func (p *parser) parseSignal() ast.Statement {
	s := &ast.Signal{Resignal: p.Is(lexer.Resignal)}
	p.Next()
	switch {
	case p.Is(lexer.Sqlstate):
		s.Condition = &ast.Condition{State: p.parseSQLState()}
	case lexer.IsIdentifier(p.Tok.Kind):
		s.Condition = &ast.Condition{Name: p.ParseIdentifier()}
		if p.programDepth == 0 {
			p.FailWithCode(errno.SpCondMismatch, s.Condition.Name)
		}
	case !s.Resignal:
		p.Fail()
	}
	if !p.Accept(lexer.Set) {
		return s
	}
	s.Items = map[string]ast.Expr{}
	p.ParseList(func() {
		name := p.ExpectPhrase(signalItems)
		p.Expect('=')
		value := p.parseSignalValue()
		if s.Items[name] != nil {
			p.FailWithCode(errno.DupSignalSet, lexer.Upper(name))
		}
		s.Items[name] = value
	})
	return s
}

// parseSignalValue reads a constant, a variable or a column's name.
func (p *parser) parseSignalValue() ast.Expr {
	switch {
	case p.Is('@'):
		x := p.parseVariable()
		if _, assign := x.(*ast.Assign); assign {
			p.Fail()
		}
		return x
	case lexer.IsIdentifier(p.Tok.Kind) && !p.IsOneOf(lexer.Date, lexer.Time, lexer.Timestamp):
		return p.parsePlainColumn()
	case p.IsOneOf('+', '-'):
		p.Fail()
	}
	return p.parseConstant()
}
