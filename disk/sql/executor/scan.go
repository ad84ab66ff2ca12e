package executor

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/planner/keyrange"
	"github.com/pandabeardb/panda/disk/sql/vector"
)

// A scanner executes a planner.Scan.
type scanner struct {
	*pipeline
	op      *planner.Scan
	next    func() bool
	builder keyrange.Builder
	scan    disk.Scan   // the current range
	cursor  disk.Cursor // kept open for the next range; may be nil
	opened  int         // ranges read since the last Release
	matched bool        // a row has satisfied the filter in this run
	oneKey  bool        // this run reads one value of a unique key; see planner.Scan.ConstParts
	innodb  bool
	cache   lookupCache
	batch   batchPlan
	pruner  *scanPruner // nil unless the scan has a Pruning
}

// A scanPruner holds the partitions of a scanner's current run.
type scanPruner struct {
	planner.PartitionSelector
	parts []int
}

func (p *pipeline) newScanner(op *planner.Scan, next func() bool) *scanner {
	sc := &scanner{pipeline: p, op: op, next: next}
	if t := op.Table; t.Derived == nil && t.Source != nil && t.Source.Table != nil {
		sc.innodb = t.Source.Table.Transactional()
	}
	if op.Pruning != nil {
		sc.pruner = &scanPruner{}
	}
	p.holders = append(p.holders, sc)
	return sc
}

func (p *pipeline) compileScan(op *planner.Scan, next func() bool) func() bool {
	if rest := next; op.Kept != nil {
		p.constTables = op.Kept
		next = func() bool {
			p.constRows, _ = saveRows(p.ctx, op.Kept)
			return rest()
		}
	}
	switch {
	case op.Access.IndexMerge != nil:
		return p.compileIndexMerge(op, next)
	case op.Loose != nil:
		return p.compileLooseScan(op, next)
	case op.Extreme != nil:
		more := true
		sc := p.newScanner(op, func() bool {
			if op.Extreme.RawValue(p.ctx) == nil {
				return true
			}
			more = next()
			return false
		})
		return func() bool {
			more = true
			sc.run()
			return more && p.ctx.Err == nil
		}
	}
	return p.newScanner(op, next).run
}

// run reads all ranges of the access path.
func (sc *scanner) run() bool {
	if sc.matched = false; sc.numbering == numberPerScan && !sc.op.Const {
		sc.ctx.RowNumber = 1
	}
	ranges := sc.buildRanges()
	sc.oneKey = sc.op.ConstParts > 0 && len(ranges) == 1 && ranges[0].Point && len(ranges[0].Low) >= int(sc.op.ConstParts)
	for i := range ranges {
		if sc.op.Access.Reverse {
			i = len(ranges) - 1 - i
		}
		if !sc.readRange(sc.scanOf(&ranges[i])) {
			return false
		}
	}
	if sc.op.Const && !sc.matched {
		sc.ctx.ImpossibleWhere = true
	}
	return sc.ctx.Err == nil
}

var wholeTable = []keyrange.Range{{}}

// buildRanges evaluates the bounds of the access path for the current outer rows.
func (sc *scanner) buildRanges() []keyrange.Range {
	if sc.pruner != nil && !sc.prune() {
		return nil
	}
	if sc.op.Access.Parts == nil {
		return wholeTable
	}
	mark := sc.ctx.Mark()
	sc.builder.WarnsOfText = sc.op.Table.Lock != disk.LockNone && sc.ctx.Session.Personality.RejectsInvalidValues() // strict mode fails a write
	ranges := sc.builder.Build(sc.ctx, &sc.op.Access.Key)
	if sc.ctx.Release(mark); sc.ctx.Err != nil {
		return nil
	}
	return ranges
}

// prune selects the partitions for the current outer rows, and reports whether there are any.
func (sc *scanner) prune() bool {
	mark := sc.ctx.Mark()
	parts := sc.pruner.Select(sc.ctx, sc.op.Pruning)
	if sc.ctx.Release(mark); !slices.Equal(parts, sc.pruner.parts) {
		sc.closeKept() // the kept cursor reads different partitions
		sc.pruner.parts = append(sc.pruner.parts[:0], parts...)
	}
	return len(parts) > 0 && sc.ctx.Err == nil
}

