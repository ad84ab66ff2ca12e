package executor

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor/spill"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/vector"
)

// An aggregator implements GROUP BY: it assigns rows to groups and computes their aggregates.
type aggregator struct {
	level      int  // ROLLUP level of the group being returned
	inSubquery bool // see selectRun
	ctx        *eval.Context
	s          *planner.Select
	key        rowComparator
	table      *groupTable // nil without GROUP BY, and while rows arrive in group order
	probe      group       // holds the keys being searched for
	arena      []byte
	memory     struct {
		groups       slab[group]
		keys         slab[values.Value]
		accumulators slab[expressions.Accumulator]
		rows         slab[byte]
	}
	packed        []byte       // scratch buffer for packing a group's first row
	firstRow      unpackedRows // first row of the current group, or of lastRegular for a super-aggregate
	bytes         int
	implicit      *group         // the only group of a query without GROUP BY; nil before the first row
	streaming     *group         // the open group when rows arrive in group order
	current       *group         // the group loaded into the context
	lastRegular   *group         // the last regular group; super-aggregate rows take their other columns from its first row
	nulledKeys    []nulledKey    // the original key values of lastRegular
	batches       *vector.Scan   // set if the current row comes from a batch, and so may represent several rows
	spilled       *spilledGroups // nil while all groups fit in memory
	rowsReturned  int            // input rows of the groups already returned
	rowNumber     int            // number of the current group's first row
	hasSubqueries bool           // the implicit group's select list has subqueries, which MySQL 5.5 runs after the last row
	lastRow       savedRows      // the last row, saved for those subqueries
}

// A group holds its keys, its first row and the state of its aggregates.
type group struct {
	keys         []values.Value
	level        int    // number of significant keys; lower in the super-aggregate rows of ROLLUP
	firstRow     []byte // see appendPackedRows
	sameHash     *group // the next group with the same hash in the groupTable
	accumulators []expressions.Accumulator
	earlyValues  []values.Value // items evaluated on the first row
	rows         int
	rowNumber    int // of the first row
}

func newAggregator(ctx *eval.Context, s *planner.Select, inner bool) *aggregator {
	g := &aggregator{ctx: ctx, s: s, inSubquery: inner, key: newRowComparator(s.Group)}
	if len(s.Group) > 0 {
		if g.probe.keys = make([]values.Value, len(s.Group)); !s.StreamsGroups {
			g.table = newGroupTable(s.Group, g.compare)
		}
	} else {
		g.hasSubqueries = s.SelectsCorrelatedSubquery()
	}
	return g
}

// compare orders groups by their keys. A super-aggregate follows the groups that it covers.
func (g *aggregator) compare(a, b *group) int {
	level := min(a.level, b.level)
	k := rowComparator{g.key.collations[:level], g.key.sortsAsString[:level], g.key.types[:level], g.key.descending[:level]}
	if c := k.compare(a.keys, b.keys); c != 0 {
		return c
	}
	return b.level - a.level
}

// add accumulates the current joined row into its group.
func (g *aggregator) add() bool {
	mark := g.ctx.Mark()
	defer g.ctx.Release(mark)
	g.evalKeys()
	lowest := len(g.s.Group)
	if g.s.Rollup {
		lowest = 0
	}
	for level := len(g.s.Group); level >= lowest; level-- {
		found := g.findGroup(level)
		if found == nil {
			g.spilled.add()
			continue
		}
		g.evalEarlyItems(found)
		g.accumulate(found)
	}
	if g.hasSubqueries {
		g.lastRow, _ = saveRows(g.ctx, g.s.Tables)
	}
	return g.ctx.Err == nil
}

// switchToLastRow makes a subquery see the last row of the implicit group. The returned function undoes that.
func (g *aggregator) switchToLastRow() (back func()) {
	around := g.ctx.EnterOuterRows
	g.ctx.EnterOuterRows = nil
	g.lastRow.restore(g.ctx, g.s.Tables)
	return func() {
		g.firstRow.restore(g.ctx, g.s.Tables)
		g.ctx.EnterOuterRows = around
	}
}

// evalEarlyItems evaluates the items that contain no aggregate, because they may raise warnings. It does so for a group's
// first row or for every row. Group keys are not evaluated again.
func (g *aggregator) evalEarlyItems(one *group) {
	if g.s.EarlyItems == nil || one.earlyValues != nil && !g.s.EarlyPerRow {
		return
	}
	first := one.earlyValues == nil
	if first {
		one.earlyValues = make([]values.Value, len(g.s.EarlyItems))
	}
	for i, e := range g.s.EarlyItems {
		switch {
		case e.Key >= 0 && first:
			one.earlyValues[i] = one.keys[e.Key]
		case e.Key < 0:
			if v := g.s.Items[e.Item].Expr.Eval(g.ctx); first {
				one.earlyValues[i], g.arena = v.Retain(g.arena)
			}
		}
	}
}

