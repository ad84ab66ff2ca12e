package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/eval"
)

// A strict write fails if it computes an invalid value, also in a derived table. However, MySQL 8 merges more derived tables
// and pushes more conditions into them than panda does. A value that it never computes must not fail the statement.

// ComputesSurplus reports whether a derived table may compute values that MySQL 8 would skip.
func (q *Query) ComputesSurplus() bool { return q.Selects[0].surplus }

// markSurplus is called for each derived table of a SELECT, after conditions have been pushed into it.
func (s *Select) markSurplus(t *Table) {
	q := t.Derived
	if s.surplus || t.isFilteredIn(s.nest) || q.isPlainJoin() && !s.returnsAllOf(t) {
		for _, inner := range q.Selects {
			inner.surplus = true
		}
	}
}

// isFilteredIn reports whether a condition on this table alone has stayed outside its query.
func (t *Table) isFilteredIn(n *joinNest) bool {
	for _, c := range n.conditions {
		own, other := false, false
		eval.Walk(c.expr, func(e eval.Expression) bool {
			if column, ok := e.(*eval.Column); ok {
				own, other = own || column.Row == t.Number, other || column.Row != t.Number
			}
			return true
		})
		if own && !other && !slices.Contains(t.enforced, c.expr) {
			return true
		}
	}
	return slices.ContainsFunc(n.elements, func(e joinElement) bool { return e.table == nil && t.isFilteredIn(e.outerJoined) })
}

// returnsAllOf reports whether a SELECT returns every computed value of a derived table.
func (s *Select) returnsAllOf(t *Table) bool {
	if len(s.Tables) > 1 || s.Limit != nil || len(s.Having) > 0 || len(s.nest.conditions) > len(t.enforced) {
		return false
	}
	returned := make([]bool, len(t.Derived.Columns))
	for _, item := range s.Items {
		e := item.Expr
		if w, ok := e.(*widenedColumn); ok {
			e = w.stored
		}
		if c, ok := e.(*eval.Column); ok && c.Row == t.Number {
			returned[c.Column] = true
		}
	}
	for i := range returned {
		if !returned[i] && len(eval.Operands(t.Derived.Selects[0].Items[i].Expr)) > 0 {
			return false
		}
	}
	return true
}
