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

// resolveNulls refuses or replaces the NULLs that the BEFORE triggers have left in NOT NULL columns. `assigned` is nil
// for an update.
func (w *Writer) resolveNulls(row [][]byte, assigned []bool) (err error) {
	w.defersNulls = false
	defer func() { w.defersNulls = true }()
	for at := 0; at < len(row) && err == nil; at++ {
		switch c := &w.table.Columns[at]; {
		case row[at] != nil || c.IsGenerated():
		case at == w.autoColumn && assigned == nil && !c.Nullable():
			err = errno.New(errno.BadNullError, c.Name)
		case at != w.autoColumn && assigned != nil && !assigned[at] && lacksDefault(c):
			row[at], err = w.columnDefaults()[at], w.checkHasDefault(c, w.view, w.isStrict())
		default:
			row[at], err = w.convertNull(at)
		}
	}
	return err
}
