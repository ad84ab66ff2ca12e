package redis

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// deliveries follows the elements that a client has popped until the client has taken charge of them.
type deliveries struct {
	to     command.Deliveries
	client uint64

	outputBytes uint64   // of the session, before this turn
	turnStart   int      // the length of wire.Out.Buf when it began
	replied     []uint64 // their reply has been written
	lastTaken   uint64   // the last one that has left replied. It may still await its receipt
	pruneAt     int      // the length of replied at which its settled deliveries are removed
	pipelined   bool     // the last turn left input, which says nothing about its replies
	inTurn      bool
	inputAtMS   int64       // of the last input
	afterPause  atomic.Bool // that input ended a pause of pauseMS or more

	mu     sync.Mutex // another loop may serve the blocked command
	popped []uint64   // their reply has not been written yet
	closed bool
}

// TrackDeliveries reports the elements that the client pops from now on.
func (s *session) TrackDeliveries(to command.Deliveries, client uint64) {
	if s.deliveries == nil {
		s.deliveries = &deliveries{to: to, client: client}
	}
}

// HasOpenDeliveries reports whether the client may still turn out to have missed an element.
func (s *session) HasOpenDeliveries() bool {
	x := s.deliveries
	return x != nil && (x.lastTaken != 0 && x.to.IsOpen(x.lastTaken) || slices.ContainsFunc(x.replied, x.to.IsOpen))
}

// Deliver is for command.Call.Deliver. The key is locked, so the delivery is known before the pop's effect.
func (s *session) Deliver(c *command.Call, from command.Source, key, element []byte) (tracked bool) {
	x, endBytes := s.deliveries, uint64(math.MaxUint64) // the reply of a command that has waited ends a later turn
	if c.Ready == nil {
		if s.replies != repliesOn {
			return true // nobody wants the element
		}
		if !c.OnlyPops { // see endTransaction
			endBytes = x.outputBytes + uint64(len(c.Buf)-x.turnStart)
		}
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	switch id := x.to.Deliver(x.client, endBytes, s.db, uint8(from), c.Row.Flags&command.Blocking != 0, x.afterPause.Load(), key, element); {
	case id == 0:
		return false
	case x.closed:
		x.to.Return([]uint64{id})
	default:
		x.popped = append(x.popped, id)
	}
	return true
}

// endTransaction is called when EXEC has written its reply, all of which the client needs. The end of the turn sets the barrier.
func (x *deliveries) endTransaction(c *command.Call) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.to.Replied(x.popped, math.MaxUint64, x.outputBytes+uint64(len(c.Buf)-x.turnStart))
}

// pauseMS is less than the time for which clients wait for a reply.
const pauseMS = 1000

// feed wraps session.Feed. New input settles the deliveries that the client had before it sent that.
func (x *deliveries) feed(s *session, in []byte, out *wire.Out) (used int, next wire.Next) {
	if len(in) > 0 && !x.pipelined {
		x.settle()
		x.afterPause.Store(x.inputAtMS != 0 && out.NowMS-x.inputAtMS >= pauseMS)
		x.inputAtMS = out.NowMS
	}
	defer x.endTurn(s, out, x.beginTurn(out))
	used, next = s.Feed(in, out)
	x.pipelined = used < len(in)
	return used, next
}

// resume wraps session.Resume.
func (x *deliveries) resume(s *session, out *wire.Out) wire.Next {
	defer x.endTurn(s, out, x.beginTurn(out))
	return s.Resume(out)
}

func (x *deliveries) beginTurn(out *wire.Out) (pendingBytes int) {
	x.inTurn, x.turnStart = true, len(out.Buf)
	return out.Len()
}

func (x *deliveries) endTurn(s *session, out *wire.Out, pendingBytes int) {
	x.inTurn = false
	x.outputBytes += uint64(out.Len() - pendingBytes)
	x.noteReplies(out, s.waiter)
}

// SettleDeliveries is called when the client sends nothing more.
func (s *session) SettleDeliveries() {
	if x := s.deliveries; x != nil {
		x.settle()
	}
}

// settle keeps the deliveries whose replies are still held back, which the client cannot have seen.
func (x *deliveries) settle() {
	if len(x.replied) == 0 {
		return
	}
	if n := x.to.Settle(x.replied); n > 0 {
		x.lastTaken = x.replied[n-1]
		x.replied = slices.Delete(x.replied, 0, n)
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
	x.to.Replied(x.popped, out.Barrier, x.outputBytes)
	if len(x.replied) >= max(x.pruneAt, pruneMin) {
		x.replied = slices.DeleteFunc(x.replied, func(id uint64) bool { return !x.to.IsOpen(id) })
		x.pruneAt = 2 * len(x.replied)
	}
	x.replied = append(x.replied, x.popped...)
	x.popped = x.popped[:0]
}

// close returns the elements that have no reply. The connection's last receipt decides about the others.
func (x *deliveries) close() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.to.Return(x.popped)
	x.closed, x.replied, x.popped = true, nil, nil
}
