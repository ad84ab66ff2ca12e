package dml

import (
	"bytes"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/jsondoc"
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
// assigned column. It reads whole rows to log or sort them, to move them to another partition, and for an automatic timestamp.
// It also reads the primary key of a buffered row, and the operands of generated columns and CHECK constraints.
func (u *Update) comparesRows(t *updateTarget) bool {
	w := t.writer
	if w.Log != nil && w.Variables.BinlogFormat == variables.FormatRow && w.EvalSession.Personality.ComparesLoggedRows() {
		return true
	}
	if len(u.plan.Select.Order) > 0 && u.buffersRows && w.EvalSession.Personality.SortsWholeRows() && !u.plan.IndexCoversSearch(t.table) {
		return true
	}
	if slices.ContainsFunc(t.sets, func(a assignment) bool { return slices.Contains(w.Source.PartitionColumns, a.column) }) {
		return true
	}
	for at := range w.table.Columns {
		if w.table.Columns[at].UpdatesToNow() && !slices.ContainsFunc(t.sets, func(a assignment) bool { return a.column == at }) {
			return true
		}
	}
	readsKey := u.buffersRows || len(u.plan.Select.Tables) > 1
	return !slices.ContainsFunc(t.sets, func(a assignment) bool {
		read := u.plan.ReadsColumn(t.table, a.column) || readsKey && slices.Contains(t.table.PrimaryKeyColumns(), a.column) ||
			w.Source.Expressions.ReadsColumn(w.table, a.column, w.EvalSession.Personality)
		if !read && w.HasTriggers {
			read, _ = w.TriggerUses(w.Source, w.table.Columns[a.column].Name)
		}
		return !read
	})
}

// rowsEqual reports whether two rows have the same values, ignoring trailing spaces of CHAR columns.
func (w *Writer) rowsEqual(a, b [][]byte) bool {
	for i := range a {
		if !valuesEqual(&w.Source.Table.Columns[i], a[i], b[i]) {
			return false
		}
	}
	return true
}

// isUnchanged is rowsEqual for an update. In MySQL 8, a document is also unchanged if only the types of its numbers differ,
// as they do between a bound number and a literal.
func (w *Writer) isUnchanged(old, now [][]byte) bool {
	byValue := w.EvalSession.Personality.ComparesJSONByValue()
	for i := range old {
		c := &w.Source.Table.Columns[i]
		if !valuesEqual(c, old[i], now[i]) && !(byValue && c.Type == disk.TypeJSON && documentsEqual(old[i], now[i])) {
			return false
		}
	}
	return true
}

func valuesEqual(c *disk.Column, a, b []byte) bool {
	if a == nil || b == nil {
		return a == nil && b == nil
	}
	return bytes.Equal(a, b) || c.Type == disk.TypeString && bytes.Equal(c.TrimPadding(a), c.TrimPadding(b))
}

func documentsEqual(a, b []byte) bool {
	if len(a) == 0 || len(b) == 0 {
		return false
	}
	x, errA := jsondoc.Open(a)
	y, errB := jsondoc.Open(b)
	return errA == nil && errB == nil && jsondoc.Compare(x, y) == 0
}
