package values

import (
	"bytes"
	"math"
	"math/big"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

// exceedsInteger is the detail of a hexadecimal or bit literal above 64 bits. As a number it is 0, with a warning.
const exceedsInteger = 253

func exceeds64Bits(text []byte) bool { return len(bytes.TrimLeft(text, "\x00")) > 8 }

// CheckedHex marks the value of a hexadecimal or bit literal if it is too large to be a number.
func (v Value) CheckedHex() Value {
	if exceeds64Bits(v.text) {
		v.bits, v.detail = 0, exceedsInteger
	}
	return v
}

// LongHex returns the number that a literal marked by CheckedHex spells, or at most 2^256 - 1. ok is false for other values.
func (v *Value) LongHex() (d Decimal, ok bool) {
	const bytesMax = 32 // more than any DECIMAL column holds
	if v.Kind != String || !v.isEnum || v.detail != exceedsInteger {
		return d, false
	}
	text := bytes.TrimLeft(v.text, "\x00")
	if len(text) > bytesMax {
		text = bytes.Repeat([]byte{0xff}, bytesMax)
	}
	d, _, _ = ParseDecimal(new(big.Int).SetBytes(text).Append(nil, 10))
	return d, true
}

// isHexLiteral reports whether a value with the type t is a hexadecimal or bit literal.
func (v *Value) isHexLiteral(t *Type) bool {
	return v.isEnum && t.Column == disk.TypeVarString && t.Collation == collation.Binary
}

// storeHexNumber stores such a literal in a DECIMAL, FLOAT, DOUBLE or YEAR column.
func storeHexNumber(dst []byte, v *Value, c *disk.Column, form disk.Form, o StoreOptions) ([]byte, StoreWarning, error) {
	n, over := OfUint(v.bits), exceeds64Bits(v.text)
	if over && c.Unsigned() {
		n = OfUint(math.MaxUint64)
	} else if over {
		n = OfInt(math.MaxInt64)
	}
	value, problem, err := Store(dst, &n, &Type{Column: disk.TypeLongLong}, c, form, o)
	if over {
		problem = outOfRange()
	}
	return value, problem, err
}
