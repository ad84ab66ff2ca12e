package values

import (
	"bytes"
	"hash/crc32"
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/jsondoc"
	"github.com/pandabeardb/panda/disk/personality"
)

// Checksum computes the checksum of a row in MySQL's record format: first the NULL bitmap with its unused bits set, and
// then the values. For a NULL, it uses the bytes that MySQL's record would hold: nothing, or the column's default in an
// InnoDB table.
func Checksum(t *disk.Table, row *disk.Row, p personality.Personality) (sum uint32) {
	stored, first, bits := make([]byte, t.RowLength), t.RowLength, 0
	if t.Options&disk.OptionPackRecord == 0 {
		bits = 1
	}
	for i := range t.Columns {
		c := &t.Columns[i]
		first, bits = min(first, c.Offset), max(bits, c.NullBit+1)
		if c.OddBits >= 0 {
			bits = max(bits, c.OddBits+c.Length%8)
		}
	}
	value := make([][]byte, len(t.Columns))
	for i := range t.Columns {
		c := &t.Columns[i]
		v := toRowForm(c, row.Form, row.Values[i])
		if c.Type.IsBlob() || c.Type == disk.TypeVarChar || c.Type == disk.TypeBit {
			if value[i] = v; c.Nullable() && v == nil {
				stored[c.NullBit/8] |= 1 << (c.NullBit % 8)
			}
			if v == nil && !c.Type.IsBlob() {
				value[i] = nullPlaceholder(t, c, p)
			}
			if c.Type != disk.TypeBit {
				continue
			}
		}
		c.ToRow(stored, padTo(c, v, ' '))
		if c.Type == disk.TypeBit {
			continue
		}
		if value[i] = stored[c.Offset : c.Offset+c.Pack]; v == nil {
			value[i] = nullPlaceholder(t, c, p)
		}
	}
	first = min(first, (bits+7)/8)
	moveVirtualBitsLast(t, stored[:first])
	if t.Options&disk.OptionPackRecord == 0 {
		stored[0] |= 1
	}
	if bits > 0 { // if the last byte has no unused bits, MySQL sets all its bits
		stored[(bits-1)/8] |= 0xff << (bits % 8)
	}
	sum = crc32.Update(0, crc32.IEEETable, stored[:first])
	for i, v := range value {
		if p.HashesNewerRecords() {
			v = checksummedAsNewer(&t.Columns[i], v)
		}
		sum = crc32.Update(sum, crc32.IEEETable, v)
	}
	return sum
}

// moveVirtualBitsLast reorders a row's NULL bitmap as MySQL has it: the bits of VIRTUAL columns follow all others.
func moveVirtualBitsLast(t *disk.Table, bitmap []byte) {
	if !slices.ContainsFunc(t.Columns, func(c disk.Column) bool { return c.Generation == disk.GeneratedVirtual }) {
		return
	}
	source, next := slices.Clone(bitmap), 0
	if t.Options&disk.OptionPackRecord == 0 {
		next = 1
	}
	clear(bitmap)
	move := func(from, count int) {
		for bit := from; from >= 0 && bit < from+count; bit, next = bit+1, next+1 {
			bitmap[next/8] |= source[bit/8] >> (bit % 8) & 1 << (next % 8)
		}
	}
	for _, virtual := range []bool{false, true} {
		for i := range t.Columns {
			if c := &t.Columns[i]; (c.Generation == disk.GeneratedVirtual) == virtual {
				move(c.NullBit, 1)
				move(c.OddBits, c.Length%8)
			}
		}
	}
}

// nullPlaceholder returns the bytes that MySQL's record holds for a NULL column.
func nullPlaceholder(t *disk.Table, c *disk.Column, p personality.Personality) []byte {
	if c.Type == disk.TypeBit {
		return make([]byte, (c.Length+7)/8)
	}
	if (t.Kind() == disk.InnoDB || t.Transactional() && p.HashesNewerRecords()) && len(t.Defaults) >= c.Offset+c.Pack {
		if c.Type != disk.TypeVarChar {
			return t.Defaults[c.Offset : c.Offset+c.Pack]
		}
		given := *c
		given.NullBit = -1
		return given.FromRow(t.Defaults, nil)
	}
	nothing := make([]byte, c.Pack)
	switch {
	case c.Type == disk.TypeVarChar:
		return nil
	case c.Type == disk.TypeString && c.Collation != collation.Binary:
		return bytes.Repeat([]byte(" "), c.Pack)
	case c.Type == disk.TypeDecimal, p.HashesNewerRecords() && c.Type.IsFractional() && !c.Type.IsTimestamp():
		nothing[0] = 0x80 // the sign bit of a non-negative number
	}
	return nothing
}

