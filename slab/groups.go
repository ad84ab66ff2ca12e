package slab

import (
	"math/bits"
	"slices"
	"sync"
	"sync/atomic"
)

// Groups defines the size groups into which items are divided for statistics. The protocol supplies it, to reproduce
// memcached's slab classes.
type Groups struct {
	Overhead  int // bytes added to every item's key and value
	FlagsSize int // bytes added if the item's client flags are not 0
	// Bounds is sorted. An item belongs to the first group i (counted from 1) with Bounds[i-1] >= its weight, or else
	// to the last group. Bounds up to groupTableMax must be multiples of 8, except the last. If bounds are equal, as in
	// memcached with a small -f, only the first of those groups is used. Without bounds there is one group.
	Bounds []int
}

const (
	// MaxGroups is the number of slab classes in memcached. A set of groups fits in one word.
	MaxGroups = 63
	// Weights up to groupTableMax are looked up in an 8 KiB table. Larger ones use a binary search, which is cheap
	// compared with handling such a value.
	groupTableMax = 64 << 10
	groupStep     = 3
)

// groups is Groups with a lookup table.
type groups struct {
	overhead, flagsSize int
	bounds              []int
	of                  [groupTableMax>>groupStep + 1]uint8 // the group of each weight, indexed by the rounded-up weight
}

func newGroups(g Groups) (*groups, error) {
	const unit = 1 << groupStep
	if len(g.Bounds) == 0 {
		g.Bounds = []int{groupTableMax}
	}
	last := len(g.Bounds) - 1
	for i, bound := range g.Bounds[:last] {
		if i >= MaxGroups-1 || bound > g.Bounds[i+1] || bound <= groupTableMax && bound%unit != 0 {
			return nil, ErrGroups
		}
	}
	t := &groups{overhead: g.Overhead, flagsSize: g.FlagsSize, bounds: slices.Clone(g.Bounds)}
	group := 0
	for i := range t.of {
		for group < last && i*unit > t.bounds[group] {
			group++
		}
		t.of[i] = uint8(group)
	}
	return t, nil
}

// find returns the zero-based group of a weight.
func (t *groups) find(weight int) int {
	if at := uint(weight+1<<groupStep-1) >> groupStep; at < uint(len(t.of)) {
		return int(t.of[at])
	}
	group, _ := slices.BinarySearch(t.bounds, weight)
	return min(group, len(t.bounds)-1)
}

func (t *groups) weight(keyLen, valueLen int, flags uint32) int {
	n := t.overhead + keyLen + valueLen
	if flags != 0 {
		n += t.flagsSize
	}
	return n
}

// Weight returns the item's size in bytes as Groups defines it.
func (it Item) Weight() int {
	n := tierWeighs
	if !it.has(bitTier) {
		n = it.ValueLen()
	}
	return it.s.groups.weight(it.keyLen(), n, it.Flags())
}

// Group returns the item's group, counted from 1.
func (it Item) Group() int { return it.group() + 1 }

// Heat classifies an item by age and use. It serves only statistics; eviction does not depend on it. The sweep updates
// an item's Heat, so in a large store a new item may stay hot for a minute or two.
type Heat uint8

const (
	Hot   Heat = iota // stored recently
	Warm              // read more than once
	Cold              // neither hot nor warm
	Fixed             // not evictable
)

// The type `counting` identifies a per-group counter.
type counting uint8

// The first four counters are the numbers of items of each Heat.
const (
	countWeight counting = iota + 4
	countSets
	countEvicted // this and the following counters change rarely; see tally
	countEvictedNonzero
	countEvictedUnfetched
	countEvictedActive
	countOutOfMemory
	countReclaimed
	countExpiredUnfetched
	countCrawlerReclaimed
	countCrawlerChecked
	countMovesToCold
	countMovesToWarm
	countMovesWithinWarm

	countings
	totalsFrom = countSets    // ResetStats clears the counters from here on
	seldomFrom = countEvicted // tally.seldom tracks the counters from here on
)

// The type `counts` holds the counters of one group.
type counts [countings]int64

