package replica

import "sync"

// ownEvictions tracks whether a replica in a --one-owner cluster has evicted keys that the owner still has. Such a
// replica still counts as in sync, because a full sync would only make it evict again. However, it is a worse choice
// for the next owner.
type ownEvictions struct {
	mu    sync.Mutex
	seen  int64   // the store's count of evictions, excluding evictions replicated from the owner
	slots slotSet // the slots that have had no full sync since the last eviction
}

// HasEvicted reports whether this node is a replica in a --one-owner cluster, and may lack keys because it has evicted
// them. The caller polls this method.
func (r *Replicator) HasEvicted() bool {
	if !r.OneOwner() {
		return false
	}
	e := &r.evictions
	e.mu.Lock()
	defer e.mu.Unlock()
	e.observe(r.env.Store.Stats().Evictions)
	if r.ownership.executes(0) { // the owner's keys are complete by definition
		e.slots = slotSet{}
	}
	return e.slots != slotSet{}
}

// forgetEvictions records that a full sync of some slots begins.
func (r *Replicator) forgetEvictions(slots *slotSet) {
	if !r.OneOwner() {
		return
	}
	e := &r.evictions
	e.mu.Lock()
	defer e.mu.Unlock()
	e.observe(r.env.Store.Stats().Evictions)
	for i, w := range slots {
		e.slots[i] &^= w
	}
}

// observe records the store's eviction count, which decreases when a client resets the statistics. mu is held.
func (e *ownEvictions) observe(count int64) {
	if count != e.seen && count > 0 {
		for i := range e.slots {
			e.slots[i] = ^uint64(0)
		}
	}
	e.seen = count
}
