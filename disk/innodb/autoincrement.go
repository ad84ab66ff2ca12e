package innodb

import (
	"sync/atomic"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// An autoIncrement is a table's AUTO_INCREMENT counter.
type autoIncrement struct {
	_      mvcc.Padding
	next   atomic.Uint64 // 0: not initialized yet
	queued atomic.Bool   // in store.movedCounters
	stored atomic.Uint64 // the value of `next` that was stored last
	least  uint64
	_      mvcc.Padding
	// follows means that another partition stores the counter, so that only a batch knows which root to change.
	follows atomic.Bool
}

// Reserve reserves AUTO_INCREMENT values for new rows.
func (r *openTable) Reserve(n int, offset, step uint64) (first uint64, err error) {
	s := r.engine.store
	if s == nil {
		return 0, disk.ErrReadOnly
	}
	if err := r.canWrite(); err != nil {
		return 0, err
	}
	ts := r.engine.stateOf(r)
	if err := ts.initAutoIncrement(); err != nil {
		return 0, err
	}
	s.Latch.RLock()
	defer s.Latch.RUnlock()
	return ts.reserve(n, offset, step), nil
}

// reserve is like Reserve, but the caller has initialized the counter and holds the latch.
func (ts *tableState) reserve(n int, offset, step uint64) (first uint64) {
	for {
		next := ts.counter.next.Load()
		if first = disk.NextAutoIncrement(next-1, offset, step); ts.counter.next.CompareAndSwap(next, disk.AutoIncrementAfter(first, n, offset, step)) {
			ts.queueCounter()
			return first
		}
	}
}

// AdvancePast moves the AUTO_INCREMENT counter past an explicitly assigned value.
func (r *openTable) AdvancePast(number uint64) {
	s := r.engine.store
	if s == nil || r.canWrite() != nil {
		return
	}
	ts := r.engine.stateOf(r)
	if ts.initAutoIncrement() != nil {
		return
	}
	s.Latch.RLock()
	defer s.Latch.RUnlock()
	ts.advancePast(number)
}

// advancePast is like AdvancePast, but the caller has initialized the counter and holds the latch.
func (ts *tableState) advancePast(number uint64) {
	if ts.counter.raise(number) {
		ts.queueCounter()
	}
}

// raise moves the counter past a value, and reports whether that was necessary.
func (c *autoIncrement) raise(number uint64) bool {
	for next := c.next.Load(); number >= next; next = c.next.Load() {
		if c.next.CompareAndSwap(next, max(number+1, number)) { // the largest value means that the counter is exhausted
			return true
		}
	}
	return false
}

// initAutoIncrement initializes the counter on first use, above the highest stored value. The latch is not held.
func (ts *tableState) initAutoIncrement() error {
	if ts.hasCounter.Load() {
		return nil
	}
	for misses := (&tablespace.Misses{Left: deferredReadsMax}); ; misses.Fetch() {
		if err := ts.tryInitAutoIncrement(misses); !misses.Deferred() {
			return err
		}
	}
}

func (ts *tableState) tryInitAutoIncrement(misses *tablespace.Misses) error {
	ts.engine.store.Latch.RLock()
	defer ts.engine.store.Latch.RUnlock()
	if ts.counter.next.Load() == 0 {
		n, err := ts.storedAutoIncrement(misses)
		if err != nil {
			return err
		}
		if ts.counter.next.CompareAndSwap(0, max(n, ts.counter.least, 1)) {
			ts.queueCounter()
		}
	}
	ts.hasCounter.Store(true)
	return nil
}

// nextAutoIncrement returns a table's next value: the higher of `stored` and the counter in memory.
func (e *Engine) nextAutoIncrement(path string, stored uint64) uint64 {
	e.mu.Lock()
	ts := e.states[path]
	if entry := e.tables[path]; entry != nil {
		stored = max(stored, entry.autoIncrement)
	}
	e.mu.Unlock()
	if ts == nil || e.store == nil {
		return stored
	}
	return max(ts.counter.next.Load(), ts.counter.least, stored)
}

// AutoIncrements returns the in-memory AUTO_INCREMENT counters by table path. MySQL 5.5's files lack them. No statement
// may be running; the engine may already be closed.
func (e *Engine) AutoIncrements() map[string]uint64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	counters := map[string]uint64{}
	for path, entry := range e.tables {
		next := entry.autoIncrement
		if ts := e.states[path]; ts != nil {
			next = max(next, ts.counter.next.Load(), ts.counter.least)
		}
		if next > 0 {
			counters[path] = next
		}
	}
	return counters
}

// ResumeAutoIncrements restores the counters that AutoIncrements returned earlier. It must be called before any
// statement runs.
func (e *Engine) ResumeAutoIncrements(counters map[string]uint64) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for path, next := range counters {
		if entry := e.tables[path]; entry != nil {
			entry.autoIncrement = next
		}
		if ts := e.states[path]; ts != nil { // purge has opened it
			ts.counter.least = next
		}
	}
}

// ReserveAutoIncrement waits until no other transaction holds the table's AUTO-INC lock, and then acts like Reserve.
func (t *Transaction) ReserveAutoIncrement(opened disk.OpenTable, n int, offset, step uint64) (first uint64, err error) {
	err = t.withAutoIncrement(opened, func(ts *tableState, initErr error) error {
		if initErr == nil {
			first = ts.reserve(n, offset, step)
		}
		return initErr
	})
	return first, err
}

// AdvanceAutoIncrement waits until no other transaction holds the table's AUTO-INC lock, and then acts like
// AdvancePast.
func (t *Transaction) AdvanceAutoIncrement(opened disk.OpenTable, number uint64) error {
	return t.withAutoIncrement(opened, func(ts *tableState, initErr error) error {
		if initErr == nil {
			ts.advancePast(number)
		}
		return nil
	})
}

func (t *Transaction) withAutoIncrement(opened disk.OpenTable, do func(ts *tableState, initErr error) error) error {
	ts, err := t.writableState(opened)
	if err != nil {
		return err
	}
	initErr := ts.initAutoIncrement()
	t.Guard.Enter()
	defer t.Guard.Leave()
	defer t.EndWait()
	if err = t.AwaitAutoIncrement(&ts.TableVersions); err != nil {
		return err
	}
	t.noteMovedCounter(ts)
	return do(ts, initErr)
}

// LockAutoIncrement takes a table's AUTO-INC lock. `acquired` is false if the transaction has it already.
func (t *Transaction) LockAutoIncrement(opened disk.OpenTable) (acquired bool, err error) {
	ts, err := t.writableState(opened)
	if err != nil {
		return false, err
	}
	t.store.Latch.Lock()
	defer t.store.Latch.Unlock()
	defer t.EndWait()
	t.noteMovedCounter(ts)
	t.referenced = true
	return t.Trx.LockAutoIncrement(&ts.TableVersions)
}

// UnlockAutoIncrement releases the lock that LockAutoIncrement has acquired.
func (t *Transaction) UnlockAutoIncrement(opened disk.OpenTable) {
	ts := t.engine.stateOf(opened.(*openTable))
	t.store.Latch.Lock()
	defer t.store.Latch.Unlock()
	t.Trx.UnlockAutoIncrement(&ts.TableVersions)
}
