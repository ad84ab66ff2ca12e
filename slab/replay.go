package slab

import (
	"errors"
	"math/bits"
	"slices"
	"sync/atomic"
	"unsafe"

	"github.com/pandabeardb/panda/slab/pages"
)

// Restore and RestoreFlush replay snapshots and logs. They apply the changes with their original stamps, and produce no
// effects. The snapshot's records come first, in file order. The effects since the start of the snapshot follow, in
// sequence order within each slot. A change that is not newer than the key's item is ignored, so the snapshot may
// already include some effects, and effects may be repeated. Each shard is restored by a single goroutine.

// Marks are an item's flag bits in their persistent form. The values must never change.
type Marks uint32

const (
	MarkEvictable Marks = 1 << iota
	MarkStale
	MarkTokenSent
	MarkFetched
	MarkKeyEncoded
	MarkPadded
)

// markBits maps each mark to its bit in the item.
var markBits = [...]struct {
	mark Marks
	bit  uint32
}{
	{MarkEvictable, bitEvictable},
	{MarkStale, bitStale},
	{MarkTokenSent, bitTokenSent},
	{MarkFetched, bitFetched},
	{MarkKeyEncoded, bitKeyEncoded},
	{MarkPadded, bitPadded},
}

// Marks returns the item's marks.
func (it Item) Marks() Marks {
	bits := it.bits() // the first four marks are in the same order as the item's bits
	return Marks(bits/bitEvictable&15 | bits/bitKeyEncoded<<4&uint32(MarkKeyEncoded) | bits/bitPadded<<5&uint32(MarkPadded))
}

// Stamp returns the stamp (sequence << 14 | slot) of the item's last change, not counting changes to its expiry.
func (it Item) Stamp() uint64 { return it.stamp() }

// ChosenCAS returns the CAS token that a client chose, or 0 if the token is the stamp.
func (it Item) ChosenCAS() uint64 {
	if it.has(bitCAS) {
		return *it.u64(casOffset(it.bits()))
	}
	return 0
}

// Pin keeps a large item's value in place until Store.Release is called with its token. The shard is locked.
func (it Item) Pin() Pinned {
	atomic.AddUint32(it.references(), 1)
	return Pinned{it.pieces(), uint64(it.ref())}
}

// Release releases a pin by its token. Any goroutine may call it.
func (s *Store) Release(token uint64) { s.dropLarge(s.item(ref(token))) }

// setMarks sets the item's marks, except MarkEvictable, which is fixed when the item is allocated.
func (it Item) setMarks(m Marks) {
	const bits = bitStale | bitTokenSent | bitFetched | bitKeyEncoded | bitPadded
	w := it.u32(12)
	*w = *w&^bits | (uint32(m)*bitEvictable|uint32(m)/uint32(MarkKeyEncoded)*bitKeyEncoded|uint32(m)/uint32(MarkPadded)*bitPadded)&bits
}

// Past is the persisted state of an item.
type Past struct {
	Stamp uint64
	Spec  Spec // Evictable is derived from Marks, and ValueLen from Value
	Marks Marks
	Value []byte
	// Packed means that Value was serialized by Objects.
	Packed bool
}

// Change is a persisted effect. KindSet uses all of Past, KindTouch uses the expiry, and KindMark uses the marks and a
// chosen CAS token. The other kinds remove the item.
type Change struct {
	Key  Key
	Kind Kind
	Past
	// Salvaging means that earlier changes may be lost for good, so a write into a string applies even if it does not fit.
	Salvaging bool

	item    Item   // the item reserved for a KindSet, or for RestoreWrite
	wanted  Spec   // the item that RestoreWrite has asked for
	bits    uint32 // the bits of that item
	rereads uint8  // how many of rereadPauses have passed
}

// restoreTries is the number of attempts to make room, since other restoring goroutines may take the freed memory.
const restoreTries = 16

// restoreBytes limits the total size of the values that are reserved in advance, because the items that they will
// replace still use memory. A single larger value is allowed.
const restoreBytes = 1 << 20

// errRoom means that there is no memory to add an expiry or CAS token to an item. errIndex means that the index is full
// or lacks a segment.
var (
	errRoom  = errors.New("slab: no room")
	errIndex = errors.New("slab: no room in the index")
)

