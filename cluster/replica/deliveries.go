package replica

import (
	"bytes"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
)

// A job that a pop has removed would be lost if a node died before the client had taken charge of it. So with one owner
// at level quorum, the replicas learn of each such delivery before they learn of the pop, and keep it until the owner
// says that it is settled (deliverycopies.go). The next owner puts unsettled deliveries back. The owner does so itself if
// the client's connection breaks, or the node through which the client is connected goes down.
//
// No delivery is settled before the client's host has acknowledged the reply; receipts.go finds that out for the clients
// of other nodes. Then it is settled by the client's next request, by its orderly close, or by time, which passes only
// while writes are confirmed. A delivery that goes back is settled once the replicas have it in its key.

const (
	// settleAfter is how long a delivery stays unsettled if its client sends no further request. Celery records a job on
	// another connection, a few milliseconds after it has received it.
	settleAfter = 500 * time.Millisecond
	// A reply that takes longer than lateAfter may meet a client that is just timing out. That gets settleLate to close.
	lateAfter  = time.Second
	settleLate = 5 * time.Second
	// returnUnacked is how long a peer may acknowledge nothing of a reply before its deliveries go back.
	returnUnacked = 10 * time.Second
	// reviewEvery is how often the unsettled deliveries are looked at. A longer gap than reviewGapMax is a pause of this
	// process, and does not count.
	reviewEvery  = 20 * time.Millisecond
	reviewGapMax = 100 * time.Millisecond
	// pushRetry is the delay after a key has refused an element.
	pushRetry = 200 * time.Millisecond
	// One request puts back at most pushElementsMax elements, and ends with the one that exceeds pushBytesMax.
	pushElementsMax, pushBytesMax = 1024, 1 << 20
)

// A Delivery is an element that a client has popped.
type Delivery struct {
	DB           uint16
	Source       uint8 // a command.Source
	Key, Element []byte
}

type deliveries struct {
	mu sync.Mutex

	// On the owner:
	owning     bool // unsettled includes what earlier owners left
	last       uint64
	unsettled  map[uint64]*openDelivery
	unsent     []byte // entries
	reviewedAt time.Time
	pushing    bool
	refusedAt  time.Time // zero: the last push succeeded
	pollers    map[route.NodeID]*receiptPoller

	keepsMembers   bool // Env.AllKeepMembers, as of keepsMembersAt
	keepsMembersAt time.Time

	// On a replica:
	kept       map[uint64]Delivery
	keptEpoch  uint64 // frames of earlier epochs are late
	superseded bool   // another owner has sent its list since this node was the owner
}

// An openDelivery is a Delivery that the owner has not settled.
type openDelivery struct {
	Delivery
	tunnel   uint64 // 0: the client is connected to the owner
	blocking bool
	poppedAt time.Time

	replied  bool
	barrier  uint64
	late     bool          // see lateAfter
	age      time.Duration // since the client's host last acknowledged something of the reply
	returned bool

	// Without a tunnel:
	fd            int
	writtenBefore uint64 // to the socket, before the reply
	written       bool   // the loop has written the reply
	unacked       int    // bytes in the socket

	// With one:
	endBytes, ackedBytes uint64 // of its output
	taken                bool   // the client has sent its next request
	dueAt                time.Time
}

// isDue reports whether the client has had time to take charge of a delivery that its host has acknowledged.
func (d *openDelivery) isDue() bool { return d.age >= settleAfter && (!d.late || d.age >= settleLate) }

// survivesReset reports whether a delivery counts as received if the client resets its connection after the reply was
// written. Some clients, such as Jedis, close every connection in that way, and an LPOP must not be undone for them.
func (d *openDelivery) survivesReset() bool { return !d.blocking && !d.late }

