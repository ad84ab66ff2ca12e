package slab

import (
	"math/bits"
	"math/rand/v2"
)

// random is eviction's random number generator. Each victim has its own, derived from the store's seed, so a single
// goroutine that repeats its calls with the same Config.Seed evicts the same keys.
type random struct{ rand.PCG }

// The method `below` returns a number in [0, n).
func (r *random) below(n uint64) uint64 {
	high, _ := bits.Mul64(r.Uint64(), n)
	return high
}

func (s *Store) newRandom(stream int) random {
	return random{*rand.NewPCG(hash(s.seed, 0, []byte("eviction")), uint64(stream))}
}
