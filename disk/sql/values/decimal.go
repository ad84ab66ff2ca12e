package values

// Decimal is an exact number of up to 81 digits. The integer part and the fraction are each stored in words of nine
// digits.
type Decimal struct {
	Negative         bool
	IntDigits, Scale uint8 // digits before and after the point
	words            [decimalWords]uint32
}

const (
	decimalWords = 9
	wordDigits   = 9
	wordBase     = 1e9
	PrecisionMax = 65 // the maximum precision of a column or result
	ScaleMax     = 30 // the maximum number of fraction digits

	// productScaleMax is the largest scale of a product. As in MySQL, the other five digits of its last word are not printed,
	// but take part in arithmetic and comparisons.
	productScaleMax = ScaleMax + 1
)

var powers = [wordDigits + 1]uint32{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9}

func wordsFor(digits int) int { return (digits + wordDigits - 1) / wordDigits }

func (d *Decimal) intWords() int      { return wordsFor(int(d.IntDigits)) }
func (d *Decimal) fractionWords() int { return wordsFor(int(d.Scale)) }

// word returns the word with weight 1e9^place. Place 0 is just before the decimal point and -1 just after it.
func (d *Decimal) word(place int) uint32 {
	at := d.intWords() - 1 - place
	if at < 0 || at >= d.intWords()+d.fractionWords() {
		return 0
	}
	return d.words[at]
}

// countDigits returns the number of digits in a word, without leading zeros.
func countDigits(word uint32) int {
	n := 0
	for n < wordDigits && word >= powers[n] {
		n++
	}
	return n
}

// set builds the number from words, most significant first. The parameter `whole` is the number of words in the integer
// part. Excess fraction digits are dropped. On overflow the number becomes the maximum and the result `lost` is true.
func (d *Decimal) set(negative bool, words []uint32, whole, scale int) (lost bool) {
	for whole > 0 && words[0] == 0 {
		words, whole = words[1:], whole-1
	}
	if whole > decimalWords {
		d.setMax(negative, decimalWords*wordDigits, 0)
		return true
	}
	room := (decimalWords - whole) * wordDigits
	if scale > room {
		scale = room
	}
	*d = Decimal{Negative: negative, Scale: uint8(scale)}
	if whole > 0 {
		d.IntDigits = uint8((whole-1)*wordDigits + countDigits(words[0]))
	}
	n := copy(d.words[:], words[:min(len(words), whole+wordsFor(scale))])
	if odd := scale % wordDigits; odd > 0 && scale != productScaleMax && n == whole+wordsFor(scale) {
		d.words[n-1] -= d.words[n-1] % powers[wordDigits-odd]
	}
	if negative && d.IsZero() {
		d.Negative = false
	}
	return false
}

// setMax sets the number to the largest magnitude with the given digits.
func (d *Decimal) setMax(negative bool, whole, fraction int) {
	*d = Decimal{Negative: negative, IntDigits: uint8(whole), Scale: uint8(fraction)}
	n := d.intWords()
	for i := range n + d.fractionWords() {
		d.words[i] = wordBase - 1
	}
	if odd := whole % wordDigits; odd > 0 {
		d.words[0] = powers[odd] - 1
	}
	if odd := fraction % wordDigits; odd > 0 {
		d.words[n+d.fractionWords()-1] = wordBase - powers[wordDigits-odd]
	}
}

// MaxDecimal returns the number of largest magnitude for a precision and scale.
func MaxDecimal(negative bool, precision, scale int) (d Decimal) {
	d.setMax(negative, precision-scale, scale)
	return d
}

// IsZero reports whether the number is zero.
func (d *Decimal) IsZero() bool { return d.words == [decimalWords]uint32{} }

// DecimalOfUint converts an unsigned integer to a Decimal.
func DecimalOfUint(n uint64) (d Decimal) {
	words := [3]uint32{uint32(n / 1e18), uint32(n / wordBase % wordBase), uint32(n % wordBase)}
	d.set(false, words[:], 3, 0)
	return d
}

func DecimalOfInt(n int64) (d Decimal) {
	if n >= 0 {
		return DecimalOfUint(uint64(n))
	}
	d = DecimalOfUint(-uint64(n))
	d.Negative = true
	return d
}

