package planner

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// This file decides where a value can be NULL although it is declared NOT NULL. That happens on the inner side of an
// outer join, and in the rows that grouping creates. COUNT and IS NULL are folded according to an expression's type, so
// treating such a value as NOT NULL would give wrong results.

// markOuterJoined records that tables are on the inner side of an outer join, where all their columns can be NULL.
// Expressions that were compiled earlier are evaluated inside that side, and keep their types.
func markOuterJoined(tables []*Table) {
	for _, t := range tables {
		if v := t.mergedView; v != nil && !t.OuterJoined {
			for i, e := range v.columns {
				v.columns[i] = nullExtend(e, v.first)
				if _, computed := v.columns[i].(*nullExtended); computed {
					v.reads[i].Add(v.first)
				}
			}
		}
		if t.mergedView != nil || t.mergedColumns != nil {
			below := t.baseTables()
			for _, base := range t.planner.byNumber {
				base.OuterJoined = base.OuterJoined || below.Has(base.Number)
			}
			clear(t.mergedColumns) // USING may have compiled some as NOT NULL
		}
		t.OuterJoined = true
	}
}

// nullExtend wraps a column of a merged view that is on the inner side of an outer join. The parameter `table`
// identifies a table that has a row whenever the view has one.
func nullExtend(e eval.Expression, table int) eval.Expression {
	if c, ok := e.(*eval.Column); ok {
		nullable := *c
		nullable.Type().Nullable = true
		return &nullable
	}
	n := &nullExtended{of: e, table: table, typ: *e.Type()}
	n.typ.Nullable = true
	return n
}

// A nullExtended is a computed column of a merged view on the inner side of an outer join. It is NULL where the view has
// no matching row, even if it is a constant or an IFNULL.
type nullExtended struct {
	of    eval.Expression
	table int
	typ   values.Type
}

func (n *nullExtended) Operands() []eval.Expression { return []eval.Expression{n.of} }
func (n *nullExtended) Type() *values.Type          { return &n.typ }
func (n *nullExtended) Volatility() eval.Volatility { return eval.PerRow }
func (n *nullExtended) Print(b *strings.Builder)    { eval.Print(b, n.of) }

func (n *nullExtended) Eval(ctx *eval.Context) values.Value {
	if ctx.Rows[n.table] == nil {
		return values.Value{}
	}
	return n.of.Eval(ctx)
}

// asNullable returns the expression of a merged column with a nullable type. It does not change e, which is shared.
func (t *Table) asNullable(e eval.Expression, column int) eval.Expression {
	if e.Type().Nullable || eval.IsConstant(e) {
		return e
	}
	if t.nullableColumns == nil {
		t.nullableColumns = map[int]eval.Expression{}
	}
	nullable := t.nullableColumns[column] // isColumn recognizes a column by its node
	if nullable != nil {
		return nullable
	}
	if c, ok := e.(*eval.Column); ok {
		nullable = nullExtend(c, c.Row)
	} else {
		nullable = &nullableValue{of: e, typ: *e.Type()}
		nullable.Type().Nullable = true
	}
	if origin, derived := t.planner.derivedColumns[e]; derived {
		t.planner.derivedColumns[nullable] = origin
	}
	t.nullableColumns[column] = nullable
	return nullable
}

type nullableValue struct {
	of  eval.Expression
	typ values.Type
}

func (n *nullableValue) Operands() []eval.Expression         { return []eval.Expression{n.of} }
func (n *nullableValue) Type() *values.Type                  { return &n.typ }
func (n *nullableValue) Volatility() eval.Volatility         { return eval.PerRow }
func (n *nullableValue) Print(b *strings.Builder)            { eval.Print(b, n.of) }
func (n *nullableValue) Eval(ctx *eval.Context) values.Value { return n.of.Eval(ctx) }

// isSingleGroup reports whether a SELECT has aggregates but no GROUP BY. For empty input it returns a row in which the
// columns outside the aggregates are NULL.
func isSingleGroup(q *ast.Select) (found bool) {
	if len(q.Group) > 0 {
		return false
	}
	visit := func(e ast.Expr) bool {
		_, aggregate := e.(*ast.Aggregate)
		found = found || aggregate
		return !found
	}
	for i := range q.Items {
		ast.Walk(q.Items[i].Expr, visit)
	}
	ast.Walk(q.Having, visit)
	return found
}

// groupingMakesNull reports whether an item can be NULL, whatever its type says, in a row that grouping creates: a
// summary row of ROLLUP, or the single row that an aggregate query returns for empty input.
func (s *Select) groupingMakesNull(item int) bool {
	if !s.Rollup && (!s.Grouped || len(s.Group) > 0) {
		return false
	}
	reads, _ := tablesRead(s.Items[item].Expr)
	return !reads.Empty() || slices.ContainsFunc(s.Group, func(o SortKey) bool { return o.Item == item })
}