// tally holds per-group counters. One goroutine at a time updates the field `pending` without atomic instructions, and
// the method `publish` makes the updates visible. One loop may store an item and another remove it, so a single tally
// can be negative. Only the sum over all tallies is meaningful.
type tally struct {
	pending [MaxGroups]counts
	dirty   uint64 // a bit for each group with pending updates
	seldom  uint64 // a bit for each group with pending updates to counters at or after seldomFrom
	source  uint16 // the Effect.Source of this tally's owner

	_      [64]byte
	mu     sync.Mutex // guards the rest
	totals [MaxGroups]counts
	used   uint64                   // a bit for each group that has ever been counted
	oldest [MaxGroups][Fixed]uint32 // idle seconds, as of the last complete sweep
	_      [64]byte
}

// count increments a counter of a zero-based group.
func (t *tally) count(group int, what counting) {
	t.pending[group][what]++
	t.dirty |= 1 << group
	if what >= seldomFrom {
		t.seldom |= 1 << group
	}
}

// The method `add` counts an item that has entered the index.
func (t *tally) add(it Item) {
	group := it.group()
	c := &t.pending[group]
	c[it.Heat()]++
	c[countWeight] += int64(it.Weight())
	t.dirty |= 1 << group
}

// The method `take` counts an item that has left the index.
func (t *tally) take(it Item) {
	group := it.group()
	c := &t.pending[group]
	c[it.Heat()]--
	c[countWeight] -= int64(it.Weight())
	t.dirty |= 1 << group
}

// reclaim counts a dead item that was found.
func (t *tally) reclaim(it Item, what counting) {
	group := it.group()
	t.count(group, what)
	if !it.Fetched() {
		t.count(group, countExpiredUnfetched)
	}
}

// evict counts an evicted item and records its idle time.
func (t *tally) evict(it Item, active bool, nowMS int64) {
	group := it.group()
	t.count(group, countEvicted)
	if it.ExpiresAtMS() != 0 {
		t.count(group, countEvictedNonzero)
	}
	switch {
	case !it.Fetched():
		t.count(group, countEvictedUnfetched)
	case active:
		t.count(group, countEvictedActive)
	}
	if last, idle := &it.s.evictedIdle[group], idleSeconds(it.s.seconds(nowMS), it.accessed()); last.Load() != idle {
		last.Store(idle)
	}
}

// The method `spare` counts an item that eviction kept because the item had been read.
func (t *tally) spare(it Item) {
	group := it.group()
	if it.Heat() == Warm {
		t.count(group, countMovesWithinWarm)
		return
	}
	t.count(group, countMovesToWarm)
	t.reheat(it, Warm)
}

// reheat changes an item's Heat.
func (t *tally) reheat(it Item, to Heat) {
	group := it.group()
	t.pending[group][it.Heat()]--
	t.pending[group][to]++
	t.dirty |= 1 << group
	it.setHeat(to)
}

// publish makes the pending updates visible. It runs after every loop iteration that stored something, so it touches
// only the groups that changed.
func (t *tally) publish() {
	if t.dirty == 0 {
		return
	}
	t.mu.Lock()
	t.used |= t.dirty
	for ; t.dirty != 0; t.dirty &= t.dirty - 1 {
		group := bits.TrailingZeros64(t.dirty)
		pending, totals := &t.pending[group], &t.totals[group]
		for i := range seldomFrom {
			totals[i] += pending[i]
			pending[i] = 0
		}
		if t.seldom>>group&1 != 0 {
			for i := seldomFrom; i < countings; i++ {
				totals[i] += pending[i]
				pending[i] = 0
			}
		}
	}
	t.seldom = 0
	t.mu.Unlock()
}

// PublishStats makes this Handle's counts visible to GroupStats. Tick does so too.
func (h *Handle) PublishStats() { h.tally.publish() }

