package libm

import "math"

// ln 2 and π/2 as sums of three numbers.
var (
	ln2    = [3]float64{0x1.62e42fefa39efp-1, 0x1.abc9e3b39803fp-56, 0x1.7b57a079a1934p-111}
	halfPi = [3]float64{0x1.921fb54442d18p+0, 0x1.1a62633145c07p-54, -0x1.f1976b7ed8fbcp-110}
)

// reduce subtracts k times a constant from x.
func reduce(x doubleDouble, k float64, by [3]float64) doubleDouble {
	x = x.subtract(twoProduct(k, by[0]))
	x = x.subtract(twoProduct(k, by[1]))
	return x.subtract(fromFloat(float64(k * by[2])))
}

const (
	expTerms  = 10
	expHalves = 9   // the argument is halved this many times, and the result is squared as often
	expMax    = 750 // beyond it, a power of e is 0 or infinite
)

// exp computes e^x for arguments up to expMax in magnitude. Near the ends of the range, only the high part is valid.
func exp(x doubleDouble) doubleDouble {
	k := math.Round(x.hi / math.Ln2)
	r := reduce(x, k, ln2)
	scale := math.Ldexp(1, -expHalves)
	r = doubleDouble{r.hi * scale, r.lo * scale}
	// Omitting the leading 1 from the sum preserves digits that squaring would lose.
	total, term := doubleDouble{}, fromFloat(1)
	for n := 1; n <= expTerms; n++ {
		term = term.multiply(r).divide(fromFloat(float64(n)))
		total = total.add(term)
	}
	for range expHalves {
		total = total.multiply(total).add(doubleDouble{2 * total.hi, 2 * total.lo})
	}
	total = total.add(fromFloat(1))
	return doubleDouble{math.Ldexp(total.hi, int(k)), math.Ldexp(total.lo, int(k))}
}

// Exp is e^x.
func Exp(x float64) float64 {
	if math.Abs(x) > expMax || x == 0 || x != x {
		return math.Exp(x)
	}
	return exp(fromFloat(x)).hi
}

func outsideLogRange(x float64) bool { return x <= 0 || x != x || math.IsInf(x, 0) }

// log is the natural logarithm of a positive number.
func log(x float64) doubleDouble {
	fraction, exponent := math.Frexp(x)
	if fraction < math.Sqrt2/2 {
		fraction, exponent = fraction*2, exponent-1
	}
	guess := math.Log(fraction)
	d := exp(fromFloat(-guess)).multiply(fromFloat(fraction)).subtract(fromFloat(1))
	y := fromFloat(guess).add(d).subtract(d.multiply(d).multiply(fromFloat(0.5)))
	k := float64(exponent)
	return twoProduct(k, ln2[0]).add(twoProduct(k, ln2[1])).add(y)
}

// Log is the natural logarithm.
func Log(x float64) float64 {
	if outsideLogRange(x) {
		return math.Log(x)
	}
	return log(x).value()
}

// Constants for the base-10 logarithm: 1/ln(10), and log10(2) as the sum of two numbers.
const (
	overLn10    = 4.34294481903251816668e-01
	log10Of2    = 3.01029995663611771306e-01
	log10Of2Low = 3.69423907715893078616e-13
)

// Log10 returns the base-10 logarithm. Like the C library, it goes through the natural logarithm and is therefore
// not always correctly rounded.
func Log10(x float64) float64 {
	if outsideLogRange(x) {
		return math.Log10(x)
	}
	fraction, exponent := math.Frexp(x)
	fraction, exponent = fraction*2, exponent-1
	if exponent < 0 {
		fraction, exponent = fraction/2, exponent+1
	}
	k := float64(exponent)
	low := float64(k * log10Of2Low)
	return float64(low+float64(overLn10*Log(fraction))) + float64(k*log10Of2)
}

