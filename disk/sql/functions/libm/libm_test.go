package libm

import (
	"math"
	"math/big"
	"testing"
)

// TestKnownValues compares results, to the last digit, with values from published tables and the C library.
func TestKnownValues(t *testing.T) {
	for _, c := range []struct {
		name       string
		have, want float64
	}{
		{"exp 1", Exp(1), math.E},
		{"log 10", Log(10), math.Ln10},
		{"log10 1000", Log10(1000), 3},
		{"tan 1", Tan(1), 1.5574077246549023},
		{"asin 0.2", Asin(0.2), 0.2013579207903308},
		{"4 atan 1", 4 * Atan(1), math.Pi},
		{"2 ** 0.5", Pow(2, 0.5), math.Sqrt2},
		{"(-2) ** 3", Pow(-2, 3), -8},
		{"0 ** 0", Pow(0, 0), 1},
		{"sin 0", Sin(0), 0},
		{"exp 709.7", Exp(709.7), 1.6549840276802644e308},
		{"log of a subnormal", Log(5e-324), -744.4400719213812},
		{"sin 1e22", Sin(1e22), -0.8522008497671888},
		{"sin of the lowest number", Sin(-math.MaxFloat64), -0.004961954789184062},
	} {
		if c.have != c.want {
			t.Errorf("%s: %v, want %v", c.name, c.have, c.want)
		}
	}
}

// TestPairs compares double-double arithmetic with arbitrary-precision results.
func TestPairs(t *testing.T) {
	exact := func(p doubleDouble) *big.Float {
		x := new(big.Float).SetPrec(300).SetFloat64(p.hi)
		return x.Add(x, new(big.Float).SetFloat64(p.lo))
	}
	a, b := doubleDouble{math.Pi, 1.2246467991473532e-16}, doubleDouble{1.0 / 3, 1.850371707708594e-17}
	x, y := exact(a), exact(b)
	for name, c := range map[string][2]*big.Float{
		"sum":      {exact(a.add(b)), new(big.Float).SetPrec(300).Add(x, y)},
		"product":  {exact(a.multiply(b)), new(big.Float).SetPrec(300).Mul(x, y)},
		"quotient": {exact(a.divide(b)), new(big.Float).SetPrec(300).Quo(x, y)},
	} {
		difference, _ := new(big.Float).Sub(c[0], c[1]).Float64()
		if math.Abs(difference) > 1e-30 {
			t.Errorf("%s is off by %g", name, difference)
		}
	}
}
