package applier

import (
	"iter"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
)

// Rows that are not queued for workers are applied one at a time, but the pages of a table that is not in memory are still
// read in parallel. When a statement has opened such a table, the engine learns which of its rows the following
// transactions change. No result depends on that.

const (
	// windowBytes is how far the applier looks ahead in its log.
	windowBytes = 64 << 10
	// prefetchedRowsMax limits the pages that wait in the buffer pool for their transactions.
	prefetchedRowsMax = 256
)

// A window is a copy of upcoming row events.
type window struct {
	events     []byte
	remaining  int      // how many of them have not arrived yet
	prefetched []uint64 // table IDs
}

func (w *window) fill(upcoming iter.Seq[[]byte]) {
	*w = window{events: w.events[:0], prefetched: w.prefetched[:0]}
	size := 0
	for event := range upcoming {
		if size += len(event); size > windowBytes || w.remaining == prefetchedRowsMax {
			break
		}
		if binlog.TypeOfEvent(event).IsRows() {
			w.events, w.remaining = append(w.events, event...), w.remaining+1
		}
	}
}

// upcoming yields the events after the current one.
func (r *RowApplier) upcoming(yield func([]byte) bool) {
	for event := range binlog.Events(r.unread) {
		if !yield(event) {
			return
		}
	}
	if r.options.Upcoming != nil {
		r.options.Upcoming(yield)
	}
}

// readAhead is called before an event is applied to the current table.
func (w *rowWriter) readAhead(e *rowEvent) {
	table, ok := w.source.Rows.(disk.RowPrefetcher)
	if !ok || !table.IsCold() {
		return
	}
	w.prefetchRows(table, e, prefetchedRowsMax)
	if w.window.remaining <= 0 {
		w.window.fill(w.upcoming)
	}
	if slices.Contains(w.window.prefetched, w.mapped.ID) {
		return
	}
	w.window.prefetched = append(w.window.prefetched, w.mapped.ID)
	rows := prefetchedRowsMax
	for event := range binlog.Events(w.window.events) {
		var later rowEvent
		if later.Parse(event) == nil && later.TableID == w.mapped.ID && later.Columns == e.Columns {
			rows -= w.prefetchRows(table, &later, rows)
		}
	}
}

// prefetchRows returns the number of rows that it has passed to the engine.
func (w *rowWriter) prefetchRows(table disk.RowPrefetcher, e *rowEvent, limit int) (n int) {
	for images := e.Images; len(images) > 0 && n < limit; n++ {
		var err error
		switch images, err = w.readChange(e, images); {
		case err != nil: // it is reported when the event is applied
			return n
		case e.Type == binlog.WriteRowsEvent:
			table.PrefetchRow(w.after, true)
		default:
			table.PrefetchRow(w.before, false)
		}
	}
	return n
}
