package slab

import "math"

// An expired item is invisible to clients, but a replica cannot always remove it. A change that the key's owner made
// before the expiry may still be on its way, and a touch or a partial change carries no value from which to rebuild the
// item. In a slot of another owner, an item therefore stays until it has expired by that owner's clock as well.

// OwnClock is the time of a slot whose items expire by the store's clock alone.
const OwnClock = math.MaxInt64

// ExpiryGraceMS is how much longer a replica keeps an expired item while it does not need the memory. The slot's next
// owner may have a clock that is behind, and extend the item's TTL.
const ExpiryGraceMS = 30_000

// UseOwnerClocks makes the store keep the items that expire after ownerMS(slot). That function returns a time of the
// slot's owner, such that the store has all changes that the owner made earlier; or it returns OwnClock. It is called
// under a shard lock. UseOwnerClocks is called before the loops run, but the tier may already be compacting.
func (s *Store) UseOwnerClocks(ownerMS func(slot uint16) int64) { s.ownerMS.Store(&ownerMS) }

// ownerTime returns the time of the owner of an item's slot, or OwnClock.
func (s *Store) ownerTime(it Item) int64 {
	if ownerMS := s.ownerMS.Load(); ownerMS != nil {
		return (*ownerMS)(uint16(it.stamp() & (Slots - 1)))
	}
	return OwnClock
}

// KeepEnded sets whether expired items stay in the store until they are removed or replaced. Lookups still miss them,
// and eviction still removes them. A replica of a Redis master needs this, because the master may have extended their
// TTL.
func (s *Store) KeepEnded(on bool) { s.keepsEnded.Store(on) }

// SetRecovering sets whether a log is being replayed. Its later records may extend a TTL that has ended by now, so
// eviction then removes an expired item only if it may evict a live one, or if Restore would otherwise fail. With a
// tier that has room, it treats expired items like live ones.
func (s *Store) SetRecovering(on bool) { s.recovers.Store(on) }

// EarliestNowMS returns a lower bound on the time of any later request. A loop reads the clock only between requests, so
// a loop that is busy or paused may be behind NowMS.
func (s *Store) EarliestNowMS() int64 {
	earliest := int64(math.MaxInt64)
	for i := range s.handles {
		earliest = min(earliest, s.handles[i].tickMS.Load())
	}
	return earliest
}

// awaitsOwner reports whether the owner of an expired item may still extend its TTL.
func (s *Store) awaitsOwner(it Item, graceMS int64) bool {
	return it.ExpiresAtMS() > s.ownerTime(it)-graceMS
}

// keepsExpired reports whether an expired item must stay unless its memory is needed.
func (s *Store) keepsExpired(it Item, nowMS int64) bool {
	return s.keepsEnded.Load() || s.isExpiryInDoubt(it, nowMS)
}

// isExpiryInDoubt reports whether an item that has expired by the caller's time may yet prove to be live.
func (s *Store) isExpiryInDoubt(it Item, nowMS int64) bool {
	return s.mayOutliveStep(it, nowMS) || s.awaitsOwner(it, ExpiryGraceMS) || s.hasJustArrived(it)
}

// hasJustArrived reports whether an item of another owner was stored or touched a moment ago. If it seems to have expired long ago,
// the owner's clock was set back, and its lower time has not arrived yet.
func (s *Store) hasJustArrived(it Item) bool {
	const momentS = 10
	return s.ownerTime(it) != OwnClock && idleSeconds(s.seconds(s.nowMS.Load()), it.accessed()) < momentS
}

// reclaimableKind is the version of deadKind for eviction. An item whose TTL may yet be extended counts as live,
// unless it could be evicted anyway: it was written recently, so the policy would evict live items in its place.
func (sh *shard) reclaimableKind(it Item, nowMS int64) Kind {
	s, kind := sh.store, sh.deadKind(it, nowMS)
	if kind != KindExpire {
		return kind
	}
	if s.refillsExpired() || (s.recovers.Load() || s.mayOutliveStep(it, nowMS) || s.awaitsOwner(it, 0)) && !s.mayEvict(it) {
		return 0
	}
	return kind
}

// refillsExpired reports whether recovery moves expired values to the tier, in case the log extends their TTL.
func (s *Store) refillsExpired() bool { return s.refillsTier() && !s.tiering.crowded.Load() }

// dropExpiredIfCrowded removes the expired values from the tier before they displace live ones, as they would after
// memory or the tier has been made smaller. No more expired values go to the tier afterwards.
func (h *Handle) dropExpiredIfCrowded(nowMS int64) {
	s := h.s
	if !s.refillsExpired() || !s.tiering.tier.IsNearlyFull() && !s.tierStubsFull() || s.tiering.crowded.Swap(true) {
		return
	}
	for i := range s.shards {
		h.restoreDiscardShard(uint16(i), func(it Item) bool {
			isExpired := it.OnTier() && it.has(bitExpiry) && it.expired(nowMS)
			if isExpired {
				s.shards[i].countDead(&h.tally, it)
			}
			return isExpired
		})
	}
}

// makeRoomToRestore is Restore's last resort after a failed search for memory, and reports whether another attempt is
// worthwhile. The argument says whether the store was recovering when that search began.
func (h *Handle) makeRoomToRestore(wasRecovering bool) bool {
	if !h.restoring {
		return false
	}
	if h.s.overdraw() {
		return true
	}
	if wasRecovering {
		h.s.SetRecovering(false)
		h.s.searchAgain()
		h.spent = 0
	}
	return wasRecovering
}
