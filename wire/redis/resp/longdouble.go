package resp

import (
	"math/big"
	"strings"
)

// longDouble is the number of mantissa bits in C's long double. Redis computes sums in that type, and the precision is
// visible in its replies.
const longDouble = 64

// The range of a long double's exponent, as big.Float.MantExp returns it.
const longExponentMin, longExponentMax = -16444, 16384

// ParseLongDouble parses a number with the precision of a long double.
func ParseLongDouble(text []byte) (*big.Float, bool) {
	if len(text) == 0 || len(text) >= floatMax || text[0] == ' ' || strings.ContainsAny(string(text), "_pP") {
		return nil, false
	}
	if number := strings.TrimLeft(string(text), "+-"); strings.EqualFold(number, "inf") || strings.EqualFold(number, "infinity") {
		text = append([]byte(nil), text[:len(text)-len(number)]...)
		text = append(text, "inf"...)
	}
	v, _, err := big.ParseFloat(string(text), 0, longDouble, big.ToNearestEven)
	if err != nil || strings.HasPrefix(strings.TrimLeft(string(text), "+-"), "0b") || strings.HasPrefix(strings.TrimLeft(string(text), "+-"), "0o") {
		return nil, false
	}
	exponent := v.MantExp(nil)
	return v, exponent >= longExponentMin && exponent <= longExponentMax
}

// AddLongDouble adds y to x, and reports whether the sum is finite.
func AddLongDouble(x, y *big.Float) bool {
	return !x.IsInf() && !y.IsInf() && x.Add(x, y).MantExp(nil) <= longExponentMax
}

// AppendLongDouble appends a number with 17 digits after the point, minus trailing zeros.
func AppendLongDouble(dst []byte, v *big.Float) []byte {
	text := strings.TrimRight(strings.TrimRight(v.Text('f', 17), "0"), ".")
	if text == "-0" || text == "" {
		text = "0"
	}
	return append(dst, text...)
}
