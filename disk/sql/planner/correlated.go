package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/eval"
)

// HasCorrelatedSubquery reports whether an expression contains a subquery that reads outer rows.
func HasCorrelatedSubquery(e eval.Expression) (found bool) {
	eval.Walk(e, func(e eval.Expression) bool {
		q, query := e.(eval.SubqueryValue)
		found = found || query && q.Tables() != 0
		return !found
	})
	return found
}

// SubquerySeesLastRow reports whether a correlated subquery in e sees the last row of the only group. MySQL 5.5
// evaluates items without an aggregate on the first row.
func SubquerySeesLastRow(e eval.Expression) bool {
	return HasCorrelatedSubquery(e) && hasAggregate(e)
}

// SelectsCorrelatedSubquery reports whether the select list contains a correlated subquery.
func (s *Select) SelectsCorrelatedSubquery() bool {
	return slices.ContainsFunc(s.Items, func(i Item) bool { return HasCorrelatedSubquery(i.Expr) })
}
