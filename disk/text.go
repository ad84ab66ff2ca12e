package disk

import (
	"encoding/binary"
	"math"
	"strconv"
)

// Uint decodes an unsigned integer.
func (f Form) Uint(value []byte) (n uint64) {
	if f == FormIndex {
		for _, b := range value {
			n = n<<8 | uint64(b)
		}
		return n
	}
	for i := len(value) - 1; i >= 0; i-- {
		n = n<<8 | uint64(value[i])
	}
	return n
}

// Int decodes a signed integer.
func (f Form) Int(value []byte) int64 {
	n := f.Uint(value)
	unused := 64 - 8*len(value)
	if f == FormIndex && len(value) > 0 {
		n ^= 1 << (8*len(value) - 1)
	}
	return int64(n<<unused) >> unused
}

// AppendInt appends an integer as a value of `width` bytes.
func (f Form) AppendInt(dst []byte, n int64, width int, signed bool) []byte {
	u := uint64(n)
	if f == FormIndex && signed {
		u ^= 1 << (8*width - 1)
	}
	for i := range width {
		shift := 8 * i
		if f == FormIndex {
			shift = 8 * (width - 1 - i)
		}
		dst = append(dst, byte(u>>shift))
	}
	return dst
}

// AppendText appends a value in the format of MySQL's text protocol. Numbers and dates are formatted, and strings
// are copied in the column's character set. A TIMESTAMP is in UTC.
func (c *Column) AppendText(dst, value []byte, form Form) []byte {
	start := len(dst)
	switch c.Type {
	case TypeTiny, TypeShort, TypeInt24, TypeLong, TypeLongLong:
		if c.Unsigned() {
			dst = strconv.AppendUint(dst, form.Uint(value), 10)
		} else {
			dst = strconv.AppendInt(dst, form.Int(value), 10)
		}
	case TypeFloat:
		dst = c.appendFloat(dst, float64(math.Float32frombits(uint32(FormRow.Uint(value)))), 6)
	case TypeDouble:
		dst = c.appendFloat(dst, math.Float64frombits(FormRow.Uint(value)), -1)
	case TypeDecimal:
		precision, scale := c.Precision()
		dst = appendDecimal(dst, value, precision, scale)
	case TypeYear:
		return c.appendYear(dst, int(form.Uint(value)))
	case TypeDate, TypeOldDate, TypeTime, TypeDateTime, TypeTimestamp, TypeTimestamp2, TypeDateTime2, TypeTime2:
		return c.appendTime(dst, value, form)
	case TypeEnum:
		if n := form.Uint(value); n > 0 && n <= uint64(len(c.Values)) {
			dst = append(dst, c.Values[n-1]...)
		}
		return dst
	case TypeSet:
		return c.appendSet(dst, form.Uint(value))
	case TypeOldDecimal:
		for len(value) > 0 && value[0] == ' ' {
			value = value[1:]
		}
		dst = append(dst, value...)
	case TypeString, TypeVarString:
		return append(dst, c.TrimPadding(value)...)
	default:
		return append(dst, value...)
	}
	if c.Zerofill() {
		dst = prependZeros(dst, start, c.Length)
	}
	return dst
}

// TrimPadding removes the trailing spaces of a CHAR value.
func (c *Column) TrimPadding(value []byte) []byte {
	if c.Collation == 0 || c.Collation == collationBinary {
		return value
	}
	width := max(int(c.CharMin), 1)
	for width == 1 && len(value) >= 8 && binary.LittleEndian.Uint64(value[len(value)-8:]) == 0x2020202020202020 {
		value = value[:len(value)-8]
	}
	for len(value) >= width && value[len(value)-1] == ' ' {
		for _, b := range value[len(value)-width : len(value)-1] {
			if b != 0 {
				return value
			}
		}
		value = value[:len(value)-width]
	}
	return value
}

func prependZeros(dst []byte, start, width int) []byte {
	missing := width - (len(dst) - start)
	if missing <= 0 {
		return dst
	}
	for range missing {
		dst = append(dst, '0')
	}
	copy(dst[start+missing:], dst[start:len(dst)-missing])
	for i := range missing {
		dst[start+i] = '0'
	}
	return dst
}

func (c *Column) appendSet(dst []byte, bits uint64) []byte {
	first := true
	for i, value := range c.Values {
		if bits>>i&1 == 0 {
			continue
		}
		if !first {
			for range int(c.CharMin) - 1 { // pad the comma to a character of 2 or 4 bytes
				dst = append(dst, 0)
			}
			dst = append(dst, ',')
		}
		first = false
		dst = append(dst, value...)
	}
	return dst
}

func (c *Column) appendYear(dst []byte, n int) []byte {
	if c.Length == 2 {
		return appendDigits(dst, n%100, 2)
	}
	if n > 0 {
		n += yearOfZero
	}
	return appendDigits(dst, n, 4)
}

