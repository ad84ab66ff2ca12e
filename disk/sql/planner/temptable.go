package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/planner/keyrange"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// NeedsTempTable reports whether MySQL 5.5 would pass the rows through a temporary table: for GROUP BY, for
// DISTINCT, or to sort by more than the first table. That changes the column types sent to clients and appears in
// EXPLAIN.
func (s *Select) NeedsTempTable() bool {
	if s.join == nil || s.UnknownToMySQL55() || s.allTablesConst() || s.Limit.isZero() || s.Impossible() {
		return false
	}
	switch {
	case s.Grouped && len(s.Group) == 0:
		return len(s.Order) > 0 && s.extremes == nil && s.sortsAfterJoin(s.Order)
	case s.Rollup && s.joinsNonConstTables() && (s.hasOuterJoin() || s.sortsAfterJoin(s.Group) && slices.ContainsFunc(s.Group, func(o SortKey) bool { return eval.IsConstant(o.Expr) })):
		return true // a constant key may become NULL, so it is stored
	case len(s.Group) > 0 && !(s.Rollup && s.Distinct) && !slices.ContainsFunc(s.Group, func(o SortKey) bool { return !s.Tables[0].planner.isConstValue(o.Expr) }):
		return false // one group
	case s.Rollup || slices.ContainsFunc(s.Aggregates, func(a Aggregate) bool { return expressions.BuffersRows(a.Aggregate) }):
		return len(s.Group) > 0 && (s.Distinct && (s.Rollup || !s.selectsAllGroupKeys()) || s.sortsAfterJoin(s.Group) || len(s.Order) > 0 && !s.orderIsGroupPrefix()) // otherwise the rows are sorted and aggregated group by group
	case s.Distinct && len(s.Aggregates) > 0 && !s.selectsAllGroupKeys():
		return true // the temporary table removes duplicates from the finished groups
	case len(s.Group) > 0:
		return (len(s.Aggregates) > 0 || !s.coversUniqueKey(groupColumns(s.Group))) && !s.groupsByIndex()
	case s.Distinct:
		return !s.allItemsConst() && !s.coversUniqueKey(s.itemColumns()) && !s.groupsByIndex()
	}
	return !s.OrderedByIndex && s.sortsAfterJoin(s.Order) && (len(s.join.steps) > 1 || slices.ContainsFunc(s.Order, func(o SortKey) bool { return eval.IsVolatile(o.Expr) }))
}

// UnknownToMySQL55 reports whether the SELECT has operators for which MySQL 5.5's temporary tables are no model.
func (s *Select) UnknownToMySQL55() bool { return s.Windows != nil || s.RollupSlots != nil }

// needsTempTableCached is NeedsTempTable for callers that ask once per column. For DISTINCT the answer requires
// examining all columns, so the result of finalize is used.
func (s *Select) needsTempTableCached() bool {
	if s.finalized && s.Distinct && !s.Grouped {
		return s.UsesTempTable
	}
	return s.NeedsTempTable()
}

// finalize decides whether the rows pass through a temporary table.
func (s *Select) finalize() {
	s.ImpossibleWhere, s.finalized = s.detectImpossibleWhere(), true
	s.OptimizedAway = s.OptimizedAway || s.isPlainCount()
	if s.UsesTempTable = s.NeedsTempTable(); s.UsesTempTable {
		s.planItemEvaluation()
	}
}

