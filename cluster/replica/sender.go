package replica

import (
	"cmp"
	"slices"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// A sender sends this node's changes to its followers, syncs replicas and hands slots over. Its fields belong to the
// goroutine sender.run; other goroutines use only the atomic ones.
type sender struct {
	r         *Replicator
	env       *Env
	ownership *ownership

	state          *topology.State // the adopted state, from which sender.routes is built
	epoch          uint64          // epoch of that state's table, or of the table being adopted
	routes         [route.Slots]*recipients
	owned          slotSet              // slots owned in the states from which sender.routes is built
	early          []byte               // changes of slots owned in a state that is not adopted yet
	lostEarly      bool                 // the queue has discarded changes, and some may belong to such slots
	leaving        *[route.Slots]uint64 // set during adopt: for each slot, the last epoch in which this node owned it, or 0 if this node still owns it
	followers      map[route.NodeID]*follower
	syncs          map[route.NodeID]*syncJob
	hints          []*hintSet
	hintStatusAt   time.Time
	lagStatusAt    time.Time
	handovers      []*handover
	changes        []change
	commitPoints   []commitPoint // unconfirmed groups
	confirmedGroup record.Group  // the last confirmed group
	confirmations  confirmations
	watermark      pendingWatermark
	cacheFlushes   uint32 // see sendCacheFlush
	batching       bool   // newer changes wait for a confirmation, see isBatching
	replan         bool   // syncs must be planned again
	unplanned      int64  // the value of closedCount when planSyncs last skipped a closed slot

	cutAt    time.Time    // see endStalls
	lostUpTo record.Group // the last group that may have changes of slots that this node no longer owns
	mustCut  bool         // the waiting replies must not be released; see abandon

	stalled    atomic.Int64  // see Replicator.Stalled
	adopted    atomic.Uint64 // epoch of sender.state
	hintStatus atomic.Pointer[[]Hint]
	lagStatus  atomic.Pointer[[]Lag]
	copied     atomic.Int64 // bytes of completed full syncs
	busy       atomic.Bool  // data that other nodes wait for is in flight
}

// run sends changes, copies slots, and hands them over.
func (snd *sender) run() {
	wait := flushEvery
	timer := time.NewTimer(wait)
	defer timer.Stop()
	for {
		select {
		case <-snd.r.stop:
			return
		case <-snd.r.nudged:
		case <-timer.C:
		}
		attached := snd.r.attached.Load()
		snd.adoptLatest()
		if snd.replan || snd.unplanned > snd.ownership.closedCount.Load() {
			snd.pruneHints(snd.state)
			snd.planSyncs(snd.state)
			snd.buildRoutes(snd.state)
		}
		due := snd.isWatermarkDue()
		sent := snd.flush()
		if due {
			snd.queueWatermarks()
		}
		for _, c := range snd.syncs {
			sent = snd.stepSync(c) || sent
		}
		snd.sendHintBackups()
		snd.reviewDeliveries(time.Now())
		snd.sendDeliveries()
		snd.markConfirmations()
		sent = snd.pumpFollowers() || sent
		snd.answerConfirmations()
		snd.endStalls(time.Now())
		snd.ownership.failOverOverdue()
		snd.verifyInherited()
		snd.updateHintStatus()
		snd.updateLagStatus()
		switch wait = min(2*wait, idleEvery); {
		case sent:
			wait = flushEvery
		case !attached && snd.ownership.closedCount.Load() == 0:
			wait = aloneEvery
			if snd.r.OneOwner() { // some deliveries settle by timeout
				wait = reviewGapMax
			}
		}
		timer.Reset(wait)
	}
}

// flush queues new changes for the followers and reports whether there were any.
func (snd *sender) flush() (any bool) {
	if snd.batching = snd.isBatching(); snd.batching {
		return false
	}
	group := snd.env.Stream.Given()
	if !snd.r.logClosesGroups() { // otherwise the log's writer closes the groups, and calls Passed for each
		if !snd.r.attached.Load() {
			return false
		}
		group = snd.env.Stream.Flush()
	}
	any = snd.drain()
	snd.advanceCommitPoint(group)
	return any
}

// pumpFollowers sends the followers' queued frames and continues the work that waited for their acknowledgements.
func (snd *sender) pumpFollowers() (any bool) {
	for _, f := range snd.followers {
		any = f.pump() || any
		f.sendWatermark()
	}
	snd.advanceCommitPoint(0)
	if snd.batching && !snd.isBatching() {
		snd.r.nudge()
	}
	snd.endHandovers()
	return any
}

// drain sends all groups in the queue.
func (snd *sender) drain() (any bool) {
	for {
		_, records, lost := snd.r.queue.Next()
		switch {
		case lost:
			snd.failRecipients()
		case records == nil:
			return snd.sendCacheFlush() || any
		default:
			snd.sendDeliveries()
			snd.send(records)
			any = true
		}
	}
}

// failRecipients handles an overflow of the queue. Every follower and every hint set lacks the discarded changes. If
// a table has yet to be adopted, the recipients of its slots lack those changes too; sendEarly then calls
// failRecipients again.
func (snd *sender) failRecipients() {
	snd.env.Log.Warn("changes came faster than they could be sent, so the other nodes get full copies")
	for _, f := range snd.followers {
		if f.failed { // the follower may have more slots than when it failed
			f.recordStaleSlots()
		}
		f.fail()
	}
	for _, h := range slices.Clone(snd.hints) {
		snd.dropHints(h)
	}
	snd.ownership.mu.Lock()
	defer snd.ownership.mu.Unlock()
	snd.lostEarly = len(snd.ownership.pendingStates) > 0
	snd.ownership.advanceToStore(&snd.owned) // so that a slot's next owner sees that its backup of the hints is incomplete
}

// A change is the position and sort key of a record in a group.
type change struct {
	order    uint64 // slot, then sequence
	from, to int
}

// send queues each record for the followers of its slot, in sequence order.
func (snd *sender) send(records []byte) {
	snd.changes = snd.changes[:0]
	for at := 0; at < len(records); {
		kind, stamp, n := record.Peek(records[at:])
		switch {
		case kind == record.KindFlushAll:
			snd.sendFlush(records[at : at+n])
		case kind == record.KindState, snd.isLocalChange(kind, stamp):
		case snd.routes[stamp&slotMask] != nil:
			snd.changes = append(snd.changes, change{stamp<<(64-slotBits) | stamp>>slotBits, at, at + n})
			fallthrough
		case snd.owned.has(uint16(stamp & slotMask)):
			snd.r.last.advanceByStamp(stamp)
		case snd.isEarly(uint16(stamp & slotMask)):
			snd.early = append(snd.early, records[at:at+n]...)
		}
		at += n
	}
	slices.SortFunc(snd.changes, func(a, b change) int {
		if a.order != b.order {
			return cmp.Compare(a.order, b.order)
		}
		return a.from - b.from // keep the parts of a container in their original order
	})
	for i, c := range snd.changes {
		hasNextPart := i+1 < len(snd.changes) && snd.changes[i+1].order == c.order
		slot, epoch := c.order>>(64-slotBits), snd.epoch
		if snd.leaving != nil && snd.leaving[slot] != 0 { // send the old epoch, so that the next owner can reject the change if it did not wait for the release
			epoch = snd.leaving[slot]
		}
		g := snd.routes[slot]
		for _, f := range g.followers {
			changed := f.lastChange
			f.longest = max(f.longest, len(records)) // the follower cannot acknowledge anything until the group is queued
			if f.addAs(epoch, records[c.from:c.to], hasNextPart); snd.isSyncing(f, uint16(slot)) {
				f.lastChange = changed // no reply waits for a replica that is still syncing
			}
		}
		for _, h := range g.hints {
			h.add(records[c.from:c.to])
		}
	}
	for _, f := range snd.followers {
		if len(f.building) >= frameBytes { // with one owner, frames end only here
			f.seal()
		}
	}
}

// isLocalChange reports whether a change is local to this replica, such as an eviction, and is in a slot that another
// node may execute. Such a change must not be sent. The other node assigns the same sequence to its own change, and a
// replica would then discard that change as a duplicate.
func (snd *sender) isLocalChange(kind record.Kind, stamp uint64) bool {
	slot := uint16(stamp & slotMask)
	if stamp>>slotBits <= snd.ownership.ownAfter[slot].Load() {
		return true
	}
	return (kind == record.KindEvict || kind == record.KindExpire || kind == record.KindFlush) && !snd.ownership.executes(slot)
}

// isEarly reports whether this node owns a slot, or briefly owned it, but sender.run has no route for it yet. This can
// happen because loops execute requests as soon as the table takes effect.
func (snd *sender) isEarly(slot uint16) bool {
	return snd.ownership.mine.has(slot) && !snd.owned.has(slot)
}

// holdsEarly reports whether some changes wait for their routes. No change may be confirmed meanwhile.
func (snd *sender) holdsEarly() bool { return len(snd.early) > 0 || snd.lostEarly }

// sendEarly sends the changes that were made before their routes existed. If the queue has discarded any such changes,
// sendEarly marks their recipients as failed.
func (snd *sender) sendEarly() {
	if snd.lostEarly {
		snd.failRecipients()
	}
	records := snd.early
	snd.early = nil
	snd.send(records)
}

// sendFlush sends each follower a flush record for the slots that the follower replicates from this node.
func (snd *sender) sendFlush(b []byte) {
	all, isCache := parseFlush(b)
	marks, early := map[interface{ add([]byte) }][]byte{}, false
	for mark := range record.Marks(all) {
		early = early || snd.isEarly(uint16(mark&slotMask))
		if g := snd.routes[mark&slotMask]; g != nil {
			for _, f := range g.followers {
				marks[f] = record.AppendMark(marks[f], mark)
			}
			for _, h := range g.hints {
				marks[h] = record.AppendMark(marks[h], mark)
			}
		}
	}
	if early {
		snd.early = append(snd.early, b...)
	}
	for to, own := range marks {
		to.add(appendFlushRecord(nil, own, isCache))
	}
}

// flushAll sends all changes made so far. It returns false if it timed out waiting for the log.
func (snd *sender) flushAll() (all bool) {
	if all = snd.env.Stream.Settle(flushTimeout); !all {
		snd.env.Log.Warn("timed out waiting for the log to finish its current batch of changes; they will be replicated when it does")
	}
	snd.drain()
	return all
}

// abortUnconfirmed closes the connections that wait for changes rejected by the new owner, so that no client sees those
// changes acknowledged.
func (snd *sender) abortUnconfirmed() {
	snd.env.Log.Warn("the latest changes are lost, because other nodes now own their slots")
	if snd.env.Cut != nil {
		snd.cut()
		snd.env.WaitWoken() // until the connections are closed
	}
}
