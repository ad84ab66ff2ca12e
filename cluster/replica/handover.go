package replica

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
)

// A handover is a pending release of slots to their new owner.
type handover struct {
	to    route.NodeID
	slots *slotSet
	frame []byte
	after map[*follower]uint64 // frames that must be confirmed first
}

// handOverHeld hands over the slots that this node holds but does not own.
func (snd *sender) handOverHeld(s *topology.State) {
	for to, slots := range snd.ownership.takeHandovers(s) {
		snd.handOver(to, slots, s.Epoch)
	}
}

// handOver releases slots to their new owner. It waits until the other followers have acknowledged all changes;
// otherwise a follower could receive an old change after a new one. The new owner itself receives the changes before
// the release. Syncs of other slots do not delay the release.
func (snd *sender) handOver(to route.NodeID, slots *slotSet, epoch uint64) {
	h := &handover{to: to, slots: slots, frame: snd.ownership.releaseFrame(slots, epoch), after: map[*follower]uint64{}}
	for _, f := range snd.followers {
		f.seal()
		switch c := snd.syncs[f.id]; {
		case f.id == to:
		case c != nil && c.slots.intersects(slots):
			h.after[f] = f.sealed
		default:
			h.after[f] = min(f.lastChange, f.sealed)
		}
	}
	snd.handovers = append(snd.handovers, h)
	snd.busy.Store(true)
}

// releaseFrame returns the frameRelease for slots, with the sequences after which their new owner continues. If an
// inherited slot moves again before takeInherited has processed it, no replica has the slot's sequence, so the new
// owner performs a failover.
func (o *ownership) releaseFrame(slots *slotSet, epoch uint64) []byte {
	b := appendSet(binary.LittleEndian.AppendUint64(newFrame(frameRelease), epoch), slots)
	o.mu.Lock()
	defer o.mu.Unlock()
	for slot := range slots.all {
		b = binary.LittleEndian.AppendUint64(b, max(o.last[slot].Load(), o.inheritedAt[slot]))
	}
	return b
}

// handOverFirst gives pending handovers priority over all other work for up to handoverPriorityMax, because requests
// wait for them.
func (snd *sender) handOverFirst() {
	defer snd.r.nudge() // this loop may consume nudges meant for sender.run
	timeout := time.NewTimer(handoverPriorityMax)
	defer timeout.Stop()
	for snd.pumpFollowers(); len(snd.handovers) > 0; snd.pumpFollowers() {
		select {
		case <-snd.r.nudged:
		case <-timeout.C:
			return
		case <-snd.r.stop:
			return
		}
		snd.flush()
	}
}

func (snd *sender) endHandovers() {
	snd.handovers = slices.DeleteFunc(snd.handovers, func(h *handover) bool {
		for f, n := range h.after {
			if f.acked < n && !f.failed || f.staleSlots != (slotSet{}) { // otherwise the new owner could serve data that f lacks, and then die
				return false
			}
		}
		f := snd.follower(h.to)
		if f.failed { // the release would be dropped
			return false
		}
		f.seal()
		f.enqueue(h.frame)
		f.pump()
		return true
	})
	idle := len(snd.handovers) == 0
	for _, f := range snd.followers {
		idle = idle && (f.acked == f.sealed || f.failed) && len(f.unsentReleases) == 0
	}
	snd.busy.Store(!idle)
}

// Resigned reports whether this node has handed over everything that other nodes wait for.
func (r *Replicator) Resigned() bool { return r.hasHandedOver(2) }

// Released is like Resigned, but is for a leaving node, which must also have handed over the slots that have no other
// replica. It must have seen a state in which it is registered and has no replica left. Otherwise its slots would not be
// stale, and it would keep their keys after its removal.
func (r *Replicator) Released() bool {
	if s := r.ownership.latestState(); s != nil && s.Table != nil {
		m := s.Member(r.env.Self())
		if _, replicas := s.Table.Count(r.env.Self()); replicas > 0 || m != nil && m.Generation != r.env.Generation {
			return false
		}
	}
	return r.hasHandedOver(1)
}

// hasHandedOver reports whether this node has delivered all its changes and owns no slot that has at least the given
// number of replicas.
func (r *Replicator) hasHandedOver(copies int) bool {
	latest := r.ownership.latestState()
	t := r.env.Router.Load()
	if t == nil {
		return true
	}
	if latest == nil || r.sender.adopted.Load() < latest.Epoch || r.sender.busy.Load() {
		return false
	}
	for slot := range uint16(route.Slots) {
		if t.Owner(slot) == r.env.Self() && len(t.Replicas(slot)) >= copies {
			return false
		}
	}
	return true
}