// Uint returns the magnitude of the integer part and whether it fits in a uint64.
func (d *Decimal) Uint() (n uint64, fits bool) {
	for i := range d.intWords() {
		word := uint64(d.words[i])
		if n > (1<<64-1-word)/wordBase {
			return 1<<64 - 1, false
		}
		n = n*wordBase + word
	}
	return n, true
}

// Compare orders two numbers.
func (d *Decimal) Compare(e *Decimal) int {
	if d.Negative != e.Negative {
		if d.IsZero() && e.IsZero() {
			return 0
		}
		if d.Negative {
			return -1
		}
		return 1
	}
	c := d.compareMagnitude(e)
	if d.Negative {
		return -c
	}
	return c
}

func (d *Decimal) compareMagnitude(e *Decimal) int {
	for place := max(d.intWords(), e.intWords()) - 1; place >= -max(d.fractionWords(), e.fractionWords()); place-- {
		if x, y := d.word(place), e.word(place); x != y {
			if x < y {
				return -1
			}
			return 1
		}
	}
	return 0
}

// Add returns the sum. On overflow it returns the maximum, and the result `lost` is true.
func (d *Decimal) Add(e *Decimal) (sum Decimal, lost bool) {
	var buffer [2*decimalWords + 2]uint32
	whole := max(d.intWords(), e.intWords()) + 1
	n := whole + max(d.fractionWords(), e.fractionWords())
	scale := int(max(d.Scale, e.Scale))
	if d.Negative == e.Negative {
		carry := uint32(0)
		for i := n - 1; i >= 0; i-- {
			word := d.word(whole-1-i) + e.word(whole-1-i) + carry
			carry = 0
			if word >= wordBase {
				word, carry = word-wordBase, 1
			}
			buffer[i] = word
		}
		lost = sum.set(d.Negative, buffer[:n], whole, scale)
		return sum, lost
	}
	switch d.compareMagnitude(e) {
	case -1:
		d, e = e, d
	case 0:
		return sum, false // the result has no decimals
	}
	borrow := uint32(0)
	for i := n - 1; i >= 0; i-- {
		word, less := d.word(whole-1-i), e.word(whole-1-i)+borrow
		borrow = 0
		if word < less {
			word, borrow = word+wordBase, 1
		}
		buffer[i] = word - less
	}
	lost = sum.set(d.Negative, buffer[:n], whole, scale)
	return sum, lost
}

// Negate returns the number with the other sign.
func (d *Decimal) Negate() Decimal {
	e := *d
	e.Negative = !d.Negative && !d.IsZero()
	return e
}

// Subtract returns a difference.
func (d *Decimal) Subtract(e *Decimal) (Decimal, bool) {
	less := *e
	less.Negative = !e.Negative
	return d.Add(&less)
}

// Multiply returns a product.
func (d *Decimal) Multiply(e *Decimal) (product Decimal, lost bool) {
	var buffer [2 * decimalWords]uint32
	n, m := d.intWords()+d.fractionWords(), e.intWords()+e.fractionWords()
	for i := n - 1; i >= 0; i-- {
		carry := uint64(0)
		for j := m - 1; j >= 0; j-- {
			x := uint64(d.words[i])*uint64(e.words[j]) + uint64(buffer[i+j+1]) + carry
			buffer[i+j+1], carry = uint32(x%wordBase), x/wordBase
		}
		buffer[i] = uint32(carry)
	}
	scale := min(int(d.Scale)+int(e.Scale), productScaleMax)
	lost = product.set(d.Negative != e.Negative, buffer[:n+m], d.intWords()+e.intWords(), scale)
	return product, lost
}

// Hash returns a number that is the same for equal decimals, whatever their scale.
func (d *Decimal) Hash() (h uint64) {
	for place := d.intWords() - 1; place >= -d.fractionWords(); place-- {
		if w := d.word(place); w != 0 {
			h = h*1099511628211 + uint64(w) + uint64(place)<<32
		}
	}
	if d.Negative {
		return -h
	}
	return h
}
