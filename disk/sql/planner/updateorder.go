package planner

import (
	"cmp"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
)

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
	case c.scansInOrder && c.updatesOthers(t) && c.joinsOnAssignedColumn(first):
		return nil, false
	case first.lookup == uniqueLookup:
		return t, true
	case t.isClustered() && c.assignsAny(t, t.PrimaryKeyColumns()):
		return nil, false
	case first.lookup != noLookup && c.assignsAny(t, indexColumns(first.key)):
		return nil, false
	case first.lookup == noLookup && c.scansInOrder && c.restrictsAssignedKey(t):
		return nil, false
	case first.lookup != noLookup || c.scansInOrder:
		return t, true
	case c.readsAssignedColumn(t):
		return nil, false
	}
	return t, false
}

func (c *ModifyPlan) updatesOthers(t *Table) bool {
	return slices.ContainsFunc(c.Assignments, func(a Assignment) bool { return a.Table != t })
}

// joinsOnAssignedColumn reports whether another table is joined by a column of the first one that the statement assigns.
// Lookup keys and conditions on const tables do not count, because MySQL evaluates them before the join.
func (c *ModifyPlan) joinsOnAssignedColumn(first joinStart) bool {
	return slices.ContainsFunc(c.Assignments, func(a Assignment) bool {
		if a.Table != first.table || first.key != nil && hasWholeColumn(first.key.Parts, a.Column) {
			return false
		}
		return c.Select.nest.anyCondition(func(e eval.Expression) bool {
			reads, _ := tablesRead(e)
			return namesColumn(e, a.Table, a.Column) && !reads.Without(c.constTables).SubsetOf(tableSetOf(a.Table.Number))
		})
	})
}

// restrictsAssignedKey reports whether a condition may find the rows of t through an index that the statement changes.
func (c *ModifyPlan) restrictsAssignedKey(t *Table) bool {
	return slices.ContainsFunc(t.Table.Indexes, func(x disk.Index) bool {
		return t.canSearch(&x) && c.assignsAny(t, indexColumns(&x)) && slices.ContainsFunc(c.Select.nest.conditions, func(c conjunct) bool {
			return readsOnly(c.expr, t) && namesColumn(c.expr, t, x.Parts[0].Column)
		})
	})
}

// CompareFromOrder compares two base tables by their position in FROM. Their numbers put the right table of a RIGHT JOIN
// first, as only MySQL 8 does.
func (c *ModifyPlan) CompareFromOrder(a, b *Table) int {
	if c.rightFirst {
		return cmp.Compare(a.Number, b.Number)
	}
	position := func(t *Table) int {
		return slices.IndexFunc(c.Select.namedTables, func(named *Table) bool { return named.baseTables().Has(t.Number) })
	}
	return cmp.Or(cmp.Compare(position(a), position(b)), cmp.Compare(a.Number, b.Number))
}

// isSystemTable reports whether a table can begin the join and is known to have one row. MySQL reads it before all others.
// MySQL 5.5 counts the rows of a derived table without the statement's conditions, and MySQL 8 only looks at its text.
func (c *ModifyPlan) isSystemTable(t *Table) bool {
	if t.Derived != nil && (c.scansInOrder || t.narrowed) && !c.singleRows.Has(t.Number) {
		return false
	}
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
