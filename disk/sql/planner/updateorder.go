package planner

import (
	"cmp"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// In a multi-table UPDATE, MySQL writes the first table of its join while the join runs, and the others afterwards.
// Assignments and triggers can tell the difference. Panda derives the first table from the statement and the keys, and not
// from its own plan, so that statistics cannot change what a statement writes.

// A keyLookup says how the constants of a statement's conditions find the rows of a table.
type keyLookup uint8

const (
	noLookup     keyLookup = iota
	prefixLookup           // by the first column of an index
	uniqueLookup           // by a whole unique key
)

// A joinStart is a table that depends on no other one, so that a join can begin with it.
type joinStart struct {
	table  *Table
	lookup keyLookup
	key    *disk.Index // of a lookup
}

// planJoinStarts sorts the candidate first tables of the join by their kind of lookup, and then by their position in the
// statement.
func (c *ModifyPlan) planJoinStarts() {
	n := c.Select.nest
	n.simplifyOuterJoins()
	equal, null := n.fixedColumns()
	for _, e := range n.elements {
		if e.table != nil && e.dependsOn.Empty() {
			c.starts = append(c.starts, e.table.bestLookup(equal, null))
		}
	}
	slices.SortFunc(c.starts, func(a, b joinStart) int {
		return cmp.Or(cmp.Compare(b.lookup, a.lookup), cmp.Compare(a.table.Number, b.table.Number))
	})
	if len(c.starts) == 0 || c.starts[0].lookup != prefixLookup || !c.passesValuesOn(c.starts[0].table) {
		return
	}
	first := c.starts[0].table // all joined rows that come from one row of the first table must be adjacent
	for i := range n.elements {
		if e := &n.elements[i]; e.table != first {
			e.dependsOn.Add(first.Number)
		}
	}
	c.Select.keepsOuterOrder = true
}

// passesValuesOn reports whether the statement updates a table, and also reads that table in an assignment to another
// table.
func (c *ModifyPlan) passesValuesOn(t *Table) bool {
	return c.updates(t) && slices.ContainsFunc(c.Assignments, func(a Assignment) bool {
		if a.Table == t || a.Value == nil {
			return false
		}
		reads, _ := tablesRead(a.Value)
		return reads.Has(t.Number)
	})
}

func (c *ModifyPlan) updates(t *Table) bool {
	return slices.ContainsFunc(c.Assignments, func(a Assignment) bool { return a.Table == t })
}

// fixedColumns returns the columns that the conditions equate with a constant, directly or through other columns, and
// those that must be NULL.
func (n *joinNest) fixedColumns() (equal, null []*eval.Column) {
	const conditionsMax = 256 // the search is cubic
	for before := -1; before < len(equal); {
		before = len(equal)
		for _, c := range n.conditions[:min(len(n.conditions), conditionsMax)] {
			x, y := equatedOperands(c.expr)
			equal = appendFixed(appendFixed(equal, x, y), y, x)
		}
	}
	for _, c := range n.conditions {
		if is, ok := c.expr.(*expressions.Is); ok && is.What == ast.LiteralNull && !is.Not {
			if column, ok := is.X.(*eval.Column); ok {
				null = append(null, column)
			}
		}
	}
	return equal, null
}

// appendFixed appends the columns of x that become constant if x equals y.
func appendFixed(fixed []*eval.Column, x, y eval.Expression) []*eval.Column {
	switch x := x.(type) {
	case *eval.Column:
		if !containsColumn(fixed, x) && isKeyValue(x, y, fixed) {
			return append(fixed, x)
		}
	case *eval.Row:
		if y, ok := y.(*eval.Row); ok {
			for i := range x.Items {
				fixed = appendFixed(fixed, x.Items[i], y.Items[i])
			}
		}
	}
	return fixed
}

// equatedOperands returns the two sides of =, of <=> or of IN with one value, or else nil.
func equatedOperands(e eval.Expression) (x, y eval.Expression) {
	switch e := e.(type) {
	case *expressions.Comparison:
		if e.Op == ast.OpEqual || e.Op == ast.OpNullSafeEqual {
			return e.X, e.Y
		}
	case *expressions.In:
		if len(e.List) == 1 && !e.Not {
			return e.X, e.List[0]
		}
	}
	return nil, nil
}

// isKeyValue reports whether a value is constant, given the fixed columns, and can be looked up in an index on a column.
func isKeyValue(column *eval.Column, value eval.Expression, fixed []*eval.Column) bool {
	if t := column.Type(); t.Class() == values.ClassString && !t.IsTemporal() && value.Type().Class() != values.ClassString {
		return false
	}
	if other, ok := value.(*eval.Column); ok {
		return containsColumn(fixed, other)
	}
	reads, determined := tablesRead(value)
	return determined && reads.Empty()
}

// bestLookup returns the most selective lookup that some fixed columns allow.
func (t *Table) bestLookup(equal, null []*eval.Column) joinStart {
	best := joinStart{table: t}
	lacks := func(columns []*eval.Column) func(disk.KeyPart) bool {
		return func(p disk.KeyPart) bool {
			return !slices.ContainsFunc(columns, func(c *eval.Column) bool { return c.Row == t.Number && c.Column == p.Column })
		}
	}
	for i := range t.Table.Indexes {
		switch x := &t.Table.Indexes[i]; {
		case !t.canSearch(x):
		case x.Unique && !slices.ContainsFunc(x.Parts, lacks(equal)):
			return joinStart{t, uniqueLookup, x}
		case best.lookup == noLookup && !(lacks(equal)(x.Parts[0]) && lacks(null)(x.Parts[0])):
			best = joinStart{t, prefixLookup, x}
		}
	}
	return best
}

// UpdatedDuringJoin returns the table that a multi-table UPDATE writes before the others, or nil. The result `visible`
// reports that later assignments see that table's new values.
func (c *ModifyPlan) UpdatedDuringJoin() (t *Table, visible bool) {
	if len(c.starts) == 0 {
		return nil, false
	}
	first := c.starts[0]
	if at := slices.IndexFunc(c.Select.Tables, c.isSystemTable); at >= 0 {
		first = joinStart{table: c.Select.Tables[at], lookup: uniqueLookup}
	}
	t = first.table
	switch {
	case !c.updates(t) || slices.ContainsFunc(c.Select.Tables, func(other *Table) bool { return other != t && other.Source.SharesRows(t.Source) }):
		return nil, false
	case first.lookup == uniqueLookup:
		return t, true
	case t.isClustered() && c.assignsAny(t, t.PrimaryKeyColumns()):
		return nil, false
	case first.lookup == prefixLookup && !c.assignsAny(t, indexColumns(first.key)):
		return t, true
	case first.lookup == noLookup && !c.readsAssignedColumn(t):
		return t, false
	}
	return nil, false
}

// CompareFromOrder compares two base tables by their position in FROM. Comparing their numbers would put the right
// table of a RIGHT JOIN first.
func (c *ModifyPlan) CompareFromOrder(a, b *Table) int {
	position := func(t *Table) int {
		return slices.IndexFunc(c.Select.namedTables, func(named *Table) bool { return named.baseTables().Has(t.Number) })
	}
	return cmp.Or(cmp.Compare(position(a), position(b)), cmp.Compare(a.Number, b.Number))
}

// isSystemTable reports whether a table can begin the join and is known to have one row. MySQL reads it before all others.
func (c *ModifyPlan) isSystemTable(t *Table) bool {
	return slices.ContainsFunc(c.starts, func(s joinStart) bool { return s.table == t }) && !(t.isStored() && t.isVirtual()) && t.exactRows() == 1
}

// readsAssignedColumn reports whether the value of some assignment reads a column of t that the statement also assigns.
func (c *ModifyPlan) readsAssignedColumn(t *Table) bool {
	return slices.ContainsFunc(c.Assignments, func(a Assignment) bool { return a.Table == t && c.valuesRead(t, a.Column) })
}

func (c *ModifyPlan) valuesRead(t *Table, column int) bool {
	return slices.ContainsFunc(c.Assignments, func(a Assignment) bool { return a.Value != nil && namesColumn(a.Value, t, column) })
}

// ReadsColumn reports whether a condition, ORDER BY or a value of the statement names a column outside subqueries.
func (c *ModifyPlan) ReadsColumn(t *Table, column int) bool {
	return c.valuesRead(t, column) || c.searchReads(t, column)
}

func (c *ModifyPlan) searchReads(t *Table, column int) bool {
	names := func(e eval.Expression) bool { return namesColumn(e, t, column) }
	return c.Select.nest.anyCondition(names) || slices.ContainsFunc(c.Select.Order, func(o SortKey) bool { return names(o.Expr) })
}

// IndexCoversSearch reports whether the statement searches an InnoDB table by its primary key, or one index covers all
// of the table's columns in the conditions and ORDER BY.
func (c *ModifyPlan) IndexCoversSearch(t *Table) bool {
	if a := &t.Access; a.Index >= 0 && a.Restricted() && &t.Table.Indexes[a.Index] == t.primaryKey() {
		return true
	}
	searched := *t
	searched.Used = make([]bool, len(t.Used))
	for at := range searched.Used {
		searched.Used[at] = c.searchReads(t, at)
	}
	return slices.ContainsFunc(t.Table.Indexes, func(x disk.Index) bool { return t.canSearch(&x) && searched.IsCoveringIndex(&x) })
}

func namesColumn(e eval.Expression, t *Table, column int) (found bool) {
	eval.Walk(e, func(e eval.Expression) bool {
		c, ok := e.(*eval.Column)
		found = found || ok && c.Row == t.Number && c.Column == column
		return !found
	})
	return found
}
