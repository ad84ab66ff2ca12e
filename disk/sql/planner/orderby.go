package planner

import (
	"math"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
)

// skewShare is the fraction of non-matching rows that a scan under LIMIT is assumed to read before its first match.
// Matching rows are rarely spread evenly.
const skewShare = 0.005

// queueShareMax limits the share of a job queue that a LIMIT is assumed to need. A short queue may grow while its plan is cached,
// and a sort would lock all of it.
const queueShareMax = 0.9

// An orderSearch looks for a first table that lets the join avoid a sort, avoid hashing its groups, or stop after that
// table's first rows.
type orderSearch struct {
	*joinSearch
	sel        *Select
	keys       []SortKey // the order that is useful, without the keys that are constant
	anyOrder   bool      // any row order satisfies the query
	sorts      bool      // rows in the order of `keys` need no further sort
	top        float64   // rows or groups that LIMIT needs; 0: all
	total      float64   // joined rows of one run; 0: not computed yet
	unlimited  *joinPlan // the best plan for all rows in any order
	chosen     *joinPlan
	chosenCost float64
	ordered    bool // the chosen plan returns rows in the order of `keys`
}

// planOrder replaces the SELECT's join plan if another is cheaper once GROUP BY, DISTINCT, ORDER BY and LIMIT are taken
// into account.
func (s *Select) planOrder(search *joinSearch) {
	if s.Grouped && len(s.Group) == 0 && (s.planExtremes(search) || s.looseColumns() == nil) || search.uncertain {
		return
	}
	o := &orderSearch{joinSearch: search, sel: s, unlimited: s.join, chosen: s.join}
	if o.top = s.limitRows(); s.Rollup || s.Grouped && len(s.Group) == 0 {
		o.top = 0
	}
	wanted, usable := o.wantedOrder()
	o.keys = slices.DeleteFunc(slices.Clone(wanted), func(k SortKey) bool { return search.isFixed(k.Expr) })
	o.anyOrder = usable && len(o.keys) == 0
	o.ordered = o.anyOrder
	search.mayBlock = false
	if pinned := o.pinnedTable(); pinned != nil {
		o.chosen, o.chosenCost = nil, math.Inf(1)
		o.tryFirst(pinned, usable)
	} else if len(o.keys) > 0 || o.top > 0 || s.Distinct || s.Grouped {
		o.chosenCost = s.join.cost + o.runs*o.orderingCost()
		const firstTablesMax = 8
		for _, e := range search.candidates[:min(len(search.candidates), firstTablesMax)] {
			if e.table != nil && search.dependenciesMet(e, search.fixed) {
				o.tryFirst(e, usable)
			}
			if search.straight {
				break
			}
		}
	}
	s.join = o.chosen
	s.fixedGroupKeys = o.anyOrder && len(s.Group) > 0
	s.StreamsGroups = o.ordered && len(s.Group) > 0
	s.OrderedByIndex = o.ordered && o.sorts && len(s.Order) > 0
	s.join.stopsEarly = o.top > 0 && o.ordered && o.sorts
}

// wantedOrder returns the order in which rows are best read. The result `usable` is false if no order helps.
func (o *orderSearch) wantedOrder() (keys []SortKey, usable bool) {
	s := o.sel
	if len(s.Group) == 0 {
		o.sorts = true
		return s.Order, !s.Grouped || len(s.Order) == 0
	}
	keys = slices.Clone(s.Group)
	if o.sorts = s.orderIsGroupPrefix(); o.sorts && len(s.Order) > 0 {
		for i := range keys {
			keys[i].Descending = s.Order[min(i, len(s.Order)-1)].Descending
		}
	}
	return keys, !s.Rollup
}

// isFixed reports whether a value is the same in all rows of one run of the join.
func (s *joinSearch) isFixed(e eval.Expression) bool {
	c, ok := e.(*eval.Column)
	if !ok {
		return eval.IsConstant(e)
	}
	return s.fixed.Has(c.Row) || slices.ContainsFunc(s.predicates, func(p *predicate) bool {
		value := equatedValue(p.expr, c)
		if value == nil || p.volatile {
			return false
		}
		reads, ok := tablesRead(value)
		return ok && reads.SubsetOf(s.fixed)
	})
}

