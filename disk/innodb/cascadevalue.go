package innodb

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

// isSameValue reports whether two values of a column have the same stored form. A CHAR value is padded if it comes from
// a page, but not if it comes from a statement.
func isSameValue(c *disk.Column, a, b []byte) bool {
	return equalValues(a, b) || c.Type == disk.TypeString && equalValues(c.TrimPadding(a), c.TrimPadding(b))
}

// keepsValues reports whether an update leaves the given columns unchanged.
func keepsValues(t *disk.Table, columns []int, old, now [][]byte) bool {
	return !slices.ContainsFunc(columns, func(at int) bool { return !isSameValue(&t.Columns[at], old[at], now[at]) })
}

// A parentChange is an update or a delete of a row that a foreign key references.
type parentChange struct {
	table    *disk.Table
	columns  []int    // the referenced columns
	old, now [][]byte // `now` is nil for a delete
}

// newValue returns the value of the nth referenced column after an update, and whether the update has changed it.
func (p *parentChange) newValue(n int) (value []byte, isNew bool) {
	at := p.columns[n]
	return p.now[at], !isSameValue(&p.table.Columns[at], p.old[at], p.now[at])
}

// fitsChild reports whether ON UPDATE CASCADE can store a parent's new value in a child's column, which may be shorter
// or NOT NULL.
func fitsChild(c *disk.Column, value []byte) bool {
	switch {
	case value == nil:
		return c.Nullable()
	case c.Type != disk.TypeString && c.Type != disk.TypeVarChar:
		return true
	case !c.IsText():
		return len(value) == c.Length || len(value) < c.Length && c.Type == disk.TypeVarChar
	case c.Type == disk.TypeString:
		value = c.TrimPadding(value)
	}
	return len(collation.CharsetOf(c.Collation).Prefix(value, c.Length)) == len(value)
}

// unpaddedColumns is columnsOf for a search in a related table. In a NO PAD collation, the padding of a CHAR would not
// match a VARCHAR.
func unpaddedColumns(t *disk.Table, row [][]byte, columns []int) [][]byte {
	picked := columnsOf(row, columns)
	for i, at := range columns {
		if c := &t.Columns[at]; c.Type == disk.TypeString && collation.IsNoPad(c.Collation) {
			picked[i] = c.TrimPadding(picked[i])
		}
	}
	return picked
}

// endsInUnstorableSpace reports whether a value with a trailing space is sought in a CHAR of a NO PAD collation. No row
// equals such a value, although the index would ignore the space.
func endsInUnstorableSpace(t *disk.Table, columns []int, sought [][]byte) bool {
	for i, at := range columns {
		if at < 0 || i >= len(sought) { // scanMatching reports a key that does not fit the table
			return false
		}
		if c := &t.Columns[at]; c.Type == disk.TypeString && collation.IsNoPad(c.Collation) && bytes.HasSuffix(sought[i], []byte{' '}) {
			return true
		}
	}
	return false
}

// regenerate updates the generated columns of a row that a cascade changes.
func (t *Transaction) regenerate(table *disk.Table, old, now [][]byte) error {
	switch {
	case !slices.ContainsFunc(table.Columns, func(c disk.Column) bool { return c.IsGenerated() }):
		return nil
	case t.Options.Cascades == nil:
		return fmt.Errorf("%s: %w: only the SQL server can compute its generated columns", table, disk.ErrReadOnly)
	}
	return t.Options.Cascades.Regenerate(table, old, now)
}
