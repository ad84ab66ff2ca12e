package planner

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/functions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// assignments records which user variables a statement can change. All other variables are constant during the
// statement.
type assignments struct {
	statement *ast.Query             // nil if unknown: then every variable can change
	names     map[string]bool        // collected on first use
	any       bool                   // the statement calls a stored function, which can assign any variable
	types     map[string]values.Type // see DeclaredType
}

func (a *assignments) has(name string) bool {
	if a.statement == nil {
		return true
	}
	if a.names == nil {
		a.names = map[string]bool{}
		ast.WalkQuery(a.statement, a.collect)
	}
	return a.any || a.names[strings.ToLower(name)]
}

// changesVariables reports whether the statement can change any user variable.
func (a *assignments) changesVariables() bool { return a.has("") || len(a.names) > 0 }

// hasAssignments reports whether the statement itself has the operator :=.
func (a *assignments) hasAssignments() bool { return a.changesVariables() && len(a.names) > 0 }

func (a *assignments) collect(e ast.Expr) {
	switch e := e.(type) {
	case *ast.Assign:
		a.names[strings.ToLower(e.Name)] = true
	case *ast.Call:
		a.any = a.any || e.Schema != "" || e.Using == "" && e.Name != "mod" && !expressions.IsBuiltin(e.Name)
	}
}

// MayAssign reports whether the statement can change a user variable while it runs.
func (s *scope) MayAssign(name string) bool { return s.planner.assigned.has(name) }

// DeclaredType returns the type that a user variable had when the statement first named it. `current` is its type now.
func (s *scope) DeclaredType(name string, current values.Type) values.Type {
	a := &s.planner.assigned
	if first, ok := a.types[name]; ok {
		return first
	}
	if a.types == nil {
		a.types = map[string]values.Type{}
	}
	a.types[name] = current
	return current
}

// anyExpression reports whether the callback returns true for an expression in any clause of a SELECT.
func (s *Select) anyExpression(test func(eval.Expression) bool) bool {
	key := func(o SortKey) bool { return test(o.Expr) }
	return slices.ContainsFunc(s.Items, func(i Item) bool { return test(i.Expr) }) ||
		slices.ContainsFunc(s.Having, test) ||
		slices.ContainsFunc(s.Group, key) || slices.ContainsFunc(s.Order, key) ||
		slices.ContainsFunc(s.Aggregates, func(a Aggregate) bool { return slices.ContainsFunc(a.args, test) }) ||
		s.nest.anyCondition(test)
}

// isVolatile reports whether the result of a query must not be reused.
func (q *Query) isVolatile() bool {
	return slices.ContainsFunc(q.Selects, func(s *Select) bool { return s.anyExpression(volatileOrAssigns) }) || q.refillsVolatile() ||
		slices.ContainsFunc(q.Order, func(o SortKey) bool { return volatileOrAssigns(o.Expr) })
}

// RunsOnce reports whether a volatile scalar subquery without outer references has one result for the whole statement.
// An exception is (SELECT f()) without further clauses, which is equivalent to f().
func (q *Query) RunsOnce() bool { return !q.isBare() && !q.isUncacheable() }

// runLocksOnce makes a condition's GET_LOCK and RELEASE_LOCK run once per statement, as in MySQL 8. Otherwise each row would
// change the lock's count.
func (p *Planner) runLocksOnce(condition eval.Expression) {
	if !p.Session.Personality.CountsNamedLocks() {
		return
	}
	eval.Walk(condition, func(e eval.Expression) bool {
		switch e := e.(type) {
		case *functions.Call:
			if !contains[*savedValue](e) { // it changes with each outer row
				e.RunLockOnce()
			}
		case *expressions.SubqueryExpr:
			if q := planOf(e.Subquery); q != nil && q.isBare() {
				for _, item := range q.Selects[0].Items {
					p.runLocksOnce(item.Expr)
				}
			}
		}
		return true
	})
}

// isBare reports whether a query has only a select list.
func (q *Query) isBare() bool {
	s := q.Selects[0]
	return q.Union == nil && len(s.Tables) == 0 && !s.Grouped && !s.ExistsOnly && len(s.Having) == 0 && !s.hasWhere
}

