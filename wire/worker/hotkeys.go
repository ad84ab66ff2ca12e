package worker

import (
	"cmp"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/slab"
)

// Hot keys are found by sampling. A loop records about one in hotEvery of the requested keys, at random intervals so
// that no pattern in a pipeline can bias the sample.
//
// Samples go into a space-saving sketch (Metwally et al. 2005) made of sets of eight counters. A key
// without a counter takes over the smallest counter in its set and inherits that counter's count. The inherited count
// is the most by which the key's count can be too high. Counters identify keys by hash, and only the highest counters
// (hotNames of them) store the key itself. Counts are halved every ten seconds, so that old activity fades.
//
// Sampling costs a request one instruction and a branch. A loop's sketch takes 34 KB, and exists only
// if Env.SampleKeys is set.
const (
	hotEvery   = 128    // keys per sample; a sample takes about 20 ns, or 0.2 ns per request
	hotWays    = 8      // counters per set; with their tags they fill a cache line
	hotSetBits = 7      // 1,024 counters; a count is too high by at most about 0.1% of all samples
	hotNames   = 64     // keys stored by name; at most about 20 are displayed
	hotHalfMS  = 10_000 // counts are halved at this interval,
	hotHalfMin = 1024   // but only with at least this many samples; fewer are not significant
	hotKeyMax  = 250    // bytes stored per key: the limit of memcached's keys
)

// HotKeys is the combined result of the loops' samples.
type HotKeys struct {
	Samples uint64   // the total number of samples
	Keys    []HotKey // the hottest first
}

// HotKey is a frequently requested key.
type HotKey struct {
	Key     string // unprintable bytes and backslashes are escaped as \xNN
	Samples uint64 // a lower bound
}

// sketch holds one loop's samples. The loop never waits for the lock: it skips the sample if a reader holds the lock.
type sketch struct {
	mu      sync.Mutex
	random  uint64
	samples uint64
	halved  int64 // when the counts were last halved, in units of hotHalfMS
	floor   uint32
	sets    [1 << hotSetBits]hotSet
	names   [hotNames]hotName
}

// hotSet holds the counters of the keys whose hashes have the same top bits.
type hotSet struct {
	tags   [hotWays]uint32 // the low bits of the hash
	counts [hotWays]uint32
	excess [hotWays]uint32 // the most by which the count may be too high
	named  [hotWays]uint8  // the key's position in names, from 1; 0 if it is not stored
	_      [24]byte        // pads the set to two cache lines
}

// hotName stores the key that a counter belongs to.
type hotName struct {
	hash uint64
	way  uint8
	len  uint8 // 0: the entry is free
	key  [hotKeyMax]byte
}

func newSketch(loop int) *sketch { return &sketch{random: uint64(loop) + 1} }

// distance returns a random number of keys to skip before the next sample.
func (h *sketch) distance() int {
	h.random ^= h.random << 13 // xorshift64 (Marsaglia 2003)
	h.random ^= h.random >> 7
	h.random ^= h.random << 17
	return int(h.random >> 32 * (2*hotEvery - 1) >> 32)
}

// Sample counts a requested key, and records it if a sample is due.
func (l *Loop) Sample(k *slab.Key) {
	if l.hotWait--; l.hotWait < 0 {
		l.sample(k)
	}
}

// SampleName is like Sample, for a caller that does not have the key's hash.
func (l *Loop) SampleName(db uint16, name []byte) {
	if l.hotWait--; l.hotWait < 0 {
		l.sampleName(db, name)
	}
}

func (l *Loop) sampleName(db uint16, name []byte) {
	k := l.Handle.Key(db, name)
	l.sample(&k)
}

// The method `sample` records a key, and schedules the next sample.
func (l *Loop) sample(k *slab.Key) {
	l.hotWait = l.hot.distance()
	l.hot.note(k.Hash, k.Bytes)
}

// The method `note` counts a key.
func (h *sketch) note(hash uint64, key []byte) {
	if len(key) == 0 || !h.mu.TryLock() {
		return
	}
	h.samples++
	set, tag := h.set(hash), uint32(hash)
	way, found := set.find(tag)
	if !found {
		h.forget(set, way)
		set.tags[way], set.excess[way] = tag, set.counts[way]
	}
	set.counts[way]++
	if set.named[way] == 0 && set.lowerBound(way) > h.floor {
		h.name(set, way, hash, key)
	}
	h.mu.Unlock()
}

