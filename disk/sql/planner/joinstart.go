package planner

import (
	"cmp"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// In a multi-table UPDATE, MySQL writes the first table of its join while the join runs, and the others afterwards.
// Assignments and triggers can tell the difference. Panda derives the first table from the statement and the keys, and not
// from its own plan, so that statistics cannot change what a statement writes. UpdatedDuringJoin then decides whether
// that table can be written first.

// A keyLookup says how the constants of a statement's conditions find the rows of a table.
type keyLookup uint8

const (
	noLookup     keyLookup = iota
	listLookup             // by an IN list for the first column of an index; see rankStart
	prefixLookup           // by the first column of an index
	uniqueLookup           // by a whole unique key
)

// A joinStart is a table that depends on no other one, so that a join can begin with it.
type joinStart struct {
	table   *Table
	lookup  keyLookup
	key     *disk.Index // of a lookup
	rank    int         // orders starts with the same kind of lookup, the highest first
	inOrder bool        // later assignments may see its new values even without a lookup
}

// listsRows reports whether each value of the start's IN list finds at most one row.
func (s *joinStart) listsRows() bool {
	return s.lookup == listLookup && s.key.Unique && len(s.key.Parts) == 1
}

// planJoinStarts sorts the candidate first tables of the join by their kind of lookup, their rank, and then their position
// in the statement.
func (c *ModifyPlan) planJoinStarts(p personality.Personality) {
	n := c.Select.nest
	c.scansInOrder, c.rightFirst = p.UpdatesScannedTableInOrder(), p.UpdatesRightTableFirst()
	n.simplifyOuterJoins()
	equal, null := n.fixedColumns()
	if c.scansInOrder {
		c.constTables = n.constTables()
	}
	for _, e := range n.elements {
		if e.table != nil && e.dependsOn.Empty() {
			start := e.table.bestLookup(equal, null)
			if c.scansInOrder && start.lookup == noLookup {
				start = c.rankStart(e.table)
			}
			c.starts = append(c.starts, start)
		}
	}
	slices.SortFunc(c.starts, func(a, b joinStart) int {
		return cmp.Or(cmp.Compare(b.lookup, a.lookup), cmp.Compare(b.rank, a.rank), cmp.Compare(a.table.Number, b.table.Number))
	})
	if len(c.starts) == 0 || !c.passesValuesOn(c.starts[0].table) {
		return
	}
	switch start := &c.starts[0]; {
	case start.lookup == uniqueLookup, start.lookup == noLookup && !start.inOrder:
		return
	case len(c.starts) > 1 && (start.lookup == noLookup || start.lookup == listLookup && !start.listsRows()):
		*start = joinStart{table: start.table} // imposing this order could scan and lock a large table for a few rows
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

// rankStart estimates how likely MySQL 8 begins the join with a table whose keys are not equated with constants. If
// nothing else decides, an updated table ranks higher, so that its assignments work as in a single-table UPDATE.
func (c *ModifyPlan) rankStart(t *Table) joinStart {
	const (
		updated = 1 << iota
		filtered
		ranged  // a condition restricts an index
		scanned // no index finds its rows from those of another table
	)
	start, joinable := joinStart{table: t, inOrder: true}, t.Derived != nil && t.Derived.hasFrom()
	for _, condition := range c.Select.nest.conditions {
		if !readsOnly(condition.expr, t) {
			x, y := equatedOperands(condition.expr)
			joinable = joinable || t.indexStartingWith(x) != nil || t.indexStartingWith(y) != nil
			continue
		}
		start.rank |= filtered
		if column := testedColumn(condition.expr); column != nil && t.indexStartingWith(column) != nil {
			start.rank |= ranged
		}
		if in, ok := condition.expr.(*expressions.In); ok && !in.Not && !start.listsRows() {
			if key := t.indexStartingWith(in.X); key != nil && allKeyValues(in.X.(*eval.Column), in.List) {
				start.lookup, start.key = listLookup, key
			}
		}
	}
	if !joinable {
		start.rank |= scanned
	}
	if c.selective.Has(t.Number) {
		start.rank |= filtered
	}
	if c.updates(t) {
		start.rank |= updated
	}
	return start
}

// classifyDerived finds the derived tables whose own text limits them to one row, and those that have a filter or a
// LIMIT. It must run before the statement's conditions are pushed into them.
func (c *ModifyPlan) classifyDerived() {
	isFilter := func(c conjunct) bool {
		reads, _ := tablesRead(c.expr)
		return reads.Count() == 1
	}
	for _, t := range c.Select.Tables {
		if s := t.soleSelect(); s != nil && s.isWrittenForOneRow() {
			c.singleRows.Add(t.Number)
		} else if s != nil && (s.Limit != nil || slices.ContainsFunc(s.nest.conditions, isFilter)) {
			c.selective.Add(t.Number)
		}
	}
}

// soleSelect returns the SELECT of a derived table that has only one, or nil.
func (t *Table) soleSelect() *Select {
	if t.Derived == nil || len(t.Derived.Selects) != 1 {
		return nil
	}
	return t.Derived.Selects[0]
}

// isWrittenForOneRow reports whether LIMIT 1, fixed group keys or unique lookups allow at most one row.
func (s *Select) isWrittenForOneRow() bool {
	if s.Limit != nil {
		if count, ok := s.Limit.Count.(*eval.Literal); ok && count.Value.Uint() == 1 {
			return true
		}
	}
	equal, null := s.nest.fixedColumns()
	varies := func(key SortKey) bool {
		column, ok := key.Expr.(*eval.Column)
		return !ok || !containsColumn(equal, column)
	}
	hasMany := func(t *Table) bool {
		if inner := t.soleSelect(); inner != nil {
			return !inner.isWrittenForOneRow()
		}
		return !t.isStored() || t.isVirtual() || t.exactRows() != 1 && t.bestLookup(equal, null).lookup != uniqueLookup
	}
	return !s.Rollup && (s.Grouped && !slices.ContainsFunc(s.Group, varies) || !slices.ContainsFunc(s.Tables, hasMany))
}

// hasFrom reports whether a query reads tables, and does not just list rows.
func (q *Query) hasFrom() bool {
	return slices.ContainsFunc(q.Selects, func(s *Select) bool { return len(s.Tables) > 0 })
}

// readsOnly reports whether an expression reads t and no other table.
func readsOnly(e eval.Expression, t *Table) bool {
	reads, _ := tablesRead(e)
	return reads == tableSetOf(t.Number)
}

// indexStartingWith returns a searchable index of t whose first column is e, or nil.
func (t *Table) indexStartingWith(e eval.Expression) *disk.Index {
	if column, ok := e.(*eval.Column); ok && column.Row == t.Number {
		for i := range t.Table.Indexes {
			if x := &t.Table.Indexes[i]; t.canSearch(x) && x.Parts[0].Column == column.Column {
				return x
			}
		}
	}
	return nil
}

func allKeyValues(column *eval.Column, list []eval.Expression) bool {
	return !slices.ContainsFunc(list, func(value eval.Expression) bool { return !isKeyValue(column, value, nil) })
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

// constTables returns the tables whose unique key is equated with constants, or with values from other such tables.
func (n *joinNest) constTables() (found TableSet) {
	for before := -1; before < found.Count(); {
		before = found.Count()
		for _, e := range n.elements {
			t, conditions := e.table, n.conditions
			if inner := e.outerJoined; inner != nil && len(inner.elements) == 1 {
				t, conditions = inner.elements[0].table, inner.conditions
			}
			if t != nil && !found.Has(t.Number) && t.bestLookup(columnsEquatedWith(found, conditions), nil).lookup == uniqueLookup {
				found.Add(t.Number)
			}
		}
	}
	return found
}

// columnsEquatedWith returns the columns that the conditions equate with a value that reads only some tables.
func columnsEquatedWith(tables TableSet, conditions []conjunct) (columns []*eval.Column) {
	add := func(x, value eval.Expression) {
		if column, ok := x.(*eval.Column); ok {
			if reads, determined := tablesRead(value); determined && reads.SubsetOf(tables) {
				columns = append(columns, column)
			}
		}
	}
	for _, c := range conditions {
		x, y := equatedOperands(c.expr)
		add(x, y)
		add(y, x)
	}
	return columns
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
			return joinStart{table: t, lookup: uniqueLookup, key: x}
		case best.lookup == noLookup && !(lacks(equal)(x.Parts[0]) && lacks(null)(x.Parts[0])):
			best = joinStart{table: t, lookup: prefixLookup, key: x}
		}
	}
	return best
}
