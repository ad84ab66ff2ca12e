package replica

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
)

// ownership tracks which slots this node owns and which of them it may serve. A newly owned slot is closed until its
// previous owner releases it or is failed over. Lock order: receiverState.applyMu, then mu.
type ownership struct {
	env            *Env
	last           *sequences
	startReconcile func() // starts Replicator.reconcileAll

	// Written under mu, and read without it.
	whole       atomic.Bool   // one node owns all slots; see oneowner.go
	closedCount atomic.Int64  // number of closed slots
	closed      atomicSlotSet // slots that are owned, but not served yet
	mine        atomicSlotSet // owned in the adopted state or in a later one
	pause       atomic.Int64  // the longest time that a slot was closed during a handover, in ns

	// ownAfter is the sequence that the store had when a slot was added to ownership.mine. The queue may still have
	// earlier changes, such as the deletions of a reset. Those changes must not be sent to the replicas.
	ownAfter sequences
	// registeredIn is the epoch of the table from which a restarted process learned that the voters had registered it.
	// It is math.MaxUint64 until then, and 0 if this process has joined the cluster itself.
	registeredIn atomic.Uint64
	leftOver     atomicSlotSet // slots that a restarted process has not owned since it was registered

	// halfApplied holds the slots in which a replicated change to a container has failed. The container has the change's
	// stamp, so it ignores a repetition, and checksums show no difference. A slot stays in the set until a full copy
	// begins, takeInherited makes this node's data the reference, or the node leaves the cluster.
	halfApplied atomicSlotSet

	mu            sync.Mutex // guards the following fields
	latest        *topology.State
	published     *topology.State   // set to the latest state once the loops use its table
	pendingStates []*topology.State // states with a new table that the sender has yet to adopt, newest last
	standalone    *topology.State   // the state after leaving a cluster; kept here until it is adopted, because a newer state may follow at once
	restarted     bool              // the voters do not know yet that this process has restarted and lost its memory

	closedAt           [route.Slots]time.Time
	movedAt            [route.Slots]time.Time    // see noteMoves
	previousOwner      [route.Slots]route.NodeID // the node that must release the slot; after a restart, this node itself
	previousGeneration [route.Slots]int64        // generation of that owner's process; a newer process has nothing to release
	lastForeignEpoch   [route.Slots]uint64       // the last epoch in which another node owned the slot
	released           [route.Slots]uint64       // the epoch in which this node last began or ceased to hold the slot
	silent             slotSet                   // slots whose previous owner has since been declared dead; that node may have returned without their data
	ownedSince         [route.Slots]uint64       // epoch of the first known table in which this node owns the slot
	opened             slotSet                   // slots opened since the last recheckHints
	openedAt           [route.Slots]uint64       // the slot's sequence when it opened; this node's own changes follow

	// The field `holds` is the set of slots for which this node has all changes, and for which no other node executes
	// requests. If this node holds a slot but does not own it, it hands the slot over to the owner. Each handover has a
	// later epoch than the one before, so a late or repeated release is recognized. A node that was declared dead ceases
	// to hold the slots that it has lost, because their next owner does not wait for a release.
	holds        slotSet
	mustHandOver bool // a release included slots that this node does not own

	reconcileSlots slotSet             // slots of dead owners whose replicas are being reconciled, see failover.go
	reconciling    bool                // reconcileAll is running
	inherited      slotSet             // owned slots, taken over from a dead owner, that verifyInherited has not processed yet
	inheritedAt    [route.Slots]uint64 // for an inherited slot, the sequence at which this node's own changes begin

	unwanted slotSet // stale slots that this node will not get again
	purged   slotSet // stale slots with no data left
	purging  bool    // purgeUnwanted is running

	hintBackups map[backupID]*hintSet // hints stored on behalf of other owners
	hintsMade   int                   // hint sets opened by this process
}

func (o *ownership) isOpen(slot uint16) bool {
	return o.closedCount.Load() == 0 || !o.closed.has(slot)
}