// Restore applies changes, skipping those that are not newer than the key's item or a flush. The changes of a slot must
// be in sequence order. Consecutive changes in one shard share a lock acquisition. Expired items are stored too,
// because a later touch may extend their TTL. Restore evicts if necessary, and returns the same errors as Reserve.
func (h *Handle) Restore(changes []Change, nowMS int64) error {
	_, err := h.RestoreLeading(changes, nowMS)
	return err
}

// RestoreLeading is like Restore, but also returns how many changes it has completed. After an error, the next change may
// have been applied in part, if it is packed; see Objects.Restore and RestoreWrite.
func (h *Handle) RestoreLeading(changes []Change, nowMS int64) (done int, err error) {
	was := h.restoring
	h.restoring = true
	defer func() { h.restoring = was }()
	for i := range changes {
		k := &changes[i].Key
		foreseeBucket(h.s.shards[k.Slot&h.s.shardMask].index.foresee(k.Hash))
	}
	for done < len(changes) && err == nil {
		h.dropExpiredIfCrowded(nowMS)
		rest, n := changes[done:], 0
		if rest[0].Packed {
			n, err = h.restoreObjects(rest, nowMS)
		} else if n, err = h.reservePasts(rest[:plain(rest)]); err == nil {
			n, err = h.restoreReserved(rest[:n], nowMS)
		}
		done += n
	}
	return done, err
}

// reservePasts reserves and fills the items for the leading changes, up to about restoreBytes, and returns the number
// of changes covered.
func (h *Handle) reservePasts(changes []Change) (n int, err error) {
	for size := 0; n < len(changes) && size < restoreBytes; n++ {
		if err := h.reservePast(&changes[n]); err != nil {
			h.discardPast(changes[:n])
			return 0, err
		}
		size += len(changes[n].Value)
	}
	for i := range changes[:n] {
		changes[i].fill()
	}
	return n, nil
}

// restoreReserved applies changes whose items have been reserved, and returns how many it has applied.
func (h *Handle) restoreReserved(changes []Change, nowMS int64) (done int, err error) {
	for tries := 0; done < len(changes); {
		n, err := h.restoreShard(changes[done:], nowMS)
		if done += n; n > 0 {
			tries = 0
		}
		if err == nil {
			continue
		}
		switch {
		case err == errIndex && tries == 0: // the index has grown by now, if there was memory
			err = nil
		case tries < restoreTries:
			err = h.MakeRoom()
		default:
			err = ErrNoMemory
		}
		if err != nil {
			h.discardPast(changes[done:])
			return done, err
		}
		tries++
	}
	return done, nil
}

// reservePast reserves the item for a KindSet, and prefetches its memory.
func (h *Handle) reservePast(c *Change) (err error) {
	c.item = Item{}
	if c.Kind != KindSet {
		return nil
	}
	c.Spec.ValueLen, c.Spec.Evictable = len(c.Value), c.Marks&MarkEvictable != 0
	c.item, c.bits, err = h.reserve(&c.Key, &c.Spec) // copying Spec would stall on the preceding stores
	if err == nil && c.bits&bitWritten == 0 {
		n := headerSize + len(c.Key.Bytes)
		if c.bits&bitLarge == 0 { // a large item's value is not in its chunk
			n += len(c.Value)
		}
		ForeseeBytes(c.item.bytes(0, n))
	}
	return err
}

// fill writes the reserved item.
func (c *Change) fill() {
	if c.item.IsNil() {
		return
	}
	if c.bits&(bitLarge|bitWritten) == 0 {
		c.item.write(&c.Key, &c.Spec, c.bits)
	}
	c.item.WriteAt(c.Value, 0)
	c.item.setMarks(c.Marks)
}

// discardPast frees the items reserved for changes that will not be applied.
func (h *Handle) discardPast(changes []Change) {
	for i := range changes {
		switch c := &changes[i]; {
		case c.item.IsNil():
		case c.bits&(bitLarge|bitWritten) != 0:
			h.Discard(c.item)
		default: // the item may not have been written
			h.free(c.item.ref())
		}
	}
}

// restoreShard applies leading changes that belong to one shard, and returns how many it applied. errRoom and errIndex
// mean that the next change needs memory.
func (h *Handle) restoreShard(changes []Change, nowMS int64) (n int, err error) {
	l := h.Lock(&changes[0].Key)
	mask := h.s.shardMask
	for n < len(changes) && changes[n].Key.Slot&mask == l.k.Slot&mask {
		if p := l.sh.index.foreseeItem(changes[n].Key.Hash); p != nil {
			pages.Prefetch(p)
			pages.Prefetch(unsafe.Add(p, 64))
		}
		n++
	}
	for i := 0; i < n && err == nil; i++ {
		if err = l.restore(&changes[i], nowMS); err != nil {
			n = i
		} else if l.sh.index.wantsGrow() {
			n = i + 1
		}
	}
	l.unlockRestored()
	return n, err
}

