package replica

import (
	"bytes"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
)

// A popped job would be lost if a node died before the client had recorded it. So in a cluster with one owner at level
// quorum, each pop is tracked as a delivery, and the delivery is replicated before the pop itself. The replicas keep
// the delivery until the owner reports it as settled (deliverycopies.go), and the next owner puts unsettled deliveries
// back. The current owner puts a delivery back if the connection ends before the reply arrives, or if the client's node
// goes down.
//
// A delivery is never settled before a receipt from the client's node shows that the reply has reached the client's
// host (receipts.go). A non-blocking pop is settled at that point. A blocking pop is settled by the client's next
// request, by the end of its connection, or by a timeout that runs only while writes are being confirmed.
//
// An element that a client has read is therefore put back in only two cases: a node or the network fails or appears to
// fail (openDelivery.mayBeAbandoned), or the server closes the connection before the receipt arrives. A delivery that
// is put back is settled once the replicas have the element in its key again.

const (
	// settleAfter is how long a delivery stays unsettled if its client sends no further request. Celery records a job on
	// another connection, a few milliseconds after receiving the job.
	settleAfter = 500 * time.Millisecond
	// If a reply is held back for longer than lateAfter, its client may be about to time out. The delivery then stays
	// unsettled for settleLate, so that the client has time to close the connection.
	lateAfter  = time.Second
	settleLate = 5 * time.Second
	// A client's deliveries are put back if its node sends no receipts for returnUnheard.
	returnUnheard = 10 * time.Second
	// returnDown replaces returnUnheard for a node that is marked down. The delay is not zero, because a node that has
	// just restarted is still marked down but already serves clients.
	returnDown = time.Second
	// reviewEvery is how often the unsettled deliveries are reviewed. A gap longer than reviewGapMax means that this
	// process was paused; such a gap does not count towards any timeout.
	reviewEvery  = 20 * time.Millisecond
	reviewGapMax = 100 * time.Millisecond
	// During a handover, the owner waits up to handoverReceiptsMax for receipts. A host may delay its TCP
	// acknowledgement by 200 ms.
	handoverReceiptsMax, handoverReviewEvery = 400 * time.Millisecond, 2 * time.Millisecond
	// At most spareMax settled deliveries, with buffers of up to spareBytesMax, are kept for reuse.
	spareMax, spareBytesMax = 1024, 4 << 10
	// pushRetry is the delay before a failed attempt to put an element back is retried.
	pushRetry = 200 * time.Millisecond
	// One request puts back at most pushElementsMax elements. It takes no more elements once its size exceeds
	// pushBytesMax.
	pushElementsMax, pushBytesMax = 1024, 1 << 20
)

// A Delivery is an element that a client has popped.
type Delivery struct {
	DB           uint16
	Source       uint8 // a command.Source
	Key, Element []byte
}

type deliveries struct {
	mu      sync.Mutex
	journal deliveryJournal

	// On the owner:
	owning     bool // deliveries.unsettled includes the deliveries that earlier owners left
	last       uint64
	unsettled  map[uint64]*openDelivery
	spare      []*openDelivery
	unsent     []byte // encoded entries that have not been sent yet
	reviewedAt time.Time
	pushing    bool
	refusedAt  time.Time // when a push was refused; zero if the last push succeeded
	pollers    map[route.NodeID]*receiptPoller

	keepsMembers   bool // the result of Env.AllKeepMembers, cached at keepsMembersAt
	keepsMembersAt time.Time

	// On a replica:
	kept       map[uint64]Delivery
	keptEpoch  uint64 // frames of earlier epochs are stale
	superseded bool   // another owner has sent its list since this node was the owner
}

// An openDelivery is a Delivery that the owner has not settled.
type openDelivery struct {
	Delivery
	client   uint64 // a link.ClientID
	endBytes uint64 // offset in the client's output at which the reply ends
	blocking bool
	poppedAt time.Time
	// A client's kernel can deliver a request after a partition, even though the client has already closed its socket.
	// The reply then triggers a reset, just as if the client had read the reply and reset the connection. Only the
	// pause before the request distinguishes the two cases.
	mayBeAbandoned bool

	replied  bool
	barrier  uint64
	late     bool          // see lateAfter
	taken    bool          // the client has sent its next request
	age      time.Duration // time since the reply reached the client
	unheard  time.Duration // time since the last receipt
	dueAt    time.Time     // when age reached its limit
	returned bool
}

