package slab

import "sync/atomic"

// Memcache clients normally share database 0 with Redis clients. While the two protocols have separate keys
// (redis.share_keys), memcache clients use CacheDB, which no other client can select. Cache items that were stored
// before a change of mode move to the current database when they are next used. In database 0, the cache items are the
// evictable strings.

// CacheDB holds the cache's items while memcache and Redis clients are separated.
const CacheDB = freshDBs - 1

// cacheState is the Store's state for separating and shielding the cache.
type cacheState struct {
	separate atomic.Bool
	used     atomic.Bool   // CacheDB may have items
	changes  atomic.Uint32 // counts changes to the shards' cacheMarks
	flushes  atomic.Uint32 // counts calls of FlushCache
	shield   atomic.Uint32 // a Shield
}

// SeparateCache selects the database of the cache's clients, and reports whether the mode changed.
func (s *Store) SeparateCache(on bool) (changed bool) {
	if on {
		s.NoteCacheDB()
	}
	return s.cache.separate.Swap(on) != on
}

// CacheDatabase returns the database that the cache's clients use. The result `strays` is true if the other database
// may still hold cache items, in which case the caller must call AdoptItem.
func (s *Store) CacheDatabase() (db uint16, strays bool) {
	if s.cache.separate.Load() {
		return CacheDB, true
	}
	return 0, s.cache.used.Load()
}

// NoteCacheDB records that CacheDB may have items.
func (s *Store) NoteCacheDB() {
	if !s.cache.used.Load() {
		s.cache.used.Store(true)
	}
}

// CacheSees reports whether an item of a database is visible to the cache's clients.
func (s *Store) CacheSees(db uint16, evictable bool) bool {
	return db == CacheDB || db == 0 && (evictable || !s.cache.separate.Load())
}

// AdoptItem looks for a cache item with k's name in the other database, and moves it to k's database. The item is not
// moved if k's database already holds a newer item or another protocol's key. If the item's value is in the tier, or
// there is no memory for the move, the item is evicted instead.
func (h *Handle) AdoptItem(k *Key, nowMS int64) {
	other := *k
	other.DB = CacheDB - k.DB
	other.Hash = hash(h.s.seed, other.DB, k.Bytes)
	source := h.Lock(&other)
	defer source.Unlock()
	it, found := source.Find(nowMS)
	if found != Hit || it.IsObject() || other.DB == 0 && !it.Evictable() {
		return
	}
	target := h.Under(k)
	defer target.Settle()
	there, found := target.Find(nowMS)
	if found == Hit && there.stamp() < it.stamp() && (k.DB == CacheDB || there.Evictable()) { // the newer item came from a cluster node with the opposite redis.share_keys setting
		target.Remove(there)
		found = Miss
	}
	if found != Hit && !it.OnTier() {
		spec := Spec{ValueLen: it.ValueLen(), Flags: it.Flags(), ExpiresAtMS: it.ExpiresAtMS(), CAS: it.CAS(), Evictable: it.Evictable()}
		if moved, err := h.Reserve(k, spec); err == nil {
			moved.CopyValue(0, it)
			moved.setMarks(it.Marks())
			target.Put(moved, nowMS)
		}
	}
	source.Remove(it)
}

// FlushCache invalidates the cache's items and leaves all other keys unchanged. It emits no Effect: the caller persists
// and replicates CacheMarks.
func (s *Store) FlushCache() {
	for i := range s.shards {
		sh := &s.shards[i]
		sh.lock()
		for j, seq := range sh.seqs {
			slot := uint16(j<<sh.bits) | sh.first
			if s.flushTo != nil {
				seq = s.flushTo(slot, seq)
			}
			sh.markCache(slot, seq)
		}
		sh.mu.Unlock()
	}
	s.cache.changes.Add(1)
	s.cache.flushes.Add(1)
	s.noteFlush()
	s.reportFlush()
}

// markCache invalidates a slot's cache items up to sequence seq.
func (sh *shard) markCache(slot uint16, seq uint64) {
	if sh.cacheMarks == nil {
		sh.cacheMarks = make([]uint64, len(sh.seqs))
	}
	at := &sh.cacheMarks[slot>>sh.bits]
	*at = max(*at, seq)
	sh.flushed = true
	sh.forgetCounts()
}

// isCacheFlushed reports whether FlushCache has covered an item of database 0 or CacheDB.
func (sh *shard) isCacheFlushed(it Item) bool {
	stamp := it.stamp()
	return sh.cacheMarks != nil && stamp>>slotBits <= sh.cacheMarks[stamp&(Slots-1)>>sh.bits]
}

// CacheMarks returns, for each slot, the sequence up to which FlushCache invalidated items. It returns nil if
// FlushCache was never called.
func (s *Store) CacheMarks() []uint64 {
	if s.CacheMarkChanges() == 0 {
		return nil
	}
	return s.bySlot(false, func(sh *shard) []uint64 { return sh.cacheMarks })
}

// CacheMarkChanges returns a counter that increases whenever CacheMarks changes.
func (s *Store) CacheMarkChanges() uint32 { return s.cache.changes.Load() }

// CacheFlushes returns the number of FlushCache calls.
func (s *Store) CacheFlushes() uint32 { return s.cache.flushes.Load() }

// RestoreCacheMarks applies the marks that CacheMarks returned before a restart, or on a slot's owner.
func (s *Store) RestoreCacheMarks(marks []uint64) {
	for slot, seq := range marks[:min(len(marks), Slots)] {
		if seq == 0 {
			continue
		}
		sh := &s.shards[uint16(slot)&s.shardMask]
		sh.lock()
		sh.markCache(uint16(slot), seq)
		sh.sawStamp(seq<<slotBits | uint64(slot))
		sh.mu.Unlock()
	}
	s.cache.changes.Add(1)
}
