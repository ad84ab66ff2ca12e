package slab

import (
	"math/bits"
	"slices"
	"sync/atomic"
	"unsafe"
)

// A bucket is one cache line: a word with seven tags and an overflow count, then seven slots. The overflow count is the
// number of items whose probe passed this bucket, so a lookup ends at the first bucket whose count is zero.
//
//	byte 0..6   tag of slot 0..6, 0 when it is empty
//	byte 7      overflow count; stays at 255 once it gets there
//	word 1..7   hash:22 | frequency:2 | reference:40
const (
	bucketShift = 6
	bucketSlots = 7
	segBuckets  = segSize >> bucketShift

	homeBits  = 22 // hash bits stored in a slot; they select the home bucket
	refBits   = 40
	refMask   = 1<<refBits - 1
	freqShift = refBits
	freqOne   = 1 << freqShift
	freqMask  = 3 << freqShift
	homeShift = 64 - homeBits

	tagLows  = 0x0001010101010101
	tagHighs = 0x0080808080808080
	overOne  = 1 << 56
	overMax  = 0xff << 56

	// When 44/50 of its slots are used, an index grows by an eighth on average. Shards fill at the same rate and must
	// not all grow at once, so each grows by its own fraction, from 1/growLeast to 1/(growLeast+growSpread-1). A slot then
	// costs 11 bytes on average. Over all resizes, an item moves about nine times. Each resize moves the items in memory
	// order.
	loadNum, loadDen      = 44, 50
	growLeast, growSpread = 6, 6
	// A dense index saves memory: it fills up to denseNum/loadDen, and grows by half its usual fraction. However, removals
	// leave the remaining items far from their home buckets, which makes searches in a dense index long. An index is
	// therefore dense only until 1/churnShare of its items have been removed. In a dense index, a slot costs 10.3 bytes.
	denseNum, churnShare = 46, 16
	// An index accepts no more items at a load of fullNum/loadDen. A non-evicting store starts to refuse them slightly
	// earlier.
	fullNum = 49
)

// tagOf returns the tag of a hash: 7 bits that are not among the home bits, plus a set bit so that the tag is never 0.
func tagOf(hash uint64) uint64 { return hash>>32&0xff | 0x80 }

// matchTag returns a word with bit 7 of byte i set where tag i may equal `tag`. The byte above a match can be a false
// positive, so the caller also compares the slot.
func matchTag(meta, tag uint64) uint64 {
	x := meta ^ tag*tagLows
	return (x - tagLows) & ^x & tagHighs
}

// table is one generation of an index: n buckets, stored in segments. Items are ordered by the home bits of their
// hashes, so a larger table has the same order and growing takes one pass over the buckets.
type table struct {
	segs []uint32 // each segment's arena offset >> segShift; zeroSeg until it gets an item
	n    uint32
}

// index is a shard's hash table.
type index struct {
	store *Store
	cur   table
	old   table    // during a resize, the items not yet moved
	moved uint32   // the home buckets of index.old below this number have been migrated to index.cur
	spare []uint32 // segments reserved for cur, assigned on first use
	items int
	// The field `changes` grows by two whenever an item is added or removed, because that may move other items.
	changes uint32
	grow    int    // item count at which the index should grow
	removed int    // items removed since the table was created
	phase   uint32 // selects the growth fraction
	// starved is set when a segment was needed and index.spare was empty.
	starved bool
	// expected is the number of buckets that the data being restored will need, or 0 if unknown.
	expected uint32

	hint atomic.Pointer[table] // a copy of cur for lock-free readers
}

type bucket = unsafe.Pointer

func meta(b bucket) *uint64        { return (*uint64)(b) }
func slot(b bucket, i int) *uint64 { return (*uint64)(unsafe.Add(b, 8+8*i)) }

func home(hash uint64, n uint32) uint32 {
	return uint32(hash >> homeShift * uint64(n) >> homeBits)
}

func (x *index) bucket(t *table, i uint32) bucket {
	return unsafe.Add(x.store.base, uintptr(t.segs[i/segBuckets])<<segShift+uintptr(i%segBuckets)<<bucketShift)
}

