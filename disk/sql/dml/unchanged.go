package dml

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// A transaction sees the rows that it has written, even if they are newer than its snapshot. InnoDB also writes a row whose
// values stay the same, unless the server has compared the old and new values first. Applications notice the difference
// when two sessions make the same change, and the second session reads the row again.

// rewrite writes a new version of an unchanged row in this transaction, if a snapshot could hide the row. Nothing is logged
// or counted.
func (w *Writer) rewrite(row *disk.Row) error {
	if !w.transactional || !w.Transaction.HasSnapshot() {
		return nil
	}
	row, err := w.reread(row)
	if row == nil {
		return err
	}
	return w.Transaction.Rewrite(w.Source.Rows, row)
}

// keepUnchanged handles a row that the update does not change.
func (u *Update) keepUnchanged(t *updateTarget, row *disk.Row) error {
	if !t.writer.Transaction.HasSnapshot() {
		return nil
	}
	if !t.rewriteKnown {
		t.rewriteKnown, t.rewrites = true, !u.comparesRows(t)
	}
	if !t.rewrites {
		return nil
	}
	return t.writer.rewrite(row)
}

// comparesRows reports whether MySQL skips the unchanged rows of a table. MySQL does so if it has read every
// assigned column. That includes the cases where it reads whole rows, to log or buffer them, or for an automatic timestamp.
func (u *Update) comparesRows(t *updateTarget) bool {
	w := t.writer
	if w.Log != nil && w.Variables.BinlogFormat == variables.FormatRow && w.EvalSession.Personality.ComparesLoggedRows() {
		return true
	}
	if u.buffersRows && !u.plan.IndexCoversSearch(t.table) {
		return true
	}
	for at := range w.table.Columns {
		if w.table.Columns[at].UpdatesToNow() && !slices.ContainsFunc(t.sets, func(a assignment) bool { return a.column == at }) {
			return true
		}
	}
	return !slices.ContainsFunc(t.sets, func(a assignment) bool {
		read := u.plan.ReadsColumn(t.table, a.column)
		if !read && w.HasTriggers {
			read, _ = w.TriggerUses(w.Source, w.table.Columns[a.column].Name)
		}
		return !read
	})
}
