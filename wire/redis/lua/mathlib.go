package lua

import "math"

const radiansPerDegree = float64(math.Pi) / 180

func (s *State) openMath() {
	t := s.NewLibrary([]Export{
		{"abs", unary(math.Abs)}, {"acos", unary(math.Acos)}, {"asin", unary(math.Asin)}, {"atan", unary(math.Atan)},
		{"atan2", binary(math.Atan2)}, {"ceil", unary(math.Ceil)}, {"cos", unary(math.Cos)}, {"cosh", unary(math.Cosh)},
		{"deg", unary(degrees)}, {"exp", unary(exp)}, {"floor", unary(math.Floor)}, {"fmod", binary(remainder)},
		{"frexp", mathSplitExponent}, {"ldexp", mathScale}, {"log", unary(log)}, {"log10", unary(log10)}, {"max", mathMax},
		{"min", mathMin}, {"mod", binary(remainder)}, {"modf", mathSplitFraction}, {"pow", binary(pow)}, {"rad", unary(radians)},
		{"random", mathRandom}, {"randomseed", mathRandomSeed}, {"sin", unary(math.Sin)}, {"sinh", unary(math.Sinh)},
		{"sqrt", unary(math.Sqrt)}, {"tan", unary(math.Tan)}, {"tanh", unary(math.Tanh)},
	})
	s.SetField(t, "pi", number(math.Pi))
	s.SetField(t, "huge", number(math.Inf(1)))
	s.SetField(s.globals, "math", t.Value())
}

func unary(f func(float64) float64) Native {
	return func(s *State) int { return s.Return(Number(f(s.CheckNumber(1)))) }
}

func binary(f func(a, b float64) float64) Native {
	return func(s *State) int { return s.Return(Number(f(s.CheckNumber(1), s.CheckNumber(2)))) }
}

func degrees(x float64) float64 { return x / radiansPerDegree }
func radians(x float64) float64 { return x * radiansPerDegree }

// remainder is C's fmod.
func remainder(a, b float64) float64 {
	if x, y := Truncate(a), Truncate(b); float64(x) == a && float64(y) == b && y > 0 {
		return math.Copysign(float64(x%y), a)
	}
	if math.IsNaN(a) || math.IsNaN(b) {
		return a + b // keeps the NaN's sign, which math.Mod drops
	}
	if b == 0 || math.IsInf(a, 0) {
		return invalid(0)
	}
	return math.Mod(a, b)
}

func mathSplitExponent(s *State) int {
	fraction, exponent := math.Frexp(s.CheckNumber(1))
	s.Push(Number(fraction))
	s.Push(Int(exponent))
	return 2
}

func mathScale(s *State) int {
	return s.Return(Number(math.Ldexp(s.CheckNumber(1), int(int32(s.CheckInt(2))))))
}

func mathSplitFraction(s *State) int {
	x := s.CheckNumber(1)
	whole, fraction := math.Modf(x)
	if math.IsInf(x, 0) {
		fraction = math.Copysign(0, x)
	}
	s.Push(Number(whole))
	s.Push(Number(fraction))
	return 2
}

func mathMax(s *State) int {
	result := s.CheckNumber(1)
	for n := 2; n <= s.ArgCount(); n++ {
		if x := s.CheckNumber(n); x > result {
			result = x
		}
	}
	return s.Return(Number(result))
}

func mathMin(s *State) int {
	result := s.CheckNumber(1)
	for n := 2; n <= s.ArgCount(); n++ {
		if x := s.CheckNumber(n); x < result {
			result = x
		}
	}
	return s.Return(Number(result))
}

// mathRandomSeed is POSIX's srand48, so that a seed gives the same sequence on every platform.
func mathRandomSeed(s *State) int {
	s.random = uint64(uint32(s.CheckInt(1)))<<16 | 0x330e
	return 0
}

// mathRandom scales the result of POSIX's lrand48.
func mathRandom(s *State) int {
	s.random = (s.random*0x5deece66d + 0xb) & (1<<48 - 1)
	fraction := float64(s.random>>17%math.MaxInt32) / math.MaxInt32
	low, high := 1, 0
	switch s.ArgCount() {
	case 0:
		return s.Return(number(fraction))
	case 1:
		high = s.CheckInt(1)
	case 2:
		low, high = s.CheckInt(1), s.CheckInt(2)
	default:
		s.Errorf("wrong number of arguments")
	}
	if low > high {
		s.ArgError(s.ArgCount(), "interval is empty")
	}
	return s.Return(number(math.Floor(fraction*(float64(high)-float64(low)+1)) + float64(low)))
}
