package dml

import (
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// A ChangeLog receives the changes that statements make, for the binary log.
type ChangeLog interface {
	// RowChanged receives a row that was inserted (`before` is nil), updated, or deleted (`after` is nil).
	RowChanged(source *planner.Source, before, after [][]byte) error
	// Generated receives each AUTO_INCREMENT value.
	Generated(id uint64)
	// LogsText reports whether slaves repeat the statement, and so must be able to generate the same values.
	LogsText() bool
}

// logChange reports a row to the ChangeLog, unless the row could not be written.
func (w *Writer) logChange(err error, before, after [][]byte) error {
	if err != nil || w.Log == nil || w.copying {
		return err
	}
	return w.Log.RowChanged(w.Source, before, after)
}
