package vector

import (
	"slices"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
)

// A Table describes the rows of a scan, and what is computed from them.
type Table struct {
	Number     int // its position in eval.Context.Rows
	Columns    int
	Used       []bool // the columns that the cursor returns; nil: all
	Form       disk.Form
	Conditions []eval.Expression // a row must satisfy all of them
	// KeyFilters reject rows that satisfy Conditions but that a later join would drop. Applying the filters is optional,
	// so a row that fails them may still be returned.
	KeyFilters []KeyFilter
	Grouping   *Grouping // nil: every row is returned
	StopsEarly bool      // the caller may need only some rows, so the cursor is not read ahead
}

// A KeyFilter requires an integer expression to be in a set.
type KeyFilter struct {
	Key eval.Expression
	Set *atomic.Pointer[IntegerSet] // nil until the join has read its other side
}

// A Grouping allows a Scan to return one row in place of several that have the same keys.
type Grouping struct {
	Keys       []eval.Expression
	Aggregates []expressions.Aggregate
	Ordered    bool // rows with equal keys are adjacent
}

// A Scan returns the remaining rows of a cursor, except those that the Scan's kernels reject.
type Scan struct {
	ctx      *eval.Context
	table    Table
	compiled int  // how many conditions have kernels
	grouping bool // newly started workers group their rows

	queue  []*worker   // the workers with a cursor, in the order of their rows
	rest   disk.Cursor // the rows after those of the queue; nil: there are none
	spare  []*worker
	first  disk.Cursor // the caller's cursor
	before int64       // rows of the workers that have left the queue

	draining   bool // the output of queue[0] is being returned
	stored     int  // how many rows of its store were returned
	returned   int64
	searchedAt int64 // rows read at the last search for idle cores

	row      disk.Row
	position int64
	checked  int
	group    int // group of the current row; -1 for an ordinary row
}

// NewScan returns a Scan that continues reading from the cursor of a non-locking read. It returns nil if no kernel
// applies. The values of parameters and of other tables' columns are captured by this call. The caller closes the
// cursor after closing the Scan.
func NewScan(ctx *eval.Context, cursor disk.Cursor, table Table) *Scan {
	if _, batches := cursor.(disk.BatchCursor); table.StopsEarly && !batches {
		return nil
	}
	s := &Scan{ctx: ctx, table: table, first: cursor, compiled: len(table.Conditions)}
	w, compiled := s.newWorker()
	if len(w.filters) == 0 && w.grouper == nil {
		return nil
	}
	s.compiled, s.grouping, s.queue = compiled, w.grouper != nil, []*worker{w}
	s.row = disk.Row{Form: table.Form, Values: make([][]byte, table.Columns)}
	w.start(cursor, s.grouping)
	return s
}

// newWorker compiles the kernels for one worker. Kernels hold their own vectors, and so belong to one goroutine.
// newWorker also returns how many conditions have a kernel.
func (s *Scan) newWorker() (w *worker, compiled int) {
	t, c := &s.table, newCompiler(s.ctx, &s.table)
	w = &worker{killed: s.ctx.Session.Killed, source: source{width: t.Columns, lazy: t.StopsEarly}}
	for n := range t.Columns {
		if t.Used == nil || t.Used[n] {
			w.source.columns = append(w.source.columns, n)
		}
	}
	for _, condition := range t.Conditions[:s.compiled] {
		p := c.predicate(condition)
		if p == nil || !c.isSilent() {
			return w, len(w.filters)
		}
		w.filters = append(w.filters, p)
	}
	if compiled = len(w.filters); compiled < len(t.Conditions) {
		return w, compiled
	}
	for _, k := range t.KeyFilters {
		if x := c.exact(k.Key); x != nil && x.scale == 0 {
			filter, at := &keyTest{numberIn{x: x.numberKernel}, k.Set}, len(w.filters)
			if !c.mayDecline {
				at = 0 // the key filter is cheap, and no condition can have a side effect
			}
			w.filters = slices.Insert(w.filters, at, predicate(filter))
		}
	}
	if t.Grouping != nil && !t.StopsEarly {
		if g := c.grouper(t.Grouping); c.isSilent() {
			w.grouper = g
		}
	}
	return w, compiled
}

