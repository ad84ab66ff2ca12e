package lua

import "math"

// Go's Pow, Exp, Log and Log10 may be off in the last digits, which programs notice: Log10(1000) is below 3. The
// replacements in this file calculate with about 70 bits and round once, so their results are correctly rounded for all
// but very few arguments.

// wide is the unevaluated sum of two floats. The field `low` is smaller than the last digit of `high`.
type wide struct{ high, low float64 }

var (
	ln2      = wide{math.Ln2, 2.3190468138462996e-17}
	log10OfE = wide{math.Log10E, 1.098319650216765e-17}
)

// normalize returns a+b, for |a| >= |b|.
func normalize(a, b float64) wide {
	sum := a + b
	return wide{sum, b - (sum - a)}
}

func (a wide) add(b wide) wide {
	sum := a.high + b.high
	part := sum - a.high
	return normalize(sum, (a.high-(sum-part))+(b.high-part)+a.low+b.low)
}

func (a wide) mul(b wide) wide {
	product := float64(a.high * b.high)
	return normalize(product, math.FMA(a.high, b.high, -product)+(a.high*b.low+a.low*b.high))
}

func (a wide) div(b wide) wide {
	quotient := a.high / b.high
	rest := a.add(b.mul(wide{high: -quotient}))
	return normalize(quotient, rest.high/b.high)
}

// steps is the resolution of the tables `roots` and `logarithms`. With these tables, only a short series remains to be
// computed.
const steps = 128

// roots[i] is 2^(i/steps).
var roots = func() (table [steps]wide) {
	for i := range table {
		x, sum := ln2.mul(wide{high: float64(i) / steps}), wide{high: 1}
		for n := 25.0; n > 0; n-- {
			sum = sum.mul(x).div(wide{high: n}).add(wide{high: 1})
		}
		table[i] = sum
	}
	return table
}()

// logarithms[i] is the logarithm of x = i/steps, for x from 0.7 to 1.5. It is computed from the series for 2
// atanh((x-1)/(x+1)).
var logarithms = func() (table [steps * 3 / 2]wide) {
	for i := steps * 7 / 10; i < len(table); i++ {
		x, sum := wide{high: float64(i - steps)}.div(wide{high: float64(i + steps)}), wide{}
		for n := 35.0; n > 0; n -= 2 {
			sum = sum.mul(x).mul(x).add(wide{high: 2}.div(wide{high: n}))
		}
		table[i] = sum.mul(x)
	}
	return table
}()

// maxExponent is a bound beyond which e^x is 0 or infinite.
const maxExponent = 750

func wideExp(x wide) float64 {
	n := math.Floor(x.high*(steps/math.Ln2) + 0.5)
	x = x.add(ln2.mul(wide{high: -n / steps}))
	r, root := x.high, roots[int(n)&(steps-1)]
	x.low += r * r * (1.0/2 + r*(1.0/6+r*(1.0/24+r*(1.0/120+r*(1.0/720)))))
	return math.Ldexp(root.add(root.mul(normalize(r, x.low))).high, int(math.Floor(n/steps)))
}

// wideLog returns the logarithm of a positive, finite x.
func wideLog(x float64) wide {
	fraction, twos := math.Frexp(x)
	if fraction < math.Sqrt2/2 {
		fraction, twos = 2*fraction, twos-1
	}
	i := int(fraction*steps + 0.5)
	near := float64(i) / steps
	z := (fraction - near) / near
	rest := math.FMA(-z, near, fraction-near) / near
	square := wide{high: z}.mul(wide{high: -z / 2})
	square.low += rest*(1-z) + z*z*z*(1.0/3-z*(1.0/4-z*(1.0/5-z*(1.0/6-z*(1.0/7-z*(1.0/8-z*(1.0/9)))))))
	return ln2.mul(wide{high: float64(twos)}).add(logarithms[i]).add(wide{high: z}.add(square))
}

// The function `invalid` returns the NaN that the processor produces for an invalid operation. Its sign matters,
// because tostring shows it.
//
//go:noinline
func invalid(zero float64) float64 { return zero * math.Inf(1) }

func isPositiveFinite(x float64) bool { return x > 0 && x <= math.MaxFloat64 }

func exp(x float64) float64 {
	if math.Abs(x) < maxExponent {
		return wideExp(wide{high: x})
	}
	return math.Exp(x)
}

func log(x float64) float64 {
	switch {
	case isPositiveFinite(x):
		return wideLog(x).high
	case x < 0:
		return invalid(0)
	}
	return math.Log(x)
}

func log10(x float64) float64 {
	if isPositiveFinite(x) {
		return wideLog(x).mul(log10OfE).high
	}
	return math.Log(x)
}

func pow(x, y float64) float64 {
	isInteger := y == math.Trunc(y)
	switch {
	case y == 2:
		return x * x
	case !isPositiveFinite(math.Abs(x)) || !isPositiveFinite(math.Abs(y)):
		return math.Pow(x, y)
	case x < 0 && !isInteger:
		return invalid(0)
	case x < 0 && math.Mod(y, 2) != 0:
		return -pow(-x, y)
	}
	x = math.Abs(x)
	if _, twos := math.Frexp(x); isInteger && math.Abs(y)*(math.Abs(float64(twos))+1) < 900 {
		return integerPower(x, int(y))
	}
	logarithm := wideLog(x)
	if estimate := logarithm.high * y; math.Abs(estimate) >= maxExponent || x == 1 {
		return math.Exp(estimate)
	}
	return wideExp(logarithm.mul(wide{high: y}))
}

// integerPower returns x^n by repeated squaring. The result must be far from overflow and underflow.
func integerPower(x float64, n int) float64 {
	result, square := wide{high: 1}, wide{high: x}
	for rest := max(n, -n); rest > 0; rest >>= 1 {
		if rest&1 != 0 {
			result = result.mul(square)
		}
		square = square.mul(square)
	}
	if n < 0 {
		result = wide{high: 1}.div(result)
	}
	return result.high
}