// Pow is x^y.
func Pow(x, y float64) float64 {
	if x < 0 && y == math.Trunc(y) && !math.IsInf(y, 0) {
		if math.Mod(y, 2) != 0 {
			return -Pow(-x, y)
		}
		return Pow(-x, y)
	}
	if outsideLogRange(x) || y != y || x == 1 || y == 0 || math.IsInf(y, 0) {
		return math.Pow(x, y)
	}
	ln := log(x)
	if math.Abs(y*ln.hi) > expMax {
		return math.Exp(y * ln.hi)
	}
	return exp(ln.multiply(fromFloat(y))).hi
}

const sineTerms = 14

// sincos returns the sine and cosine of an angle between -π/4 and π/4.
func sincos(x doubleDouble) (sin, cos doubleDouble) {
	square := x.multiply(x).negate()
	sin, cos = x, fromFloat(1)
	odd, even := x, fromFloat(1)
	for n := 1; n <= sineTerms; n++ {
		even = even.multiply(square).divide(fromFloat(float64((2*n - 1) * 2 * n)))
		odd = odd.multiply(square).divide(fromFloat(float64(2 * n * (2*n + 1))))
		cos, sin = cos.add(even), sin.add(odd)
	}
	return sin, cos
}

// reducedSincos returns the sine and cosine of a finite angle.
func reducedSincos(x float64) (sin, cos doubleDouble) {
	rest, quadrant := reduceAngle(x)
	sin, cos = sincos(rest)
	switch quadrant {
	case 1:
		return cos, sin.negate()
	case 2:
		return sin.negate(), cos.negate()
	case 3:
		return cos.negate(), sin
	}
	return sin, cos
}

func outsideTrigRange(x float64) bool {
	return math.IsInf(x, 0) || x != x || math.Abs(x) < 1e-100
}

// Sin returns the sine of x.
func Sin(x float64) float64 {
	if outsideTrigRange(x) {
		return math.Sin(x)
	}
	sin, _ := reducedSincos(x)
	return sin.value()
}

func Cos(x float64) float64 {
	if outsideTrigRange(x) {
		return math.Cos(x)
	}
	_, cos := reducedSincos(x)
	return cos.value()
}

func Tan(x float64) float64 {
	if outsideTrigRange(x) {
		return math.Tan(x)
	}
	sin, cos := reducedSincos(x)
	return sin.divide(cos).value()
}

// Asin returns the arcsine of x.
func Asin(x float64) float64 {
	guess := math.Asin(x)
	if math.Abs(x) >= 1 || outsideTrigRange(guess) {
		return guess
	}
	sin, cos := reducedSincos(guess)
	return fromFloat(guess).add(fromFloat(x).subtract(sin).divide(cos)).value()
}

func Acos(x float64) float64 {
	guess := math.Acos(x)
	if math.Abs(x) >= 1 || outsideTrigRange(guess) {
		return guess
	}
	sin, cos := reducedSincos(guess)
	return fromFloat(guess).add(cos.subtract(fromFloat(x)).divide(sin)).value()
}

// Atan2 returns the arctangent of y/x in the correct quadrant.
func Atan2(y, x float64) float64 {
	guess := math.Copysign(math.Atan2(y, x), y) // package math loses the sign if y/x underflows
	if outsideTrigRange(guess) || math.IsInf(x, 0) || math.IsInf(y, 0) || x == 0 || y == 0 {
		return guess
	}
	_, exponent := math.Frexp(max(math.Abs(x), math.Abs(y)))
	x, y = math.Ldexp(x, -exponent), math.Ldexp(y, -exponent) // so that the products neither overflow nor lose digits
	sin, cos := reducedSincos(guess)
	up := fromFloat(y).multiply(cos).subtract(fromFloat(x).multiply(sin))
	along := fromFloat(x).multiply(cos).add(fromFloat(y).multiply(sin))
	return fromFloat(guess).add(up.divide(along)).value()
}

// Atan returns the arctangent of x.
func Atan(x float64) float64 { return Atan2(x, 1) }

// Log2 is exact for the powers of two.
func Log2(x float64) float64 {
	if fraction, _ := math.Frexp(x); outsideLogRange(x) || fraction == 0.5 {
		return math.Log2(x)
	}
	return log(x).divide(log(2)).value()
}
