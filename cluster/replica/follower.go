package replica

import (
	"context"
	"encoding/binary"
	"math"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
)

const (
	frameBytes          = 64 << 10 // the receiving loop applies this much in about 0.3 ms; a single record or container may be longer
	copyBytes           = 16 << 10 // frames of a sync are smaller, so that they delay clients less
	flightMax           = 4 << 20  // limit on unacknowledged bytes
	waitingMax          = 64 << 20 // limit on the bytes queued for an unreachable node, excluding the longest value; beyond this limit, the node needs a full copy
	resendWait          = 50 * time.Millisecond
	incompatibleBackoff = 10 * time.Second // delay before retrying a node that runs another version
)

// A follower is a node to which the local node replicates changes.
type follower struct {
	sender *sender
	id     route.NodeID
	client *link.Client

	building      []byte
	epoch         uint64   // epoch of the frame being built
	waiting       [][]byte // frames, in order
	inFlight      []sentFrame
	bytes         int // total size of the waiting frames
	longest       int // bytes of the longest frame, container or group so far
	inFlightBytes int
	probe         lagProbe
	watermark     followerWatermark

	sealed          uint64  // number of frames queued so far
	sealedBytes     uint64  // their total size
	lastChange      uint64  // number of the last frame that holds a change, or late data of a full sync
	acked           uint64  // frames that the node has applied
	failed          bool    // the follower has missed changes
	staleSlots      slotSet // slots whose changes the follower has missed, although the voters may still consider it in sync
	checkedTables   [2]*route.Table
	inTables        bool          // one of checkedTables lists the follower as a replica
	failures        uint64        // number of times that the follower has failed
	reportedFailure atomic.Uint64 // the failure count that was last reported to the voters
	unsentReleases  [][]byte      // frameRelease frames that the follower has not received
	reportAt        time.Time     // when to report the failure, or to repeat the report
	retryAt         time.Time
	ackedAt         time.Time
	hasDeliveries   bool // the follower has been sent the complete list of deliveries
}

type sentFrame struct {
	call  *link.Call
	frame []byte
}

// follower returns the follower for a node, creating it if necessary.
func (snd *sender) follower(id route.NodeID) *follower {
	f := snd.followers[id]
	if f == nil {
		f = &follower{sender: snd, id: id}
		f.connect()
		snd.followers[id] = f
	}
	return f
}

func (f *follower) connect() {
	f.client = link.NewClient(func(ctx context.Context) (net.Conn, error) { return f.sender.env.Dial(ctx, f.id) })
}

// reconnect replaces the follower's connection, which ends the calls in flight.
func (f *follower) reconnect() {
	f.client.Close()
	f.connect()
}

// add appends a change to the frame being built.
func (f *follower) add(record []byte) { f.addAs(f.sender.epoch, record, false) }

// addAs is like `add`, but for a change that was made under the table of the given epoch. If the next record is another
// part of the same container, the frame stays open. A failover between two frames would truncate the container.
func (f *follower) addAs(epoch uint64, record []byte, hasNextPart bool) {
	most := frameBytes
	if hasNextPart {
		most = math.MaxInt
	}
	f.append(frameRecords, 0, epoch, record, most)
}

// addSyncRecord is like `add`, but for a record of a sync round (frameItems or frameMissed). No other node waits for
// such a record.
func (f *follower) addSyncRecord(kind byte, round uint64, record []byte) {
	f.append(kind, round, f.sender.epoch, record, copyBytes)
}

func (f *follower) append(kind byte, round, epoch uint64, record []byte, most int) {
	if f.failed {
		return
	}
	if b := f.building; len(b) > 0 && (b[4] != kind || f.epoch != epoch || kind != frameRecords && binary.LittleEndian.Uint64(b[frameHead:]) != round) {
		f.seal()
	}
	if len(f.building) == 0 {
		f.building, f.epoch = append(f.building, newFrame(kind)...), epoch
		if kind != frameRecords {
			f.building = binary.LittleEndian.AppendUint64(f.building, round)
		}
		if kind == frameItems {
			f.building = binary.LittleEndian.AppendUint64(f.building, f.sealed+1)
		}
	}
	if f.building = append(f.building, record...); kind == frameRecords {
		f.lastChange = f.sealed + 1
	}
	if len(f.building) >= most && (kind != frameRecords || !f.sender.ownership.whole.Load()) {
		f.seal()
	}
}

// seal queues the frame being built.
func (f *follower) seal() {
	if len(f.building) > 0 {
		b := f.building
		f.building = make([]byte, 0, min(len(b)+len(b)/4, 2*frameBytes))
		f.enqueueAs(f.epoch, b)
	}
}

