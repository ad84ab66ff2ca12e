package dml

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// Since MySQL 5.7, NOT NULL is checked after the BEFORE triggers. While Writer.defersNulls is set, such a column may be
// NULL, and so is a column without a default that an INSERT omits.

// lacksDefault reports whether an INSERT must supply a column's value.
func lacksDefault(c *disk.Column) bool {
	return c.Flags&disk.FlagNoDefault != 0 && !c.Nullable() && c.Type != disk.TypeEnum
}

// noteNulls lets resolveNulls tell a statement's NULLs from those of a trigger, which are errors even without strict mode.
func (w *Writer) noteNulls(row [][]byte) {
	w.wasNull = w.wasNull[:0]
	for _, value := range row {
		w.wasNull = append(w.wasNull, value == nil)
	}
}

// resolveNulls refuses or replaces the NULLs that the BEFORE triggers have left in NOT NULL columns. `assigned` is nil
// for an update.
func (w *Writer) resolveNulls(row [][]byte, assigned []bool) (err error) {
	w.defersNulls = false
	defer func() { w.defersNulls = true }()
	for at := 0; at < len(row) && err == nil; at++ {
		switch c := &w.table.Columns[at]; {
		case row[at] != nil || c.IsGenerated():
		case at == w.autoColumn && assigned == nil && !c.Nullable() && (w.Inserting || !w.wasNull[at]),
			at != w.autoColumn && !w.wasNull[at] && !c.Nullable() && !w.ignore && !w.takesNowForNull(c):
			err = errno.New(errno.BadNullError, c.Name)
		case at != w.autoColumn && assigned != nil && !assigned[at] && lacksDefault(c):
			if row[at] = w.columnDefaults()[at]; !w.loading {
				err = w.checkHasDefault(c, w.view, w.isStrict())
			}
		default:
			row[at], err = w.convertNull(at)
		}
	}
	return err
}