// appendDigits appends n, padded with leading zeros.
func appendDigits(dst []byte, n, width int) []byte {
	start := len(dst)
	return prependZeros(strconv.AppendInt(dst, int64(n), 10), start, width)
}

// pointMax is where MySQL switches to exponent notation (MAX_DECPT_FOR_F_FORMAT).
const pointMax = 15

// appendFloat appends the shortest representation of x with at most `digits` digits (-1: no limit), or uses the
// column's fixed scale.
func (c *Column) appendFloat(dst []byte, x float64, digits int) []byte {
	if d := c.Decimals(); d < decimalsMax {
		return strconv.AppendFloat(dst, x, 'f', d, 64)
	}
	if x == 0 {
		return append(dst, '0') // MySQL never prints -0
	}
	if math.IsInf(x, 0) || math.IsNaN(x) {
		return append(dst, '0')
	}
	var buffer [32]byte
	if digits > 0 {
		digits--
	}
	text := strconv.AppendFloat(buffer[:0], math.Abs(x), 'e', digits, 64)
	split := len(text) - 1
	for text[split] != 'e' {
		split--
	}
	exponent, _ := strconv.Atoi(string(text[split+1:]))
	mantissa := append(text[:1:1], text[min(2, split):split]...) // 1.5 becomes 15
	for len(mantissa) > 1 && mantissa[len(mantissa)-1] == '0' {
		mantissa = mantissa[:len(mantissa)-1]
	}
	if x < 0 {
		dst = append(dst, '-')
	}
	return appendPoint(dst, mantissa, exponent+1)
}

// appendPoint writes 0.digits × 10^point.
func appendPoint(dst, digits []byte, point int) []byte {
	switch {
	case point < -pointMax+1 || point > pointMax && len(digits) <= point:
		dst = append(dst, digits[0])
		if len(digits) > 1 {
			dst = append(append(dst, '.'), digits[1:]...)
		}
		return strconv.AppendInt(append(dst, 'e'), int64(point-1), 10)
	case point <= 0:
		dst = append(dst, '0', '.')
		for ; point < 0; point++ {
			dst = append(dst, '0')
		}
		return append(dst, digits...)
	case point >= len(digits):
		dst = append(dst, digits...)
		for range point - len(digits) {
			dst = append(dst, '0')
		}
		return dst
	}
	dst = append(append(dst, digits[:point]...), '.')
	return append(dst, digits[point:]...)
}

// digitBytes is the storage size of 0 to 9 decimal digits.
var digitBytes = [10]int{0, 1, 1, 2, 2, 3, 3, 4, 4, 4}

func decimalBytes(digits int) int { return digits/9*4 + digitBytes[digits%9] }

// A SizedDecimal is a stored DECIMAL preceded by its precision and scale, as in JSON documents and in the user
// variables of the binary log. It can have more decimals than a column.
type SizedDecimal []byte

// Valid reports whether the value has all the bytes that its precision and scale require.
func (d SizedDecimal) Valid() bool {
	return len(d) >= 2 && d[1] <= d[0] && len(d) >= d.Size()
}

// Size returns the length that the precision and scale of a valid value require.
func (d SizedDecimal) Size() int { return 2 + decimalBytes(int(d[0]-d[1])) + decimalBytes(int(d[1])) }

// AppendText formats a valid value.
func (d SizedDecimal) AppendText(dst []byte) []byte {
	return appendDecimal(dst, d[2:], int(d[0]), int(d[1]))
}

// appendDecimal formats a stored DECIMAL. The stored value consists of big-endian groups of nine digits, with the
// partial groups at the outer ends. The first bit is inverted, and in a negative number all bits are inverted.
func appendDecimal(dst, value []byte, precision, scale int) []byte {
	if len(value) < decimalBytes(precision-scale)+decimalBytes(scale) || len(value) == 0 {
		return dst
	}
	invert := byte(0)
	if value[0]&0x80 == 0 {
		invert = 0xff
		dst = append(dst, '-')
	}
	start, at := len(dst), 0
	group := func(digits int) {
		n := 0
		for range digitBytes[digits] {
			b := value[at] ^ invert
			if at == 0 {
				b ^= 0x80
			}
			n = n<<8 | int(b)
			at++
		}
		dst = appendDigits(dst, n, digits)
	}
	whole := precision - scale
	if whole%9 > 0 {
		group(whole % 9)
	}
	for range whole / 9 {
		group(9)
	}
	zeros := 0
	for start+zeros < len(dst)-1 && dst[start+zeros] == '0' {
		zeros++
	}
	dst = append(dst[:start], dst[start+zeros:]...)
	if whole == 0 {
		dst = append(dst, '0')
	}
	if scale == 0 {
		return dst
	}
	dst = append(dst, '.')
	for range scale / 9 {
		group(9)
	}
	if scale%9 > 0 {
		group(scale % 9)
	}
	return dst
}
