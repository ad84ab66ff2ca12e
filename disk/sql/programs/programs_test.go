package programs

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

var rewrite = flag.Bool("rewrite", false, "regenerate testdata/answers.txt from a real server")

const utf8ID = 33

// A host is a test Host that has programs but no tables.
type host struct {
	session  eval.Session
	raised   DiagnosticsArea
	answers  []string
	routines map[string]*Program
}

func newHost() *host {
	h := &host{routines: map[string]*Program{}}
	h.session = eval.Session{Zone: time.UTC, Charset: utf8ID, Collation: utf8ID, Schema: "d", Warn: func(level string, e *errno.Error) {
		h.raised.Add(level, e, 64)
	}}
	h.session.Limits.DivPrecisionIncrement = 4
	return h
}

func (h *host) Session() *eval.Session { return &h.session }

func (h *host) Diagnostics() *DiagnosticsArea    { return &h.raised }
func (h *host) EndStep(*errno.Error) []Condition { return h.raised.EndStep() }
func (h *host) InStrictWrite() bool              { return false }
func (h *host) AdvanceClock()                    {}
func (h *host) EndResult() error                 { return nil }

func (h *host) OpenTable(schema, name, _ string) (*planner.Source, error) {
	return nil, errno.New(errno.NoSuchTable, schema, name)
}

func (h *host) planner(l *Locals) *planner.Planner {
	p := &planner.Planner{Catalog: h, Session: &h.session, Schema: "d", NewSubquery: executor.NewSubquery}
	if l != nil {
		p.Variable = l.Variable
	}
	p.Function = func(c *ast.Call, args []eval.Expression) (eval.Expression, error) {
		if f := h.routines[c.Name]; f != nil {
			return f.NewCall(args, func(args []values.Value, types []*values.Type) (values.Value, error) {
				return f.CallFunction(h, h.session.Mode, args, types)
			})
		}
		return nil, errno.New(errno.SpDoesNotExist, "FUNCTION", "d."+c.Name)
	}
	return p
}

func (h *host) frame(p *planner.Planner, l *Locals) *eval.Context {
	ctx := &eval.Context{Session: &h.session}
	if l != nil {
		ctx.Variables = l.Values
	}
	executor.Prepare(ctx, p)
	return ctx
}

func (h *host) EvalExpr(e ast.Expr, l *Locals) (values.Value, *values.Type, error) {
	p := h.planner(l)
	x, err := expressions.Compile(e, p.EmptyScope())
	if err != nil {
		return values.Value{}, nil, err
	}
	f := h.frame(p, l)
	return x.Eval(f), x.Type(), f.Err
}

// rows holds the complete result of a query.
type rows struct {
	types []*values.Type
	rows  [][]values.Value
}

func (r *rows) Types() []*values.Type { return r.types }
func (r *rows) RoundDecimals()        {}
func (r *rows) Close()                {}
func (r *rows) Next() (row []values.Value, err error) {
	if len(r.rows) > 0 {
		row, r.rows = r.rows[0], r.rows[1:]
	}
	return row, nil
}

func (h *host) Atomically(_ ast.Expr, _ *ast.Query, _ *Locals, do func() error) error { return do() }

func (h *host) OpenCursor(q *ast.Query, l *Locals) (Rows, error) {
	p := h.planner(l)
	plan, err := p.PlanQuery(q)
	if err != nil {
		return nil, err
	}
	made := &rows{}
	for i := range plan.Columns {
		made.types = append(made.types, plan.Columns[i].Type)
	}
	f := h.frame(p, l)
	executor.Run(f, plan, func(row []values.Value) bool {
		var kept []values.Value
		for i := range row {
			kept = append(kept, row[i].Clone())
		}
		made.rows = append(made.rows, kept)
		return true
	})
	return made, f.Err
}

func (h *host) RunStatement(s ast.Statement, l *Locals) error {
	switch s := s.(type) {
	case *ast.SelectStatement:
		r, err := h.OpenCursor(s.Query, l)
		if err != nil {
			return err
		}
		for row, _ := r.Next(); row != nil; row, _ = r.Next() {
			var texts []string
			for i := range row {
				texts = append(texts, shown(&row[i], r.Types()[i]))
			}
			h.answers = append(h.answers, strings.Join(texts, ","))
		}
		return nil
	case *ast.CallProcedure:
		_, err := h.routines[strings.ToLower(s.Name)].Call(h, s.Args, l, func(do func() error) error { return do() })
		return err
	case *ast.CreateRoutine:
		p, err := Compile(s, &Settings{Schema: "d", Collation: utf8ID, Session: &h.session})
		if err == nil {
			h.routines[strings.ToLower(s.Name)] = p
		}
		return err
	case *ast.SetStatement:
		for _, item := range s.Items {
			x, t, err := h.EvalExpr(item.Value, l)
			if err != nil {
				return err
			}
			h.session.SetVariable(item.Name, x, t)
		}
		return nil
	}
	return fmt.Errorf("the test host does not support %T", s)
}

func shown(v *values.Value, t *values.Type) string {
	if v.IsNull() {
		return "NULL"
	}
	return string(values.AppendText(nil, v, t))
}

// answer returns a statement's rows and its error.
func (h *host) answer(text string) string {
	h.answers = nil
	s, _, err := parser.Parse([]byte(text), &parser.Options{})
	if err == nil {
		err = h.RunStatement(s, nil)
	}
	var sqlErr *errno.Error
	if errors.As(err, &sqlErr) {
		h.answers = append(h.answers, fmt.Sprintf("%d %s", sqlErr.Code, sqlErr.Text))
	} else if err != nil {
		h.answers = append(h.answers, err.Error())
	}
	return strings.Join(h.answers, "|")
}

func serverAnswer(s *mysqld.Server, text string) string {
	var answers []string
	err := s.Each(text, func(row [][]byte) error {
		var texts []string
		for _, v := range row {
			if v == nil {
				v = []byte("NULL")
			}
			texts = append(texts, string(v))
		}
		answers = append(answers, strings.Join(texts, ","))
		return nil
	})
	var sqlErr *mysqld.Error
	if errors.As(err, &sqlErr) {
		answers = append(answers, fmt.Sprintf("%d %s", sqlErr.Code, sqlErr.Text))
	}
	return strings.Join(answers, "|")
}

// TestPrograms runs programs.sql. answers.txt holds the responses of MySQL 5.5.9, one per line.
func TestPrograms(t *testing.T) {
	script, err := os.ReadFile("testdata/programs.sql")
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(string(script)), "\n")
	if *rewrite {
		s := mysqld.Start(t, mysqld.NewDir(t))
		s.Must("CREATE DATABASE d CHARACTER SET utf8; USE d; SET NAMES utf8")
		var answers []string
		for _, line := range lines {
			if line[0] == '#' {
				answers = append(answers, line)
			} else {
				answers = append(answers, serverAnswer(s, line))
			}
		}
		if err := os.WriteFile("testdata/answers.txt", []byte(strings.Join(answers, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	answers, err := os.ReadFile("testdata/answers.txt")
	if err != nil {
		t.Fatal(err)
	}
	h := newHost()
	for i, want := range strings.Split(strings.TrimSuffix(string(answers), "\n"), "\n") {
		if lines[i][0] == '#' {
			continue
		}
		if got := h.answer(lines[i]); got != want {
			t.Errorf("%s\n got %s\nwant %s", lines[i], got, want)
		}
	}
}