// restore applies one change.
func (l *Locked) restore(c *Change, nowMS int64) error {
	l.sh.sawStamp(c.Stamp)
	finds := l.restoreFinds(&c.Key, c.Stamp)
	switch {
	case c.Kind == KindSet:
		if finds {
			l.h.s.releaseKey(c.item)
			l.discard(c.item)
		} else if err := l.restoreSet(c, nowMS); err != nil {
			return err
		}
		c.item = Item{}
	case finds:
	case l.slot == nil:
		if at := c.Spec.ExpiresAtMS; c.Kind == KindTouch && (at == 0 || at > nowMS) && l.sh.counts.reclaimed > 0 {
			l.sh.counts.lateTouches++
		}
	case c.Kind == KindTouch:
		it, ok := l.expireAt(l.found(), c.Spec.ExpiresAtMS)
		if !ok {
			return errRoom
		}
		it.setAccessed(l.h.s.seconds(nowMS)) // see hasJustArrived
	case c.Kind == KindMark:
		it, ok := l.choose(l.found(), c.Spec.CAS)
		if !ok {
			return errRoom
		}
		it.setMarks(c.Marks)
		l.sh.restamp(it, c.Stamp)
	default:
		l.restoreRemoves(c.Key.Hash)
	}
	return nil
}

// unlockRestored is the version of Unlock that Restore uses.
func (l *Locked) unlockRestored() {
	grow := l.sh.index.wantsGrow()
	l.sh.mu.Unlock()
	if l.garbage.p != nil {
		l.h.drop(l.garbage)
	}
	if grow {
		l.h.growAtOnce(l.sh)
	}
}

// restoreFinds looks up the key, and reports whether its item or a flush is at least as new as `stamp`. If not, the
// caller changes the key.
func (l *Locked) restoreFinds(k *Key, stamp uint64) (notOlder bool) {
	l.sh.preserve(k)
	l.slot, l.seen = l.sh.index.find(k), l.sh.index.changes|1
	if k.DB == CacheDB {
		l.h.s.NoteCacheDB()
	}
	if l.sh.flushed && k.DB == 0 && stamp>>slotBits <= l.sh.marks[stamp&(Slots-1)>>l.sh.bits] {
		return true
	}
	if l.slot != nil && l.found().stamp() >= stamp {
		return true
	}
	l.h.s.reportRestore(k)
	return false
}

// The method `found` returns the item in l.slot.
func (l *Locked) found() Item { return l.h.s.item(ref(*l.slot & refMask)) }

// restoreSet inserts a filled item with its stamp. After errIndex, the change still owns the item.
func (l *Locked) restoreSet(c *Change, nowMS int64) error {
	sh, it := l.sh, c.item
	it.setAccessed(l.h.s.seconds(nowMS))
	if l.slot != nil {
		old := l.found()
		l.h.s.releaseTier(old)
		sh.countKey(old, -1)
		sh.forget(&l.h.tally, old)
		l.discard(old)
		*l.slot = *l.slot&^refMask | uint64(it.ref())
	} else if !sh.index.insert(c.Key.Hash, uint64(it.ref())) {
		sh.index.setGrow() // growth may have been postponed
		return errIndex
	}
	sh.counts.bytes += int64(it.Size())
	sh.counts.totalItems++
	l.h.tally.add(it)
	it.setStamp(c.Stamp)
	sh.countKey(it, 1)
	return nil
}

// restoreRemoves removes the key's item from the index, without an effect.
func (l *Locked) restoreRemoves(hash uint64) {
	it := l.found()
	l.sh.index.remove(hash, l.slot)
	l.h.s.releaseTier(it)
	l.sh.countKey(it, -1)
	l.sh.forget(&l.h.tally, it)
	l.slot = nil
	l.discard(it)
}

// sawStamp advances the slot's sequence to at least that of stamp.
func (sh *shard) sawStamp(stamp uint64) {
	seq := &sh.seqs[stamp&(Slots-1)>>sh.bits]
	*seq = max(*seq, stamp>>slotBits)
}