// RecordBytes returns a value in MySQL's record format, including the padding of CHAR.
func RecordBytes(c *disk.Column, form disk.Form, value []byte) []byte {
	return padTo(c, toRowForm(c, form, value), ' ')
}

// NewerRecordBytes is RecordBytes for MySQL 8.4, which has one format for times with and without a fraction.
func NewerRecordBytes(c *disk.Column, form disk.Form, value []byte) []byte {
	switch {
	case value == nil || !HasOldTimeFormat(c):
		return RecordBytes(c, form, value)
	case c.Type == disk.TypeTimestamp:
		return disk.FormIndex.AppendInt(nil, int64(form.Uint(value)), c.ValueBytes(), false)
	}
	v, newer := FromColumn(c, form, value, time.UTC), disk.Column{Type: disk.TypeDateTime2}
	if c.Type == disk.TypeTime {
		newer.Type = disk.TypeTime2
	}
	return appendPacked(nil, &newer, v.AsTemporal())
}

// HasOldTimeFormat reports whether MySQL 5.6 and later store a column's values in another format.
func HasOldTimeFormat(c *disk.Column) bool {
	return c.Type == disk.TypeDateTime || c.Type == disk.TypeTimestamp || c.Type == disk.TypeTime
}

// checksummedAsNewer converts the bytes that Checksum has chosen for a column into those of MySQL 8.4.
func checksummedAsNewer(c *disk.Column, value []byte) []byte {
	switch {
	case HasOldTimeFormat(c):
		return NewerRecordBytes(c, disk.FormRow, value)
	case c.Type == disk.TypeJSON && value == nil:
		return []byte("null")
	case c.Type == disk.TypeJSON:
		if doc, err := jsondoc.Open(value); err == nil {
			return doc.AppendStyled(nil, jsondoc.Style{PointZero: true})
		}
	}
	return value
}

// toRowForm converts a number from index format to MySQL's record format.
func toRowForm(c *disk.Column, form disk.Form, value []byte) []byte {
	if form == disk.FormRow || value == nil {
		return value
	}
	switch c.Type {
	case disk.TypeTiny, disk.TypeShort, disk.TypeInt24, disk.TypeLong, disk.TypeLongLong, disk.TypeDate, disk.TypeTime, disk.TypeDateTime,
		disk.TypeTimestamp, disk.TypeEnum, disk.TypeSet:
		v := FromColumn(c, form, value, time.UTC)
		t := TypeOf(c)
		turned, _, err := Store(nil, &v, &t, c, disk.FormRow, StoreOptions{Zone: time.UTC})
		if err == nil {
			return turned
		}
	}
	return value
}

// PadBinary pads a BINARY value with zero bytes, which are part of the value.
func PadBinary(c *disk.Column, value []byte) []byte {
	if c.Collation != collation.Binary {
		return value
	}
	return padTo(c, value, 0)
}

func padTo(c *disk.Column, value []byte, with byte) []byte {
	if c.Type != disk.TypeString || value == nil || len(value) >= c.Length {
		return value
	}
	if c.Collation == collation.Binary {
		with = 0
	}
	return append(append(make([]byte, 0, c.Length), value...), bytes.Repeat([]byte{with}, c.Length-len(value))...)
}

// AppendKey appends the key values of a row as the duplicate-key error prints them.
func AppendKey(dst []byte, t *disk.Table, x *disk.Index, form disk.Form, row [][]byte, zone *time.Location) []byte {
	for i, p := range x.Parts {
		if i > 0 {
			dst = append(dst, '-')
		}
		if row[p.Column] == nil {
			dst = append(dst, "NULL"...)
			continue
		}
		c := &t.Columns[p.Column]
		value := row[p.Column]
		if p.Prefix {
			value = collation.CharsetOf(max(c.Collation, 1)).Prefix(value, p.Length)
		}
		if c.Type == disk.TypeString && c.Collation == collation.Binary {
			value = bytes.TrimRight(value, "\x00")
		}
		v := FromColumn(c, form, value, zone)
		typ := TypeOf(c)
		part := AppendText(nil, &v, &typ)
		switch {
		case c.IsText():
			part = collation.CharsetOf(c.Collation).AppendUTF8(nil, part)
		case c.Type == disk.TypeBit || c.Type.IsString() || c.Type.IsBlob():
			part = []byte(escapeBytes(part, len(part)))
		}
		dst = append(dst, part...)
	}
	return dst
}
