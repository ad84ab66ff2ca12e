package innodb

import (
	"bytes"
	"math"
	"slices"
	"strconv"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

// ColumnComparer returns the function that orders a column's values as InnoDB does.
func ColumnComparer(c *disk.Column) func(a, b []byte) int {
	switch c.Type {
	case disk.TypeFloat:
		return func(a, b []byte) int {
			x, y := math.Float32frombits(uint32(disk.FormRow.Uint(a))), math.Float32frombits(uint32(disk.FormRow.Uint(b)))
			return compareNumbers(float64(x), float64(y))
		}
	case disk.TypeDouble:
		return func(a, b []byte) int {
			return compareNumbers(math.Float64frombits(disk.FormRow.Uint(a)), math.Float64frombits(disk.FormRow.Uint(b)))
		}
	case disk.TypeOldDecimal:
		return func(a, b []byte) int {
			x, _ := strconv.ParseFloat(string(bytes.TrimSpace(a)), 64)
			y, _ := strconv.ParseFloat(string(bytes.TrimSpace(b)), 64)
			return compareNumbers(x, y)
		}
	}
	if c.Type.IsString() && c.IsText() {
		return collation.StoredComparer(c.Collation, c.Type == disk.TypeString)
	}
	return bytes.Compare
}

// compareIntegers is bytes.Compare for values so short that a call would cost more. NULL has no bytes and sorts first.
func compareIntegers(a, b []byte) int {
	for i := 0; i < len(a) && i < len(b); i++ {
		if a[i] != b[i] {
			return int(a[i]) - int(b[i])
		}
	}
	return len(a) - len(b)
}

func compareNumbers(a, b float64) int {
	switch {
	case a < b:
		return -1
	case a > b:
		return 1
	}
	return 0
}

// padColumn pads a CHAR or BINARY value to its stored length. If `room` is not nil, it is the buffer to which the
// padded copy is appended.
func padColumn(c *disk.Column, value []byte, compact bool, room *[]byte) []byte {
	if c.Type != disk.TypeString || value == nil {
		return value
	}
	info, _ := collation.Lookup(c.Collation)
	width, blank := c.Length, " "
	switch {
	case !c.IsText():
		blank = "\x00"
	case info.CharMin == 1 && info.CharMax > 1 && compact: // the length is at least one byte per character
		width /= info.CharMax
	case info.CharMin > 1:
		blank = "\x00\x00\x00 "[4-info.CharMin:]
	}
	if len(value) >= width {
		return value
	}
	var own []byte
	if room == nil {
		room = &own
	}
	start := len(*room)
	padded := append(slices.Grow(*room, width), value...)
	padded = append(padded, blank...)
	for from := start + len(value); len(padded) < start+width; { // doubles the padding
		padded = append(padded, padded[from:min(len(padded), from+start+width-len(padded))]...)
	}
	*room = padded
	return padded[start:len(padded):len(padded)]
}