// pinnedTable returns the table that must come first because the result depends on the join order, or nil. That is
// either a sorted derived table whose order the query keeps, or the table that ORDER BY sorts before a volatile select
// list is evaluated.
func (o *orderSearch) pinnedTable() *joinElement {
	s := o.sel
	for _, e := range o.candidates {
		if e.table == nil || o.straight || len(o.candidates) == 1 || !o.dependenciesMet(e, o.fixed) {
			continue
		}
		if len(o.keys) > 0 && !s.Grouped && s.hasVolatileItems() && o.keysReadOnly(e) {
			return e
		}
		if q := e.table.Derived; q != nil && (len(q.Order) > 0 || q.Union == nil && len(q.Selects[0].Order) > 0) && (len(s.Order) == 0 || s.Grouped) {
			return e
		}
	}
	return nil
}

// keysReadOnly reports whether the sort keys depend only on one element and the const tables.
func (o *orderSearch) keysReadOnly(e *joinElement) bool {
	return !slices.ContainsFunc(o.keys, func(k SortKey) bool {
		reads, ok := tablesRead(k.Expr)
		return !ok || !reads.SubsetOf(o.fixed.Union(e.tables))
	})
}

// joinedRows returns the rows of one run of the join.
func (o *orderSearch) joinedRows() float64 {
	if o.total == 0 {
		o.total = o.unlimited.rows / o.runs
		if len(o.elements) == 1 && len(o.candidates) == 1 && o.top > 0 && o.candidates[0].table != nil && len(o.candidates[0].table.Table.Indexes) > 0 {
			o.total = min(o.total, o.candidates[0].relation.filteredRows())
		}
		o.total = max(o.total, 1)
	}
	return o.total
}

// orderingCost returns the cost of grouping or sorting rows that arrive in any order.
func (o *orderSearch) orderingCost() float64 {
	switch s := o.sel; {
	case len(o.keys) == 0:
		return 0
	case s.Grouped:
		return o.joinedRows() * (groupRowCost + compareCost)
	}
	return sortCost(o.joinedRows(), o.top)
}

// neededShare returns the part of the joined rows that LIMIT needs if they arrive in the wanted order.
func (o *orderSearch) neededShare() float64 {
	s := o.sel
	if o.top == 0 || !o.sorts {
		return 1
	}
	rows := o.joinedRows()
	if s.Grouped {
		rows = s.estimateGroups(s.Group, rows)
	} else if s.Distinct {
		rows = s.estimateGroups(s.distinctKeys(), rows)
	}
	if len(s.Having) > 0 {
		rows *= rangeSelectivity
	}
	return min(o.top/rows, 1)
}

// tryFirst estimates the cost of the plans that begin with an element.
func (o *orderSearch) tryFirst(e *joinElement, usable bool) {
	s, r := o.sel, e.relation
	plain := o.costStep(e, o.fixed)
	if len(o.elements) == 1 && o.top > 0 {
		plain.fanout = min(plain.fanout, o.joinedRows())
	}
	switch {
	case o.anyOrder && o.top > 0 && plain.method == nestedLoop && (len(o.candidates) > 1 || !plain.access.Restricted()):
		o.tryPath(plain, plain.access, true, true)
		for i := range r.accessPaths(o.fixed)[1:] {
			o.tryPath(plain, &r.accessPaths(o.fixed)[1+i], true, true)
		}
	case o.chosen == nil || len(o.candidates) > 1 && len(o.keys) > 0 && !s.Grouped && !s.Distinct && o.keysReadOnly(e):
		sorted := plain
		if len(o.keys) > 0 && !s.Grouped && o.keysReadOnly(e) {
			sorted.cost += o.runs * sortCost(plain.fanout, 0)
			sorted.fanout = max(plain.fanout*o.neededShare(), 1)
		}
		o.consider(&sorted, o.anyOrder, 0)
	}
	if o.chosen == nil {
		o.consider(&plain, o.anyOrder, 0)
	}
	if !r.isStored() || r.isVirtual() {
		return
	}
	columns, descending := o.keyColumns(e)
	for i := range r.Table.Table.Indexes {
		a, ok := o.indexOrderPath(r, i, plain.access)
		if !ok {
			continue
		}
		inOrder := usable && (len(o.keys) == 0 || columns != nil && o.providesOrder(r.Table, &a, columns, descending))
		a.Reverse = inOrder && descending
		if a.Turns = o.mixedOrderTurns(r.Table, &a, plain.access); a.Turns != nil {
			inOrder, a.Reverse = true, o.keys[0].Descending
		}
		if loose := s.looseScan(r, &a); loose != nil {
			o.tryLoose(plain, &a, loose, inOrder)
		}
		if inOrder && len(o.keys) > 0 {
			if a.Index != plain.access.Index && len(r.predicates) > 0 {
				r.planner.dependOnValues()
			}
			o.tryPath(plain, &a, true, a.Restricted() || r.rowCost(i) <= r.rowCost(-1) || r.forcesIndex())
		}
	}
}