// applyReceipt reports whether a receipt settles a delivery whose reply has been released. It sets d.returned if the
// delivery can no longer be settled. askedAt is the time at which the receipt was requested.
func (d *openDelivery) applyReceipt(receipt link.Receipt, askedAt time.Time, v *review) bool {
	if d.unheard += v.passed; v.now.Sub(askedAt) < receiptTimeout {
		d.unheard = 0
	}
	switch {
	case receipt.Bytes < d.endBytes:
		d.returned = receipt.IsFinal()
	case receipt.State == link.ClientReset && (d.late || d.mayBeAbandoned) && !d.taken: // the client may have timed out
		d.returned = true
	case d.taken || receipt.State != link.ClientOpen || !d.blocking && !d.late:
		return true
	case !d.dueAt.IsZero() && !askedAt.Before(d.dueAt): // the client's node was alive while the client recorded its job
		return true
	default:
		if d.age += v.passed; d.dueAt.IsZero() && d.age >= settleAfter && (!d.late || d.age >= settleLate) {
			d.dueAt = v.now
		}
	}
	d.returned = d.returned || d.unheard > returnUnheard
	return false
}

// Deliver implements command.Deliveries.
func (r *Replicator) Deliver(client, endBytes uint64, db uint16, source uint8, blocking, afterPause bool, key, element []byte) (id uint64) {
	x, now := &r.deliveries, time.Now()
	x.mu.Lock()
	defer x.mu.Unlock()
	if source > lastListSource {
		if now.Sub(x.keepsMembersAt) > reviewGapMax {
			x.keepsMembers, x.keepsMembersAt = r.env.AllKeepMembers(), now
		}
		if !x.keepsMembers {
			return 0
		}
	}
	x.inherit()
	d := x.takeSpare()
	both := append(append(slices.Grow(d.Key[:0], len(key)+len(element)), key...), element...)
	*d = openDelivery{Delivery: Delivery{db, source, both[:len(key)], both[len(key):]}, client: client, endBytes: endBytes, blocking: blocking, poppedAt: now}
	d.mayBeAbandoned = blocking && afterPause
	return x.open(d)
}

// takeSpare returns a delivery whose Key is a buffer for reuse.
func (x *deliveries) takeSpare() (d *openDelivery) {
	if len(x.spare) == 0 {
		return new(openDelivery)
	}
	d, x.spare = x.spare[len(x.spare)-1], x.spare[:len(x.spare)-1]
	return d
}

func (x *deliveries) open(d *openDelivery) (id uint64) {
	if x.unsettled == nil {
		x.unsettled = map[uint64]*openDelivery{}
	}
	x.last++
	start := len(x.unsent)
	x.unsettled[x.last], x.unsent = d, appendDelivery(x.unsent, x.last, d.Delivery)
	x.journal.add(x.unsent[start:])
	return x.last
}

// Replied implements command.Deliveries.
func (r *Replicator) Replied(ids []uint64, barrier, endBytes uint64) {
	r.deliveries.mu.Lock()
	defer r.deliveries.mu.Unlock()
	for _, id := range ids {
		if d := r.deliveries.unsettled[id]; d != nil {
			d.replied, d.barrier, d.endBytes = true, barrier, min(d.endBytes, endBytes)
		}
	}
}

// Settle implements command.Deliveries. Even the client's next request does not settle a delivery without a receipt:
// the client may have sent that request while the reply was held back, and the server then reads it just after writing
// the reply. A former owner leaves its deliveries to the next owner.
func (r *Replicator) Settle(ids []uint64) (n int) {
	x := &r.deliveries
	x.mu.Lock()
	defer x.mu.Unlock()
	var receipt link.Receipt
	for i, id := range ids {
		d := x.unsettled[id]
		if d == nil || d.returned {
			continue
		}
		if !r.ownership.executes(0) || r.env.Confirmed.Load() < d.barrier {
			return i
		}
		if receipt == (link.Receipt{}) && r.isOwnClient(d.client) {
			receipt = r.env.Receipt(d.client)
		}
		if d.taken = true; receipt.Bytes >= d.endBytes {
			x.settle(id)
		}
	}
	return len(ids)
}

