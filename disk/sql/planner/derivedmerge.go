package planner

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A simple derived table is merged into the query around it, so that conditions reach its indexes and nothing is
// materialized. The Table that represents it is kept for names and column types, but the join reads the underlying
// tables directly.

const (
	// mergeCostMin is the minimum cost at which a derived table is worth merging. Materializing a smaller one is just
	// as cheap.
	mergeCostMin = 1000
	// mergeTablesMax bounds the tables of a statement whose derived tables are merged, so that no join gets too wide.
	mergeTablesMax = 24
	// mergeRepeatsMax bounds how often one item computes columns of merged tables again. Each level of derived tables
	// that names a computed column twice would otherwise double the work.
	mergeRepeatsMax = 128
)

// A derivedColumn is a column of a merged derived table.
type derivedColumn struct {
	table  *Table
	column int
}

// allowMerges records the derived tables whose position in a query allows merging. A table cannot be merged if it is on
// the inner side of an outer join, or is read with locks. Nor can it be merged under ROLLUP, which can set only real
// columns to NULL.
func (p *Planner) allowMerges(q *ast.Query) {
	if !p.mayMerge() {
		return
	}
	var visit func(from ast.TableRef)
	visit = func(from ast.TableRef) {
		switch r := from.(type) {
		case *ast.Join:
			if visit(r.Left); !r.Outer {
				visit(r.Right)
			}
		case *ast.DerivedTable:
			if p.mergeable == nil {
				p.mergeable = map[*ast.DerivedTable]bool{}
			}
			p.mergeable[r] = true
			p.allowMerges(r.Query)
		}
	}
	for _, s := range q.Selects {
		if !s.ForUpdate && !s.ShareMode && !s.Rollup && !mixesColumnsAndAggregates(s) && !aggregatesInSubquery(s) {
			visit(s.From)
		}
	}
}

func (p *Planner) mayMerge() bool {
	return p.Lock == disk.LockNone && !p.QualifyNames && !p.Session.Limits.Unoptimized && !p.assigned.changesVariables()
}

// canMergeColumns reports whether a derived table or view can be merged because it computes no column. Its columns then
// behave like those of a table, also in subqueries and outer joins.
func (s *scope) canMergeColumns(t *Table) bool {
	p, q := s.planner, t.Derived
	if !s.mergesColumns || q.isOptimized() || !p.onlyQueries || !p.mayMerge() || p.hasManyTables || p.tables > mergeTablesMax || !t.canMerge() {
		return false
	}
	for i, item := range q.Selects[0].Items {
		if c, ok := item.Expr.(*eval.Column); !ok || c.Definition.Type != t.Table.Columns[i].Type {
			return false
		}
	}
	return !q.hasVolatileRows()
}

// roughCost returns the cost of a query or, if it is not optimized yet, the cost of scanning its tables.
func (q *Query) roughCost() (cost float64) {
	if q.isOptimized() {
		return q.cost()
	}
	for _, s := range q.Selects {
		for _, t := range s.Tables {
			if t.Derived != nil {
				cost += t.Derived.roughCost()
			} else {
				cost += t.estimatedRows() * scanRowCost
			}
		}
	}
	return cost
}

// mixesColumnsAndAggregates reports whether a SELECT without GROUP BY selects both columns and aggregates. If no row
// matches, those columns must be NULL, but a merged constant or IFNULL would not become NULL.
func mixesColumnsAndAggregates(s *ast.Select) bool {
	columns, aggregates := false, false
	for i := range s.Items {
		ast.Walk(s.Items[i].Expr, func(e ast.Expr) bool {
			switch e.(type) {
			case *ast.Column, *ast.Star:
				columns = true
			case *ast.Aggregate:
				aggregates = true
				return false
			}
			return true
		})
	}
	return columns && aggregates && len(s.Group) == 0
}

// aggregatesInSubquery reports whether a subquery of the select list has an aggregate. The columns in an aggregate's
// argument decide which query it belongs to, and merging could replace such a column with a constant.
func aggregatesInSubquery(s *ast.Select) (found bool) {
	for i := range s.Items {
		ast.Walk(s.Items[i].Expr, func(e ast.Expr) bool {
			if sub, ok := e.(*ast.Subquery); ok {
				ast.WalkQuery(sub.Query, func(e ast.Expr) {
					if a, ok := e.(*ast.Aggregate); ok && len(a.Args) > 0 {
						found = true
					}
				})
			}
			return !found
		})
	}
	return found
}