// planItemEvaluation finds the volatile items of a group. MySQL 5.5 evaluates them when a row arrives. Common queries
// that assign user variables rely on that.
func (s *Select) planItemEvaluation() {
	if !s.Grouped {
		return
	}
	if s.Rollup { // other items are evaluated again for the summary rows
		for key, o := range s.Group {
			if o.Item >= 0 && volatileOrAssigns(o.Expr) {
				s.EarlyItems = append(s.EarlyItems, EarlyItem{o.Item, key})
			}
		}
		return
	}
	for i := range s.Items {
		if len(s.Group) == 0 {
			break
		}
		eval.Walk(s.Items[i].Expr, func(e eval.Expression) bool {
			if r, ok := e.(*eval.AggregateRef); ok {
				r.InTempTable = true
			}
			return true
		})
	}
	s.EarlyPerRow = len(s.Aggregates) == 0 || len(s.Group) == 0 || s.hasBlobGroupKey()
	for i := range s.Items {
		e := s.Items[i].Expr
		if !volatileOrAssigns(e) || hasAggregate(e) {
			continue
		}
		key := slices.IndexFunc(s.Group, func(o SortKey) bool { return eval.MatchesGroupKey(e, o.Expr) })
		s.EarlyItems = append(s.EarlyItems, EarlyItem{i, key})
	}
}

// planTempColumns finds the temporary table columns that may convert their values.
func (q *Query) planTempColumns() {
	s := q.Selects[0]
	for i := range s.Items {
		e := s.Items[i].Expr
		if s.Rollup && !(e.Type().Merged && e.Type().HasDate()) { // with ROLLUP, the temporary table changes only dates that are merged with times
			continue
		}
		_, result := e.(*eval.AggregateRef)
		bits := result && e.Type().Column == disk.TypeBit || s.sortsDistinctBits(i)
		if _, column := e.(*eval.Column); column && !bits || eval.IsConstant(e) || hasAggregate(e) && !bits {
			continue
		}
		c, t := q.TempColumn(i), e.Type()
		quotient := t.Class() == values.ClassDecimal && !t.VariableScale && t.Decimals < values.ScaleMax && len(s.Group) > 0 && q.IsGroupKey(i) // HAVING sees the rounded quotient
		if c == nil || !bits && !quotient && !t.IsTemporal() && !(t.Class() == values.ClassString && !c.Type.IsBlob()) {
			continue
		}
		if s.TempColumns == nil {
			s.TempColumns = make([]*disk.Column, len(s.Items))
		}
		s.TempColumns[i] = c
		for n := range s.Group {
			if o := &s.Group[n]; o.Item == i || eval.MatchesGroupKey(e, o.Expr) {
				o.Expr = &eval.TempTableKey{Expression: o.Expr, Column: c}
			}
		}
	}
}

// sortsDistinctBits reports whether an item is a BIT column in the ORDER BY of a SELECT DISTINCT. MySQL's temporary
// table stores it as an integer, and the client receives the integer. A column that equals a constant is not sorted.
func (s *Select) sortsDistinctBits(item int) bool {
	c, ok := s.Items[item].Expr.(*eval.Column)
	return ok && c.Definition.Type == disk.TypeBit && s.distinctAsGroupBy() &&
		slices.ContainsFunc(s.Order, func(o SortKey) bool { return sameColumn(o.Expr, c) }) &&
		!s.nest.anyCondition(func(e eval.Expression) bool {
			value := equatedValue(e, c)
			return value != nil && eval.IsConstant(value)
		})
}

// groupsByIndex reports whether an index of the first table returns the groups in order and ORDER BY needs no other
// order.
func (s *Select) groupsByIndex() bool {
	found, whole := s.keysHaveIndexOrder(s.groupKeys())
	return found && whole
}

// groupsAreSingleRows reports whether the group keys include a unique key, so that no grouping is needed.
func (s *Select) groupsAreSingleRows() bool {
	if !s.Grouped {
		return s.coversUniqueKey(s.itemColumns())
	}
	return len(s.Group) > 0 && len(s.Aggregates) == 0 && !s.Rollup && s.coversUniqueKey(groupColumns(s.Group))
}

// groupKeys returns the keys of GROUP BY, or those of a DISTINCT that is converted to GROUP BY.
func (s *Select) groupKeys() (keys []SortKey) {
	if s.Grouped || !s.distinctAsGroupBy() {
		return s.Group
	}
	return s.distinctKeys()
}