// enqueue queues a frame.
func (f *follower) enqueue(frame []byte) { f.enqueueAs(f.sender.epoch, frame) }

func (f *follower) enqueueAs(epoch uint64, frame []byte) {
	if f.failed {
		return
	}
	if len(frame) > link.LengthMax { // the node would close the connection at each attempt
		f.sender.env.Log.Warn("a change is too long to be sent to a node", "node", f.id, "bytes", len(frame))
		f.fail()
		return
	}
	finishFrame(frame, epoch)
	f.waiting = append(f.waiting, frame)
	f.bytes += len(frame)
	f.sealed++
	f.sealedBytes += uint64(len(frame))
	if f.longest = max(f.longest, len(frame)); f.bytes > waitingMax+f.longest {
		f.sender.env.Log.Warn("a node takes changes more slowly than they are made, so it gets a full copy", "node", f.id)
		f.fail()
	}
}

// fail stops replicating to the node until it has been synced again.
func (f *follower) fail() {
	if f.acked < f.lastChange {
		f.sender.abandon()
	}
	if !f.failed {
		f.recordStaleSlots()
		f.keepReleases()
	}
	f.failed, f.waiting, f.building, f.bytes = true, nil, nil, 0
	f.acked, f.hasDeliveries = f.sealed, false
	if c := f.sender.syncs[f.id]; c != nil && c.hints != nil {
		f.sender.dropHints(c.hints)
	}
	delete(f.sender.syncs, f.id)
}

// mayCountAsInSync reports whether the voters may still consider this failed follower a replica of this node's
// slots.
func (f *follower) mayCountAsInSync() bool {
	if f.staleSlots != (slotSet{}) {
		return true
	}
	if tables := [2]*route.Table{f.sender.state.Table, f.sender.env.Router.Load()}; tables != f.checkedTables {
		f.checkedTables, f.inTables = tables, slices.ContainsFunc(tables[:], f.isListedIn)
	}
	return f.inTables
}

// isListedIn reports whether a table, which may be nil, has the follower as a replica of one of this node's slots.
func (f *follower) isListedIn(t *route.Table) bool {
	self := f.sender.env.Self()
	for slot := uint16(0); slot < route.Slots && t != nil; slot++ {
		if t.Owner(slot) == self && t.Has(slot, f.id) {
			return true
		}
	}
	return false
}

// recordStaleSlots records the slots whose changes the node will miss from now on. That includes the slots that
// this node is handing over, although they have no routes any more.
func (f *follower) recordStaleSlots() {
	f.failures++
	for _, h := range f.sender.handovers {
		if f.acked < h.after[f] {
			for slot := range h.slots.all {
				f.staleSlots.add(slot)
			}
		}
	}
	for slot := range uint16(route.Slots) {
		if g := f.sender.routes[slot]; g != nil && slices.Contains(g.followers, f) && !f.sender.isSyncing(f, slot) {
			f.staleSlots.add(slot)
		}
	}
}

// keepReleases saves the unacknowledged releases, so that `resume` can send them again.
func (f *follower) keepReleases() {
	keep := func(frame []byte) {
		if frame[4] == frameRelease {
			f.unsentReleases = append(f.unsentReleases, frame)
		}
	}
	for _, s := range f.inFlight {
		keep(s.frame)
	}
	for _, frame := range f.waiting {
		keep(frame)
	}
}

// resume restarts replication to a failed follower. If the follower is about to own slots, this node's last changes to
// them are lost.
func (f *follower) resume() {
	owed := f.unsentReleases
	if len(owed) > 0 || slices.ContainsFunc(f.sender.handovers, func(h *handover) bool { return h.to == f.id }) {
		f.sender.abortUnconfirmed()
	}
	f.reconnect() // see session.needsCopy
	f.failed, f.reportAt, f.unsentReleases, f.sender.replan = false, time.Time{}, nil, true
	for _, frame := range owed {
		f.enqueue(frame)
	}
}

