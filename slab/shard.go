package slab

import "sync/atomic"

// shard is one part of the keyspace: slots whose low bits are its number.
type shard struct {
	mu    seqLock
	store *Store
	first uint16 // the lowest of its slots
	bits  uint8  // log2 of the number of shards: slot >> bits counts the shard's slots
	// flushed: FlushAll was called since start, so marks are compared.
	flushed    bool
	flushes    uint32        // FlushAlls that marks know of
	snapshots  *snapshotPart // those that have not scanned all of the shard
	index      index
	seqs       []uint64 // last sequence of each of the shard's slots
	marks      []uint64 // sequence up to which FlushAll made the slot's items absent
	cacheMarks []uint64 // the same of FlushCache; nil: there was none
	sweepAt    uint32   // bucket at which the next sweep goes on
	change     []byte   // of the effect that is being made
	full       atomic.Bool
	counts     shardCounts
	// See keycount.go.
	keys       keyCounts
	sparse     []sparseMap // see sparse.go
	firstEndMS int64       // no counted key expires sooner
	uncounted  bool        // keys is out of date
	inCensus   bool        // the census has the current counts
	_          [64]byte    // no line of two shards
}

// shardCounts are a shard's part of Stats, under its lock.
type shardCounts struct {
	totalItems, bytes                  int64
	evictions, reclaimed               int64
	expiredUnfetched, evictedUnfetched int64
	evictedActive                      int64
}

// lock takes the shard's lock. What FlushAll asked for is done by whoever takes
// the lock next.
func (sh *shard) lock() {
	sh.mu.Lock()
	sh.begin()
}

func (sh *shard) tryLock() bool {
	locked := sh.mu.TryLock()
	if locked {
		sh.begin()
	}
	return locked
}

func (sh *shard) begin() {
	if n := sh.store.flushes.Load(); n != sh.flushes {
		sh.flush(n)
	}
}

// flush makes all items of database 0 that are there absent.
func (sh *shard) flush(n uint32) {
	sh.flushes, sh.flushed = n, true
	for j, seq := range sh.seqs {
		if upTo := sh.store.flushTo; upTo != nil {
			seq, sh.uncounted = max(sh.marks[j], upTo(uint16(j<<sh.bits)|sh.first, seq)), true
		}
		sh.marks[j] = seq
	}
	sh.keys.first = KeyCount{}
	sh.noteCountChange()
}

// Lookup is the result of Find.
type Lookup uint8

const (
	Miss Lookup = iota
	Hit
	Expired // it was there, but its time was over; it has been removed
	Flushed // it was there, from before FlushAll; it has been removed
	Lost    // it was there, but the tier has dropped its value; it has been removed
)

// Locked is one key's shard, locked. Keep it on the stack, and call Unlock.
type Locked struct {
	h       *Handle
	sh      *shard
	k       Key     // by value: a pointer would force the caller's Key to the heap
	slot    *uint64 // what the index has for k, if looked
	seen    uint32  // index.changes when slot was found, see looked
	garbage Item    // freed by Unlock
}

// Lock takes the lock of k's shard. Nothing may block until Unlock.
func (h *Handle) Lock(k *Key) Locked {
	return Locked{h: h, sh: h.lockShard(k), k: *k}
}

// lockShard is apart so that Lock is inlined: a Locked is not copied then.
//
//go:noinline
func (h *Handle) lockShard(k *Key) *shard {
	sh := &h.s.shards[k.Slot&h.s.shardMask]
	for !sh.mu.TryLock() && !h.await(&sh.mu) {
	}
	sh.begin()
	return sh
}

// Slot is the slot of the key that was locked.
func (l *Locked) Slot() uint16 { return l.k.Slot }

// Key is the key that was locked, borrowed as Lock's is.
func (l *Locked) Key() []byte { return l.k.Bytes }

// Unlock releases the shard, then the memory of what was replaced or removed.
func (l *Locked) Unlock() {
	grow := l.sh.index.wantsGrow()
	l.sh.mu.Unlock()
	if l.garbage.p != nil {
		l.h.drop(l.garbage)
	}
	if grow {
		l.h.grow(l.sh)
	}
}

// looked reports whether slot is what the index has for k: nothing was added or removed
// since. changes is even, so 0 is never right.
func (l *Locked) looked() bool { return l.seen == l.sh.index.changes|1 }

// look finds the key's slot.
func (l *Locked) look() *uint64 {
	if !l.looked() {
		l.slot, l.seen = l.sh.index.find(&l.k), l.sh.index.changes|1
	}
	return l.slot
}

// Find looks the key up. An item that is expired (expiry <= nowMS) or flushed
// is removed, but for KeepEnded, and said to be so.
func (l *Locked) Find(nowMS int64) (Item, Lookup) {
	if l.look() == nil {
		return Item{}, Miss
	}
	it := l.h.s.item(ref(*l.slot & refMask))
	if l.sh.flushed && l.sh.isFlushed(it) {
		l.sh.countDead(&l.h.tally, it)
		l.remove(it, KindFlush)
		return Item{}, Flushed
	}
	if it.bits()&bitExpiry != 0 && it.expired(nowMS) {
		if l.h.s.keepsEnded.Load() {
			return Item{}, Expired
		}
		l.sh.countDead(&l.h.tally, it)
		l.remove(it, KindExpire)
		return Item{}, Expired
	}
	if it.has(bitTier) && l.h.s.isLost(it) {
		l.remove(it, KindEvict)
		return Item{}, Lost
	}
	return it, Hit
}

