package slab

import (
	"math/bits"

	"github.com/pandabeardb/panda/slab/pages"
)

// scanHomes is how many home buckets Scan reads under one lock.
const scanHomes = 16

// Scan calls f with a database's live items in about the given number of buckets, starting at `cursor`, and returns the
// next cursor. A scan starts and ends with cursor 0. An item that exists throughout the scan is visited once. Unlike
// Walk, Scan cannot stop within a bucket, so it neither hashes nor sorts. The caller holds all shards or none, and f
// must not call the store.
func (h *Handle) Scan(db uint16, cursor uint64, nowMS int64, buckets int, locked bool, f func(Item)) (next uint64) {
	for end := uint64(len(h.s.shards)) << homeBits; cursor < end; {
		if buckets <= 0 {
			return cursor
		}
		sh, homes := &h.s.shards[cursor>>homeBits], 0
		if !locked {
			h.lockShard(&Key{Slot: sh.first})
		}
		next, homes = sh.scan(db, cursor&(1<<homeBits-1), nowMS, uint32(min(buckets, scanHomes)), f)
		if !locked {
			sh.mu.Unlock()
		}
		cursor, buckets = cursor>>homeBits<<homeBits+next, buckets-homes
	}
	return 0
}

// SlotCursors returns the range of Scan cursors of the shard that holds a slot.
func (s *Store) SlotCursors(slot uint16) (from, end uint64) {
	shard := uint64(slot & s.shardMask)
	return shard << homeBits, (shard + 1) << homeBits
}

// scan visits a database's items whose home bits are in [first, end), and returns `end` and the number of buckets read.
func (sh *shard) scan(db uint16, first uint64, nowMS int64, homes uint32, f func(Item)) (end uint64, scanned int) {
	if sh.index.items == 0 || !sh.uncounted && sh.keys.of(db).Keys == 0 {
		return 1 << homeBits, 1
	}
	if m := sh.sparseMapOf(keyClass(db)); m != nil {
		return sh.scanSparse(m, first, nowMS, f), 1
	}
	q := scanQuery{class: keyClass(db), nowMS: nowMS}
	if x := &sh.index; first == 0 && homes >= segBuckets && x.cur.n == segBuckets && x.old.n == 0 {
		sh.scanSmallest(&q, f)
		return 1 << homeBits, segBuckets
	}
	return sh.scanRange(&q, first, 1<<homeBits, homes, f)
}

// scanSmallest is scanRange for a whole index of one segment. Most buckets of such an index may be empty, so it finds the
// used slots without a branch per bucket.
func (sh *shard) scanSmallest(q *scanQuery, f func(Item)) {
	const gatherHighs = 0x0002040810204081 // a factor that moves the high bit of each byte to the top byte
	words := (*[segBuckets / 8][64]uint64)(sh.index.bucket(&sh.index.cur, 0))
	var used [len(words)]uint64 // a bit for each word
	for i := range words {
		m := uint64(0)
		for at := 0; at < 64; at += 8 {
			m = m>>8 | words[i][at]&tagHighs*gatherHighs>>56<<57
		}
		used[i] = m
	}
	for i, m := range used {
		for ; m != 0; m &= m - 1 {
			it := sh.store.item(ref(words[i][bits.TrailingZeros64(m)] & refMask))
			if it.DB() == uint16(q.class) && sh.deadKind(it, q.nowMS) == 0 {
				f(it)
			}
		}
	}
}

// scanQuery selects the items that a scan visits.
type scanQuery struct {
	class keyClass
	nowMS int64
	found bool // the scan has seen a counted key of the class, live or dead
}

// scanRange visits the items whose home bits are in [first, end). The result `end` does not exceed the limit, and is
// chosen so that the range covers at most `homes` buckets.
func (sh *shard) scanRange(q *scanQuery, first, limit uint64, homes uint32, f func(Item)) (end uint64, scanned int) {
	x := &sh.index
	t, at := x.tableOf(first << homeShift)
	homes = min(homes, home((limit-1)<<homeShift, t.n)+1-at)
	end = min(limit, firstHomeBits(at+homes, t.n))
	if t == &x.cur && x.old.n != 0 { // the rest is still in the old table
		end = min(end, firstHomeBits(x.moved, x.old.n))
	}
	var found [scanHomes * bucketSlots]ref
	n := 0
	for i := range t.n {
		b := x.bucket(t, at)
		word := *meta(b)
		for m := word & tagHighs; m != 0; m &= m - 1 {
			if v := *slot(b, bits.TrailingZeros64(m)>>3); v>>homeShift-first < end-first {
				found[n] = ref(v & refMask)
				pages.Prefetch(sh.store.at(found[n]))
				n++
			}
		}
		if i+1 >= homes && word < overOne {
			break
		}
		if at = t.next(at); n+bucketSlots > len(found) {
			sh.showLive(q, found[:n], f)
			n = 0
		}
	}
	sh.showLive(q, found[:n], f)
	return end, int(homes)
}

func (sh *shard) showLive(q *scanQuery, items []ref, f func(Item)) {
	for _, r := range items {
		if it := sh.store.item(r); q.class.has(it) && sh.isCounted(it) {
			if q.found = true; sh.deadKind(it, q.nowMS) == 0 {
				f(it)
			}
		}
	}
}

// firstHomeBits returns the lowest home bits that lead to bucket i of n.
func firstHomeBits(i, n uint32) uint64 { return (uint64(i)<<homeBits + uint64(n) - 1) / uint64(n) }
