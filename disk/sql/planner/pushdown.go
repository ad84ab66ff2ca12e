package planner

import (
	"cmp"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/window"
)

// In the standard grammar, a derived table or view that is not merged is optimized only when the SELECT around it is
// resolved. Its query can then omit the rows and columns which that SELECT would discard. The SELECT keeps its own
// conditions and LIMIT.

// A deferral describes the remaining work for a derived table.
type deferral struct {
	materializes bool // it runs during planning
	shared       bool // it must keep all rows and columns, since it is volatile or has other references
}

// resolveDerivedQuery resolves the query of a derived table or view. In the grammar of MySQL 5.5, it also optimizes it.
func (p *Planner) resolveDerivedQuery(q *ast.Query, outer *scope) (*Query, error) {
	if q.Standard {
		return p.resolveBuffered(q, outer)
	}
	return p.planBuffered(q, outer)
}

// completeDerived narrows, optimizes and runs the derived tables of a resolved SELECT.
func (p *Planner) completeDerived(s *Select) error {
	if !slices.ContainsFunc(s.Tables, func(t *Table) bool { return t.deferred != nil }) {
		return nil
	}
	if !p.Session.Limits.Unoptimized && !p.assigned.hasAssignments() {
		s.narrowDerived(s.nest, nil)
	}
	if materialize := p.Materialize; p.onlyQueries && materialize != nil && s.readsNoRow(p.Session) {
		defer func() { p.Materialize = materialize }()
		p.Materialize = nil
	}
	for _, t := range s.Tables {
		if t.deferred != nil {
			s.markSurplus(t)
		}
		if err := p.completeTable(t); err != nil {
			return err
		}
	}
	return nil
}

// readsNoRow recognizes LIMIT 0 and WHERE 1 = 0, with which clients ask for the columns of a query.
func (s *Select) readsNoRow(session *eval.Session) bool {
	quiet := session.WithoutWarnings()
	return s.Limit.isZero() || slices.ContainsFunc(s.nest.conditions, func(c conjunct) bool { return isNeverTrue(quiet, c.expr) })
}

func (p *Planner) completeTable(t *Table) (err error) {
	d := t.deferred
	if t.deferred = nil; d == nil {
		return nil
	}
	if first := t.SharesRowsOf; first != nil {
		err = p.completeTable(first)
		t.Materialized = first.Materialized
		return err
	}
	if err = p.optimizeQuery(t.Derived); err == nil && d.materializes && p.Materialize != nil && p.denied == nil {
		t.Materialized, err = p.Materialize(t.Derived, t.Table)
	}
	return err
}

// narrowDerived handles the derived tables of a nest, given the conditions of the nests around it.
func (s *Select) narrowDerived(n *joinNest, around []conjunct) {
	const conditionsMax = 256 // the search is quadratic
	conditions := slices.Concat(n.conditions, around)
	conditions = conditions[:min(len(conditions), conditionsMax)]
	for _, e := range n.elements {
		switch t := e.table; {
		case t == nil:
			s.narrowDerived(e.outerJoined, conditions)
		case t.deferred != nil && !t.deferred.shared && t.SharesRowsOf == nil && !t.Derived.isOptimized() && !t.Derived.hasVolatileRows():
			t.pushConditions(conditions)
			s.pushLimit(t.Derived)
			if s.nested || t.planner.onlyQueries { // ON DUPLICATE KEY UPDATE is resolved later
				t.dropUnusedColumns()
			}
		}
	}
}

// pushConditions copies the tests of a derived table's columns into its query, also across an equality of two columns.
func (t *Table) pushConditions(conditions []conjunct) {
	for _, c := range conditions {
		tested := testedColumn(c.expr)
		if tested == nil {
			continue
		}
		if tested.Row == t.Number {
			if t.Derived.pushCondition(c.expr, tested, tested.Column) {
				t.enforced = append(t.enforced, c.expr)
			}
			continue
		}
		for _, join := range conditions {
			own, other := equalColumns(join.expr)
			if own != nil && own.Row != t.Number {
				own, other = other, own
			}
			if own != nil && own.Row == t.Number && sameColumn(other, tested) && holdsSameValues(own.Definition, tested.Definition) && !contains[*expressions.Like](c.expr) {
				t.Derived.pushCondition(c.expr, tested, own.Column)
				break
			}
		}
	}
}

// testedColumn returns the only column of a condition that compares it with constants and rejects its NULLs, or nil.
// Apart from LIKE, such a condition cannot tell equal values of the column apart.
func testedColumn(e eval.Expression) (column *eval.Column) {
	operands := eval.Operands(e)
	switch e := e.(type) {
	case *expressions.And, *expressions.Or:
		for _, x := range operands {
			c := testedColumn(x)
			if c == nil || column != nil && !sameColumn(column, c) {
				return nil
			}
			column = c
		}
		return column
	case *expressions.Comparison:
		if e.Op == ast.OpNullSafeEqual {
			return nil
		}
		if _, reversed := e.Y.(*eval.Column); reversed {
			operands = []eval.Expression{e.Y, e.X}
		}
	case *expressions.Between, *expressions.In, *expressions.Like:
	default:
		return nil
	}
	column, _ = operands[0].(*eval.Column)
	if column == nil || slices.ContainsFunc(operands[1:], func(x eval.Expression) bool { return !isConstantFor(column, x) }) {
		return nil
	}
	return column
}

