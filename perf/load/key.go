package load

import (
	"math/rand/v2"

	"github.com/pandabeardb/panda/perf/trace"
)

// zipfDraws is the number of precomputed Zipf keys. They are drawn before a run, because each draw costs two logarithms
// and an exponential.
const zipfDraws = 1 << 20

// keyTable draws keys from a Zipf distribution. It scatters the hot keys over the key numbers, because adjacent keys
// were stored together and would share cache lines and pages.
func keyTable(count int, skew float64, seed uint64) []uint32 {
	r := rand.New(rand.NewPCG(seed, 'z'))
	z := trace.NewZipf(count, skew)
	table := make([]uint32, zipfDraws)
	for i := range table {
		table[i] = trace.Scatter(uint32(z.Rank(r)), uint32(count))
	}
	return table
}

// picker yields the key numbers of one stream.
type picker struct {
	rng   rand.PCG
	count uint64
	next  uint64   // the next key for a sequential load, or the position in the table for a Zipf load
	step  uint64   // distance between consecutive keys of a sequential load; 0 if keys are random
	table []uint32 // the keys of a Zipf load; shared and read-only
}

func newPicker(c *Config, table []uint32, stream int) picker {
	p := picker{rng: *rand.NewPCG(c.Seed, uint64(stream)+1), count: uint64(c.KeyCount), table: table}
	switch {
	case c.Sequential:
		p.next, p.step = uint64(stream), uint64(c.Connections)
	case table != nil:
		p.next = p.rng.Uint64() % zipfDraws
	}
	return p
}

func (p *picker) pick() uint32 {
	if p.step > 0 {
		k := p.next % p.count
		p.next += p.step
		return uint32(k)
	}
	if p.table != nil {
		k := p.table[p.next%zipfDraws]
		p.next++
		return k
	}
	// Multiply-shift needs no division, and its bias is at most count/2^32.
	return uint32((p.rng.Uint64() >> 32) * p.count >> 32)
}

// digits is the length of a key's number. It is fixed, so that requests can be built from templates.
const digits = 8

// putDigits writes n to the start of dst as a zero-padded decimal number.
func putDigits(dst []byte, n uint32) {
	_ = dst[digits-1]
	for i := digits - 1; i >= 0; i-- {
		dst[i] = '0' + byte(n%10)
		n /= 10
	}
}
