package mysql

import (
	"encoding/binary"
	"math"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/internal/memlimit"
)

const isNull = 0xfb

// shortMax is the longest string whose length is encoded in one byte.
const shortMax = 250

// A row is built in memory before it is sent. No client accepts a row larger than rowMax.
const (
	largeRow = 1 << 20
	rowMax   = 1 << 30
)

// CheckRow returns the error with which a row would be refused.
func CheckRow(row []values.Value) error {
	_, err := checkRow(row)
	return err
}

// checkRow returns an error for a row that is too large. Otherwise it returns the approximate size of a large row in
// bytes, or 0 for a small row.
func checkRow(row []values.Value) (size int, err error) {
	const lengthBytes = 9
	for i := range row {
		if row[i].Kind == values.String {
			size += len(row[i].Bytes()) + lengthBytes
		}
	}
	switch {
	case size < largeRow:
		return 0, nil
	case size > rowMax:
		return 0, errno.New(errno.NetPacketTooLarge)
	case !memlimit.Fits(2 * int64(size)): // the network layer makes a second copy
		return 0, errno.NoMemory("a row of the result")
	}
	return size + size>>16, nil // including the packet headers
}

// appendText appends a row in the text protocol: each value is a length-encoded string.
func (r *result) appendText(dst []byte, row []values.Value) []byte {
	for i := range row {
		v := &row[i]
		if v.IsNull() {
			dst = append(dst, isNull)
			continue
		}
		dst = r.appendValue(dst, v, i)
	}
	return dst
}

// appendValue appends a value's text with its length before it.
func (r *result) appendValue(dst []byte, v *values.Value, column int) []byte {
	if v.Kind == values.String {
		text := v.Bytes()
		if to := r.targets[column]; to != 0 {
			r.scratch, _ = values.ConvertCharset(r.scratch[:0], text, r.columns[column].Type.Collation, to)
			text = r.scratch
		}
		return appendText(dst, text)
	}
	start := len(dst)
	dst = values.AppendText(append(dst, 0), v, &r.columns[column].Type)
	n := len(dst) - start - 1
	if n <= shortMax {
		dst[start] = byte(n)
		return dst
	}
	r.scratch = append(r.scratch[:0], dst[start+1:]...) // only a ZEROFILL width can make a number this long
	return appendText(dst[:start], r.scratch)
}

// nullOffset is the position of the first column's bit in a row's NULL bitmap.
const nullOffset = 2

// appendBinary appends a row in the binary protocol: a zero byte, a NULL bitmap, and each non-NULL value in the
// encoding of its type.
func (r *result) appendBinary(dst []byte, row []values.Value) []byte {
	dst = append(dst, 0)
	bitmap := len(dst)
	for range (len(row) + nullOffset + 7) / 8 {
		dst = append(dst, 0)
	}
	for i := range row {
		v := &row[i]
		if v.IsNull() {
			dst[bitmap+(i+nullOffset)/8] |= 1 << ((i + nullOffset) % 8)
			continue
		}
		switch r.columns[i].Type.Column {
		case disk.TypeTiny:
			dst = append(dst, byte(whole(v)))
		case disk.TypeShort, disk.TypeYear:
			dst = binary.LittleEndian.AppendUint16(dst, uint16(whole(v)))
		case disk.TypeLong, disk.TypeInt24:
			dst = binary.LittleEndian.AppendUint32(dst, uint32(whole(v)))
		case disk.TypeLongLong:
			dst = binary.LittleEndian.AppendUint64(dst, whole(v))
		case disk.TypeFloat:
			dst = binary.LittleEndian.AppendUint32(dst, math.Float32bits(float32(v.Double())))
		case disk.TypeDouble:
			dst = binary.LittleEndian.AppendUint64(dst, math.Float64bits(v.Double()))
		case disk.TypeDate, disk.TypeOldDate, disk.TypeDateTime, disk.TypeTimestamp:
			dst = appendDate(dst, v)
		case disk.TypeTime:
			dst = appendTime(dst, v)
		default:
			dst = r.appendValue(dst, v, i)
		}
	}
	return dst
}

// The function `whole` returns the bits of a signed or unsigned integer value.
func whole(v *values.Value) uint64 {
	n, _, _ := v.ToInteger()
	return n
}

// appendDate appends a date's length and its fields, omitting trailing fields that are zero.
func appendDate(dst []byte, v *values.Value) []byte {
	m, _, _ := v.ToDateTime(values.AllowZeroParts | values.AllowInvalid)
	clock := m.HasTime() && v.Kind != values.Date
	switch {
	case clock && m.Micros != 0:
		dst = append(dst, 11)
	case clock:
		dst = append(dst, 7)
	case m.HasDate():
		dst = append(dst, 4)
	default:
		return append(dst, 0)
	}
	dst = append(binary.LittleEndian.AppendUint16(dst, uint16(m.Year)), byte(m.Month), byte(m.Day))
	if !clock {
		return dst
	}
	dst = append(dst, byte(m.Hour), byte(m.Minute), byte(m.Second))
	if m.Micros != 0 {
		dst = binary.LittleEndian.AppendUint32(dst, uint32(m.Micros))
	}
	return dst
}

// appendTime appends a TIME value's length, sign, days and remaining fields.
func appendTime(dst []byte, v *values.Value) []byte {
	m, _, _ := v.ToTime()
	if !m.HasTime() {
		return append(dst, 0)
	}
	size, sign := byte(8), byte(0)
	if m.Micros != 0 {
		size = 12
	}
	if m.Negative {
		sign = 1
	}
	dst = binary.LittleEndian.AppendUint32(append(dst, size, sign), uint32(m.Hour/24))
	dst = append(dst, byte(m.Hour%24), byte(m.Minute), byte(m.Second))
	if m.Micros != 0 {
		dst = binary.LittleEndian.AppendUint32(dst, uint32(m.Micros))
	}
	return dst
}
