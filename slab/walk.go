package slab

import "math/bits"

// Cursor is a position in a walk over a store: a shard and a hash. An index of any size orders its items by the high
// bits of their hashes, so a cursor stays valid across resizes. The zero value is the beginning.
type Cursor struct {
	shard int
	hash  uint64 // the shard's items with lower hashes have been visited

	Whole bool // also visit the store's internal items, for a full copy
	dead  bool // also visit expired and flushed items
}

// Walk calls f with the live items in about the given number of buckets after the cursor, each under its shard lock,
// and reports whether the walk is complete. The store may change between calls, but an item that exists throughout is
// visited once. f must not call the store. If f returns false, Walk stops, and the next call starts with the same item.
// Any goroutine may call it, but it blocks while a script holds a shard; an event loop uses Handle.Walk.
func (s *Store) Walk(c *Cursor, nowMS int64, buckets int, f func(Item) bool) (done bool) {
	return s.walk(nil, c, nowMS, buckets, f)
}

// Walk is like Store.Walk, but waits for locks with Handle.Patience. Only the Handle's own loop may call it.
func (h *Handle) Walk(c *Cursor, nowMS int64, buckets int, f func(Item) bool) (done bool) {
	return h.s.walk(h, c, nowMS, buckets, f)
}

// walk takes the locks through h, unless h is nil.
func (s *Store) walk(h *Handle, c *Cursor, nowMS int64, buckets int, f func(Item) bool) (done bool) {
	for ; buckets > 0 && c.shard < len(s.shards); buckets-- {
		sh := &s.shards[c.shard]
		if h == nil {
			sh.lock()
		} else {
			h.lockShard(&Key{Slot: uint16(c.shard)})
		}
		goOn := sh.walkHome(c, nowMS, f)
		sh.mu.Unlock()
		if !goOn {
			return false
		}
	}
	return c.shard >= len(s.shards)
}

// walkItem is an item with the hash by which the walk sorts it.
type walkItem struct {
	hash uint64
	at   ref
}

// walkMost is the number of items of one home bucket that are sorted at a time.
const walkMost = 32

// walkHome visits the items in the cursor's home bucket, and advances the cursor. It returns false if f stopped the
// walk.
func (sh *shard) walkHome(c *Cursor, nowMS int64, f func(Item) bool) bool {
	x := &sh.index
	if x.items == 0 {
		c.shard, c.hash = c.shard+1, 0
		return true
	}
	t, at := x.tableOf(c.hash)
	end := firstHash(at+1, t.n) - 1
	if t == &x.cur && x.old.n != 0 { // the rest of this home bucket's items may be in the old table
		end = min(end, firstHash(x.moved, x.old.n)-1)
	}
	var found [walkMost]walkItem
	for {
		n := sh.gather(&found, t, at, c.hash, end)
		for _, next := range found[:n] {
			c.hash = next.hash
			it := sh.store.item(next.at)
			if (c.dead || sh.deadKind(it, nowMS) == 0) && (c.Whole || it.DB() != tableDB) && !f(it) {
				return false
			}
			c.hash++
		}
		if n < walkMost {
			break
		}
	}
	if c.hash = end + 1; c.hash == 0 {
		c.shard++
	}
	return true
}

// firstHash returns the lowest hash whose home is bucket i, or 0 if i is n.
func firstHash(i, n uint32) uint64 {
	return (uint64(i)<<homeBits + uint64(n) - 1) / uint64(n) << homeShift
}

// gather collects the items with the lowest hashes in [from, last], in order. It probes from the given bucket.
func (sh *shard) gather(found *[walkMost]walkItem, t *table, at uint32, from, last uint64) (n int) {
	for range t.n {
		b := sh.index.bucket(t, at)
		word := *meta(b)
		for m := word & tagHighs; m != 0; m &= m - 1 {
			v := *slot(b, bits.TrailingZeros64(m)>>3)
			if prefix := v >> homeShift; prefix < from>>homeShift || prefix > last>>homeShift {
				continue
			}
			it := sh.store.item(ref(v & refMask))
			if h := hash(sh.store.seed, it.DB(), it.Key()); h >= from && h <= last {
				n = insertWalkItem(found, n, walkItem{h, it.ref()})
			}
		}
		if word < overOne {
			break
		}
		at = t.next(at)
	}
	return n
}

// insertWalkItem inserts an item into the sorted first n entries, and drops the last entry if the array is full.
func insertWalkItem(found *[walkMost]walkItem, n int, add walkItem) int {
	i := min(n, walkMost-1)
	if i < n && found[i].hash < add.hash {
		return n
	}
	for ; i > 0 && found[i-1].hash > add.hash; i-- {
		found[i] = found[i-1]
	}
	found[i] = add
	return min(n+1, walkMost)
}
