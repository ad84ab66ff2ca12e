package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
)

// finishGrouping completes the grouping of a SELECT whose names are resolved.
func (s *scope) finishGrouping(q *ast.Select) error {
	sel := s.sel
	s.prepareUngroupedAggregates()
	s.dropRedundantGrouping(q)
	sel.ignoreInvariantCalls()
	if sel.Rollup && sel.RollupSlots == nil {
		sel.linkGroupKeysToItems()
	}
	sel.Grouped = len(sel.Group) > 0 || len(sel.Aggregates) > 0
	if err := s.checkAggregatePlaces(); err != nil {
		return err
	}
	return s.checkDependence(q)
}

// requiresGroupedColumns reports whether ONLY_FULL_GROUP_BY applies with the rules of MySQL 5.5.
func (s *scope) requiresGroupedColumns() bool {
	return s.Session().Mode&eval.ModeOnlyFullGroupBy != 0 && !s.Session().Personality.KnowsFunctionalDependence()
}

// checkFullGroupBy enforces those rules: it rejects columns that have no single value within a group.
func (s *scope) checkFullGroupBy(sel *Select) error {
	if !sel.Grouped || !s.requiresGroupedColumns() {
		return nil
	}
	for i := range sel.Items {
		text := eval.Format(sel.Items[i].Expr)
		if slices.ContainsFunc(sel.Group, func(key SortKey) bool { return eval.Format(key.Expr) == text }) {
			continue
		}
		if err := s.checkGrouped(sel, sel.Items[i].Expr); err != nil {
			return err
		}
	}
	return nil
}

// checkGrouped returns an error unless an expression consists of GROUP BY keys and aggregates.
func (s *scope) checkGrouped(sel *Select, e eval.Expression) (err error) {
	own := s.ownTables()
	eval.Walk(e, func(e eval.Expression) bool {
		for _, o := range sel.Group {
			if o.Expr == e {
				return false
			}
		}
		c, ok := e.(*eval.Column)
		if !ok || err != nil || !own.Has(c.Row) {
			return err == nil && !isAnyValue(e)
		}
		for _, o := range sel.Group {
			if k, ok := o.Expr.(*eval.Column); ok && k.Row == c.Row && k.Column == c.Column {
				return false
			}
		}
		if len(sel.Group) == 0 {
			err = errno.New(errno.MixOfGroupFuncAndFields)
			return false
		}
		t := s.planner.byNumber[c.Row]
		err = errno.New(errno.WrongFieldWithGroup, t.schema()+"."+t.Alias+"."+c.Definition.Name)
		return false
	})
	return err
}

// IsRollupKey reports whether column i is NULL in super-aggregate rows. If several columns are identical, only the
// first is set to NULL.
func (q *Query) IsRollupKey(i int) bool {
	return slices.ContainsFunc(q.Selects[0].Group, func(o SortKey) bool { return o.Item == i })
}

// ComputesFromRollupKey reports whether result column i is computed from a column that ROLLUP sets to NULL.
func (q *Query) ComputesFromRollupKey(i int) (found bool) {
	s := q.Selects[0]
	if !s.Rollup || s.RollupSlots != nil || q.Union != nil || q.Columns[i].Table != nil {
		return false
	}
	eval.Walk(s.Items[i].Expr, func(e eval.Expression) bool {
		c, column := e.(*eval.Column)
		found = found || column && slices.ContainsFunc(s.Group, func(o SortKey) bool { return sameColumn(o.Expr, c) })
		return !found
	})
	return found
}

// linkGroupKeysToItems finds the select item for each GROUP BY key, so that ROLLUP can set that item to NULL.
func (s *Select) linkGroupKeysToItems() {
	for i := range s.Group {
		if o := &s.Group[i]; o.Item < 0 {
			o.Item = slices.IndexFunc(s.Items, func(item Item) bool { return eval.MatchesGroupKey(item.Expr, o.Expr) })
		}
	}
}

// ItemHasAggregate reports whether item i contains an aggregate.
func (s *Select) ItemHasAggregate(i int) bool { return hasAggregate(s.Items[i].Expr) }

// IgnoresRowOrder reports whether a grouped SELECT gives the same groups in whatever order its rows arrive.
func (s *Select) IgnoresRowOrder() bool {
	if s.StreamsGroups || s.OrderedByIndex || s.anyExpression(volatileOrAssigns) {
		return false
	}
	for _, a := range s.Aggregates {
		if _, simple := a.Aggregate.(expressions.SimpleAggregate); !simple {
			return false
		}
	}
	for i := range s.Items { // a column that is not a group key takes its value from the group's first row
		if reads, _ := tablesRead(s.Items[i].Expr); !reads.Empty() && !slices.ContainsFunc(s.Group, func(k SortKey) bool { return k.Item == i }) {
			return false
		}
	}
	return true
}
