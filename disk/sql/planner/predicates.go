package planner

import (
	"cmp"
	"slices"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A predicate is a conjunct of a nest, as the optimizer sees it.
type predicate struct {
	conjunct
	volatile bool    // it is evaluated once for each joined row, after all other conditions
	stable   bool    // its value depends only on the rows of the tables in the field `reads`, throughout the statement
	keyOnly  bool    // it only selects an index range, and is not evaluated
	cost     float64 // of its subqueries, per row
}

func newPredicate(e eval.Expression, reads TableSet) *predicate {
	_, determined := tablesRead(e)
	c := &predicate{conjunct: conjunct{expr: e, reads: reads}, volatile: eval.IsVolatile(e), stable: determined, cost: subqueryCost(e)}
	eval.Walk(e, func(e eval.Expression) bool {
		switch e.(type) {
		case *savedValue, *probeValue, *expressions.Assignment:
			c.stable = false
		}
		return c.stable
	})
	return c
}

// derivedPredicate returns the predicate for a condition that is implied by other conditions.
func derivedPredicate(e eval.Expression) *predicate {
	reads, _ := tablesRead(e)
	return newPredicate(e, reads)
}

// analyze turns the conjuncts of a nest and of its inner nests into predicates, and adds the predicates that they
// imply.
func (n *joinNest) analyze(p *Planner) {
	n.planner, n.predicates, n.lastPlan = p, nil, nil // start over, because a merged derived table has already been analyzed on its own
	for _, c := range n.conditions {
		one := newPredicate(c.expr, c.reads)
		if one.volatile {
			one.reads = one.reads.Union(n.tables())
		}
		n.predicates = append(n.predicates, one)
	}
	volatile := slices.ContainsFunc(n.predicates, func(c *predicate) bool { return volatileOrAssigns(c.expr) })
	if !p.Session.Limits.Unoptimized {
		for _, c := range n.predicates {
			if or, ok := c.expr.(*expressions.Or); ok && !c.volatile {
				n.factorOr(or, c.reads)
			}
			n.deriveSubqueryKeys(p, c.expr)
		}
		if len(n.elements) > 1 {
			n.propagateEqualities(p)
		}
	}
	if !n.keepConditionOrder {
		slices.SortStableFunc(n.predicates, func(a, b *predicate) int { return cmp.Compare(a.rank(), b.rank()) })
	}
	if !volatile { // with a volatile condition, the order is observable
		slices.SortStableFunc(n.predicates, func(a, b *predicate) int { return cmp.Compare(a.cost, b.cost) })
	}
	for i := range n.elements {
		if e := &n.elements[i]; e.table != nil {
			e.relation = newRelation(e.table, n.predicates)
		} else {
			e.outerJoined.analyze(p)
		}
	}
}

// rank puts simple equalities before other conditions. They are cheap and selective, and conditions with user
// variables rely on seeing only the rows that pass them.
func (c *predicate) rank() int {
	if expressions.IsSimpleEquality(c.expr) {
		return 0
	}
	return 1
}

// tables returns all tables of a nest.
func (n *joinNest) tables() (all TableSet) {
	for i := range n.elements {
		all = all.Union(n.elements[i].tables)
	}
	return all
}

// factorOr adds the predicates that an OR over several tables implies. These are the comparisons that all its branches
// share and, for each table, the OR of the branches' conditions on that table alone. The original OR is kept.
func (n *joinNest) factorOr(or *expressions.Or, reads TableSet) {
	const commonMax = 16 // conjuncts of the first branch that are looked for in the others
	if reads.Count() < 2 {
		return
	}
	first := expressions.Conjuncts(or.Items[0])
	for _, e := range first[:min(len(first), commonMax)] {
		if !slices.ContainsFunc(or.Items, func(branch eval.Expression) bool {
			return !slices.ContainsFunc(expressions.Conjuncts(branch), func(other eval.Expression) bool { return sameColumnComparison(e, other) })
		}) {
			n.predicates = append(n.predicates, derivedPredicate(e))
		}
	}
	for i := range n.elements {
		if t := n.elements[i].table; t != nil && reads.Has(t.Number) {
			if filter := filterOn(t, or); filter != nil {
				n.predicates = append(n.predicates, derivedPredicate(filter))
			}
		}
	}
}

// sameColumnComparison reports whether two conditions compare the same two columns in the same way.
func sameColumnComparison(a, b eval.Expression) bool {
	x, _ := a.(*expressions.Comparison)
	y, _ := b.(*expressions.Comparison)
	if x == nil || y == nil || x.Op != y.Op {
		return false
	}
	left, _ := x.X.(*eval.Column)
	right, _ := x.Y.(*eval.Column)
	return left != nil && right != nil &&
		(sameColumn(y.X, left) && sameColumn(y.Y, right) || x.Op == ast.OpEqual && sameColumn(y.X, right) && sameColumn(y.Y, left))
}

// filterOn returns a single-table condition that e implies, or nil. It takes only comparisons of columns with
// constants, which cannot fail on rows that e would not have seen.
func filterOn(t *Table, e eval.Expression) eval.Expression {
	var parts []eval.Expression
	switch e := e.(type) {
	case *expressions.And:
		for _, item := range e.Items {
			if part := filterOn(t, item); part != nil {
				parts = append(parts, part)
			}
		}
		if parts != nil {
			return expressions.NewAnd(parts...)
		}
	case *expressions.Or:
		for _, item := range e.Items {
			if parts = append(parts, filterOn(t, item)); parts[len(parts)-1] == nil {
				return nil
			}
		}
		return expressions.NewOr(parts...)
	case *expressions.Comparison, *expressions.Between, *expressions.In, *expressions.Like, *expressions.Is:
		own := false
		for _, operand := range eval.Operands(e) {
			if c, ok := operand.(*eval.Column); ok && c.Row == t.Number {
				own = true
			} else if !eval.IsConstant(operand) {
				return nil
			}
		}
		if own {
			return e
		}
	}
	return nil
}

// equalColumnsMax limits the size of a set of equal columns for which all pairwise equalities are added.
const equalColumnsMax = 8

// propagateEqualities adds the equalities that follow by transitivity. For example, a = b and b = c imply a = c, which
// allows more join orders; a = b and a = 5 imply b = 5.
func (n *joinNest) propagateEqualities(p *Planner) {
	var classes [][]*eval.Column
	classOf := func(c *eval.Column) int {
		at := slices.IndexFunc(classes, func(class []*eval.Column) bool { return containsColumn(class, c) })
		if at < 0 {
			at, classes = len(classes), append(classes, []*eval.Column{c})
		}
		return at
	}
	const predicatesMax = 256 // the search is quadratic
	written := n.predicates[:min(len(n.predicates), predicatesMax)]
	for _, c := range written {
		if x, y := equalColumns(c.expr); x != nil {
			if a, b := classOf(x), classOf(y); a != b {
				classes[a], classes[b] = append(classes[a], classes[b]...), nil
			}
		}
	}
	session := p.Session.WithoutWarnings()
	equate := func(x, y eval.Expression) {
		if e, err := expressions.NewComparison(session, ast.OpEqual, x, y); err == nil {
			n.predicates = append(n.predicates, derivedPredicate(e))
		}
	}
	for _, class := range classes {
		if len(class) > equalColumnsMax {
			continue
		}
		known, constant := constantOf(class, written)
		for i, x := range class {
			if constant != nil && x != known {
				equate(x, constant)
			}
			for _, y := range class[:i] {
				if x.Row != y.Row && !slices.ContainsFunc(written, func(c *predicate) bool {
					a, b := equalColumns(c.expr)
					return a != nil && (sameColumn(a, x) && sameColumn(b, y) || sameColumn(a, y) && sameColumn(b, x))
				}) {
					equate(x, y)
				}
			}
		}
	}
	p.Session.PlanTimeValues = session.PlanTimeValues
}

func containsColumn(all []*eval.Column, c *eval.Column) bool {
	return slices.ContainsFunc(all, func(other *eval.Column) bool { return sameColumn(other, c) })
}

// equalColumns returns the operands of an equality of two columns that can stand in for each other: both are
// integers, or strings of one collation. Otherwise it returns nil.
func equalColumns(e eval.Expression) (x, y *eval.Column) {
	c, ok := e.(*expressions.Comparison)
	if !ok || c.Op != ast.OpEqual {
		return nil, nil
	}
	x, _ = c.X.(*eval.Column)
	y, _ = c.Y.(*eval.Column)
	if x == nil || y == nil {
		return nil, nil
	}
	a, b := x.Definition, y.Definition
	if isIntegerColumn(a) && isIntegerColumn(b) || a.Type.IsString() && a.Type == b.Type && a.Collation == b.Collation && x.Type().Coercibility == y.Type().Coercibility {
		return x, y
	}
	return nil, nil
}

// constantOf finds a predicate that equates one of the columns with a constant of a matching type.
func constantOf(class []*eval.Column, predicates []*predicate) (column *eval.Column, constant eval.Expression) {
	for _, p := range predicates {
		for _, column := range class {
			if value := equatedValue(p.expr, column); value != nil && expressions.IsPlainConstant(value) {
				return column, value
			}
		}
	}
	return nil, nil
}

// equatedValue returns the value that a condition equates a column with. It returns nil if the value could equal
// several positions in the column's sort order.
func equatedValue(e eval.Expression, column *eval.Column) eval.Expression {
	c, ok := e.(*expressions.Comparison)
	if !ok || c.Op != ast.OpEqual {
		return nil
	}
	value := c.Y
	if sameColumn(c.Y, column) {
		value = c.X
	} else if !sameColumn(c.X, column) {
		return nil
	}
	own, t := column.Type(), value.Type()
	switch {
	case t.Class() != own.Class() || t.Class() == values.ClassDouble || own.Values != nil:
		return nil
	case own.Class() == values.ClassString && !own.IsTemporal() && (t.IsTemporal() || t.Collation != own.Collation && t.Coercibility <= own.Coercibility):
		return nil
	}
	return value
}
