package vector

import (
	"github.com/pandabeardb/panda/disk"
)

const (
	// storeBytesMax limits a worker's memory for rows and groups. At the limit, the worker stops until they are
	// consumed.
	storeBytesMax = 1 << 20
	// batchesPerTurn is how many batches a worker reads before the next check for KILL and for idle cores.
	batchesPerTurn = 64
)

var allRows = func() (rows [disk.BatchRows]uint8) {
	for i := range rows {
		rows[i] = uint8(i)
	}
	return rows
}()

// A worker filters and groups the rows of one cursor. Its output is the rows in its store, followed by the selected rows
// of its current batch.
type worker struct {
	frame
	source  source
	filters []predicate
	grouper *grouper // nil: rows are not grouped
	killed  <-chan struct{}

	grouping bool // the store holds groups
	store    rowStore
	selected selection // of the current batch
	room     [disk.BatchRows]uint8
	read     int64 // rows before the current batch, or all rows once the cursor has ended
	ended    bool
	failed   error // returned after the output

	finished  chan struct{} // for a helper: closed when its goroutine has stopped; nil if no goroutine is running
	panicked  any
	isReading bool // the source is running
}

// start makes the worker read another cursor. The worker's previous output must have been consumed.
func (w *worker) start(cursor disk.Cursor, grouping bool) {
	w.source.reset(cursor)
	w.batch, w.read, w.ended, w.grouping = nil, 0, false, grouping
}

// clearStore discards the stored output.
func (w *worker) clearStore() {
	w.store.reset()
	if w.grouper != nil {
		w.grouper.reset()
	}
}

// work reads up to batchesPerTurn batches. It reports whether the output must be consumed before the worker can
// continue. If `keep` is set, it copies selected rows to the store instead of stopping for them.
func (w *worker) work(keep bool) (stop bool) {
	select {
	case <-w.killed:
		w.ended, w.failed = true, disk.ErrKilled
		return true
	default:
	}
	for range batchesPerTurn {
		if w.batch != nil {
			w.read += int64(w.batch.Rows)
		}
		w.isReading = true
		w.batch, w.failed = w.source.next()
		if w.isReading = false; w.batch == nil {
			w.ended = true
			return true
		}
		rows := w.filter()
		switch {
		case w.declined:
			w.selected = allRows[:w.batch.Rows]
			return true
		case len(rows) == 0:
		case w.grouping:
			w.grouper.add(&w.frame, rows, w.keepRow)
		case keep:
			for _, row := range rows {
				w.keepRow(row)
			}
		default:
			w.selected = rows
			return true
		}
		if w.isFull() {
			return true
		}
	}
	return false
}

// filter evaluates all kernels for the current batch, and returns the rows that satisfy the conditions.
func (w *worker) filter() selection {
	w.declined = false
	rows := selection(allRows[:w.batch.Rows])
	for _, p := range w.filters {
		if rows = keepTrue(p.test(&w.frame, rows), rows, &w.room); len(rows) == 0 {
			return nil
		}
	}
	if w.grouping {
		w.grouper.evaluate(&w.frame, rows)
	}
	return rows
}

func (w *worker) keepRow(row uint8) {
	w.store.add(w.batch, row, w.source.columns, w.read+int64(row)+1)
}

func (w *worker) isFull() bool {
	if w.grouping {
		return len(w.store.positions) >= groupsMax || w.store.bytes()+w.grouper.bytes >= storeBytesMax
	}
	return w.store.bytes()+8*len(w.store.positions) >= storeBytesMax
}