// canMerge reports whether a derived table returns exactly the rows of its join, and is expensive enough to be worth
// merging.
func (t *Table) canMerge() bool {
	q, s := t.Derived, t.Derived.Selects[0]
	if q.Union != nil || len(s.Tables) == 0 || s.Grouped || s.Windows != nil || s.Distinct || s.straight || s.Limit != nil || len(s.Order)+len(s.Having) > 0 || q.roughCost() < mergeCostMin ||
		s.anyExpression(volatileOrAssigns) || slices.ContainsFunc(s.Tables, func(t *Table) bool { return t.Lock != disk.LockNone }) {
		return false
	}
	for i := range s.Items {
		e, stored := s.Items[i].Expr, &t.Table.Columns[i]
		if c, ok := e.(*eval.Column); ok && c.Definition.Type == stored.Type {
			continue
		}
		typ := e.Type()
		if subqueryCost(e) > 0 || typ.IsTemporal() || typ.Merged && typ.Class() == values.ClassString || typ.Zerofill || typ.Column == disk.TypeBit || typ.Column == disk.TypeNull {
			return false // materialization would convert such values in special ways
		}
		if repeatsMergedColumns(e) {
			return false
		}
	}
	return true
}

// repeatsMergedColumns reports whether an expression exceeds mergeRepeatsMax.
func repeatsMergedColumns(e eval.Expression) bool {
	seen, repeats := map[*storedValue]bool{}, 0
	eval.Walk(e, func(e eval.Expression) bool {
		if v, ok := e.(*storedValue); ok {
			if seen[v] {
				repeats++
			}
			seen[v] = true
		}
		return repeats <= mergeRepeatsMax
	})
	return repeats > mergeRepeatsMax
}

// mergeDerived adds the tables and conditions of a derived table to a nest.
func (s *scope) mergeDerived(t *Table, in *joinNest) (fromNames, error) {
	if err := s.checkUniqueAlias(t); err != nil {
		return fromNames{}, err
	}
	inner := t.Derived.Selects[0]
	s.tables, s.baseTables = append(s.tables, t), append(s.baseTables, inner.Tables...)
	in.elements = append(in.elements, inner.nest.elements...)
	in.conditions = append(in.conditions, inner.nest.conditions...)
	return t.exposedNames(), nil
}

// mergedColumn returns the expression for a column of a merged derived table. The parameter `stored` is the column as
// it would be if the table were materialized.
func (t *Table) mergedColumn(stored *eval.Column) eval.Expression {
	if e := t.mergedColumns[stored.Column]; e != nil {
		return e
	}
	e := t.Derived.Selects[0].Items[stored.Column].Expr
	if c, ok := e.(*eval.Column); ok && c.Definition.Type == stored.Definition.Type {
		renamed, definition := *c, *c.Definition
		definition.Name, renamed.Definition, renamed.Schema, renamed.Table = stored.Definition.Name, &definition, stored.Schema, stored.Table
		*renamed.Type(), renamed.OfView = *stored.Type(), false
		e = &renamed
	} else {
		e = &storedValue{e, stored}
	}
	if t.planner.derivedColumns == nil {
		t.planner.derivedColumns = map[eval.Expression]derivedColumn{}
	}
	t.mergedColumns[stored.Column], t.planner.derivedColumns[e] = e, derivedColumn{t, stored.Column}
	return e
}

// isColumn reports whether an expression is a column of the table.
func (t *Table) isColumn(e eval.Expression, column int) bool {
	if e = withoutRollup(e); e != nil && e == t.nullableColumns[column] {
		return true
	}
	if widened, ok := e.(*widenedColumn); ok {
		e = widened.stored
	}
	if t.mergedColumns != nil {
		return e == t.mergedColumns[column]
	}
	if t.mergedView != nil {
		return e == t.mergedView.columns[column]
	}
	c, ok := e.(*eval.Column)
	return ok && c.Row == t.Number && c.Column == column
}

// A storedValue is a computed column of a merged derived table. It has the type and the precision that a
// materialized column would give it.
type storedValue struct {
	of     eval.Expression
	column *eval.Column
}

func (v *storedValue) Operands() []eval.Expression { return []eval.Expression{v.of} }
func (v *storedValue) Type() *values.Type          { return v.column.Type() }
func (v *storedValue) Print(b *strings.Builder)    { v.column.Print(b) }

func (v *storedValue) Eval(ctx *eval.Context) values.Value {
	const numberBytes = 32
	value := v.of.Eval(ctx)
	if value.Kind == values.Double && v.column.Definition.Type == disk.TypeDouble {
		return values.OfDouble(value.Double())
	}
	stored, problem, err := values.Store(ctx.Buffer(numberBytes+len(value.Bytes())), &value, v.of.Type(), v.column.Definition, disk.FormIndex, ctx.Session.StoreOptions())
	if problem.Code != 0 {
		stored, err = ctx.EncodeTempValue(nil, &value, v.of.Type(), v.column.Definition)
	}
	if err != nil {
		ctx.Fail(err)
	}
	if v.column.Definition.Type == disk.TypeDecimal && stored != nil {
		var d values.Decimal
		d.Decode(v.column.Definition, stored)
		return ctx.NewDecimal(d)
	}
	return ctx.Session.FromColumn(v.column.Definition, disk.FormIndex, stored)
}

var _ eval.Wrapper = (*storedValue)(nil)
