package lua

import (
	"bytes"
	"math"
	"strconv"
)

// numberDigits is the precision with which Lua converts numbers to strings.
const numberDigits = 14

// AppendNumber appends f as C's printf does for "%.*g".
func AppendNumber(dst []byte, f float64, digits int) []byte {
	if n := int64(f); float64(n) == f && n != 0 && digits >= numberDigits && -1e14 < n && n < 1e14 {
		return strconv.AppendInt(dst, n, 10)
	}
	if f-f == 0 {
		return strconv.AppendFloat(dst, f, 'g', digits, 64)
	}
	if math.Signbit(f) {
		dst = append(dst, '-')
	}
	if f != f {
		return append(dst, "nan"...)
	}
	return append(dst, "inf"...)
}

// Truncate converts f to an integer as C does on amd64: a value that does not fit becomes the lowest integer.
func Truncate(f float64) int64 {
	if f >= math.MinInt64 && f < math.MaxInt64 {
		return int64(f)
	}
	return math.MinInt64
}

// parseNumber converts a whole string, which may have white space around it.
func parseNumber(text []byte) (f float64, ok bool) {
	text = trimSpace(text)
	f, n := ScanNumber(text)
	return f, n > 0 && n == len(text)
}

func trimSpace(text []byte) []byte {
	for len(text) > 0 && isSpace(text[0]) {
		text = text[1:]
	}
	for len(text) > 0 && isSpace(text[len(text)-1]) {
		text = text[:len(text)-1]
	}
	return text
}

// ScanNumber reads the longest prefix of text that C's strtod accepts, and returns its length; 0 if there is none.
func ScanNumber(text []byte) (f float64, n int) {
	sign := 0
	if len(text) > 0 && (text[0] == '-' || text[0] == '+') {
		sign = 1
	}
	if f, n = scanUnsigned(text[sign:]); n == 0 {
		return 0, 0
	}
	if text[0] == '-' {
		f = -f
	}
	return f, sign + n
}

func scanUnsigned(text []byte) (f float64, n int) {
	const exactDigits = 15
	whole := int64(0)
	for ; n < len(text) && n < exactDigits && isDigit(text[n]); n++ {
		whole = whole*10 + int64(text[n]-'0')
	}
	if n == len(text) || n > 0 && !isAlphanumeric(text[n]) && text[n] != '.' {
		return float64(whole), n
	}
	if hasPrefixFold(text, "0x") {
		if digits := scanMantissa(text[2:], isHexDigit); digits > 0 {
			n = 2 + digits
			exponent := scanExponent(text[n:], 'p')
			if exponent == 0 {
				return parseFloat(string(text[:n]) + "p0"), n
			}
			return parseFloat(string(text[:n+exponent])), n + exponent
		}
	}
	if n = scanMantissa(text, isDigit); n > 0 {
		n += scanExponent(text[n:], 'e')
		return parseFloat(string(text[:n])), n
	}
	switch {
	case hasPrefixFold(text, "infinity"):
		return math.Inf(1), len("infinity")
	case hasPrefixFold(text, "inf"):
		return math.Inf(1), len("inf")
	case hasPrefixFold(text, "nan"):
		return math.NaN(), len("nan")
	}
	return 0, 0
}

// parseFloat converts a well-formed number. A number that is out of range becomes infinite, as in C.
func parseFloat(text string) float64 {
	f, _ := strconv.ParseFloat(text, 64)
	return f
}

// scanMantissa returns the length of the digits, with at most one point, at the start of text.
func scanMantissa(text []byte, digit func(byte) bool) (n int) {
	points := 0
	for ; n < len(text) && (digit(text[n]) || text[n] == '.' && points == 0); n++ {
		if text[n] == '.' {
			points++
		}
	}
	if n == points {
		return 0
	}
	return n
}

// scanExponent returns the length of the exponent at the start of text.
func scanExponent(text []byte, letter byte) int {
	if len(text) < 2 || text[0]|0x20 != letter {
		return 0
	}
	start := 1
	if text[1] == '-' || text[1] == '+' {
		start++
	}
	n := start
	for n < len(text) && isDigit(text[n]) {
		n++
	}
	if n == start {
		return 0
	}
	return n
}

// parseInteger converts a whole string in a base from 2 to 36, as C's strtoul does.
func parseInteger(text []byte, base uint64) (f float64, ok bool) {
	text = trimSpace(text)
	negative := len(text) > 0 && text[0] == '-'
	if negative || len(text) > 0 && text[0] == '+' {
		text = text[1:]
	}
	if base == 16 && hasPrefixFold(text, "0x") {
		text = text[2:]
	}
	n, overflow := uint64(0), false
	for _, c := range text {
		digit := uint64(c - '0')
		if isLetter(c) {
			digit = uint64(c|0x20-'a') + 10
		}
		if !isAlphanumeric(c) || digit >= base {
			return 0, false
		}
		overflow = overflow || n > (math.MaxUint64-digit)/base
		n = n*base + digit
	}
	if overflow {
		n = math.MaxUint64
	} else if negative {
		n = -n
	}
	return float64(n), len(text) > 0
}

func hasPrefixFold(text []byte, prefix string) bool {
	return len(text) >= len(prefix) && bytes.EqualFold(text[:len(prefix)], []byte(prefix))
}

// The character classes of C's default locale.

func isDigit(c byte) bool        { return c-'0' < 10 }
func isLower(c byte) bool        { return c-'a' < 26 }
func isUpper(c byte) bool        { return c-'A' < 26 }
func isLetter(c byte) bool       { return isLower(c | 0x20) }
func isAlphanumeric(c byte) bool { return isLetter(c) || isDigit(c) }
func isHexDigit(c byte) bool     { return isDigit(c) || c|0x20-'a' < 6 }
func isSpace(c byte) bool        { return c == ' ' || c-'\t' < 5 }
func isControl(c byte) bool      { return c < ' ' || c == 0x7f }
func isPunctuation(c byte) bool  { return c > ' ' && c < 0x7f && !isAlphanumeric(c) }