// Deliver implements command.Deliveries.
func (r *Replicator) Deliver(tunnel uint64, db uint16, source uint8, blocking bool, key, element []byte) (id uint64) {
	both, now := slices.Concat(key, element), time.Now()
	d := &openDelivery{Delivery: Delivery{db, source, both[:len(key)], both[len(key):]}, tunnel: tunnel, blocking: blocking, poppedAt: now}
	x := &r.deliveries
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
	return x.open(d)
}

func (x *deliveries) open(d *openDelivery) (id uint64) {
	if x.unsettled == nil {
		x.unsettled = map[uint64]*openDelivery{}
	}
	x.last++
	x.unsettled[x.last], x.unsent = d, appendDelivery(x.unsent, x.last, d.Delivery)
	return x.last
}

// Replied implements command.Deliveries.
func (r *Replicator) Replied(ids []uint64, fd int, barrier, endBytes uint64) {
	written, _ := link.BytesWritten(fd)
	r.deliveries.mu.Lock()
	defer r.deliveries.mu.Unlock()
	for _, id := range ids {
		if d := r.deliveries.unsettled[id]; d != nil {
			d.replied, d.fd, d.barrier, d.writtenBefore, d.endBytes = true, fd, barrier, written, endBytes
		}
	}
}

// Settle implements command.Deliveries. A request that was sent while the reply was held back is read just after the
// reply has been written, so a request counts only if the peer has acknowledged all replies. A former owner leaves its
// deliveries to the next one.
func (r *Replicator) Settle(ids []uint64, fd int) (n int) {
	unacked, broken := link.SocketState(fd)
	r.deliveries.mu.Lock()
	defer r.deliveries.mu.Unlock()
	for i, id := range ids {
		switch d := r.deliveries.unsettled[id]; {
		case d == nil || d.returned:
		case !r.ownership.executes(0) || r.env.Confirmed.Load() < d.barrier:
			return i
		case d.tunnel != 0:
			d.taken = true
		case unacked > 0 || broken:
			return i
		default:
			r.deliveries.settle(id)
		}
	}
	return len(ids)
}

// IsOpen implements command.Deliveries.
func (r *Replicator) IsOpen(id uint64) bool {
	r.deliveries.mu.Lock()
	defer r.deliveries.mu.Unlock()
	d := r.deliveries.unsettled[id]
	return d != nil && !d.returned
}

// Closed implements command.Deliveries.
func (r *Replicator) Closed(ids []uint64, reset bool) {
	x := &r.deliveries
	x.mu.Lock()
	defer x.mu.Unlock()
	v := review{sockets: map[int]socketState{}}
	for _, id := range ids {
		d := x.unsettled[id]
		if d == nil || d.returned {
			continue
		}
		mayHaveArrived := d.replied && d.survivesReset() && r.env.Confirmed.Load() >= d.barrier
		switch {
		case mayHaveArrived && d.tunnel != 0: // the last receipt decides
		case mayHaveArrived && reset && r.ownership.executes(0) && (d.written || v.socket(d).written > d.writtenBefore):
			x.settle(id)
		default:
			d.returned = true
			r.nudge()
		}
	}
}

func (x *deliveries) settle(id uint64) {
	if _, ok := x.unsettled[id]; ok {
		delete(x.unsettled, id)
		x.unsent = appendSettled(x.unsent, id)
	}
}

// cut closes the connections whose replies wait. All deliveries go back, since a client may have been recording its job
// on such a connection.
func (snd *sender) cut() {
	x := &snd.r.deliveries
	x.mu.Lock()
	for _, d := range x.unsettled {
		d.returned = true
	}
	x.mu.Unlock()
	snd.env.Cut()
}

// A review is one pass over the unsettled deliveries. Thousands of them can share a connection, so it reads each socket
// only once.
type review struct {
	now     time.Time
	passed  time.Duration
	sockets map[int]socketState
	tunnels map[uint64]bool // whose receipts are needed
}

type socketState struct {
	unacked            int
	written            uint64
	isAsked, isCounted bool // written was asked for, and is known
}

