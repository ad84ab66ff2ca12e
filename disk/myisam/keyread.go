package myisam

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
)

// covers reports whether the wanted columns can be taken from a key without reading the row. That is done only for
// numbers and dates, because a key stores those values in full, with their bytes reversed.
func (t *tree) covers(table *disk.Table, wanted []bool) bool {
	parts := table.Indexes[t.number].Parts
	for column := range table.Columns {
		if wanted != nil && !wanted[column] {
			continue
		}
		at := slices.IndexFunc(parts, func(p disk.KeyPart) bool { return p.Column == column })
		if at < 0 || wanted == nil {
			return false
		}
		c, s := &table.Columns[column], &t.key.Segments[at]
		plain := c.Type.IsInteger() || c.Type == disk.TypeDate || c.Type == disk.TypeDateTime || c.Type == disk.TypeTimestamp
		if !plain || s.Length != c.Pack || s.Length > 1 && s.Flags&segmentSwapped == 0 {
			return false
		}
	}
	return true
}

// fillFromKey takes the wanted columns out of a key that covers them.
func (c *changingCursor) fillFromKey(key []byte) *disk.Row {
	x := c.keys.tree
	for i, part := range c.rows.table.Indexes[x.number].Parts {
		var value []byte
		if value, key, _ = x.key.Segments[i].take(key); !c.wanted[part.Column] {
			continue
		}
		if value != nil {
			at := 8 * part.Column
			value = append(c.bits[at:at:at+8], value...)
			slices.Reverse(value)
		}
		c.row.Values[part.Column] = value
	}
	return &c.row
}
