package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/functions"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/window"
)

// MySQL 8 rounds a quotient when it passes through a temporary table for groups or windows, which can change a cent of a
// report. This file rounds at the same places. It decides from the statement and the indexes alone, so that a result never
// depends on statistics: if an index could order the groups, MySQL is assumed to use it.

// roundStoredValues is called once, when all names of the SELECT are resolved.
func (s *Select) roundStoredValues() {
	if len(s.Tables) == 0 || len(s.Aggregates) == 0 && s.Windows == nil {
		return
	}
	keys := s.varyingGroupKeys()
	addends, means := true, true
	switch {
	case s.Grouped && len(keys) == 0:
		s.keepDoubleAverages()
		return
	case s.Windows != nil:
	case !s.Rollup && !slices.ContainsFunc(s.Aggregates, needsSortedRows) && !s.mayGroupByIndex(keys):
		means = false // the table holds a sum and a count
	case len(s.Order) > 0 && (s.Rollup || !s.orderIsGroupPrefix()):
		addends = false // the table holds the finished groups
	default:
		s.keepDoubleAverages()
		return
	}
	for i := 0; addends && i < len(s.Aggregates); i++ {
		expressions.RoundAddends(s.Aggregates[i].Aggregate)
	}
	for i, item := range s.Items {
		roundStoredOperands(item.Expr, means)
		c, ok := item.Expr.(*functions.Call)
		if ok && c.Type().Class() == values.ClassDecimal && !eval.IsInvariant(c) && (!hasAggregate(c) || contains[*window.Function](c)) {
			c.Type().VariableScale = false
		}
		if s.Windows != nil && isStoredQuotient(item.Expr) {
			s.Items[i].Expr = expressions.Rounded(item.Expr)
		}
	}
	for _, key := range s.Order {
		roundStoredOperands(key.Expr, means)
	}
}

// isStoredQuotient reports whether a select item loses hidden decimals in the table of a window. An expression over
// aggregates is computed afterwards.
func isStoredQuotient(e eval.Expression) bool {
	if _, ok := e.(*eval.AggregateRef); ok {
		return true
	}
	return expressions.MayHideDecimals(e) && !eval.IsInvariant(e) && !hasAggregate(e)
}

// keepDoubleAverages is for groups that pass through no table. An AVG that is read as a DOUBLE is then the quotient of two DOUBLEs.
func (s *Select) keepDoubleAverages() {
	p := s.Tables[0].planner
	visit := func(e eval.Expression) bool {
		r, ok := e.(*eval.AggregateRef)
		if !ok || !r.IsAverage || r.DoubleSlot != 0 || r.Type().Class() != values.ClassDecimal || s.Windows != nil {
			return true
		}
		if i := slices.IndexFunc(s.Aggregates, func(a Aggregate) bool { return a.Number == r.Number }); i >= 0 {
			r.DoubleSlot = p.groups
			p.groups++
			expressions.AlsoAsDouble(s.Aggregates[i].Aggregate, r.DoubleSlot)
		}
		return true
	}
	for _, item := range s.Items {
		if _, alone := item.Expr.(*eval.AggregateRef); !alone {
			eval.Walk(item.Expr, visit)
		}
	}
	for _, condition := range s.Having {
		eval.Walk(condition, visit)
	}
}

func needsSortedRows(a Aggregate) bool {
	return expressions.BuffersRows(a.Aggregate) || a.Type().Column == disk.TypeJSON
}

// roundStoredOperands rounds the aggregates of an expression, and the operands beside them and beside window functions. It
// reports whether the expression has such a function.
func roundStoredOperands(e eval.Expression, means bool) bool {
	if !hasAggregate(e) && !contains[*window.Function](e) {
		return false
	}
	expressions.ReplaceOperands(e, func(x eval.Expression) eval.Expression {
		switch x := x.(type) {
		case *eval.Column:
		case *eval.AggregateRef:
			if means || !x.IsAverage {
				return expressions.Rounded(x)
			}
		default:
			if !roundStoredOperands(x, means) && !eval.IsInvariant(x) {
				return expressions.Rounded(x)
			}
		}
		return x
	})
	return true
}

// isPinned reports whether WHERE allows only one value for an expression.
func (s *Select) isPinned(e eval.Expression) bool {
	c, ok := e.(*eval.Column)
	if !ok {
		return eval.IsInvariant(e)
	}
	t := s.tableByNumber(c.Row)
	return t == nil || s.pinsColumn(t, c.Column) ||
		slices.ContainsFunc(t.Table.Indexes, func(x disk.Index) bool { return x.Unique && s.pinnedParts(t, &x) == len(x.Parts) })
}

func (s *Select) pinsColumn(t *Table, column int) bool {
	c := eval.NewColumn(t.Number, column, &t.Table.Columns[column], t.form())
	return slices.ContainsFunc(s.nest.conditions, func(condition conjunct) bool {
		value := equatedValue(condition.expr, c)
		if outer, ok := value.(*eval.Column); ok {
			return s.tableByNumber(outer.Row) == nil
		}
		return value != nil && eval.IsInvariant(value)
	})
}

func (s *Select) pinnedParts(t *Table, x *disk.Index) (n int) {
	for n < len(x.Parts) && s.pinsColumn(t, x.Parts[n].Column) {
		n++
	}
	return n
}

// mayGroupByIndex reports whether an index has the order of the keys, and no other one is better for WHERE. A join
// usually begins with the parent table, so only a unique key counts there.
func (s *Select) mayGroupByIndex(keys []SortKey) bool {
	var t *Table
	var columns []int
	for _, k := range keys {
		c, ok := k.Expr.(*eval.Column)
		if !ok || t != nil && t.Number != c.Row {
			return false
		}
		if t, columns = s.tableByNumber(c.Row), append(columns, c.Column); t == nil || t.OuterJoined {
			return false
		}
	}
	if q := t.Derived; q != nil && q.isPlainJoin() {
		inner := make([]SortKey, len(columns))
		for i, c := range columns {
			inner[i].Expr = q.Selects[0].Items[c].Expr
		}
		return q.Selects[0].mayGroupByIndex(inner)
	}
	alone := !slices.ContainsFunc(s.Tables, func(other *Table) bool { return other != t && !other.isSelectWithoutFrom() })
	hasLookup := slices.ContainsFunc(t.Table.Indexes, func(x disk.Index) bool { return s.pinnedParts(t, &x) > 0 })
	for i := range t.Table.Indexes {
		x := &t.Table.Indexes[i]
		if pinned := s.pinnedParts(t, x); x.Ordered() && (x.Unique || alone) && (pinned > 0) == hasLookup && t.indexProvidesOrder(i, pinned, columns) {
			if parts, _ := t.extendedParts(x); pinned+len(columns) <= len(parts) {
				return true
			}
		}
	}
	return false
}
