package values

// Divide returns the quotient. Its scale is at least the sum of the operands' scales plus `more`. The fraction is
// extended to a full word, so that later rounding can use the extra digits. e must not be zero. The result `lost`
// reports overflow.
func (d *Decimal) Divide(e *Decimal, more int) (quotient Decimal, lost bool) {
	if d.IsZero() { // the result has no decimals
		return quotient, false
	}
	f, g := d.fractionWords(), e.fractionWords()
	more = max(0, more-(f*wordDigits-int(d.Scale))-(g*wordDigits-int(e.Scale)))
	scale := wordsFor((f+g)*wordDigits + more)
	// d has f fractional words and e has g. Treated as integers, d × base^shift / e has `scale` fractional words.
	shift := scale + g - f
	var numerator [4*decimalWords + 2]uint32
	n := copy(numerator[1:], d.words[:d.intWords()+f]) + shift
	divisor := e.words[:e.intWords()+g]
	for len(divisor) > 1 && divisor[0] == 0 {
		divisor = divisor[1:]
	}
	q := divideWords(numerator[:n+1], divisor)
	if len(q) < scale {
		var padded [4*decimalWords + 2]uint32
		copy(padded[scale-len(q):], q)
		q = padded[:scale]
	}
	lost = quotient.set(d.Negative != e.Negative, q, len(q)-scale, scale*wordDigits)
	return quotient, lost
}

// Modulo returns the remainder, with the sign of d. ok is false if e is zero.
func (d *Decimal) Modulo(e *Decimal) (rest Decimal, ok bool) {
	if e.IsZero() {
		return rest, false
	}
	if d.IsZero() { // the result has no decimals
		return rest, true
	}
	f := max(d.fractionWords(), e.fractionWords())
	var numerator, divisor [2*decimalWords + 1]uint32
	n := copy(numerator[1:], d.words[:d.intWords()+d.fractionWords()]) + f - d.fractionWords()
	m := copy(divisor[:], e.words[:e.intWords()+e.fractionWords()]) + f - e.fractionWords()
	by := divisor[:m]
	for len(by) > 1 && by[0] == 0 {
		by = by[1:]
	}
	words := numerator[:n+1]
	divideWords(words, by)
	if len(words) < f {
		words = numerator[:f]
	}
	rest.set(d.Negative, words, len(words)-f, int(max(d.Scale, e.Scale)))
	rest.Negative = d.Negative // even if the remainder is zero
	return rest, true
}

// divideWords performs long division. The first word of the dividend `a` must be zero, and the first word of the
// divisor `b` must not be. It returns the quotient in new memory and leaves the remainder in `a`.
func divideWords(a, b []uint32) []uint32 {
	if len(b) == 1 {
		q, rest := make([]uint32, len(a)), uint64(0)
		for i, word := range a {
			rest = rest*wordBase + uint64(word)
			q[i], rest = uint32(rest/uint64(b[0])), rest%uint64(b[0])
			a[i] = 0
		}
		a[len(a)-1] = uint32(rest)
		return q
	}
	if len(a) <= len(b) {
		return []uint32{0}
	}
	// Normalize the divisor, so that a quotient estimate from two words is off by at most 2.
	factor := wordBase / (uint64(b[0]) + 1)
	scaled := make([]uint32, len(b))
	copy(scaled, b)
	multiplyWords(scaled, factor)
	multiplyWords(a, factor)
	q := make([]uint32, len(a)-len(b))
	for i := range q {
		q[i] = divideStep(a[i:i+len(b)+1], scaled)
	}
	rest := uint64(0)
	for i, word := range a {
		rest = rest*wordBase + uint64(word)
		a[i], rest = uint32(rest/factor), rest%factor
	}
	return q
}

func multiplyWords(a []uint32, factor uint64) {
	carry := uint64(0)
	for i := len(a) - 1; i >= 0; i-- {
		x := uint64(a[i])*factor + carry
		a[i], carry = uint32(x%wordBase), x/wordBase
	}
}

// divideStep subtracts the largest possible multiple of `b` from `a`, and returns the multiplier. `a` is one word
// longer than `b`.
func divideStep(a, b []uint32) uint32 {
	head := uint64(a[0])*wordBase + uint64(a[1])
	guess, rest := head/uint64(b[0]), head%uint64(b[0])
	for guess >= wordBase || guess*uint64(b[1]) > rest*wordBase+uint64(a[2]) {
		guess--
		if rest += uint64(b[0]); rest >= wordBase {
			break
		}
	}
	borrow := int64(0)
	for i := len(b) - 1; i >= 0; i-- {
		x := int64(a[i+1]) - borrow - int64(guess*uint64(b[i])%wordBase)
		borrow = int64(guess * uint64(b[i]) / wordBase)
		if x < 0 {
			x += wordBase
			borrow++
			if x < 0 {
				x += wordBase
				borrow++
			}
		}
		a[i+1] = uint32(x)
	}
	if int64(a[0]) >= borrow {
		a[0] = 0
		return uint32(guess)
	}
	carry := uint32(0)
	for i := len(b) - 1; i >= 0; i-- {
		x := a[i+1] + b[i] + carry
		carry = 0
		if x >= wordBase {
			x, carry = x-wordBase, 1
		}
		a[i+1] = x
	}
	a[0] = 0
	return uint32(guess - 1)
}
