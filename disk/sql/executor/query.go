package executor

import (
	"math"
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// Prepare sizes an evaluation context for the statement that p has planned.
func Prepare(ctx *eval.Context, p *planner.Planner) {
	rows, groups, results := p.Sizes()
	ctx.Rows = growTo(ctx.Rows, rows)
	ctx.Aggregates = growTo(ctx.Aggregates, groups)
	ctx.DerivedRows = growTo(ctx.DerivedRows, rows)
	ctx.SubqueryRows = growTo(ctx.SubqueryRows, results)
}

func growTo[T any](s []T, n int) []T {
	if len(s) >= n {
		return s
	}
	return append(s, make([]T, n-len(s))...)
}

// Run executes a query and passes every result row to the callback, until the callback returns false.
func Run(ctx *eval.Context, q *planner.Query, each func([]values.Value) bool) {
	discardDependents(ctx, q)
	if q.Union != nil {
		runUnion(ctx, q, each)
		return
	}
	runSelect(ctx, q.Selects[0], q.IsSubquery, nil, each)
}

// RunInto is like Run, for a caller that stores values. It passes each value to the callback `store` before it
// evaluates the next value, and calls the callback `each` after a complete row. Rows that are sorted or buffered are
// evaluated in full first.
func RunInto(ctx *eval.Context, q *planner.Query, store func(item int, v values.Value), each func()) {
	whole := func([]values.Value) bool {
		if ctx.Err == nil {
			each()
		}
		return ctx.Err == nil
	}
	if s := q.Selects[0]; StreamsRows(q) && s.Limit == nil && s.Having == nil { // no row is discarded after its values are stored
		runSelect(ctx, q.Selects[0], false, store, whole)
		return
	}
	Run(ctx, q, func(row []values.Value) bool {
		for i := 0; i < len(row) && ctx.Err == nil; i++ {
			store(i, row[i])
		}
		return whole(row)
	})
}

// StreamsRows reports whether a query returns each row as soon as its select list is evaluated, while the rows of its
// tables are still current.
func StreamsRows(q *planner.Query) bool {
	s := q.Selects[0]
	return q.Union == nil && !s.Grouped && s.Windows == nil && !s.Distinct && !s.UsesTempTable && (len(s.Order) == 0 || s.OrderedByIndex || s.SortsDrivingTable)
}

// Send is like Run, for sending rows to a client. The parameter `otherwise` lists the columns to convert to their
// output form. Each is converted before the next column is evaluated. The callback `send` can end the query only by
// failing the statement.
func Send(ctx *eval.Context, q *planner.Query, otherwise []int, send func([]values.Value) bool) {
	if len(otherwise) == 0 {
		Run(ctx, q, send)
		return
	}
	row := make([]values.Value, len(q.Columns))
	RunInto(ctx, q, func(i int, v values.Value) {
		if row[i] = v; slices.Contains(otherwise, i) {
			row[i] = ctx.ConvertForOutput(v, q.Columns[i].Type)
		}
	}, func() { send(row) })
}

// A selectRun executes the operators of a SELECT. Its pipeline produces the joined rows, and the selectRun passes them
// through grouping, the select list, DISTINCT, ORDER BY and LIMIT. It is kept in the plan and reused.
type selectRun struct {
	pipeline
	s      *planner.Select
	source func() bool // runs the pipeline
	row    []values.Value

	// The operators above the pipeline; nil where the plan has none.
	group      *planner.Group
	distinctOp *planner.Distinct
	sortOp     *planner.Sort
	counters   struct{ group, window, project, distinct, sort, limit *counter }

	execution
}

// An execution is the state of one run of a SELECT.
type execution struct {
	each       func([]values.Value) bool
	store      func(item int, v values.Value) // see RunInto; nil if rows are returned whole
	late       []int                          // items that the row callback evaluates; see RunAssigning
	onRow      func() bool                    // receives the joined rows of an UPDATE or DELETE
	limit      limiter
	distinct   *distinctSet
	sort       *sorter
	groups     *aggregator
	windows    *windowBuffer
	rowsSent   int  // rows returned from the temporary table
	inSubquery bool // the enclosing expression keeps values in the context's memory, which must not be released
	streaming  bool // rows are returned while the join is running
}

// beginRun returns the compiled form of a plan, ready to run. The caller must call finish.
func beginRun(ctx *eval.Context, s *planner.Select) *selectRun {
	r, ok := s.Compiled.(*selectRun)
	if s.Compiled = nil; ok && (r.ctx == nil || r.ctx == ctx) {
		r.begin(ctx)
		return r
	}
	r = &selectRun{s: s, row: make([]values.Value, len(s.Items))}
	r.begin(ctx)
	r.compileOutput(s.Root, r.passRow)
	r.planBatches()
	return r
}

// finish stores the compiled form back in the plan, for reuse.
func (r *selectRun) finish() {
	r.execution, r.s.Compiled = execution{}, r
	clear(r.row)
	r.end()
}

// compileOutput records the operators above the joined rows, and compiles the remaining operators with `next` as their
// consumer.
func (r *selectRun) compileOutput(op planner.Operator, next func() bool) {
	switch op := op.(type) {
	case *planner.LimitRows:
		r.counters.limit = counterOf(r.ctx, op)
		r.compileOutput(op.Input, next)
	case *planner.Sort:
		r.sortOp, r.counters.sort = op, counterOf(r.ctx, op)
		r.compileOutput(op.Input, next)
	case *planner.Distinct:
		r.distinctOp, r.counters.distinct = op, counterOf(r.ctx, op)
		r.compileOutput(op.Input, next)
	case *planner.Project:
		r.counters.project = counterOf(r.ctx, op)
		r.compileOutput(op.Input, r.emitRow)
	case *planner.Window:
		r.counters.window = counterOf(r.ctx, op)
		r.compileOutput(op.Input, next)
	case *planner.Group:
		r.group, r.counters.group = op, counterOf(r.ctx, op)
		r.compileOutput(op.Input, r.accumulate)
	case *planner.TableCount:
		r.source = func() bool { return r.groups.countTables(op.Tables) }
		if c := counterOf(r.ctx, op); c != nil {
			c.rows, r.source = 1, c.measureRuns(r.source)
		}
	default:
		r.source = r.compile(op, next)
	}
}

// passRow passes a joined row to an UPDATE or DELETE.
func (r *selectRun) passRow() bool {
	r.limit.seen++
	return r.onRow() && (r.limit.count < 0 || r.limit.seen < r.limit.count)
}

func runSelect(ctx *eval.Context, s *planner.Select, inner bool, store func(int, values.Value), each func([]values.Value) bool) {
	r := beginRun(ctx, s)
	defer r.finish()
	r.execute(inner, store, each)
}

func (r *selectRun) execute(inner bool, store func(int, values.Value), each func([]values.Value) bool) {
	ctx, s := r.ctx, r.s
	if s.LateCalls != nil && r.late == nil && !s.ExistsOnly {
		if r.late = s.LateCalls; !s.DefersCalls {
			each = withLateCalls(ctx, s, inner, each)
		}
	}
	r.each, r.store, r.inSubquery, r.limit = reassigning(ctx, s, each), store, inner, newLimiter(ctx, s.Limit, s.CalcFoundRows)
	if r.counters.project != nil {
		defer r.recordTime(time.Now())
	}
	before := ctx.RowNumber
	switch {
	case ctx.Err != nil:
	case r.limit.count != 0 || s.CalcFoundRows:
		if s.Usage != (eval.PlanUsage{}) {
			ctx.Reads.Plans.Add(&s.Usage)
		}
		r.run()
	case !inner: // conditions that read no table are still evaluated
		allTrue(ctx, s.Conditions)
	}
	ctx.SkippedRows = min(r.limit.seen, r.limit.offset)
	if s.OptimizedAway {
		ctx.RowNumber = before
	}
}

// recordTime adds one run to the counters of the operators above the pipeline, which work together.
func (r *selectRun) recordTime(start time.Time) {
	for _, c := range [...]*counter{r.counters.group, r.counters.window, r.counters.project, r.counters.distinct, r.counters.sort, r.counters.limit} {
		if c != nil {
			c.runs, c.time = c.runs+1, c.time+time.Since(start)
		}
	}
}

func (r *selectRun) run() {
	ctx, s := r.ctx, r.s
	r.top = r.limit.rowsNeeded()
	if r.distinctOp != nil {
		r.distinct = newDistinctSet(ctx, itemTypes(s))
		defer r.distinct.releaseBlock(r.distinct.useBlock())
	}
	if r.sortOp != nil {
		r.sort = newSorter(ctx, r.sortOp.Keys, r.top)
		defer r.sort.rows.Close()
	}
	if s.Windows != nil {
		r.windows = r.newWindowBuffer()
		defer r.windows.passes.Close()
	}
	if r.group != nil {
		r.runGrouped()
	} else {
		r.streaming = true
		r.readRows()
		r.streaming = false
	}
	if r.windows != nil {
		r.windows.finish()
	}
	if r.distinct != nil {
		r.distinct.eachSpilled(ctx, r.emitSpilled)
	}
	if r.sort != nil && ctx.Err == nil {
		r.sort.each(ctx, r.send)
		r.limit.seen = int64(r.sort.rowsAdded)
	}
	if s.CalcFoundRows && ctx.Err == nil {
		ctx.Session.FoundRows = r.limit.seen
	}
}

// readRows runs the pipeline, unless the planner has found that no row can match.
func (r *selectRun) readRows() {
	if r.ctx.ImpossibleWhere = r.s.ImpossibleWhere; r.s.ImpossibleWhere {
		allTrue(r.ctx, r.s.Conditions) // evaluate them only for their warnings and errors
		return
	}
	r.source()
}

// send applies LIMIT to a finished row. Rows of a temporary table are numbered as they are returned, not as they were
// read.
func (r *selectRun) send(row []values.Value) bool {
	r.counters.sort.countRow()
	read := r.ctx.RowNumber
	if r.rowsSent++; r.s.UsesTempTable {
		r.ctx.RowNumber = r.rowsSent
	}
	more := r.limit.emit(row, r.each)
	if r.s.UsesTempTable && r.streaming {
		r.ctx.RowNumber = read
	}
	if r.limit.seen > r.limit.offset && (r.limit.count < 0 || r.limit.seen <= r.limit.offset+r.limit.count) {
		r.counters.limit.countRow()
	}
	return more
}

// runGrouped returns one row per group.
func (r *selectRun) runGrouped() {
	r.groups = newAggregator(r.ctx, r.s, r.inSubquery)
	r.constRows = nil
	if r.readRows(); len(r.s.Group) == 0 && r.groups.implicit == nil { // no row has matched
		for _, t := range r.s.Tables {
			r.ctx.Rows[t.Number] = nil
		}
		if r.constRows != nil {
			r.constRows.restore(r.ctx, r.constTables)
		}
	}
	r.groups.emitAll(r.emitRow)
}

// The function `reassigning` wraps the row callback if the groups are computed before they are sent. The wrapper
// repeats the select list's assignments when a row is sent. So after GROUP BY … ORDER BY … LIMIT 1, a variable has the
// value of the returned row.
func reassigning(ctx *eval.Context, s *planner.Select, each func([]values.Value) bool) func([]values.Value) bool {
	if s.Reassigns == nil || s.ExistsOnly {
		return each
	}
	return func(row []values.Value) bool {
		for _, i := range s.Reassigns {
			a := s.Items[i].Expr.(*expressions.Assignment)
			ctx.Session.SetVariable(a.Name, row[i], a.Type())
		}
		return each(row)
	}
}

// withLateCalls wraps the row callback, so that it receives rows with the values of Select.LateCalls.
func withLateCalls(ctx *eval.Context, s *planner.Select, inner bool, each func([]values.Value) bool) func([]values.Value) bool {
	var whole []values.Value
	return func(row []values.Value) bool {
		if !inner {
			defer ctx.Release(ctx.Mark())
		}
		whole = append(whole[:0], row...)
		for _, i := range s.LateCalls {
			whole[i] = s.Items[i].Expr.Eval(ctx)
		}
		return ctx.Err == nil && each(whole)
	}
}

// accumulate adds the current row to its group.
func (r *selectRun) accumulate() bool {
	if r.group.Streaming {
		return r.groups.addStreaming(r.emitRow)
	}
	return r.groups.add()
}

func itemTypes(s *planner.Select) []*values.Type {
	types := make([]*values.Type, len(s.Items))
	for i := range s.Items {
		types[i] = s.Items[i].Expr.Type()
	}
	return types
}

// emitRow builds a result row from the current joined row or group, and passes it through HAVING, DISTINCT and ORDER
// BY.
func (r *selectRun) emitRow() bool {
	if r.counters.group.countRow(); r.windows != nil {
		return r.windows.add()
	}
	if !r.inSubquery {
		mark := r.ctx.Mark()
		defer r.ctx.Release(mark)
	}
	if len(r.s.Having) == 0 {
		return r.skipsRow() || r.project()
	}
	if r.s.ItemsFirst {
		r.evalItems()
	}
	if !r.satisfiesHaving() {
		return r.ctx.Err == nil
	}
	return r.project()
}

// skipsRow counts the current row and returns true if LIMIT is certain to exclude it.
func (r *selectRun) skipsRow() bool {
	skips := r.distinct == nil && r.sort == nil && (r.limit.seen < r.limit.offset || r.limit.onlyCounts() && !r.s.UsesTempTable)
	if skips {
		r.counters.project.countRow()
		r.limit.seen++
	}
	return skips
}

func (r *selectRun) satisfiesHaving() bool {
	for _, k := range r.s.HavingItems {
		r.ctx.Aggregates[k.Number] = r.havingValue(k.Item)
	}
	return allTrue(r.ctx, r.s.Having)
}

// project evaluates the select list, and passes the row through DISTINCT, ORDER BY and LIMIT.
func (r *selectRun) project() bool {
	if r.ctx.Err != nil {
		return false
	}
	if r.counters.project.countRow(); r.s.ExistsOnly && r.distinct == nil {
		return r.send(r.row)
	}
	if !r.s.ItemsFirst {
		r.evalItems()
	}
	for _, k := range r.s.HavingItems {
		r.row[k.Item] = r.ctx.Aggregates[k.Number]
	}
	if r.s.Rollup && r.s.RollupSlots == nil {
		for i := range r.row {
			if v, ok := r.rollupKey(i); ok {
				r.row[i] = v
			}
		}
		if !r.s.UsesTempTable {
			r.restoreRollupColumns()
		}
	}
	if r.ctx.Err != nil {
		return false
	}
	for i := 0; r.distinct != nil && i < len(r.row); i++ {
		if m := r.row[i].AsTemporal(); r.row[i].IsTemporal() && m.Micros != 0 && !r.s.Items[i].Expr.Type().Merged && !eval.IsConstant(r.s.Items[i].Expr) {
			r.row[i] = truncateToSeconds(r.row[i])
		} else if r.row[i].Kind == values.DecimalKind && (r.s.UsesTempTable || r.s.UnknownToMySQL55()) && !eval.IsConstant(r.s.Items[i].Expr) {
			r.row[i] = r.ctx.RoundToScale(r.row[i], r.s.Items[i].Expr)
		}
	}
	if r.distinct != nil && !r.distinct.add(r.ctx, r.row, r.keysAndCarriedRows) {
		return r.ctx.Err == nil
	}
	row := packRows(slices.Clip(r.row), r.ctx, r.s.Carried)
	if r.counters.distinct.countRow(); r.sort != nil {
		return r.sort.add(r.ctx, row)
	}
	return r.send(row)
}

// rollupKey returns the value of an item that is a key of a ROLLUP summary row. A key such as LEFT(a, 4)
// cannot be computed again there, because a later key may have made its column NULL.
func (r *selectRun) rollupKey(item int) (v values.Value, ok bool) {
	if !r.s.Rollup || r.groups.level == len(r.s.Group) {
		return v, false
	}
	for i, o := range slices.Backward(r.s.Group) {
		if o.Item == item && i >= r.groups.level {
			return v, true
		}
		if o.Item == item {
			return r.groups.current.keys[i], true
		}
	}
	return v, false
}

// havingValue returns the value of an item that HAVING refers to.
func (r *selectRun) havingValue(item int) values.Value {
	if v, ok := r.rollupKey(item); ok {
		return v
	}
	if r.s.ItemsFirst {
		return r.row[item]
	}
	return r.asStored(item, r.s.Items[item].Expr.Eval(r.ctx))
}

// evalRollupItems evaluates the select list for a super-aggregate row. Only items with aggregates raise warnings;
// the other items have already raised theirs for the regular groups.
func (r *selectRun) evalRollupItems() {
	warn := r.ctx.Session.Warn
	for i := range r.s.Items {
		if !r.s.ItemHasAggregate(i) {
			r.ctx.Session.Warn = nil
		}
		r.row[i], r.ctx.Session.Warn = r.evalItem(i), warn
	}
}

// evalItems evaluates the select list.
func (r *selectRun) evalItems() {
	if r.groups != nil {
		defer func(read int) { r.ctx.RowNumber = read }(r.ctx.RowNumber)
		if r.ctx.RowNumber = r.groups.rowNumber; r.s.UsesTempTable { // the temporary table is read
			r.ctx.RowNumber = r.rowsSent + 1
		}
	}
	if r.s.Rollup && r.s.RollupSlots == nil && r.groups.level < len(r.s.Group) && !r.s.UsesTempTable {
		r.evalRollupItems()
		return
	}
	for i := range r.s.Items {
		if slices.Contains(r.late, i) {
			continue
		}
		if r.row[i] = r.evalItem(i); r.store != nil && r.ctx.Err == nil {
			r.store(i, r.row[i])
		}
	}
}

// evalItem evaluates one select item, and truncates the value as the item's temporary table column would.
func (r *selectRun) evalItem(i int) values.Value {
	e := r.s.Items[i].Expr
	var v values.Value
	if at := slices.IndexFunc(r.s.EarlyItems, func(e planner.EarlyItem) bool { return e.Item == i }); at >= 0 && r.groups.current.earlyValues != nil {
		v = r.groups.current.earlyValues[at]
	} else if r.groups != nil && r.groups.lastRow != nil && planner.SubquerySeesLastRow(e) {
		r.ctx.EnterOuterRows = r.groups.switchToLastRow
		v = e.Eval(r.ctx)
		r.ctx.EnterOuterRows = nil
	} else {
		v = e.Eval(r.ctx)
	}
	if v.IsNull() && r.s.UsesTempTable && r.groups != nil && r.groups.current.rows == 0 && len(r.s.Group) == 0 && !eval.IsConstant(e) {
		return e.Type().Zero()
	}
	if r.s.Grouped || r.s.UsesTempTable {
		v = mergedBitsAsNumber(v, e.Type())
	}
	return r.asStored(i, v)
}

// asStored converts the value of a select item as its temporary table column would do.
func (r *selectRun) asStored(i int, v values.Value) values.Value {
	if r.s.TempColumns == nil || r.s.TempColumns[i] == nil {
		return v
	}
	return r.ctx.StoreInTempColumn(v, r.s.Items[i].Expr.Type(), r.s.TempColumns[i])
}

// keysAndCarriedRows returns the extra values that DISTINCT stores with a spilled row.
func (r *selectRun) keysAndCarriedRows() []values.Value {
	var keys []values.Value
	if r.sort != nil {
		keys = r.sort.evalKeys(r.ctx, r.row)
	}
	return packRows(keys, r.ctx, r.s.Carried)
}

// emitSpilled passes on a row that DISTINCT spilled and found to be unique only at the end.
func (r *selectRun) emitSpilled(row, extra []values.Value) bool {
	r.counters.distinct.countRow()
	if r.sort == nil {
		return r.send(append(row, extra...))
	}
	n := len(r.sort.orders)
	return r.sort.addWithKeys(r.ctx, extra[:n:n], append(row, extra[n:]...))
}

// allTrue reports whether all conditions are true.
func allTrue(ctx *eval.Context, conditions []eval.Expression) bool {
	for _, c := range conditions {
		if v := c.Eval(ctx); !ctx.IsTrue(&v) {
			return false
		}
	}
	return ctx.Err == nil
}

// A limiter implements LIMIT and OFFSET.
type limiter struct {
	offset, count int64 // a negative count means no limit
	seen          int64
	countAll      bool // rows after the limit are counted too, for SQL_CALC_FOUND_ROWS
}

func newLimiter(ctx *eval.Context, l *planner.Limit, all bool) limiter {
	made := limiter{count: -1, countAll: all}
	if l == nil {
		return made
	}
	if l.Offset != nil {
		made.offset = evalLimit(ctx, l.Offset)
	}
	if l.Count != nil {
		made.count = evalLimit(ctx, l.Count)
	}
	if made.offset < 0 { // the offset exceeds the int64 range
		made.offset = math.MaxInt64
	}
	if made.count > math.MaxInt64-made.offset { // frameworks write the largest integer for an OFFSET without a LIMIT
		made.count = -1
	}
	return made
}

func evalLimit(ctx *eval.Context, e eval.Expression) int64 {
	v := e.Eval(ctx)
	invalid := v.Kind == values.Int && v.Int() < 0
	if (v.Kind == values.Double || v.Kind == values.DecimalKind || v.Kind == values.String) && ctx.Session.Personality.DerivesParameterTypes() {
		x, _ := v.ToDouble()
		invalid = x < 0 || x > math.MaxUint64 || x != math.Trunc(x) // some drivers send every number as a DOUBLE or a string
	}
	if invalid { // it is a parameter, because the parser rejects such literals
		ctx.Fail(errno.New(errno.WrongArguments, "EXECUTE"))
	}
	return v.Int()
}

// onlyCounts reports whether the limit has been reached and further rows are counted for SQL_CALC_FOUND_ROWS.
func (l *limiter) onlyCounts() bool { return l.countAll && l.count >= 0 && l.seen-l.offset >= l.count }

// rowsNeeded returns how many rows a sort must keep, or 0 for all.
func (l *limiter) rowsNeeded() int {
	if l.count < 0 || l.count > 1<<20 || l.offset > 1<<20 {
		return 0
	}
	return int(l.offset + l.count)
}

func (l *limiter) emit(row []values.Value, each func([]values.Value) bool) bool {
	l.seen++
	if l.seen <= l.offset {
		return true
	}
	if l.count >= 0 && l.seen > l.offset+l.count {
		return l.countAll
	}
	more := each(row)
	return more && (l.countAll || l.count < 0 || l.seen < l.offset+l.count)
}
