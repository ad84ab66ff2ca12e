package resp

import (
	"bytes"
	"errors"
	"math"
	"strconv"
	"strings"
)

// ParseInt parses an integer as Redis does: it accepts no plus sign, blank or leading zero.
func ParseInt(b []byte) (v int64, ok bool) {
	negative := len(b) > 1 && b[0] == '-'
	if negative {
		b = b[1:]
	}
	if len(b) == 0 || len(b) > 19 || b[0] == '0' && (len(b) > 1 || negative) {
		return 0, false
	}
	var u uint64
	for _, c := range b {
		if c -= '0'; c > 9 {
			return 0, false
		}
		u = u*10 + uint64(c)
	}
	switch {
	case negative && u <= 1<<63:
		return int64(-u), true
	case !negative && u <= math.MaxInt64:
		return int64(u), true
	}
	return 0, false
}

// ParseFloat parses a number as Redis does. It accepts decimal and hexadecimal numbers with an optional exponent, and
// inf with an optional sign in any letter case. It rejects blanks and nan.
func ParseFloat(b []byte) (v float64, ok bool) {
	if len(b) == 0 || len(b) > floatMax {
		return 0, false
	}
	if v, ok = plainFloat(b); ok {
		return v, true
	}
	for _, c := range b {
		if c == '_' { // only Go accepts underscores
			return 0, false
		}
	}
	text := string(b)
	v, err := strconv.ParseFloat(text, 64)
	if err != nil {
		if isHex(text) && !strings.ContainsAny(text, "pP") { // C accepts a hexadecimal number without an exponent, but Go does not
			v, err = strconv.ParseFloat(text+"p0", 64)
		}
		if err != nil && !(errors.Is(err, strconv.ErrRange) && v == 0) {
			return 0, false
		}
	}
	return v, !math.IsNaN(v)
}

// plainFloat parses a decimal without an exponent, if it has so few digits that one division gives the nearest float64.
func plainFloat(b []byte) (v float64, ok bool) {
	const most = 15
	negative := b[0] == '-'
	if negative {
		b = b[1:]
	}
	n, digits, unit := int64(0), 0, 0.0
	for _, c := range b {
		switch d := c - '0'; {
		case d <= 9 && digits < most:
			n = n*10 + int64(d)
			unit *= 10
			digits++
		case c == '.' && unit == 0:
			unit = 1
		default:
			return 0, false
		}
	}
	if v = float64(n); unit > 1 {
		v /= unit
	}
	if negative {
		v = -v
	}
	return v, digits > 0
}

// floatMax is longer than any float64 written out with all its digits.
const floatMax = 5 << 10

func isHex(text string) bool {
	text = strings.TrimLeft(text, "+-")
	return len(text) > 2 && text[0] == '0' && text[1]|0x20 == 'x'
}

// ParseCursor parses a number as C's strtoul does: it may have a sign, and -1 is the largest value.
func ParseCursor(b []byte) (v uint64, ok bool) {
	text := string(CText(b))
	digits := strings.TrimPrefix(text, "-")
	if len(digits) == len(text) {
		digits = strings.TrimPrefix(text, "+")
	}
	if text == "" {
		return 0, true
	}
	v, err := strconv.ParseUint(digits, 10, 64)
	if text[0] == '-' {
		v = -v
	}
	return v, err == nil
}

// CText returns b up to its first NUL, as C would read it.
func CText(b []byte) []byte {
	if i := bytes.IndexByte(b, 0); i >= 0 {
		return b[:i]
	}
	return b
}

// ParseLooseFloat is ParseFloat for arguments that Redis passes to C's strtod: leading blanks are allowed, and an empty
// string is 0.
func ParseLooseFloat(b []byte) (v float64, ok bool) {
	if b = CText(b); len(b) == 0 {
		return 0, true
	}
	for len(b) > 0 && (b[0] == ' ' || b[0]-'\t' <= '\r'-'\t') {
		b = b[1:]
	}
	return ParseFloat(b)
}

// FormatCursor formats a scan cursor.
func FormatCursor(v uint64) string { return strconv.FormatUint(v, 10) }
