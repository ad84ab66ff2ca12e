package sql

import (
	"encoding/binary"
	"sync"

	"github.com/pandabeardb/panda/disk"
)

// pendingBatchBytes is the size of the changes that are buffered in memory. It is large because a copy without a key
// must be scanned once per batch.
const pendingBatchBytes = 8 << 20

// pendingChanges is the queue of a table's changes that its copy may lack. Full batches wait in a spool, in this
// format:
//
//	batch: (before after)...
//	image: number of values, 0 if there is no such row | (length + 1, or 0 for NULL | bytes)...
type pendingChanges struct {
	folder string // for the spool

	mu      sync.Mutex
	older   *spool // nil if no spool was needed
	recent  []byte
	failure error
	closed  bool
}

// A rowChange has nil for the missing side of an insert or a delete.
type rowChange struct{ before, after *disk.Row }

// add appends a change. If that fails, the method `take` returns the error.
func (c *pendingChanges) add(before, after [][]byte) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed || c.failure != nil {
		return c.failure
	}
	if c.recent = appendImage(appendImage(c.recent, before), after); len(c.recent) < pendingBatchBytes {
		return nil
	}
	if c.older == nil {
		c.older, c.failure = newSpool(c.folder)
	}
	if c.failure == nil {
		c.older.add(Change{Events: c.recent})
	}
	c.recent = nil
	return c.failure
}

// take removes the oldest batch. The result `more` reports that further batches remain.
func (c *pendingChanges) take(form disk.Form) (changes []rowChange, more bool, err error) {
	batch, more, err := c.takeBatch()
	for len(batch) > 0 && err == nil {
		var change rowChange
		change.before, batch = cutImage(batch, form)
		change.after, batch = cutImage(batch, form)
		changes = append(changes, change)
	}
	return changes, more, err
}

func (c *pendingChanges) takeBatch() (batch []byte, more bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.older != nil {
		if found, err := c.older.take(c.older.position(), 1); err != nil {
			return nil, false, err
		} else if len(found) > 0 {
			return found[0].Events, true, nil
		}
	}
	batch, c.recent = c.recent, nil
	return batch, false, c.failure
}

// clear empties the queue.
func (c *pendingChanges) clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.recent = nil; c.older != nil {
		c.older.clear()
	}
}

// close frees the queue, which then ignores further changes.
func (c *pendingChanges) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.recent, c.closed = nil, true; c.older != nil {
		c.older.file.Close() // the file is unlinked, so an error loses nothing
	}
}

func appendImage(dst []byte, image [][]byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(image)))
	for _, value := range image {
		if value == nil {
			dst = append(dst, 0)
		} else {
			dst = append(binary.AppendUvarint(dst, uint64(len(value))+1), value...)
		}
	}
	return dst
}

// cutImage parses what appendImage has written. The row borrows from src.
func cutImage(src []byte, form disk.Form) (row *disk.Row, rest []byte) {
	count, n := binary.Uvarint(src)
	if rest = src[n:]; count == 0 {
		return nil, rest
	}
	row = &disk.Row{Form: form, Values: make([][]byte, count)}
	for i := range row.Values {
		size, n := binary.Uvarint(rest)
		if rest = rest[n:]; size > 0 {
			row.Values[i], rest = rest[:size-1:size-1], rest[size-1:]
		}
	}
	return row, rest
}
