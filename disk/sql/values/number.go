package values

import (
	"bytes"
	"math"
	"strconv"

	"github.com/pandabeardb/panda/disk"
)

// numberParts holds the parts of the number at the start of a string.
type numberParts struct {
	negative        bool
	whole, fraction []byte
	exponent        int
	start, end      int // bounds of the number; end is 0 if there is no number
}

func isSpace(c byte) bool { return c == ' ' || c >= '\t' && c <= '\r' }
func isDigit(c byte) bool { return c >= '0' && c <= '9' }

// scanNumber splits the number at the start of a string into its parts, skipping leading whitespace.
func scanNumber(text []byte) (s numberParts) {
	i := 0
	for i < len(text) && isSpace(text[i]) {
		i++
	}
	s.start = i
	if i < len(text) && (text[i] == '-' || text[i] == '+') {
		s.negative = text[i] == '-'
		i++
	}
	from := i
	for i < len(text) && isDigit(text[i]) {
		i++
	}
	s.whole = text[from:i]
	if i < len(text) && text[i] == '.' {
		from = i + 1
		for i++; i < len(text) && isDigit(text[i]); i++ {
		}
		s.fraction = text[from:i]
	}
	if len(s.whole)+len(s.fraction) == 0 {
		return s
	}
	s.end = i
	if i+1 < len(text) && text[i]|0x20 == 'e' {
		i++
		sign := 1
		if text[i] == '-' || text[i] == '+' {
			if text[i] == '-' {
				sign = -1
			}
			i++
		}
		for ; i < len(text) && isDigit(text[i]); i++ {
			s.exponent = min(s.exponent*10+int(text[i]-'0'), 1<<20)
			s.end = i + 1
		}
		s.exponent *= sign
	}
	return s
}

// isAllSpace reports whether a string is only whitespace, which may follow a number without causing truncation.
func isAllSpace(text []byte) bool {
	for _, c := range text {
		if !isSpace(c) {
			return false
		}
	}
	return true
}

// IsNumeric reports whether a string holds nothing but a number and whitespace.
func IsNumeric(text []byte) bool { return isAllSpace(text[scanNumber(text).end:]) }

// ParseDouble parses the longest numeric prefix. The result `lost` reports trailing characters, a missing number or
// overflow.
func ParseDouble(text []byte) (x float64, lost bool) {
	if n := 0; len(text) > 0 && len(text) <= exactDigits { // the common case: a short integer
		for _, c := range text {
			if !isDigit(c) {
				return parseDouble(text)
			}
			n = n*10 + int(c-'0')
		}
		return float64(n), false
	}
	return parseDouble(text)
}

// exactDigits is the number of integer digits that a float64 always represents exactly.
const exactDigits = 15

func parseDouble(text []byte) (x float64, lost bool) {
	s := scanNumber(text)
	if s.end == 0 {
		return 0, !isAllSpace(text)
	}
	x, err := strconv.ParseFloat(string(text[s.start:s.end]), 64)
	if err != nil && math.IsInf(x, 0) {
		return math.Copysign(math.MaxFloat64, x), true
	}
	return x, !isAllSpace(text[s.end:])
}

// ParseInt parses the longest integer prefix. The result `unsigned` reports a value above the signed range, and `lost`
// means the same as in ParseDouble.
func ParseInt(text []byte) (n uint64, unsigned, lost bool) {
	i := 0
	for i < len(text) && isSpace(text[i]) {
		i++
	}
	negative := false
	if i < len(text) && (text[i] == '-' || text[i] == '+') {
		negative = text[i] == '-'
		i++
	}
	from := i
	for ; i < len(text) && isDigit(text[i]); i++ {
		c := uint64(text[i] - '0')
		if n > (math.MaxUint64-c)/10 {
			n, lost = math.MaxUint64, true
			break
		}
		n = n*10 + c
	}
	lost = lost || i == from || !isAllSpace(text[i:])
	if !negative {
		return n, n > math.MaxInt64, lost
	}
	if n > 1<<63 {
		return 1 << 63, false, true
	}
	return -n, false, lost
}

