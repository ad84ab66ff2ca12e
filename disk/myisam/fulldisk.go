package myisam

import (
	"errors"
	"maps"
	"slices"
	"syscall"
)

// An undoneError is the error of a change that has left no trace in the table.
type undoneError struct{ error }

func (e undoneError) Unwrap() error { return e.error }

func isDiskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// undoGrowth handles the result of writing a row. If the data file could not grow beyond the offset `end`, undoGrowth
// releases the space that was allocated for the row, and returns an undoneError.
func (s *store) undoGrowth(cause error, end int64, taken ...place) error {
	h := &s.header.State
	if cause == nil || !isDiskFull(cause) || h.DataBytes == end {
		return cause
	}
	reused := slices.DeleteFunc(taken, func(p place) bool { return p.offset >= end })
	slices.Reverse(reused) // restore the order of the free list
	h.DataBytes, h.Places = end, h.Places-int64(len(taken)-len(reused))
	if err := errors.Join(s.data.Truncate(end), s.free(reused)); err != nil {
		return errors.Join(cause, err)
	}
	return undoneError{cause}
}

func isUndone(err error) bool {
	_, is := errors.AsType[undoneError](err)
	return is
}

// trimForReading is trim for a cursor. On a full disk it keeps the changed pages, and drops only the others.
func (t *tree) trimForReading() error {
	if err := t.trim(); err == nil || !isDiskFull(err) {
		return err
	}
	t.store.paging.Lock()
	defer t.store.paging.Unlock()
	maps.DeleteFunc(t.nodes, func(_ int64, n *node) bool { return !n.changed })
	return nil
}