// executes reports whether this node executes the requests of a slot.
func (o *ownership) executes(slot uint16) bool {
	t := o.env.Router.Load()
	return t != nil && t.Owner(slot) == o.env.Self() && o.isOpen(slot)
}

// latestState returns the newest known state; nil before the first.
func (o *ownership) latestState() *topology.State {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.latest
}

// acquireSlots closes newly owned slots until their previous owner releases them. It opens the slots that no longer
// need a release. mu is held.
func (o *ownership) acquireSlots(old, s *topology.State) {
	self, now := o.env.Self(), time.Now()
	m := s.Member(self)
	o.noteRegistration(s)
	deposed := m != nil && old != nil && m.HasFailedSince(old.Epoch)
	o.noteMoves(old, s, now)
	var dead []uint16
	stored := sync.OnceValue(o.env.Store.Sequences)
	for slot := range uint16(route.Slots) {
		if s.Table.Owner(slot) != self {
			if o.inherited.remove(slot); deposed {
				o.holds.remove(slot)
				o.released[slot] = max(o.released[slot], s.Epoch)
			}
			continue
		}
		if !o.mine.has(slot) {
			o.ownAfter.advance(slot, stored()[slot])
			o.mine.add(slot)
		}
		if old == nil || old.Table == nil || old.Table.Owner(slot) != self {
			o.ownedSince[slot] = s.Table.Epoch
		}
		if o.isOpen(slot) && !o.closeSlot(old, s, slot, now) {
			o.holds.add(slot)
			continue
		}
		who := s.Member(o.previousOwner[slot])
		isGone := who == nil || who.Generation != o.previousGeneration[slot] || who.Down && !who.Resigned && (who.Refuses || o.env.Leased == nil)
		switch {
		case o.restarted, o.reconcileSlots.has(slot):
		case (isGone || who.ID == self) && o.mayBeLeased(s, slot, now):
			o.silent.add(slot)
		case o.previousOwner[slot] == self:
			o.last.advance(slot, stored()[slot])
			o.openSlot(slot)
			o.holds.add(slot)
		case isGone:
			dead = append(dead, slot)
		case who.HasFailedSince(o.lastForeignEpoch[slot]): // the previous owner may be alive and still hold a lease; see failOverOverdue
			o.silent.add(slot)
		}
	}
	o.failOver(dead)
}

// noteRegistration records whether the voters have registered this process, and which slots are left over from the
// node's previous process. mu is held.
func (o *ownership) noteRegistration(s *topology.State) {
	self := o.env.Self()
	m := s.Member(self)
	o.restarted = m != nil && m.Generation != o.env.Generation
	for slot := range uint16(route.Slots) {
		if o.restarted {
			o.leftOver.add(slot)
		} else if o.leftOver.has(slot) && s.Table.Owner(slot) == self {
			o.leftOver.remove(slot)
		}
	}
	if o.restarted {
		o.registeredIn.Store(math.MaxUint64)
	} else {
		o.registeredIn.CompareAndSwap(math.MaxUint64, s.Table.Epoch)
	}
}

// closeSlot closes a newly owned slot if its previous owner was another node or process. It reports whether it
// closed the slot.
func (o *ownership) closeSlot(old, s *topology.State, slot uint16, now time.Time) bool {
	before, epoch := route.NodeID(0), uint64(0)
	if old != nil && old.Table != nil {
		before, epoch = old.Table.Owner(slot), old.Epoch
	}
	switch {
	case before == o.env.Self() && o.awaitsVoters(s, slot) && !o.awaitsVoters(old, slot): // the stored state was outdated
	case before == o.env.Self():
		return false
	case before == 0 && !o.awaitsVoters(s, slot):
		return false
	case before == 0:
		before = o.env.Self()
	case o.released[slot] > epoch:
		return false
	}
	o.previousOwner[slot], o.lastForeignEpoch[slot], o.closedAt[slot] = before, epoch, now
	o.silent.remove(slot)
	if old != nil {
		if m := old.Member(before); m != nil {
			o.previousGeneration[slot] = m.Generation
		}
	}
	o.closed.add(slot)
	o.closedCount.Add(1)
	return true
}