// integerEnd returns the end of the integer at the start of a string, or -1 if it is missing or too long.
func integerEnd(text []byte) int {
	end := 0
	for end < len(text) && (isSpace(text[end]) || text[end] == '-' || text[end] == '+') {
		end++
	}
	from := end
	for end < len(text) && isDigit(text[end]) {
		end++
	}
	if end == from || end-from > maxIntDigits {
		return -1
	}
	return end
}

const maxIntDigits = 19 // the number of digits that always fit in a uint64

// CastInteger is ToInteger for CAST, which also treats trailing spaces as truncation.
func (v *Value) CastInteger() (n uint64, unsigned bool, lost Truncated) {
	text := v.text
	if v.Kind != String || v.isEnum || v.isJSON {
		return v.ToInteger()
	}
	n, unsigned, cut := ParseInt(text)
	return n, unsigned, Truncated(cut || !isDigit(text[len(text)-1]))
}

var plainDouble = disk.Column{Type: disk.TypeDouble, Flags: disk.FlagSigned | NotFixedDecimals<<8}

// NotFixedDecimals is the scale of a number that is printed with as many decimals as it needs (NOT_FIXED_DEC).
const NotFixedDecimals = 31

// AppendDouble appends the shortest representation of a number, or one with a fixed number of decimals.
func AppendDouble(dst []byte, x float64, decimals int) []byte {
	if decimals < NotFixedDecimals {
		if math.IsInf(x, 0) || math.IsNaN(x) {
			return append(dst, '0')
		}
		return appendFixed(dst, x, decimals)
	}
	if x == 0 && math.Signbit(x) {
		return append(dst, "-0"...)
	}
	var value [8]byte
	bits := math.Float64bits(x)
	for i := range value {
		value[i] = byte(bits >> (8 * i))
	}
	return plainDouble.AppendText(dst, value[:], disk.FormRow)
}

// appendFixed appends the shortest representation padded with zeros, or rounds it if it has too many decimals.
func appendFixed(dst []byte, x float64, decimals int) []byte {
	start := len(dst)
	dst = strconv.AppendFloat(dst, x, 'f', -1, 64)
	point := bytes.IndexByte(dst[start:], '.')
	behind := 0
	if point >= 0 {
		behind = len(dst) - start - point - 1
	}
	switch {
	case behind > decimals:
		dst = strconv.AppendFloat(dst[:start], x, 'f', decimals, 64)
	case point < 0 && decimals > 0:
		dst = append(dst, '.')
	}
	for ; behind < decimals; behind++ {
		dst = append(dst, '0')
	}
	if x >= 0 {
		return dst
	}
	for _, c := range dst[start+1:] { // MySQL never writes -0.00
		if c != '0' && c != '.' {
			return dst
		}
	}
	return append(dst[:start], dst[start+1:]...)
}

// appendFloat32 appends a FLOAT with six significant digits.
func appendFloat32(dst []byte, x float64, decimals int) []byte {
	if decimals < NotFixedDecimals || x == 0 {
		return AppendDouble(dst, x, decimals)
	}
	var value [4]byte
	bits := math.Float32bits(float32(x))
	for i := range value {
		value[i] = byte(bits >> (8 * i))
	}
	return plainFloat.AppendText(dst, value[:], disk.FormRow)
}

var plainFloat = disk.Column{Type: disk.TypeFloat, Flags: disk.FlagSigned | NotFixedDecimals<<8}

// WithoutTrailingWhitespace removes the spaces, tabs and line ends that MySQL 8 allows after a number in a string.
func (v *Value) WithoutTrailingWhitespace() Value {
	text := v.text
	for len(text) > 0 && isSpace(text[len(text)-1]) {
		text = text[:len(text)-1]
	}
	return OfString(text)
}
