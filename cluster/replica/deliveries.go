package replica

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
)

// A job that a blocking pop has removed would be lost if a node died before the client had taken charge of it. So with
// one owner at level quorum, the replicas learn of each such delivery before they learn of the pop, and keep it until the
// owner says that it is settled (deliverycopies.go). The next owner puts unsettled deliveries back. The owner does so
// itself if the client's connection breaks, or the node through which the client is connected goes down.
//
// A delivery is settled by the client's next request, by its orderly close, or by time. That time starts when the peer
// has acknowledged the reply, and passes only while writes are confirmed. If the reply passes through another node, that
// node must also have answered afterwards. A delivery that goes back is settled once the replicas have it on its list.

const (
	// settleAfter is how long a delivery stays unsettled if its client sends no further request. Celery records a job on
	// another connection, a few milliseconds after it has received it.
	settleAfter = 500 * time.Millisecond
	// A reply that takes longer than lateAfter may meet a client that is just timing out. That gets settleLate to close.
	lateAfter  = time.Second
	settleLate = 5 * time.Second
	// settleUnheard replaces the answer of a node that is no replica. The voters have marked a dead node down by then.
	settleUnheard = 10 * time.Second
	// returnUnacked is how long a peer may acknowledge nothing of a reply before its deliveries go back.
	returnUnacked = 10 * time.Second
	// reviewEvery is how often the unsettled deliveries are looked at. A longer gap than reviewGapMax is a pause of this
	// process, and does not count.
	reviewEvery  = 20 * time.Millisecond
	reviewGapMax = 100 * time.Millisecond
	// pushRetry is the delay after a list has refused an element.
	pushRetry = 200 * time.Millisecond
)

// A Delivery is an element that a client has popped.
type Delivery struct {
	DB           uint16
	Left         bool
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

	// On a replica:
	kept       map[uint64]Delivery
	keptEpoch  uint64 // frames of earlier epochs are late
	superseded bool   // another owner has sent its list since this node was the owner
}

// An openDelivery is a Delivery that the owner has not settled.
type openDelivery struct {
	Delivery
	via route.NodeID // 0: the client is connected to the owner
	fd  int          // of the connection to the client, or to via; known once replied

	replied  bool
	barrier  uint64
	poppedAt time.Time

	writtenBefore uint64        // to the socket, before the reply
	written       bool          // the loop has written the reply
	late          bool          // see lateAfter
	unacked       int           // bytes in the socket
	age           time.Duration // since that number changed

	probed   *follower // via's, which settles it by acknowledging frame
	frame    uint64
	failures uint64 // of probed, at that time

	returned bool
}

// Deliver implements command.Deliveries.
func (r *Replicator) Deliver(via, db uint16, left bool, key, element []byte) (id uint64) {
	d := &openDelivery{Delivery: Delivery{db, left, slices.Clone(key), slices.Clone(element)}, via: route.NodeID(via), poppedAt: time.Now()}
	x := &r.deliveries
	x.mu.Lock()
	defer x.mu.Unlock()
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
func (r *Replicator) Replied(ids []uint64, fd int, barrier uint64) {
	written, _ := link.BytesWritten(fd)
	r.deliveries.mu.Lock()
	defer r.deliveries.mu.Unlock()
	for _, id := range ids {
		if d := r.deliveries.unsettled[id]; d != nil {
			d.replied, d.fd, d.barrier, d.writtenBefore = true, fd, barrier, written
		}
	}
}

// Settle implements command.Deliveries. A request that was sent while the reply was held back is read just after the
// reply has been written, so a request counts only if the peer has acknowledged all replies. A former owner leaves its
// deliveries to the next one.
func (r *Replicator) Settle(ids []uint64, fd int) (n int) {
	if unacked, broken := link.SocketState(fd); unacked > 0 || broken {
		return 0
	}
	r.deliveries.mu.Lock()
	defer r.deliveries.mu.Unlock()
	for i, id := range ids {
		if d := r.deliveries.unsettled[id]; d != nil && !d.returned {
			if !r.ownership.executes(0) || r.env.Confirmed.Load() < d.barrier {
				return i
			}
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

// Return implements command.Deliveries.
func (r *Replicator) Return(id uint64) {
	r.deliveries.mu.Lock()
	defer r.deliveries.mu.Unlock()
	if d := r.deliveries.unsettled[id]; d != nil {
		d.returned = true
		r.nudge()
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
// and probes each follower only once.
type review struct {
	now     time.Time
	passed  time.Duration
	sockets map[int]socketState
	probes  map[*follower]uint64 // the frame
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
	v := review{now, passed, map[int]socketState{}, map[*follower]uint64{}}
	lost, mayPush := map[uint64]Delivery{}, !x.pushing && now.Sub(x.refusedAt) > pushRetry
	for id, d := range x.unsettled {
		if m := snd.state.Member(d.via); m != nil && m.Down && !m.Resigned {
			d.returned = true
		}
		if !d.returned && snd.isReceived(d, &v) && snd.isDue(d, &v) {
			x.settle(id)
		}
		if d.returned && mayPush {
			lost[id] = d.Delivery
		}
	}
	x.reviewedAt = time.Now() // the loops need the mutex between two reviews, however long one takes
	if len(lost) > 0 && !snd.r.LacksCopies() {
		x.pushing = true
		snd.r.running.Go(func() { snd.r.putBack(lost) })
	}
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

// isDue reports whether the client has had time to take charge of a delivery that has left this node.
func (snd *sender) isDue(d *openDelivery, v *review) bool {
	f := snd.followers[d.via]
	switch {
	case d.age < settleAfter || d.late && d.age < settleLate:
		return false
	case d.via == 0:
		return true
	case f == nil:
		return d.age > settleUnheard
	case !f.failed && (d.probed != f || d.failures != f.failures):
		if _, ok := v.probes[f]; !ok {
			f.seal()
			f.enqueue(newFrame(frameDeliveries))
			v.probes[f] = f.sealed
		}
		d.probed, d.frame, d.failures = f, v.probes[f], f.failures
	}
	return d.probed == f && d.failures == f.failures && f.acked >= d.frame
}

// putBack pushes deliveries back onto their lists, the last one first, until one is refused.
func (r *Replicator) putBack(lost map[uint64]Delivery) {
	x, ids := &r.deliveries, slices.Sorted(maps.Keys(lost))
	var err error
	pushed := 0
	for _, id := range slices.Backward(ids) {
		if err = r.env.Redeliver(lost[id]); err != nil {
			break
		}
		pushed++
		x.mu.Lock()
		x.settle(id)
		x.mu.Unlock()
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
