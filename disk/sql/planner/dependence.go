package planner

import (
	"maps"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/functions"
	"github.com/pandabeardb/panda/disk/sql/window"
)

// A dependence is the set of values of a SELECT that are functionally dependent on some given values: rows that agree
// in the given values also agree in these.
type dependence struct {
	sel      *Select
	nest     *joinNest // see withSemiJoins; set by complete
	own      TableSet
	rows     TableSet                 // tables whose whole row is determined
	columns  map[[2]int]bool          // by table and column
	notNull  map[[2]int]bool          // determined columns that are NULL only where an outer join has found no row
	computed map[eval.Expression]bool // items, and columns of merged views
	// anchored are the tables for which it is determined whether an outer join has found a row.
	anchored TableSet
	// nullable is set if the SELECT's row may be replaced by NULLs, so that not even its constants are determined.
	nullable bool
	size     int // grows with each addition
	derived  map[*Table]*dependence
}

func newDependence(sel *Select) *dependence {
	return &dependence{sel: sel, own: sel.nest.tables(), columns: map[[2]int]bool{}, notNull: map[[2]int]bool{},
		computed: map[eval.Expression]bool{}, derived: map[*Table]*dependence{}}
}

func (d *dependence) has(table, column int) bool {
	return !d.own.Has(table) || d.rows.Has(table) || d.columns[[2]int{table, column}]
}

func (d *dependence) addColumn(table, column int) {
	if !d.has(table, column) {
		d.columns[[2]int{table, column}] = true
		d.size++
	}
}

func (d *dependence) addTable(set *TableSet, table int) {
	if !set.Has(table) {
		set.Add(table)
		d.size++
	}
}

func (d *dependence) add(e eval.Expression) {
	if widened, ok := e.(*widenedColumn); ok {
		e = widened.stored
	}
	if c, ok := e.(*eval.Column); ok {
		d.addColumn(c.Row, c.Column)
	} else if !d.computed[e] {
		d.computed[e] = true
		d.size++
	}
}

// missing returns the first column of an expression that is not determined, or nil. It skips the arguments of the
// SELECT's aggregates and of ANY_VALUE, and the keys of its windows.
func (d *dependence) missing(e eval.Expression) (found *eval.Column) {
	var inSubquery int
	var visit func(e eval.Expression) bool
	search := func(e eval.Expression) bool {
		eval.Walk(e, visit)
		return found != nil
	}
	visit = func(e eval.Expression) bool {
		if found != nil || d.computed[e] || isAnyValue(e) {
			return false
		}
		switch e := e.(type) {
		case *eval.Column:
			if !d.has(e.Row, e.Column) {
				found = e
			}
		case *window.Function:
			return !slices.ContainsFunc(e.Args, search) && inSubquery > 0
		case *expressions.SubqueryExpr:
			inSubquery++
			planOf(e.Subquery).anyReaderOf(d.own, search)
			inSubquery--
		}
		return true
	}
	search(e)
	return found
}

func isAnyValue(e eval.Expression) bool {
	c, ok := e.(*functions.Call)
	return ok && c.Name() == "any_value"
}

// anyReaderOf applies a test to the expressions of a query and its derived tables, if they read one of the given
// outer tables. q may be nil.
func (q *Query) anyReaderOf(outer TableSet, test func(eval.Expression) bool) bool {
	return q != nil && q.OuterTables.Intersects(outer) && slices.ContainsFunc(q.Selects, func(s *Select) bool {
		return s.anyExpression(test) || slices.ContainsFunc(s.Tables, func(t *Table) bool { return t.Derived.anyReaderOf(outer, test) })
	})
}

// determines reports whether a value is in the set, or is computed from such values and nothing else.
func (d *dependence) determines(e eval.Expression) bool {
	_, repeatable := tablesRead(e)
	return d.computed[e] || repeatable && d.missing(e) == nil
}

// complete adds everything that follows from keys, equalities and the queries of derived tables.
func (d *dependence) complete() {
	if d.nest == nil {
		d.nest = d.sel.nest.withSemiJoins()
	}
	defer func(own TableSet) { d.own = own }(d.own)
	d.own = d.own.Union(d.nest.tables())
	for before := -1; before != d.size; {
		before = d.size
		d.followNest(d.nest, d.nullable, false)
	}
}

// withSemiJoins returns a copy of a nest that also joins the tables of its IN and EXISTS conditions.
func (n *joinNest) withSemiJoins() *joinNest {
	joined := &joinNest{elements: slices.Clone(n.elements), conditions: slices.Clone(n.conditions)}
	for i := 0; i < len(joined.conditions); i++ {
		e, ok := joined.conditions[i].expr.(*expressions.SubqueryExpr)
		if !ok {
			continue
		}
		q := planOf(e.Subquery)
		left, required := e.RequiresRow()
		if !required || q == nil || q.Union != nil || q.Selects[0].Grouped {
			continue
		}
		inner := q.Selects[0]
		joined.elements, joined.conditions = append(joined.elements, inner.nest.elements...), append(joined.conditions, inner.nest.conditions...)
		for column, x := range left {
			joined.conditions = append(joined.conditions, conjunct{expr: &expressions.Comparison{Op: ast.OpEqual, X: x, Y: inner.Items[column].Expr}})
		}
	}
	return joined
}

