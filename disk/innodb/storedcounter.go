package innodb

import (
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// If the personality asks for it, the root of the clustered index holds the last AUTO_INCREMENT value that was given out.
// The counter is not transactional. A batch of commits stores all counters that have moved, in its own mini-transaction. A
// parallel commit stores those of its own tables, and leaves them in the queue.

// countersPerMtr limits the root pages that one mini-transaction changes for the counters.
const countersPerMtr = 8

// A movedCounter is a counter that a mini-transaction stores.
type movedCounter struct {
	table *tableState
	next  uint64
}

// A counterQueue lists the tables whose AUTO_INCREMENT counter may be ahead of the stored one.
type counterQueue struct {
	sync.Mutex // taken last
	tables     []*tableState
}

// queueCounter follows a change of the counter. Only the first change after a batch takes the lock.
func (ts *tableState) queueCounter() {
	if c := &ts.counter; !ts.engine.personality.StoresAutoIncrement() || c.queued.Load() || c.next.Load() <= 1 {
		return
	}
	q := &ts.engine.store.movedCounters
	q.Lock()
	defer q.Unlock()
	q.add(ts)
}

func (q *counterQueue) add(ts *tableState) {
	if !ts.counter.queued.Load() {
		q.tables = append(q.tables, ts)
		ts.counter.queued.Store(true)
	}
}

// countBeyond returns by how much the queue is longer than `limit`. If it is longer, countBeyond first removes the counters that
// parallel commits have stored, which a suspended mini-transaction may still list. store.writing is held.
func (q *counterQueue) countBeyond(limit int) int {
	q.Lock()
	defer q.Unlock()
	if len(q.tables) > limit {
		q.tables = slices.DeleteFunc(q.tables, func(ts *tableState) bool {
			c := &ts.counter
			c.queued.Store(false) // first, so that queueCounter misses no change
			isStored := c.next.Load() == c.stored.Load()
			c.queued.Store(!isStored)
			return isStored
		})
	}
	return len(q.tables) - limit
}

// isAhead reports whether the counter has to be stored. store.writing is held, at least shared.
func (c *autoIncrement) isAhead() bool { return c.queued.Load() && c.next.Load() != c.stored.Load() }

// noteMovedCounter makes the transaction's end store a table's counter, even if it has changed no row there.
func (t *Transaction) noteMovedCounter(ts *tableState) {
	if !t.engine.personality.StoresAutoIncrement() || slices.Contains(t.movedCounters, ts) {
		return
	}
	if t.movedCounters == nil {
		t.movedCounters = t.fewCounters[:0]
	}
	t.movedCounters = append(t.movedCounters, ts)
}

// passUpdatedValue moves the counter past a value that an update has stored.
func (t *Transaction) passUpdatedValue(ts *tableState, old, now [][]byte) {
	if !t.engine.personality.StoresAutoIncrement() {
		return
	}
	for i := range ts.table.Columns {
		if c := &ts.table.Columns[i]; c.Check == disk.CheckAutoIncrement && !equalValues(old[i], now[i]) {
			t.noteMovedCounter(ts)
			ts.AdvancePast(c.CounterValue(now[i], disk.FormIndex))
		}
	}
}

// rootCounter returns the page.RootCounter of the clustered index.
func (r *openTable) rootCounter(misses *tablespace.Misses) (uint64, error) {
	root, err := misses.Get(r.space, r.clustered.root)
	if err != nil {
		return 0, err
	}
	defer root.Release()
	return page.RootCounter(root.Data), nil
}

// modifyRoot returns the mini-transaction's copy of the root of a table's clustered index. Only its headers are valid.
func (m *mtr) modifyRoot(r *openTable) ([]byte, error) {
	m.noteTree(&btree{index: r.clustered, space: r.space})
	root, err := m.Patch(r.space, r.clustered.root)
	if err != nil {
		return nil, err
	}
	return root.Data, nil
}

// writeCounters adds the counters that moved first to the mini-transaction.
func (m *mtr) writeCounters() {
	s := m.store
	if !s.engine.personality.StoresAutoIncrement() {
		return
	}
	s.movedCounters.Lock()
	for _, ts := range s.movedCounters.tables[:min(len(s.movedCounters.tables), countersPerMtr)] {
		m.counters = append(m.counters, movedCounter{table: ts})
	}
	s.movedCounters.Unlock()
	for i := range m.counters {
		if c := &m.counters[i]; m.writeCounter(c) != nil { // an unreadable root must fail only the commits of its own table
			c.next = 0 // a later commit tries again
		}
	}
}

func (m *mtr) writeCounter(c *movedCounter) error {
	if c.next = c.table.counter.next.Load(); c.table.evicted.Load() {
		return nil
	}
	root, err := m.modifyRoot(c.table.openTable)
	if err == nil {
		page.SetRootCounter(root, c.next-1)
	}
	return err
}

// publishCounters notes the stored values. A batch also removes its counters from the queue, and appends those that have
// moved again.
func (m *mtr) publishCounters() {
	for _, c := range m.counters {
		c.table.counter.stored.Store(c.next)
	}
	if len(m.counters) == 0 || m.isShared {
		return
	}
	q := &m.store.movedCounters
	q.Lock()
	defer q.Unlock()
	q.tables = slices.DeleteFunc(q.tables, func(ts *tableState) bool { // not by position: see countBeyond
		return slices.ContainsFunc(m.counters, func(c movedCounter) bool { return c.table == ts })
	})
	for _, c := range m.counters {
		if c.table.counter.queued.Store(false); c.next != c.table.counter.next.Load() {
			q.add(c.table)
		}
	}
}

// storeCounters stores counters without a commit, until at most `left` of those that have moved so far remain. store.writing
// is held.
func (s *store) storeCounters(left int) (err error) {
	if !s.engine.personality.StoresAutoIncrement() {
		return nil
	}
	for moved := s.movedCounters.countBeyond(left); moved > 0 && err == nil; moved -= countersPerMtr {
		err = s.trySlice(func(m *mtr) (func(), error) {
			m.durability = redoSyncedSoon
			m.writeCounters()
			return nil, nil
		}, 1)
	}
	return err
}

var _ disk.CounterFollower = (*openTable)(nil)

// FollowCounter is AdvancePast for a partition whose table stores its counter in another partition.
func (r *openTable) FollowCounter(number uint64) {
	s := r.engine.store
	if s == nil || r.canWrite() != nil {
		return
	}
	ts := r.engine.stateOf(r)
	if r.engine.personality.StoresAutoIncrement() && !ts.counter.follows.Load() {
		ts.counter.follows.Store(true)
	}
	if ts.initAutoIncrement() == nil {
		s.Latch.RLock()
		defer s.Latch.RUnlock()
		ts.counter.raise(number)
	}
}

// StoreCounter takes over the counter from a partition that is about to be dropped or emptied.
func (r *openTable) StoreCounter(number uint64) error {
	s := r.engine.store
	if s == nil || r.canWrite() != nil || !r.engine.personality.StoresAutoIncrement() {
		return nil
	}
	r.FollowCounter(number)
	r.engine.stateOf(r).queueCounter()
	s.writing.Lock()
	err := s.storeCounters(0)
	s.writing.Unlock()
	if err != nil {
		return err
	}
	return s.checkLog(s.log.Sync())
}

// storeUnusedValues keeps the values of a transaction that rolls back from being given out again after a crash.
func (t *Transaction) storeUnusedValues() {
	if len(t.movedCounters) > 0 {
		t.store.writing.Lock()
		defer t.store.writing.Unlock()
		t.store.storeCounters(0) // after a failure, the next commit stores them
	}
}
