package slab

// During recovery the latency of an individual change does not matter, and the final number of items can be estimated.
// An index that must grow therefore goes straight to its expected size, up to twice its current size. It migrates all
// items at once in memory order. Each item moves about once instead of nine times, which saves a third of recovery's
// CPU time.

// Expect announces how many items the store will hold after recovery. It may be called again with a better estimate.
// The estimate applies until Fit is called. Empty indexes are sized at once, using at most 1/expectShare of memory.
// A non-empty index grows to at most twice its size in one step, because the log may set the same keys repeatedly. The
// estimate is capped at the number of items that fit in memory.
func (s *Store) Expect(items int64) {
	st := s.Stats()
	each := int64(expectBytes)
	if st.Items > 0 {
		each = max(each, st.UsedBytes/st.Items)
	}
	items = max(min(items, st.Items+max(st.LimitBytes-st.UsedBytes, 0)/each), 0)
	n := bucketsFor(items / int64(len(s.shards)))
	atOnce := min(n, uint32(st.LimitBytes/expectShare/int64(len(s.shards))>>segShift)*segBuckets)
	for i := range s.shards {
		sh := &s.shards[i]
		sh.lock()
		sh.index.expected = n
		empty := sh.index.items == 0 && sh.index.old.n == 0 && sh.index.cur.n < atOnce
		sh.mu.Unlock()
		if empty {
			s.resize(sh, atOnce)
		}
	}
}

const (
	// expectBytes is the minimum size of an item, including its share of the index.
	expectBytes = 64
	// A shard may exceed its share of the items by 1/expectMargin. With ten thousand items, that is three standard
	// deviations.
	expectMargin = 32
	// expectShare limits the memory that Expect gives to empty indexes. Recovery raises the memory limit by a sixteenth,
	// which is more than 1/expectShare plus the runs held back for growth. So all items that were in memory before the
	// restart still fit, even if the estimate is wrong.
	expectShare = 20
)

// bucketsFor returns the number of buckets for an index with the given number of items, rounded up to whole segments.
func bucketsFor(items int64) uint32 {
	slots := (items + items/expectMargin) * loadDen / loadNum
	return uint32(slots/(bucketSlots*segBuckets)+1) * segBuckets
}

// Fit does not shrink an index that is oversized by less than 1/fitMargin.
const fitMargin = 8

// Fit ends the effect of Expect. It shrinks oversized indexes, and packs all segments into as few runs as possible.
func (s *Store) Fit() {
	for i := range s.shards {
		sh := &s.shards[i]
		sh.lock()
		x := &sh.index
		x.expected = 0
		n := bucketsFor(int64(x.items))
		large := x.old.n == 0 && x.cur.n > n+n/fitMargin
		sh.mu.Unlock()
		if large {
			s.resize(sh, n)
		}
	}
	for i := range s.shards {
		sh := &s.shards[i]
		sh.lock()
		s.gather(sh)
		sh.mu.Unlock()
	}
}

// growAtOnce is like grow, but for a store that is being restored.
func (h *Handle) growAtOnce(sh *shard) {
	sh.lock()
	x := &sh.index
	n := uint32(0)
	if x.expected != 0 && x.old.n == 0 && x.items >= x.grow {
		n = max(x.nextSize(), min(x.expected, 2*x.cur.n))
	}
	sh.mu.Unlock()
	if n == 0 || !h.s.resize(sh, n) {
		h.grow(sh)
	}
}

// resize rebuilds a shard's index with n buckets in one step, and reports whether there was enough free memory. The
// caller holds no shard.
func (s *Store) resize(sh *shard, n uint32) bool {
	segs := make([]uint32, n/segBuckets)
	for i := range segs {
		if segs[i] = s.takeSegment(); segs[i] == 0 {
			s.freeSegments(segs[:i])
			return false
		}
		s.clearSegment(segs[i])
	}
	sh.lock()
	x := &sh.index
	ok := x.old.n == 0 && x.items <= int(n)*bucketSlots*loadNum/loadDen
	if ok {
		segs = x.rebuild(n, segs)
		sh.full.Store(false)
	}
	sh.mu.Unlock()
	s.freeSegments(segs)
	return ok
}

func (s *Store) freeSegments(segs []uint32) {
	for _, seg := range segs {
		if seg != s.zeroSeg {
			s.freeSegment(seg)
		}
	}
}

// rebuild moves all items into a table of n buckets, stored in segs. It returns the old and the spare segments. No
// resize may be in progress.
func (x *index) rebuild(n uint32, segs []uint32) []uint32 {
	old := x.cur
	x.cur = table{segs, n}
	for at := range old.n {
		b := x.bucket(&old, at)
		word := *meta(b)
		for i := range bucketSlots {
			tag := word >> (8 * i) & 0xff
			if tag == 0 {
				continue
			}
			v := *slot(b, i)
			if !x.put(&x.cur, home(v, n), tag, v) {
				panic("BUG: slab: no room in the new table while resizing an index")
			}
		}
	}
	x.starved = false
	x.setGrow()
	x.hint.Store(&table{segs, n})
	free := append(x.spare, old.segs...)
	x.spare = nil
	return free
}
