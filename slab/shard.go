package slab

import (
	"sync"
	"sync/atomic"
)

// shard is one partition of the keyspace. It holds the slots whose low bits equal the shard's number.
type shard struct {
	mu    seqLock
	store *Store
	first uint16 // the lowest of its slots
	bits  uint8  // log2 of the number of shards; slot >> bits indexes the shard's slots
	// The field `flushed` is set after the first flush. From then on, lookups compare items with the marks.
	flushed    bool
	flushes    uint32        // the value of Store.flushes when shard.marks was last updated
	snapshots  *snapshotPart // snapshots that have not finished scanning the shard
	index      index
	seqs       []uint64 // last sequence of each of the shard's slots
	marks      []uint64 // for each slot, the sequence up to which FlushAll invalidated items
	cacheMarks []uint64 // the same for FlushCache; nil before its first call
	sweepAt    uint32   // the bucket at which the sweep continues
	change     []byte   // Effect.Change for the effect being committed
	full       atomic.Bool
	counts     shardCounts
	// See keycount.go.
	keys       keyCounts
	sparse     []sparseMap  // see sparse.go
	deadlines  *deadlineMap // see deadlines.go; usually nil
	firstEndMS int64        // a lower bound on the expiry times of the counted keys
	uncounted  bool         // the field `keys` is out of date
	inCensus   bool         // the census has the current counts
	_          [64]byte     // prevents false sharing between shards
}

// shardCounts are a shard's part of Stats, under its lock.
type shardCounts struct {
	totalItems, bytes                  int64
	evictions, reclaimed, lateTouches  int64
	expiredUnfetched, evictedUnfetched int64
	evictedActive                      int64
}

// lock locks the shard, and applies any pending FlushAll.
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

// flush invalidates all existing items of database 0.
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
	Expired // the item had expired, and has been removed
	Flushed // the item had been flushed, and has been removed
	Lost    // the tier had dropped the item's value, and the item has been removed
)

// Locked represents the lock held on one key's shard. Keep it on the stack, and call Unlock. It must not be copied,
// because both copies would free the garbage.
type Locked struct {
	_       [0]sync.Mutex // makes go vet report copies
	h       *Handle
	sh      *shard
	k       Key     // by value: a pointer would force the caller's Key to the heap
	slot    *uint64 // k's index slot, valid if isSlotCurrent
	seen    uint32  // the value of index.changes|1 when Locked.slot was looked up
	garbage Item    // freed by Unlock
}

// Lock locks k's shard. The caller must not block until Unlock.
func (h *Handle) Lock(k *Key) Locked {
	return Locked{h: h, sh: h.lockShard(k), k: *k}
}

// lockShard is a separate function so that Lock is inlined, which avoids copying the Locked.
//
//go:noinline
func (h *Handle) lockShard(k *Key) *shard {
	sh := &h.s.shards[k.Slot&h.s.shardMask]
	for !sh.mu.TryLock() && !h.await(&sh.mu) {
	}
	sh.begin()
	return sh
}

// Slot returns the slot of the locked key.
func (l *Locked) Slot() uint16 { return l.k.Slot }

// Key returns the bytes of the locked key, which are borrowed from the argument of Lock.
func (l *Locked) Key() []byte { return l.k.Bytes }

// Unlock unlocks the shard, and then frees any replaced or removed item.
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

// isSlotCurrent reports whether l.slot is still valid, which is the case if no item has been added or removed since the
// lookup. A valid l.seen is odd, so its zero value never matches.
func (l *Locked) isSlotCurrent() bool { return l.seen == l.sh.index.changes|1 }

// lookupSlot returns the key's index slot, or nil.
func (l *Locked) lookupSlot() *uint64 {
	if !l.isSlotCurrent() {
		l.slot, l.seen = l.sh.index.find(&l.k), l.sh.index.changes|1
	}
	return l.slot
}