// isFlushed reports whether the item's database was emptied since it was stored.
func (sh *shard) isFlushed(it Item) bool {
	if it.has(bitDB) {
		if it.DB() == CacheDB {
			return sh.isCacheFlushed(it)
		}
		return sh.store.isDropped(it.DB())
	}
	stamp := it.stamp()
	return stamp>>slotBits <= sh.marks[stamp&(Slots-1)>>sh.bits] || it.Evictable() && sh.isCacheFlushed(it)
}

// Put links a reserved item in place of what the key had, as one effect, and
// returns its token. 0: the index is full and can take no more items; the item
// has been discarded, and the key is as it was.
func (l *Locked) Put(it Item, nowMS int64) (cas uint64) {
	sh := l.sh
	l.WillChange()
	it.setAccessed(l.h.s.seconds(nowMS))
	r, counts := it.ref(), true
	if l.look() != nil {
		old := l.h.s.item(ref(*l.slot & refMask))
		if sh.deadKind(old, nowMS) != 0 {
			sh.countDead(&l.h.tally, old)
		}
		if !it.alike(old) {
			sh.counts.bytes += int64(it.Size() - old.Size())
			l.h.tally.take(old)
			l.h.tally.add(it)
		}
		if counts = sh.flushed || old.ExpiresAtMS() != it.ExpiresAtMS() || old.IsObject() || it.IsObject(); counts {
			sh.countKey(old, -1)
		}
		if l.h.s.countsUses() {
			it.setAccessed(l.h.creditedAccess(old, *l.slot, it.accessed()))
		}
		l.h.s.releaseTier(old)
		old.setStamp(0)
		l.discard(old)
		*l.slot = *l.slot&^refMask | uint64(r)
		sh.warm(l.slot)
	} else {
		if !sh.index.insert(l.k.Hash, uint64(r)|sh.store.ghosts.frequency(l.k.Hash)) {
			sh.full.Store(true)
			l.h.s.releaseKey(it)
			l.discard(it)
			return 0
		}
		sh.counts.bytes += int64(it.Size())
		l.h.tally.add(it)
	}
	l.h.tally.count(it.group(), countSets)
	sh.counts.totalItems++
	sh.commit(&l.h.tally, KindSet, l.k.Slot, it)
	if counts {
		sh.countKey(it, 1)
	}
	return it.CAS()
}

// countDead counts a dead item that a request or eviction found.
func (sh *shard) countDead(t *tally, it Item) {
	sh.counts.reclaimed++
	if !it.Fetched() {
		sh.counts.expiredUnfetched++
	}
	t.reclaim(it, countReclaimed)
}

// forget takes an item out of the counts and clears its stamp: from here on
// eviction does not see it.
func (sh *shard) forget(t *tally, it Item) {
	sh.counts.bytes -= int64(it.Size())
	t.take(it)
	it.setStamp(0)
}

// Remove unlinks the item that Find returned.
func (l *Locked) Remove(it Item) { l.remove(it, KindDelete) }

// Gone is Remove of a key that is not here. Another replica of its slot may have it yet: each evicts by itself.
func (l *Locked) Gone() {
	if l.h.s.told.Load()>>KindGone&1 != 0 {
		seq := &l.sh.seqs[l.k.Slot>>l.sh.bits]
		*seq++
		l.h.s.tell(Effect{Kind: KindGone, Slot: l.k.Slot, Source: l.h.tally.source, DB: l.k.DB, Seq: *seq, Change: l.k.Bytes})
	}
}

func (l *Locked) remove(it Item, kind Kind) {
	l.sh.unlink(&l.h.tally, l.k.Hash, l.look(), it, kind)
	l.slot, l.seen = nil, l.sh.index.changes|1
	l.discard(it)
}

// discard leaves an item's memory to Unlock.
func (l *Locked) discard(it Item) {
	if l.garbage.p != nil {
		l.h.drop(l.garbage)
	}
	l.garbage = it
}

// unlink takes an item out of the index, as one effect. Its memory stays.
func (sh *shard) unlink(t *tally, hash uint64, slot *uint64, it Item, kind Kind) {
	if sh.snapshots != nil {
		sh.preserveSlow(&Key{DB: it.DB(), Bytes: it.Key(), Hash: hash})
	}
	sh.index.remove(hash, slot)
	sh.countKey(it, -1)
	if sh.full.Load() {
		sh.full.Store(false)
	}
	sh.commit(t, kind, uint16(it.stamp()&(Slots-1)), it)
	if kind == KindExpire || kind == KindEvict {
		if report := sh.store.reportEnd.Load(); report != nil {
			(*report)(it, kind)
		}
	}
	sh.store.releaseTier(it)
	sh.forget(t, it)
}

