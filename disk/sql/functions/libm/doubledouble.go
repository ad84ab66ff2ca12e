package libm

import "math"

// doubleDouble is the unevaluated sum hi + lo, where lo is less than half a unit in the last place of hi.
type doubleDouble struct{ hi, lo float64 }

func fromFloat(x float64) doubleDouble { return doubleDouble{x, 0} }

// twoSum adds two numbers without rounding error.
func twoSum(a, b float64) doubleDouble {
	s := a + b
	t := s - a
	return doubleDouble{s, (a - (s - t)) + (b - t)}
}

func twoProduct(a, b float64) doubleDouble {
	p := float64(a * b)
	return doubleDouble{p, math.FMA(a, b, -p)}
}

func (a doubleDouble) normalize() doubleDouble {
	s := a.hi + a.lo
	return doubleDouble{s, a.lo - (s - a.hi)}
}

func (a doubleDouble) add(b doubleDouble) doubleDouble {
	s, t := twoSum(a.hi, b.hi), twoSum(a.lo, b.lo)
	s.lo += t.hi
	s = s.normalize()
	s.lo += t.lo
	return s.normalize()
}

func (a doubleDouble) negate() doubleDouble                 { return doubleDouble{-a.hi, -a.lo} }
func (a doubleDouble) subtract(b doubleDouble) doubleDouble { return a.add(b.negate()) }

func (a doubleDouble) multiply(b doubleDouble) doubleDouble {
	p := twoProduct(a.hi, b.hi)
	p.lo += float64(a.hi*b.lo) + float64(a.lo*b.hi)
	return p.normalize()
}

func (a doubleDouble) divide(b doubleDouble) doubleDouble {
	q := a.hi / b.hi
	rest := a.subtract(b.multiply(fromFloat(q)))
	r := rest.hi / b.hi
	rest = rest.subtract(b.multiply(fromFloat(r)))
	return doubleDouble{q, 0}.add(fromFloat(r)).add(fromFloat(rest.hi / b.hi))
}

func (a doubleDouble) value() float64 { return a.hi + a.lo }
