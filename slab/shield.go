package slab

// If only one of memcache and Redis requires a login, clients of the other protocol must not be able to evict the data
// that the login protects. Under every policy, all keys are then stored in fixed runs, separate from the cache's items.
//
//   1. Under ShieldKeys, keys are evicted only when they fill their own part of the memory (arena.fixedFull).
//   2. Under ShieldCache, keys get memory only if it is free, and never cause the eviction of a cache item. The cache
//      leaves 1/fixedRest of the limit to keys, so that a full cache does not starve them.

// A Shield selects the data that the other protocol cannot evict.
type Shield uint32

// The shields.
const (
	NoShield Shield = iota
	ShieldKeys
	ShieldCache
)

// shieldedRunsMax limits the runs that an eviction search scans under ShieldKeys. The queues may hold nothing but keys
// that were stored before the shield was set, and the search must not evict those.
const shieldedRunsMax = 4 * reclaimPatience

// SetShield changes the shield.
func (s *Store) SetShield(to Shield) {
	if s.cache.shield.Swap(uint32(to)) != uint32(to) {
		a := &s.arena
		a.mu.Lock()
		a.shieldsCache = to == ShieldCache && s.evicts
		a.noteCacheExcess()
		a.mu.Unlock()
		s.searchAgain()
	}
}

func (s *Store) shield() Shield { return Shield(s.cache.shield.Load()) }

// The method `queues` reports whether keys are stored in the same eviction queues as the cache's items. The parameter
// `expires` selects keys with an expiry or keys without one.
func (s *Store) queues(expires bool) bool { return s.covers(expires) && s.shield() == NoShield }

// isSampled reports whether a sample may include an item. Tier stubs are included under ShieldKeys, because they can
// fill the fixed runs.
func (s *Store) isSampled(it Item) bool {
	return !it.Evictable() || s.shield() == NoShield || s.shield() == ShieldKeys && it.OnTier()
}

// The method `keeps` reports whether this search must leave an item in the store.
func (v *victim) keeps(sh *shard, it Item) bool {
	if sh.isExempt(it, v.nowMS) {
		return true
	}
	shield := sh.store.shield()
	if shield == NoShield || v.aging || sh.reclaimableKind(it, v.nowMS) != 0 {
		return false
	}
	if it.Evictable() {
		return shield == ShieldCache && (v.sample.active || v.forKeys)
	}
	if shield == ShieldKeys && !v.sample.active {
		v.metKeys = v.metKeys || v.queue != queueFixed
		return true
	}
	return false
}

// searchShielded is the version of searchRuns that is used while a shield is set. It samples keys only to make room for
// other keys. Admit's search also samples keys if the queues are empty or still hold keys.
func (s *Store) searchShielded(v *victim, spent *int, before int, fixed bool) bool {
	if fixed && s.evictSampled(v) {
		return true
	}
	v.metKeys = false
	return s.searchQueues(v, spent, before, fixed) || v.waits && (v.metKeys || v.only) && s.evictSampled(v)
}

// reclaimForKeys is like reclaim, but for a key that needs memory.
func (h *Handle) reclaimForKeys(fixed bool) bool {
	if h.s.shield() != ShieldCache {
		return h.reclaim(fixed)
	}
	h.victim.forKeys = true
	defer func() { h.victim.forKeys = false }()
	return h.reclaim(true)
}

// The method `withheld` returns how many free runs a queue may not take, because they are reserved for the keys.
func (a *arena) withheld(q queue) int {
	if !a.shieldsCache || q != queueSmall && q != queueMain {
		return 0
	}
	return max(0, a.limit/fixedRest-a.queues[queueFixed].runs-a.cacheExcess)
}

// noteCacheExcess lets the cache shrink gradually if it exceeds its share, for example after a restart or after the
// limit was lowered. The cache must then free two runs for each run that it allocates.
func (a *arena) noteCacheExcess() {
	a.cacheExcess = 0
	a.cacheExcess = max(0, a.withheld(queueSmall)-max(0, a.ceiling-a.inUse-a.kept())-1)
}
