package innodb

import (
	"cmp"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// An mvccScan is a transaction's cursor. It merges the rows in the pages with the row versions in memory, as a
// consistent read or as a locking read.
type mvccScan struct {
	t                 *Transaction
	index             *indexState
	pages             *cursor
	view              mvcc.ReadView // prevents the purge of versions that are newer than the cursor's pages
	lock              disk.LockMode
	wait              disk.WaitPolicy
	low               [][]byte
	lowOpen           bool
	high              [][]byte
	highOpen          bool     // the row at `high` is excluded
	uniqueLookup      bool     // at most one row matches
	equality          bool     // both bounds are equal: the following row is not examined
	staysInRange      bool     // the row after the range is not locked
	rowsOnly          bool     // see locksRowsOnly
	complete          bool     // the row at the upper bound has been returned, and no other row can have its key
	withIDs           bool     // even a consistent read sets Row.ID
	covered           bool     // a covering index: clustered records are not locked
	locks             [2]int   // the transaction's lock count before and after it locked the last row
	semiConsistentKey [][]byte // key of the last semi-consistent read
	reread            bool     // that row must be read again with a lock
	rangeLock         *mvcc.RangeLock
	lockedKey         [][]byte // the last row that SKIP LOCKED has left out

	last       [][]byte  // key of the row returned last; nil: see onPage
	lastBuf    keyCopy   // storage for last
	skipped    keyCopy   // key of a stored row that was skipped
	onPage     bool      // the page cursor is on the row returned last
	pending    *disk.Row // the page cursor's next row, which has no values before readStored
	emitted    bool      // a row has been returned
	pendingKey [][]byte
	done       bool
	failed     error
	row        disk.Row
	id         []byte
	shortID    [24]byte // inline storage for id
	scratch    [][]byte
	found      candidate // the result of nextCandidate
	run        unchangedRun
	guard      *mvcc.Guard // the transaction's for a locking read, else ownGuard
	ownGuard   mvcc.Guard
	cleanAt    uint64     // see isClean
	rowsAhead  int32      // following records whose rows have been prefetched
	rowsWindow int32      // see prefetchRows
	batch      *pageBatch // nil before the first NextBatch

	epoch     uint64  // the table's epoch when the page cursor was positioned
	resume    keyCopy // the page cursor's lower bound after a refresh
	isLost    bool    // a deferred read has closed the page cursor
	readsUndo bool    // in this epoch, stored records may be too new for the view
	stored    *storedVersion
	misses    tablespace.Misses
}

// Scan reads a table as the transaction sees it.
func (t *Transaction) Scan(opened disk.OpenTable, s *disk.Scan, lock disk.LockMode) (disk.Cursor, error) {
	if t.Ended != nil {
		return nil, t.Ended
	}
	r, ok := opened.(*openTable)
	if !ok || t.store == nil {
		return opened.Scan(s)
	}
	if err := r.canWrite(); err != nil {
		if buffer.IsTransient(err) { // other transactions may be able to change the table
			return nil, err
		}
		return opened.Scan(s)
	}
	if !t.referenced { // parallel scans only read the flag
		t.referenced = true
	}
	if len(s.Turns) > 0 {
		return &turningScan{t: t, table: r, rest: *s, lock: lock, group: noRows{}}, nil
	}
	if s.Reverse {
		return t.scanInReverse(r, s, lock), nil
	}
	ts := t.engine.stateOf(r)
	if lock == disk.LockNone && t.Options.Isolation == disk.Serializable && !t.Options.ReadOnly {
		lock = disk.LockShared
	}
	if s.Search != nil {
		return t.search(r, s, lock)
	}
	if err := t.awaitLoad(ts, lock, s.Wait); err == mvcc.ErrWouldWait && s.Wait != disk.WaitForLock {
		return scanOfLockedTable(s.Wait)
	} else if err != nil {
		return nil, err
	}
	c := &mvccScan{t: t, index: ts.indexStates[0], lock: lock, low: s.Low, lowOpen: s.LowOpen, high: s.High, highOpen: s.HighOpen}
	c.id, c.withIDs = c.shortID[:0], s.WithIDs
	if s.Index >= 0 {
		x := r.indexes[s.Index]
		for _, o := range ts.indexStates {
			if o.name == x.name {
				c.index = o
			}
		}
	}
	if lock == disk.LockNone && t.SnapshotPredates(c.index.completeFrom) {
		return nil, ErrIndexTooNew
	}
	c.low, c.high = c.index.truncateBound(ts.table, c.low), c.index.truncateBound(ts.table, c.high)
	pages := *s
	if s.FromID != nil && s.Index < 0 {
		from, err := ts.parseRowID(s.FromID)
		if err != nil {
			return nil, err
		}
		c.low, pages.Low = from, from
	}
	if lock != disk.LockNone {
		pages.High = nil             // the row after the range is locked, too
		if lock != disk.LockShared { // a writer needs all columns
			pages.Columns = nil
		}
		c.wait, c.staysInRange = s.Wait, s.Wait != disk.WaitForLock || !t.engine.personality.LocksRowAfterRange()
		c.rowsOnly = locksRowsOnly(r.table, s)
		c.covered = lock == disk.LockShared && c.index.position > 0 && c.index.covers(r.table, s.Columns)
		c.equality = len(c.low) > 0 && len(c.high) == len(c.low) && !c.lowOpen && !c.highOpen && c.index.compareKeys(c.low, c.high) == 0
		c.uniqueLookup = c.equality && len(c.low) == c.index.UniqueFields && !hasNull(c.low)
	}
	if err := c.open(r, &pages); err != nil {
		c.guard.ReleaseView(&c.view)
		return nil, err
	}
	return c, nil
}

// open sets up the scan's read view and starts to read the pages.
func (c *mvccScan) open(r *openTable, pages *disk.Scan) (err error) {
	t := c.t
	(&btree{index: c.index.index, space: r.space}).prefetchSeek(c.low)
	c.chooseGuard()
	c.enter()
	defer c.guard.Leave()
	t.OpenView(&c.view, c.lock != disk.LockNone, c.isDirty())
	err = c.repeat(func() (err error) {
		c.pages, err = r.openCursor(pages, &c.misses)
		return err
	})
	if err != nil {
		return err
	}
	c.pages.owner, c.done = c, c.lock == disk.LockNone && t.predatesLoad(c.index.state)
	c.notePages()
	c.beginUnchanged()
	return nil
}

// chooseGuard gives a consistent read a Guard of its own, since several can run in parallel.
func (c *mvccScan) chooseGuard() {
	if c.guard = &c.t.Guard; c.lock == disk.LockNone {
		c.ownGuard = c.guard.Sibling()
		c.guard = &c.ownGuard
	}
}

// enter takes the latch, under which no page is split or merged.
func (c *mvccScan) enter() {
	c.guard.EnterScan(c.lock != disk.LockNone, c.isDirty())
	c.misses.Left = deferredReadsMax
}

func (c *mvccScan) isDirty() bool { return c.t.Options.Isolation == disk.ReadUncommitted }

// isClean reports whether a consistent read can ignore the versions in memory, for the pages that it has pinned so far.
// Versions that are newer than its view matter only once the pages have them, and a commit appends its redo before that. The
// latch is held.
func (c *mvccScan) isClean() bool {
	now := c.t.store.log.LSN()
	if c.cleanAt == now && !c.isDirty() {
		return true
	}
	if c.index.state.HasVersions() {
		return false
	}
	c.cleanAt = now
	return true
}

// isOverridden reports whether versions in memory override the pending record. Each record is checked only when the
// scan reaches it, because those versions are purged as soon as their last read view closes.
func (c *mvccScan) isOverridden() bool {
	c.scratch = c.index.rowKey(c.pendingKey, c.scratch)
	if c.pages.rowLookup != nil || c.readsUndo && c.index.position > 0 { // no commit may change the row before it is looked up
		c.guard.LatchKey(c.index.state.indexStates[0].Index, c.scratch)
	}
	return c.index.state.Overrides(c.guard, &c.view, c.scratch)
}

// A candidate is the next row of a cursor.
type candidate struct {
	key     [][]byte
	version *mvcc.Version // nil: use the stored row
	absent  bool          // there is no row to return, but a locking read must wait for the transaction that is adding one
	gap     bool          // the key is past the end and has no row
}

// nextCandidate finds the row after the last one returned. It returns nil at the end. It may release the latch
// meanwhile.
func (c *mvccScan) nextCandidate() (*candidate, error) {
	for {
		found, tired, err := c.searchCandidate()
		if c.misses.Deferred() {
			if err = c.fetch(); err != nil {
				return nil, err
			}
			continue
		}
		if err == mvcc.ErrRetry {
			continue
		}
		if !tired {
			return found, err
		}
		if c.pastEnd(c.skipped.key) {
			c.found = candidate{key: c.skipped.key, gap: true}
			return &c.found, nil
		}
		if err = c.yield(); err != nil && err != mvcc.ErrRetry {
			return nil, err
		}
	}
}

// searchCandidate is like nextCandidate, but never releases the latch. The result `tired` means that it paused at
// c.skipped, so that the caller can yield the latch.
func (c *mvccScan) searchCandidate() (found *candidate, tired bool, err error) {
	if err = c.refresh(); err != nil {
		return nil, false, err
	}
	plain := c.lock == disk.LockNone && !c.readsUndo && !c.withIDs && c.isClean()
	unsaved := 0 // the origin of the row returned last, as long as its key is not saved
	if c.last == nil && c.onPage {
		// Versions, locks and repeated searches need the position as a key, and so does a leaf that a commit may have changed.
		if unsaved = c.pages.origin; !plain || !c.pages.endsInLeaf() {
			if unsaved, err = 0, c.savePositionAt(unsaved); err != nil {
				return nil, false, err
			}
		}
	}
	for skips := range skipsPerLatch {
		if c.pending == nil && !c.pages.done {
			if c.pending, err = c.pages.Next(); err != nil {
				return nil, false, err
			}
			c.onPage = false
		}
		if plain {
			if found, err = c.readPlain(unsaved); found != nil || err != nil {
				return found, false, err
			}
		}
		if c.pending != nil {
			if err := c.pages.readKey(); err != nil {
				return nil, false, err
			}
			c.pendingKey = c.pages.record
		}
		if !plain {
			if found, err = c.mergeCandidate(skips > 0); found != nil || err != nil {
				return found, false, err
			}
		}
		if c.pending == nil {
			return nil, false, nil
		}
		c.skipped.set(c.pendingKey) // in this view the row is moved, deleted or not yet inserted
		c.pending = nil
	}
	return nil, true, nil
}

// readPlain reads the pending record, if there is one, without regard to versions. It returns mvcc.ErrRetry if a commit may
// have changed a leaf that the scan has pinned since it was found clean. For `unsaved`, see searchCandidate.
func (c *mvccScan) readPlain(unsaved int) (found *candidate, err error) {
	if c.pending != nil {
		c.pendingKey = nil
		found, err = c.readStored()
	}
	switch {
	case c.misses.Deferred() && unsaved != 0:
		return nil, cmp.Or(c.savePositionAt(unsaved), err)
	case unsaved != 0 && (c.pending == nil || c.pages.rowLookup == nil) || c.isClean():
		return found, err
	case unsaved != 0:
		return nil, cmp.Or(c.savePositionAt(unsaved), mvcc.ErrRetry)
	}
	return nil, mvcc.ErrRetry
}

// mergeCandidate returns the first row up to the pending record, from memory or from the pages. If `passed` is set, the
// search starts after c.skipped.
func (c *mvccScan) mergeCandidate(passed bool) (found *candidate, err error) {
	storedCounts := c.pending != nil && !c.isOverridden() // first, so that the search finds versions that are added meanwhile
	key, v := c.nextVersioned(passed)
	storedCounts = storedCounts && (key == nil || v == nil && c.index.compareKeys(key, c.pendingKey) == 0)
	if c.guard.Retry() {
		return nil, mvcc.ErrRetry
	}
	if storedCounts {
		found, err = c.readStored()
	}
	if found == nil && err == nil && key != nil {
		c.found = candidate{key: key, version: v, absent: v == nil}
		return &c.found, nil
	}
	return found, err
}

// nextVersioned returns the next row if it is one with versions in memory; see mvcc.Index.NextVisible.
func (c *mvccScan) nextVersioned(passed bool) (key [][]byte, v *mvcc.Version) {
	from, open := c.last, true
	switch {
	case passed:
		from = c.skipped.key
	case from == nil:
		from, open = c.low, c.lowOpen
	}
	var until [][]byte
	if c.pending != nil {
		until = c.pendingKey
	}
	return c.index.NextVisible(c.guard, &c.view, from, open, until)
}

// A keyCopy is an index key that owns its memory.
type keyCopy struct {
	key    [][]byte
	memory []byte
}

func (k *keyCopy) set(key [][]byte) { k.key, k.memory = mvcc.CloneInto(k.key, k.memory, key) }

// savePosition copies the key of the current row.
func (c *mvccScan) savePosition(key [][]byte) {
	c.lastBuf.set(key)
	c.last = c.lastBuf.key
}

// savePositionAt is savePosition for a record of the current leaf.
func (c *mvccScan) savePositionAt(origin int) error {
	pages := c.pages
	if _, _, err := pages.keyLayout.Parse(pages.page.Data, origin, pages.compact, pages.record, nil); err != nil {
		return err
	}
	c.savePosition(pages.record)
	return nil
}

// Next returns the next row.
func (c *mvccScan) Next() (*disk.Row, error) {
	if c.done || c.failed != nil {
		return nil, c.failed
	}
	if c.run.open {
		if row := c.nextUnchanged(); row != nil || c.done {
			return row, nil
		}
	}
	if c.pages.space.IsCold() {
		c.prefetchNext()
	}
	c.enter()
	defer c.guard.Leave()
	if c.lock != disk.LockNone {
		defer c.t.EndWait()
		return c.finish(c.nextLocked())
	}
	if err := c.t.Ended; err != nil {
		return c.finish(nil, err)
	}
	found, err := c.nextCandidate()
	if err != nil || found == nil || found.key != nil && c.pastEnd(found.key) {
		return c.finish(nil, err)
	}
	if c.withIDs {
		c.scratch = c.index.rowKey(found.key, c.scratch)
		c.id = appendRowID(c.id[:0], c.scratch)
		row := c.emit(found)
		row.ID = c.id
		return row, nil
	}
	row := c.emit(found)
	if found.version == nil {
		c.beginUnchanged()
	}
	return row, nil
}

func (c *mvccScan) finish(row *disk.Row, err error) (*disk.Row, error) {
	c.done, c.failed = row == nil, err
	return row, err
}

// pastEnd reports whether a key is past the upper bound.
func (c *mvccScan) pastEnd(key [][]byte) bool {
	if len(c.high) == 0 {
		return false
	}
	order := c.index.compareKeys(key, c.high)
	return order > 0 || order == 0 && c.highOpen
}

// emit makes a candidate the current row.
func (c *mvccScan) emit(found *candidate) *disk.Row {
	if c.emitted = true; found.version == nil {
		row := c.pending
		c.pending, c.last, c.onPage = nil, nil, true
		return row
	}
	if c.pending != nil && c.index.compareKeys(found.key, c.pendingKey) == 0 {
		c.pending = nil
	}
	c.savePosition(found.key)
	c.onPage = false
	c.row = disk.Row{Form: disk.FormIndex, Values: found.version.Values}
	return &c.row
}

// nextLocked returns the next row, locked.
func (c *mvccScan) nextLocked() (*disk.Row, error) {
	t, o := c.t, c.index
	exclusive := c.lock != disk.LockShared
	insists := c.skipSemiConsistent()
	for {
		if err := t.Ended; err != nil || c.uniqueLookup && c.emitted || c.complete {
			return nil, err
		}
		found, err := c.nextCandidate()
		if err != nil {
			return nil, err
		}
		end := found == nil || c.pastEnd(found.key)
		if found == nil || end && (c.equality || c.staysInRange || found.gap) {
			if err = c.lockLastGap(found); err == mvcc.ErrRetry {
				continue
			}
			return nil, err
		}
		rowKey := found.key
		if o.position > 0 {
			c.scratch = o.rowKey(found.key, c.scratch)
			rowKey = c.scratch
		}
		if c.guard.LatchKey(o.state.indexStates[0].Index, rowKey); c.guard.Retry() {
			continue
		}
		wanted := rowKey
		if c.covered {
			wanted = nil
		}
		if c.lock == disk.LockUpdate && !insists && !c.usesGapLocks() && !c.uniqueLookup && !end && o.position == 0 && !t.CanLock(o.Index, found.key, found.key, true) {
			if row := c.readSemiConsistent(found); row != nil {
				return row, nil
			}
			continue
		}
		if c.wait != disk.WaitForLock && !t.CanLock(o.Index, found.key, wanted, exclusive) {
			if c.wait == disk.NoWait {
				return nil, disk.ErrRowLocked
			}
			c.complete = c.uniqueLookup || c.endsAtRow(found.key)
			c.skipLocked(found.key)
			continue
		}
		c.locks[0] = t.LockCount()
		now, err := t.WaitForRow(o.Index, found.key, wanted, exclusive)
		if err != nil {
			return nil, err
		}
		if !now {
			continue
		}
		if found.absent {
			return nil, c.pages.pageError(o.root, ErrCorruptIndex) // the row's writer could not be found
		}
		if err = c.lockNextKey(found.key, exclusive); err == mvcc.ErrRetry {
			continue
		} else if err != nil {
			return nil, err
		}
		if !c.covered {
			t.LockRecord(o.state.indexStates[0].Index, rowKey, exclusive)
		}
		if c.locks[1] = t.LockCount(); c.locks[1] > c.locks[0] {
			if err = t.CheckLockMemory(); err != nil {
				return nil, err
			}
		}
		if end {
			return nil, nil
		}
		c.id, c.complete = appendRowID(c.id[:0], rowKey), c.staysInRange && c.endsAtRow(found.key)
		row := c.emit(found)
		row.ID = c.id
		return row, nil
	}
}

// readSemiConsistent returns the last committed version of a row that another transaction has locked, or nil if
// there is none.
func (c *mvccScan) readSemiConsistent(found *candidate) *disk.Row {
	c.semiConsistentKey = mvcc.Clone(found.key)
	switch {
	case found.absent:
		c.skipSemiConsistent()
		return nil
	case found.version == nil:
		c.row = *c.pending
	default:
		c.row = disk.Row{Form: disk.FormIndex, Values: found.version.Values}
	}
	c.id = appendRowID(c.id[:0], found.key)
	c.row.ID, c.row.SemiConsistent = c.id, true
	return &c.row
}

// skipSemiConsistent moves past the last semi-consistent row, unless it must be read again.
func (c *mvccScan) skipSemiConsistent() (insists bool) {
	if c.semiConsistentKey != nil && !c.reread {
		c.passKey(c.semiConsistentKey)
	}
	insists, c.semiConsistentKey, c.reread = c.reread, nil, false
	return insists
}

// passKey moves past a candidate without returning it.
func (c *mvccScan) passKey(key [][]byte) {
	if c.pending != nil && c.index.compareKeys(key, c.pendingKey) == 0 {
		c.pending = nil
	}
	c.savePosition(key)
	c.onPage, c.misses.Left = false, deferredReadsMax
}

// RereadLocked makes Next wait for the lock of the last row, which came from a semi-consistent read.
func (c *mvccScan) RereadLocked() { c.reread = true }

// UnlockRow releases the last row's lock at the isolation levels that lock only matching rows.
func (c *mvccScan) UnlockRow() {
	if c.lock == disk.LockNone || c.usesGapLocks() || c.semiConsistentKey != nil {
		return
	}
	c.guard.Enter()
	defer c.guard.Leave()
	c.t.ReleaseLocks(c.locks[0], c.locks[1]) // locks taken by the condition's subqueries are kept
	c.locks[1] = c.locks[0]
}

// usesGapLocks reports whether the isolation level takes gap locks.
func (c *mvccScan) usesGapLocks() bool {
	return c.t.Options.Isolation >= disk.RepeatableRead && !c.rowsOnly
}

// locksRowsOnly reports whether a scan is SKIP LOCKED on a descending key. Such a key is stored in ascending order, so its
// gaps are not MySQL's, and locking them would keep the workers of a queue from updating the rows that they have claimed.
func locksRowsOnly(t *disk.Table, s *disk.Scan) bool {
	return s.Wait == disk.SkipLocked && s.Index >= 0 && slices.ContainsFunc(t.Indexes[s.Index].Parts, func(p disk.KeyPart) bool { return p.Descending })
}

// lockNextKey takes a next-key lock: the row and the gap before it. A unique lookup, or a level without gap locks,
// locks only the row.
func (c *mvccScan) lockNextKey(key [][]byte, exclusive bool) error {
	if !c.usesGapLocks() || c.uniqueLookup {
		c.t.LockRecord(c.index.Index, key, exclusive)
		return nil
	}
	if c.startsAtRow(key) {
		c.t.LockRecord(c.index.Index, key, exclusive)
		c.lowOpen = true
		return nil
	}
	return c.lockUpTo(key, false)
}

// startsAtRow reports whether a row's primary key equals the scan's lower bound. The gap before the row is then outside
// the range.
func (c *mvccScan) startsAtRow(key [][]byte) bool {
	return !c.emitted && !c.lowOpen && c.index.position == 0 && len(c.low) == len(key) && c.index.compareKeys(key, c.low) == 0
}

// endsAtRow reports whether a row's primary key equals the scan's upper bound.
func (c *mvccScan) endsAtRow(key [][]byte) bool {
	return c.index.position == 0 && len(c.high) == len(key) && c.index.compareKeys(key, c.high) == 0
}

// lockUpTo extends the scan's range lock. A new one starts after the last skipped row, or else after the row that precedes the
// scan's first row. It may return mvcc.ErrRetry.
func (c *mvccScan) lockUpTo(to [][]byte, open bool) (err error) {
	if c.rangeLock != nil && !c.rangeLock.Merged() {
		return c.t.MoveEnd(c.rangeLock, to, open)
	}
	from := c.lockedKey
	if from == nil {
		if from, err = c.index.gapStart(c.guard, c.low, c.lowOpen, &c.misses); c.misses.Deferred() {
			return cmp.Or(c.fetch(), mvcc.ErrRetry)
		} else if err != nil {
			return err
		}
	}
	c.rangeLock, err = c.t.LockRange(c.index.Index, from, to, open, c.lock != disk.LockShared)
	return err
}

// lockLastGap takes the gap lock between the last row and the next one.
func (c *mvccScan) lockLastGap(next *candidate) error {
	if !c.usesGapLocks() {
		return nil
	}
	if next == nil {
		return c.lockUpTo(nil, false)
	}
	return c.lockUpTo(next.key, true)
}

// Bytes returns how much the scan has read.
func (c *mvccScan) Bytes() int64 { return c.pages.Bytes() }

// Close ends the scan.
func (c *mvccScan) Close() {
	if c.pages == nil {
		return
	}
	c.done = true
	c.pages.Close()
	c.pages = nil
	c.guard.ReleaseView(&c.view)
}
