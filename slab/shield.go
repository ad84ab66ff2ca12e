package slab

// Where only one of memcache and Redis needs a login, the other one's clients must not be able to evict its data. All
// keys then lie in fixed runs, apart from the cache's items, whatever the policy.
//
//  1. Under ShieldKeys, keys are evicted only when they fill their own part of the memory (arena.fixedFull).
//  2. Under ShieldCache, keys may use any free memory, but displace items only until they have 1/fixedRest of it.

// A Shield says whose data the other protocol cannot evict.
type Shield uint32

// The shields.
const (
	NoShield Shield = iota
	ShieldKeys
	ShieldCache
)

// shieldedRunsMax bounds a search under ShieldKeys, which may meet only keys that were stored before the shield.
const shieldedRunsMax = 4 * reclaimPatience

// SetShield changes the shield.
func (s *Store) SetShield(to Shield) {
	if s.cache.shield.Swap(uint32(to)) != uint32(to) {
		s.searchAgain()
	}
}

func (s *Store) shield() Shield { return Shield(s.cache.shield.Load()) }

// queues reports whether keys with an expiry, or without one, share the queues with the cache's items.
func (s *Store) queues(expires bool) bool { return s.covers(expires) && s.shield() == NoShield }

// isSampled reports whether a sample may have an item. The cache's items on flash can fill the fixed runs, so they count.
func (s *Store) isSampled(it Item) bool {
	return !it.Evictable() || s.shield() == NoShield || s.shield() == ShieldKeys && it.OnTier()
}

// keeps reports whether this search must leave an item in the store.
func (v *victim) keeps(sh *shard, it Item) bool {
	if sh.stays(it, v.nowMS) {
		return true
	}
	shield := sh.store.shield()
	if shield == NoShield || v.aging || sh.deadKind(it, v.nowMS) != 0 {
		return false
	}
	if it.Evictable() {
		return shield == ShieldCache && v.sample.active
	}
	if shield == ShieldKeys && !v.sample.active {
		v.metKeys = v.metKeys || v.queue != queueFixed
		return true
	}
	return false
}

// searchShielded is searchRuns under a shield. It samples keys only to make room among them. Admit's search, which
// waits, also does so if the queues are empty, or still hold keys.
func (s *Store) searchShielded(v *victim, spent *int, before int, fixed bool) bool {
	if fixed && s.evictSampled(v) {
		return true
	}
	v.metKeys = false
	return s.searchQueues(v, spent, before, fixed) || v.waits && (v.metKeys || v.only) && s.evictSampled(v)
}

// displacesCache reports whether keys that grow by so many runs would take more than some eighths of the memory from a
// shielded cache. The arena is locked.
func (s *Store) displacesCache(need, eighths int) bool {
	a := &s.arena
	return s.shield() == ShieldCache && a.queues[queueFixed].runs+need >= eighths*a.limit/fixedRest
}

// mayOverdraw reports whether a running command may take memory that the cache will have to repay. It gets another
// eighth, so that an ordinary transaction does not fail halfway.
func (s *Store) mayOverdraw() bool {
	s.arena.mu.Lock()
	defer s.arena.mu.Unlock()
	return !s.displacesCache(0, 2)
}