func (sc *scanner) scanOf(r *keyrange.Range) *disk.Scan {
	a, t := &sc.op.Access, sc.op.Table
	sc.scan = disk.Scan{Index: a.Index, Columns: t.Used, Low: r.Low, High: r.High, LowOpen: r.LowOpen, HighOpen: r.HighOpen, Reverse: a.Reverse, AnyOrder: sc.batch.anyOrder,
		OfRange: a.Range != nil, Wait: t.Wait, Turns: a.Turns, Parts: t.NamedParts}
	if sc.pruner != nil {
		sc.scan.Parts = sc.pruner.parts
	}
	if t.Lock > disk.LockShared { // a row that may be changed needs all columns
		sc.scan.Columns = nil
	}
	return &sc.scan
}

// readRange reads one range, and calls `next` for each row that satisfies the filter.
func (sc *scanner) readRange(s *disk.Scan) bool {
	unique := sc.op.Access.UniqueLookup && len(s.Low) == len(sc.op.Access.Equal)
	if sc.opened++; unique && sc.opened > lookupCacheMinLookups && sc.op.Table.Lock == disk.LockNone {
		return sc.readCached(s)
	}
	c, err := sc.open(s)
	if err != nil {
		sc.ctx.Fail(err)
		return false
	}
	defer sc.close(c)
	unlocker, _ := c.(disk.RowUnlocker)
	count, following := sc.readCounters(s)
	found := sc.rowCounter()
	for read := 1; ; read++ {
		row, err := c.Next()
		*count++
		if count = following; err != nil {
			sc.ctx.Fail(err)
			return false
		}
		if row == nil {
			return true
		}
		if *found++; !sc.deliver(row, unlocker) {
			return false
		}
		if unique && !row.SemiConsistent {
			return true
		}
		if read == vector.Tuning.BatchAfter {
			if batches := sc.newBatchScan(c, s, row.Form); batches != nil {
				return sc.readBatches(batches, following)
			}
		}
	}
}

// deliver makes a row current, and calls `next` if the row satisfies the filter. unlocker may be nil.
func (sc *scanner) deliver(row *disk.Row, unlocker disk.RowUnlocker) (more bool) {
	if sc.reread != nil {
		var err error
		if row, err = sc.reread(row); err != nil {
			sc.ctx.Fail(err)
		}
		if row == nil {
			return err == nil
		}
	}
	return sc.deliverFiltered(row, sc.op.Filter, unlocker)
}

// deliverFiltered is like deliver, but tests only the given part of the filter.
func (sc *scanner) deliverFiltered(row *disk.Row, filter []eval.Expression, unlocker disk.RowUnlocker) (more bool) {
	ctx := sc.ctx
	if ctx.Rows[sc.op.Table.Number] = row; !sc.countRow() {
		return false
	}
	switch {
	case len(filter) > 0 && !sc.matches(filter):
		if more = ctx.Err == nil; unlocker != nil && !sc.op.KeepsLock && !sc.oneKey {
			unlocker.UnlockRow()
		}
	case row.SemiConsistent:
		unlocker.RereadLocked()
		return true
	default:
		sc.matched = true
		more = sc.next()
	}
	if sc.numbering != numberNone && !sc.op.Const {
		ctx.RowNumber++
	}
	return more
}