// isConstantFor reports whether a value is the same throughout the statement, and leaves a string column its collation.
func isConstantFor(c *eval.Column, value eval.Expression) bool {
	if known := derivedPredicate(value); !known.stable || !known.reads.Empty() || contains[*expressions.SubqueryExpr](value) {
		return false
	}
	own, t := c.Type(), value.Type()
	return !c.Definition.Type.IsString() || t.Class() == values.ClassString && !t.IsTemporal() && (t.Collation == own.Collation || t.Coercibility > own.Coercibility)
}

// pushCondition applies the test of a column to an item of each SELECT, and reports whether all could take it.
func (q *Query) pushCondition(condition eval.Expression, tested *eval.Column, item int) (all bool) {
	if q.Limit != nil {
		return false
	}
	all = true
	exact := contains[*expressions.Like](condition)
	for _, s := range q.Selects {
		c, _ := s.Items[item].Expr.(*eval.Column)
		switch {
		case s.Limit != nil || exact && (q.comparesRows() || s.Distinct || s.Grouped || s.Windows != nil):
			all = false
		case c != nil && s.separatesRowsBy(c) && holdsSameValues(c.Definition, tested.Definition):
			s.nest.conditions = append(s.nest.conditions, derivedPredicate(expressions.WithColumn(condition, c)).conjunct)
		default:
			all = q.Union == nil && s.limitRank(s.Items[item].Expr, condition)
		}
	}
	return all
}

// comparesRows reports whether a query has a set operator other than UNION ALL.
func (q *Query) comparesRows() bool {
	return q.Operator != ast.Union || slices.Contains(q.All[1:], false)
}

// separatesRowsBy reports whether rows that differ in a column never share a group or a window's partition.
func (s *Select) separatesRowsBy(c *eval.Column) bool {
	for _, p := range s.Windows {
		if !slices.ContainsFunc(p.Functions[0].Window.Partition, func(k window.Key) bool { return sameColumn(k.Expr, c) }) {
			return false
		}
	}
	return s.tableByNumber(c.Row) != nil && !s.Rollup && (!s.Grouped || containsColumn(groupColumns(s.Group), c))
}

// limitRank passes the upper bound that a condition puts on an item to the last window pass, if the item is its rank.
func (s *Select) limitRank(item, condition eval.Expression) bool {
	var bound eval.Expression
	switch c := condition.(type) {
	case *expressions.Comparison:
		if _, first := c.X.(*eval.Column); first && (c.Op == ast.OpEqual || c.Op == ast.OpLess || c.Op == ast.OpLessOrEqual) {
			bound = c.Y
		}
	case *expressions.Between:
		if !c.Not {
			bound = c.High
		}
	}
	f, ok := item.(*window.Function)
	return ok && bound != nil && bound.Type().Class() == values.ClassInt && s.Windows[len(s.Windows)-1].LimitRank(f, bound)
}

// pushLimit copies the LIMIT of a SELECT that returns the first rows of its only table.
func (s *Select) pushLimit(q *Query) {
	if s.Limit == nil || s.Limit.Offset != nil || len(s.Tables) > 1 || s.nest.hasConditions() || s.Grouped || s.Distinct || s.CalcFoundRows ||
		len(s.Order)+len(s.Having)+len(s.Windows) > 0 {
		return
	}
	if q.Union != nil {
		q.Limit = cmp.Or(q.Limit, s.Limit)
	} else {
		q.Selects[0].Limit = cmp.Or(q.Selects[0].Limit, s.Limit)
	}
}

// dropUnusedColumns makes a derived table's query select NULL in place of the table columns that nothing reads.
func (t *Table) dropUnusedColumns() {
	s := t.Derived.Selects[0]
	if t.Derived.Union != nil || s.Distinct || s.Rollup {
		return
	}
	var dropped []*eval.Column
	keys := slices.Concat(s.Group, s.Order)
	for i, item := range s.Items {
		if c, ok := item.Expr.(*eval.Column); ok && !t.Used[i] && !slices.ContainsFunc(keys, func(k SortKey) bool { return k.Item == i }) {
			s.Items[i].Expr, dropped = eval.Null(), append(dropped, c)
		}
	}
	if dropped == nil {
		return
	}
	read, known := s.columnsRead()
	for _, c := range dropped {
		if from := s.tableByNumber(c.Row); known && from != nil && from.Lock == disk.LockNone && !read[[2]int{c.Row, c.Column}] {
			from.Used[c.Column], from.scansRows = false, true // a covering index would change the order of the rows
		}
	}
}

// columnsRead returns the tables and columns in a SELECT's expressions. They are not known if other queries or a
// FULLTEXT search may read its tables.
func (s *Select) columnsRead() (read map[[2]int]bool, known bool) {
	read, known = map[[2]int]bool{}, !slices.ContainsFunc(s.Tables, func(t *Table) bool { return t.Refill != RefillNever })
	note := func(e eval.Expression) bool {
		switch e := e.(type) {
		case *eval.Column:
			read[[2]int{e.Row, e.Column}] = true
		case *expressions.SubqueryExpr, *expressions.Match:
			known = false
		}
		return known
	}
	s.anyExpression(func(e eval.Expression) bool {
		eval.Walk(e, note)
		return !known
	})
	return read, known
}
