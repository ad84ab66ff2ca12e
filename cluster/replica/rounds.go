package replica

import (
	"encoding/binary"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// A frame may arrive late: over an abandoned connection, or from an owner that has been replaced. Stamps protect
// existing items from old changes, but not deleted items. A node therefore applies a change only if it comes from the
// slot's owner and follows the last applied sequence. Each sync begins a round, which declares certain sequences and
// epochs obsolete. Frames of earlier rounds are discarded.

// receiverState, together with Replicator.last, records what this node has received from owners.
type receiverState struct {
	// applyMu is held while changes are applied, because the same changes may arrive over two connections, on two
	// loops.
	applyMu    sync.Mutex
	round      [route.Slots]atomic.Uint64 // the newest round, whose frameItems and frameMissed are applied
	items      [route.Slots]uint64        // number of the round's last frameItems that had items of the slot
	copiedUpTo [route.Slots]uint64        // changes up to this sequence are covered by the running copy, or concern items that were deleted
	minEpoch   [route.Slots]uint64        // first epoch of the owner that began the round; older changes are rejected
	copyNumber [route.Slots]uint64        // the value of `copies` after the slot's last full copy began
	aheadAt    [route.Slots]atomic.Uint64 // this node's sequence when the owner last announced a lower one; otherwise 0
	copies     atomic.Uint64              // full copies begun
	backlog    backlog

	acceptsFrame bool   // in single-owner mode: whether the current frame is applied
	needsCopy    uint64 // session.needsCopy for the current frame
}

// A round is one attempt of an owner to bring a node up to date. Its number fences off earlier attempts.
type round struct {
	number uint64
	slots  slotSet
	since  [route.Slots]uint64 // the epoch since which the owner has had each slot
	from   [route.Slots]uint64 // the owner's sequence for each slot
}

// errStaleRound means that another owner, or a later attempt, is syncing this node. Its text is a reply that other
// nodes compare, so it must not change.
var errStaleRound = errors.New("a copy that was given up")

// newRound returns a round number that exceeds all earlier round numbers of this node and of previous owners. It uses
// the state's epoch, because a restart of the owner may leave the table as it is.
func (r *Replicator) newRound(s *topology.State) uint64 {
	return s.Epoch<<32 | uint64(uint32(r.rounds.Add(1)))
}

// appendRound appends the description of a round for some of this node's slots.
func (r *Replicator) appendRound(b []byte, number uint64, slots *slotSet) []byte {
	b = appendSet(binary.LittleEndian.AppendUint64(b, number), slots)
	r.ownership.mu.Lock()
	defer r.ownership.mu.Unlock()
	for slot := range slots.all {
		b = binary.LittleEndian.AppendUint64(b, r.ownership.ownedSince[slot])
		b = binary.LittleEndian.AppendUint64(b, r.last[slot].Load())
	}
	return b
}

// parseRound parses the output of appendRound. It returns nil if b is malformed.
func parseRound(b []byte) *round {
	if len(b) < 8+setBytes {
		return nil
	}
	n := &round{number: binary.LittleEndian.Uint64(b), slots: parseSet(b[8:])}
	b = b[8+setBytes:]
	if len(b) != 16*n.slots.count() {
		return nil
	}
	for slot := range n.slots.all {
		n.since[slot], n.from[slot] = binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint64(b[8:])
		b = b[16:]
	}
	return n
}

// beginRound makes this node reject earlier rounds and earlier owners. It returns false if a later round has begun,
// if this node executes the slots, or if it has been removed. applyMu is held.
func (r *Replicator) beginRound(n *round) bool {
	r.ownership.mu.Lock()
	defer r.ownership.mu.Unlock()
	if r.exiting {
		return false
	}
	for slot := range uint16(route.Slots) {
		if n.slots.has(slot) && (r.round[slot].Load() > n.number || r.ownership.executes(slot)) {
			return false
		}
	}
	for slot := range n.slots.all {
		r.round[slot].Store(n.number)
		r.stale.remove(slot)
		r.clocks.expected.add(slot) // the owner may have a newer state
		r.items[slot], r.minEpoch[slot] = 0, max(r.minEpoch[slot], n.since[slot])
	}
	return true
}

// resetRounds clears the receiver's state when this node is in no cluster.
func (r *Replicator) resetRounds() {
	r.applyMu.Lock()
	defer r.applyMu.Unlock()
	for slot := range r.round {
		r.round[slot].Store(0)
		r.ownership.halfApplied.remove(uint16(slot))
	}
	r.copiedUpTo, r.minEpoch = [route.Slots]uint64{}, [route.Slots]uint64{}
	r.backlog = backlog{}
	r.torn.Store(nil)
}

// beginCopy is like beginRound, but for a full copy: it invalidates this node's data for the round's slots. It also
// returns false if this node is in sync for one of those slots, because the requester then has an older table.
func (r *Replicator) beginCopy(n *round) bool {
	table, self := r.env.Router.Load(), r.env.Self()
	for slot := range n.slots.all {
		if table != nil && table.Has(slot, self) {
			return false
		}
	}
	if !r.beginRound(n) {
		return false
	}
	r.forgetEvictions(&n.slots)
	number := r.copies.Add(1)
	for slot := range n.slots.all {
		r.copiedUpTo[slot], r.copyNumber[slot] = n.from[slot], number
		r.partial.add(slot)
		r.ownership.halfApplied.remove(slot)
		r.repairTorn(slot)
		r.last[slot].Store(0)
		r.env.Store.RestoreFlush(uint64(slot)) // the old data uses the sequences of another owner, or of a standalone node
	}
	return true
}

// advanceByRecords records that this node has these changes and all before them.
func (r *Replicator) advanceByRecords(b []byte) {
	if r.env.Leased != nil {
		r.backlog.add(b)
	}
	for len(b) > 0 {
		_, stamp, n := record.Peek(b)
		r.last.advanceByStamp(stamp)
		b = b[n:]
	}
}

// shouldApply decides whether a record of a frame is applied. For a frameItems, the parameter `number` is the frame's
// number. The result `lost` is true if the sender no longer owns the slot.
func (r *Replicator) shouldApply(kind byte, epoch, round, number uint64, what record.Kind, stamp uint64) (plays, lost bool) {
	slot, seq := uint16(stamp&slotMask), stamp>>slotBits
	if what == record.KindPart { // a part follows its container, which has the same sequence
		seq++
	}
	switch {
	case r.rejects(slot):
		return false, true
	case kind == frameItems:
		return r.round[slot].Load() == round && r.items[slot] < number, false // a repeated frame could restore a deleted item
	case kind == frameMissed:
		return r.round[slot].Load() == round && seq > r.last[slot].Load(), false
	case epoch < r.minEpoch[slot]:
		return false, true
	}
	return seq > max(r.last[slot].Load(), r.copiedUpTo[slot]), false
}

var errGap = errors.New("this node has restarted or missed earlier changes, and needs a full copy")

// followsGap reports whether this process may lack some of a slot's changes from before the current frame. The missing
// changes either were in a frame that the session refused, or were received by this node's previous process. The
// frame's changes must then be neither applied nor acknowledged. applyMu is held.
func (r *Replicator) followsGap(slot uint16, epoch uint64) bool {
	o := &r.ownership
	return r.copyNumber[slot] < r.needsCopy || r.round[slot].Load() == 0 && (epoch < o.registeredIn.Load() || o.leftOver.has(slot))
}

// rejects reports whether a change is too late, because this node executes its slot. applyMu is held.
func (r *Replicator) rejects(slot uint16) bool {
	if r.OneOwner() {
		return !r.acceptsFrame
	}
	return r.ownership.executes(slot)
}

// applicable holds the records of a frame that must be applied.
type applicable struct {
	records    []byte
	flushes    []byte
	cacheMarks []byte // see cacheflush.go
	lost       int    // changes from a node that no longer owns their slots
}

// filterRecords selects a frame's applicable records, in place. applyMu is held.
func (r *Replicator) filterRecords(kind byte, epoch uint64, b []byte) (f applicable, err error) {
	round, number := uint64(0), uint64(0)
	if kind != frameRecords {
		if len(b) < 8 {
			return f, errStaleRound
		}
		round, b = binary.LittleEndian.Uint64(b), b[8:]
	}
	if kind == frameItems {
		if len(b) < 8 {
			return f, errStaleRound
		}
		number, b = binary.LittleEndian.Uint64(b), b[8:]
	}
	f.records = b[:0]
	for len(b) > 0 {
		n, err := record.Check(b)
		if err != nil {
			return f, err
		}
		if what, stamp, _ := record.Peek(b); what == record.KindFlushAll {
			if err = r.addFlush(&f, b, epoch); err != nil {
				return f, err
			}
		} else if r.followsGap(uint16(stamp&slotMask), epoch) {
			return f, errGap
		} else if plays, lost := r.shouldApply(kind, epoch, round, number, what, stamp); plays {
			if kind == frameRecords && r.isHalfApplied(uint16(stamp&slotMask)) { // the owner has missed the refusal
				return f, errGap
			}
			f.records = append(f.records, b[:n]...)
		} else if lost {
			f.lost++
		}
		b = b[n:]
	}
	if kind == frameItems {
		for b := f.records; len(b) > 0; {
			_, stamp, n := record.Peek(b)
			r.items[stamp&slotMask] = number
			b = b[n:]
		}
	}
	return f, nil
}

// addFlush adds a flush to f, but only for the slots owned by the node that issued the flush.
func (r *Replicator) addFlush(f *applicable, b []byte, epoch uint64) error {
	all, isCache := parseFlush(b)
	var marks []byte
	for mark := range record.Marks(all) {
		if slot := uint16(mark & slotMask); r.followsGap(slot, epoch) {
			return errGap
		} else if epoch >= r.minEpoch[slot] && !r.rejects(slot) {
			marks = record.AppendMark(marks, mark)
		}
	}
	if isCache {
		f.cacheMarks = append(f.cacheMarks, marks...)
	} else {
		f.flushes = appendFlushRecord(f.flushes, marks, false)
	}
	return nil
}

const (
	backlogBytes = 4 << 20 // limit on the changes kept in case their owner fails and its other replicas lack them
	backlogPiece = 64 << 10
)

// A backlog holds the latest changes received from owners, in order. After a failover another replica may lack some
// of them.
type backlog struct {
	pieces [][]byte
	bytes  int
	upTo   [route.Slots]uint64 // sequence of the last change
	gone   [route.Slots]uint64 // sequence of the last change that was dropped or never stored
}

// add stores complete records, none of which may be a flush. A batch that is larger than the backlog is not stored,
// because sending it could delay a failover too long. A replica that lacks such a batch gets a full copy.
func (c *backlog) add(b []byte) {
	long := len(b) > backlogBytes
	for at := 0; at < len(b); {
		_, stamp, n := record.Peek(b[at:])
		slot, seq := stamp&slotMask, stamp>>slotBits
		if long {
			c.gone[slot] = max(c.gone[slot], seq)
		} else if seq > c.upTo[slot]+1 {
			c.gone[slot] = seq - 1
		}
		c.upTo[slot] = max(c.upTo[slot], seq)
		at += n
	}
	if long {
		return
	}
	var piece []byte
	if last := len(c.pieces) - 1; last >= 0 && len(c.pieces[last])+len(b) <= backlogPiece {
		c.pieces[last] = append(c.pieces[last], b...)
	} else {
		for c.bytes+len(b) > backlogBytes && len(c.pieces) > 0 {
			piece = c.dropOldest()
		}
		if cap(piece) > 2*backlogPiece { // c.bytes would not count the spare capacity
			piece = nil
		}
		c.pieces = append(c.pieces, append(piece, b...))
	}
	c.bytes += len(b)
}

// skip advances a slot to seq without adding records. The last parameter is true if the skipped range had no changes.
func (c *backlog) skip(slot uint16, seq uint64, all bool) {
	if c.upTo[slot] = seq; !all {
		c.gone[slot] = seq
	}
}

// dropOldest drops the oldest piece and returns its memory.
func (c *backlog) dropOldest() []byte {
	piece := c.pieces[0]
	for b := piece; len(b) > 0; {
		_, stamp, n := record.Peek(b)
		c.gone[stamp&slotMask] = max(c.gone[stamp&slotMask], stamp>>slotBits)
		b = b[n:]
	}
	c.pieces[0] = nil
	c.pieces = c.pieces[1:]
	c.bytes -= len(piece)
	return piece[:0]
}

// appendSince appends, for each given slot, the changes after that slot's sequence in `from`. It omits a slot if some
// of those changes have been dropped, because the receiver would mistake the remaining changes for the complete set.
func (c *backlog) appendSince(dst []byte, slots *slotSet, from *[route.Slots]uint64) []byte {
	for _, b := range c.pieces {
		for len(b) > 0 {
			_, stamp, n := record.Peek(b)
			if slot := stamp & slotMask; slots.has(uint16(slot)) && stamp>>slotBits > from[slot] && c.gone[slot] <= from[slot] {
				dst = append(dst, b[:n]...)
			}
			b = b[n:]
		}
	}
	return dst
}