// evalKeys evaluates the GROUP BY keys for the current row.
func (g *aggregator) evalKeys() {
	for i := range g.s.Group {
		e, key := g.s.Group[i].Expr, &g.probe.keys[i]
		if *key = e.Eval(g.ctx); key.IsTemporal() && !e.Type().Merged {
			*key = truncateToSeconds(*key)
		} else if key.Kind == values.DecimalKind {
			*key = g.ctx.RoundToScale(*key, e)
		}
	}
}

// findGroup returns the group of the current row, or nil if a new group does not fit in memory.
func (g *aggregator) findGroup(level int) *group {
	if len(g.s.Group) > 0 {
		return g.findByKeys(level)
	}
	if g.implicit == nil {
		g.implicit = g.newGroup(0)
	}
	return g.implicit
}

func (g *aggregator) findByKeys(level int) *group {
	g.probe.level = level
	if found := g.table.find(&g.probe); found != nil {
		return found
	}
	// The memory limit can rise during the query, but a group whose rows may already have been spilled must not be created in
	// memory.
	if space := spillSpace(g.ctx); (g.spilled != nil || g.bytes > space.Memory) && level == len(g.s.Group) && g.maySpill() {
		if g.spilled == nil {
			g.spilled = &spilledGroups{aggregator: g, rows: spill.NewBuffer(space, g.key.compare)}
		}
		return nil
	}
	made := g.newGroup(level)
	g.table.insert(made)
	return made
}

const groupBytes = 256 // memory of a group, without its values

func (g *aggregator) newGroup(level int) *group {
	m := &g.memory
	made := &m.groups.take(1)[0]
	made.level, made.rowNumber, made.keys, made.accumulators = level, g.ctx.RowNumber, m.keys.take(len(g.probe.keys)), m.accumulators.take(len(g.s.Aggregates))
	for i := range made.keys {
		made.keys[i], g.arena = g.probe.keys[i].Retain(g.arena)
	}
	g.packed = appendPackedRows(g.packed[:0], g.ctx, g.s.Tables)
	made.firstRow = m.rows.take(len(g.packed))
	copy(made.firstRow, g.packed)
	for i := range made.accumulators {
		made.accumulators[i] = g.s.Aggregates[i].New()
	}
	g.bytes += groupBytes + len(g.packed) + (len(made.keys)+len(made.accumulators))*valueBytes
	return made
}

// emitAll loads each group into the context and calls the callback. Without GROUP BY there is always one group.
func (g *aggregator) emitAll(result func() bool) {
	switch {
	case g.ctx.Err != nil:
	case g.streaming != nil:
		g.emit(g.streaming, result)
	case len(g.s.Group) == 0:
		g.emit(g.findGroup(0), result)
	case g.table != nil:
		g.emitTable(func(one *group) bool { return g.emit(one, result) })
	}
}

// emitTable calls the callback for every group, whether in memory or on disk.
func (g *aggregator) emitTable(each func(*group) bool) {
	if g.spilled != nil {
		defer g.spilled.rows.Close()
		g.spilled.start()
	}
	if !g.s.GroupsInArrivalOrder {
		g.table.sort()
	}
	for _, one := range g.table.all {
		if g.spilled != nil && !g.s.GroupsInArrivalOrder && !g.spilled.emitBefore(one, each) || !each(one) {
			return
		}
	}
	if g.spilled != nil {
		g.spilled.emitBefore(nil, each)
	}
}

// emit loads a group into the context and calls the callback.
func (g *aggregator) emit(one *group, result func() bool) bool {
	if !g.inSubquery {
		mark := g.ctx.Mark()
		defer g.ctx.Release(mark)
	}
	if one.level == len(g.s.Group) {
		g.lastRegular, g.nulledKeys = one, nil
	}
	if one == g.lastRegular || g.lastRegular == nil {
		g.firstRow.unpack(one.firstRow, g.s.Tables)
	}
	g.firstRow.restore(g.ctx, g.s.Tables)
	if g.level, g.current = one.level, one; g.s.RollupSlots != nil {
		g.loadRollupKeys(one)
	}
	for i, c := range one.accumulators {
		g.ctx.Aggregates[g.s.Aggregates[i].Number] = c.Result(g.ctx)
	}
	if !g.s.UsesTempTable {
		g.rowNumber = g.firstRowNumber(one)
		if len(g.s.Group) > 0 { // the next group has begun
			g.ctx.RowNumber = g.rowsReturned + 1
		}
	}
	if one.level < len(g.s.Group) {
		return g.emitRollup(one, result)
	}
	return result()
}