func (h *sketch) set(hash uint64) *hotSet { return &h.sets[hash>>(64-hotSetBits)] }

// find returns the counter of a tag. If the tag has none, find returns the counter to take over.
func (s *hotSet) find(tag uint32) (way int, found bool) {
	least := 0
	for i, t := range &s.tags {
		if t == tag {
			return i, true
		}
		if s.counts[i] < s.counts[least] {
			least = i
		}
	}
	return least, false
}

// lowerBound returns the minimum number of times that a counter's key was sampled.
func (s *hotSet) lowerBound(way int) uint32 { return s.counts[way] - s.excess[way] }

// forget frees the name entry of a counter.
func (h *sketch) forget(set *hotSet, way int) {
	if at := set.named[way]; at != 0 {
		h.names[at-1].len = 0
		set.named[way] = 0
		h.floor = 0
	}
}

// The method `name` stores a counter's key in a free entry, or in an entry whose counter is lower. It also updates
// sketch.floor, a lower bound on the counters whose keys are stored.
func (h *sketch) name(set *hotSet, way int, hash uint64, key []byte) {
	at, least := 0, ^uint32(0)
	for i := range h.names {
		n := &h.names[i]
		if n.len == 0 {
			at, least = i, 0
			break
		}
		if lowerBound := h.set(n.hash).lowerBound(int(n.way)); lowerBound < least {
			at, least = i, lowerBound
		}
	}
	if h.floor = least; set.lowerBound(way) <= least {
		return
	}
	n := &h.names[at]
	if n.len != 0 {
		h.set(n.hash).named[n.way] = 0
	}
	n.hash, n.way, n.len = hash, uint8(way), uint8(copy(n.key[:], key))
	set.named[way] = uint8(at) + 1
}

// tick halves the counts when that is due.
func (h *sketch) tick(nowMS int64) {
	if nowMS/hotHalfMS == h.halved || !h.mu.TryLock() {
		return
	}
	defer h.mu.Unlock()
	h.halved = nowMS / hotHalfMS
	if h.samples < hotHalfMin {
		return
	}
	h.samples /= 2
	h.floor /= 2
	for i := range h.sets {
		set := &h.sets[i]
		for way := range hotWays {
			set.counts[way] /= 2
			set.excess[way] /= 2
		}
	}
}

// copyTo copies the sketch, so that a reader blocks sampling for only a few microseconds.
func (h *sketch) copyTo(c *sketch) {
	h.mu.Lock()
	c.samples, c.sets, c.names = h.samples, h.sets, h.names
	h.mu.Unlock()
}

// lowerBound returns the minimum number of times that a key was sampled.
func (h *sketch) lowerBound(hash uint64) uint64 {
	set := h.set(hash)
	if way, found := set.find(uint32(hash)); found {
		return uint64(set.lowerBound(way))
	}
	return 0
}

// HotKeys returns the most requested keys, up to the given number. ok is false if sampling is off. Any goroutine may
// call it.
func (s *Shared) HotKeys(most int) (hot HotKeys, ok bool) {
	var loops []*sketch
	for _, h := range s.hot {
		c := &sketch{}
		h.copyTo(c)
		loops = append(loops, c)
		hot.Samples += c.samples
	}
	seen := map[string]bool{}
	for _, l := range loops {
		for i := range l.names {
			n := &l.names[i]
			key := n.key[:n.len]
			if n.len == 0 || seen[string(key)] {
				continue
			}
			seen[string(key)] = true
			k := HotKey{Key: printable(key)}
			for _, other := range loops {
				k.Samples += other.lowerBound(n.hash)
			}
			hot.Keys = append(hot.Keys, k)
		}
	}
	slices.SortFunc(hot.Keys, func(a, b HotKey) int {
		return cmp.Or(cmp.Compare(b.Samples, a.Samples), cmp.Compare(a.Key, b.Key))
	})
	hot.Keys = hot.Keys[:min(len(hot.Keys), most)]
	return hot, len(loops) > 0
}

// printable escapes a key so that it is readable and safe to print on a terminal.
func printable(key []byte) string {
	const hex = "0123456789abcdef"
	text := make([]byte, 0, len(key))
	for _, c := range key {
		if c < ' ' || c > '~' || c == '\\' {
			text = append(text, '\\', 'x', hex[c>>4], hex[c&15])
		} else {
			text = append(text, c)
		}
	}
	return string(text)
}