// followNest applies the conditions and tables of a nest. The parameter `nullable` is set if an enclosing outer join
// can replace the rows on both sides of this nest's join by NULLs.
func (d *dependence) followNest(n *joinNest, nullable, outerJoined bool) {
	tables := n.tables()
	anchored := !nullable && !outerJoined || tables.Intersects(d.anchored) && !n.hasOuterJoined() || outerJoined && d.determinesMatch(n, nullable)
	for _, c := range n.conditions {
		for _, part := range expressions.SplitRowEquality(c.expr) {
			if equal, ok := part.(*expressions.Comparison); ok && equal.Op == ast.OpEqual {
				d.followEquality(equal.X, equal.Y, tables, anchored)
				d.followEquality(equal.Y, equal.X, tables, anchored)
			}
		}
	}
	for _, e := range n.elements {
		if e.table == nil {
			d.followNest(e.outerJoined, nullable || outerJoined, true)
			continue
		}
		if d.followKeys(e.table); e.table.Derived != nil {
			d.followDerived(e.table, !nullable && !outerJoined)
		} else {
			d.followGenerated(e.table)
		}
	}
}

func (n *joinNest) hasOuterJoined() bool {
	return slices.ContainsFunc(n.elements, func(e joinElement) bool { return e.table == nil })
}

// determinesMatch reports whether it is determined if the inner side of an outer join has a matching row.
func (d *dependence) determinesMatch(n *joinNest, nullable bool) bool {
	outside := *d
	outside.own = d.own.Without(n.tables())
	var rejected TableSet
	for _, c := range n.conditions {
		if !outside.determines(c.expr) {
			return false
		}
		rejected = rejected.Union(nullRejectedTables(c.expr))
	}
	return !nullable || rejected.Intersects(outside.own)
}

// followEquality applies source = target, a condition of a nest with the given tables. Unless the nest is anchored, its
// rows may be NULL instead, and so the source must become NULL with them.
func (d *dependence) followEquality(source, target eval.Expression, tables TableSet, anchored bool) {
	target = eval.WithoutCharsetConversion(target)
	reads, _ := tablesRead(target)
	if !reads.SubsetOf(tables) || !d.determines(source) || !anchored && !nullPropagatingTables(source).Intersects(tables) {
		return
	}
	d.add(target)
}

// followKeys adds a table's row if a unique key without NULLs is determined.
func (d *dependence) followKeys(t *Table) {
	for i := range t.Table.Columns {
		if at := [2]int{t.Number, i}; d.has(t.Number, i) && (d.notNull[at] || !t.Table.Columns[i].Nullable() || d.nest.rejectsNull(t.Number, i)) {
			d.notNull[at] = true
			d.addTable(&d.anchored, t.Number)
		}
	}
	for i := range t.Table.Indexes {
		if x := &t.Table.Indexes[i]; x.Unique && !slices.ContainsFunc(x.Parts, func(p disk.KeyPart) bool {
			return !d.notNull[[2]int{t.Number, p.Column}]
		}) {
			d.addTable(&d.rows, t.Number)
		}
	}
}

// followGenerated adds the generated columns whose base columns are determined.
func (d *dependence) followGenerated(t *Table) {
	for i := range t.Table.Columns {
		c := &t.Table.Columns[i]
		if !c.IsGenerated() || d.has(t.Number, i) {
			continue
		}
		tree, err := t.Source.Expressions.Get(c.Expression, t.planner.Session.Personality)
		if err != nil || ast.Find(tree, func(base *ast.Column) bool { return !d.has(t.Number, t.Table.Column(base.Name)) }) {
			continue
		}
		if !t.MaybeNull && !d.nullable || d.anchored.Has(t.Number) || t.propagatesNull(tree) {
			d.addColumn(t.Number, i)
		}
	}
}

// propagatesNull reports whether an expression over a table is NULL if all its columns are.
func (t *Table) propagatesNull(tree ast.Expr) bool {
	unchecked := *t // the statement does not read these columns
	unchecked.checker, unchecked.Used = nil, make([]bool, len(t.Used))
	e, err := expressions.Compile(tree, &scope{planner: t.planner, clause: clauseFields, tables: []*Table{&unchecked}})
	return err == nil && nullPropagatingTables(e).Has(t.Number)
}

// followDerived adds the columns of a derived table that depend on its determined columns.
func (d *dependence) followDerived(t *Table, alwaysPresent bool) {
	sel := t.Derived.Selects[0]
	if t.Derived.Union != nil || sel.Rollup || d.rows.Has(t.Number) {
		return
	}
	inner := d.derived[t]
	if inner == nil {
		sel.nest.simplifyOuterJoins()
		inner = newDependence(sel)
		d.derived[t] = inner
	}
	inner.nullable = !alwaysPresent && !d.anchored.Has(t.Number)
	inner.own = inner.own.Union(t.Derived.OuterTables.Intersection(d.own)) // a LATERAL table reads the tables before it
	inner.rows = inner.rows.Union(d.rows)
	maps.Copy(inner.columns, d.columns)
	for i, item := range sel.Items {
		if d.has(t.Number, i) {
			inner.add(item.Expr)
		}
		if c, ok := item.Expr.(*eval.Column); ok && d.notNull[[2]int{t.Number, i}] {
			inner.notNull[[2]int{c.Row, c.Column}] = true
		}
	}
	inner.complete()
	oneGroup := sel.Grouped && !inner.nullable && !slices.ContainsFunc(sel.Group, func(k SortKey) bool { return !inner.determinesKey(k.Expr) }) &&
		!t.Derived.anyReaderOf(d.own, func(e eval.Expression) bool { return d.missing(e) != nil })
	for i, item := range sel.Items {
		if oneGroup || inner.determines(item.Expr) && !(inner.nullable && nullPropagatingTables(item.Expr).Empty()) {
			d.addColumn(t.Number, i)
		}
	}
}

// determinesKey is like determines, but also finds a GROUP BY key that repeats the text of a select item.
func (d *dependence) determinesKey(key eval.Expression) bool {
	return d.determines(key) || slices.ContainsFunc(d.sel.Items, func(i Item) bool { return d.computed[i.Expr] && eval.MatchesGroupKey(i.Expr, key) })
}
