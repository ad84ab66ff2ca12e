package libm

import (
	"math"
	"math/big"
	"sync"
)

const (
	angleMax = 1 << 30 // for larger angles, halfPi is not precise enough
	longBits = 1280    // the 1,024 bits of the largest angle, and enough for a remainder close to 0
)

// reduceAngle subtracts the nearest multiple of π/2 from a finite angle. quadrant is the factor modulo 4.
func reduceAngle(x float64) (rest doubleDouble, quadrant int64) {
	if math.Abs(x) <= angleMax {
		k := math.Round(x / (math.Pi / 2))
		return reduce(fromFloat(x), k, halfPi), int64(k) & 3
	}
	r := longFloat(x)
	r.Quo(r, longHalfPi())
	half := longFloat(math.Copysign(0.5, x))
	k, _ := half.Add(half, r).Int(nil)
	r.Sub(r, new(big.Float).SetInt(k)).Mul(r, longHalfPi())
	rest.hi, _ = r.Float64()
	rest.lo, _ = r.Sub(r, longFloat(rest.hi)).Float64()
	return rest, k.And(k, big.NewInt(3)).Int64()
}

func longFloat(x float64) *big.Float { return new(big.Float).SetPrec(longBits).SetFloat64(x) }

// longHalfPi sums Euler's series 1 + 1/3 + (1·2)/(3·5) + …, in which each term adds at least one bit.
var longHalfPi = sync.OnceValue(func() *big.Float {
	sum, term := longFloat(1), longFloat(1)
	for n := 1.0; n <= longBits; n++ {
		sum.Add(sum, term.Mul(term, longFloat(n)).Quo(term, longFloat(2*n+1)))
	}
	return sum
})
