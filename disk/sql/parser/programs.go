package parser

import (
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// parseCreateWithDefiner parses CREATE for a view or stored program, where a DEFINER clause may come first.
func (p *parser) parseCreateWithDefiner(start int) ast.Statement {
	v := &ast.CreateView{}
	if p.Accept(lexer.Or) {
		p.Expect(lexer.Replace)
		v.Replace = true
	}
	algorithm := p.parseViewAlgorithm(v)
	v.Definer = p.parseDefiner()
	if v.Replace || algorithm || p.IsOneOf(lexer.Sql, lexer.View) {
		return p.parseViewDefinition(v)
	}
	switch p.Tok.Kind {
	case lexer.Trigger:
		return p.parseCreateTrigger(v.Definer, start)
	case lexer.Procedure, lexer.Function:
		return p.parseCreateRoutine(v.Definer)
	case lexer.Event:
		return p.parseCreateEvent(v.Definer)
	case lexer.Aggregate:
		if v.Definer != nil {
			break
		}
		p.Next()
		if !p.Is(lexer.Function) {
			break
		}
		p.Next()
		return p.parseLoadableFunction(&ast.LoadableFunction{Aggregate: true, Name: p.ParseIdentifier()})
	}
	p.Fail()
	return nil
}

// parseAlterWithDefiner reads ALTER of a view or an event.
func (p *parser) parseAlterWithDefiner() ast.Statement {
	v := &ast.CreateView{Alter: true}
	algorithm := p.parseViewAlgorithm(v)
	v.Definer = p.parseDefiner()
	if !algorithm && p.Is(lexer.Event) {
		return p.parseAlterEvent(v.Definer)
	}
	p.rejectInProgram("ALTER VIEW")
	return p.parseViewDefinition(v)
}

// rejectInView fails with the given error if the parser is inside the query of a view.
func (p *parser) rejectInView(c errno.Code, values ...any) {
	if p.inView {
		p.FailWithCode(c, values...)
	}
}

func (p *parser) parseDefiner() *ast.Account {
	if !p.Accept(lexer.Definer) {
		return nil
	}
	p.Expect('=')
	a := p.parseAccount()
	return &a
}

func (p *parser) parseViewAlgorithm(v *ast.CreateView) bool {
	if !p.Accept(lexer.Algorithm) {
		return false
	}
	p.Expect('=')
	v.Algorithm = lexer.Upper(p.ExpectPhrase("undefined|merge|temptable"))
	return true
}

// parseViewDefinition parses the part of CREATE VIEW after the definer.
func (p *parser) parseViewDefinition(v *ast.CreateView) ast.Statement {
	v.Security = lexer.Upper(strings.TrimPrefix(p.AcceptPhrase("sql security definer|sql security invoker"), "sql security "))
	p.Expect(lexer.View)
	v.View = p.parseTableName()
	if p.Is('(') {
		p.ParseParenList(func() { v.Columns = append(v.Columns, p.ParseIdentifier()) })
	}
	p.Expect(lexer.As)
	start := p.Tok.From
	p.inView = true
	v.Query = p.parseQuery()
	p.inView = false
	v.Text = p.RawSourceSince(start)
	if p.Accept(lexer.With) {
		v.Check = "CASCADED"
		if p.AcceptOne(lexer.Local, lexer.Cascaded) == lexer.Local {
			v.Check = "LOCAL"
		}
		p.Expect(lexer.Check, lexer.Option)
	}
	return v
}

func (p *parser) parseLoadableFunction(f *ast.LoadableFunction) ast.Statement {
	p.Expect(lexer.Returns)
	f.Returns = lexer.Upper(p.ExpectPhrase("string|real|decimal|int"))
	p.Expect(lexer.Soname)
	f.File = p.ParseString()
	return f
}

func (p *parser) parseCreateTrigger(definer *ast.Account, start int) ast.Statement {
	rest := p.Tok.From
	p.Next()
	t := &ast.CreateTrigger{Definer: definer, IfNotExists: p.AcceptIfNotExists()}
	name := p.Tok.From
	t.Schema, t.Name = p.parseRoutineName()
	t.Time = lexer.Upper(p.ExpectPhrase("before|after"))
	t.Event = lexer.Upper(p.ExpectPhrase("insert|update|delete"))
	p.Expect(lexer.On)
	t.TableAt[0] = p.Tok.From
	t.Table = p.parseTableName()
	t.TableAt[1] = p.PrevEnd
	p.Expect(lexer.For, lexer.Each, lexer.Row)
	head := "TRIGGER " + p.RawSourceSince(name)
	if (p.atBareWord("follows") || p.atBareWord("precedes")) && p.Peek() != ':' {
		t.Precedes = lexer.Lower(p.TakeString()) == "precedes"
		t.Neighbor = p.checkName(p.ParseIdentifierOrString(), errno.ReferencedTrgDoesNotExist)
	}
	p.inTrigger = true
	t.Body, t.BodyText = p.parseProgramBody()
	p.inTrigger = false
	t.Text, t.TextFromTrigger = p.RawSourceSince(start), p.RawSourceSince(rest)
	if t.StoredText = t.TextFromTrigger; t.IfNotExists || t.Neighbor != "" {
		t.StoredText = head + " " + t.BodyText
	}
	return t
}

// parseProgramBody parses the body of a stored program and also returns its source, in the client's character set.
func (p *parser) parseProgramBody() (ast.Statement, string) {
	start := p.Tok.From
	p.programDepth++
	s := p.parseProgramStatement()
	p.programDepth--
	return s, p.RawSourceSince(start)
}

func (p *parser) parseCreateRoutine(definer *ast.Account) ast.Statement {
	r := &ast.CreateRoutine{Definer: definer, Function: p.Is(lexer.Function)}
	p.Next()
	r.IfNotExists = p.AcceptIfNotExists()
	r.Schema, r.Name = p.parseRoutineName()
	if r.Function && definer == nil && r.Schema == "" && p.Is(lexer.Returns) {
		return p.parseLoadableFunction(&ast.LoadableFunction{Name: r.Name})
	}
	start := p.Tok.To
	p.Expect('(')
	if !p.Is(')') {
		p.ParseList(func() {
			param := ast.RoutineParameter{Mode: "IN"}
			if !r.Function && p.IsOneOf(lexer.In, lexer.Out, lexer.Inout) {
				param.Mode = lexer.Upper(p.TakeString())
			}
			param.Name = p.ParseIdentifier()
			param.Type = p.parseProgramType()
			r.Parameters = append(r.Parameters, param)
		})
	}
	r.Params = p.Slice(start, p.Tok.From)
	p.Expect(')')
	if r.Function {
		p.Expect(lexer.Returns)
		r.Returns = p.parseProgramType()
	}
	p.parseRoutineOptions(&r.Options, true)
	r.Body, r.Text = p.parseProgramBody()
	return r
}

// parseRoutineOptions reads a routine's characteristics; ALTER cannot change all of them.
func (p *parser) parseRoutineOptions(o *ast.RoutineOptions, create bool) {
	options := "comment|language sql|no sql|contains sql|reads sql data|modifies sql data|sql security definer|sql security invoker"
	if create {
		options += "|deterministic"
	}
	for {
		if create && p.AcceptNot() {
			p.Expect(lexer.Deterministic)
			o.Deterministic = false
			continue
		}
		option := p.AcceptPhrase(options)
		switch option {
		case "":
			return
		case "comment":
			o.Comment, o.HasComment = p.ParseStringBytes(), true
		case "language sql":
		case "deterministic":
			o.Deterministic = true
		case "sql security definer", "sql security invoker":
			o.Security = lexer.Upper(option[len("sql security "):])
		default:
			o.Data = lexer.Upper(option)
		}
	}
}

func (p *parser) parseCreateEvent(definer *ast.Account) ast.Statement {
	p.Next()
	e := &ast.CreateEvent{Definer: definer, IfNotExists: p.AcceptIfNotExists()}
	e.Schema, e.Name = p.parseRoutineName()
	p.Expect(lexer.On, lexer.Schedule)
	p.parseSchedule(e)
	p.parseEventOptions(e)
	p.Expect(lexer.Do)
	e.Body, e.Text = p.parseProgramBody()
	return e
}

func (p *parser) parseAlterEvent(definer *ast.Account) ast.Statement {
	p.Next()
	e := &ast.CreateEvent{Alter: true, Definer: definer}
	e.Schema, e.Name = p.parseRoutineName()
	start := p.Tok.From
	if p.Is(lexer.On) && p.Peek() == lexer.Schedule {
		p.Next()
		p.Next()
		p.parseSchedule(e)
	}
	p.parseEventOptions(e)
	if p.Accept(lexer.Do) {
		e.Body, e.Text = p.parseProgramBody()
	}
	if p.Tok.From == start {
		p.Fail()
	}
	return e
}

func (p *parser) parseSchedule(e *ast.CreateEvent) {
	if p.Accept(lexer.At) {
		e.At = p.parseExpr()
		return
	}
	p.Expect(lexer.Every)
	e.Every = p.parseExpr()
	e.Unit = p.parseUnit()
	if p.Accept(lexer.Starts) {
		e.Starts = p.parseExpr()
	}
	if p.Accept(lexer.Ends) {
		e.Ends = p.parseExpr()
	}
}

// parseEventOptions parses the clauses between the schedule and DO.
func (p *parser) parseEventOptions(e *ast.CreateEvent) {
	if completion := p.AcceptPhrase("on completion preserve|on completion not preserve"); completion != "" {
		e.Preserve = lexer.Upper(completion[len("on completion "):])
	}
	if e.Alter && p.Accept(lexer.Rename) {
		p.Expect(lexer.To)
		e.RenameTo = &ast.TableName{}
		e.RenameTo.Schema, e.RenameTo.Name = p.parseRoutineName()
	}
	if e.Status = lexer.Upper(p.AcceptPhrase("enable|disable")); e.Status == "DISABLE" && p.Accept(lexer.On) {
		if e.Status = "DISABLE ON SLAVE"; !p.acceptReplica() {
			p.Fail()
		}
	}
	if p.Accept(lexer.Comment) {
		e.Comment = p.ParseStringBytes()
	}
}
