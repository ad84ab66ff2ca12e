package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
)

// Cacheable reports whether the plan of an UPDATE or DELETE may enter the plan cache. The plan must have a single table
// and meet the conditions of Query.Cacheable.
func (c *ModifyPlan) Cacheable() bool {
	values := &Select{nest: c.Select.nest, Tables: c.Select.Tables}
	for _, set := range c.Assignments {
		if set.Value != nil {
			values.Items = append(values.Items, Item{Expr: set.Value})
		}
	}
	for _, o := range c.Select.Order {
		values.Items = append(values.Items, Item{Expr: o.Expr})
	}
	return len(c.Select.Tables) == 1 && len(c.Checks) == 0 && (&Query{Selects: []*Select{values}}).steady(false)
}

// Cacheable reports whether a plan may enter the plan cache. The plan must have no subquery, no assignment to a user
// variable, and no UNION column whose length depends on a parameter.
func (q *Query) Cacheable() bool { return q.steady(true) }

// IsCacheable reports whether an expression that is no result column meets the conditions of Query.Cacheable.
func IsCacheable(e eval.Expression) bool { return isSteady(e, false) }

func isSteady(e eval.Expression, inColumn bool) bool {
	ok := true
	eval.Walk(e, func(e eval.Expression) bool {
		switch e.(type) {
		case *expressions.Assignment, *expressions.SubqueryExpr:
			ok = false
		case *eval.Parameter:
			ok = ok && !inColumn
		}
		return ok
	})
	return ok
}

func (q *Query) steady(itemsAreColumns bool) bool {
	return !slices.ContainsFunc(q.Selects, func(s *Select) bool {
		return slices.ContainsFunc(s.Items, func(item Item) bool { return !isSteady(item.Expr, itemsAreColumns) }) ||
			s.nest.anyCondition(func(e eval.Expression) bool { return !IsCacheable(e) }) ||
			slices.ContainsFunc(s.Tables, func(t *Table) bool { return t.Derived != nil })
	})
}