func (r *Replicator) isOwnClient(client uint64) bool {
	return route.NodeID(link.ClientNode(client)) == r.env.Self()
}

// IsOpen implements command.Deliveries.
func (r *Replicator) IsOpen(id uint64) bool {
	r.deliveries.mu.Lock()
	defer r.deliveries.mu.Unlock()
	d := r.deliveries.unsettled[id]
	return d != nil && !d.returned
}

// Return implements command.Deliveries.
func (r *Replicator) Return(ids []uint64) {
	r.deliveries.mu.Lock()
	defer r.deliveries.mu.Unlock()
	for _, id := range ids {
		if d := r.deliveries.unsettled[id]; d != nil {
			d.returned = true
			r.nudge()
		}
	}
}

func (x *deliveries) settle(id uint64) {
	d := x.unsettled[id]
	if d == nil {
		return
	}
	delete(x.unsettled, id)
	start := len(x.unsent)
	x.unsent = appendSettled(x.unsent, id)
	x.journal.add(x.unsent[start:])
	if !d.returned && len(x.spare) < spareMax && cap(d.Key) <= spareBytesMax { // putBack reads returned deliveries without the mutex
		x.spare = append(x.spare, d)
	}
}

// cut closes the connections whose replies are waiting. All deliveries are put back, because a client may have been
// recording its job on such a connection.
func (snd *sender) cut() {
	x := &snd.r.deliveries
	x.mu.Lock()
	for _, d := range x.unsettled {
		d.returned = true
	}
	x.mu.Unlock()
	snd.env.Cut()
}

// settleForHandover is called when the loops have stopped executing requests under the given states. In an orderly
// handover this node still writes all replies and waits for their receipts, so that the next owner does not undo the
// pops. It does not wait for blocking pops, because the handover also closes the connections on which those clients
// would record their jobs.
func (snd *sender) settleForHandover(states []*topology.State) {
	self := snd.env.Self()
	hasFailed := func(s *topology.State) bool { m := s.Member(self); return m != nil && m.Down && !m.Resigned }
	if snd.env.Confirmed == nil || states[len(states)-1].Table.Owner(0) == self || slices.ContainsFunc(states, hasFailed) {
		return
	}
	for began := time.Now(); snd.settleReceived() && time.Since(began) < handoverReceiptsMax; snd.pumpFollowers() {
		select {
		case <-time.After(handoverReviewEvery):
			snd.flush()
		case <-snd.r.stop:
			return
		}
	}
}

// settleReceived reviews the deliveries without advancing their timeouts. It reports whether a non-blocking pop still
// awaits its receipt.
func (snd *sender) settleReceived() (awaits bool) {
	x := &snd.r.deliveries
	x.mu.Lock()
	defer x.mu.Unlock()
	v := review{time.Now(), 0, map[uint64]link.Receipt{}, map[uint64]bool{}}
	for id, d := range x.unsettled {
		switch {
		case d.blocking || d.returned:
		case snd.reviewDelivery(d, &v):
			x.settle(id)
		default:
			awaits = true
		}
	}
	snd.r.askReceipts(v.others)
	return awaits
}

// isStalled reports whether replies have been waiting for the replicas unusually long.
func (snd *sender) isStalled(now time.Time) bool {
	return len(snd.commitPoints) > 0 && now.Sub(snd.commitPoints[0].at) > settleAfter/2
}

// A review is one pass over the unsettled deliveries. Thousands of deliveries can share a connection, so a review asks
// for each client's receipt only once.
type review struct {
	now    time.Time
	passed time.Duration
	own    map[uint64]link.Receipt // receipts of this node's clients
	others map[uint64]bool         // the clients whose nodes must be asked
}