// open starts a scan with the row locks that the statement needs. It repositions the last cursor if it can.
func (sc *scanner) open(s *disk.Scan) (disk.Cursor, error) {
	if c := sc.cursor; c != nil {
		sc.cursor = nil
		if !s.LowOpen && !s.HighOpen && !s.Reverse {
			if ok, err := c.(disk.Seeker).Seek(s.Low, s.High); ok && err == nil {
				return c, nil
			}
		}
		c.Close() // if there is an error, opening a new cursor reports it
	}
	t := sc.op.Table
	source, err := openTable(sc.ctx, t)
	if err != nil {
		return nil, err
	}
	if m := sc.op.Access.Search; m != nil && m.Stored != nil {
		if s.Search = m.WordSearch(sc.ctx); sc.ctx.Err != nil {
			return nil, sc.ctx.Err
		}
	} else if m != nil {
		if find := m.Finder(sc.ctx); find != nil {
			return source.(positionScanner).ScanPositions(s.Columns, find)
		}
	}
	if t.Source == nil || t.Source.Table == nil || t.Derived != nil || sc.ctx.Reader == nil {
		return source.Scan(s)
	}
	lock := t.Lock
	if lock == disk.LockUpdate && !sc.op.Sole { // a row from a semi-consistent read cannot be joined
		lock = disk.LockExclusive
	}
	return sc.ctx.Reader.Scan(source, s, lock)
}

// A positionScanner is a table that can fetch the rows found by a FULLTEXT index.
type positionScanner interface {
	ScanPositions(columns []bool, find func() (positions []int64, ok bool)) (disk.Cursor, error)
}

// close ends the scan of a range. From the second range on, it keeps the cursor open, because more ranges are likely to
// follow.
func (sc *scanner) close(c disk.Cursor) {
	if _, seeks := c.(disk.Seeker); seeks && sc.opened > 1 && sc.op.Table.Lock == disk.LockNone && sc.op.Access.Parts != nil {
		sc.cursor = c
		return
	}
	c.Close()
}

func (sc *scanner) closeKept() {
	if sc.cursor != nil {
		sc.cursor.Close()
		sc.cursor = nil
	}
}

// Release closes the cursor that was kept.
func (sc *scanner) Release() {
	sc.closeKept()
	sc.opened, sc.cache, sc.scan = 0, lookupCache{}, disk.Scan{}
	sc.builder.Trim()
	if sc.pruner != nil {
		sc.pruner.Trim()
	}
}

// readCounters returns the Handler_read counters for the first row of a scan and for the following rows.
func (sc *scanner) readCounters(s *disk.Scan) (first, following *uint32) {
	reads := sc.ctx.Reads
	switch whole := len(s.Low)+len(s.High) == 0; {
	case sc.op.Access.Search != nil:
		return &reads.Next, &reads.Next
	case s.Index < 0:
		return &reads.RndNext, &reads.RndNext
	case s.Reverse && whole:
		return &reads.Last, &reads.Prev
	case s.Reverse:
		return &reads.Key, &reads.Prev
	case whole:
		return &reads.First, &reads.Next
	}
	return &reads.Key, &reads.Next
}

// rowCounter returns the counter of the rows that the table's engine has returned.
func (sc *scanner) rowCounter() *uint32 {
	if sc.innodb {
		return &sc.ctx.Reads.InnodbRows
	}
	return &sc.ctx.Reads.OtherRows
}

// openTable returns the rows of a table. A derived table is materialized on first use.
func openTable(ctx *eval.Context, t *planner.Table) (disk.OpenTable, error) {
	if t.Derived == nil && ctx.Reader != nil {
		return ctx.Reader.VisibleRows(t.Source.Rows), nil
	}
	if t.Derived == nil {
		return t.Source.Rows, nil
	}
	if t.Materialized != nil {
		return t.Materialized, nil
	}
	if t.SharesRowsOf != nil {
		t = t.SharesRowsOf
	}
	if t.Refill == planner.RefillPerScan {
		discardRows(ctx, t.Number)
	}
	if d, ok := ctx.DerivedRows[t.Number].(*derivedTable); ok {
		return d, nil
	}
	at, impossible := ctx.RowNumber, ctx.ImpossibleWhere
	d := materializeRows(ctx, t.Derived, t.Table)
	ctx.DerivedRows[t.Number], ctx.RowNumber, ctx.ImpossibleWhere = d, at, impossible
	return d, ctx.Err
}
