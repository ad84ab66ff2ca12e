package myisam

import (
	"bytes"
	"math"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

// A record is a row being written, in the server's row format, with its BLOB values stored separately.
type record struct {
	row    []byte
	blobs  [][]byte // one per header column; nil: not a BLOB, or empty
	number uint64   // the AUTO_INCREMENT value
}

// record builds a record from values.
func (t *table) record(values [][]byte) *record {
	r := &record{row: slices.Clone(t.table.Defaults[:t.table.RowLength]), blobs: make([][]byte, len(t.header.Columns))}
	for i := range t.table.Columns {
		c := &t.table.Columns[i]
		c.ToRow(r.row, fillUp(c, values[i]))
		if place := t.blobs[i]; place >= 0 {
			r.blobs[place] = values[i]
		}
	}
	if i := t.counter; i >= 0 {
		r.number = t.table.Columns[i].CounterValue(values[i], disk.FormRow)
	}
	return r
}

// recordAt reads a row that is to be changed. The record is valid until the cursor's next call.
func (c *cursor) recordAt(offset int64) (*record, error) {
	if _, err := c.rowAt(offset); err != nil {
		return nil, err
	}
	if c.rows.header.Options&optionPacked != 0 {
		return &record{row: c.server, blobs: c.blobs}, nil
	}
	row, err := c.window.at(offset, c.rows.header.Base.RowBytes)
	return &record{row: row, blobs: c.blobs}, err
}

// fillUp pads a CHAR with spaces, or a BINARY with zeros, to the column's length.
func fillUp(c *disk.Column, value []byte) []byte {
	if c.Type != disk.TypeString && c.Type != disk.TypeVarString || value == nil || len(value) >= c.Length {
		return value
	}
	blank := []byte{0}
	if c.IsText() {
		blank = collation.CharsetOf(c.Collation).Blank()
	}
	value = slices.Clip(value)
	for len(value)+len(blank) <= c.Length {
		value = append(value, blank...)
	}
	return value
}

// pack appends a row as a dynamic table stores it.
func (h *Header) pack(dst []byte, r *record) []byte {
	start := len(dst)
	dst = append(dst, make([]byte, h.Base.PackBytes)...)
	row, bit := r.row, 0
	for i := range h.Columns {
		c := &h.Columns[i]
		value := row[:c.Length]
		row = row[c.Length:]
		left := false
		switch c.Type {
		case ColumnNormal, ColumnCheck:
			dst = append(dst, value...)
			continue
		case ColumnVarchar:
			dst = appendVarchar(dst, value)
			continue
		case ColumnBlob:
			if left = len(r.blobs[i]) == 0; !left {
				for b := range c.Length - pointerBytes { // an unpacked row lacks the length
					dst = append(dst, byte(len(r.blobs[i])>>(8*b)))
				}
				dst = append(dst, r.blobs[i]...)
			}
		case ColumnZero:
			if left = len(bytes.Trim(value, "\x00")) == 0; !left {
				dst = append(dst, value...)
			}
		case ColumnEndBlanks:
			dst, left = appendText(dst, value, bytes.TrimRight(value, " "))
		case ColumnFirstBlanks:
			dst, left = appendText(dst, value, bytes.TrimLeft(value, " "))
		}
		if left {
			dst[start+bit/8] |= 1 << (bit % 8)
		}
		bit++
	}
	if h.Options&optionChecksum != 0 {
		dst = append(dst, byte(h.checksum(r.row, r.blobs)))
	}
	return dst
}

// appendText appends a value without its padding spaces, if that is shorter.
func appendText(dst, value, text []byte) (_ []byte, left bool) {
	n := len(text)
	long := len(value) > 255 && n > 127
	head := 1
	if long {
		head = 2
	}
	switch {
	case n+head >= len(value):
		return append(dst, value...), false
	case long:
		dst = append(dst, byte(n&127|128), byte(n>>7))
	default:
		dst = append(dst, byte(n))
	}
	return append(dst, text...), true
}

func appendVarchar(dst, value []byte) []byte {
	if len(value)-1 <= 255 {
		return append(dst, value[:1+int(value[0])]...)
	}
	n := int(value[0]) | int(value[1])<<8
	return append(appendKeyLength(dst, n), value[2:2+n]...)
}

// appendKey appends a row's key, without the row pointer.
func (k *Key) appendKey(dst []byte, r *record) []byte {
	for i := range k.Segments {
		s := &k.Segments[i]
		if s.NullBit != 0 {
			if r.row[s.NullAt]&s.NullBit != 0 {
				dst = append(dst, 0)
				continue
			}
			dst = append(dst, 1)
		}
		dst = s.append(dst, r)
	}
	return dst
}

func (s *Segment) append(dst []byte, r *record) []byte {
	value := r.row[s.Start:]
	switch {
	case s.Type == segmentBit:
		return s.appendBits(dst, r.row)
	case s.Flags&segmentSpacePacked != 0:
		value = value[:s.Length]
		switch {
		case s.Type == segmentNumber:
			value = bytes.TrimLeft(value, " ")
		case s.text():
			value = trimBlanks(s, value)
		}
	case s.Flags&segmentVarLength != 0:
		n := int(value[0])
		if s.BitStart == 2 {
			n |= int(value[1]) << 8
		}
		value = value[s.BitStart:min(int(s.BitStart)+n, len(value))] // a crash may have torn the row
	case s.Flags&segmentBlob != 0:
		value = r.blobs[s.blob]
	case s.Flags&segmentSwapped != 0:
		return s.appendNumber(dst, value[:s.Length])
	default:
		value = s.cut(value[:s.Length])
		dst = append(dst, value...)
		for blank, n := s.blank(), s.Length-len(value); n > 0; n -= len(blank) {
			dst = append(dst, blank...)
		}
		return dst
	}
	value = s.cut(value)
	return append(appendKeyLength(dst, len(value)), value...)
}

// text reports whether a segment's values are character strings.
func (s *Segment) text() bool {
	return s.Type == segmentText || s.Type == segmentVarText1 || s.Type == segmentVarText2
}

// trimBlanks removes a string's trailing spaces, which may have several bytes each.
func trimBlanks(s *Segment, value []byte) []byte {
	for blank := s.blank(); bytes.HasSuffix(value, blank); {
		value = value[:len(value)-len(blank)]
	}
	return value
}

// blank returns the padding character.
func (s *Segment) blank() []byte {
	if s.text() {
		return collation.CharsetOf(s.Collation).Blank()
	}
	return []byte{' '}
}

// cut truncates a value to the segment's length, at a character boundary.
func (s *Segment) cut(value []byte) []byte {
	if !s.text() {
		return value[:min(len(value), s.Length)]
	}
	return collation.CharsetOf(s.Collation).Prefix(value, s.Length)
}

func (s *Segment) appendBits(dst, row []byte) []byte {
	n := s.Length
	if s.BitLength > 0 {
		at := s.NullAt
		if s.NullBit == 0x80 { // the NULL bit is the last of its byte
			at++
		}
		bits := int(row[at])
		if at+1 < len(row) {
			bits |= int(row[at+1]) << 8
		}
		dst = append(dst, byte(bits>>s.BitStart)&(1<<s.BitLength-1))
		n--
	}
	return append(dst, row[s.Start:s.Start+n]...)
}

// appendNumber appends a number in big-endian order. NaN is stored as zero.
func (s *Segment) appendNumber(dst, value []byte) []byte {
	switch s.Type {
	case segmentFloat:
		if math.IsNaN(float64(math.Float32frombits(uint32(disk.FormRow.Uint(value))))) {
			return append(dst, 0, 0, 0, 0)
		}
	case segmentDouble:
		if math.IsNaN(math.Float64frombits(disk.FormRow.Uint(value))) {
			return append(dst, 0, 0, 0, 0, 0, 0, 0, 0)
		}
	}
	for i := len(value) - 1; i >= 0; i-- {
		dst = append(dst, value[i])
	}
	return dst
}
