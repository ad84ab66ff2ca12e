package innodb

import (
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// If the personality asks for it, the root of the clustered index holds the last AUTO_INCREMENT value that was given out.
// The counter is not transactional: each commit stores all counters that have moved, in its own mini-transaction.

// countersPerMtr limits the root pages that one mini-transaction changes for the counters.
const countersPerMtr = 8

// A movedCounter is a counter that a mini-transaction stores.
type movedCounter struct {
	table *tableState
	next  uint64
}

// A counterQueue lists the tables whose AUTO_INCREMENT counter is ahead of the stored one.
type counterQueue struct {
	sync.Mutex // taken last
	tables     []*tableState
}

// queueCounter follows a change of the counter. Only the first change after a commit takes the lock.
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

// passUpdatedValue moves the counter past a value that an update has stored.
func (t *Transaction) passUpdatedValue(ts *tableState, old, now [][]byte) {
	if !t.engine.personality.StoresAutoIncrement() {
		return
	}
	for i := range ts.table.Columns {
		if c := &ts.table.Columns[i]; c.Check == disk.CheckAutoIncrement && !equalValues(old[i], now[i]) {
			t.movedCounter = true
			ts.AdvancePast(c.CounterValue(now[i], disk.FormIndex))
		}
	}
}

// rootCounter returns the page.RootCounter of the clustered index.
func (r *openTable) rootCounter() (uint64, error) {
	root, err := r.space.Get(r.clustered.root)
	if err != nil {
		return 0, err
	}
	defer root.Release()
	return page.RootCounter(root.Data), nil
}

// modifyRoot returns the mini-transaction's copy of the root of a table's clustered index. Only its headers are valid.
func (m *mtr) modifyRoot(r *openTable) ([]byte, error) {
	m.noteTree(&btree{r.clustered, r.space})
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
		m.counters = append(m.counters, movedCounter{ts, ts.counter.next.Load()})
	}
	s.movedCounters.Unlock()
	for i, c := range m.counters {
		if c.table.evicted.Load() {
			continue
		}
		if root, err := m.modifyRoot(c.table.openTable); err == nil {
			page.SetRootCounter(root, c.next-1)
		} else { // an unreadable root must fail only the commits of its own table; a later commit tries again
			m.counters[i].next = 0
		}
	}
}

// publishCounters removes the stored counters from the queue, and appends those that have moved again.
func (m *mtr) publishCounters() {
	if len(m.counters) == 0 {
		return
	}
	q := &m.store.movedCounters
	q.Lock()
	defer q.Unlock()
	q.tables = slices.Delete(q.tables, 0, len(m.counters))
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
	s.movedCounters.Lock()
	moved := len(s.movedCounters.tables)
	s.movedCounters.Unlock()
	for ; moved > left && err == nil; moved -= countersPerMtr {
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
	s.Latch.RLock()
	defer s.Latch.RUnlock()
	if ts.initAutoIncrement() == nil {
		ts.counter.raise(number)
	}
}

// storeUnusedValues keeps the values of a transaction that rolls back from being given out again after a crash.
func (t *Transaction) storeUnusedValues() {
	if t.movedCounter && t.engine.personality.StoresAutoIncrement() {
		t.store.writing.Lock()
		defer t.store.writing.Unlock()
		t.store.storeCounters(0) // after a failure, the next commit stores them
	}
}
