package slab

// Scope says which items may be evicted beside those that are Evictable.
type Scope uint8

const (
	NoOther       Scope = iota
	OtherExpiring       // those that have an expiry
	EveryOther
)

// Order says which of them go first.
type Order uint8

const (
	UnusedFirst Order = iota // what was not used for long
	SeldomFirst              // what was read least
	AnyFirst
	EndingFirst // what expires soon
)

// SetPolicy says how memory is made of items that are not Evictable, from now on. At first none
// of them goes. Those that are Evictable are a cache, and go as ever.
func (s *Store) SetPolicy(which Scope, first Order) {
	s.policy.Store(uint32(which) | uint32(first)<<8)
	s.searchAgain()
}

func (s *Store) firstOf() Order { return Order(s.policy.Load() >> 8) }

// covers reports whether the policy lets items go that have an expiry, or have none.
func (s *Store) covers(expires bool) bool {
	scope := Scope(s.policy.Load())
	return scope == EveryOther || scope == OtherExpiring && expires
}

// mayGo reports whether memory may be made of a living item.
func (s *Store) mayGo(it Item) bool {
	return s.evicts && (it.Evictable() || s.covers(it.ExpiresAtMS() != 0) && it.DB() != tableDB)
}

// spares reports whether an item gets more time when its run's turn has come, and notes that it
// was asked.
func (s *Store) spares(v *victim, slot *uint64, it Item) bool {
	if !it.Evictable() {
		if v.sample.active {
			return v.sample.bytes >= sampledBytesMax || s.rank(v, *slot, it) > v.sample.rankMax
		}
		switch s.firstOf() {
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

// outlived reports whether an item was not used for so long that its reads do not count.
func (s *Store) outlived(v *victim, it Item) bool {
	return idleSeconds(v.now, it.accessed()) > v.idleMax && (it.Evictable() || s.firstOf() != SeldomFirst)
}

// isLow reports whether a number is among the lowest of those asked lately, one in share of them.
// The bound goes up by a step for each that is higher, and down by share-1 for each other.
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