// isUncacheable reports whether a query has a volatile expression that needs a new run for each evaluation.
func (q *Query) isUncacheable() bool {
	return q.readsVolatileItem || slices.ContainsFunc(q.Selects, func(s *Select) bool { return s.anyExpression(forcesRerun) }) ||
		slices.ContainsFunc(q.Order, func(o SortKey) bool { return forcesRerun(o.Expr) })
}

func forcesRerun(e eval.Expression) (found bool) {
	eval.Walk(e, func(e eval.Expression) bool {
		switch e := e.(type) {
		case *expressions.Assignment, *expressions.UserVariable:
			found = true
		case *expressions.SubqueryExpr:
			q := planOf(e.Subquery)
			found = found || q == nil || q.isUncacheable()
		case eval.SharedInSubquery:
			found = found || !e.SharedInSubquery() && eval.OwnVolatility(e.(eval.Expression)) == eval.Volatile
		default:
			found = found || eval.OwnVolatility(e) == eval.Volatile
		}
		return !found
	})
	return found
}

// volatileOrAssigns reports whether it matters how often, and in which order, an expression is evaluated.
func volatileOrAssigns(e eval.Expression) (found bool) {
	eval.Walk(e, func(e eval.Expression) bool {
		_, assigns := e.(*expressions.Assignment)
		found = found || assigns || eval.OwnVolatility(e) == eval.Volatile
		return !found
	})
	return found
}

// hasVolatileItems reports whether the select list must be evaluated exactly once per row, from left to right.
func (s *Select) hasVolatileItems() bool {
	return slices.ContainsFunc(s.Items, func(i Item) bool { return volatileOrAssigns(i.Expr) })
}

// scheduleVolatile decides when the volatile items of the select list are evaluated.
func (s *Select) scheduleVolatile() {
	if s.Distinct {
		s.LateCalls = s.invariantCalls()
	}
	buffered := s.UsesTempTable || len(s.Order) > 0 && !s.OrderedByIndex && !s.SortsDrivingTable
	streamsInMySQL := false
	if s.sortsGroupsFirst() {
		s.GroupsInArrivalOrder = false
		for i, k := range s.Order {
			s.Group[i].Descending = k.Descending
		}
		streamsInMySQL = !s.UsesTempTable || s.Tables[0].planner.Session.Personality.AssignsInIndexedGroups() && s.mayGroupByIndex(s.varyingGroupKeys())
	}
	if streamsInMySQL {
		s.EarlyItems = nil
	}
	for i := range s.Items {
		if _, assigns := s.Items[i].Expr.(*expressions.Assignment); assigns && buffered && s.Grouped {
			s.Reassigns = append(s.Reassigns, i)
		}
	}
	s.ItemsFirst = s.Windows == nil && len(s.Having) > 0 && s.hasVolatileItems() &&
		(buffered && !streamsInMySQL || slices.ContainsFunc(s.HavingItems, func(k HavingItem) bool { return volatileOrAssigns(s.Items[k.Item].Expr) }))
}

// sortsGroupsFirst reports whether the groups are put into the order of ORDER BY before the select list is evaluated. A
// running total needs that. MySQL has that order if it groups by an index or by sorting.
func (s *Select) sortsGroupsFirst() bool {
	return len(s.Order) > 0 && !s.Rollup && s.hasVolatileItems() && s.orderIsGroupPrefix()
}

// varyingGroupKeys returns the keys of GROUP BY that can have several values.
func (s *Select) varyingGroupKeys() []SortKey {
	return slices.DeleteFunc(slices.Clone(s.Group), func(k SortKey) bool { return !s.Rollup && s.isPinned(k.Expr) })
}

// ReadsUserVariables reports whether any part of the query reads a user variable. MySQL 5.5 does not treat such a
// subquery as a constant.
func (q *Query) ReadsUserVariables() bool {
	return slices.ContainsFunc(q.Selects, func(s *Select) bool { return s.anyExpression(readsUserVariables) })
}

func readsUserVariables(e eval.Expression) (found bool) {
	eval.Walk(e, func(e eval.Expression) bool {
		switch e := e.(type) {
		case *expressions.UserVariable:
			found = true
		case *expressions.SubqueryExpr:
			q, ok := e.Subquery.(eval.PlannedSubquery)
			found = found || ok && q.ReadsUserVariables()
		}
		return !found
	})
	return found
}