// loadRollupKeys sets the values that planner.Grouping.RollupSlots describes.
func (g *aggregator) loadRollupKeys(one *group) {
	slots := g.s.RollupSlots
	for i, key := range one.keys {
		if i >= one.level {
			key = values.Value{}
		}
		g.ctx.Aggregates[slots[i]] = key
	}
	g.ctx.Aggregates[slots[len(one.keys)]] = values.OfInt(int64(one.level))
}

// firstRowNumber returns the number of a group's first row, for warnings. With GROUP BY it counts the sorted rows.
func (g *aggregator) firstRowNumber(one *group) int {
	if len(g.s.Group) == 0 {
		return one.rowNumber
	}
	first := g.rowsReturned + 1
	if one.level == len(g.s.Group) {
		g.rowsReturned += one.rows
	}
	return first
}

// addStreaming is like `add`, for rows that arrive in group order. It emits each group when the next one begins.
func (g *aggregator) addStreaming(result func() bool) bool {
	mark := g.ctx.Mark()
	g.evalKeys()
	if g.streaming != nil && g.key.compare(g.streaming.keys, g.probe.keys) != 0 {
		g.ctx.Release(mark) // release first, because the result's expressions may keep memory that they allocate
		var few [4]*disk.Row
		now := savedRows(few[:0])
		for _, t := range g.s.Tables {
			now = append(now, g.ctx.Rows[t.Number])
		}
		last := g.streaming
		if g.streaming = nil; !g.emit(last, result) {
			return false
		}
		now.restore(g.ctx, g.s.Tables)
		mark = g.ctx.Mark()
		g.evalKeys()
	}
	defer g.ctx.Release(mark)
	if g.streaming == nil {
		g.streaming = g.newGroup(len(g.s.Group))
	}
	g.evalEarlyItems(g.streaming)
	g.accumulate(g.streaming)
	return g.ctx.Err == nil
}

// emitRollup emits a super-aggregate row of ROLLUP, in which the rolled-up keys and the values computed from them
// are NULL.
func (g *aggregator) emitRollup(one *group, result func() bool) bool {
	for _, o := range g.s.Group[one.level:] {
		c, ok := o.Expr.(*eval.Column)
		if ok && g.ctx.Rows[c.Row] != nil && !slices.ContainsFunc(g.s.Group[:one.level], func(o planner.SortKey) bool {
			k, ok := o.Expr.(*eval.Column)
			return ok && k.Row == c.Row && k.Column == c.Column
		}) {
			if at := &g.ctx.Rows[c.Row].Values[c.Column]; *at != nil {
				g.nulledKeys = append(g.nulledKeys, nulledKey{c, *at})
				*at = nil
			}
		}
	}
	return result()
}

// A nulledKey is a key column that a super-aggregate row has set to NULL, with its original value.
type nulledKey struct {
	column *eval.Column
	value  []byte
}

// restoreRollupColumns restores, in a super-aggregate row, each duplicate item whose GROUP BY key refers to an earlier item.
func (r *selectRun) restoreRollupColumns() {
	for i := range r.s.Items {
		c, ok := r.s.Items[i].Expr.(*eval.Column)
		if !ok || slices.ContainsFunc(r.s.Group, func(o planner.SortKey) bool { return o.Item == i }) {
			continue
		}
		for _, k := range r.groups.nulledKeys {
			if k.column.Row == c.Row && k.column.Column == c.Column {
				at := &r.ctx.Rows[c.Row].Values[c.Column]
				*at = k.value
				r.row[i] = c.Eval(r.ctx)
				*at = nil
			}
		}
	}
}

// countTables builds the implicit group from the engines' row counts. All its aggregates are COUNT(*).
func (g *aggregator) countTables(tables []*planner.Table) bool {
	count := int64(1)
	for _, t := range tables {
		rows, err := openTable(g.ctx, t)
		if err != nil {
			g.ctx.Fail(err)
			return false
		}
		g.ctx.Rows[t.Number], count = nil, count*rows.Count()
	}
	one := g.findGroup(0)
	one.rows = int(count)
	for i := range one.accumulators {
		one.accumulators[i] = knownCount(count)
	}
	return true
}

// A knownCount is the accumulator of a COUNT(*) that reads no rows.
type knownCount int64

func (knownCount) Add(*eval.Context)                   {}
func (n knownCount) Result(*eval.Context) values.Value { return values.OfInt(int64(n)) }
