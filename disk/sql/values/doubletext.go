package values

import (
	"bytes"
	"math"
	"strconv"

	"github.com/pandabeardb/panda/disk/personality"
)

// MySQL 8 converts floating-point numbers to strings of at most these lengths.
const (
	floatStringMax    = 12
	computedStringMax = 22
	columnStringMax   = 24 // every DOUBLE fits with all its digits
)

const floatDigits = 6

// AppendString appends a value that is converted to a string. Unlike in AppendText, a FLOAT or DOUBLE may have a maximum
// length. t may be nil.
func AppendString(dst []byte, v *Value, t *Type, p personality.Personality) []byte {
	if v.Kind != Double || t == nil || t.Decimals < NotFixedDecimals || !p.LimitsDoubleStrings() {
		return AppendText(dst, v, t)
	}
	x, width, start := v.Double(), computedStringMax, len(dst)
	if t.Float32 {
		var buffer [32]byte
		x, _ = strconv.ParseFloat(string(strconv.AppendFloat(buffer[:0], float64(float32(x)), 'e', floatDigits-1, 64)), 64)
		width = floatStringMax
	} else if t.Name != "" {
		width = columnStringMax
	}
	dst, _ = appendDoubleWithin(dst, x, width)
	return padZerofill(dst, start, t)
}

// appendDoubleWithin appends at most `width` characters, in the notation that keeps more digits of x. The result `fits` is
// false if there is no room for its magnitude.
func appendDoubleWithin(dst []byte, x float64, width int) (_ []byte, fits bool) {
	start := len(dst)
	if dst = AppendDouble(dst, x, NotFixedDecimals); len(dst)-start <= width {
		return dst, true
	}
	dst, room := dst[:start], width
	if x < 0 {
		dst, room = append(dst, '-'), room-1
	}
	if dst, fits = appendShortened(dst, math.Abs(x), room); string(dst[start:]) == "-0" {
		dst = append(dst[:start], '0')
	}
	return dst[:min(len(dst), start+width)], fits
}

// appendShortened appends a positive number whose usual text is longer than `width`.
func appendShortened(dst []byte, x float64, width int) (_ []byte, fits bool) {
	var buffer [32]byte
	mantissa, exponent := scientific(buffer[:0], x, width)
	digits, whole := max(len(mantissa)-1, 1), exponent+1
	var suffix [8]byte
	power := strconv.AppendInt(append(suffix[:0], 'e'), int64(exponent), 10)
	onlyZerosFit := whole <= 0 && width <= 2-whole && width > len(power)
	fitsRounded := whole <= 0 && whole > -plainDigitsMax && digits+2-whole <= width
	if fitsRounded || whole >= -2 && whole <= width && !onlyZerosFit && (whole <= plainDigitsMax || digits > whole) {
		room := width - max(1-whole, 0)
		if digits > whole { // the decimal point
			room--
		}
		plain := strconv.AppendFloat(buffer[:0], x, 'f', max(min(digits, room)-whole, 0), 64)
		return append(dst, trimZeros(plain)...), room >= min(digits, whole)
	}
	room := width - len(power)
	if digits > 1 {
		room--
	}
	mantissa, exponent = scientific(buffer[:0], x, room)
	return strconv.AppendInt(append(append(dst, mantissa...), 'e'), int64(exponent), 10), room > 0
}

// plainDigitsMax is the length of the longest whole number that is written without an exponent.
const plainDigitsMax = 15

// scientific returns the shortest mantissa of a positive number, rounded if it has more than `most` digits.
func scientific(buffer []byte, x float64, most int) (mantissa []byte, exponent int) {
	text := strconv.AppendFloat(buffer, x, 'e', -1, 64)
	if most = max(most, 1); bytes.IndexByte(text, 'e') > most+1 {
		text = strconv.AppendFloat(buffer, x, 'e', most-1, 64)
	}
	mantissa, power, _ := bytes.Cut(text, []byte{'e'})
	exponent, _ = strconv.Atoi(string(power))
	return trimZeros(mantissa), exponent
}

func trimZeros(mantissa []byte) []byte {
	if bytes.IndexByte(mantissa, '.') < 0 {
		return mantissa
	}
	return bytes.TrimRight(bytes.TrimRight(mantissa, "0"), ".")
}
