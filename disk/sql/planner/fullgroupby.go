package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
)

// This file has MySQL 8.4's rules for ONLY_FULL_GROUP_BY. Those of 5.5 are in groupby.go.

// A dependenceCheck finds the columns that have no single value for given keys.
type dependenceCheck struct {
	*dependence
	keys    []eval.Expression
	expands bool // values that depend on the keys are allowed too, and have not been added yet
}

func newDependenceCheck(sel *Select, keys []SortKey, expands bool) *dependenceCheck {
	c := &dependenceCheck{dependence: newDependence(sel), expands: expands}
	for _, key := range keys {
		c.add(withoutRollup(key.Expr))
		c.keys = append(c.keys, key.Expr)
	}
	return c
}

// offender returns the first column of an expression that has no single value, or nil.
func (c *dependenceCheck) offender(e eval.Expression) *eval.Column {
	column := c.missing(e)
	if column == nil {
		return nil
	}
	text := eval.Format(e)
	for _, key := range c.keys {
		if reads, _ := tablesRead(key); reads.Has(column.Row) && eval.Format(key) == text && !contains[*expressions.SubqueryExpr](key) {
			return nil
		}
	}
	if c.expands {
		c.expands = false
		c.sel.nest.simplifyOuterJoins()
		c.complete()
	}
	return c.missing(e)
}

// checkDependence rejects the values that are ambiguous after GROUP BY or DISTINCT.
func (s *scope) checkDependence(q *ast.Select) error {
	sel := s.sel
	if !s.Session().Personality.KnowsFunctionalDependence() || s.Session().Mode&eval.ModeOnlyFullGroupBy == 0 || s.planner.QualifyNames {
		return nil
	}
	order := sel.Order
	if (sel.nested || q.Parenthesized) && sel.Limit == nil || sel.Grouped && len(sel.Group) == 0 { // the order has no effect
		order = nil
	}
	if sel.Grouped {
		if err := s.checkGroupedClauses(order); err != nil {
			return err
		}
	}
	if !sel.Distinct || len(order) == 0 {
		return nil
	}
	selected := newDependenceCheck(sel, sel.distinctKeys(), false)
	for i, key := range order {
		if column := selected.offender(key.Expr); column != nil {
			return errno.New(errno.FieldInOrderNotSelect, i+1, s.fullName(column), "DISTINCT")
		}
		if !sel.selectsAllGroupKeys() && !s.hasWindowFunction(key.Expr) && s.hasUnselectedAggregate(key.Expr) {
			return errno.New(errno.AggregateInOrderNotSelect, i+1, "DISTINCT")
		}
	}
	return nil
}

func (s *scope) hasUnselectedAggregate(e eval.Expression) (found bool) {
	eval.Walk(e, func(e eval.Expression) bool {
		if found || !hasAggregate(e) || isAnyValue(e) {
			return false
		}
		text := eval.Format(e)
		if slices.ContainsFunc(s.items, func(i Item) bool { return eval.Format(i.Expr) == text }) {
			return false
		}
		r, ok := e.(*eval.AggregateRef)
		found = ok && s.ownsAggregate(r.Number)
		return true
	})
	return found
}

func (s *scope) checkGroupedClauses(order []SortKey) (err error) {
	sel := s.sel
	grouped := newDependenceCheck(sel, sel.Group, !sel.Rollup)
	check := func(e eval.Expression, i int, place string) {
		if column := grouped.offender(e); column != nil && err == nil {
			err = ungroupedError(sel, i+1, place, s.fullName(column))
		}
	}
	for i, item := range sel.Items {
		check(item.Expr, i, "SELECT list")
		grouped.computed[item.Expr] = true // other clauses may use its alias
	}
	for i, key := range order {
		check(key.Expr, i, "ORDER BY clause")
	}
	for _, e := range sel.Having {
		check(e, 0, "HAVING clause")
	}
	if s.windows != nil {
		for _, w := range s.windows.ordered {
			for i, key := range w.Keys() {
				check(key.Expr, i, "PARTITION BY or ORDER BY clause of window '"+w.Name+"'")
			}
		}
	}
	return err
}

// ungroupedError has the code of MySQL 5.5 and the text of 8.4.
func ungroupedError(sel *Select, details ...any) error {
	code, text := errno.WrongFieldWithGroup, errno.WrongFieldWithGroupV2
	if len(sel.Group) == 0 {
		code, text = errno.MixOfGroupFuncAndFields, errno.MixOfGroupFuncAndFieldsV2
	}
	return &errno.Error{Code: code, State: errno.State(code), Text: errno.Text(text, details...)}
}

// fullName names a column as the statement sees it. It does not reveal the tables behind a view.
func (s *scope) fullName(c *eval.Column) string {
	for _, t := range s.tables {
		for i := 0; t.mergedView != nil && i < len(t.Used); i++ {
			reads := false
			eval.Walk(t.mergedView.columns[i], func(e eval.Expression) bool {
				reads = reads || e == c
				return !reads
			})
			if reads {
				return t.Alias + "." + t.Table.Columns[i].Name
			}
		}
	}
	return qualifiedName(&ast.Column{Schema: c.Schema, Table: c.Table, Name: c.Definition.Name})
}

// checkAggregatePlaces rejects an aggregate that an alias has brought into GROUP BY, and a SELECT that only its
// ORDER BY would turn into an aggregate query.
func (s *scope) checkAggregatePlaces() error {
	sel := s.sel
	if !s.Session().Personality.KnowsFunctionalDependence() && sel.RollupSlots == nil {
		return nil
	}
	if slices.ContainsFunc(sel.Group, func(k SortKey) bool { return k.Item < 0 && contains[*eval.AggregateRef](k.Expr) }) {
		return errno.New(errno.WrongGroupField, "???")
	}
	if len(sel.Aggregates) == 0 || len(sel.Group) > 0 || s.windows != nil || slices.ContainsFunc(sel.Having, hasAggregate) ||
		slices.ContainsFunc(sel.Items, func(i Item) bool { return hasAggregate(i.Expr) }) {
		return nil
	}
	if i := slices.IndexFunc(sel.Order, func(k SortKey) bool { return hasAggregate(k.Expr) }); i >= 0 {
		return errno.New(errno.AggregateOrderNonAggQuery, i+1)
	}
	return nil
}

// dropRedundantGrouping removes a GROUP BY that only removes duplicates from the subquery of IN, ANY, ALL or EXISTS.
func (s *scope) dropRedundantGrouping(q *ast.Select) {
	sel, p := s.sel, s.planner
	belongsTo := func(of *ast.Query) bool {
		return of != nil && of.Operator == ast.Union && slices.Contains(of.Selects, q)
	}
	if s.Session().Personality.DropsSubqueryGrouping() && (belongsTo(p.comparedSubquery) || belongsTo(p.existsSubquery)) &&
		len(sel.Aggregates)+len(sel.Having)+len(sel.Windows) == 0 && !sel.Rollup && (sel.Limit == nil || sel.Limit.Offset == nil) {
		sel.Group = nil
	}
}
