package replica

import (
	"encoding/binary"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// A replica must not remove a key by its own clock, because the owner may have extended the TTL in a change that is still
// queued, in flight or stored as a hint. The owner replicates its expiries, but it may be slow to find them, and it sends
// none for a key that only the replica has.
//
// Each owner therefore sends watermarks. A watermark is a time of the owner's clock, and is sent once the follower has
// acknowledged all changes that were made before that time. The replica's store removes only items that have expired by
// their slot's watermark (slab.Store.UseOwnerClocks). A replica that gets no changes gets no watermarks either, so it
// never keeps more than its owner had at some moment.
//
// Watermarks use a separate stream, and their replies are ignored. Releases up to 1.0.0-rc1 neither send nor understand
// them. The replica of such an owner keeps each item until the owner has removed it.

const (
	watermarkEvery = time.Second
	watermarkBytes = 8 + 2 + setBytes // the payload of a frameWatermark
)

// A pendingWatermark is a reading of the clock that waits until sender.run has the changes before it.
type pendingWatermark struct {
	nowMS  int64
	group  record.Group // the group that was open at that time; 0 if no reading is pending
	readAt time.Time
}

// A followerWatermark waits for a follower's acknowledgements.
type followerWatermark struct {
	frame    []byte // nil if no watermark waits
	after    uint64 // the last frame that the follower must acknowledge first
	failures uint64 // follower.failures when the frame was made
	sent     *link.Call
}

// isWatermarkDue reads the clock once in watermarkEvery. It reports whether the queue has all changes made before that
// reading.
func (snd *sender) isWatermarkDue() bool {
	w := &snd.watermark
	if w.group == 0 && len(snd.followers) > 0 && time.Since(w.readAt) >= watermarkEvery {
		w.nowMS, w.readAt = snd.env.Store.EarliestNowMS(), time.Now()
		if w.group = snd.env.Stream.Open(); snd.r.logClosesGroups() {
			snd.env.Stream.Flush() // an idle log closes no group
		}
	}
	return w.group != 0 && snd.env.Stream.Given() >= w.group
}

// queueWatermarks gives the due watermark to each follower that has none waiting. It is called after `flush`.
func (snd *sender) queueWatermarks() {
	if snd.batching || snd.holdsEarly() {
		return
	}
	snd.watermark.group = 0
	if snd.env.Leased != nil && !snd.env.Leased() { // another owner may be extending TTLs
		return
	}
	sets := map[*follower]*slotSet{}
	for slot := range snd.owned.all {
		if g := snd.routes[slot]; g != nil && snd.ownership.executes(slot) {
			for _, f := range g.followers {
				addSlotFor(sets, f, slot)
			}
		}
	}
	for f, slots := range sets {
		if w := &f.watermark; w.frame == nil && !f.failed {
			f.seal()
			w.frame, w.after, w.failures = watermarkFrame(snd.watermark.nowMS, snd.env.Self(), slots), f.sealed, f.failures
		}
	}
}

func watermarkFrame(nowMS int64, owner route.NodeID, slots *slotSet) []byte {
	b := binary.LittleEndian.AppendUint64(newFrame(frameWatermark), uint64(nowMS))
	b = appendSet(binary.LittleEndian.AppendUint16(b, uint16(owner)), slots)
	finishFrame(b, 0)
	return b
}

// sendWatermark sends the waiting watermark if the follower has all changes before it.
func (f *follower) sendWatermark() {
	w := &f.watermark
	if w.frame == nil || f.acked < w.after || w.sent != nil && w.sent.Batch.Pending() {
		return
	}
	if w.failures == f.failures { // a failure counts the discarded frames as acknowledged
		w.sent = &link.Call{Batch: &link.Batch{Waker: f.sender.r}}
		f.client.Send(w.sent, link.Target{Protocol: Protocol, Stream: 3, Anywhere: true}, w.frame)
		f.client.Flush()
	}
	w.frame = nil
}

// ownerClocks holds the watermarks that this node has received.
type ownerClocks struct {
	expected atomicSlotSet // slots whose changes this node may still receive, if only as hints
	nowMS    [route.Slots]atomic.Int64
}

// follow selects the slots that this node has or will get in a new state.
func (c *ownerClocks) follow(s *topology.State, self route.NodeID) {
	var expected slotSet
	for slot := range uint16(route.Slots) {
		if s.Table == nil {
			c.nowMS[slot].Store(0)
		} else if s.Table.Has(slot, self) {
			expected.add(slot)
		}
	}
	if s.Table != nil && s.Target != nil {
		for slot := range s.TargetSlots(self) {
			expected.add(slot)
		}
	}
	for i, w := range expected {
		c.expected[i].Store(w)
	}
}

// acceptWatermark applies a frameWatermark to the slots that its sender still owns. applyMu is held.
func (r *Replicator) acceptWatermark(b []byte) {
	nowMS, owner, slots := int64(binary.LittleEndian.Uint64(b)), route.NodeID(binary.LittleEndian.Uint16(b[8:])), parseSet(b[10:])
	table := r.env.Router.Load()
	for slot := range slots.all {
		if table != nil && table.Owner(slot) == owner {
			r.clocks.nowMS[slot].Store(max(nowMS, 0))
		}
	}
}

// ownerMS returns the time up to which a slot's items may be removed as expired. An owner that may not serve the slot,
// for example after a pause, may have been replaced, and may get its successor's changes.
func (r *Replicator) ownerMS(slot uint16) int64 {
	if !r.clocks.expected.has(slot) || r.Owns(0, slot) {
		return slab.OwnClock
	}
	return r.clocks.nowMS[slot].Load()
}
