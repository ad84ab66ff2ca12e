package slab

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
)

// The eviction queues work well for cache items. Keys that are evicted by a policy are chosen from a sample of the
// index instead, as in Redis. A run's age says nothing about expiry times or last use, and such keys may be scattered
// among keys that must stay.
//
// Eviction picks a key from the lowest-ranked quarter of the sample, and that key's run becomes the victim. All keys
// in the run that rank within that quarter are evicted. The other keys stay in place, and new keys fill the gaps. A
// run is emptied only when the gaps in its size class add up to a whole run. If a sample begins with a cache item, the
// queues are searched instead, so both kinds of items give up memory in proportion to their numbers.

const (
	// A sample grows beyond sampleMin while a few large keys make up most of its bytes.
	sampleMin, sampleMax = 16, 48
	// sampledBytesMax limits the bytes that are evicted from one run, because the run's chunks may be the heads of many
	// large containers.
	sampledBytesMax = 2 * runSize
	// probeBuckets is the number of buckets that are searched for a candidate. If none is found, a sparseMap is used to
	// find keys with an expiry.
	probeBuckets = 8
)

// sample describes the sample that selected a victim.
type sample struct {
	rankMax int64 // the highest rank that is evicted
	bytes   int   // bytes evicted so far
	active  bool
}

// leavesInPlace reports whether a spared item stays where it is, instead of moving to a main run.
func (v *victim) leavesInPlace(it Item) bool { return v.sample.active && !it.Evictable() }

// candidate is an evictable key. It is identified by the run in which its eviction is decided; see decidingRun.
type candidate struct {
	run   uint32
	rank  int64
	bytes int
	cache bool
}

// idleWeights scale a key's idle time under LRU. The key's first use halves the weight, and its second use lowers the
// weight to a third.
var idleWeights = [...]int64{12, 6, 4, 4}

func weightedIdle(v *victim, slot uint64, it Item) int64 {
	return idleWeights[slot&freqMask>>freqShift] * int64(2*idleSeconds(v.now, it.accessed())+1)
}

// Under EndingFirst, LRU decides between keys whose TTLs differ by less than 1/ttlPrecision: each unit of weightedIdle
// shortens the TTL by ttlIdleMS. Without this, keys that are all stored with the same TTL would be evicted by age
// alone.
const ttlPrecision, ttlIdleMS = 16, 1000

// rank returns an item's eviction rank under the policy. The item with the lowest rank is evicted first.
func (s *Store) rank(v *victim, slot uint64, it Item) int64 {
	switch s.evictionOrder() {
	case EndingFirst:
		endMS := it.ExpiresAtMS()
		return endMS - min(max(0, endMS-v.nowMS)/ttlPrecision, weightedIdle(v, slot, it)*ttlIdleMS)
	case SeldomFirst:
		return frequencySeconds(it, slot, v.now)
	case UnusedFirst:
		return -weightedIdle(v, slot, it)
	}
	rank := int64(it.stamp() * 0x9e3779b97f4a7c15 * (v.dice | 1) >> 1)
	if slot&freqMask == 0 { // a key that was never read is somewhat more likely to be evicted
		rank -= rank / 3
	}
	return rank
}

// Rank returns the rank of the item that Find returned, among the items that the policy covers. The item with the
// lowest rank should be evicted first.
func (l *Locked) Rank(it Item, nowMS int64) int64 {
	return l.h.s.rank(&victim{nowMS: nowMS, now: l.h.s.seconds(nowMS), dice: l.h.victim.random.Uint64()}, *l.lookupSlot(), it)
}

// evictSampled evicts one of the worst keys of a sample, and the similarly ranked keys in its run. It reports whether
// it evicted anything.
func (s *Store) evictSampled(v *victim) bool {
	if !s.evicts || !s.covers(true) {
		return false
	}
	v.nowMS, v.dice = s.nowMS.Load(), v.random.Uint64()
	v.now = s.seconds(v.nowMS)
	var room [sampleMax]candidate
	list, bytes, largest := room[:0], 0, 0
	for i := 0; i < sampleMin || i < sampleMax && bytes < sampleMin/2*largest; i++ {
		c, ok := s.pickCandidate(v)
		if !ok || c.cache && i == 0 {
			break
		}
		if !c.cache {
			list, bytes, largest = append(list, c), bytes+c.bytes, max(largest, c.bytes)
		}
	}
	if len(list) == 0 {
		return false
	}
	slices.SortFunc(list, func(a, b candidate) int { return cmp.Compare(a.rank, b.rank) })
	worst := list[:len(list)/4+1]
	if !s.claimRun(v, pickBySize(worst, &v.random).run) {
		return false
	}
	v.sample, v.all, v.only = sample{rankMax: worst[len(worst)-1].rank, active: true}, false, false
	before := s.runsInUse()
	s.reclaimVictim(v)
	v.sample.active = false
	if s.releaseVictim(v) >= before {
		if v.queue == queueFixed || v.sample.bytes > v.gone*int(s.classes.Size[v.class%maxClasses]) {
			s.compactor.skip.Store(0) // memory has become free in runs of other classes
		}
		s.joinGaps(v)
	}
	return v.sample.bytes > 0
}

