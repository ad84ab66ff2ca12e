package replica

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"math/bits"
	"slices"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/slab"
)

// A slot's checksum is the sum of a keyed hash over each item's key, expiry and stamp. A stamp is unique to one change.
// An owner compares its checksums with those of its replicas at the same sequence. Slots that change during a
// comparison are left for the next comparison.
//
// An item counts whether its value is in memory or on flash, because each node decides that for itself. Releases up to
// 1.0.0-rc1 omit the items on flash, both from checksums and from full copies. With such a peer, a difference in a slot
// whose values could be on flash proves nothing, and a repair by that peer would lose them. The slot is then reported as
// changing, unless the replica is ahead of the owner and would discard the owner's changes.

const (
	checkEvery       = 10 * time.Minute // interval between background checks
	checkAgain       = time.Second      // delay before a difference is rechecked, because a change may have been in progress
	checkMax         = time.Minute      // timeout for a reply
	checksumBuckets  = 64               // buckets per step
	checksumPause    = 200 * time.Microsecond
	expiryMargin     = 30 * time.Second // items that expire within this time are skipped, because one node may have removed them
	checksumBytes    = 24               // bytes per slot in a reply: the slot's sequence and checksum
	oldFlashBytesMin = 64               // the shortest value that 1.0.0-rc1 moves to flash

	// checkPerItem extends checkMax and expiryMargin. It covers the owner's scan with its pauses, and the scans of the
	// replicas, which follow one another.
	checkPerItem = 10 * time.Microsecond
)

// A checksummer computes the checksums of some slots incrementally.
type checksummer struct {
	r       *Replicator
	slots   slotSet
	untilMS int64 // items that expire earlier are skipped
	cluster []byte
	cursor  slab.Cursor
	before  [route.Slots]uint64 // each slot's sequence at the start
	sums    [route.Slots][2]uint64
	buf     []byte

	hasOldPeer bool    // the other node's checksums omit the items on flash
	spillable  slotSet // slots with a value that another node may have on flash
	uncopied   slotSet // slots that still have the item in Replicator.uncopied
}

func (r *Replicator) newChecksummer(slots *slotSet, untilMS int64) *checksummer {
	s := &checksummer{r: r, slots: *slots, untilMS: untilMS}
	if latest := r.ownership.latestState(); latest != nil {
		s.cluster = []byte(latest.Cluster)
	}
	for slot := range r.last {
		s.before[slot] = r.last[slot].Load()
	}
	return s
}

// A walker is a loop's slab.Handle, or the slab.Store for other goroutines.
type walker interface {
	Walk(c *slab.Cursor, nowMS int64, buckets int, f func(slab.Item) bool) (done bool)
}

// walk adds the next few items to the checksums and reports whether it has finished.
func (s *checksummer) walk(w walker) (done bool) {
	return w.Walk(&s.cursor, 0, checksumBuckets, func(it slab.Item) bool {
		slot, expiry := it.Stamp()&slotMask, it.ExpiresAtMS()
		if !s.slots.has(uint16(slot)) || expiry != 0 && expiry < s.untilMS {
			return true
		}
		if it.OnTier() || it.Evictable() && !it.IsObject() && it.ValueLen() >= oldFlashBytesMin {
			s.spillable.add(uint16(slot))
		}
		if it.OnTier() && s.r.wasOmitted(it.Stamp()) {
			s.uncopied.add(uint16(slot))
		}
		s.buf = binary.LittleEndian.AppendUint64(append(s.buf[:0], s.cluster...), it.Stamp())
		s.buf = binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint16(s.buf, it.DB()), uint64(expiry))
		hash := sha256.Sum256(append(s.buf, it.Key()...))
		sum, carry := &s.sums[slot], uint64(0)
		sum[0], carry = bits.Add64(sum[0], binary.LittleEndian.Uint64(hash[:]), 0)
		sum[1], _ = bits.Add64(sum[1], binary.LittleEndian.Uint64(hash[8:]), carry)
		return true
	})
}

// isAmbiguous reports whether a slot's checksums may differ although no repair would help.
func (s *checksummer) isAmbiguous(slot uint16) bool {
	return s.hasOldPeer && s.spillable.has(slot) || s.uncopied.has(slot)
}

// append writes the reply to a frameChecksum or frameMemorySum.
func (s *checksummer) append(b []byte) []byte {
	evictions := s.r.env.Store.Stats().Evictions
	if s.r.env.FlashEvictions != nil {
		evictions += s.r.env.FlashEvictions()
	}
	b = binary.LittleEndian.AppendUint64(b, uint64(evictions))
	for slot := range s.slots.all {
		seq := s.r.last[slot].Load()
		isAhead := seq != 0 && seq == s.r.aheadAt[slot].Load()
		if seq != s.before[slot] || s.hasOldPeer && s.spillable.has(slot) && !isAhead {
			seq = seqChanged
		}
		b = binary.LittleEndian.AppendUint64(b, seq)
		b = binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(b, s.sums[slot][0]), s.sums[slot][1])
	}
	return b
}