// distinctAsGroupBy reports whether MySQL 5.5 converts DISTINCT to GROUP BY: for a single table, unless LIMIT can
// end the scan early.
func (s *Select) distinctAsGroupBy() bool {
	return s.Distinct && !s.Grouped && s.varyingTableCount() == 1 && (s.Limit == nil || len(s.Order) > 0)
}

// keysHaveIndexOrder reports whether an index of the first table orders the rows by `keys`. The result `whole` reports
// whether that order also satisfies ORDER BY.
func (s *Select) keysHaveIndexOrder(keys []SortKey) (found, whole bool) {
	if len(keys) == 0 {
		return false, false
	}
	steps := s.join.steps
	for len(steps) > 1 && steps[0].table != nil && steps[0].table.isFixed() {
		steps = steps[1:]
	}
	t := steps[0].table
	if t == nil || t.Source == nil || t.Source.View != nil || t.Table == nil || len(t.Access.Equal) > 0 || slices.ContainsFunc(s.join.steps, joinStep.needsTempTableToSort) {
		return false, false
	}
	keys = slices.DeleteFunc(slices.Clone(keys), func(o SortKey) bool { return t.planner.isFixedValue(o.Expr) })
	columns, ok := t.keyColumns(keys)
	ordered, also := t.keyColumns(s.Order)
	if whole = also && len(ordered) <= len(columns) && slices.Equal(ordered, columns[:len(ordered)]); whole {
		keys = slices.Concat(s.Order, keys[min(len(s.Order), len(keys)):]) // use the directions of ORDER BY
	}
	down := slices.ContainsFunc(keys, func(o SortKey) bool { return o.Descending })
	if !ok || down && slices.ContainsFunc(keys, func(o SortKey) bool { return !o.Descending }) {
		return false, whole
	}
	return s.orderingIndex(t, columns) >= 0, whole
}

// orderingIndex returns the index that MySQL 5.5 would read to order a table by the given columns, or -1.
func (s *Select) orderingIndex(t *Table, columns []int) int {
	return slices.IndexFunc(t.Table.Indexes, func(x disk.Index) bool {
		i := slices.IndexFunc(t.Table.Indexes, func(y disk.Index) bool { return y.Name == x.Name })
		return x.Ordered() && !t.isHashIndex(&x) && (i == t.Access.Index || !t.Access.Restricted()) && t.indexProvidesOrder(i, 0, columns) && (s.limitBelowRowCount(t) || t.IsCoveringIndex(&x) || t.Table.Kind() == disk.InnoDB)
	})
}

// limitBelowRowCount reports whether LIMIT needs fewer rows than the table has.
func (s *Select) limitBelowRowCount(t *Table) bool {
	if s.Limit == nil {
		return false
	}
	return s.limitRows() > 0 && s.limitRows() < t.estimatedRows()
}

// keyColumns returns the table's columns among `keys`, skipping constants. ok is false if a key is anything else.
func (t *Table) keyColumns(keys []SortKey) (columns []int, ok bool) {
	for _, o := range keys {
		if t.planner.isFixedValue(o.Expr) {
			continue
		}
		c, ok := o.Expr.(*eval.Column)
		if !ok || c.Row != t.Number {
			return nil, false
		}
		columns = append(columns, c.Column)
	}
	return columns, true
}

func sameColumn(e eval.Expression, c *eval.Column) bool {
	x, ok := e.(*eval.Column)
	return ok && x.Row == c.Row && x.Column == c.Column
}

// AlwaysSingleRow reports whether every table has at most one row in every execution of the plan. MySQL 5.5 reads
// such tables while planning, and neither sorts nor groups.
func (s *Select) AlwaysSingleRow() bool {
	return s.join != nil && !slices.ContainsFunc(s.Tables, func(t *Table) bool { return t.Materialized == nil && !t.Access.UniqueLookup || !t.isConst() })
}