// joinGaps frees a run of the victim's class, if the other runs of the class have room for its items.
func (s *Store) joinGaps(v *victim) {
	if v.class >= maxClasses {
		return
	}
	class, domain := v.class, v.domain
	if id, _ := s.sparsestRun(&s.domains[domain].classes[class], class); id != 0 && s.claimRun(v, id) {
		if v.class == class && v.domain == domain {
			s.emptyRun(v)
		}
		s.releaseVictim(v)
	}
}

// pickBySize picks a candidate with a probability proportional to the square of its size. One factor of the size
// corrects a bias: runs of small keys appear in more samples than runs of large keys. The other factor favours evicting
// fewer keys for the same memory. The list is sorted, and its first keys have a higher weight. Otherwise a stale key in
// a run of popular keys would rarely be evicted.
func pickBySize(list []candidate, r *random) (picked candidate) {
	total := int64(0)
	for i, c := range list {
		weight := int64(c.bytes)*int64(c.bytes)>>min(2*i, 6) + 1
		if total += weight; int64(r.below(uint64(total))) < weight {
			picked = c
		}
	}
	return picked
}

// claimRun makes a run the victim, unless it has been freed or another loop has claimed it.
func (s *Store) claimRun(v *victim, id uint32) bool {
	a := &s.arena
	a.mu.Lock()
	defer a.mu.Unlock()
	if r := &a.runs[id]; r.claimed || r.queue == queueNone {
		return false
	}
	a.runs[id].claimed = true
	s.selectVictim(v, id)
	return true
}

// pickCandidate finds a random evictable key. If the shard that it draws is busy or has no such key, it tries the other
// shards.
func (s *Store) pickCandidate(v *victim) (c candidate, ok bool) {
	if sh := s.drawShard(v); v.lock(sh) {
		sh.checkWeight()
		c, ok = sh.pickCandidate(v)
		sh.mu.Unlock()
	}
	first := int(v.random.below(uint64(len(s.shards))))
	for i := 0; i < len(s.shards) && !ok && v.busy == nil; i++ {
		if sh := &s.shards[(first+i)&int(s.shardMask)]; v.lock(sh) {
			c, ok = sh.pickCandidate(v)
			sh.mu.Unlock()
		}
	}
	return c, ok
}

func (sh *shard) pickCandidate(v *victim) (c candidate, ok bool) {
	if sh.weight() <= 0 {
		return c, false
	}
	x := &sh.index
	if c, ok = sh.probe(v, &x.cur, probeBuckets); ok {
		return c, true
	}
	if !sh.store.covers(false) {
		if m := sh.sparseMapOf(expiringKeys); m != nil {
			return sh.pickExpiring(v, m)
		}
	}
	if c, ok = sh.probe(v, &x.old, x.old.n); ok {
		return c, true
	}
	return sh.probe(v, &x.cur, x.cur.n)
}

// probe searches the given number of buckets for a candidate, starting at a random bucket.
func (sh *shard) probe(v *victim, t *table, buckets uint32) (candidate, bool) {
	dice := v.random.Uint64()
	at := uint32(dice >> 32 * uint64(t.n) >> 32)
	for range min(buckets, t.n) {
		b := sh.index.bucket(t, at)
		word := *meta(b) & tagHighs
		for n := 0; n < bucketSlots && word != 0; n++ { // start at a random slot, because the first ones hold the oldest keys
			i := (int(uint16(dice)) + n) % bucketSlots
			if word>>(8*i)&0xff == 0 {
				continue
			}
			if it := sh.store.item(refOf(slot(b, i))); !sh.isExempt(it, v.nowMS) && sh.store.isSampled(it) {
				return sh.newCandidate(v, slot(b, i)), true
			}
		}
		at = t.next(at)
	}
	return candidate{}, false
}

// pickExpiring finds the first key with an expiry after a random position. The key may have expired.
func (sh *shard) pickExpiring(v *victim, m *sparseMap) (candidate, bool) {
	const beforeAnyExpiry = 0
	var found Item
	for _, at := range [...]uint64{v.random.below(1 << homeBits), 0} {
		for at < 1<<homeBits && found.IsNil() {
			at = sh.scanSparse(m, at, beforeAnyExpiry, func(it Item) {
				if sh.store.isSampled(it) {
					found = it
				}
			})
		}
	}
	if found.IsNil() {
		return candidate{}, false
	}
	return sh.newCandidate(v, sh.index.locate(hash(sh.store.seed, found.DB(), found.Key()), found.ref())), true
}

func (sh *shard) newCandidate(v *victim, slot *uint64) candidate {
	it := sh.store.item(refOf(slot))
	c := candidate{decidingRun(it), sh.store.rank(v, *slot, it), min(it.Size(), runSize), it.Evictable() || it.OnTier()}
	if sh.reclaimableKind(it, v.nowMS) != 0 {
		c.rank = math.MinInt64
	}
	return c
}

// decidingRun returns the run of an item's first piece or first node. If the item has neither, it returns the item's
// own run.
func decidingRun(it Item) uint32 {
	if it.Large() && !it.OnTier() && it.ValueLen() > 0 {
		return it.pieces().ref(0).run()
	}
	if v := it.wide(); v != nil {
		if root := ref(binary.LittleEndian.Uint64(rootOf(v, 0))); root != 0 {
			return root.run()
		}
	}
	return it.ref().run()
}
