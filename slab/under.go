package slab

import "sync/atomic"

// Under is like Lock, but for a caller that already holds k's shard. Call Settle instead of Unlock.
func (h *Handle) Under(k *Key) Locked {
	return Locked{h: h, sh: &h.s.shards[k.Slot&h.s.shardMask], k: *k}
}

// Settle frees any replaced or removed item, and grows the index if necessary. The shard stays locked.
func (l *Locked) Settle() {
	if l.garbage.p != nil {
		l.h.drop(l.garbage)
		l.garbage = Item{}
	}
	l.slot, l.seen = nil, 0
	if l.sh.index.wantsGrow() {
		l.h.growLocked(l.sh)
	}
}

// growLocked is like grow, but is called while the shard is locked.
func (h *Handle) growLocked(sh *shard) {
	n := sh.index.nextSize()
	segs := make([]uint32, 0, sh.index.growNeeds(n))
	h.spent = 0
	for len(segs) < cap(segs) {
		seg := h.s.takeSegment()
		if seg == 0 && !h.findRun() {
			break
		}
		if seg != 0 {
			segs = append(segs, seg)
		}
	}
	if len(segs) == cap(segs) {
		sh.index.start(n, segs)
		sh.full.Store(false)
		return
	}
	sh.full.Store(sh.index.full())
	sh.index.growLater()
	for _, seg := range segs {
		h.s.freeSegment(seg)
	}
}

// Overwrite writes p at the given offset into the value that Find returned, as one effect. The parameter `change` is
// the same as for Changed. If the value is pinned or in a tier, Overwrite returns false and changes nothing.
func (l *Locked) Overwrite(it Item, off int, p, change []byte) bool {
	if !it.isWritable() {
		return false
	}
	l.WillChange()
	it.overwrite(p, off)
	l.Changed(it, change)
	return true
}

// isWritable reports whether the value is in memory and not pinned. The shard is locked.
func (it Item) isWritable() bool {
	return !it.OnTier() && (!it.Large() || atomic.LoadUint32(it.references()) <= 1)
}

// overwrite changes a part of the value, which invalidates a chosen CAS token.
func (it Item) overwrite(p []byte, off int) {
	it.WriteAt(p, off)
	if it.has(bitCAS) {
		*it.u64(casOffset(it.bits())) = 0
	}
}

// Number encodes the cursor for a client, and CursorOf decodes it. The number is valid only if the last Walk was not
// stopped by its callback. 0 is the beginning.
func (c Cursor) Number() uint64 { return uint64(c.shard)<<homeBits | c.hash>>homeShift }

// CursorOf decodes a Number. An invalid number yields an arbitrary position or the end.
func CursorOf(number uint64) Cursor {
	return Cursor{shard: int(min(number>>homeBits, Slots)), hash: number << homeShift}
}

// WalkLocked is like Walk, but for a caller that holds all shards.
func (h *Handle) WalkLocked(c *Cursor, nowMS int64, buckets int, f func(Item) bool) (done bool) {
	for ; buckets > 0 && c.shard < len(h.s.shards); buckets-- {
		if !h.s.shards[c.shard].walkHome(c, nowMS, f) {
			return false
		}
	}
	return c.shard >= len(h.s.shards)
}

// Fill extends the value of a reserved small item to the end of its chunk.
func (it Item) Fill() {
	class := it.s.arena.runs[it.ref().run()].class
	w := it.u32(8)
	*w = *w&^valueMask | uint32(int(it.s.classes.Size[class])-it.valueOffset())
}

// Resize moves a small object to a chunk with at least n bytes for its value. The object must come from Find or
// Reserve. Use the returned item. Slices of the old item stay valid until the next change. Resize returns false, with
// nothing changed, if there is no memory.
func (l *Locked) Resize(it Item, n int) (Item, bool) {
	offset := it.valueOffset()
	r, err := l.h.allocLocked(l.h.s.classes.For(offset+n), l.h.domainFor(&Spec{Evictable: it.Evictable(), ExpiresAtMS: it.ExpiresAtMS()}))
	if err != nil {
		return it, false
	}
	to := l.h.s.item(r)
	copy(to.bytes(markSize, offset-markSize), it.bytes(markSize, offset-markSize))
	to.Fill()
	copy(to.stored(), it.stored())
	if it.stamp() != 0 {
		l.sh.exchange(&l.h.tally, l.sh.index.locate(l.k.Hash, it.ref()), it, to)
	}
	l.discard(it)
	return to, true
}

// HashOf returns a seeded hash for use inside containers. It differs between stores.
func (h *Handle) HashOf(b []byte) uint64 { return hash(^h.s.seed, 0, b) }
