package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/computed"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// CheckAssignable returns an error if a column accepts no value but DEFAULT.
func (t *Table) CheckAssignable(column int) error {
	if c := &t.Table.Columns[column]; c.IsGenerated() {
		return errno.New(errno.ValueForGenerated, c.Name, t.Table.Name)
	}
	return nil
}

func (t *Table) hasFunctionalKey() bool {
	return t.isStored() && t.mergedView == nil && t.Table.Columns[len(t.Table.Columns)-1].Functional
}

// useFunctionalKeys compiles a valid condition again, if it compares the expression of a functional key part with
// constants. The result reads the key's hidden column, so that range analysis finds the key.
func (s *scope) useFunctionalKeys(condition ast.Expr, compiled eval.Expression) (eval.Expression, error) {
	if !slices.ContainsFunc(s.tables, (*Table).hasFunctionalKey) || s.planner.QualifyNames || s.Session().Limits.Unoptimized ||
		ast.Find(condition, func(*ast.Query) bool { return true }) {
		return compiled, nil
	}
	k := &keyPartScope{s, map[*ast.Column]eval.Expression{}}
	condition = *ast.Clone(&condition)
	if ast.Walk(condition, k.rewrite); len(k.parts) == 0 {
		return compiled, nil
	}
	return expressions.CompileCondition(condition, k)
}

// A keyPartScope resolves the references that have replaced the expressions of functional key parts.
type keyPartScope struct {
	*scope
	parts map[*ast.Column]eval.Expression
}

func (k *keyPartScope) Column(c *ast.Column) (eval.Expression, error) {
	if e := k.parts[c]; e != nil {
		return e, nil
	}
	return k.scope.Column(c)
}

// rewrite handles one node of a condition, and reports whether its operands are conditions too.
func (k *keyPartScope) rewrite(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.Binary:
		if _, compares := keyOps[e.Op]; compares {
			k.replace(&e.X, e.Y)
			k.replace(&e.Y, e.X)
		}
		return e.Op == ast.OpAnd || e.Op == ast.OpOr
	case *ast.In:
		k.replace(&e.X, e.List...)
	case *ast.Between:
		k.replace(&e.X, e.Low, e.High)
	}
	return false
}

// replace replaces an operand by the column of a key part with the same expression, if the other operands are constant.
func (k *keyPartScope) replace(operand *ast.Expr, others ...ast.Expr) {
	t := k.onlyTableOf(*operand)
	if t == nil || computed.UsesSettings(*operand) || ast.Find(others, func(c *ast.Column) bool { return !k.isVariable(c) }) {
		return
	}
	text := computed.Text(*operand, k.Session())
	at := slices.IndexFunc(t.Table.Columns, func(c disk.Column) bool { return c.Functional && c.Expression == text })
	if at < 0 {
		return
	}
	column := eval.NewColumn(t.Number, at, &t.Table.Columns[at], t.form())
	if e, err := expressions.Compile(*operand, k.scope); err != nil || !comparesLikeColumn(e.Type(), column.Type()) ||
		ast.Find(others, func(*ast.Collate) bool { return true }) || k.losesMeaning(*operand, e.Type(), others) {
		return
	}
	reference := &ast.Column{Name: text}
	column.Schema, column.Table, t.Used[at] = t.schema(), t.Alias, true
	k.parts[reference], *operand = column, reference
}

// losesMeaning reports whether a stored value may compare unlike its expression. An ENUM or a SET is compared with a
// number by its own number, and a TIME that becomes a date takes the current day.
func (k *keyPartScope) losesMeaning(e ast.Expr, result *values.Type, others []ast.Expr) bool {
	isNoString := func(other ast.Expr) bool {
		compiled, err := expressions.Compile(other, k.scope)
		return err != nil || compiled.Type().Class() != values.ClassString
	}
	return slices.ContainsFunc(computed.Columns(e), func(c *ast.Column) bool {
		t, at, _ := k.findColumn(c)
		switch t.Table.Columns[at].Type.WholeSeconds() {
		case disk.TypeEnum, disk.TypeSet:
			return result.Class() == values.ClassString && !result.IsTemporal() && slices.ContainsFunc(others, isNoString)
		case disk.TypeTime:
			return result.HasDate()
		}
		return false
	})
}

func (k *keyPartScope) isVariable(c *ast.Column) bool {
	return c.Table == "" && k.planner.Variable != nil && k.planner.Variable(c.Name) != nil
}

// onlyTableOf returns the table with functional keys that an expression reads, or nil. It also returns nil where a
// stored value may differ: for the missing row of an outer join, and for columns whose values depend on the session.
func (k *keyPartScope) onlyTableOf(e ast.Expr) (only *Table) {
	for _, c := range computed.Columns(e) {
		t, at, _ := k.findColumn(c)
		if t == nil || only != nil && t != only || k.isVariable(c) || !t.hasFunctionalKey() || t.OuterJoined ||
			t.Table.Columns[at].Type.IsTimestamp() || k.Session().Mode&eval.ModePadCharToFullLength != 0 {
			return nil
		}
		only = t
	}
	return only
}

// comparesLikeColumn reports whether comparisons treat an expression like the column that stores it.
func comparesLikeColumn(e, column *values.Type) bool {
	switch {
	case e.IsTemporal() || column.IsTemporal():
		return e.HasDate() && column.HasDate() && e.Fraction == column.Fraction
	case e.Class() == values.ClassString:
		return e.Collation == column.Collation && e.Coercibility <= values.CoercibilityImplicit
	}
	return e.Class() == column.Class() && (e.Class() == values.ClassInt || e.Decimals == column.Decimals)
}