// SetValue overwrites a small item's value in place with b, of the same
// length, as one effect. The token changes, to cas when that is not 0; an item
// without room for a chosen token is rebuilt: use the one returned. false:
// there was no memory for that, and nothing changed.
func (l *Locked) SetValue(it Item, b []byte, cas uint64) (Item, bool) {
	l.WillChange()
	it, ok := l.choose(it, cas)
	if !ok {
		return it, false
	}
	copy(it.Value(), b)
	l.sh.commit(&l.h.tally, KindSet, l.k.Slot, it)
	return it, true
}

// MarkStale marks an item stale and takes back its token-sent mark, as one
// effect. The token changes as SetValue says.
func (l *Locked) MarkStale(it Item, cas uint64) (Item, bool) {
	l.WillChange()
	it, ok := l.choose(it, cas)
	if !ok {
		return it, false
	}
	it.set(bitStale)
	it.clear(bitTokenSent)
	l.sh.commit(&l.h.tally, KindMark, l.k.Slot, it)
	return it, true
}

// choose makes cas the item's token; 0 makes it the stamp again.
func (l *Locked) choose(it Item, cas uint64) (Item, bool) {
	if it.has(bitCAS) {
		*it.u64(casOffset(it.bits())) = cas
		return it, true
	}
	if cas == 0 {
		return it, true
	}
	return l.rebuild(it, Spec{Flags: it.Flags(), ExpiresAtMS: it.ExpiresAtMS(), CAS: cas})
}

// Touch changes the expiry (0: never). The token stays. The item may move: use
// the one returned. false: there is no memory for the field; Unlock, call
// Handle.MakeRoom, and begin again with Lock and Find.
func (l *Locked) Touch(it Item, expiresAtMS int64) (Item, bool) {
	l.WillChange()
	it, ok := l.expireAt(it, expiresAtMS)
	if ok {
		l.sh.commit(&l.h.tally, KindTouch, l.k.Slot, it)
	}
	return it, ok
}

// expireAt is Touch without an effect.
func (l *Locked) expireAt(it Item, expiresAtMS int64) (_ Item, ok bool) {
	l.sh.countKey(it, -1)
	switch ok = true; {
	case it.has(bitExpiry):
		it.setExpiry(expiresAtMS)
	case expiresAtMS != 0:
		spec := Spec{Flags: it.Flags(), ExpiresAtMS: expiresAtMS}
		if it.has(bitCAS) {
			spec.CAS = it.CAS()
		}
		it, ok = l.rebuild(it, spec)
	}
	l.sh.countKey(it, 1)
	return it, ok
}

// rebuild gives a small item more optional fields (a large one has them all):
// a copy of it takes its place in the index, with the same stamp. It allocates
// under the shard's lock, but only what is free: the lock of a free list is taken
// inside that of a shard, never the other way round.
func (l *Locked) rebuild(it Item, spec Spec) (Item, bool) {
	spec.ValueLen, spec.Evictable = len(it.stored()), it.Evictable()
	key := Key{DB: it.DB(), Bytes: it.storedKey()}
	bits := spec.presenceOf(key.DB)
	class := l.h.s.classes.For(chunkSize(&key, &spec, bits))
	d := l.h.domainFor(&spec)
	if it.OnTier() {
		d = &l.h.s.domains[domainFixed]
	}
	r := l.h.tryAlloc(class, d)
	if r == 0 && !it.OnTier() { // which eviction must find in a fixed run
		r = l.h.s.allocForeign(class, 0)
	}
	if r == 0 {
		return it, false
	}
	moved := l.h.s.item(r)
	moved.write(&key, &spec, bits)
	if it.hasExternalKey() {
		moved.markExternalKey()
	}
	moved.set(it.bits() & (1<<accessShift - 1) &^ presence)
	moved.setAccessed(it.accessed())
	moved.setHeat(it.Heat())
	moved.setGroup(it.group())
	copy(moved.stored(), it.stored())
	stamp := it.stamp()
	l.sh.forget(&l.h.tally, it)
	l.h.tally.add(moved)
	l.sh.counts.bytes += int64(moved.Size())
	slot := l.look()
	*slot = *slot&^refMask | uint64(r)
	moved.setStamp(stamp)
	l.discard(it)
	return moved, true
}

// Accessed notes a read: fetched, the time, and eviction's frequency.
func (l *Locked) Accessed(it Item, nowMS int64) {
	entry, accessed := l.look(), l.h.s.seconds(nowMS)
	if l.h.s.countsUses() {
		accessed = l.h.creditedAccess(it, *entry, accessed)
	}
	it.markAccessed(accessed)
	l.sh.warm(entry)
}

// warm notes for eviction that an item was used.
func (sh *shard) warm(slot *uint64) {
	if *slot&freqMask != freqMask {
		*slot += freqOne
	}
}

// Pin keeps a large item's value in place until Handle.Release of its token.
func (l *Locked) Pin(it Item) Pinned { return it.Pin() }
