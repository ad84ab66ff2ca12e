package partitions

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// nonStringCollation is latin1_swedish_ci, with which MySQL hashes most values that are not strings.
const nonStringCollation = 8

// keyHash hashes a row's columns for KEY partitioning.
func (p *Router) keyHash(r *scheme, row [][]byte) uint32 {
	hash := collation.NewHash()
	for _, at := range r.columns {
		switch c, value := &p.table.Columns[at], row[at]; {
		case value == nil:
			hash.Null()
		case c.Type == disk.TypeString && collation.IsNoPad(c.Collation):
			hash.Text(c.Collation, c.TrimPadding(value))
		case c.Type.IsString():
			hash.Text(c.Collation, values.RecordBytes(c, p.form, value))
		case c.Type == disk.TypeBit && p.table.NewerKeyHash:
			hash.Text(collation.Binary, disk.FormIndex.AppendInt(nil, int64(disk.FormIndex.Uint(value)), 8, false))
		case c.Type.IsFractional(), hasTwoHashes(c) && p.table.NewerKeyHash:
			hash.Text(collation.Binary, values.NewerRecordBytes(c, p.form, value))
		default:
			hash.Text(nonStringCollation, values.RecordBytes(c, p.form, value))
		}
	}
	return hash.Value()
}

// hasTwoHashes reports whether disk.Table.NewerKeyHash matters for a column.
func hasTwoHashes(c *disk.Column) bool {
	return values.HasOldTimeFormat(c) || c.Type == disk.TypeBit || c.Type == disk.TypeSet || c.Type == disk.TypeEnum && len(c.Values) >= 'a'
}

// hashesUnlikeMySQL reports whether MySQL 5.5, or else a newer one, may put rows into other partitions of a level.
//
// MySQL hashes the padding of a CHAR in a 0900 collation, whose length differs between equal strings. It then misses rows and
// accepts duplicate keys, so the Router does not follow it.
func (p *Router) hashesUnlikeMySQL(s *scheme, is55 bool) bool {
	if s == nil || s.Kind != ast.ByKey {
		return false
	}
	return slices.ContainsFunc(s.columns, func(at int) bool {
		c := &p.table.Columns[at]
		info, _ := collation.Lookup(c.Collation)
		if is55 {
			return values.HasOldTimeFormat(c) && p.table.NewerKeyHash
		}
		return s.hashesPrefix || hasTwoHashes(c) && !p.table.NewerKeyHash || c.Type == disk.TypeString && collation.IsNoPad(c.Collation) && !info.BinaryOrder()
	})
}

// HashesUnlikeMySQL reports whether MySQL 5.5, or else a newer one, may put a table's rows into other KEY partitions.
func HashesUnlikeMySQL(t *disk.Table, is55 bool) bool {
	p := RouterFor(t, disk.FormIndex)
	return p != nil && p.hashesUnlikeMySQL(p.main, is55)
}
