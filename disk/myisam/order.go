package myisam

import (
	"bytes"
	"math"
	"strconv"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

// Types of a Segment (ha_base_keytype).
const (
	segmentText = 1 + iota
	segmentBinary
	segmentShort
	segmentLong
	segmentFloat
	segmentDouble
	segmentNumber // digits with leading spaces
	segmentUshort
	segmentUlong
	segmentLongLong
	segmentUlongLong
	segmentInt24
	segmentUint24
	segmentInt8
	segmentVarText1
	segmentVarBinary1
	segmentVarText2
	segmentVarBinary2
	segmentBit
)

// Flags of a Segment (HA_…).
const (
	segmentSpacePacked = 1
	segmentPrefixed    = 2
	segmentVarLength   = 8
	segmentNullable    = 16
	segmentBlob        = 32
	segmentSwapped     = 64
)

// varies reports whether the segment's values have a length prefix.
func (s *Segment) varies() bool {
	return s.Flags&(segmentVarLength|segmentBlob|segmentSpacePacked) != 0
}

// A comparer orders two non-NULL values of a segment, in their key encoding.
type comparer func(a, b []byte) int

func (s *Segment) comparer() comparer {
	signed := func(a, b []byte) int { return compare(keyInt(a), keyInt(b)) }
	switch s.Type {
	case segmentText, segmentVarText1, segmentVarText2:
		if s.Collation != collation.Binary {
			return comparer(collation.StoredComparer(s.Collation, s.Type == segmentText))
		}
	case segmentShort, segmentLong, segmentLongLong, segmentInt24, segmentInt8:
		return signed
	case segmentFloat:
		return func(a, b []byte) int { return compare(keyFloat(a), keyFloat(b)) }
	case segmentDouble:
		return func(a, b []byte) int { return compare(keyDouble(a), keyDouble(b)) }
	case segmentNumber:
		return func(a, b []byte) int {
			x, _ := strconv.ParseFloat(string(bytes.TrimSpace(a)), 64)
			y, _ := strconv.ParseFloat(string(bytes.TrimSpace(b)), 64)
			return compare(x, y)
		}
	}
	return bytes.Compare
}

func compare[T int64 | float64](a, b T) int {
	switch {
	case a < b:
		return -1
	case a > b:
		return 1
	}
	return 0
}

// keyInt decodes a signed integer of a key, which is big-endian.
func keyInt(b []byte) int64 {
	unused := 64 - 8*len(b)
	return int64(disk.FormIndex.Uint(b)<<unused) >> unused
}

func keyFloat(b []byte) float64 {
	return float64(math.Float32frombits(uint32(disk.FormIndex.Uint(b))))
}

func keyDouble(b []byte) float64 { return math.Float64frombits(disk.FormIndex.Uint(b)) }

// toKey converts a row's value to its key encoding.
func (s *Segment) toKey(value []byte, c *disk.Column) []byte {
	if value == nil {
		return nil
	}
	if s.Flags&segmentSwapped != 0 {
		swapped := make([]byte, len(value))
		for i, b := range value {
			swapped[len(value)-1-i] = b
		}
		return swapped
	}
	if c.IsText() && c.Type.IsString() {
		return collation.CharsetOf(c.Collation).Prefix(value, s.Length)
	}
	return value[:min(len(value), s.Length)]
}
