package replica

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/effects/record"
)

const (
	walkBuckets  = 64                     // buckets per step: about 400 items, or 50 µs
	walkFor      = 500 * time.Microsecond // how long a scan runs before pending changes are sent
	reportRetry  = time.Second
	resetTimeout = 10 * time.Minute
	partBytesMax = 4 << 20 // limit on the container data in one record
	// A list is split only where it must be, because release 1.0.0-rc1 would insert a repeated part again.
	listPartBytesMax = 256 << 20
)

// A syncJob brings a node up to date on some slots, by a full copy or by hinted handoff.
type syncJob struct {
	to         *follower
	generation int64
	slots      slotSet
	round      uint64
	stage      syncStage
	reset      chan error // receives the result of emptying the slots on the node; nil if that has not been requested
	resetAt    time.Time  // earliest time for the next attempt
	failedAt   time.Time  // time of the first failure, or of the last logged failure
	before     uint64     // the last frame before the copy
	last       uint64     // the copy's last frame
	cursor     slab.Cursor
	scanned    bool // the cursor has reached the end
	flash      flashCopy
	batch      *effects.Batch
	chunks     []record.Chunk
	items      int64
	bytes      int64
	reportAt   time.Time
	validIn    uint64      // the last epoch in which the finished sync was known to be valid; 0 before the first report
	reporting  atomic.Bool // a report to the voters is in progress
	hints      *hintSet    // the hints with which the node can catch up; nil for a full copy
	throttle   syncThrottle
}

type syncStage uint8

const (
	stageReset       syncStage = iota
	stageQuery                 // asks which sequences the node has
	stageReplayHints           // sends the changes that the node has missed
	stageScan
	stageAwaitAck
	stageReport
)

// planSyncs starts sync jobs for missing replicas and cancels those no longer needed.
func (snd *sender) planSyncs(s *topology.State) {
	snd.replan, snd.unplanned = false, 0
	if m := s.Member(snd.env.Self()); m != nil && m.Generation != snd.env.Generation {
		return // a restarted process may be empty, and the voters have not yet decided whether another node's copy is better
	}
	closed := snd.ownership.closedCount.Load() // read first: slots may open during the scan
	missing := map[route.NodeID]*slotSet{}
	s.EachMissing(snd.env.Self(), func(slot uint16, to route.NodeID) {
		if !snd.ownership.isOpen(slot) { // the slot's last changes have not arrived yet
			snd.unplanned = closed
			return
		}
		addSlotFor(missing, to, slot)
	})
	if s.OneOwner && snd.unplanned > 0 { // wait for the remaining slots, so that one sync covers them all
		clear(missing)
	}
	snd.recheckHints() // after the scan, so that the recheck covers every slot that the scan found open
	for id, c := range snd.syncs {
		m := s.Member(id)
		if missing[id] == nil || m == nil || m.Generation != c.generation {
			c.to.lastChange = c.to.sealed + 1
			delete(snd.syncs, id)
			continue
		}
		for i := range c.slots {
			if left := c.slots[i] & missing[id][i]; left != c.slots[i] {
				c.slots[i], c.to.lastChange = left, c.to.sealed+1
			}
		}
		if c.slots == (slotSet{}) {
			delete(snd.syncs, id)
		}
	}
	for id, slots := range missing {
		if snd.syncs[id] == nil && !snd.follower(id).failed {
			f := snd.follower(id)
			f.seal()
			c := &syncJob{before: f.sealed, to: f, generation: s.Member(id).Generation, slots: *slots, batch: snd.env.Stream.NewBatch()}
			snd.useHints(c)
			snd.syncs[id] = c
		}
	}
}

// stepSync advances a sync job by one step. It reports whether more work is ready.
func (snd *sender) stepSync(c *syncJob) bool {
	f := c.to
	if c.stage == stageReplayHints || c.stage == stageScan {
		if c.throttle.isPaused(f, time.Now()) {
			return !c.throttle.until.IsZero() // otherwise an acknowledgement wakes sender.run
		}
		defer c.throttle.endBurstIfFull(f)
	}
	switch c.stage {
	case stageQuery:
		return snd.queryPositions(c)
	case stageReplayHints:
		return snd.replayHints(c)
	case stageReset:
		return snd.resetReplica(c)
	case stageScan:
		for from := time.Now(); time.Since(from) < walkFor && !c.throttle.full(f); {
			if !snd.sendFlashValues(c) {
				return false // the end of the reads wakes sender.run
			}
			if snd.copyItems(c) {
				if c.flash.unread > 0 {
					snd.env.Log.Warn("a full sync omits values that cannot be read from flash", "node", f.id, "values", c.flash.unread, "error", c.flash.err)
				}
				f.seal()
				f.enqueue(snd.r.positionsFrame(&c.slots))
				c.last, c.stage = f.sealed, stageAwaitAck
				return true
			}
		}
		return true
	case stageAwaitAck:
		if f.acked < c.last {
			return false
		}
		f.seal()
		f.lastChange, c.last, c.stage = f.sealed, f.sealed, stageReport // from now on replies wait for the node
		fallthrough
	case stageReport:
		if f.acked >= c.last {
			snd.reportSynced(c)
		}
	}
	return false
}

// isSyncing reports whether a follower is still receiving a slot and is not yet in sync for it. No reply waits for such
// a follower.
func (snd *sender) isSyncing(f *follower, slot uint16) bool {
	c := snd.syncs[f.id]
	return c != nil && c.stage != stageReport && c.slots.has(slot)
}