func (t *table) next(i uint32) uint32 {
	if i++; i == t.n {
		return 0
	}
	return i
}

// tableOf returns the table and the home bucket for a hash.
func (x *index) tableOf(hash uint64) (*table, uint32) {
	if x.old.n != 0 {
		if at := home(hash, x.old.n); at >= x.moved {
			return &x.old, at
		}
	}
	return &x.cur, home(hash, x.cur.n)
}

// find returns the slot of k's item, or nil.
func (x *index) find(k *Key) *uint64 {
	t, at := x.tableOf(k.Hash)
	tag, want := tagOf(k.Hash), k.Hash>>homeShift
	for range t.n {
		b := x.bucket(t, at)
		word := *meta(b)
		for m := matchTag(word, tag); m != 0; m &= m - 1 {
			p := slot(b, bits.TrailingZeros64(m)>>3)
			v := *p
			if v>>homeShift == want && v != 0 && x.store.item(ref(v&refMask)).matches(k) {
				return p
			}
		}
		if word < overOne {
			return nil
		}
		at = t.next(at)
	}
	return nil
}

// locate returns the slot of the item at r, or nil.
func (x *index) locate(hash uint64, r ref) *uint64 {
	t, at := x.tableOf(hash)
	tag := tagOf(hash)
	for range t.n {
		b := x.bucket(t, at)
		word := *meta(b)
		for m := matchTag(word, tag); m != 0; m &= m - 1 {
			p := slot(b, bits.TrailingZeros64(m)>>3)
			if ref(*p&refMask) == r {
				return p
			}
		}
		if word < overOne {
			return nil
		}
		at = t.next(at)
	}
	return nil
}

// insert adds a new entry v, which holds a reference and a frequency. It fails only if the index is full or lacks a
// segment.
func (x *index) insert(hash, v uint64) bool {
	if x.items >= int(x.cur.n)*bucketSlots*fullNum/loadDen {
		return false
	}
	t, at := x.tableOf(hash)
	if !x.put(t, at, tagOf(hash), hash>>homeShift<<homeShift|v) {
		return false
	}
	x.items++
	x.changes += 2
	if x.old.n != 0 {
		x.move(moveStep)
	}
	return true
}

// put writes v into the first free slot of the probe sequence that starts at the given bucket.
func (x *index) put(t *table, at uint32, tag, v uint64) bool {
	from, steps := at, uint32(0)
	for ; steps < t.n && x.back(t, at); steps++ {
		b := x.bucket(t, at)
		if free := ^*meta(b) & tagHighs; free != 0 {
			i := bits.TrailingZeros64(free) >> 3
			*meta(b) |= tag << (8 * i)
			*slot(b, i) = v
			return true
		}
		x.over(b, 1)
		at = t.next(at)
	}
	for ; steps > 0; steps-- { // undo the overflow counts
		x.over(x.bucket(t, from), -1)
		from = t.next(from)
	}
	return false
}

// The method `over` adjusts a bucket's overflow count.
func (x *index) over(b bucket, by int) {
	word := *meta(b)
	if word >= overMax {
		return
	}
	*meta(b) = word + uint64(by)*overOne
}

// The method `back` ensures that bucket i is backed by a segment.
func (x *index) back(t *table, i uint32) bool {
	s := &t.segs[i/segBuckets]
	if *s != x.store.zeroSeg {
		return true
	}
	last := len(x.spare) - 1
	if last < 0 {
		x.starved = true
		return false
	}
	seg := x.spare[last]
	x.spare = x.spare[:last]
	x.store.clearSegment(seg)
	atomic.StoreUint32(s, seg)
	return true
}

// remove empties the slot p of an item with this hash.
func (x *index) remove(hash uint64, p *uint64) {
	t, at := x.tableOf(hash)
	x.take(t, at, p)
	x.items--
	x.changes += 2
	if x.removed++; x.removed == x.churnLimit() {
		x.grow = min(x.grow, int(x.cur.n)*bucketSlots*loadNum/loadDen)
	}
}

// churnLimit returns the number of removals after which the index must not be dense.
func (x *index) churnLimit() int { return int(x.cur.n) * bucketSlots / churnShare }