// pump sends queued frames and processes acknowledgements. It reports whether anything happened.
func (f *follower) pump() (any bool) {
	if f.failed {
		f.requeueInFlight()
		f.reportFailure()
		return false
	}
	f.seal()
	for len(f.inFlight) > 0 && !f.inFlight[0].call.Batch.Pending() {
		s := f.inFlight[0]
		switch {
		case s.call.State == link.Answered && (string(s.call.Reply) == replyApplied || string(s.call.Reply) == replyRejected):
			if string(s.call.Reply) == replyRejected {
				f.sender.abortUnconfirmed()
			}
			f.inFlightBytes -= len(s.frame)
			f.acked, f.ackedAt = f.acked+1, time.Now()
			f.inFlight = f.inFlight[1:]
			any = true
			continue
		case s.call.State == link.Answered || s.call.State == link.Closed:
			f.sender.env.Log.Warn("a replica does not accept this node's changes", "node", f.id, "says", strings.TrimSpace(string(s.call.Reply)))
			if f.fail(); s.call.State == link.Closed {
				f.retryAt = time.Now().Add(incompatibleBackoff)
			}
		}
		f.requeueInFlight()
		return false
	}
	if time.Now().Before(f.retryAt) {
		return false
	}
	for len(f.waiting) > 0 && f.inFlightBytes < flightMax {
		frame := f.waiting[0]
		f.waiting = f.waiting[1:]
		f.bytes -= len(frame)
		call := &link.Call{Batch: &link.Batch{Waker: f.sender.r}}
		f.inFlight, f.inFlightBytes = append(f.inFlight, sentFrame{call, frame}), f.inFlightBytes+len(frame)
		f.client.Send(call, link.Target{Protocol: Protocol, Stream: 1, Anywhere: true}, frame)
		any = true
	}
	if any {
		f.client.Flush()
	}
	return any
}

// requeueInFlight queues the unacknowledged frames again after a broken connection, once all their calls have ended.
func (f *follower) requeueInFlight() {
	for _, s := range f.inFlight {
		if s.call.Batch.Pending() {
			return
		}
	}
	if !f.failed {
		frames := make([][]byte, 0, len(f.inFlight)+len(f.waiting))
		for _, s := range f.inFlight {
			frames = append(frames, s.frame)
			f.bytes += len(s.frame)
		}
		f.waiting = append(frames, f.waiting...)
		f.retryAt = time.Now().Add(resendWait)
	}
	f.inFlight, f.inFlightBytes = nil, 0
}

// unacked returns the frames that the node may not have applied, in order.
func (f *follower) unacked() (frames [][]byte) {
	f.seal()
	for _, s := range f.inFlight {
		frames = append(frames, s.frame)
	}
	return append(frames, f.waiting...)
}

// reportFailure reports to the voters that the node has missed changes.
func (f *follower) reportFailure() {
	if f.sender.isCurrent() && f.reportedFailure.CompareAndSwap(f.failures, 0) {
		f.staleSlots, f.reportAt = slotSet{}, time.Time{}
	}
	if len(f.inFlight) > 0 || time.Now().Before(f.reportAt) {
		return
	}
	c, table := &topology.Copy{From: f.sender.env.Self(), To: f.id}, f.sender.state.Table // the table is nil while the first state is being adopted
	for slot := range uint16(route.Slots) {
		if f.staleSlots.has(slot) || table != nil && table.Owner(slot) == c.From && table.Has(slot, f.id) {
			c.Slots = append(c.Slots, slot)
		}
	}
	if len(c.Slots) == 0 { // only a copy was interrupted
		if !time.Now().Before(f.retryAt) {
			f.resume()
		}
		return
	}
	f.reportAt = time.Now().Add(reportRetry)
	failure := f.failures
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), voterTimeout)
		defer cancel()
		if err := f.sender.env.ReportStale(ctx, c); err != nil {
			f.sender.env.Log.Warn("could not yet report that a replica has missed changes", "node", f.id, "error", err)
			return
		}
		f.reportedFailure.Store(failure)
		f.sender.r.nudge()
	}()
}

// resumeFollowers resumes the failed followers that the topology no longer lists as replicas, so that they can be
// synced again.
func (snd *sender) resumeFollowers(s *topology.State) {
	for _, f := range snd.followers {
		if f.failed && !f.isListedIn(s.Table) && len(f.inFlight) == 0 && f.staleSlots == (slotSet{}) {
			f.resume()
		}
	}
}

// dropFollowers closes the connections to nodes that are dead or have left. A dead follower stays in the table while
// the slot's owner is also down, and must not miss any change while it is listed.
func (snd *sender) dropFollowers(old, s *topology.State) {
	for id, f := range snd.followers {
		if m := s.Member(id); m == nil || m.Down && !m.Resigned && !f.isListedIn(s.Table) {
			if m != nil && !f.failed {
				snd.startHints(f, m, old, s)
			}
			f.fail() // replies no longer wait for this follower
			f.staleSlots = slotSet{}
			f.client.Close()
			delete(snd.followers, id)
			delete(snd.syncs, id)
		}
	}
}
