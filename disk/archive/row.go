package archive

import (
	"bytes"
	"encoding/binary"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

const (
	lengthBytes      = 4 // size of each row's length prefix
	blobPointerBytes = 8 // size of the pointer that follows a BLOB's length in the server's row buffer
)

// nullBytes returns the size of a table's NULL bitmap.
func nullBytes(t *disk.Table) int {
	n := t.RowLength
	for i := range t.Columns {
		n = min(n, t.Columns[i].Offset)
	}
	return n
}

// prefixBytes returns the size of the length prefix of a column's values, or 0 if they have a fixed size.
func prefixBytes(c *disk.Column) int {
	switch {
	case c.Type.IsBlob():
		return c.Pack - blobPointerBytes
	case c.Type != disk.TypeVarChar && c.Type != disk.TypeString && c.Type != disk.TypeVarString:
		return 0
	case c.Length > 255:
		return 2
	}
	return 1
}

func padding(c *disk.Column) []byte {
	if c.IsText() {
		return collation.CharsetOf(c.Collation).Blank()
	}
	return []byte{0}
}

// appendRow appends a row with its length.
func appendRow(dst []byte, t *disk.Table, values [][]byte) []byte {
	start := len(dst)
	dst = append(append(dst, make([]byte, lengthBytes)...), t.Defaults[:nullBytes(t)]...)
	for i := range t.Columns {
		c, v := &t.Columns[i], values[i]
		if c.NullBit >= 0 {
			bits := &dst[start+lengthBytes+c.NullBit/8]
			if *bits &^= 1 << (c.NullBit % 8); v == nil {
				*bits |= 1 << (c.NullBit % 8)
				continue
			}
		}
		if c.Type == disk.TypeString || c.Type == disk.TypeVarString {
			for pad := padding(c); len(v)%len(pad) == 0 && bytes.HasSuffix(v, pad); {
				v = v[:len(v)-len(pad)]
			}
		}
		for b := range prefixBytes(c) {
			dst = append(dst, byte(len(v)>>(8*b)))
		}
		dst = append(dst, v...)
	}
	binary.LittleEndian.PutUint32(dst[start:], uint32(len(dst)-start-lengthBytes))
	return dst
}

// parseRow splits a row, given without its length prefix, into values. It reports whether the row matches the table's
// definition. `padded` holds one buffer per column.
func parseRow(values, padded [][]byte, t *disk.Table, row []byte) bool {
	bitmap := nullBytes(t)
	if len(row) < bitmap {
		return false
	}
	rest := row[bitmap:]
	for i := range t.Columns {
		c := &t.Columns[i]
		if c.NullBit >= 0 && row[c.NullBit/8]>>(c.NullBit%8)&1 != 0 {
			values[i] = nil
			continue
		}
		prefix, n := prefixBytes(c), c.ValueBytes()
		if len(rest) < prefix {
			return false
		}
		if prefix > 0 {
			n, rest = int(disk.FormRow.Uint(rest[:prefix])), rest[prefix:]
		}
		if n > len(rest) || prefix > 0 && !c.Type.IsBlob() && n > c.Length {
			return false
		}
		values[i], rest = rest[:n:n], rest[n:]
		if (c.Type == disk.TypeString || c.Type == disk.TypeVarString) && n < c.Length {
			padded[i] = append(padded[i][:0], values[i]...)
			for pad := padding(c); len(padded[i])+len(pad) <= c.Length; {
				padded[i] = append(padded[i], pad...)
			}
			values[i] = padded[i]
		}
	}
	return len(rest) == 0
}