// isSettled reports whether an owned slot has had no unsent or new changes since the checksummer started. `stored` is
// the store's current sequence. A restart or a purge advances that sequence without a change that replicas receive, so
// it can stay ahead of the replicated one until the slot's next write.
func (s *checksummer) isSettled(slot uint16, stored uint64) bool {
	return stored == s.before[slot] || stored <= s.r.ownership.ownAfter[slot].Load() && s.r.last[slot].Load() == s.before[slot]
}

// seqChanged replaces the sequence of a slot that changed while its checksum was computed.
const seqChanged = 1<<64 - 1

// A Comparison is the result of an anti-entropy check of a node's slots.
type Comparison struct {
	Equal     int            `json:"equal"`     // this field and the next two count slot replicas
	Changing  int            `json:"changing"`  // changed during the comparison, or ambiguous because of values on flash
	Different int            `json:"different"` // these replicas get a full sync
	Evicting  []route.NodeID `json:"evicting"`  // nodes that have evicted items, and so cannot be compared
}

// Check runs anti-entropy: it compares this node's slots with their replicas, and schedules a full sync for replicas
// that differ.
func (r *Replicator) Check(ctx context.Context) (Comparison, error) { return r.check(ctx, nil) }

// check is like Check, but compares only the given slots. A nil set selects all slots.
func (r *Replicator) check(ctx context.Context, only *slotSet) (Comparison, error) {
	table := r.env.Router.Load()
	if table == nil {
		return Comparison{Evicting: []route.NodeID{}}, nil
	}
	if table.Epoch < r.ownership.registeredIn.Load() { // the replicas may have the better copies
		return Comparison{Evicting: []route.NodeID{}}, errUnregistered
	}
	first, err := r.compare(ctx, r.slotsByFollower(table, only))
	if err != nil || first.Different == 0 {
		return first.Comparison, err
	}
	select {
	case <-ctx.Done():
		return first.Comparison, ctx.Err()
	case <-time.After(checkAgain):
	}
	second, err := r.compare(ctx, first.differ)
	if err == nil && r.env.Leased != nil && !r.env.Leased() {
		err = errNoLease
	}
	if err != nil {
		return first.Comparison, err
	}
	second.ignoreMoved(r.env.Router.Load(), r.env.Self())
	first.Equal, first.Changing, first.Different = first.Equal+second.Equal, first.Changing+second.Changing, second.Different
	for id, slots := range second.differ {
		report := &topology.Copy{From: r.env.Self(), To: id, Slots: slices.Collect(slots.all)}
		r.env.Log.Warn("a replica differs from its owner, and gets a full copy", "node", id, "slots", len(report.Slots))
		err = errors.Join(err, r.env.ReportStale(ctx, report))
	}
	return first.Comparison, err
}

type compared struct {
	Comparison
	differ map[route.NodeID]*slotSet
}

// ignoreMoved counts a differing slot as changed instead, if the owner or the replica has lost the slot meanwhile.
func (c *compared) ignoreMoved(t *route.Table, self route.NodeID) {
	for id, slots := range c.differ {
		for slot := range slots.all {
			if t == nil || t.Owner(slot) != self || !t.Has(slot, id) {
				slots.remove(slot)
				c.Different, c.Changing = c.Different-1, c.Changing+1
			}
		}
		if *slots == (slotSet{}) {
			delete(c.differ, id)
		}
	}
}

// ScanTime returns the time that a comparison may need because of the number of keys. Check makes up to two comparisons.
func (r *Replicator) ScanTime() time.Duration {
	return time.Duration(r.env.Store.Stats().Items) * checkPerItem
}

// compare compares the checksums of the given slots with each replica's.
func (r *Replicator) compare(ctx context.Context, which map[route.NodeID]*slotSet) (c compared, err error) {
	c.Evicting, c.differ = []route.NodeID{}, map[route.NodeID]*slotSet{}
	var all slotSet
	for _, slots := range which {
		for i, w := range slots {
			all[i] |= w
		}
	}
	if all == (slotSet{}) {
		return c, nil
	}
	scanTime := r.ScanTime()
	until := time.Now().Add(expiryMargin + scanTime).UnixMilli()
	r.env.Stream.Flush()
	own := r.newChecksummer(&all, until)
	for !own.walk(r.env.Store) {
		if err := ctx.Err(); err != nil {
			return c, err
		}
		time.Sleep(checksumPause) // lets the loops take the shard locks
	}
	r.env.Stream.Flush()
	now := r.env.Store.Sequences()
	ctx, cancel := context.WithTimeout(ctx, checkMax+scanTime)
	defer cancel()
	for id, slots := range which {
		request := appendSet(binary.LittleEndian.AppendUint64(nil, uint64(until)), slots)
		reply, err := r.requestLiving(ctx, id, append(newFrame(frameChecksum), request...))
		if own.hasOldPeer = string(reply) == replyUnknown; own.hasOldPeer {
			reply, err = r.requestLiving(ctx, id, append(newFrame(frameMemorySum), request...))
		}
		if err != nil {
			return c, err
		}
		c.addReply(id, slots, own, now, reply)
	}
	return c, nil
}

