package values

import (
	"math"
	"math/bits"

	"github.com/pandabeardb/panda/disk"
)

// ScaledMax is the highest scale of a scaled integer: an int64 that represents its value divided by 10^scale.
const ScaledMax = 2 * wordDigits

// PowerOfTen returns 10^n, for n up to ScaledMax.
func PowerOfTen(n int) int64 { return int64(powers[n/2]) * int64(powers[n-n/2]) }

// Scaled returns the number times 10^Scale. ok is false if that does not fit.
func (d *Decimal) Scaled() (n int64, ok bool) {
	whole, fits := d.Uint()
	if !fits || d.Scale > ScaledMax {
		return 0, false
	}
	fraction := (uint64(d.word(-1))*wordBase + uint64(d.word(-2))) / uint64(PowerOfTen(ScaledMax-int(d.Scale)))
	high, low := bits.Mul64(whole, uint64(PowerOfTen(int(d.Scale))))
	if high != 0 || low > math.MaxInt64-fraction {
		return 0, false
	}
	if n = int64(low + fraction); d.Negative {
		n = -n
	}
	return n, true
}

// DecimalOfScaled converts a scaled integer of 128 bits in two's complement.
func DecimalOfScaled(high int64, low uint64, scale int) (d Decimal) {
	negative, upper := high < 0, uint64(high)
	if negative {
		var borrow uint64
		low, borrow = bits.Sub64(0, low, 0)
		upper, _ = bits.Sub64(0, upper, borrow)
	}
	divide := func(by uint32) (rest uint64) {
		if upper == 0 {
			low, rest = low/uint64(by), low%uint64(by)
			return rest
		}
		upper, rest = upper/uint64(by), upper%uint64(by)
		low, rest = bits.Div64(rest, low, uint64(by))
		return rest
	}
	var words [7]uint32 // 39 digits, of which up to 18 follow the point
	at := len(words)
	if odd := scale % wordDigits; odd > 0 {
		at--
		words[at] = uint32(divide(powers[odd])) * powers[wordDigits-odd]
	}
	for upper != 0 || low != 0 {
		at--
		words[at] = uint32(divide(wordBase))
	}
	d.set(negative, words[:], len(words)-wordsFor(scale), scale)
	return d
}

// DecodeScaled returns a stored DECIMAL multiplied by 10^scale. ok is false for NULL, and for a column of more than 8
// bytes, whose values may not fit.
func DecodeScaled(c *disk.Column, value []byte) (n int64, ok bool) {
	if len(value) == 0 || len(value) > 8 {
		return 0, false
	}
	var word uint64
	for _, b := range value {
		word = word<<8 | uint64(b)
	}
	word <<= 64 - 8*len(value)
	sign := ^int64(word) >> 63 // a negative number has all bits inverted; its first bit is 0
	word ^= uint64(sign) ^ 1<<63
	precision, scale := c.Precision()
	whole := precision - scale
	for _, digits := range [...]int{whole % wordDigits, whole / wordDigits * wordDigits, scale / wordDigits * wordDigits, scale % wordDigits} {
		if digits > wordDigits {
			return 0, false
		}
		size := 8 * uint(bytesForDigits[digits])
		n, word = n*int64(powers[digits])+int64(word>>(64-size)), word<<size
	}
	return n ^ sign - sign, true
}