// reviewDeliveries settles the deliveries that are due, and puts back those that did not reach their clients.
func (snd *sender) reviewDeliveries(now time.Time) {
	x := &snd.r.deliveries
	x.mu.Lock()
	defer x.mu.Unlock()
	passed := min(now.Sub(x.reviewedAt), reviewGapMax)
	if len(x.unsettled) == 0 || passed < reviewEvery && snd.r.attached.Load() || !snd.r.Owns(0, 0) {
		return
	}
	if snd.isStalled(now) {
		passed = 0
	}
	v := review{now, passed, map[uint64]link.Receipt{}, map[uint64]bool{}}
	lost, mayPush := map[uint64]Delivery{}, !x.pushing && now.Sub(x.refusedAt) > pushRetry
	for id, d := range x.unsettled {
		if !d.returned && snd.reviewDelivery(d, &v) {
			x.settle(id)
		}
		if d.returned && mayPush {
			lost[id] = d.Delivery
		}
	}
	snd.r.askReceipts(v.others)
	x.reviewedAt = time.Now() // read the clock after the review, so that the loops can take the mutex between reviews even if a review is slow
	if len(lost) > 0 && !snd.r.LacksCopies() {
		x.pushing = true
		snd.r.running.Go(func() { snd.r.putBack(lost) })
	}
}

// reviewDelivery reports whether a delivery is settled. It sets d.returned if the delivery can no longer be settled.
func (snd *sender) reviewDelivery(d *openDelivery, v *review) bool {
	receipt, askedAt := snd.readReceipt(d.client, v) // read it even while the reply is held back, to notice a client that disconnects
	m := snd.state.Member(route.NodeID(link.ClientNode(d.client)))
	if (m == nil || m.Down && !m.Resigned) && v.now.Sub(askedAt) > returnDown && v.now.Sub(d.poppedAt) > returnDown {
		d.returned = true
		return false
	}
	if !d.replied || snd.env.Confirmed.Load() < d.barrier {
		d.late = v.now.Sub(d.poppedAt) > lateAfter
		return false
	}
	return d.applyReceipt(receipt, askedAt, v)
}

// readReceipt returns the client's newest receipt that is available to this review.
func (snd *sender) readReceipt(client uint64, v *review) (receipt link.Receipt, askedAt time.Time) {
	if !snd.r.isOwnClient(client) {
		v.others[client] = true
		return snd.r.deliveries.receipt(client)
	}
	receipt, ok := v.own[client]
	if !ok {
		receipt = snd.env.Receipt(client)
		v.own[client] = receipt
	}
	return receipt, v.now
}

// nextPush returns as many deliveries from the start of a list as one request can put back.
func nextPush(ids []uint64, lost map[uint64]Delivery) (batch []Delivery) {
	first, size := lost[ids[0]], 0
	for _, id := range ids {
		d := lost[id]
		if d.DB != first.DB || d.Source != first.Source || !bytes.Equal(d.Key, first.Key) || len(batch) == pushElementsMax || size > pushBytesMax {
			break
		}
		batch, size = append(batch, d), size+len(d.Element)
	}
	return batch
}

// putBack returns deliveries to their keys in reverse order. It stops at the first failure.
func (r *Replicator) putBack(lost map[uint64]Delivery) {
	x, ids := &r.deliveries, slices.Sorted(maps.Keys(lost))
	slices.Reverse(ids)
	var err error
	pushed := 0
	for pushed < len(ids) {
		batch := nextPush(ids[pushed:], lost)
		if err = r.env.Redeliver(batch); err != nil {
			break
		}
		x.mu.Lock()
		for _, id := range ids[pushed:][:len(batch)] {
			x.settle(id)
		}
		x.mu.Unlock()
		pushed += len(batch)
	}
	if pushed > 0 {
		r.env.Log.Info("put back popped elements that may not have reached their clients", "elements", pushed)
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if err != nil && x.refusedAt.IsZero() {
		r.env.Log.Warn("popped elements cannot go back into their keys yet", "elements", len(ids)-pushed, "error", err)
	}
	if x.pushing, x.refusedAt = false, (time.Time{}); err != nil {
		x.refusedAt = time.Now()
	}
}
