package computed

import (
	"bytes"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// divisionDigits is the default of div_precision_increment.
const divisionDigits = 4

// An Evaluator evaluates the expressions of one table for the rows of one statement.
type Evaluator struct {
	scope    rowScope
	trees    *Trees
	caller   *eval.Session
	session  eval.Session      // the caller's, with fixed settings
	compiled []eval.Expression // by column, and then by CHECK constraint
	ctx      eval.Context
	start    eval.Mark
	row      disk.Row
}

// NewEvaluator returns an Evaluator for rows in the given form.
func NewEvaluator(t *disk.Table, form disk.Form, trees *Trees, caller *eval.Session) *Evaluator {
	e := &Evaluator{trees: trees, caller: caller, session: *caller, compiled: make([]eval.Expression, len(t.Columns)+len(t.Checks))}
	s := &e.session
	s.Collation = collation.DefaultFor(s.Personality, "utf8mb4")
	s.Charset, s.ParsedCollation = s.Collation, s.Collation
	e.fixSettings()
	s.Mode &^= eval.ModePadCharToFullLength | eval.ModeNoBackslashEscapes
	e.scope, e.row.Form = rowScope{t, form, s}, form
	e.ctx.Session, e.ctx.Rows = s, []*disk.Row{&e.row}
	e.start = e.ctx.Mark()
	return e
}

func (e *Evaluator) fixSettings() {
	e.session.TimeNames, e.session.Limits.DivPrecisionIncrement, e.session.Limits.DefaultWeek = "", divisionDigits, 0
}

// Default is like Column, but uses the caller's settings. It is for a default, which nothing computes a second time.
func (e *Evaluator) Default(at int, row [][]byte) (values.Value, *values.Type, error) {
	e.session.TimeNames, e.session.Limits = e.caller.TimeNames, e.caller.Limits
	defer e.fixSettings()
	return e.Column(at, row)
}

// Compile compiles an expression over the table's columns. For a multi-valued key part, the result is the JSON array.
func (e *Evaluator) Compile(tree ast.Expr) (eval.Expression, error) {
	if c, ok := tree.(*ast.Cast); ok && c.Array {
		tree = &ast.Cast{X: c.X, Type: ast.DataType{Name: "json", Length: -1, Decimals: -1}}
	}
	return expressions.Compile(tree, &e.scope)
}

// Column evaluates a column's expression. The value is valid until the next evaluation.
func (e *Evaluator) Column(at int, row [][]byte) (values.Value, *values.Type, error) {
	return e.evaluate(at, e.scope.table.Columns[at].Expression, row)
}

// Stored returns the value of a column's expression in the form of the row. It adjusts a value that does not fit, and
// raises no warnings.
func (e *Evaluator) Stored(at int, row [][]byte) ([]byte, error) {
	e.session.Warn = func(string, *errno.Error) {}
	defer func() { e.session.Warn = e.caller.Warn }()
	c := &e.scope.table.Columns[at]
	v, t, err := e.Column(at, row)
	if err != nil || v.IsNull() || c.IsMultiValued() {
		return nil, err
	}
	value, _, err := values.Store(nil, &v, t, c, e.row.Form, e.session.StoreOptions())
	return values.PadBinary(c, value), err
}

// Update computes the generated columns that read a column in which two versions of a row differ.
func (e *Evaluator) Update(old, now [][]byte) error {
	t := e.scope.table
	differs := func(base *ast.Column) bool {
		at := t.Column(base.Name)
		return at < 0 || (old[at] == nil) != (now[at] == nil) || !bytes.Equal(old[at], now[at])
	}
	for i := range t.Columns {
		c := &t.Columns[i]
		if !c.IsGenerated() {
			continue
		}
		tree, err := e.trees.Get(c.Expression, e.session.Personality)
		if err == nil && ast.Find(tree, differs) {
			now[i], err = e.Stored(i, now)
		}
		if err != nil {
			return err
		}
		if now[i] == nil && !c.Nullable() {
			return errno.New(errno.BadNullError, c.Name)
		}
	}
	return nil
}

// Violation returns the first enforced constraint that is false for a row, or nil.
func (e *Evaluator) Violation(row [][]byte) (*disk.CheckConstraint, error) {
	t := e.scope.table
	for i := range t.Checks {
		c := &t.Checks[i]
		if c.NotEnforced {
			continue
		}
		v, _, err := e.evaluate(len(t.Columns)+i, c.Expression, row)
		if err != nil {
			return nil, err
		}
		if !v.IsNull() && !eval.IsTrue(&v) {
			return c, nil
		}
	}
	return nil, nil
}

func (e *Evaluator) evaluate(slot int, text string, row [][]byte) (v values.Value, _ *values.Type, err error) {
	x := e.compiled[slot]
	if x == nil {
		tree, err := e.trees.Get(text, e.session.Personality)
		if err == nil {
			x, err = e.Compile(tree)
		}
		if err != nil {
			return v, nil, err
		}
		e.compiled[slot] = x
	}
	e.ctx.Release(e.start)
	e.row.Values, e.ctx.Err, e.session.Random = row, nil, e.caller.Random
	v = x.Eval(&e.ctx)
	e.caller.Random = e.session.Random
	if e.session.ExceededPacket {
		e.caller.ExceededPacket = true
	}
	return v, x.Type(), e.ctx.Err
}
