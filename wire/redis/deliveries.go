package redis

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// The type `deliveries` tracks a client's popped elements until the client is known to have received them.
type deliveries struct {
	to     command.Deliveries
	client uint64

	outputBytes uint64   // the session's output before this turn
	turnStart   int      // the length of wire.Out.Buf at the start of the turn
	replied     []uint64 // deliveries whose reply has been written
	lastTaken   uint64   // the last delivery removed from x.replied; it may still await its receipt
	pruneAt     int      // the length at which settled deliveries are removed from x.replied
	pipelined   bool     // the last turn left input unconsumed; such input does not prove that the client has read the replies
	inTurn      bool
	inputAtMS   int64       // the time of the last input
	afterPause  atomic.Bool // the last input followed a pause of pauseMS or more

	held      []pop // the pops of the running transaction or script
	heldBytes []byte

	mu     sync.Mutex // another loop may serve the blocked command
	popped []uint64   // deliveries whose reply has not been written yet
	closed bool
}

// A pop is an element that a command has removed.
type pop struct {
	db           uint16
	from         command.Source
	blocking     bool
	key, element []byte
}

// TrackDeliveries makes the session report the elements that the client pops from now on.
func (s *session) TrackDeliveries(to command.Deliveries, client uint64) {
	if s.deliveries == nil {
		s.deliveries = &deliveries{to: to, client: client}
	}
}

// HasOpenDeliveries reports whether some popped element is not yet known to have reached the client.
func (s *session) HasOpenDeliveries() bool {
	x := s.deliveries
	return x != nil && (x.lastTaken != 0 && x.to.IsOpen(x.lastTaken) || slices.ContainsFunc(x.replied, x.to.IsOpen))
}

// Deliver implements command.Call.Deliver. The key is locked, so the delivery is recorded before the pop's effect.
func (s *session) Deliver(c *command.Call, from command.Source, key, element []byte) {
	x, p := s.deliveries, pop{s.db, from, c.Row.Flags&command.Blocking != 0, key, element}
	switch {
	case c.Ready != nil: // a blocked command's reply is written at the end of a later turn
		x.record(p, math.MaxUint64)
	case s.replies != repliesOn: // the client has turned replies off
	case c.OnlyPops:
		x.hold(p)
	default:
		x.record(p, x.outputEnd(c))
	}
}

// outputEnd returns the length of the session's output, including the bytes that c has written.
func (x *deliveries) outputEnd(c *command.Call) uint64 {
	return x.outputBytes + uint64(len(c.Buf)-x.turnStart)
}

// The method `record` starts tracking a delivery. While the cluster has nodes that do not support packed deliveries,
// each element is recorded separately.
func (x *deliveries) record(p pop, endBytes uint64) {
	id := x.to.Deliver(x.client, endBytes, p.db, uint8(p.from), p.blocking, x.afterPause.Load(), p.key, p.element)
	if id == 0 {
		from, elements := p.from.Unpack(p.element)
		for _, element := range elements {
			x.record(pop{p.db, from, p.blocking, p.key, element}, endBytes)
		}
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.closed {
		x.to.Return([]uint64{id})
	} else {
		x.popped = append(x.popped, id)
	}
}

// heldKeptMax bounds the buffer of held pops that a session keeps for reuse.
const heldKeptMax = 4 << 10

// The method `hold` buffers a pop until it is known whether the pop's transaction or script changes anything else.
func (x *deliveries) hold(p pop) {
	start := len(x.heldBytes)
	x.heldBytes = append(append(x.heldBytes, p.key...), p.element...)
	p.key, p.element = x.heldBytes[start:][:len(p.key)], x.heldBytes[start+len(p.key):]
	x.held = append(x.held, p)
}

// releaseHeld turns the held pops into deliveries if putting their elements back would undo the whole transaction or
// script. It is called before the keys are unlocked and after the reply has been written, because the client needs the
// whole reply.
func (x *deliveries) releaseHeld(c *command.Call) {
	if x != nil && len(x.held) > 0 {
		if c.OnlyPops {
			for _, p := range x.held {
				x.record(p, x.outputEnd(c))
			}
		}
		clear(x.held)
		if x.held, x.heldBytes = x.held[:0], x.heldBytes[:0]; cap(x.heldBytes) > heldKeptMax {
			x.held, x.heldBytes = nil, nil
		}
	}
	c.OnlyPops = false
}

// changesMore reports whether a command has an effect that would remain if the popped elements were put back.
func changesMore(row *command.Spec) bool {
	return !row.Pops && (row.Flags&command.Write != 0 || row.Name == "publish" || row.Name == "spublish")
}

// pauseMS is the gap between inputs that counts as a pause. It is shorter than the reply timeouts of clients.
const pauseMS = 1000

// feed wraps session.Feed. New input settles the deliveries that the client received before it sent the input.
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

// SettleDeliveries is called when the client has stopped sending.
func (s *session) SettleDeliveries() {
	if x := s.deliveries; x != nil {
		x.settle()
	}
}

// settle settles the deliveries in x.replied. It skips those whose replies are still held back, because the client
// cannot have seen them.
func (x *deliveries) settle() {
	if len(x.replied) == 0 {
		return
	}
	if n := x.to.Settle(x.replied); n > 0 {
		x.lastTaken = x.replied[n-1]
		x.replied = slices.Delete(x.replied, 0, n)
	}
}

// In a long pipeline, a session collects at least pruneMin deliveries. It then drops the deliveries that a timeout has
// settled.
const pruneMin = 1024

// noteReplies is called at the end of a turn. The replies of all pops are then in the output, unless a command is still
// blocked.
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

// close puts back the elements whose reply has not been written. The connection's last receipt decides what happens to
// the elements whose reply has been written.
func (x *deliveries) close() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.to.Return(x.popped)
	x.closed, x.replied, x.popped = true, nil, nil
}
