package redis

import (
	"slices"
	"sync"

	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// deliveries follows the elements of a client's blocking pops until the client has taken charge of them.
type deliveries struct {
	to  command.Deliveries
	via uint16 // the node through which the client is connected; 0: this one
	fd  int

	replied   []uint64 // their reply has been written
	pruneAt   int      // the length of replied at which its settled deliveries are removed
	pipelined bool     // the last turn left input, which says nothing about its replies
	feeding   bool

	mu     sync.Mutex // another loop may serve the blocked command
	popped []uint64   // their reply has not been written yet
	closed bool
}

// TrackDeliveries reports the elements of the client's blocking pops from now on.
func (s *session) TrackDeliveries(to command.Deliveries, via uint16, fd int) {
	if s.deliveries == nil {
		s.deliveries = &deliveries{to: to, via: via, fd: fd}
	}
}

// HasOpenDeliveries reports whether the client may still turn out to have missed an element.
func (s *session) HasOpenDeliveries() bool {
	x := s.deliveries
	return x != nil && slices.ContainsFunc(x.replied, x.to.IsOpen)
}

// Deliver is for command.Call.Deliver. The key is locked, so the delivery is known before the pop's effect.
func (s *session) Deliver(left bool, key, element []byte) {
	x := s.deliveries
	if x == nil {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if id := x.to.Deliver(x.via, s.db, left, key, element); x.closed {
		x.to.Return(id)
	} else {
		x.popped = append(x.popped, id)
	}
}

// feed wraps session.Feed. New input settles the deliveries that the client had before it sent that.
func (x *deliveries) feed(s *session, in []byte, out *wire.Out) (used int, next wire.Next) {
	if len(in) > 0 && !x.pipelined {
		x.settle()
	}
	x.feeding = true
	used, next = s.Feed(in, out)
	x.feeding, x.pipelined = false, used < len(in)
	return used, next
}

// settle keeps the deliveries whose replies have not reached the client, since they go back if the connection breaks.
func (x *deliveries) settle() {
	if len(x.replied) > 0 {
		x.replied = slices.Delete(x.replied, 0, x.to.Settle(x.replied, x.fd))
	}
}

// pruneMin is how many deliveries of a long pipeline a session collects before it drops those that time has settled.
const pruneMin = 1024

// noteReplies is called at the end of a turn. The replies of all pops are in out, unless a command still waits.
func (x *deliveries) noteReplies(out *wire.Out, t *waiter) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if len(x.popped) == 0 || t != nil && t.claimed.Load() { // a claimed waiter is being served, and its session will be resumed
		return
	}
	x.to.Replied(x.popped, x.fd, out.Barrier)
	if len(x.replied) >= max(x.pruneAt, pruneMin) {
		x.replied = slices.DeleteFunc(x.replied, func(id uint64) bool { return !x.to.IsOpen(id) })
		x.pruneAt = 2 * len(x.replied)
	}
	x.replied = append(x.replied, x.popped...)
	x.popped = x.popped[:0]
}

// close returns the elements that the client cannot have received, or may not have unless it has closed in order.
func (x *deliveries) close(orderly bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.closed = true; orderly {
		x.settle()
		x.replied = nil // replies before a QUIT are still written, and settle with time
	}
	for _, id := range append(x.replied, x.popped...) {
		x.to.Return(id)
	}
	x.replied, x.popped = nil, nil
}