// awaitsVoters reports whether a restarted process must keep one of its slots closed until the voters have registered
// it, because another node may have a better copy. The state on disk may predate that copy, so at level quorum the
// process always waits.
func (o *ownership) awaitsVoters(s *topology.State, slot uint16) bool {
	return o.restarted && (len(s.Table.Replicas(slot)) > 1 || o.env.Leased != nil)
}

// inherit opens slots whose previous owner is dead. That owner's last changes are lost, so the sequences skip ahead to
// avoid reissuing the CAS tokens of those changes.
func (o *ownership) inherit(slots []uint16) {
	if len(slots) == 0 {
		return
	}
	now, list := o.env.Store.Sequences(), make([]uint64, route.Slots)
	for _, slot := range slots {
		list[slot] = now[slot] + sequencesAhead
		o.inheritedAt[slot] = list[slot]
	}
	o.env.Store.RestoreSequences(list, 0)
	for _, slot := range slots {
		o.openSlot(slot)
		o.holds.add(slot)
		o.inherited.add(slot)
		o.released[slot] = max(o.released[slot], o.ownedSince[slot])
	}
	o.env.Log.Info("this node has taken over slots of a dead node", "slots", len(slots))
}

// takeInherited returns the slots inherited since the last call, and records the sequences to which they skipped. It
// does so only if the adopted state is the newest one: this node then owns the slots, and has sent the changes that it
// made under earlier states.
func (o *ownership) takeInherited(adopted *topology.State) (slots slotSet) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if adopted != o.latest || o.inherited == (slotSet{}) {
		return slots
	}
	slots, o.inherited = o.inherited, slotSet{}
	for slot := range slots.all {
		o.last.advance(slot, o.inheritedAt[slot])
		o.halfApplied.remove(slot) // not in inherit, where the node may still accept the old owner's frames
	}
	return slots
}

// isLost reports whether the newest table gives a slot to another node, or this node has left the cluster. mu is held.
func (o *ownership) isLost(slot uint16) bool {
	return o.latest.Table == nil || o.latest.Table.Owner(slot) != o.env.Self()
}

// openLostSlots stops waiting for the release of slots that this node no longer owns. The loops must already use the
// newest table; with the previous one, they would execute the requests of those slots. mu is held.
func (o *ownership) openLostSlots() {
	for slot := uint16(0); slot < route.Slots && o.closedCount.Load() > 0; slot++ {
		if o.closed.has(slot) && o.isLost(slot) {
			o.openSlot(slot)
		}
	}
}

func (o *ownership) openSlot(slot uint16) {
	if o.closed.has(slot) {
		o.openedAt[slot] = o.last[slot].Load()
		o.opened.add(slot)
		o.closed.remove(slot)
		o.closedCount.Add(-1)
	}
}

