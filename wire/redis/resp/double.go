package resp

import (
	"bytes"
	"math"
	"strconv"
)

// AppendShortest appends a number as Redis 7.2 writes it: with the fewest digits that read back exactly.
func AppendShortest(dst []byte, v float64) []byte {
	if v != 0 && v == math.Trunc(v) && math.Abs(v) <= 1<<62 {
		return strconv.AppendInt(dst, int64(v), 10)
	}
	return AppendDigits(dst, v)
}

// AppendDigits is AppendShortest without the special case for integers, so a round integer may get an exponent.
func AppendDigits(dst []byte, v float64) []byte {
	switch {
	case v == 0 || math.IsInf(v, 0) || math.IsNaN(v):
		return AppendDouble(dst, v)
	case math.Abs(v) >= 1e-3 && v != math.Trunc(v) && math.Abs(v) < 1e4:
		return strconv.AppendFloat(dst, v, 'f', -1, 64)
	}
	var b [32]byte
	text := strconv.AppendFloat(b[:0], v, 'e', -1, 64)
	e := bytes.IndexByte(text, 'e')
	exponent, _ := strconv.Atoi(string(text[e+1:]))
	digits := max(1, len(bytes.TrimPrefix(text[:e], []byte("-")))-1)
	// last is the power of ten of the last digit.
	if last := exponent - digits + 1; last >= 0 && exponent < digits+7 || last < 0 && (last > -7 || max(exponent, -exponent) < 4) {
		return strconv.AppendFloat(dst, v, 'f', -1, 64)
	}
	return strconv.AppendInt(append(dst, text[:e+2]...), int64(max(exponent, -exponent)), 10)
}

// appendDouble appends a number as the Writer's version of Redis does.
func (w *Writer) appendDouble(dst []byte, v float64) []byte {
	if w.Redis70 {
		return AppendDouble(dst, v)
	}
	return AppendShortest(dst, v)
}
