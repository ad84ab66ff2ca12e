package applier

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
)

// To apply a backlog in parallel, the applier decodes, counts and logs each row change as usual, but then only queues it.
// The engine applies the queue before the commit, and before anything else can read the queued tables. The queue handles
// no errors: the caller rolls the whole transaction back, and repeats it without workers.

const (
	// The engine keeps a queue's changes in memory, so their number and size are limited.
	queuedChangesMax, queuedBytesMax = 2048, 512 << 10
	// If statements interrupt the queue before it has this many changes, reading ahead is more useful.
	queuedChangesMin = 32
)

// A changeQueue holds row changes that the transaction has yet to make.
type changeQueue struct {
	disk.ChangeBatch
	tables []disk.OpenTable
	values [][]byte // backing memory for the images
	memory []byte   // and for their values

	isUsed    bool // the transaction's changes are not in the order of the log, so it can only be rolled back as a whole
	hasFailed bool
}

func (q *changeQueue) keep(row [][]byte) [][]byte {
	for _, v := range row {
		if len(v) > 0 {
			q.memory = append(q.memory, v...)
			v = slices.Clip(q.memory[len(q.memory)-len(v):])
		} else if v != nil {
			v = []byte{}
		}
		q.values = append(q.values, v)
	}
	return slices.Clip(q.values[len(q.values)-len(row):])
}

func (q *changeQueue) isFull() bool {
	const sliceBytes = 24
	return len(q.Changes) >= queuedChangesMax || len(q.memory)+sliceBytes*len(q.values) >= queuedBytesMax
}

func (q *changeQueue) empty() {
	clear(q.Changes)
	clear(q.tables)
	q.Changes, q.tables, q.values, q.memory = q.Changes[:0], q.tables[:0], q.values[:0], q.memory[:0]
}

// reset is called when the transaction has ended.
func (q *changeQueue) reset() {
	q.empty()
	q.isUsed, q.hasFailed = false, false
}

func (q *changeQueue) fail() error {
	q.hasFailed = true
	return errRepeatSingly
}

// UseWorkers is called between transactions. With more than one worker, ApplyQueued must precede the commit. For
// hasCascades, see disk.ChangeBatch.
func (r *RowApplier) UseWorkers(workers int, hasCascades bool) {
	r.queue.reset()
	r.queue.Workers, r.queue.HasCascades = workers, hasCascades
}

// HasUsedWorkers reports whether an error may be due to the workers. The caller must then repeat the transaction without
// them, which gives the exact error and position.
func (r *RowApplier) HasUsedWorkers() bool { return r.queue.isUsed }

// ApplyQueued makes the queued changes. It must be called within a statement.
func (r *RowApplier) ApplyQueued() error {
	q := &r.queue
	if len(q.Changes) == 0 {
		return nil
	}
	defer q.empty()
	if err := r.host.Txn().ApplyBatch(&q.ChangeBatch); err != nil {
		return q.fail()
	}
	if len(q.Changes) < queuedChangesMin && !q.isFull() {
		q.Workers = 0
	}
	return nil
}

// queueOrApply handles the first of a statement's remaining events.
func (w *rowWriter) queueOrApply(events []rowEvent) error {
	e := &events[0]
	if w.mayQueue(e) {
		if err := w.queueEvent(e); err != nil {
			return w.queue.fail()
		}
		return nil
	}
	if slices.Contains(w.queue.tables, w.source.Rows) {
		if err := w.ApplyQueued(); err != nil {
			return err
		}
	}
	w.readAhead(e)
	return w.applyEvent(events)
}

// mayQueue reports whether an event has the complete rows of a table that accepts batches.
func (w *rowWriter) mayQueue(e *rowEvent) bool {
	if w.queue.Workers < 2 || e.Partial || w.converts || w.wanted != nil || len(e.Images) > queuedBytesMax || w.applier != nil && w.applier.Irreversible() {
		return false
	}
	for i := range w.table.Columns {
		if e.Type != binlog.WriteRowsEvent && !w.identifies(e.Before, i) || e.Type != binlog.DeleteRowsEvent && !w.has(e.After, i) {
			return false
		}
	}
	table, ok := w.source.Rows.(disk.BatchTable)
	return ok && table.AcceptsBatch(w.queue.HasCascades)
}

func (w *rowWriter) queueEvent(e *rowEvent) (err error) {
	w.queue.isUsed = true
	for images := e.Images; len(images) > 0 && err == nil; {
		if images, err = w.readChange(e, images); err == nil {
			err = w.queueChange(e)
		}
		if err == nil && w.queue.isFull() {
			err = w.ApplyQueued()
		}
	}
	return err
}

// queueChange queues the row that readChange has decoded.
func (w *rowWriter) queueChange(e *rowEvent) (err error) {
	q, c := &w.queue, disk.RowChange{Table: w.source.Rows}
	switch e.Type {
	case binlog.WriteRowsEvent:
		err = w.completeAfter(e)
		c.After = q.keep(w.after)
	case binlog.DeleteRowsEvent:
		c.Before = q.keep(w.before)
	default:
		err = w.computeMissing(e, w.after, false)
		c.Before, c.After = q.keep(w.before), q.keep(w.after)
	}
	if err != nil {
		return err
	}
	if q.Changes = append(q.Changes, c); !slices.Contains(q.tables, c.Table) {
		q.tables = append(q.tables, c.Table)
	}
	return w.host.RowChanged(w.source, c.Before, c.After)
}

// UseWorkers sets the number of workers for the following groups. No group may be waiting for its commit.
func (a *Applier) UseWorkers(workers int) { a.rows.UseWorkers(workers, false) }

// HasUsedWorkers is RowApplier.HasUsedWorkers. Abort resets it.
func (a *Applier) HasUsedWorkers() bool { return a.rows.queue.isUsed }

// applyQueued is ApplyQueued between statements.
func (a *Applier) applyQueued() error {
	if q := &a.rows.queue; q.hasFailed || len(q.Changes) > 0 && a.host.RunUnlogged(a.rows.ApplyQueued) != nil {
		return q.fail()
	}
	return nil
}