// resetReplica makes the node delete its data for the slots. The deletion scans the node's whole store, so it uses a
// separate connection in order not to delay changes or handovers of other slots. Changes to the reset slots are sent
// afterwards.
func (snd *sender) resetReplica(c *syncJob) (done bool) {
	switch {
	case c.reset == nil && (c.to.acked < c.before || time.Now().Before(c.resetAt)):
		return false
	case c.reset == nil:
		reset, epoch := make(chan error, 1), snd.epoch
		c.reset, c.round = reset, snd.r.newRound(snd.state)
		frame := snd.r.appendRound(newFrame(frameReset), c.round, &c.slots)
		go func() {
			ctx, end := snd.r.stopContext()
			defer end()
			ctx, cancel := context.WithTimeout(ctx, resetTimeout)
			defer cancel()
			reply, err := snd.r.request(ctx, c.to.id, epoch, frame)
			if err == nil && string(reply) != replyApplied {
				err = errAnswer
			}
			reset <- err
			snd.r.nudge()
		}()
		return false
	}
	select {
	case err := <-c.reset:
		c.reset, c.resetAt = nil, time.Now().Add(resendWait)
		if done = err == nil; done {
			c.stage, c.to.hasDeliveries = stageScan, false // a restarted node has ignored the deliveries so far
			snd.buildRoutes(snd.state)
			break
		}
		if _, refused := errors.AsType[refusedError](err); refused {
			c.resetAt = time.Now().Add(incompatibleBackoff)
		} else if c.failedAt.IsZero() { // the node may have just started
			c.failedAt = time.Now()
			break
		} else if time.Since(c.failedAt) < incompatibleBackoff {
			break
		}
		c.failedAt = time.Now()
		snd.env.Log.Warn("a replica does not accept the reset that starts a full sync", "node", c.to.id, "error", err)
	default:
	}
	return done
}

// copyItems sends the next few items of a full copy, or collects them if their values are on flash. It reports whether
// the copy is complete.
func (snd *sender) copyItems(c *syncJob) (done bool) {
	if !c.scanned {
		c.scanned = snd.env.Store.Walk(&c.cursor, snd.copyTimeMS(), walkBuckets, func(it slab.Item) bool {
			if c.batch.Full() || c.flash.isFull() {
				return false
			}
			if c.slots.has(uint16(it.Stamp() & slotMask)) {
				c.addItem(it)
			}
			return true
		})
		c.sendBatch()
	}
	if len(c.flash.reads) > 0 && (c.scanned || c.flash.isFull()) {
		snd.startFlashReads(c)
	}
	return c.scanned && len(c.flash.reads) == 0
}

// copyTimeMS returns the time by which a copy omits expired items. A copy has every item that a replica would keep.
func (snd *sender) copyTimeMS() int64 { return snd.env.Store.EarliestNowMS() - slab.ExpiryGraceMS }

// addItem adds an item to the batch, or to the next reads from flash. The item's shard is locked.
func (c *syncJob) addItem(it slab.Item) {
	switch {
	case it.OnTier():
		c.flash.add(it, 0)
		return
	case it.IsObject():
		c.to.longest = max(c.to.longest, addContainer(c.batch, it))
	default:
		c.batch.Add(it)
	}
	c.items++
}

// addContainer adds all parts of a container to a batch, and returns their size. The item's shard is locked.
func addContainer(batch *effects.Batch, it slab.Item) (size int) {
	most := partBytesMax
	if !it.MayChangeBetweenParts() {
		most = listPartBytesMax
	}
	for from, first := []byte(nil), true; first || from != nil; first = false {
		next, n := batch.AddPacked(it, it.Stamp(), from, most)
		from, size = next, size+n
	}
	return size
}

// sendBatch queues the batch's records for the follower.
func (c *syncJob) sendBatch() {
	c.chunks = c.batch.AppendChunks(c.chunks[:0])
	for i := range c.chunks {
		for e := range c.chunks[i].All() {
			b := e.Bytes(nil)
			c.bytes += int64(len(b))
			c.to.addSyncRecord(frameItems, c.round, b)
		}
	}
	c.batch.Clear()
}

// reportSynced reports a finished sync to the voters. It repeats the report until a new state reflects the sync.
//
// The voters may accept the report and then drop the replica, in states that this node skips. The replica then discards
// its data. So the sync starts again if the replica has been dropped since the previous call.
func (snd *sender) reportSynced(c *syncJob) {
	if m := snd.state.Member(c.to.id); m != nil && c.validIn != 0 && m.Missed > c.validIn {
		if slices.Contains(snd.hints, c.hints) {
			snd.dropHints(c.hints)
		}
		delete(snd.syncs, c.to.id)
		c.to.lastChange, snd.replan = c.to.sealed+1, true
		return
	}
	c.validIn = snd.state.Epoch
	if time.Now().Before(c.reportAt) || !c.reporting.CompareAndSwap(false, true) {
		return
	}
	c.reportAt = time.Now().Add(reportRetry)
	report := &topology.Copy{From: snd.env.Self(), To: c.to.id, Generation: c.generation, Epoch: c.validIn, Slots: slices.Collect(c.slots.all)}
	items, bytes := c.items, c.bytes
	go func() {
		defer c.reporting.Store(false)
		ctx, cancel := context.WithTimeout(context.Background(), voterTimeout)
		defer cancel()
		if err := snd.env.ReportSynced(ctx, report); err != nil {
			snd.env.Log.Warn("a full sync is complete, but the voters have not recorded it yet", "node", report.To, "error", err)
			return
		}
		snd.copied.Add(bytes)
		snd.env.Log.Info("a replica now has a copy and is in sync", "node", report.To, "slots", len(report.Slots), "items", items, "bytes", bytes)
	}()
}
