package resp

import (
	"bytes"
	"math/bits"
	"strconv"
)

// A fixedPoint is a magnitude with 64 bits before the point and 128 after it, the highest word first. That is enough for
// the long double of any decimal with up to 18 digits before the point and 17 after it.
type fixedPoint [3]uint64

const (
	integerDigits  = 18
	fractionDigits = 17
	fractionUnit   = 1e17
)

// AppendPlainSum appends the sum of two plain decimals as AppendLongDouble would, without allocating. ok is false if
// one of them has another form, or too many digits.
func AppendPlainSum(dst, a, b []byte) (sum []byte, ok bool) {
	x, negative, okX := parseFixedPoint(a)
	y, negativeY, okY := parseFixedPoint(b)
	if !okX || !okY {
		return dst, false
	}
	if negative == negativeY {
		x = x.add(y)
	} else if difference, below := x.subtract(y); below {
		x, _ = y.subtract(x)
		negative = negativeY
	} else {
		x = difference
	}
	return x.round(false).append(dst, negative), true
}

func parseFixedPoint(text []byte) (x fixedPoint, negative, ok bool) {
	text, negative = bytes.CutPrefix(text, []byte("-"))
	integer, fraction, _ := bytes.Cut(text, []byte("."))
	if len(integer) == 0 || len(integer) > integerDigits || len(fraction) > fractionDigits || len(integer) > 1 && integer[0] == '0' {
		return x, false, false
	}
	var parts [2]uint64
	unit := uint64(1)
	for i, digits := range [2][]byte{integer, fraction} {
		unit = 1
		for _, c := range digits {
			if c -= '0'; c > 9 {
				return x, false, false
			}
			parts[i], unit = 10*parts[i]+uint64(c), 10*unit
		}
	}
	rest := parts[1]
	x[0] = parts[0]
	x[1], rest = bits.Div64(rest, 0, unit)
	x[2], rest = bits.Div64(rest, 0, unit)
	return x.round(rest != 0), negative, true
}

func (x fixedPoint) add(y fixedPoint) fixedPoint {
	for i, carry := 2, uint64(0); i >= 0; i-- {
		x[i], carry = bits.Add64(x[i], y[i], carry)
	}
	return x
}

func (x fixedPoint) subtract(y fixedPoint) (difference fixedPoint, below bool) {
	borrow := uint64(0)
	for i := 2; i >= 0; i-- {
		x[i], borrow = bits.Sub64(x[i], y[i], borrow)
	}
	return x, borrow != 0
}

// round rounds to the mantissa of a long double, with ties to even. `inexact` means that more bits follow x.
func (x fixedPoint) round(inexact bool) fixedPoint {
	top := 0
	if x[0] == 0 {
		top = 1
	}
	if x[top] == 0 {
		return x
	}
	dropped, low := bits.Len64(x[top]), top+1 // the mantissa ends within this word, or just before it
	if top == 0 {
		inexact, x[2] = inexact || x[2] != 0, 0
	}
	var unit fixedPoint
	odd := x[low]>>dropped&1 != 0
	if unit[low] = 1 << dropped; dropped == 64 {
		unit[top], odd = 1, x[top]&1 != 0
	}
	rest, half := x[low]&(unit[low]-1), uint64(1)<<(dropped-1)
	if x[low] -= rest; rest > half || rest == half && (inexact || odd) {
		return x.add(unit)
	}
	return x
}

func (x fixedPoint) append(dst []byte, negative bool) []byte {
	const half = 1 << 63
	carried, lowest := bits.Mul64(x[2], fractionUnit)
	fraction, rest := bits.Mul64(x[1], fractionUnit)
	rest, carry := bits.Add64(rest, carried, 0)
	if fraction += carry; rest > half || rest == half && (lowest != 0 || fraction&1 != 0) {
		fraction++
	}
	integer := x[0] + fraction/fractionUnit
	if fraction %= fractionUnit; negative && integer|fraction != 0 {
		dst = append(dst, '-')
	}
	if dst = strconv.AppendUint(dst, integer, 10); fraction == 0 {
		return dst
	}
	point := len(dst)
	dst = strconv.AppendUint(dst, fractionUnit+fraction, 10)
	dst[point] = '.'
	return bytes.TrimRight(dst, "0")
}