// BuffersItem reports whether MySQL 5.5 stores a select item in the temporary table that buffers a result, whatever its
// plan. MySQL needs no such table if all tables are const tables. It computes an expression over aggregates after
// reading that table, and in some plans also an average or an expression under ROLLUP.
func (q *Query) BuffersItem(i int) bool {
	s := q.Selects[0]
	e := s.Items[i].Expr
	if len(q.Selects) > 1 || s.join == nil || eval.IsInvariant(e) || s.allTablesConst() || s.join.constCount == len(s.join.steps) {
		return false
	}
	if q.aggregate(i) != nil {
		return !q.IsMean(i) && !s.isConstAggregate(e.(*eval.AggregateRef))
	}
	return !s.Rollup && !hasAggregate(e)
}

// isConstAggregate reports whether an aggregate reads only constants and has at most one group. MySQL does not buffer it.
func (s *Select) isConstAggregate(r *eval.AggregateRef) bool {
	varies := func(e eval.Expression) bool { return !eval.IsInvariant(e) }
	return (len(s.Group) == 0 || s.fixedGroupKeys) &&
		slices.ContainsFunc(s.Aggregates, func(a Aggregate) bool { return a.Number == r.Number && !slices.ContainsFunc(a.args, varies) })
}

// allTablesConst reports whether all tables are const tables.
func (s *Select) allTablesConst() bool {
	return !slices.ContainsFunc(s.Tables, func(t *Table) bool { return !t.isConst() })
}

// selectsAllGroupKeys reports whether every GROUP BY key is selected, which makes the rows distinct.
func (s *Select) selectsAllGroupKeys() bool {
	return !slices.ContainsFunc(s.Group, func(o SortKey) bool {
		return o.Item < 0 && !slices.ContainsFunc(s.Items, func(i Item) bool { return eval.MatchesGroupKey(i.Expr, o.Expr) })
	})
}

// joinsNonConstTables reports whether more than one table can have several rows.
func (s *Select) joinsNonConstTables() bool {
	first := slices.IndexFunc(s.Tables, func(t *Table) bool { return !t.isConst() })
	return first >= 0 && slices.ContainsFunc(s.Tables[first+1:], func(t *Table) bool { return !t.isConst() })
}

// isConst reports whether the table has at most one row by its exact count, or is read by a unique lookup on
// constants.
func (t *Table) isConst() bool {
	if t.notConst || t.Refill != RefillNever || t.Derived != nil && !t.Derived.isOptimized() {
		return false
	}
	if t.Materialized != nil {
		return t.materializedRows() <= 1
	}
	if t.Derived != nil && t.Derived.Union == nil {
		s := t.Derived.Selects[0]
		return s.Grouped && len(s.Group) == 0 || s.Limit.isZero() || s.join == nil || s.Impossible()
	}
	if t.Source == nil || t.Source.Rows == nil || t.Source.View != nil {
		return false
	}
	a := &t.Access
	if a.UniqueLookup && !slices.ContainsFunc(a.Equal, func(c keyrange.Condition) bool { return !t.planner.isConstValue(c.Value) }) {
		return true
	}
	_, guesses := t.Source.Rows.(disk.RowEstimator)
	_, virtual := t.Source.Rows.(disk.VirtualTable)
	return !guesses && !virtual && t.Source.Rows.Count() <= 1
}

// isConstValue reports whether a value is a constant or a column of a const table.
func (p *Planner) isConstValue(e eval.Expression) bool {
	if eval.IsConstant(e) {
		return true
	}
	c, ok := e.(*eval.Column)
	if !ok {
		return false
	}
	t := p.byNumber[c.Row]
	return (t.Source != nil || t.Materialized != nil) && t.isConst()
}

// isFixed reports whether a table contributes the same row to every joined row. An outer-joined table does so only
// if it is empty.
func (t *Table) isFixed() bool { return t.isConst() && (!t.MaybeNull || t.exactRows() == 0) }

