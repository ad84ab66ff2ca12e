package trace

import (
	"fmt"
	"math/rand/v2"
)

// Trace is a named sequence of keys.
type Trace struct {
	Name string
	// Source starts the sequence over the key numbers from 0 to `keys`-1. Scans and new keys use higher numbers.
	Source func(keys uint32, seed uint64) Source
}

// Source yields the keys of one run, without end.
type Source interface{ Next() uint32 }

// These constants model a nightly job on a live cache. A scan covers about half as many keys as a 64 MB cache holds.
// The number of Zipf draws between two scans is about the number of keys that such a cache holds.
const (
	scanEvery  = 100_000
	scanLength = 50_000
)

// ZipfTrace draws keys independently, with exponent `skew`.
func ZipfTrace(skew float64) Trace {
	return Trace{fmt.Sprintf("zipf-%.1f", skew), func(keys uint32, seed uint64) Source {
		return newZipfSource(keys, skew, seed)
	}}
}

// ScanTrace is like ZipfTrace, but is interrupted by scans that pollute the cache.
func ScanTrace(skew float64) Trace {
	return Trace{"zipf-scan", func(keys uint32, seed uint64) Source {
		return &scanSource{draws: newZipfSource(keys, skew, seed), fresh: keys}
	}}
}

// LoopTrace requests all keys repeatedly, always in the same order.
func LoopTrace() Trace {
	return Trace{"loop", func(keys uint32, _ uint64) Source { return &loopSource{keys: keys} }}
}

// LatestTrace is a moving working set: new keys appear all the time, and the newest ones are the most popular.
func LatestTrace(skew float64) Trace {
	return Trace{"latest", func(keys uint32, seed uint64) Source {
		return &latestSource{draws: newZipfSource(keys, skew, seed)}
	}}
}

// latestEvery is the number of draws for each new key.
const latestEvery = 5

type latestSource struct {
	draws *zipfSource
	turn  uint32
}

func (s *latestSource) Next() uint32 {
	s.turn++
	return s.draws.keys + s.turn/latestEvery - uint32(s.draws.zipf.Rank(s.draws.rng))
}

type zipfSource struct {
	rng  *rand.Rand
	zipf Zipf
	keys uint32
}

func newZipfSource(keys uint32, skew float64, seed uint64) *zipfSource {
	return &zipfSource{rng: rand.New(rand.NewPCG(seed, 'z')), zipf: NewZipf(int(keys), skew), keys: keys}
}

func (s *zipfSource) Next() uint32 { return Scatter(uint32(s.zipf.Rank(s.rng)), s.keys) }

// Scatter maps ranks to keys one to one, so that a key's number is unrelated to its popularity. It multiplies by a
// prime that is larger than any key count.
func Scatter(rank, keys uint32) uint32 {
	const prime = 2_654_435_761
	return uint32(uint64(rank) * prime % uint64(keys))
}

type scanSource struct {
	draws *zipfSource
	turn  int    // position in the cycle of draws and scan
	fresh uint32 // the next key that has never been requested
}

func (s *scanSource) Next() uint32 {
	turn := s.turn
	if s.turn++; s.turn == scanEvery+scanLength {
		s.turn = 0
	}
	if turn < scanEvery {
		return s.draws.Next()
	}
	s.fresh++
	return s.fresh - 1
}

type loopSource struct{ next, keys uint32 }

func (s *loopSource) Next() uint32 {
	key := s.next
	if s.next++; s.next == s.keys {
		s.next = 0
	}
	return key
}
