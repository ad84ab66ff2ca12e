package planner

import (
	"cmp"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
)

// UpdatedDuringJoin returns the table that a multi-table UPDATE writes before the others, or nil. The result `visible`
// reports that later assignments see that table's new values. The callback reports whether a trigger may assign a column.
func (c *ModifyPlan) UpdatedDuringJoin(triggerAssigns func(t *Table, column int) bool) (t *Table, visible bool) {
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
	case c.scansInOrder && c.mayMoveRows(first, triggerAssigns):
		return nil, false
	case first.lookup != noLookup || first.inOrder:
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
// MySQL overlooks the column if it is part of the first table's lookup key, is looked up in the other table's index, or
// is only compared with const tables.
func (c *ModifyPlan) joinsOnAssignedColumn(first joinStart) bool {
	return slices.ContainsFunc(c.Assignments, func(a Assignment) bool {
		if a.Table != first.table || first.key != nil && hasWholeColumn(first.key.Parts, a.Column) {
			return false
		}
		return c.Select.nest.anyCondition(func(e eval.Expression) bool {
			reads, _ := tablesRead(e)
			return namesColumn(e, a.Table, a.Column) && !reads.Without(c.constTables).SubsetOf(tableSetOf(a.Table.Number)) &&
				!c.searchesOtherIndex(e, a.Table)
		})
	})
}

// searchesOtherIndex reports whether a condition is an equality that an index of a table other than t can evaluate.
func (c *ModifyPlan) searchesOtherIndex(condition eval.Expression, t *Table) bool {
	x, y := equatedOperands(condition)
	return slices.ContainsFunc(c.Select.Tables, func(other *Table) bool {
		return other != t && (other.indexStartingWith(x) != nil || other.indexStartingWith(y) != nil)
	})
}

// mayMoveRows reports whether MySQL 8 assumes that the join could find an updated row of its first table again: because
// a trigger names the primary key, or the statement assigns a partitioning column or an index that a range may search.
func (c *ModifyPlan) mayMoveRows(first joinStart, triggerAssigns func(*Table, int) bool) bool {
	t := first.table
	return t.isClustered() && slices.ContainsFunc(t.PrimaryKeyColumns(), func(at int) bool { return triggerAssigns(t, at) }) ||
		slices.ContainsFunc(c.Assignments, func(a Assignment) bool { return a.Table == t && t.Source.Partitioner != nil && t.prunesBy(a.Column) }) ||
		first.lookup == noLookup && slices.ContainsFunc(c.Select.nest.conditions, func(condition conjunct) bool {
			column := testedColumn(condition.expr)
			if column == nil {
				return false
			}
			key := t.indexStartingWith(column)
			return key != nil && c.assignsAny(t, indexColumns(key))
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
func (c *ModifyPlan) isSystemTable(t *Table) bool {
	if !slices.ContainsFunc(c.starts, func(s joinStart) bool { return s.table == t }) {
		return false
	}
	if t.Derived != nil && c.scansInOrder { // MySQL 8 only looks at the text. Under a LIMIT, which may be a parameter, panda counts the rows.
		s := t.soleSelect()
		return c.singleRows.Has(t.Number) || s != nil && s.Limit != nil && t.exactRows() == 1
	}
	return !(t.isStored() && t.isVirtual()) && t.exactRows() == 1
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