// indexOrderPath returns the path that reads a table in the order of an index, with the ranges that the conditions
// allow there.
func (o *orderSearch) indexOrderPath(r *relation, index int, cheapest *AccessPath) (a AccessPath, ok bool) {
	x, purpose := &r.Table.Table.Indexes[index], "order by"
	if o.sel.Grouped {
		purpose = "group by"
	}
	if !x.Ordered() || r.isHashIndex(x) || !r.hintsAllow(x, purpose) {
		return a, false
	}
	paths := r.accessPaths(o.fixed)
	if at := slices.IndexFunc(paths[1:], func(a AccessPath) bool { return a.Index == index }); at >= 0 {
		return paths[1+at], true
	}
	const narrowShare = 0.15 // MySQL's InnoDB would use a range this narrow to change rows, and another index could lock more rows
	if o.sel.modifies && cheapest.Restricted() && cheapest.Rows < narrowShare*r.estimatedRows() {
		return a, false
	}
	a = AccessPath{Index: index, Rows: r.scannedRows()}
	a.cost = r.seekCost(&a) + a.Rows*r.rowCost(index)
	return a, true
}

// tryPath estimates the cost of the plan that begins with a path. Unless mayReadAll is set, the plan qualifies only if
// a LIMIT ends it early.
func (o *orderSearch) tryPath(step joinStep, a *AccessPath, ordered, mayReadAll bool) {
	share := o.neededShare()
	if step.table.Wait != disk.WaitForLock && o.top > 0 && o.sorts {
		share = min(share, queueShareMax)
	}
	if share == 1 && !mayReadAll {
		return
	}
	perRow := min(step.table.rowCost(a.Index), a.cost/max(a.Rows, 1))
	read := min(a.Rows, max(a.Rows*share, 1)+skewShare*max(a.Rows-step.fanout, 0))
	if step.table.Wait != disk.WaitForLock && share < 1 {
		read = min(read, a.Rows*queueShareMax)
	}
	if a.IndexMerge != nil && len(o.keys) > 0 {
		read = a.Rows
	}
	filter := max(step.cost/o.runs-step.access.cost, 0) * share // the cost of the step's subqueries
	step.method, step.access = nestedLoop, a
	step.fanout, step.cost = max(min(step.fanout, a.Rows)*share, 1), o.runs*(a.cost-(a.Rows-read)*perRow+filter)
	o.consider(&step, ordered, 0)
}

// tryLoose estimates the cost of a loose index scan.
func (o *orderSearch) tryLoose(step joinStep, a *AccessPath, loose *LooseScan, ordered bool) {
	r, extra := step.relation, 0.0
	groups := max(a.Rows/r.rowsPerKey(a.Index, loose.Parts), 1)
	perGroup := 2*seekCost + min(a.Rows/groups, a.Rows/r.filteredRows())*indexRowCost
	if loose.First && loose.Last {
		perGroup *= 2
	}
	if !ordered {
		extra = sortCost(groups, 0)
	} else if o.top > 0 && o.sorts {
		groups = min(groups, o.top)
	}
	if groups*perGroup < a.cost {
		path := *a
		step.method, step.access, step.loose, step.fanout, step.cost = nestedLoop, &path, loose, groups, o.runs*groups*perGroup
		o.consider(&step, ordered, o.runs*extra)
	}
}