// isFixedValue reports whether a value is a constant or a column of a fixed table. A temporary table does not store
// such values.
func (p *Planner) isFixedValue(e eval.Expression) bool {
	c, ok := e.(*eval.Column)
	return ok && p.byNumber[c.Row] != nil && p.byNumber[c.Row].isFixed() || eval.IsConstant(e)
}

// readsOnlyFixedTables reports whether a value depends only on fixed tables.
func (s *Select) readsOnlyFixedTables(e eval.Expression) bool {
	reads, ok := tablesRead(e)
	return ok && !slices.ContainsFunc(s.Tables, func(t *Table) bool { return reads.Has(t.Number) && !t.isFixed() })
}

// varyingTableCount returns the number of tables that are not fixed. A sole table always counts.
func (s *Select) varyingTableCount() (n int) {
	for _, t := range s.Tables {
		if len(s.Tables) == 1 || !t.isFixed() {
			n++
		}
	}
	return n
}

// orderIsGroupPrefix reports whether the ORDER BY keys are a prefix of the GROUP BY keys.
func (s *Select) orderIsGroupPrefix() bool {
	return len(s.Order) <= len(s.Group) &&
		slices.EqualFunc(s.Order, s.Group[:len(s.Order)], func(a, b SortKey) bool {
			return eval.MatchesGroupKey(a.Expr, b.Expr)
		})
}

// hasOuterJoin reports whether the SELECT has an outer join.
func (s *Select) hasOuterJoin() bool {
	return slices.ContainsFunc(s.join.steps, func(step joinStep) bool { return step.table == nil })
}

// sortsAfterJoin reports whether rows can be sorted by `keys` only after all tables have been joined.
func (s *Select) sortsAfterJoin(keys []SortKey) bool {
	first, found := TableSet{}, false // single-row tables are read first
	for _, step := range s.join.steps {
		if step.needsTempTableToSort() && len(keys) > 0 {
			return true
		}
		if one := step.table != nil && step.table.isConst(); one || step.table != nil && !found {
			first.Add(step.table.Number)
			found = found || !one
		}
	}
	return slices.ContainsFunc(keys, func(o SortKey) bool {
		reads, ok := tablesRead(o.Expr)
		return !reads.SubsetOf(first) || !ok && !eval.IsConstant(o.Expr)
	})
}

// needsTempTableToSort reports whether MySQL 5.5 needs a temporary table to sort a join that has this step. That is the
// case if the step uses a join buffer, or scans an outer-joined table.
func (step joinStep) needsTempTableToSort() bool {
	return step.method == blockNestedLoop || step.table == nil && slices.ContainsFunc(step.inner.steps, func(inner joinStep) bool {
		t := inner.table
		return t == nil && inner.needsTempTableToSort() || t != nil && len(t.Access.Equal) == 0 && t.Access.IndexMerge == nil && !t.isConst()
	})
}

// allItemsConst reports whether the select list has only constants and columns of const tables.
func (s *Select) allItemsConst() bool {
	return !slices.ContainsFunc(s.Items, func(i Item) bool { return !s.Tables[0].planner.isConstValue(i.Expr) })
}

// coversUniqueKey reports whether the given columns include a NOT NULL unique key of the only table. A derived table
// without FROM, such as (SELECT @n := 0), does not count as a table.
func (s *Select) coversUniqueKey(columns []*eval.Column) bool {
	counts := func(t *Table) bool { return !t.isSelectWithoutFrom() }
	first := slices.IndexFunc(s.Tables, counts)
	if first < 0 || slices.ContainsFunc(s.Tables[first+1:], counts) || s.Tables[first].Table == nil {
		return false
	}
	t := s.Tables[first]
	return slices.ContainsFunc(t.Table.Indexes, func(x disk.Index) bool {
		return x.Unique && !slices.ContainsFunc(x.Parts, func(p disk.KeyPart) bool {
			return t.Table.Columns[p.Column].Nullable() || !slices.ContainsFunc(columns, func(c *eval.Column) bool { return c.Row == t.Number && c.Column == p.Column })
		})
	})
}

