package innodb

import (
	"errors"
	"math/bits"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// A parallel commit is a mini-transaction of one transaction, which holds store.writing only shared. It takes the first of
// these two ways that is possible:
//
//  1. If it only changes records within their leaves, it locks its tablespaces shared, and then its pages. It adopts its
//     prepared drafts, and makes those again whose leaves have changed in the meantime.
//  2. Otherwise it locks its tablespaces exclusively, and can then split and merge pages and store off-page values.
//
// It changes nothing that store.writing guards, and defers its disk accesses. Whatever it cannot do, including the handling of
// errors, it leaves to the leader of store.queue.

// spaceLocks is the number of locks over which the tablespaces are spread by their IDs.
const spaceLocks = 64

// The type `sharing` holds the locks and limits of parallel commits.
type sharing struct {
	spaces [spaceLocks]mvcc.StripedMutex
	_      mvcc.Padding
	// large is how many more commits may pin as many pages as a batch does. The others count in preparations.room.
	large      atomic.Int32
	serialTime atomic.Int64 // spent on the last leaf of an index, or in appending redo
	_          mvcc.Padding
}

func (h *sharing) init(s *store) {
	for i := range h.spaces {
		h.spaces[i].Init(s.Store)
	}
	h.large.Store(int32(s.engine.pool.Pages() / 8 / s.diffPagesMax))
}

// held estimates for how long parallel commits have held a lock that all writers of a table may need.
func (h *sharing) held() time.Duration {
	total := time.Duration(h.serialTime.Load())
	for i := range h.spaces {
		total += h.spaces[i].Held()
	}
	return total
}

// A parallelCommit is the state of one such commit.
type parallelCommit struct {
	mtr
	batch     [1]*commitRequest
	tables    []*tableState // with rows or a moved counter
	spaces    uint64        // a bit for each of their sharing.spaces
	buckets   []int         // of the locked pages, in ascending order
	tailWatch mvcc.Stopwatch
}

var parallelCommits = sync.Pool{New: func() any {
	const tables, redoBytes = 4, 4096 // enough for a small commit, which then allocates nothing
	m := &parallelCommit{mtr: newMtr(), tables: make([]*tableState, 0, tables), buckets: make([]int, 0, preparedPagesMax)}
	m.places, m.counters = make([]tablespace.PageID, 0, preparedPagesMax), make([]movedCounter, 0, tables)
	m.group.Grow(redoBytes)
	return m
}}

var (
	errNeedsLeader = errors.New("BUG: innodb: a commit needs the exclusive lock")
	errNeedsSpaces = errors.New("BUG: innodb: a commit changes pages that it has not locked")
)

// commitInParallel passes a request through the first stage, and sets its error. It returns false if a leader must do that.
func (s *store) commitInParallel(c *commitRequest) (done bool) {
	if len(c.rows) == 0 || c.record != nil || c.source != nil || c.t.ID != 0 || c.t.load != nil || c.t.xa != nil || s.replicatedLog != nil ||
		!c.attempt.Defers() || s.awaitCleaner() != nil {
		return false
	}
	m := parallelCommits.Get().(*parallelCommit)
	m.store, m.batch[0], m.guard, m.isShared = s, c, &c.t.Guard, true
	c.err = m.run(c)
	clear(m.tables)
	clear(m.places)
	m.store, m.batch[0], m.guard, m.tables, m.spaces = nil, nil, nil, m.tables[:0], 0
	parallelCommits.Put(m)
	if c.awaitsRedo {
		s.checkLog(c.err)
	}
	return c.err == nil || c.err == tablespace.ErrMiss || c.err == errBatchTooLarge
}

func (m *parallelCommit) run(c *commitRequest) error {
	s, stripe := m.store, m.guard.Stripe()
	s.writing.RLock(stripe)
	defer s.writing.RUnlock(stripe)
	m.trxID, m.horizon = s.preparations.trxID.Load(), s.PeekHorizon()
	if m.trxID == 0 || m.horizon.HistoryFull || s.suspended != nil || !m.listTables(c) {
		return errNeedsLeader
	}
	m.trx, m.DiffPagesMax = disk.FormIndex.AppendInt(m.trx[:0], int64(m.trxID), trxIDBytes, false), s.diffPagesMax
	if c.prepared.coversAll(m.tables) {
		if err := m.commitLeaves(c); err == nil || err == tablespace.ErrMiss || c.awaitsRedo {
			return err
		}
	}
	return m.commitSpaces(c)
}

// listTables finds the tables that a commit changes. It returns false if one of them needs the leader.
func (m *parallelCommit) listTables(c *commitRequest) bool {
	for _, row := range c.rows {
		m.addTable(row.EngineTable().(*tableState))
	}
	for _, ts := range c.t.movedCounters {
		m.addTable(ts)
	}
	return !slices.ContainsFunc(m.tables, func(ts *tableState) bool {
		return ts.HasUndoAfter(m.horizon.Seq) || ts.counter.follows.Load() // for the former, see needsUndo
	})
}

func (m *parallelCommit) addTable(ts *tableState) {
	if !slices.Contains(m.tables, ts) {
		m.tables, m.spaces = append(m.tables, ts), m.spaces|1<<(ts.space.ID%spaceLocks)
	}
}

// eachSpaceLock yields the locks of the commit's tablespaces, in the order of locking.
func (m *parallelCommit) eachSpaceLock(yield func(*mvcc.StripedMutex) bool) {
	for left := m.spaces; left != 0 && yield(&m.store.sharing.spaces[bits.TrailingZeros64(left)]); {
		left &= left - 1
	}
}

// commitLeaves commits under the locks of the prepared leaves, and of the roots that get a counter.
func (m *parallelCommit) commitLeaves(c *commitRequest) error {
	stripe, pages := m.guard.Stripe(), m.store.cleaner.pages
	m.buckets, m.PatchesOnly = m.buckets[:0], true
	for _, d := range c.prepared.drafts {
		m.buckets = append(m.buckets, bucketOf(d.ID()))
	}
	m.listCounters()
	for _, counter := range m.counters {
		m.buckets = append(m.buckets, bucketOf(tablespace.PageID{Space: counter.table.space, No: counter.table.clustered.root}))
	}
	slices.Sort(m.buckets)
	m.buckets = slices.Compact(m.buckets)
	for l := range m.eachSpaceLock {
		l.RLock(stripe)
	}
	for _, b := range m.buckets {
		pages[b].changing.Lock()
	}
	defer func() {
		m.tailWatch.Stop(&m.store.sharing.serialTime)
		for _, b := range m.buckets {
			pages[b].changing.Unlock()
		}
		for l := range m.eachSpaceLock {
			l.RUnlock(stripe)
		}
	}()
	if slices.ContainsFunc(c.prepared.drafts, tablespace.Detached.IsLast) {
		m.tailWatch.Start()
	}
	return m.try(c)
}

// commitSpaces commits under the exclusive locks of the tablespaces.
func (m *parallelCommit) commitSpaces(c *commitRequest) error {
	for l := range m.eachSpaceLock {
		l.Lock()
	}
	defer func() {
		for l := range m.eachSpaceLock {
			l.Unlock()
		}
	}()
	if m.PatchesOnly = false; c.prepared == nil && !m.becomeLarge() {
		return errNeedsLeader
	}
	m.listCounters()
	return m.try(c)
}

func (m *parallelCommit) listCounters() {
	for _, ts := range m.tables {
		if ts.counter.isAhead() && !ts.evicted.Load() {
			m.counters = append(m.counters, movedCounter{table: ts})
		}
	}
}

// try drafts and commits the changes. It uses up the prepared drafts, which are valid only in this mini-transaction.
func (m *parallelCommit) try(c *commitRequest) error {
	defer c.prepared.forgetIndexes()
	defer m.Drop()
	err := m.applyRequests(m.batch[:])
	for i := 0; i < len(m.counters) && err == nil; i++ {
		err = m.writeCounter(&m.counters[i])
	}
	if err == nil && m.PatchesOnly && !m.hasLockedAll() {
		err = errNeedsSpaces
	}
	if err == nil {
		err = m.commitBatch(m.batch[:], disk.LogPosition{})
	}
	if err == nil {
		return nil
	}
	return c.attempt.outcome(err)
}

// hasLockedAll is false if a split or a merge has moved a key to another leaf since the preparation.
func (m *parallelCommit) hasLockedAll() bool {
	for at := range m.Copies {
		if !slices.Contains(m.buckets, bucketOf(at)) {
			return false
		}
	}
	return true
}

// checkSize limits the pages that a commit or a batch changes.
func (m *mtr) checkSize() error {
	switch pages := len(m.Copies); {
	case pages > m.store.diffPagesMax:
		return errBatchTooLarge
	case m.isShared && pages > 2*preparedPagesMax && !m.isLarge && !m.becomeLarge():
		return errNeedsLeader
	}
	return nil
}

// becomeLarge takes one unit of sharing.large until Drop, if there is one.
func (m *mtr) becomeLarge() bool {
	if m.isLarge = m.store.sharing.large.Add(-1) >= 0; !m.isLarge {
		m.store.sharing.large.Add(1)
	}
	return m.isLarge
}