// The method `consider` completes the plan that begins with a step, and keeps it if it is the cheapest so far.
func (o *orderSearch) consider(first *joinStep, ordered bool, extra float64) {
	if first.cost+extra > o.chosenCost {
		return
	}
	if plan := o.run(first); plan.cost+extra < o.chosenCost || o.chosen == nil {
		o.chosen, o.chosenCost, o.ordered = plan, plan.cost+extra, ordered
	}
}

// keyColumns maps each sort key to a column of e: the key itself, or a column that equals it. It returns nil if a key
// has no such column, or if the keys' directions differ.
func (o *orderSearch) keyColumns(e *joinElement) (columns []int, descending bool) {
	for i, k := range o.keys {
		c, ok := k.Expr.(*eval.Column)
		if !ok || i > 0 && k.Descending != descending {
			return nil, false
		}
		for _, p := range o.predicates {
			if x, y := equalColumns(p.expr); x != nil && c.Row != e.table.Number && sameColumn(x, c) && y.Row == e.table.Number {
				c = y
			} else if x != nil && c.Row != e.table.Number && sameColumn(y, c) && x.Row == e.table.Number {
				c = x
			}
		}
		if c.Row != e.table.Number {
			return nil, false
		}
		columns, descending = append(columns, c.Column), k.Descending
	}
	return columns, descending
}

// providesOrder reports whether a path returns rows ordered by the given columns.
func (s *joinSearch) providesOrder(t *Table, a *AccessPath, columns []int, descending bool) bool {
	return (!descending || t.canScanReverse()) && t.indexProvidesOrder(a.Index, len(a.Equal), columns)
}

// indexProvidesOrder reports whether an index orders rows by the given columns, given that its first `constant` parts
// are constant.
func (t *Table) indexProvidesOrder(index, constant int, columns []int) bool {
	parts, unique := t.extendedParts(&t.Table.Indexes[index])
	next := constant
	for _, c := range columns {
		switch {
		case hasWholeColumn(parts[:next], c):
		case next == len(parts):
			return unique
		case hasWholeColumn(parts[next:next+1], c):
			next++
		default:
			return false
		}
	}
	return true
}

// canSortDrivingTable reports whether ORDER BY depends only on the driving table, which is then sorted before
// anything else is evaluated. Common queries that assign user variables rely on that.
func (s *Select) canSortDrivingTable() bool {
	if s.join == nil || len(s.Order) == 0 || s.OrderedByIndex || s.Grouped || s.Distinct || s.Windows != nil {
		return false
	}
	at := s.join.drivingStep()
	t := s.join.steps[at].table
	if t == nil || at < len(s.join.steps)-1 && t.isConst() || s.sortsAfterJoin(s.Order) {
		return false
	}
	later := s.nest.tables()
	for _, step := range s.join.steps[:at+1] {
		later = later.Without(step.tables)
	}
	return !slices.ContainsFunc(s.Order, func(k SortKey) bool { reads, _ := tablesRead(k.Expr); return reads.Intersects(later) })
}

// distinctKeys returns the select items that DISTINCT compares.
func (s *Select) distinctKeys() (keys []SortKey) {
	for i := range s.Items {
		if !eval.IsConstant(s.Items[i].Expr) {
			keys = append(keys, SortKey{Expr: s.Items[i].Expr})
		}
	}
	return keys
}

// estimateGroups estimates the number of distinct values of `keys` in a given number of rows.
func (s *Select) estimateGroups(keys []SortKey, rows float64) float64 {
	if len(keys) == 0 || len(s.Tables) == 0 {
		return 1
	}
	p, groups := s.Tables[0].planner, 1.0
	if !s.nested && !p.Analyze && s.Limit == nil { // no decision depends on the estimate
		return rows
	}
	for _, k := range keys {
		if c, ok := k.Expr.(*eval.Column); ok {
			groups *= p.byNumber[c.Row].distinctValues(c.Column)
		} else {
			groups *= math.Sqrt(rows)
		}
	}
	return max(min(groups, rows), 1)
}

// selectsColumns reports whether the select list reads columns outside aggregates. Their values come from the
// table's first row.
func (s *Select) selectsColumns() bool {
	return slices.ContainsFunc(s.Items, func(i Item) bool {
		reads, _ := tablesRead(i.Expr)
		return !reads.Empty()
	})
}
