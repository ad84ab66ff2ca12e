package object

import (
	"math/rand/v2"
	"testing"
)

// TestSkip skips every number of entries in leaves that begin with a run of equal lengths.
func TestSkip(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	lengths := []int{0, 1, 14, 0x7f, 0x80, inlineMax + 1}
	for _, s := range []shape{{strings: 1}, {strings: 1, fixed: scoreSize}, {strings: 2}} {
		for range 200 {
			var entries []byte
			ends, n := []int{0}, lengths[r.IntN(len(lengths))]
			for range 12 {
				if r.IntN(5) == 0 {
					n = lengths[r.IntN(len(lengths))]
				}
				e := record{fixed: make([]byte, s.fixed), key: make([]byte, n), value: make([]byte, n)}
				packed := make([]byte, s.recordSize(&e))
				s.write(packed, &e, 0)
				entries = append(entries, packed...)
				ends = append(ends, len(entries))
			}
			for count, end := range ends {
				want(t, "the offset", s.skip(entries[:end], count), end)
			}
		}
	}
}
