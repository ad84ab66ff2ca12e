package slots

import (
	"encoding/binary"
	"math/bits"
)

// Odd constants with balanced bits: the fractions of the golden ratio and of
// the square roots of 2 and 3.
const (
	mixA = 0x9e3779b97f4a7c15
	mixB = 0x6a09e667f3bcc909
	mixC = 0xbb67ae8584caa73b
)

func fold(a, b uint64) uint64 {
	hi, lo := bits.Mul64(a, b)
	return hi ^ lo
}

// Hash returns a seeded 64-bit hash of a database and a key, built from folded 128-bit products. It is meant only for
// the store's in-memory structures.
func Hash(seed uint64, db uint16, p []byte) uint64 {
	n := len(p)
	h := seed ^ fold(uint64(n)^mixB, uint64(db)^mixA)
	for len(p) > 16 {
		h = fold(binary.LittleEndian.Uint64(p)^mixA, binary.LittleEndian.Uint64(p[8:])^h)
		p = p[16:]
	}
	var a, b uint64
	switch {
	case len(p) >= 8:
		a = binary.LittleEndian.Uint64(p)
		b = binary.LittleEndian.Uint64(p[len(p)-8:])
	case len(p) >= 4:
		a = uint64(binary.LittleEndian.Uint32(p))
		b = uint64(binary.LittleEndian.Uint32(p[len(p)-4:]))
	case len(p) > 0:
		a = uint64(p[0])<<16 | uint64(p[len(p)>>1])<<8 | uint64(p[len(p)-1])
	}
	return fold(fold(a^mixB, b^h)^mixC, seed^mixA)
}
