package innodb

import (
	"cmp"
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
)

// A replica's transaction applies a batch of row changes in three steps:
//
//  1. Changes that share a value of a unique key form a sequence (writeset.go).
//  2. Workers take sequences, and apply them in transactions of their own, the branches. A branch never waits for a lock,
//     spills or commits. It leaves a sequence at the first change that fails.
//  3. The transaction absorbs the branches, and applies what they have left, such as rows that it had locked itself.
//
// The commit is that of one ordinary transaction, so readers and recovery cannot tell the difference.

const (
	// workerChangesMin is the number of changes in memory that outweigh the start of a worker.
	workerChangesMin = 32
	// coldWorkersFactor multiplies the workers while they mostly wait for the disk, up to workersMax.
	coldWorkersFactor, workersMax = 16, 128
)

var _ disk.BatchTable = (*openTable)(nil)

// AcceptsBatch implements disk.BatchTable.
func (r *openTable) AcceptsBatch(hasCascades bool) bool {
	if r.engine.store == nil || r.canWrite() != nil || r.wordIndexes != nil ||
		slices.ContainsFunc(r.clustered.fields[:r.clustered.keyFieldCount], func(f field) bool { return f.column < 0 || f.prefix > 0 }) {
		return false
	}
	if hasCascades {
		return true
	}
	keys, err := r.engine.foreignKeys()
	return err == nil && keys.byChild[r.table.Path] == nil && keys.byParent[r.table.Path] == nil
}

// ApplyBatch implements disk.BatchApplier.
func (t *Transaction) ApplyBatch(b *disk.ChangeBatch) (err error) {
	tables, isCold := map[disk.OpenTable]*tableState{}, false
	for i := range b.Changes {
		if r := b.Changes[i].Table; tables[r] == nil {
			if tables[r], err = t.writableState(r); err != nil {
				return err
			}
			isCold = isCold || tables[r].space.IsCold()
		}
	}
	workers := min(b.Workers, runtime.GOMAXPROCS(0), len(b.Changes)/workerChangesMin)
	if isCold {
		workers = min(b.Workers*coldWorkersFactor, t.engine.pool.Pages()/16) // each may pin a few pages
	}
	isDone := make([]bool, len(b.Changes))
	if workers > 1 {
		err = t.applyInBranches(b.Changes, tables, min(workers, workersMax), isDone)
	}
	own := changeWorker{t: t, tables: tables}
	for i := 0; i < len(isDone) && err == nil; i++ {
		if !isDone[i] {
			err = own.apply(&b.Changes[i])
		}
	}
	for _, ts := range tables {
		if err == nil && !ts.AcceptsBatch(b.HasCascades) { // a client has added a child table before the rows were locked
			err = disk.ErrBatchMismatch
		} else if err == nil {
			err = t.spillIfLarge(ts)
		}
	}
	return err
}

// applyInBranches applies as many changes as it can without waiting, and marks them in isDone.
func (t *Transaction) applyInBranches(changes []disk.RowChange, tables map[disk.OpenTable]*tableState, count int, isDone []bool) error {
	first, next := splitByWriteSet(changes, tables)
	var taken atomic.Int64
	work := func(w *changeWorker) {
		defer w.catchPanic()
		for n := int(taken.Add(1)); n <= len(first); n = int(taken.Add(1)) {
			for i := first[n-1]; i >= 0 && w.apply(&changes[i]) == nil; i = next[i] {
				isDone[i] = true
			}
		}
		w.t.reads.Wait()
	}
	options := t.Options
	options.Isolation, options.Snapshot = disk.ReadCommitted, false // no gap locks
	var running sync.WaitGroup
	workers := make([]changeWorker, min(count, len(first)))
	for i := range workers {
		branch := &Transaction{Trx: t.store.NewBranch(options), engine: t.engine, store: t.store}
		branch.NoWait, workers[i] = true, changeWorker{t: branch, tables: tables, number: uint64(i)}
		if i > 0 {
			running.Go(func() { work(&workers[i]) })
		}
	}
	work(&workers[0])
	running.Wait()
	return t.absorb(workers)
}

