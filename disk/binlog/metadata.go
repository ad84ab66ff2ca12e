package binlog

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

// The fields that follow a table map in MySQL 8 (Optional_metadata_field_type). Each is a type, a size and a value.
const (
	fieldSignedness       = 1
	fieldCollations       = 3
	fieldNames            = 4
	fieldSetMembers       = 5
	fieldEnumMembers      = 6
	fieldGeometries       = 7
	fieldPrimaryKey       = 8
	fieldPrefixedKey      = 9
	fieldMemberCollations = 11
	fieldVisibility       = 12
)

// appendOptional appends the fields that binlog_row_metadata asks for.
func (d Dialect) appendOptional(dst []byte, t *disk.Table) []byte {
	columns := d.Columns(t)
	dst = appendFlagField(dst, fieldSignedness, columns, func(c *disk.Column) (has, set bool) {
		switch c.Type {
		case disk.TypeYear:
			return true, true
		case disk.TypeFloat, disk.TypeDouble, disk.TypeDecimal, disk.TypeOldDecimal:
			return true, c.Unsigned()
		}
		return c.Type.IsInteger(), c.Unsigned()
	})
	if dst = appendColumnFields(dst, columns, fieldCollations, fieldGeometries); !d.FullMetadata {
		return dst
	}
	dst = appendColumnFields(dst, columns, fieldNames, fieldMemberCollations, fieldSetMembers, fieldEnumMembers)
	return appendFlagField(appendKeyField(dst, t), fieldVisibility, columns, func(c *disk.Column) (has, set bool) { return true, !c.Hidden })
}

// endField puts a type and a size before the value that begins at `start`, unless the value is empty.
func endField(dst []byte, start int, field byte) []byte {
	if len(dst) == start {
		return dst
	}
	head := [10]byte{field}
	return slices.Insert(dst, start, appendPacked(head[:1], len(dst)-start)...)
}

// appendFlagField appends one bit for each column that has the flag, beginning with the highest bit of a byte.
func appendFlagField(dst []byte, field byte, columns []disk.Column, flag func(*disk.Column) (has, set bool)) []byte {
	start, n := len(dst), 0
	for i := range columns {
		has, set := flag(&columns[i])
		if !has {
			continue
		}
		if n%8 == 0 {
			dst = append(dst, 0)
		}
		if set {
			dst[len(dst)-1] |= 0x80 >> (n % 8)
		}
		n++
	}
	return endField(dst, start, field)
}

func appendColumnFields(dst []byte, columns []disk.Column, fields ...byte) []byte {
	for _, field := range fields {
		start := len(dst)
		for i := range columns {
			dst = appendColumnValue(dst, field, &columns[i])
		}
		dst = endField(dst, start, field)
	}
	return dst
}

// appendColumnValue appends a column's part of a field, if it has one.
func appendColumnValue(dst []byte, field byte, c *disk.Column) []byte {
	switch t := c.Type; {
	case field == fieldCollations && t.IsString() && t != disk.TypeGeometry && t != disk.TypeJSON,
		field == fieldMemberCollations && (t == disk.TypeEnum || t == disk.TypeSet):
		return appendPacked(dst, int(c.Collation))
	case field == fieldGeometries && t == disk.TypeGeometry:
		return append(dst, c.Geometry)
	case field == fieldNames:
		return append(appendPacked(dst, len(c.Name)), c.Name...)
	case field == fieldSetMembers && t == disk.TypeSet, field == fieldEnumMembers && t == disk.TypeEnum:
		dst = appendPacked(dst, len(c.Values))
		for _, member := range c.Values {
			dst = append(appendPacked(dst, len(member)), member...)
		}
	}
	return dst
}

// appendKeyField appends the columns of the primary key, or of the unique key that takes its place.
func appendKeyField(dst []byte, t *disk.Table) []byte {
	key := t.KeyIndex()
	if key < 0 {
		return dst
	}
	prefix := func(p disk.KeyPart) int { // in characters; 0: the whole column
		c := &t.Columns[p.Column]
		if info, ok := collation.Lookup(c.Collation); ok && c.Type.IsString() && (c.Type.IsBlob() || p.Length < c.Length) {
			return p.Length / info.CharMax
		}
		return 0
	}
	start, parts, field := len(dst), t.Indexes[key].Parts, byte(fieldPrimaryKey)
	if slices.ContainsFunc(parts, func(p disk.KeyPart) bool { return prefix(p) > 0 }) {
		field = fieldPrefixedKey
	}
	for _, p := range parts {
		if dst = appendPacked(dst, p.Column); field == fieldPrefixedKey {
			dst = appendPacked(dst, prefix(p))
		}
	}
	return endField(dst, start, field)
}
