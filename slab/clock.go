package slab

import "time"

// stepBackHold is longer than a turn or a tick.
const stepBackHold = 3 * time.Second

// BeforeStepBack delays the removal of expired items by the size of a step, for a moment. A turn or a tick that still has
// the old time would take new items for expired ones.
func (s *Store) BeforeStepBack(sizeMS int64) {
	s.stepsBackMS.Add(sizeMS)
	time.AfterFunc(stepBackHold, func() { s.stepsBackMS.Add(-sizeMS) })
}

// mayOutliveStep reports whether an expired item is live if nowMS was read before a recent step back.
func (s *Store) mayOutliveStep(it Item, nowMS int64) bool {
	sizeMS := s.stepsBackMS.Load()
	return sizeMS > 0 && it.ExpiresAtMS() > nowMS-sizeMS
}

// StepClock tells the store that the times which it receives have jumped, because the system clock was set. Expiry
// follows the step. The access clock does not, so idle times and the order of eviction are preserved; only the items
// that a running command or tick touches meanwhile get a wrong access time.
func (s *Store) StepClock(byMS int64) {
	s.startMS.Add(byMS)
	s.nowMS.Add(byMS)
	for i := range s.handles {
		s.handles[i].tickMS.Add(byMS)
	}
	s.census.complete.Store(0) // the totals may omit expired keys that are now valid again
}
