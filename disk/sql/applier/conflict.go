package applier

import (
	"errors"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
)

// A Conflict is a logged change that is inconsistent with the rows of its table. The row slices in a Conflict are
// borrowed.
type Conflict struct {
	Table *disk.Table
	Form  disk.Form
	// Own is the table's conflicting row: it differs from Before, or shares a key with After. It is nil if the row is
	// missing.
	Own [][]byte
	// An insert has no Before, and a delete has no After.
	Before, After [][]byte
}

// applyChecked is like applyChange, but reports conflicts to RowOptions.Conflict.
func (w *rowWriter) applyChecked(events []rowEvent, images []byte) error {
	e := &events[0]
	c := Conflict{Table: w.table, Form: w.form}
	if e.Type != binlog.DeleteRowsEvent {
		c.After = w.after
	}
	if e.Type == binlog.WriteRowsEvent {
		if err := w.completeAfter(e); err != nil {
			return err
		}
		return w.displacing(c, w.after, func() error { return w.insert(w.after) })
	}
	c.Before = w.before
	row, err := w.findRow(events, images)
	if err != nil {
		return err
	}
	if row == nil {
		return w.options.Conflict(c)
	}
	differs := w.differs(row, e.Before)
	if differs {
		c.Own = row.Values
		if err := w.options.Conflict(c); err != nil {
			return err
		}
	}
	if e.Type == binlog.DeleteRowsEvent {
		return w.delete(row)
	}
	w.changed = append(w.changed[:0], row.Values...)
	for i := range w.shared {
		if e.After.Has(i) && !(differs && isSameValue(w.before[i], w.after[i])) {
			w.changed[i] = w.after[i]
		}
	}
	if err := w.computeMissing(e, w.changed, false); err != nil {
		return err
	}
	w.noteWritten(w.changed)
	return w.displacing(c, w.changed, func() error { return w.update(row, w.changed) })
}

func isSameValue(a, b []byte) bool { return (a == nil) == (b == nil) && slices.Equal(a, b) }

// The method `displacing` calls the callback `write` to store a row. Each time the write fails with a duplicate key,
// the method reports the conflict, deletes the other row and retries.
func (w *rowWriter) displacing(c Conflict, row [][]byte, write func() error) error {
	for {
		err := write()
		duplicate, ok := errors.AsType[*disk.DuplicateError](err)
		if !ok {
			return err
		}
		own, _, failed := w.lookUp(duplicate.Index, row, nil)
		if own == nil {
			return errors.Join(failed, err)
		}
		c.Own = own.Values
		if err = w.options.Conflict(c); err == nil {
			err = w.delete(own)
		}
		if err != nil {
			return err
		}
		w.wanted = nil // discard the scan's results, which may include the deleted row
	}
}
