package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// Functions that read or write tables, such as one that draws the next invoice number, are often declared DETERMINISTIC
// only because the binary log demands it. Their results depend on when they are called. MySQL calls such a function
// for each row that a select list returns, and keeps the result out of its temporary tables.

// callsRoutine reports whether each evaluation of an expression may call a stored function.
func callsRoutine(e eval.Expression) (found bool) {
	eval.Walk(e, func(e eval.Expression) bool {
		switch e := e.(type) {
		case expressions.RoutineCall:
			found = true
		case *expressions.SubqueryExpr:
			q := planOf(e.Subquery)
			found = found || q != nil && q.WrapsCall
		}
		return !found
	})
	return found
}

func (s *Select) itemsCallRoutine() bool {
	return slices.ContainsFunc(s.Items, func(i Item) bool { return callsRoutine(i.Expr) })
}

// isInvariantCall reports whether an expression calls a stored function, and can be evaluated without the current rows.
func isInvariantCall(e eval.Expression) bool {
	return callsRoutine(e) && eval.IsInvariant(e) && !hasAggregate(e)
}

// ignoreInvariantCalls makes GROUP BY and ORDER BY treat such a call as a constant.
func (s *Select) ignoreInvariantCalls() {
	if s.Rollup {
		return
	}
	ignored := func(key SortKey) bool { return isInvariantCall(key.Expr) && !volatileOrAssigns(key.Expr) }
	for i, key := range s.Group {
		if ignored(key) {
			s.Group[i] = SortKey{Expr: eval.NewLiteral(values.OfInt(0), eval.Boolean), Item: -1}
		}
	}
	s.Order = slices.DeleteFunc(s.Order, ignored)
}

// invariantCalls lists the items for which isInvariantCall holds.
func (s *Select) invariantCalls() (items []int) {
	if s.Rollup || s.Windows != nil {
		return nil
	}
	for i, item := range s.Items {
		usedEarlier := s.Grouped && volatileOrAssigns(item.Expr) || slices.ContainsFunc(s.HavingItems, func(k HavingItem) bool { return k.Item == i })
		if isInvariantCall(item.Expr) && !usedEarlier {
			items = append(items, i)
		}
	}
	return items
}

// DeferCalls makes the query return NULL for its invariant calls, and lists them. The caller buffers the rows, and
// evaluates these items when it uses a row.
func (q *Query) DeferCalls() []int {
	if q.Union != nil {
		return nil
	}
	s := q.Selects[0]
	s.LateCalls, s.DefersCalls = s.invariantCalls(), true
	return s.LateCalls
}

// CallsRoutineOver reports whether the select list calls a stored function for the rows of a derived table that reads
// the given table. MySQL 8 completes these calls before INSERT … SELECT changes that table.
func (q *Query) CallsRoutineOver(source *Source) bool {
	var reads func(t *Table) bool
	reads = func(t *Table) bool { return t.Source == source || t.Derived != nil && t.Derived.anyTable(reads) }
	return slices.ContainsFunc(q.Selects, (*Select).itemsCallRoutine) && q.anyTable(reads)
}
