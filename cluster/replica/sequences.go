package replica

import (
	"encoding/binary"
	"sync/atomic"

	"github.com/pandabeardb/panda/cluster/route"
)

// sequences holds, for each slot, the sequence up to which this node has the owner's changes. When the node returns
// after an absence, these sequences decide whether its hints suffice. The store's sequences cannot decide that, because a
// replica's own evictions advance them, too.
//
// A replica discards every change up to the sequence that its owner has announced, so a sequence must never advance past a
// change that has yet to be sent (invariant 11). Only these events advance a sequence:
//
//   - This node applies an owner's change, or queues its own change for the slot's recipients.
//   - Another node announces a sequence, and this node does not execute the slot (acceptSequence).
//   - A slot that this node restored or inherited gets the sequence that the store had before the slot opened
//     (acquireSlots, takeInherited).
//   - The store has changes that no recipient expects from the stream (advanceToStore).
type sequences [route.Slots]atomic.Uint64

// advanceByStamp records that this node has a change and all earlier ones of its slot.
func (s *sequences) advanceByStamp(stamp uint64) { s.advance(uint16(stamp&slotMask), stamp>>slotBits) }

func (s *sequences) advance(slot uint16, seq uint64) {
	at := &s[slot]
	for before := at.Load(); before < seq && !at.CompareAndSwap(before, seq); before = at.Load() {
	}
}

// advanceToStore records the store's sequences for each given slot that this node owns and has opened. The store's
// sequence may include changes that were never queued, so any node that lacks them must get a full copy. mu is held.
func (o *ownership) advanceToStore(slots *slotSet) {
	if *slots == (slotSet{}) || o.latest == nil || o.latest.Table == nil {
		return
	}
	self, now := o.env.Self(), o.env.Store.Sequences()
	for slot := range slots.all {
		if o.latest.Table.Owner(slot) == self && o.isOpen(slot) {
			o.last.advance(slot, now[slot])
		}
	}
}

// acceptSequence records a sequence that another node has announced, and reports whether the slot has advanced. It
// skips a slot that this node executes, because this node's changes may not have been sent yet. The store must have
// reached seq, so that if the slot opens meanwhile, its changes are numbered after seq. applyMu is held.
func (o *ownership) acceptSequence(slot uint16, seq uint64) bool {
	if seq <= o.last[slot].Load() || o.executes(slot) {
		return false
	}
	o.last.advance(slot, seq)
	return true
}

// FlushTo returns the sequence up to which flush_all empties a slot. seq is the slot's sequence in the store. For
// another node's slot, the result is the last replicated sequence instead. Local evictions can advance the store's
// sequence beyond the replicated one, so if FlushTo returned seq, later changes would be mistaken for flushed ones.
func (r *Replicator) FlushTo(slot uint16, seq uint64) uint64 {
	if r.env.Router.Load() == nil || r.ownership.mine.has(slot) {
		return seq
	}
	return min(seq, r.last[slot].Load())
}

// appendPositions appends a set of slots and this node's sequence for each.
func (r *Replicator) appendPositions(b []byte, slots *slotSet) []byte {
	b = appendSet(b, slots)
	for slot := range slots.all {
		b = binary.LittleEndian.AppendUint64(b, r.last[slot].Load())
	}
	return b
}

// isPositions reports whether b has the format of appendPositions.
func isPositions(b []byte) bool {
	if len(b) < setBytes {
		return false
	}
	slots := parseSet(b)
	return len(b) == setBytes+8*slots.count()
}

func parsePositions(b []byte) (slots slotSet, list []uint64) {
	slots, list = parseSet(b), make([]uint64, route.Slots)
	b = b[setBytes:]
	for slot := range slots.all {
		list[slot] = binary.LittleEndian.Uint64(b)
		b = b[8:]
	}
	return slots, list
}

// positionsFrame returns the frame that ends a sync. It carries the slots' sequences, because the last changes may have
// left no item to copy.
func (r *Replicator) positionsFrame(slots *slotSet) []byte {
	return r.appendPositions(newFrame(framePositions), slots)
}

// applyPositions applies a framePositions for the slots that its sender owns. applyMu is held.
func (r *Replicator) applyPositions(epoch uint64, b []byte) {
	slots, list := parsePositions(b)
	table, self := r.env.Router.Load(), r.env.Self()
	for slot := range uint16(route.Slots) {
		if !slots.has(slot) || epoch < r.minEpoch[slot] || r.followsGap(slot, epoch) {
			list[slot] = 0
		} else if last := r.last[slot].Load(); last > list[slot] {
			r.aheadAt[slot].Store(last)
		} else {
			r.aheadAt[slot].Store(0)
		}
	}
	r.env.Store.RestoreSequences(list, 0) // this node may become the slots' next owner
	for slot := range slots.all {
		if r.ownership.acceptSequence(slot, list[slot]) {
			r.backlog.skip(slot, list[slot], table != nil && table.Has(slot, self))
		}
	}
}

// seqUnknown is reported for a slot that may lack some keys. It is beyond any owner's sequence, so the node gets a full
// copy.
const seqUnknown = 1<<64 - 1

// notYet answers a frameQuery whose epoch this node does not know yet.
const notYet = "not yet"

// answerQuery answers a frameQuery. The reply has this node's sequence for each slot, followed by any changes that the
// sender lacks for the round's slots. applyMu is held.
func (r *Replicator) answerQuery(b, ask []byte) []byte {
	var n *round
	if len(ask) > 8 {
		n = parseRound(ask[8:])
	}
	r.ownership.mu.Lock()
	restarted := r.ownership.restarted
	r.ownership.mu.Unlock()
	switch {
	case n != nil && (restarted || r.sender.adopted.Load() < binary.LittleEndian.Uint64(ask)):
		return append(b, notYet...)
	case n == nil || !r.beginRound(n):
		return append(b, errStaleRound.Error()...)
	}
	ahead, gaps := false, false
	for slot := range r.last {
		isRecovered := r.ownership.leftOver.has(uint16(slot)) && r.copyNumber[slot] == 0 // its keys are from the previous process
		if isRecovered || r.partial.has(uint16(slot)) || r.isTorn(uint16(slot)) || r.ownership.halfApplied.has(uint16(slot)) {
			b = binary.LittleEndian.AppendUint64(b, seqUnknown)
			continue
		}
		last := r.last[slot].Load()
		b = binary.LittleEndian.AppendUint64(b, last)
		ahead = ahead || n.slots.has(uint16(slot)) && last > n.from[slot]
		gaps = gaps || last > n.from[slot] && (r.backlog.gone[slot] > n.from[slot] || r.backlog.upTo[slot] != last)
	}
	if ahead && !(gaps && r.OneOwner()) {
		b = r.backlog.appendSince(b, &n.slots, &n.from)
	}
	return b
}