func (t *Table) isSelectWithoutFrom() bool {
	return t.Derived != nil && t.Derived.Union == nil && len(t.Derived.Selects[0].Tables) == 0
}

func groupColumns(keys []SortKey) (columns []*eval.Column) {
	for _, o := range keys {
		if c, ok := o.Expr.(*eval.Column); ok {
			columns = append(columns, c)
		}
	}
	return columns
}

func (s *Select) itemColumns() (columns []*eval.Column) {
	for _, item := range s.Items {
		if c, ok := item.Expr.(*eval.Column); ok {
			columns = append(columns, c)
		}
	}
	return columns
}

// IsGroupKey reports whether result column i is a grouping key.
func (q *Query) IsGroupKey(i int) bool {
	if q.Union != nil {
		return false
	}
	s := q.Selects[0]
	if s.distinctAsGroupBy() {
		return true
	}
	if s.Rollup {
		return q.IsRollupKey(i)
	}
	return slices.ContainsFunc(s.Group, func(o SortKey) bool {
		if o.Item == i || o.Expr == s.Items[i].Expr {
			return true
		}
		if c, ok := o.Expr.(*eval.Column); ok {
			return sameColumn(s.Items[i].Expr, c)
		}
		return eval.MatchesGroupKey(s.Items[i].Expr, o.Expr)
	})
}

// InTempTableKey reports whether result column i is part of the key by which the temporary table finds groups.
func (q *Query) InTempTableKey(i int) bool {
	s := q.Selects[0]
	if c, ok := s.Items[i].Expr.(*eval.Column); ok && slices.ContainsFunc(s.Items[:i], func(before Item) bool { return sameColumn(before.Expr, c) }) {
		named := func(o SortKey) bool { return o.Item == i }
		if !slices.ContainsFunc(s.Group, named) && !(s.distinctAsGroupBy() && slices.ContainsFunc(s.Order, named)) {
			return false // only the first item that selects a column is in the key
		}
	}
	if found, _ := s.keysHaveIndexOrder(s.groupKeys()); found {
		return false // groups come in order, and are not looked up
	}
	return !s.tempTableOnlySorts()
}

// tempTableOnlySorts reports whether the temporary table stores rows ungrouped, to be sorted afterwards.
func (s *Select) tempTableOnlySorts() bool {
	return s.Rollup || len(s.Group) == 0 && !s.distinctAsGroupBy() || slices.ContainsFunc(s.Aggregates, func(a Aggregate) bool { return expressions.BuffersRows(a.Aggregate) })
}

// EvaluatedBeforeMetadata reports whether result column i is evaluated for some row before its metadata is sent.
func (q *Query) EvaluatedBeforeMetadata(i int) bool {
	if q.Union != nil || !q.Selects[0].SortsDrivingTable {
		return false
	}
	s := q.Selects[0]
	return !s.Impossible() && !s.allTablesConst() && slices.ContainsFunc(s.Order, func(o SortKey) bool { return o.Item == i })
}

// IsGroupedColumn reports whether result column i comes from a group. Groups are formed by GROUP BY, or by a DISTINCT
// that is converted to GROUP BY.
func (q *Query) IsGroupedColumn(i int) bool {
	if q.Union != nil {
		return false
	}
	s := q.Selects[0]
	if s.Grouped && len(s.Group) == 0 {
		return hasAggregate(s.Items[i].Expr)
	}
	return (s.Grouped || s.distinctAsGroupBy()) && (!s.tempTableOnlySorts() || hasAggregate(s.Items[i].Expr) || !s.sortsAfterJoin(s.Group) && !(s.Rollup && s.hasOuterJoin()))
}

