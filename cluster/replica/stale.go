package replica

import (
	"context"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/wire"
)

// A slot becomes stale on this node when other nodes continue to serve it without this node. A full sync or hinted
// handoff makes the slot current again. If no other replica is left, the node may regain the slot without a sync or a
// handoff. The slot then starts empty, unless the voters have chosen this node for its older copy
// (topology.State.PreferSurvivor).
// If another node owns such a slot, this node asks for a sync, because that owner may have keys. Stale slots that the
// node will not get again are purged to free their memory.

// purgeRetry is the delay before a failed purge of stale slots is retried.
const purgeRetry = time.Second

// markStale records the slots that a new table makes stale. It also empties any stale slots that this node regains
// without a sync. mu is held.
func (r *Replicator) markStale(old, s *topology.State) {
	self, regained := r.env.Self(), []uint16(nil)
	first, m := old == nil || old.Table == nil, s.Member(self)
	if m != nil && m.Generation != r.env.Generation {
		return // the voters have yet to decide which slots in the data directory are current
	}
	joined := first && s.Epoch > 1 && m != nil // a new member may get slots that only a dead node had
	restarted := !first && m != nil && old.Member(self) != nil && old.Member(self).Generation != m.Generation
	first = first || restarted
	unsynced, lost := &topology.Copy{To: self}, 0
	for slot := range uint16(route.Slots) {
		had, has, owns := first || old.Table.Has(slot, self), s.Table.Has(slot, self), s.Table.Owner(slot) == self
		if has {
			r.partial.remove(slot)
		}
		switch {
		case has && m != nil && m.Survivor && !joined:
			r.stale.remove(slot)
		case has && (joined || r.stale.has(slot)):
			if owns {
				lost++
			} else if !joined {
				unsynced.Slots = append(unsynced.Slots, slot)
			}
			regained = append(regained, slot)
			r.stale.remove(slot)
		case owns && (restarted && r.startedEmpty || !had && r.round[slot].Load() == 0):
			lost++
		case had && !has:
			r.stale.add(slot)
			r.ownership.purged.remove(slot)
			if first && r.round[slot].Load() != 0 { // a sync began before this node learned that the cluster had readmitted it
				r.stale.remove(slot)
			}
		}
	}
	if m != nil && m.Survivor && old != nil && (old.Member(self) == nil || !old.Member(self).Survivor) {
		r.env.Log.Warn("all current copies are lost: this node continues with its older copy")
	}
	if lost > 0 {
		r.env.Log.Warn("no node has a copy of some slots, so they continue empty, and any keys that they had are lost", "slots", lost)
	}
	r.emptySlots(regained)
	if len(unsynced.Slots) > 0 {
		r.env.Log.Warn("this node has become a replica without a sync, and asks for a full copy", "slots", len(unsynced.Slots))
		r.running.Go(func() { r.reportUnsynced(unsynced) })
	}
}

// reportUnsynced asks the voters to drop this node's replicas of some slots, and repeats the request until the replicas
// are dropped.
func (r *Replicator) reportUnsynced(c *topology.Copy) {
	stopped, stop := r.stopContext()
	defer stop()
	for r.env.Self() == c.To {
		ctx, cancel := context.WithTimeout(stopped, voterTimeout)
		err := r.env.ReportStale(ctx, c)
		if cancel(); err == nil {
			return
		}
		r.env.Log.Warn("could not yet report that this node needs a full copy", "error", err)
		select {
		case <-stopped.Done():
			return
		case <-time.After(reportRetry):
		}
	}
}

// emptySlots empties slots at once. Their memory is reclaimed lazily.
func (r *Replicator) emptySlots(slots []uint16) {
	if len(slots) == 0 {
		return
	}
	var set slotSet
	now := r.env.Store.Sequences()
	for _, slot := range slots {
		r.env.Store.RestoreFlush(now[slot]<<slotBits | uint64(slot))
		set.add(slot)
	}
	r.logFlush(&set, (*[route.Slots]uint64)(now))
}

// markUnfinishedSyncsStale marks the slots that a removed node has begun to receive, but that its last table does not give
// it. mu is held.
func (r *Replicator) markUnfinishedSyncsStale() {
	s := r.ownership.latest
	if s == nil || s.Table == nil {
		return
	}
	for slot := range uint16(route.Slots) {
		if r.round[slot].Load() != 0 && !s.Table.Has(slot, r.env.Self()) {
			r.stale.add(slot)
		}
	}
}

// emptyStale empties the stale slots after this node has left the cluster.
func (r *Replicator) emptyStale() {
	var slots []uint16
	for slot := range uint16(route.Slots) {
		if r.stale.has(slot) {
			slots = append(slots, slot)
			r.stale.remove(slot)
		}
	}
	r.emptySlots(slots)
}

// schedulePurge starts removing the data of stale slots that this node will not get again. s must be an adopted state,
// so that the changes made before it are already being sent. Slots that became stale in a newer state are not purged
// yet, because their replicas would receive the deletions.
func (r *Replicator) schedulePurge(s *topology.State) {
	m := s.Member(r.env.Self())
	if m == nil || m.Down || m.Generation != r.env.Generation {
		return
	}
	var slots slotSet
	for slot := range uint16(route.Slots) {
		if r.stale.has(slot) && !s.Table.Has(slot, m.ID) {
			slots.add(slot)
		}
	}
	for slot := range s.TargetSlots(m.ID) {
		slots.remove(slot)
	}
	o := &r.ownership
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.unwanted = slots; !o.purging {
		o.purging = true
		r.running.Go(r.purgeUnwanted)
	}
}

// purgeUnwanted removes unwanted slots until none is left.
func (r *Replicator) purgeUnwanted() {
	ctx, cancel := r.stopContext()
	defer cancel()
	o := &r.ownership
	for {
		o.mu.Lock()
		slots := o.unwanted
		for i := range slots {
			slots[i] &^= o.purged[i]
		}
		if slots == (slotSet{}) || ctx.Err() != nil {
			o.purging = false
			o.mu.Unlock()
			return
		}
		o.mu.Unlock()
		reply, err := r.request(ctx, r.env.Self(), 0, appendSet(newFrame(framePurge), &slots))
		if err == nil && string(reply) == replyApplied {
			o.mu.Lock()
			for i := range slots {
				o.purged[i] |= slots[i]
			}
			o.mu.Unlock()
			continue
		}
		select {
		case <-ctx.Done():
		case <-time.After(purgeRetry):
		}
	}
}

// startPurge starts removing the slots of a framePurge on a loop.
func (r *Replicator) startPurge(b []byte, loop int) func(*wire.Out) (done bool) {
	slots := parseSet(b)
	for slot := range uint16(route.Slots) {
		if slots.has(slot) && r.stale.has(slot) {
			r.partial.add(slot)
		}
	}
	return r.newPurge(loop, func(slot uint16) bool { return slots.has(slot) && r.stale.has(slot) }, func(slotFilter) {})
}

// stopContext returns a context that ends when the Replicator is closed.
func (r *Replicator) stopContext() (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.Background())
	stop := r.stop // read now: the goroutine may outlive the caller
	go func() {
		select {
		case <-stop:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}
