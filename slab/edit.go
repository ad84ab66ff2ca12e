package slab

import "sync/atomic"

// A Patch holds new bytes for a part of a string. A patch that ends beyond the string lengthens it, and zeros fill any
// gap. Where patches overlap, the later one wins.
//
// An edit that lengthens a string, or changes a pinned one, replaces the item. The new item takes over the old one's
// whole runs where it can, so that a series of appends does not copy the value each time.
type Patch struct {
	Offset int
	Bytes  []byte
}

// PatchedLen returns the length that a string has after the patches.
func PatchedLen(length int, patches []Patch) int {
	for _, p := range patches {
		length = max(length, p.Offset+len(p.Bytes))
	}
	return length
}

// EditInPlace is like Overwrite, but applies several patches. It also returns false if they would lengthen the string.
func (l *Locked) EditInPlace(it Item, patches []Patch, change []byte) bool {
	if !it.fits(patches) {
		return false
	}
	l.WillChange()
	it.patch(patches)
	l.Changed(it, change)
	return true
}

// fits reports whether the patches can be applied in place.
func (it Item) fits(patches []Patch) bool {
	return it.isWritable() && PatchedLen(0, patches) <= it.ValueLen()
}

func (it Item) patch(patches []Patch) {
	for _, p := range patches {
		it.overwrite(p.Bytes, p.Offset)
	}
	it.SetEdited(true)
}

// SpecForEdit returns the Spec of the item of n bytes that replaces the string that Find returned. n is at least the
// string's length. The caller reserves that item and calls Edit before it unlocks the shard.
func (l *Locked) SpecForEdit(it Item, n int) Spec {
	l.WillChange() // Edit leaves the old item unreadable
	spec := Spec{ValueLen: n, Flags: it.Flags(), ExpiresAtMS: it.ExpiresAtMS(), Evictable: it.Evictable()}
	if it.Large() && it.isWritable() {
		whole, _ := pieceCount(it.ValueLen())
		spec.inheritedRuns = int32(whole)
	}
	return spec
}

// Edit fills a reserved item with the value of `old`, and applies the patches. `old` is nil, or the argument of
// SpecForEdit; in that case the caller must replace it with the new item.
func (it Item) Edit(old Item, patches []Patch) {
	length := 0
	if !old.IsNil() {
		length = old.ValueLen()
		it.inherit(old)
	}
	it.patchAfter(length, patches)
}

// inherit takes over the runs for which the item has no memory, and copies the rest of the old value.
func (it Item) inherit(old Item) {
	at := 0
	if old.Large() {
		to, from := it.pieces(), old.pieces()
		whole, _ := pieceCount(from.n)
		for i := 0; i < whole && *to.ref(i) == 0; i++ {
			run := from.ref(i)
			atomic.StoreUint64(&it.s.arena.runs[run.run()].owner, uint64(it.ref()))
			*to.ref(i), *run = *run, 0
			at += runSize
		}
	}
	for n := old.ValueLen(); at < n; {
		segment := old.Segment(at)
		it.WriteAt(segment, at)
		at += len(segment)
	}
}

// patchAfter applies patches to an item of which only the first `length` bytes are filled.
func (it Item) patchAfter(length int, patches []Patch) {
	end := it.ValueLen()
	if last := patches[len(patches)-1]; last.Offset+len(last.Bytes) == end {
		end = last.Offset
	}
	for at := length; at < end; {
		gap := it.Segment(at)
		gap = gap[:min(len(gap), end-at)]
		clear(gap)
		at += len(gap)
	}
	it.patch(patches)
}

// PutEdited is like Put, for an item that Edit has filled. The parameter `change` is the same as for Changed.
func (l *Locked) PutEdited(it Item, nowMS int64, change []byte) (ok bool) {
	kind := KindSet
	if change != nil {
		kind = KindChange
	}
	l.sh.change = change
	ok = l.put(it, nowMS, kind) != 0
	l.sh.change = nil
	return ok
}