// acceptRelease handles the previous owner's notice that it has sent all changes of the slots, up to the given
// sequences. `epoch` is the epoch in which the previous owner learned of the new owner. applyMu is held.
//
// If this node lacks some of those changes, other replicas may have them, so the slot fails over instead. In a cluster
// with one owner, all slots then fail over.
func (o *ownership) acceptRelease(slots *slotSet, upTo []uint64, epoch uint64, minEpoch *[route.Slots]uint64) {
	o.env.Store.RestoreSequences(upTo, 0) // this node's changes continue from there
	o.mu.Lock()
	defer o.mu.Unlock()
	self := o.env.Self()
	lacks := func(slot uint16) bool { return o.last[slot].Load() < upTo[slot] }
	allFail := o.whole.Load() && slices.ContainsFunc(slices.Collect(slots.all), lacks)
	var incomplete []uint16
	for slot := range slots.all {
		if epoch <= o.released[slot] || epoch < minEpoch[slot] || o.reconcileSlots.has(slot) || o.restarted { // the release came too late, or was meant for this node's previous process
			continue
		}
		if o.last[slot].Load() > upTo[slot]+sequencesAhead/2 { // another node has inherited the slot from the sender, and may still serve the slot
			continue
		}
		awaited := !o.isOpen(slot) && epoch > o.lastForeignEpoch[slot] && o.previousOwner[slot] != self
		if allFail || lacks(slot) {
			if awaited && !o.isLost(slot) {
				incomplete = append(incomplete, slot)
			}
			continue
		}
		o.released[slot] = epoch
		o.holds.add(slot)
		if awaited {
			o.pause.Store(max(o.pause.Load(), int64(time.Since(o.closedAt[slot]))))
			o.openSlot(slot)
		}
		o.mustHandOver = o.mustHandOver || o.latest == nil || o.latest.Table == nil || o.latest.Table.Owner(slot) != self
	}
	o.failOver(incomplete)
}

// failOverOverdue takes over slots that their previous owner has not released in time.
func (o *ownership) failOverOverdue() {
	if o.closedCount.Load() == 0 {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	var slots []uint16
	for slot := range uint16(route.Slots) {
		if !o.isOpen(slot) && !o.reconcileSlots.has(slot) && !o.isLost(slot) && time.Since(o.closedAt[slot]) > o.releaseTimeout(slot) {
			slots = append(slots, slot)
		}
	}
	if len(slots) == 0 {
		return
	}
	if o.restarted || slices.ContainsFunc(slots, func(slot uint16) bool { return o.previousOwner[slot] != o.env.Self() }) {
		o.env.Log.Warn("the previous owner did not release its slots in time", "slots", len(slots))
	}
	o.failOver(slots)
}

// releaseTimeout returns how long a slot may stay closed. mu is held.
func (o *ownership) releaseTimeout(slot uint16) time.Duration {
	switch who := o.latest.Member(o.previousOwner[slot]); {
	case o.restarted && (o.env.Leased != nil || o.env.IsIncomplete != nil && o.env.IsIncomplete()):
		return math.MaxInt64
	case o.restarted:
		return restartMax
	case who != nil && (!who.Down || who.Resigned) && !o.silent.has(slot):
		return livingMax
	}
	return silentMax
}

// resetMine reduces o.mine to the slots that this node owns in s or in a later state.
func (o *ownership) resetMine(s *topology.State) {
	o.mu.Lock()
	defer o.mu.Unlock()
	var mine slotSet
	for _, s := range append(o.pendingStates, s) {
		for slot := range uint16(route.Slots) {
			if s.Table.Owner(slot) == o.env.Self() {
				mine.add(slot)
			}
		}
	}
	for i := range mine {
		o.mine[i].Store(mine[i])
	}
}

// takeHandovers finds the slots that this node holds but other nodes own in s. It gives them up and returns them,
// grouped by owner.
func (o *ownership) takeHandovers(s *topology.State) map[route.NodeID]*slotSet {
	self, lost := o.env.Self(), map[route.NodeID]*slotSet{}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.mustHandOver = false
	for slot := range uint16(route.Slots) {
		if to := s.Table.Owner(slot); to != self && to != 0 && o.holds.has(slot) && s.Epoch > o.released[slot] {
			addSlotFor(lost, to, slot)
			o.released[slot] = s.Epoch
			o.holds.remove(slot)
		}
	}
	return lost
}

// resetReleases forgets the handovers and failovers of a cluster that this node has left. mu is held.
func (o *ownership) resetReleases() {
	o.lastForeignEpoch, o.released, o.holds, o.mustHandOver = [route.Slots]uint64{}, [route.Slots]uint64{}, slotSet{}, false
	o.inherited, o.inheritedAt = slotSet{}, [route.Slots]uint64{}
	o.registeredIn.Store(0)
	for i := range o.leftOver {
		o.leftOver[i].Store(0)
	}
}