func (t *Transaction) absorb(workers []changeWorker) (err error) {
	t.store.Latch.Lock()
	defer t.store.Latch.Unlock()
	panicked := ""
	for _, w := range workers {
		err, panicked = cmp.Or(err, w.t.Ended), cmp.Or(panicked, w.panicked) // a branch that runs out of memory loses its changes
		for _, ts := range w.t.movedCounters {
			t.noteMovedCounter(ts)
		}
		t.Absorb(&w.t.Trx)
		w.t.End(errEnded)
	}
	if panicked != "" {
		panic("BUG: innodb: in a worker: " + panicked)
	}
	return cmp.Or(err, t.CheckLockMemory())
}

// A changeWorker applies row changes in one transaction, without following foreign keys and without spilling.
type changeWorker struct {
	t        *Transaction
	tables   map[disk.OpenTable]*tableState
	number   uint64
	readers  map[disk.OpenTable]*KeyReader
	key      [][]byte
	panicked string
}

// catchPanic keeps a panic for the session's goroutine, where it ends only the session.
func (w *changeWorker) catchPanic() {
	if cause := recover(); cause != nil {
		w.panicked = fmt.Sprintf("%v\n%s", cause, debug.Stack())
	}
}

// apply makes one change. After an error, the rows are as before.
func (w *changeWorker) apply(c *disk.RowChange) (err error) {
	t, ts := w.t, w.tables[c.Table]
	var old *disk.Row
	if err = t.Ended; err == nil && c.Before != nil {
		old, err = w.lockRow(ts, c)
	}
	if err != nil {
		return err
	}
	if c.After == nil {
		if err = t.remove(ts, old); err == nil {
			ts.noteRowChange(old, nil)
		}
		return err
	}
	spare := mvcc.SpareChain()
	now := &rowImage{values: spare.Clone(c.After)}
	if err = ts.checkRow(c.Before, now.values, true); err != nil {
		return err
	}
	if old == nil {
		if err = t.insert(ts, now, spare); err == nil {
			ts.noteChange(nil, now.values, nil)
		}
	} else if err = t.update(ts, old, now, spare); err == nil {
		ts.noteRowChange(old, now.values)
		t.passUpdatedValue(ts, old.Values, now.values)
	}
	return err
}

// lockRow returns the row that equals a change's before image.
func (w *changeWorker) lockRow(ts *tableState, c *disk.RowChange) (*disk.Row, error) {
	if w.readers == nil {
		w.readers = map[disk.OpenTable]*KeyReader{}
	}
	if w.readers[c.Table] == nil {
		w.readers[c.Table] = NewKeyReader(c.Table, nil, w.number)
	}
	key := ts.clustered.fillFields(resized(&w.key, ts.clustered.keyFieldCount), ts.table, &rowImage{values: c.Before}, nil)
	(&btree{index: ts.clustered, space: ts.space}).prefetchSeek(key)
	row, err := w.readers[c.Table].Lock(w.t, key)
	if row == nil && err == nil {
		row, err = w.lockWithCursor(c.Table, &disk.Scan{Index: ts.indexStates[0].number, Low: key, High: key})
	}
	for i := 0; i < len(c.Before) && err == nil; i++ {
		if row == nil || !isSameValue(&ts.table.Columns[i], row.Values[i], c.Before[i]) {
			err = disk.ErrBatchMismatch
		}
	}
	return row, err
}

func (w *changeWorker) lockWithCursor(table disk.OpenTable, s *disk.Scan) (*disk.Row, error) {
	c, err := w.t.Scan(table, s, disk.LockExclusive)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	row, err := c.Next()
	if row == nil || err != nil {
		return nil, err
	}
	return row.Clone(nil), nil
}