// The method `take` empties slot p, which is in the probe sequence that starts at the given bucket.
func (x *index) take(t *table, at uint32, p *uint64) {
	for range t.n {
		b := x.bucket(t, at)
		if in := uintptr(unsafe.Pointer(p)) - uintptr(b); in < 1<<bucketShift {
			i := in/8 - 1
			*p = 0
			*meta(b) &^= 0xff << (8 * i)
			return
		}
		x.over(b, -1)
		at = t.next(at)
	}
	panic("BUG: slab: slot is not in its hash's probe sequence")
}

// moveStep is the number of old home buckets that each insert migrates, in about a microsecond. A migration therefore
// finishes within the first tenth of the inserts that lead up to the next resize.
const moveStep = 16

// move migrates the items of the next home buckets from the old table.
func (x *index) move(homes int) {
	for ; homes > 0 && x.old.n != 0; homes-- {
		if !x.moveHome(x.moved) {
			return
		}
		x.moved++
		if x.moved%segBuckets == 0 {
			x.releaseEmpty(x.moved/segBuckets - 1)
		}
		if x.moved == x.old.n {
			for i := range x.old.segs {
				x.release(uint32(i))
			}
			x.old, x.moved = table{}, 0
			x.trim()
		}
	}
}

// releaseEmpty releases segment i of the old table if it is empty. The segment may still hold items, because probes
// wrap around from the last bucket to the first ones.
func (x *index) releaseEmpty(i uint32) {
	for at := i * segBuckets; at < (i+1)*segBuckets; at++ {
		if *meta(x.bucket(&x.old, at)) != 0 {
			return
		}
	}
	x.release(i)
}

// release makes segment i of the old table available to the new table.
func (x *index) release(i uint32) {
	if s := x.old.segs[i]; s != x.store.zeroSeg {
		atomic.StoreUint32(&x.old.segs[i], x.store.zeroSeg)
		x.spare = append(x.spare, s)
	}
}

// trim frees the spare segments that the new table will not need.
func (x *index) trim() {
	need := 0
	for _, seg := range x.cur.segs {
		if seg == x.store.zeroSeg {
			need++
		}
	}
	for len(x.spare) > need {
		last := len(x.spare) - 1
		x.store.freeSegment(x.spare[last])
		x.spare = x.spare[:last]
	}
}

// moveHome migrates the items of one home bucket of the old table. If the new table lacks memory, moveHome moves none
// of them, because a lookup searches only one table.
func (x *index) moveHome(from uint32) bool {
	n, first, last := x.atHome(from)
	if n == 0 {
		return true
	}
	if !x.back(&x.cur, first) || !x.room(last, n) {
		return false
	}
	at := from
	for {
		b := x.bucket(&x.old, at)
		word := *meta(b)
		for m := word & tagHighs; m != 0; m &= m - 1 {
			i := bits.TrailingZeros64(m) >> 3
			p := slot(b, i)
			v := *p
			if home(v, x.old.n) != from {
				continue
			}
			if !x.put(&x.cur, home(v, x.cur.n), word>>(8*i)&0xff, v) {
				panic("BUG: slab: no room in the new table while resizing an index")
			}
			x.take(&x.old, from, p)
			if n--; n == 0 {
				return true
			}
		}
		at = x.old.next(at)
	}
}

// atHome counts the items of one home bucket of the old table, and returns the lowest and highest of their home buckets
// in the new table.
func (x *index) atHome(from uint32) (n int, first, last uint32) {
	at := from
	first = x.cur.n
	for range x.old.n {
		b := x.bucket(&x.old, at)
		word := *meta(b)
		for m := word & tagHighs; m != 0; m &= m - 1 {
			v := *slot(b, bits.TrailingZeros64(m)>>3)
			if home(v, x.old.n) == from {
				to := home(v, x.cur.n)
				first, last = min(first, to), max(last, to)
				n++
			}
		}
		if word < overOne {
			break
		}
		at = x.old.next(at)
	}
	return n, first, last
}

