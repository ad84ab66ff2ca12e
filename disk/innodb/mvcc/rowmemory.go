package mvcc

import (
	"reflect"
	"slices"
	"sync"
)

// A change takes its memory from a spare VersionChain. The purge reuses a chain that only this one change has known. Once a
// search has found a chain, readers and locks may keep its keys and values for any time, so the garbage collector frees it.

// rowMemory holds the versions, keys and values of a chain.
type rowMemory struct {
	versions arena[Version]
	entries  arena[indexEntry]
	lists    arena[*indexEntry]
	fields   arena[[]byte]
	bytes    arena[byte]
}

// An arena is a bump allocator that falls back to the heap. It adapts its size when it is reused.
type arena[T any] struct {
	items  []T
	wanted int
}

// arenaBytesMax is the largest size of an arena.
const arenaBytesMax = 4 << 10

// take returns n zero items. The result is never nil.
func (a *arena[T]) take(n int) []T {
	at := len(a.items)
	if a.wanted += n; n == 0 || at+n > cap(a.items) {
		return make([]T, n)
	}
	a.items = a.items[:at+n]
	return a.items[at : at+n : at+n]
}

func (a *arena[T]) reset() {
	if clear(a.items); a.wanted > cap(a.items) && a.sizeOf(a.wanted) <= arenaBytesMax {
		a.items = make([]T, a.wanted)
	}
	a.items, a.wanted = a.items[:0], 0
}

func (a *arena[T]) sizeOf(n int) int { return n * int(reflect.TypeFor[T]().Size()) }
func (a *arena[T]) unused() int      { return a.sizeOf(cap(a.items) - len(a.items)) }

// unusedBytes returns the memory that the chain holds beyond its needs.
func (m *rowMemory) unusedBytes() int64 {
	return int64(m.versions.unused() + m.entries.unused() + m.lists.unused() + m.fields.unused() + m.bytes.unused())
}

var spareChains = sync.Pool{New: func() any { return new(VersionChain) }}

// SpareChain returns the memory for one change of a row, for TableVersions.Track. That memory stays valid at least until
// the commit or RecycleSpilled. It needs no latch.
func SpareChain() *VersionChain {
	r := spareChains.Get().(*VersionChain)
	m := r.memory
	m.versions.reset()
	m.entries.reset()
	m.lists.reset()
	m.fields.reset()
	m.bytes.reset()
	*r = VersionChain{memory: m}
	return r
}

// Fields returns room for n values.
func (r *VersionChain) Fields(n int) [][]byte { return r.memory.fields.take(n) }

// Bytes returns room for n bytes.
func (r *VersionChain) Bytes(n int) []byte { return r.memory.bytes.take(n) }

// Clone returns a deep copy of a row's values.
func (r *VersionChain) Clone(values [][]byte) [][]byte {
	total := 0
	for _, v := range values {
		total += len(v)
	}
	clone, _ := CloneInto(r.Fields(len(values)), r.Bytes(total), values)
	return clone
}

// share keeps the chain's memory from being reused. The Guard holds a partition with one of its entries.
func (r *VersionChain) share() *VersionChain {
	if !r.shared.Load() {
		r.shared.Store(true)
	}
	return r
}

// isReusable reports whether the purge has dropped the chain, and only its own change has known it. A spare must not keep
// long values alive.
func (r *VersionChain) isReusable() bool {
	return r.newest == nil && !r.shared.Load() && r.memory.bytes.wanted <= arenaBytesMax
}

// recycle reuses a committed chain, if possible.
func (r *VersionChain) recycle() {
	if r.isReusable() {
		spareChains.Put(r)
	}
}

// retiredMax limits the spilled chains that wait for RecycleSpilled.
const retiredMax = 4096

// RecycleSpilled reuses the chains of spilled changes, whose values the caller no longer needs. It needs no latch.
func (t *Trx) RecycleSpilled() {
	for _, r := range t.retired {
		spareChains.Put(r)
	}
	t.retired = slices.Delete(t.retired, 0, len(t.retired))
}