// Find looks up the key. It removes an expired (expiry <= nowMS) or flushed item and reports that in the result. On a
// replica, an expired item may be reported but not removed; see expired.go.
func (l *Locked) Find(nowMS int64) (Item, Lookup) {
	if l.lookupSlot() == nil {
		return Item{}, Miss
	}
	it := l.h.s.item(ref(*l.slot & refMask))
	if l.sh.flushed && l.sh.isFlushed(it) {
		l.sh.countDead(&l.h.tally, it)
		l.remove(it, KindFlush)
		return Item{}, Flushed
	}
	if it.bits()&bitExpiry != 0 && it.expired(nowMS) {
		if l.h.s.keepsExpired(it, nowMS) {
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

// Put replaces the key's item with a reserved item, as one effect, and returns the CAS token. If the index is full, Put
// discards the item, leaves the key unchanged, and returns 0.
func (l *Locked) Put(it Item, nowMS int64) (cas uint64) { return l.put(it, nowMS, KindSet) }

func (l *Locked) put(it Item, nowMS int64, kind Kind) (cas uint64) {
	sh := l.sh
	l.WillChange()
	it.setAccessed(l.h.s.seconds(nowMS))
	r, counts := it.ref(), true
	if l.lookupSlot() != nil {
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
	sh.commit(&l.h.tally, kind, l.k.Slot, it)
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

// forget subtracts an item from the counts and clears its stamp, which hides it from eviction.
func (sh *shard) forget(t *tally, it Item) {
	sh.counts.bytes -= int64(it.Size())
	t.take(it)
	it.setStamp(0)
}

// Remove unlinks the item that Find returned.
func (l *Locked) Remove(it Item) { l.remove(it, KindDelete) }

// Gone logs the removal of a key that this store does not have. Another replica may still have it, because replicas
// evict independently.
func (l *Locked) Gone() {
	if l.h.s.loggedKinds.Load()>>KindGone&1 != 0 {
		seq := &l.sh.seqs[l.k.Slot>>l.sh.bits]
		*seq++
		l.h.s.emit(Effect{Kind: KindGone, Slot: l.k.Slot, Source: l.h.tally.source, DB: l.k.DB, Seq: *seq, Change: l.k.Bytes})
	}
}

func (l *Locked) remove(it Item, kind Kind) {
	l.sh.unlink(&l.h.tally, l.k.Hash, l.lookupSlot(), it, kind)
	l.slot, l.seen = nil, l.sh.index.changes|1
	l.discard(it)
}

// discard schedules an item to be freed by Unlock.
func (l *Locked) discard(it Item) {
	if l.garbage.p != nil {
		l.h.drop(l.garbage)
	}
	l.garbage = it
}

// unlink removes an item from the index, as one effect. It does not free the item.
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

// SetValue overwrites a small item's value with b, as one effect. b must be as long as the old value. The CAS token
// changes; if cas is not 0, it becomes the new token. The item may move to make room for the token, so use the returned
// item. If there is no memory for that, SetValue returns false and changes nothing.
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

// MarkStale marks an item stale and clears its token-sent mark, as one effect. The CAS token changes as in SetValue.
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

// The method `choose` sets the item's CAS token. If cas is 0, the token is the stamp again.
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

// Touch changes the expiry (0 for none) and keeps the CAS token. The item may move, so use the returned item. Touch
// returns false if there is no memory for the expiry field. The caller should then Unlock, call Handle.MakeRoom, and
// retry from Lock.
func (l *Locked) Touch(it Item, expiresAtMS int64) (Item, bool) {
	l.WillChange()
	it, ok := l.expireAt(it, expiresAtMS)
	if ok {
		l.sh.commit(&l.h.tally, KindTouch, l.k.Slot, it)
	}
	return it, ok
}

// expireAt is like Touch, but emits no effect.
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

// rebuild replaces a small item with a copy that has more optional fields and the same stamp. (A large item always has
// them all.) rebuild allocates under the shard lock, without evicting. That is safe because free lists are locked after
// shards, never before.
func (l *Locked) rebuild(it Item, spec Spec) (Item, bool) {
	spec.ValueLen, spec.Evictable = len(it.stored()), it.Evictable()
	key := Key{DB: it.DB(), Bytes: it.storedKey()}
	bits := spec.presenceOf(key.DB)
	spec.ValueLen -= max(0, chunkSize(&key, &spec, bits)-maxChunk) // only the unused end of a container can exceed a chunk
	class := l.h.s.classes.For(chunkSize(&key, &spec, bits))
	d := l.h.domainFor(&spec)
	if it.OnTier() {
		d = &l.h.s.domains[domainFixed]
	}
	r := l.h.tryAlloc(class, d)
	if r == 0 && !it.OnTier() { // a tier stub must stay in a fixed run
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
	slot := l.lookupSlot()
	*slot = *slot&^refMask | uint64(r)
	moved.setStamp(stamp)
	l.discard(it)
	return moved, true
}

// Accessed records a read: it updates the fetched mark, the access time and the frequency.
func (l *Locked) Accessed(it Item, nowMS int64) {
	entry, accessed := l.lookupSlot(), l.h.s.seconds(nowMS)
	if l.h.s.countsUses() {
		accessed = l.h.creditedAccess(it, *entry, accessed)
	}
	it.markAccessed(accessed)
	l.sh.warm(entry)
}

// The method `warm` increments an item's frequency, which eviction uses.
func (sh *shard) warm(slot *uint64) {
	if *slot&freqMask != freqMask {
		*slot += freqOne
	}
}

// Pin keeps a large item's value in place until Handle.Release is called with its token.
func (l *Locked) Pin(it Item) Pinned { return it.Pin() }
