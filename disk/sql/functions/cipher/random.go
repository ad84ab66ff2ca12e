package cipher

import "math/rand/v2"

// Random is the pseudo-random generator of RAND(), which ENCODE also uses.
type Random struct{ A, B uint32 }

const randomMax = 1<<30 - 1

// NewRandom returns a generator with the given state.
func NewRandom(a, b uint32) Random { return Random{a % randomMax, b % randomMax} }

// NewConnectionRandom is the generator that a new connection starts with.
func NewConnectionRandom() Random { return NewRandom(rand.Uint32(), rand.Uint32()) }

// RandomFromSeed returns the generator of RAND(seed).
func RandomFromSeed(seed uint32) Random { return NewRandom(seed*0x10001+55555555, seed*0x10000001) }

// Next returns the next number, which is between 0 and 1.
func (r *Random) Next() float64 {
	r.A = uint32((uint64(r.A)*3 + uint64(r.B)) % randomMax)
	r.B = uint32((uint64(r.A) + uint64(r.B) + 33) % randomMax)
	return float64(r.A) / randomMax
}
