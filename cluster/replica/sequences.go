package replica

import (
	"encoding/binary"
	"sync/atomic"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
)

// sequences holds, for each slot, the sequence up to which this node has the owner's changes. When the node returns
// after an absence, this decides whether its hints suffice. The store's sequences cannot decide that, because a
// replica's own evictions advance them, too.
type sequences [route.Slots]atomic.Uint64

// advanceByStamp records that this node has a change and all earlier ones of its slot.
func (s *sequences) advanceByStamp(stamp uint64) { s.advance(uint16(stamp&slotMask), stamp>>slotBits) }

func (s *sequences) advance(slot uint16, seq uint64) {
	at := &s[slot]
	for before := at.Load(); before < seq && !at.CompareAndSwap(before, seq); before = at.Load() {
	}
}

// initOwnedSequences records the sequences of newly owned open slots. Closed ones are still receiving changes.
func (snd *sender) initOwnedSequences(old, s *topology.State) {
	self, now := snd.env.Self(), []uint64(nil)
	for slot := range uint16(route.Slots) {
		if s.Table.Owner(slot) != self || old.Table != nil && old.Table.Owner(slot) == self || !snd.ownership.isOpen(slot) {
			continue
		}
		// The store's sequence may include a change that has not been sent. verifyInherited would announce that sequence,
		// and the replicas would then discard the change as a duplicate.
		if at, ok := snd.ownership.inheritedSequence(slot); ok {
			snd.r.last.advance(slot, at)
			continue
		}
		if now == nil {
			now = snd.env.Store.Sequences()
		}
		snd.r.last.advance(slot, now[slot])
	}
}

// FlushTo returns the sequence up to which flush_all empties a slot. seq is the slot's sequence in the store. For
// another node's slot, the result is the last replicated sequence instead. Local evictions can advance the store's
// sequence beyond the replicated one, so with seq, later changes would be mistaken for flushed ones.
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
		if !slots.has(slot) || epoch < r.minEpoch[slot] {
			list[slot] = 0
		} else if list[slot] > r.last[slot].Load() {
			r.last.advance(slot, list[slot])
			r.backlog.skip(slot, list[slot], table != nil && table.Has(slot, self))
		}
	}
	r.env.Store.RestoreSequences(list, 0) // this node may become the slots' next owner
}

// notYet answers a frameQuery whose epoch this node does not know yet.
const notYet = "not yet"

// answerQuery answers a frameQuery. The reply has this node's sequence for each slot, followed by any changes to the
// round's slots that the sender lacks. applyMu is held.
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