// GroupStats holds the statistics of one group.
type GroupStats struct {
	Used bool // the group has been used

	Hot, Warm, Cold, Fixed               int64 // items in the index, including dead ones not yet reclaimed
	Weight                               int64 // total weight of those items; see Groups
	OldestHotS, OldestWarmS, OldestColdS int64 // longest idle time in seconds, as of the last complete sweep

	Sets                                                     int64 // items put into the index
	Evicted, EvictedNonzero, EvictedUnfetched, EvictedActive int64 // evicted items: in total, with an expiry, never read, and recently read
	EvictedIdleS                                             int64 // idle seconds of the last evicted item
	OutOfMemory                                              int64 // reservations refused
	Reclaimed                                                int64 // dead items (expired or flushed) found by requests, by eviction, and by the ticks' sweep
	CrawlerReclaimed, CrawlerChecked                         int64 // dead items that Crawl found, and items that it examined
	ExpiredUnfetched                                         int64 // items in Reclaimed and CrawlerReclaimed that were never read
	MovesToCold, MovesToWarm                                 int64
	MovesWithinWarm                                          int64 // warm items that eviction kept because they were read again
}

// Items returns the number of items in the group.
func (g *GroupStats) Items() int64 { return g.Hot + g.Warm + g.Cold + g.Fixed }

// GroupStats sums the counters of all handles into dst, which it grows as needed. Group i is at index i-1.
func (s *Store) GroupStats(dst []GroupStats) []GroupStats {
	n := len(s.groups.bounds)
	dst = slices.Grow(dst[:0], n)[:n]
	var sums [MaxGroups]counts
	var oldest [MaxGroups][Fixed]uint32
	used := uint64(0)
	s.eachTally(func(t *tally) {
		used |= t.used
		for i := range n {
			for j, v := range t.totals[i] {
				sums[i][j] += v
			}
			for j, v := range t.oldest[i] {
				oldest[i][j] = max(oldest[i][j], v)
			}
		}
	})
	for i := range dst {
		dst[i] = sums[i].stats()
		g := &dst[i]
		g.Used = used>>i&1 != 0
		g.EvictedIdleS = int64(s.evictedIdle[i].Load())
		g.OldestHotS, g.OldestWarmS, g.OldestColdS = int64(oldest[i][Hot]), int64(oldest[i][Warm]), int64(oldest[i][Cold])
	}
	return dst
}

// stats converts summed counters to GroupStats. It clamps gauges at 0, because one loop may publish the removal of an
// item before another has published its insertion.
func (c *counts) stats() GroupStats {
	return GroupStats{
		Hot: max(0, c[Hot]), Warm: max(0, c[Warm]), Cold: max(0, c[Cold]), Fixed: max(0, c[Fixed]),
		Weight:           max(0, c[countWeight]),
		Sets:             c[countSets],
		Evicted:          c[countEvicted],
		EvictedNonzero:   c[countEvictedNonzero],
		EvictedUnfetched: c[countEvictedUnfetched],
		EvictedActive:    c[countEvictedActive],
		OutOfMemory:      c[countOutOfMemory],
		Reclaimed:        c[countReclaimed],
		CrawlerReclaimed: c[countCrawlerReclaimed],
		CrawlerChecked:   c[countCrawlerChecked],
		ExpiredUnfetched: c[countExpiredUnfetched],
		MovesToCold:      c[countMovesToCold],
		MovesToWarm:      c[countMovesToWarm],
		MovesWithinWarm:  c[countMovesWithinWarm],
	}
}

// eachTally calls f with every tally, under that tally's lock.
func (s *Store) eachTally(f func(*tally)) {
	visit := func(t *tally) {
		t.mu.Lock()
		f(t)
		t.mu.Unlock()
	}
	for i := range s.handles {
		visit(&s.handles[i].tally)
		visit(&s.handles[i].evictTally)
	}
	visit(&s.evictTally)
	visit(&s.restoredTally)
}

// resetGroups clears the cumulative counters and keeps the gauges.
func (s *Store) resetGroups() {
	s.eachTally(func(t *tally) {
		for i := range t.totals {
			clear(t.totals[i][totalsFrom:])
		}
	})
	for i := range s.evictedIdle {
		s.evictedIdle[i].Store(0)
	}
}

// evictedIdles holds, for each group, the idle seconds of the last evicted item.
type evictedIdles [MaxGroups]atomic.Uint32
