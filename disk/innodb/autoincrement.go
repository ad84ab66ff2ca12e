package innodb

import "github.com/pandabeardb/panda/disk"

// An autoIncrement is a table's AUTO_INCREMENT counter.
type autoIncrement struct {
	next  uint64 // 0: not initialized yet
	least uint64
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
	l := r.engine.stateOf(r)
	s.Latch.Lock()
	defer s.Latch.Unlock()
	return l.reserve(n, offset, step)
}

// reserve is Reserve under the latch.
func (l *tableState) reserve(n int, offset, step uint64) (first uint64, err error) {
	if err = l.initAutoIncrement(); err != nil {
		return 0, err
	}
	first = disk.NextAutoIncrement(l.counter.next-1, offset, step)
	l.counter.next = disk.AutoIncrementAfter(first, n, offset, step)
	return first, nil
}

// AdvancePast moves the AUTO_INCREMENT counter past an explicitly assigned value.
func (r *openTable) AdvancePast(number uint64) {
	s := r.engine.store
	if s == nil || r.canWrite() != nil {
		return
	}
	l := r.engine.stateOf(r)
	s.Latch.Lock()
	defer s.Latch.Unlock()
	l.advancePast(number)
}

// advancePast is AdvancePast under the latch.
func (l *tableState) advancePast(number uint64) {
	if l.initAutoIncrement() == nil && number >= l.counter.next {
		l.counter.next = max(number+1, number) // the largest value means that none is left
	}
}

// initAutoIncrement initializes the counter on first use, above the highest stored value.
func (l *tableState) initAutoIncrement() error {
	if l.counter.next > 0 {
		return nil
	}
	n, err := l.openTable.storedAutoIncrement()
	if err == nil {
		l.counter.next = max(n, l.counter.least, 1)
	}
	return err
}

// nextAutoIncrement returns a table's next value: the higher of stored and the counter in memory.
func (e *Engine) nextAutoIncrement(path string, stored uint64) uint64 {
	e.mu.Lock()
	l := e.states[path]
	if entry := e.tables[path]; entry != nil {
		stored = max(stored, entry.autoIncrement)
	}
	e.mu.Unlock()
	if l == nil || e.store == nil {
		return stored
	}
	e.store.Latch.RLock()
	defer e.store.Latch.RUnlock()
	return max(l.counter.next, l.counter.least, stored)
}

// AutoIncrements returns, by path, the AUTO_INCREMENT counters that are in memory. The files do not store them. No
// statement may run, and the engine may be closed.
func (e *Engine) AutoIncrements() map[string]uint64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	counters := map[string]uint64{}
	for path, entry := range e.tables {
		next := entry.autoIncrement
		if l := e.states[path]; l != nil {
			next = max(next, l.counter.next, l.counter.least)
		}
		if next > 0 {
			counters[path] = next
		}
	}
	return counters
}

// ResumeAutoIncrements continues the counters of an earlier AutoIncrements. No statement may have run.
func (e *Engine) ResumeAutoIncrements(counters map[string]uint64) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for path, next := range counters {
		if entry := e.tables[path]; entry != nil {
			entry.autoIncrement = next
		}
		if l := e.states[path]; l != nil { // purge has opened it
			l.counter.least = next
		}
	}
}

// ReserveAutoIncrement waits until no other transaction holds the table's AUTO-INC lock, and then acts like Reserve.
func (t *Transaction) ReserveAutoIncrement(opened disk.OpenTable, n int, offset, step uint64) (first uint64, err error) {
	err = t.withAutoIncrement(opened, func(l *tableState) (err error) {
		first, err = l.reserve(n, offset, step)
		return err
	})
	return first, err
}

// AdvanceAutoIncrement waits until no other transaction holds the table's AUTO-INC lock, and then acts like
// AdvancePast.
func (t *Transaction) AdvanceAutoIncrement(opened disk.OpenTable, number uint64) error {
	return t.withAutoIncrement(opened, func(l *tableState) error {
		l.advancePast(number)
		return nil
	})
}

func (t *Transaction) withAutoIncrement(opened disk.OpenTable, do func(*tableState) error) error {
	l, err := t.writableState(opened)
	if err != nil {
		return err
	}
	t.store.Latch.Lock()
	defer t.store.Latch.Unlock()
	defer t.EndWait()
	if err = t.AwaitAutoIncrement(&l.TableVersions); err != nil {
		return err
	}
	return do(l)
}

// LockAutoIncrement takes a table's AUTO-INC lock. acquired is false if the transaction has it already.
func (t *Transaction) LockAutoIncrement(opened disk.OpenTable) (acquired bool, err error) {
	l, err := t.writableState(opened)
	if err != nil {
		return false, err
	}
	t.store.Latch.Lock()
	defer t.store.Latch.Unlock()
	defer t.EndWait()
	return t.Trx.LockAutoIncrement(&l.TableVersions)
}

// UnlockAutoIncrement releases the lock that LockAutoIncrement has acquired.
func (t *Transaction) UnlockAutoIncrement(opened disk.OpenTable) {
	l := t.engine.stateOf(opened.(*openTable))
	t.store.Latch.Lock()
	defer t.store.Latch.Unlock()
	t.Trx.UnlockAutoIncrement(&l.TableVersions)
}
