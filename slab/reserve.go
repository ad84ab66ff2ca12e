package slab

import "github.com/pandabeardb/panda/slab/slots"

// largeMin is the smallest value size of a large item. A large item is reference counted, and its value is stored in
// pieces that can be pinned and used for I/O directly. Smaller values are cheaper to copy.
const largeMin = 16 << 10

// Spec describes an item to reserve.
type Spec struct {
	ValueLen    int
	Flags       uint32 // the client's flags
	ExpiresAtMS int64  // milliseconds since the epoch; 0: never
	CAS         uint64 // a token that the client chose; 0: the item's stamp
	Evictable   bool
	Object      bool // the value is a container

	inheritedRuns int32 // the leading runs that come from another item; see SpecForEdit
}

// chunkSize returns the size of an item's own chunk, in bytes.
func chunkSize(k *Key, spec *Spec, bits uint32) int {
	n := int(keyOffsets[bits&presence]) + len(k.Bytes)
	if len(k.Bytes) >= longKey {
		n += longKeySize
	}
	if bits&bitLarge != 0 {
		return tableOffset(n) + pieceTableSize(spec.ValueLen)
	}
	return n + spec.ValueLen
}

// Key computes the hash and slot of a key. The result borrows b.
func (h *Handle) Key(db uint16, b []byte) Key {
	return Key{DB: db, Slot: slots.Of(b), Bytes: b, Hash: hash(h.s.seed, db, b)}
}

// SetKey is like Key, but fills k in place.
func (h *Handle) SetKey(k *Key, db uint16, b []byte) {
	k.DB, k.Bytes = db, b
	k.Slot = slots.Of(b)
	k.Hash = hash(h.s.seed, db, b)
}

// Reserve allocates an item that is not yet visible, evicting if necessary. Fill it with WriteAt or Segment, then Put
// or Discard it. The errors are ErrNoMemory and ErrTooLarge.
//
// The caller may hold a Locked or a Held, since items in locked shards are neither evicted nor moved. Reserving before
// locking is better, because other loops wait less. A caller that unlocks a key to call Reserve must look the key up
// again.
func (h *Handle) Reserve(k *Key, spec Spec) (Item, error) {
	it, bits, err := h.reserve(k, &spec)
	if err == nil && bits&(bitLarge|bitWritten) == 0 {
		it.write(k, &spec, bits)
	}
	return it, err
}

// reserve is like Reserve, but the caller writes the item's header itself, using the returned bits. A large item's
// header is already written.
func (h *Handle) reserve(k *Key, spec *Spec) (it Item, bits uint32, err error) {
	h.spent = 0
	if !h.s.evicts && h.s.shards[k.Slot&h.s.shardMask].full.Load() {
		h.s.outOfMemory.Add(1)
		return Item{}, 0, h.refused(k, spec, ErrNoMemory)
	}
	if len(k.Bytes) > InlineKeyMax {
		return h.reserveWithExternalKey(k, spec)
	}
	if spec.ValueLen >= largeMin {
		it, err = h.reserveLarge(k, spec)
		return it, bitLarge, err
	}
	bits = spec.presenceOf(k.DB)
	if !h.s.evicts {
		bits |= bitExpiry | bitIf(bitCAS, !spec.Object) // a touch or a mark must not fail for lack of memory
	}
	size := chunkSize(k, spec, bits)
	class := h.s.classes.For(size)
	h.s.ghosts.foresee(k.Hash)
	if bits&bitExpiry == 0 && size+expirySize <= int(h.s.classes.Size[class]) {
		bits |= bitExpiry // the space is free anyway, and saves a reallocation on touch
	}
	r, err := h.alloc(class, h.domainFor(spec))
	if err != nil {
		return Item{}, 0, h.refused(k, spec, err)
	}
	return h.s.item(r), bits, nil
}

// reserveLarge allocates a large item and its pieces. The item gets every optional field except the database, so that
// it never has to move.
func (h *Handle) reserveLarge(k *Key, spec *Spec) (Item, error) {
	if spec.ValueLen > maxValueLen || spec.ValueLen > h.largestValueRuns()<<runShift {
		if spec.ValueLen <= maxValueLen && h.runsAdmitted() {
			return Item{}, ErrNoMemory
		}
		return Item{}, ErrTooLarge
	}
	bits := spec.presenceOf(k.DB) | bitLarge | bitCAS | bitExpiry | bitFlags
	r, err := h.allocFixedFor(h.s.classes.For(chunkSize(k, spec, bits)), h.domainFor(spec))
	if err != nil {
		return Item{}, h.refused(k, spec, err)
	}
	it := h.s.item(r)
	it.write(k, spec, bits)
	if err := h.reservePieces(it, int(spec.inheritedRuns)); err != nil {
		h.s.freeChunk(r)
		return Item{}, h.refused(k, spec, err)
	}
	return it, nil
}

// allocFixedFor allocates a chunk that never moves, for an item whose other memory comes from d.
func (h *Handle) allocFixedFor(class uint8, d *domain) (ref, error) {
	if fixed := &h.s.domains[domainFixed]; d != fixed {
		return h.allocFor(class, fixed, d.queue)
	}
	return h.alloc(class, d)
}

// The method `refused` counts a failed reservation, and returns err.
func (h *Handle) refused(k *Key, spec *Spec, err error) error {
	h.tally.count(h.s.groups.find(h.s.groups.weight(len(k.Bytes), spec.ValueLen, spec.Flags)), countOutOfMemory)
	return err
}

// Discard frees a reserved item.
func (h *Handle) Discard(it Item) {
	h.s.releaseKey(it)
	h.drop(it)
}

// Release releases a pin by its token. Any goroutine may call it.
func (h *Handle) Release(token uint64) { h.s.dropLarge(h.s.item(ref(token))) }

// drop is like Store.drop, but uses the Handle's chunk cache.
func (h *Handle) drop(it Item) {
	if it.Large() {
		h.s.dropLarge(it)
		return
	}
	h.free(it.ref())
}

// drop frees an item that is not in the index. For a large item it drops one reference.
func (s *Store) drop(it Item) {
	if it.Large() {
		s.dropLarge(it)
		return
	}
	s.freeChunk(it.ref())
}

// dropLarge drops one reference to a large item, and frees the item if that was the last. Until it has dropped the last
// reference, it must not read the item's other fields, because the item may still be in the index.
func (s *Store) dropLarge(it Item) {
	if it.unpin() {
		_, all := pieceCount(it.ValueLen())
		s.freePieces(it, all)
		s.freeChunk(it.ref())
	}
}

// MakeRoom evicts some items, so that a small allocation is likely to succeed.
func (h *Handle) MakeRoom() error {
	h.spent = 0
	if h.findRun() {
		return nil
	}
	return ErrNoMemory
}
