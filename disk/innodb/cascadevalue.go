package innodb

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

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