// slotsByFollower returns the owned slots that each follower replicates.
func (r *Replicator) slotsByFollower(table *route.Table, only *slotSet) map[route.NodeID]*slotSet {
	which := map[route.NodeID]*slotSet{}
	for slot := range uint16(route.Slots) {
		if table.Owner(slot) != r.env.Self() || only != nil && !only.has(slot) {
			continue
		}
		for _, id := range table.Replicas(slot)[1:] {
			addSlotFor(which, id, slot)
		}
	}
	return which
}

// addReply compares one node's checksums with this node's.
func (c *compared) addReply(id route.NodeID, slots *slotSet, own *checksummer, now []uint64, reply []byte) {
	if len(reply) < 8 || binary.LittleEndian.Uint64(reply) > 0 {
		c.Evicting = append(c.Evicting, id)
		return
	}
	reply = reply[8:]
	for slot := range uint16(route.Slots) {
		if !slots.has(slot) || len(reply) < checksumBytes {
			continue
		}
		seq, low, high := binary.LittleEndian.Uint64(reply), binary.LittleEndian.Uint64(reply[8:]), binary.LittleEndian.Uint64(reply[16:])
		reply = reply[checksumBytes:]
		// A replica that is ahead of its owner has a previous owner's sequence, and discards changes as duplicates.
		ahead := seq != seqChanged && seq > own.r.last[slot].Load() && own.r.ownership.executes(slot)
		switch {
		case !ahead && (seq == seqChanged || seq != own.before[slot] || !own.isSettled(slot, now[slot])):
			c.Changing++
		case !ahead && own.sums[slot] == [2]uint64{low, high}:
			c.Equal++
		case !ahead && own.isAmbiguous(slot):
			c.Changing++
		default:
			c.Different++
			addSlotFor(c.differ, id, slot)
		}
	}
}

// A doneSignal wakes the goroutine that waits for a request.
type doneSignal chan struct{}

// Wake implements link.Waker.
func (a doneSignal) Wake(int) { close(a) }

var errNoLease = errors.New("this node cannot reach the voters, so its slots may have another owner")

var errUnregistered = errors.New("this node has just restarted, and the voters have not yet decided which copies are current; try again")

var errDied = errors.New("a node has died meanwhile; repeat the comparison for the remaining replicas")

// requestLiving is like `request`, but fails as soon as the voters declare the node dead.
func (r *Replicator) requestLiving(ctx context.Context, id route.NodeID, frame []byte) ([]byte, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		tick := time.NewTicker(checkAgain)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			if m := r.ownership.latestState().Member(id); m == nil || m.Down {
				cancel(errDied)
				return
			}
		}
	}()
	reply, err := r.request(ctx, id, 0, frame)
	if err != nil && context.Cause(ctx) != nil {
		err = context.Cause(ctx)
	}
	return reply, err
}

// request sends a frame to a node, and waits for its answer.
func (r *Replicator) request(ctx context.Context, id route.NodeID, epoch uint64, frame []byte) ([]byte, error) {
	client := r.newClient(id)
	defer client.Close()
	return exchange(ctx, client, epoch, frame)
}

// refusedError is the reply of a node that does not support this protocol version.
type refusedError string

func (e refusedError) Error() string { return string(e) }

var errUnanswered = errors.New("a node that has replicas does not answer")

// runAntiEntropy compares replicas periodically and after failovers.
func (r *Replicator) runAntiEntropy() {
	ctx, cancel := r.stopContext()
	defer cancel()
	tick := time.NewTicker(checkEvery)
	defer tick.Stop()
	for {
		select {
		case <-r.stop:
			return
		case <-tick.C:
			r.checkSome(ctx, nil)
		case slots := <-r.suspectSlots:
			for range recheckMax {
				select {
				case <-r.stop:
					return
				case <-time.After(checkAgain):
				}
				if r.checkSome(ctx, &slots) {
					break
				}
			}
		}
	}
}

// recheckMax limits how many times inherited slots are compared. The comparison is repeated until it finishes without
// any slot changing.
const recheckMax = 5

// checkSome runs `check`, logs the result, and reports whether all the slots could be compared.
func (r *Replicator) checkSome(ctx context.Context, only *slotSet) (all bool) {
	c, err := r.check(ctx, only)
	if err != nil {
		r.env.Log.Debug("replicas could not be compared", "error", err)
	} else if c.Different > 0 {
		r.env.Log.Warn("replicas were different", "slots", c.Different)
	}
	return err == nil && c.Changing == 0
}

// verifyInherited schedules a comparison of slots taken over from a dead owner, because each replica may have
// received different last changes. This node's data and sequences are authoritative from now on.
func (snd *sender) verifyInherited() {
	slots := snd.ownership.takeInherited(snd.state)
	if slots == (slotSet{}) {
		return
	}
	for id, some := range snd.r.slotsByFollower(snd.state.Table, &slots) {
		f := snd.follower(id)
		f.seal()
		f.enqueue(snd.r.positionsFrame(some))
	}
	snd.r.compareSoon(slots)
}

func (r *Replicator) compareSoon(slots slotSet) {
	select {
	case r.suspectSlots <- slots:
	default: // the slots wait for the next periodic check
	}
}