// socket returns the state of a delivery's socket. The bytes written are read first, so that unacked covers them.
func (v *review) socket(d *openDelivery) socketState {
	s, ok := v.sockets[d.fd]
	if ok && (d.written || s.isAsked) {
		return s
	}
	if s.isAsked = !d.written; s.isAsked {
		s.written, s.isCounted = link.BytesWritten(d.fd)
	}
	s.unacked, _ = link.SocketState(d.fd)
	v.sockets[d.fd] = s
	return s
}

// reviewDeliveries settles the deliveries whose time has come, and puts back those that were lost on their way.
func (snd *sender) reviewDeliveries(now time.Time) {
	x := &snd.r.deliveries
	x.mu.Lock()
	defer x.mu.Unlock()
	passed := min(now.Sub(x.reviewedAt), reviewGapMax)
	if len(x.unsettled) == 0 || passed < reviewEvery && snd.r.attached.Load() || !snd.r.Owns(0, 0) {
		return
	}
	if len(snd.commitPoints) > 0 && now.Sub(snd.commitPoints[0].at) > settleAfter/2 {
		passed = 0
	}
	v := review{now, passed, map[int]socketState{}, map[uint64]bool{}}
	lost, mayPush := map[uint64]Delivery{}, !x.pushing && now.Sub(x.refusedAt) > pushRetry
	for id, d := range x.unsettled {
		if !d.returned && snd.reviewDelivery(d, &v) {
			x.settle(id)
		}
		if d.returned && mayPush {
			lost[id] = d.Delivery
		}
	}
	snd.r.askReceipts(v.tunnels)
	x.reviewedAt = time.Now() // the loops need the mutex between two reviews, however long one takes
	if len(lost) > 0 && !snd.r.LacksCopies() {
		x.pushing = true
		snd.r.running.Go(func() { snd.r.putBack(lost) })
	}
}

// reviewDelivery reports whether a delivery is settled. It sets d.returned if that has become impossible.
func (snd *sender) reviewDelivery(d *openDelivery, v *review) bool {
	if d.tunnel == 0 {
		return snd.isReceived(d, v) && d.isDue()
	}
	if m := snd.state.Member(route.NodeID(link.TunnelNode(d.tunnel))); m == nil || m.Down && !m.Resigned {
		d.returned = true
		return false
	}
	if !d.replied || snd.env.Confirmed.Load() < d.barrier {
		d.late = v.now.Sub(d.poppedAt) > lateAfter
		return false
	}
	v.tunnels[d.tunnel] = true
	receipt, askedAt := snd.r.deliveries.receipt(d.tunnel)
	return d.reviewTunneled(receipt, askedAt, v)
}

// isReceived reports whether the peer has acknowledged the reply. It gives the delivery up if that does not happen.
func (snd *sender) isReceived(d *openDelivery, v *review) bool {
	if d.replied && snd.env.Confirmed.Load() >= d.barrier {
		s := v.socket(d)
		switch {
		case !d.written && (!s.isCounted || s.written != d.writtenBefore):
			d.written, d.age = true, 0
		case s.unacked != d.unacked:
			d.age = 0
		case d.written || s.unacked > 0: // a full socket keeps the reply from being written
			d.age += v.passed
		}
		if d.unacked = s.unacked; d.written && d.unacked == 0 {
			return true
		}
	}
	d.late, d.returned = v.now.Sub(d.poppedAt) > lateAfter, d.age > returnUnacked
	return false
}

// nextPush returns the first deliveries of a list that one request can put back.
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

// putBack returns deliveries to their keys, the last one first, until one is refused.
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
		r.env.Log.Info("popped elements that may not have reached their clients are back on their lists", "elements", pushed)
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if err != nil && x.refusedAt.IsZero() {
		r.env.Log.Warn("popped elements cannot go back onto their lists yet", "elements", len(ids)-pushed, "error", err)
	}
	if x.pushing, x.refusedAt = false, (time.Time{}); err != nil {
		x.refusedAt = time.Now()
	}
}
