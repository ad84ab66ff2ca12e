package script

import (
	"math"
	"math/bits"

	"github.com/pandabeardb/panda/wire/redis/lua"
)

// bitExports is the library bit (https://bitop.luajit.org/api.html). It calculates with 32 bits, and its results are signed.
var bitExports = []lua.Export{
	{Name: "tobit", Function: func(s *lua.State) int { return returnBits(s, bitsArg(s, 1)) }},
	{Name: "bnot", Function: func(s *lua.State) int { return returnBits(s, ^bitsArg(s, 1)) }},
	{Name: "bswap", Function: func(s *lua.State) int { return returnBits(s, bits.ReverseBytes32(bitsArg(s, 1))) }},
	{Name: "band", Function: fold(func(a, b uint32) uint32 { return a & b })},
	{Name: "bor", Function: fold(func(a, b uint32) uint32 { return a | b })},
	{Name: "bxor", Function: fold(func(a, b uint32) uint32 { return a ^ b })},
	{Name: "lshift", Function: shift(func(v, n uint32) uint32 { return v << n })},
	{Name: "rshift", Function: shift(func(v, n uint32) uint32 { return v >> n })},
	{Name: "arshift", Function: shift(func(v, n uint32) uint32 { return uint32(int32(v) >> n) })},
	{Name: "rol", Function: shift(func(v, n uint32) uint32 { return bits.RotateLeft32(v, int(n)) })},
	{Name: "ror", Function: shift(func(v, n uint32) uint32 { return bits.RotateLeft32(v, -int(n)) })},
	{Name: "tohex", Function: toHex},
}

// bitsArg rounds an argument and reduces it modulo 2^32. For numbers below 2^51, the addition leaves the result in the
// low bits of the mantissa. For larger numbers, bitsArg gives the same results as Redis.
func bitsArg(s *lua.State, n int) uint32 {
	return uint32(math.Float64bits(s.CheckNumber(n) + (1<<52 + 1<<51)))
}

func returnBits(s *lua.State, v uint32) int { return s.Return(lua.Int(int(int32(v)))) }

func fold(f func(a, b uint32) uint32) lua.Native {
	return func(s *lua.State) int {
		v := bitsArg(s, 1)
		for n := s.ArgCount(); n > 1; n-- {
			v = f(v, bitsArg(s, n))
		}
		return returnBits(s, v)
	}
}

func shift(f func(v, n uint32) uint32) lua.Native {
	return func(s *lua.State) int { return returnBits(s, f(bitsArg(s, 1), bitsArg(s, 2)&31)) }
}

const hexDigits = "0123456789abcdef"

func toHex(s *lua.State) int {
	v, n, digits := bitsArg(s, 1), 8, hexDigits
	if s.ArgCount() > 1 {
		if n = int(int32(bitsArg(s, 2))); n < 0 {
			n, digits = -n, "0123456789ABCDEF"
		}
	}
	text := s.Buffer()
	for i := min(n, 8) - 1; i >= 0; i-- {
		text = append(text, digits[v>>(4*i)&15])
	}
	return s.Return(s.Finish(text))
}
