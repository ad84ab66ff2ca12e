package slab

// Scope selects the items that may be evicted in addition to the Evictable ones.
type Scope uint8

const (
	NoOther       Scope = iota
	OtherExpiring       // items that have an expiry
	EveryOther
)

// Order selects which of those items are evicted first.
type Order uint8

const (
	UnusedFirst Order = iota // least recently used
	SeldomFirst              // least frequently used
	AnyFirst
	EndingFirst // earliest expiry
)

// SetPolicy sets the eviction policy for items that are not Evictable. By default none of them is evicted. Evictable
// items form a cache and are evicted under any policy.
func (s *Store) SetPolicy(which Scope, first Order) {
	s.policy.Store(uint32(which) | uint32(first)<<8)
	s.searchAgain()
}

func (s *Store) evictionOrder() Order { return Order(s.policy.Load() >> 8) }

// The method `covers` reports whether the policy allows evicting an item. The parameter `expires` says whether the item
// has an expiry time.
func (s *Store) covers(expires bool) bool {
	scope := Scope(s.policy.Load())
	return scope == EveryOther || scope == OtherExpiring && expires
}

// mayEvict reports whether a live item may be evicted.
func (s *Store) mayEvict(it Item) bool {
	return s.evicts && (it.Evictable() || s.covers(it.ExpiresAtMS() != 0) && it.DB() != tableDB)
}

// The method `spares` reports whether an item of the victim run gets another chance. If the item is spared because of
// its frequency, the frequency is lowered.
func (s *Store) spares(v *victim, slot *uint64, it Item) bool {
	if !it.Evictable() {
		if v.sample.active {
			return v.sample.bytes >= sampledBytesMax || s.rank(v, *slot, it) > v.sample.rankMax
		}
		switch s.evictionOrder() {
		case UnusedFirst:
			idle := idleSeconds(v.now, it.accessed())
			return !v.isLow(1<<32/(uint64(idle)+1), 2)
		case AnyFirst:
			v.dice = v.dice*6364136223846793005 + 1442695040888963407
			return v.dice>>63 != 0
		case EndingFirst:
			return !v.isLow(uint64(max(0, it.ExpiresAtMS()-v.nowMS)), 4)
		}
	}
	switch {
	case *slot&freqMask == 0, v.queue == queueMain && s.outlived(v, it):
		return false
	case v.queue == queueSmall:
		*slot = *slot&^freqMask | *slot&freqMask>>1&freqMask
	default:
		*slot -= freqOne
	}
	return true
}

// The predicate `outlived` reports whether an item has been idle for so long that its earlier reads no longer count.
func (s *Store) outlived(v *victim, it Item) bool {
	return idleSeconds(v.now, it.accessed()) > v.idleMax && (it.Evictable() || s.evictionOrder() != SeldomFirst)
}

// isLow reports whether n is among the lowest 1/share of recent values. It estimates that quantile by raising a
// threshold one step for each value above it, and lowering it share-1 steps for each value at or below it.
func (v *victim) isLow(n, share uint64) bool {
	const steps, least, most = 64, 64, 1 << 50
	v.low = min(max(v.low, least), most)
	if n > v.low {
		v.low += v.low / steps
		return false
	}
	v.low -= v.low / steps * (share - 1)
	return true
}
