package ddl

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/computed"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A usage is the place of an expression in a definition. It has the error codes for what the expression must not do.
type usage struct {
	clause  string
	permits computed.Dependence

	function, disallowed, variable, rowValue, autoIncrement, notPrior, dependency errno.Code
}

var (
	inCheck = usage{function: errno.CheckFunction, disallowed: errno.CheckDisallowed, variable: errno.CheckVariable,
		rowValue: errno.CheckNotBoolean, autoIncrement: errno.CheckAutoIncrement}
	inDefault = usage{"default value expression", computed.OnSession, errno.DefaultFunction, errno.DefaultDisallowed, errno.DefaultVariable,
		errno.DefaultRowValue, errno.DefaultAutoIncrement, errno.DefaultNotPrior, errno.DefaultDependency}
	inGenerated = usage{"generated column function", computed.OnArguments, errno.GeneratedFunction, errno.GeneratedDisallowed, errno.DefaultVariable,
		errno.GeneratedRowValue, errno.GeneratedAutoIncrement, errno.GeneratedNotPrior, errno.GeneratedDependency}
	inKey = usage{"functional index", computed.OnArguments, errno.FunctionalDisallowed, errno.FunctionalDisallowed, errno.DefaultVariable,
		errno.FunctionalRowValue, errno.FunctionalAutoIncrement, errno.GeneratedNotPrior, errno.FunctionalDependency}
)

func usageOf(c *disk.Column) *usage {
	switch {
	case c.Functional:
		return &inKey
	case c.IsGenerated():
		return &inGenerated
	}
	return &inDefault
}

// checkOperations rejects the operations that a definition must not contain. `owner` names the column, key or constraint.
func (u *usage) checkOperations(e ast.Expr, owner string) (err error) {
	if _, ok := e.(*ast.Row); ok {
		return errno.New(u.rowValue, owner)
	}
	ast.Inspect(e, func(node any) bool {
		if err != nil {
			return false
		}
		switch node := node.(type) {
		case *ast.Call:
			if computed.DependenceOf(node) > u.permits {
				err = errno.New(u.function, owner, node.Name)
			}
		case *ast.Cast:
			if node.Array && u != &inKey {
				err = errno.MisplacedArrayCast()
			}
		case *ast.ValuesOf:
			err = errno.New(u.function, owner, "values")
		case *ast.DefaultOf:
			err = errno.New(errno.NotSupportedYet, "DEFAULT() in a table definition")
		case *ast.UserVariable, *ast.SystemVariable, *ast.Assign:
			err = errno.New(u.variable, owner)
		case *ast.Query, *ast.Parameter, *ast.Match:
			err = errno.New(u.disallowed, owner)
		}
		return true
	})
	return err
}

// declare registers an expression of the statement, and returns a placeholder for its text. The text is made by
// finishExpression, when all columns are known.
func (d *Builder) declare(e ast.Expr) string {
	if d.declared == nil {
		d.declared = map[string]ast.Expr{}
	}
	placeholder := "?" + strconv.Itoa(len(d.declared))
	d.declared[placeholder] = e
	return placeholder
}

// treeOf returns the AST for a stored text or a placeholder.
func (d *Builder) treeOf(text string) (ast.Expr, error) {
	if e := d.declared[text]; e != nil {
		return e, nil
	}
	return d.trees.Get(text, d.context.Personality)
}

// columnsIn returns the names of the columns that an expression reads.
func (d *Builder) columnsIn(text string) (names []string) {
	e, _ := d.treeOf(text) // finishExpression reports the error
	for _, c := range computed.Columns(e) {
		names = append(names, c.Name)
	}
	return names
}

func hasName(names []string, name string) bool {
	return slices.ContainsFunc(names, func(other string) bool { return strings.EqualFold(other, name) })
}

// finishExpression validates an expression, replaces its placeholder, and returns its type. It may read the computed
// columns that precede a position.
func (d *Builder) finishExpression(text *string, u *usage, owner string, position int) (*values.Type, error) {
	e, err := d.treeOf(*text)
	if err == nil {
		err = cmp.Or(u.checkOperations(e, owner), d.checkReferences(e, u, owner, position))
	}
	if err != nil {
		return nil, err
	}
	quiet := *d.context.Session
	quiet.Warn = func(string, *errno.Error) {}
	compiled, err := computed.NewEvaluator(&d.Table, disk.FormRow, &d.trees, &quiet).Compile(e)
	if stored, ok := errors.AsType[*computed.FunctionError](err); ok {
		err = errno.New(u.function, owner, frm.QuoteIdentifier(stored.Name))
	}
	if err != nil {
		return nil, err
	}
	if d.declared[*text] == nil {
		return compiled.Type(), nil
	}
	*text = computed.Text(e, d.context.Session)
	return d.finishExpression(text, u, owner, position) // the stored text must work too
}

func (d *Builder) checkReferences(e ast.Expr, u *usage, owner string, position int) error {
	t := &d.Table
	for _, c := range computed.Columns(e) {
		switch at := t.Column(c.Name); {
		case c.Table != "" && c.Table != t.Name || c.Schema != "" && c.Schema != t.Schema:
			return errno.New(errno.BadFieldError, c.Table+"."+c.Name, cmp.Or(u.clause, "check constraint "+owner+" expression"))
		case at < 0 && u == &inCheck:
			return errno.New(errno.CheckUnknownColumn, owner, c.Name)
		case at < 0:
			return errno.New(errno.BadFieldError, c.Name, u.clause)
		case t.Columns[at].Check == disk.CheckAutoIncrement:
			return errno.New(u.autoIncrement, owner)
		case at >= position && t.Columns[at].Generation != disk.NotGenerated:
			return errno.New(u.notPrior, owner)
		}
	}
	return nil
}

// finishExpressions validates all expressions of the definition.
func (d *Builder) finishExpressions() error {
	if d.context.Session == nil { // the definition only describes a view, whose defaults may name other columns
		return nil
	}
	d.dropUnusedFunctionalColumns()
	for i := range d.Table.Columns {
		c := &d.Table.Columns[i]
		if c.Generation == disk.NotGenerated {
			continue
		}
		d.warnOfTimeZone(c)
		t, err := d.finishExpression(&c.Expression, usageOf(c), d.Table.OwnerOf(i), i)
		if err == nil && c.Functional {
			err = cmp.Or(d.checkNameIsFree(i, c.Name), d.setFunctionalType(c, t))
		}
		if err != nil {
			return err
		}
	}
	if err := d.finishChecks(); err != nil {
		return err
	}
	return d.checkReferentialActions()
}
