package values

import (
	"bytes"
	"math"
	"strconv"
)

// AppendText appends the number, with a zero before the decimal point if the integer part is empty.
func (d *Decimal) AppendText(dst []byte) []byte {
	if d.Negative {
		dst = append(dst, '-')
	}
	n := d.intWords()
	start := len(dst)
	for i, word := range d.words[:n] {
		if i == 0 {
			dst = strconv.AppendUint(dst, uint64(word), 10)
		} else {
			dst = appendDigits(dst, int(word), wordDigits)
		}
	}
	if len(dst) == start {
		dst = append(dst, '0')
	}
	if d.Scale == 0 {
		return dst
	}
	dst = append(dst, '.')
	start = len(dst)
	for _, word := range d.words[n : n+d.fractionWords()] {
		dst = appendDigits(dst, int(word), wordDigits)
	}
	return dst[:start+int(d.Scale)]
}

// appendDigits appends n, padded with leading zeros to width.
func appendDigits(dst []byte, n, width int) []byte {
	var buffer [20]byte
	at := len(buffer)
	for n > 0 || width > 0 {
		at--
		buffer[at] = byte('0' + n%10)
		n, width = n/10, width-1
	}
	return append(dst, buffer[at:]...)
}

// Pad extends the fraction with zeros to at least `scale` digits.
func (d *Decimal) Pad(scale int) {
	if room := (decimalWords - d.intWords()) * wordDigits; scale > int(d.Scale) {
		d.Scale = uint8(min(scale, room))
	}
}

// Round rounds to `scale` fraction digits, with halves going away from zero. A negative scale rounds the integer part.
func (d *Decimal) Round(scale int) Decimal { return d.rescale(scale, true) }

// Truncate is like Round, but drops the excess digits.
func (d *Decimal) Truncate(scale int) Decimal { return d.rescale(scale, false) }

func (d *Decimal) rescale(scale int, round bool) Decimal {
	e := *d
	if scale >= int(d.Scale) {
		e.Pad(scale)
		return e
	}
	if -scale > int(d.IntDigits) {
		return Decimal{}
	}
	var words [decimalWords + 1]uint32
	whole := d.intWords() + 1
	n := copy(words[1:], d.words[:]) + 1
	// The first dropped digit decides the rounding. `position` counts digits from the start of the first word.
	position := whole*wordDigits + scale
	at, within := position/wordDigits, position%wordDigits
	up := round && at < n && words[at]/powers[wordDigits-1-within]%10 >= 5
	if at < n {
		words[at] -= words[at] % powers[wordDigits-within]
		clear(words[at+1:])
	}
	if up {
		add := uint32(1)
		if within > 0 {
			add = powers[wordDigits-within]
		} else {
			at--
		}
		for ; at >= 0; at-- {
			if words[at] += add; words[at] < wordBase {
				break
			}
			words[at] -= wordBase
			add = 1
		}
	}
	e.set(d.Negative, words[:], whole, max(scale, 0))
	return e
}

// ParseDecimal parses the longest numeric prefix, including an exponent. The result n is the length of that prefix, or
// 0 if there is no number. The result `lost` reports overflow.
func ParseDecimal(text []byte) (d Decimal, n int, lost bool) {
	s := scanNumber(text)
	if s.end == 0 {
		return d, 0, false
	}
	whole, fraction := s.whole, s.fraction
	exponent := s.exponent
	if exponent > math.MaxInt16 || exponent < -math.MaxInt16 {
		if exponent > 0 && len(bytes.Trim(whole, "0"))+len(bytes.Trim(fraction, "0")) > 0 {
			d.setMax(s.negative, decimalWords*wordDigits, 0)
			return d, s.end, true
		}
		return d, s.end, false
	}
	for len(whole) > 0 && whole[0] == '0' && exponent <= 0 {
		whole = whole[1:]
	}
	digit := func(i int) uint32 { // the i-th digit, counted from the start of the integer part
		switch {
		case i < 0:
		case i < len(whole):
			return uint32(whole[i] - '0')
		case i-len(whole) < len(fraction):
			return uint32(fraction[i-len(whole)] - '0')
		}
		return 0
	}
	before := max(len(whole)+exponent, 0)
	scale := max(len(fraction)-exponent, 0)
	wholeWords := wordsFor(before)
	for wholeWords > decimalWords && digit(before-(wholeWords-1)*wordDigits-1) == 0 {
		zero := true
		for i := before - wholeWords*wordDigits; i < before-(wholeWords-1)*wordDigits; i++ {
			zero = zero && digit(i) == 0
		}
		if !zero {
			break
		}
		wholeWords--
	}
	if wholeWords > decimalWords {
		d.setMax(s.negative, decimalWords*wordDigits, 0)
		return d, s.end, true
	}
	var words [decimalWords]uint32
	point := len(whole) + exponent // the index of the first digit after the point
	for i := range words {
		for j := range wordDigits {
			words[i] = words[i]*10 + digit(point+(i-wholeWords)*wordDigits+j)
		}
	}
	room := (decimalWords - wholeWords) * wordDigits
	d.set(s.negative, words[:], wholeWords, min(scale, room))
	return d, s.end, scale > room
}

// Double is the nearest floating point number.
func (d *Decimal) Double() float64 {
	var buffer [100]byte
	x, _ := strconv.ParseFloat(string(d.AppendText(buffer[:0])), 64)
	return x
}

// DecimalOfDouble converts a float using its shortest decimal representation. The result `lost` reports overflow, but
// not the dropped digits of a tiny number.
func DecimalOfDouble(x float64) (d Decimal, lost bool) {
	var buffer [32]byte
	d, _, lost = ParseDecimal(strconv.AppendFloat(buffer[:0], x, 'e', -1, 64))
	return d, lost && d.IntDigits > 0
}

// Fit rounds to a column's precision and scale. On overflow it returns the column's maximum, and the result `lost` is
// true.
func (d *Decimal) Fit(precision, scale int) (e Decimal, lost bool) {
	e = d.Round(scale)
	if int(e.IntDigits) > precision-scale {
		return MaxDecimal(d.Negative, precision, scale), true
	}
	return e, false
}