// room ensures that the new table has n free slots in the probe sequence that starts at the given bucket.
func (x *index) room(at uint32, n int) bool {
	for range x.cur.n {
		if !x.back(&x.cur, at) {
			return false
		}
		if n -= bits.OnesCount64(^*meta(x.bucket(&x.cur, at)) & tagHighs); n <= 0 {
			return true
		}
		at = x.cur.next(at)
	}
	return false
}

// wantsGrow reports whether the index is overloaded, or needs more memory to continue a resize.
func (x *index) wantsGrow() bool { return x.items >= x.grow && x.old.n == 0 || x.starved }

// An index shrinks when its load falls below thinNum/loadDen. It shrinks to a load of thinTo/loadDen, but by at most
// half, because items inserted during the migration must fit.
const thinNum, thinTo = 22, 38

// wantsShrink reports whether the index is much larger than its items need.
func (x *index) wantsShrink() bool {
	return x.old.n == 0 && x.cur.n > 2*segBuckets && x.items < int(x.cur.n)*bucketSlots*thinNum/loadDen
}

// nextSize returns the number of buckets of the next table, rounded up to whole segments.
func (x *index) nextSize() uint32 {
	if x.wantsShrink() {
		n := max(x.cur.n/2, uint32(x.items*loadDen/(bucketSlots*thinTo)))
		return (n + segBuckets - 1) / segBuckets * segBuckets
	}
	by := growLeast + (x.phase+x.cur.n/segBuckets)%growSpread
	if x.removed < x.churnLimit() {
		by *= 2
	}
	return (x.cur.n + max(x.cur.n/by, 1) + segBuckets - 1) / segBuckets * segBuckets
}

// growSlack is the number of extra segments that a resize may need. They come on top of the difference in table size
// and the segments reused from the old table. The extra segments cover the segment being migrated, the old table's
// first segment (where probes wrap around), the new table's last segment, and one more. If even more are needed,
// index.starved is set.
const growSlack = 4

// growNeeds returns the number of segments needed to start a resize to n buckets, or to continue the current one.
func (x *index) growNeeds(n uint32) int {
	if x.old.n != 0 {
		return growSlack
	}
	return min(max(int(n)-int(x.cur.n), 0)/segBuckets+growSlack, int(n/segBuckets))
}

// start begins a resize to n buckets with the given segments, or adds the segments to the resize in progress.
func (x *index) start(n uint32, segs []uint32) {
	x.starved = false
	x.spare = append(x.spare, segs...)
	if x.old.n != 0 {
		return
	}
	x.old, x.moved = x.cur, 0
	x.cur = x.store.newTable(n)
	x.setGrow()
	x.hint.Store(&table{x.cur.segs, n})
}

func (x *index) setGrow() {
	x.grow, x.removed = int(x.cur.n)*bucketSlots*denseNum/loadDen, 0
}

// growLater postpones growth, because there was no memory or another loop has already grown the index.
func (x *index) growLater() { x.grow, x.starved = max(x.grow, x.items+x.items/32+1), false }

// shrink frees the segments that an empty index does not need.
func (x *index) shrink() {
	if x.items != 0 || x.old.n != 0 || x.cur.n == segBuckets {
		return
	}
	segs := slices.DeleteFunc(append(x.spare, x.cur.segs...), func(seg uint32) bool { return seg == x.store.zeroSeg })
	x.spare = segs[:min(1, len(segs))] // keep one, because another loop could take it if it were freed
	for _, seg := range segs[len(x.spare):] {
		x.store.freeSegment(seg)
	}
	for i, seg := range x.spare {
		if lower := x.store.lowerSegment(seg); lower != 0 {
			x.spare[i] = lower
			x.store.freeSegment(seg)
		}
	}
	x.cur = x.store.newTable(segBuckets)
	x.setGrow()
	x.hint.Store(&table{x.cur.segs, segBuckets})
}

func (s *Store) newTable(n uint32) table {
	t := table{make([]uint32, n/segBuckets), n}
	for i := range t.segs {
		t.segs[i] = s.zeroSeg
	}
	return t
}

// The method `full` reports whether the index is nearly full. A non-evicting store then refuses new items.
func (x *index) full() bool {
	return x.items >= int(x.cur.n)*bucketSlots*(fullNum-1)/loadDen
}