// TempColumn returns the temporary table column that holds result column i, or nil if the column is described by its
// expression's type.
func (q *Query) TempColumn(i int) *disk.Column {
	if q.Union == nil {
		s := q.Selects[0]
		e := s.Items[i].Expr
		if !s.needsTempTableCached() || (s.Tables[0].planner.isFixedValue(e) || s.distinctAsGroupBy() && s.readsOnlyFixedTables(e)) && !(s.Rollup && q.IsGroupKey(i)) || hasAggregate(e) && !s.tempTableStoresAggregate(e) {
			return nil
		}
	}
	c := q.TempColumnDefinition(i)
	if q.Union == nil && q.Selects[0].sortsDistinctBits(i) {
		c.Type = disk.TypeLongLong
	}
	if c.Type == disk.TypeEnum || c.Type == disk.TypeSet {
		info, _ := collation.Lookup(c.Collation)
		c.Length *= info.CharMax
	}
	return &c
}

// tempTableStoresAggregate reports whether a temporary table stores an expression with aggregates. A second
// temporary table holds all finished groups if they must be sorted differently or made distinct.
func (s *Select) tempTableStoresAggregate(e eval.Expression) bool {
	if len(s.Group) == 0 {
		return false
	}
	once := s.Distinct && (s.Rollup || !s.selectsAllGroupKeys())
	if _, alone := e.(*eval.AggregateRef); alone {
		return !s.tempTableOnlySorts() || once || len(s.Order) > 0 && !s.orderIsGroupPrefix()
	}
	return once
}

// hasBlobGroupKey reports whether a GROUP BY key is a BLOB or a long string. MySQL 5.5 then finds groups by writing
// each row, and evaluates the whole select list per row.
func (s *Select) hasBlobGroupKey() bool {
	return slices.ContainsFunc(s.Group, func(o SortKey) bool {
		t := o.Expr.Type()
		return t.Column.IsBlob() || t.Class() == values.ClassString && t.CharLength() > tempVarcharMax
	})
}

// hasAggregate reports whether an expression contains an aggregate.
func hasAggregate(e eval.Expression) (found bool) {
	eval.Walk(e, func(e eval.Expression) bool {
		switch e := e.(type) {
		case *eval.AggregateRef:
			found = true
		case *expressions.SubqueryExpr:
			q := planOf(e.Subquery)
			found = found || q != nil && q.HasOuterAggregates
		}
		return !found
	})
	return found
}

// LengthInCharacters reports whether MySQL 5.5 takes the length of result column i as characters. That happens if the
// column is the MIN or MAX of merged dates, and ORDER BY sorts the only row by an aggregate.
func (q *Query) LengthInCharacters(i int) bool {
	s := q.Selects[0]
	if q.Union != nil || !s.Grouped || len(s.Group) > 0 || s.Impossible() || !slices.ContainsFunc(s.Order, func(o SortKey) bool { return hasAggregate(o.Expr) }) {
		return false
	}
	of := expressions.MinMaxArgument(q.aggregate(i))
	return of != nil && of.Type().IsTemporal() && of.Type().Merged
}

// CopyCollation returns 0 unless MySQL 5.5 copies result column i from a group's first row. Temporal values are then
// described as strings in the returned collation.
func (q *Query) CopyCollation(i int) uint16 {
	s := q.Selects[0]
	e, t := s.Items[i].Expr, q.Columns[i].Type
	switch e.(type) {
	case *eval.Column, *eval.Literal, *eval.AggregateRef:
		return 0
	}
	if t.Class() != values.ClassString || t.Coercibility != values.CoercibilityNumeric || t.Collation != collation.Binary || hasAggregate(e) {
		return 0
	}
	if q.Union != nil || !s.Grouped && (!s.distinctAsGroupBy() || s.allItemsConst()) || len(s.Tables) == 0 || !s.selectsColumns() && s.OptimizedAway {
		return 0
	}
	if (len(s.Group) > 0 || !s.Grouped) && s.needsTempTableCached() || s.Limit.isZero() || s.Impossible() || s.groupsAreSingleRows() {
		return 0
	}
	return s.Tables[0].planner.Session.Collation
}