// RestoreFlush invalidates a slot's items up to `mark`, which is sequence << 14 | slot. Sequence 0 clears earlier
// marks, because the following changes carry another store's sequences.
func (s *Store) RestoreFlush(mark uint64) {
	sh := &s.shards[uint16(mark&(Slots-1))&s.shardMask]
	sh.lock()
	at, seq := &sh.marks[mark&(Slots-1)>>sh.bits], mark>>slotBits
	if seq == 0 || seq > *at {
		*at = seq
	}
	if seq == 0 && sh.cacheMarks != nil {
		sh.cacheMarks[mark&(Slots-1)>>sh.bits] = 0
		s.cache.changes.Add(1)
	}
	sh.flushed = sh.flushed || seq > 0
	sh.forgetCounts()
	sh.sawStamp(mark)
	sh.mu.Unlock()
}

// RestoreDiscard removes the items and flush marks of the selected slots, without effects. The mapping of the databases
// stays, because it belongs to the whole store.
func (h *Handle) RestoreDiscard(slots *[Slots]bool) {
	done := make([]bool, len(h.s.shards))
	for slot := range uint16(Slots) {
		if !slots[slot] {
			continue
		}
		if i := slot & h.s.shardMask; !done[i] {
			done[i] = true
			h.restoreDiscardShard(i, func(it Item) bool { return slots[it.stamp()&(Slots-1)] && it.DB() != tableDB })
		}
		h.s.RestoreFlush(uint64(slot))
	}
}

func (h *Handle) restoreDiscardShard(shard uint16, discards func(Item) bool) {
	l := h.Lock(&Key{Slot: shard})
	defer l.unlockRestored()
	x := &l.sh.index
	for _, t := range [...]*table{&x.cur, &x.old} {
		for at := range t.n {
			b := x.bucket(t, at)
			h.s.prefetchItems(b)
			for m := *meta(b) & tagHighs; m != 0; m &= m - 1 {
				l.slot = slot(b, bits.TrailingZeros64(m)>>3)
				if it := l.found(); discards(it) {
					l.restoreRemoves(hash(h.s.seed, it.DB(), it.Key()))
				}
			}
		}
	}
}

// Look calls f with the key's live item, under the shard lock, without recording an access. f must not call the store.
// Any goroutine may call Look.
func (h *Handle) Look(k *Key, nowMS int64, f func(Item)) {
	sh := &h.s.shards[k.Slot&h.s.shardMask]
	sh.lock()
	defer sh.mu.Unlock()
	if slot := sh.index.find(k); slot != nil {
		if it := h.s.item(ref(*slot & refMask)); sh.deadKind(it, nowMS) == 0 {
			f(it)
		}
	}
}

// Shards returns the number of shards. The low bits of a slot select its shard.
func (s *Store) Shards() int { return len(s.shards) }

// Sequences returns the last sequence of every slot. The result is not an atomic snapshot.
func (s *Store) Sequences() []uint64 {
	return s.bySlot(false, func(sh *shard) []uint64 { return sh.seqs })
}

// FlushMarks returns the flush mark, sequence << 14 | slot, of every slot that has one. The result is not an atomic
// snapshot.
func (s *Store) FlushMarks() (marks []uint64) { return s.flushMarks(false) }

func (s *Store) flushMarks(locked bool) (marks []uint64) {
	marks = s.bySlot(locked, func(sh *shard) []uint64 { return sh.marks })
	for slot, seq := range marks {
		marks[slot] = seq<<slotBits | uint64(slot)
	}
	return slices.DeleteFunc(marks, func(mark uint64) bool { return mark < 1<<slotBits })
}

func (s *Store) bySlot(locked bool, of func(*shard) []uint64) (list []uint64) {
	list = make([]uint64, Slots)
	for i := range s.shards {
		sh := &s.shards[i]
		if !locked {
			sh.lock()
		}
		for j, n := range of(sh) {
			list[j<<sh.bits|i] = n
		}
		if !locked {
			sh.mu.Unlock()
		}
	}
	return list
}

// RestoreSequences advances each slot's sequence to at least its value in the list plus the gap `ahead`. The gap
// prevents the reuse of CAS tokens that were issued but never logged.
func (s *Store) RestoreSequences(list []uint64, ahead uint64) {
	for i := range s.shards {
		sh := &s.shards[i]
		sh.lock()
		for j := range sh.seqs {
			seq := &sh.seqs[j]
			if slot := j<<sh.bits | i; slot < len(list) {
				*seq = max(*seq, list[slot])
			}
			*seq += ahead
		}
		sh.mu.Unlock()
	}
}