// Next returns the next row, or nil at the end. The row is valid until the next call.
func (s *Scan) Next() (*disk.Row, error) {
	for len(s.queue) > 0 {
		w := s.queue[0]
		if s.draining && s.takeOutput(w) {
			s.returned++
			return &s.row, nil
		}
		if err := s.advance(w); err != nil {
			return nil, err
		}
	}
	s.position = s.before
	return nil, nil
}

// takeOutput makes the next row of a worker's output the current one.
func (s *Scan) takeOutput(w *worker) (ok bool) {
	s.checked, s.group = s.compiled, -1
	if s.stored < len(w.store.positions) {
		if w.grouping {
			s.group = s.stored
		}
		w.store.load(s.stored, w.source.columns, s.row.Values)
		s.position = s.before + w.store.positions[s.stored]
		s.stored++
		return true
	}
	if len(w.selected) == 0 {
		return false
	}
	row, b := w.selected[0], w.batch
	for _, n := range w.source.columns {
		s.row.Values[n] = b.Columns[n].Value(b.Data, row)
	}
	if w.declined {
		s.checked = 0
	}
	w.selected, s.position = w.selected[1:], s.before+w.read+int64(row)+1
	return true
}

// advance produces more output. w is the first worker of the queue.
func (s *Scan) advance(w *worker) error {
	if w.finished != nil {
		w.wait()
		s.draining = true
		return nil
	}
	if s.draining {
		s.finishOutput(w)
	}
	if w.ended {
		return s.retire(w)
	}
	if err := s.startHelpers(w); err != nil {
		return err
	}
	s.draining = w.work(false)
	return nil
}

// finishOutput prepares a worker for more work after its output was returned.
func (s *Scan) finishOutput(w *worker) {
	if s.stored > 0 {
		grouped := int64(0)
		for i := 0; w.grouping && i < s.stored; i++ {
			grouped += w.grouper.rows[i]
		}
		if s.stored >= groupsMax/2 && w.grouping && grouped*2 < int64(s.stored)*3 { // almost every row is its own group
			s.grouping = false
		}
		w.clearStore()
	}
	w.grouping, s.draining, s.stored = s.grouping, false, 0
}

// retire removes the first worker, whose cursor has ended, from the queue.
func (s *Scan) retire(w *worker) error {
	if w.failed != nil {
		return w.failed
	}
	s.closeCursor(w)
	s.before += w.read
	if s.queue = slices.Delete(s.queue, 0, 1); len(s.queue) == 0 && s.rest != nil {
		w.start(s.rest, s.grouping)
		s.queue, s.rest = append(s.queue, w), nil
		return nil
	}
	s.spare = append(s.spare, w)
	return nil
}

func (s *Scan) closeCursor(w *worker) {
	if w.source.cursor != s.first {
		w.source.cursor.Close()
	}
}

// Position returns how many rows of the cursor the Scan has passed: up to the current row, or all of them at the end.
func (s *Scan) Position() int64 { return s.position }

// Checked returns how many of the leading conditions the current row is known to satisfy.
func (s *Scan) Checked() int { return s.checked }

// GroupRows returns how many rows the current row represents, or 0 if it is an ordinary row. If the result is not 0,
// the caller calls MergeGroup instead of adding the row to its accumulators.
func (s *Scan) GroupRows() int64 {
	if s.group < 0 {
		return 0
	}
	return s.queue[0].grouper.rows[s.group]
}

// MergeGroup adds the rows that the current row represents to the accumulators of Grouping.Aggregates. The row must be
// current in the context.
func (s *Scan) MergeGroup(into []expressions.Accumulator) {
	s.queue[0].grouper.merge(s.ctx, s.group, &s.row, into)
}

// StopGrouping makes the Scan return only ordinary rows, and reports whether that is already in effect. If not, a
// bounded number of rows and groups may still come first.
func (s *Scan) StopGrouping() (stopped bool) {
	s.grouping = false
	return !slices.ContainsFunc(s.queue, func(w *worker) bool { return w.grouping })
}

// Close waits for the helpers, and closes the cursors that the Scan has opened.
func (s *Scan) Close() {
	for _, w := range s.queue {
		if w.finished != nil {
			<-w.finished
		}
		s.closeCursor(w)
	}
	if s.rest != nil {
		s.rest.Close()
	}
	s.queue, s.rest = nil, nil
}
