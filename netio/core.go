package netio

import (
	"slices"
	"sync/atomic"

	"github.com/pandabeardb/panda/internal/invariant"
	"github.com/pandabeardb/panda/wire"
)

// Limits of a Core.
const (
	readBufferSize  = 16 << 10  // holds a pipeline of 64 sets of 200 bytes; a larger buffer would cause more of a large value to be copied twice
	outCapDefault   = 256 << 10 // beyond this, another write costs less than buffering more output
	bodyDirectMin   = 4 << 10   // below this, copying costs less than a second vector
	bodyReadMax     = 1 << 20   // one read into a body: about 0.2 ms of copying
	turnSteps       = 4         // number of reads or feeds in a turn, after which other connections run
	heldTurnsMax    = 8         // turns for which a yielding session's small output is held back
	heldBytesMax    = 16 << 10  // larger output is written at once even if the session yielded
	restMax         = 1 << 20   // bytes that a session may leave unconsumed; beyond this, reading pauses
	vectorsMax      = 64        // pieces per vectored write (the kernel allows 1,024)
	idleScanMax     = 4096      // connections checked for idleness per tick: about 20 µs
	lingerMS        = 2000      // how long to wait for the peer to close after the last byte was sent
	stopLingerMS    = 200       // like lingerMS during a stop, but restarted by each read; covers a round trip on any network
	lingerBytesMax  = 16 << 20  // input discarded while a connection lingers, except during a stop
	closeStallMSMax = 60_000    // a closing connection is cut if its peer reads nothing for this long
)

// Results of Host.Read and Host.Write besides byte counts.
const (
	Again  = -1 // the call would block; retry after the next event
	Broken = -2 // the connection is gone
)

// Host provides a Core with sockets, either real ones or netiotest's simulated ones.
type Host interface {
	// Read reads into p. It returns the byte count, 0 at the end of the stream, Again or Broken.
	Read(fd int, p []byte) int
	// ReadVectors reads into the pieces of v in order, as Read does.
	ReadVectors(fd int, v [][]byte) int
	// Write writes p. It returns the byte count, Again or Broken.
	Write(fd int, p []byte) int
	// WriteVectors writes the pieces of v in order, as Write does.
	WriteVectors(fd int, v [][]byte) int
	// WantWrite enables or disables Writable events for fd.
	WantWrite(fd int, on bool)
	// CloseWrite shuts down the write side of fd.
	CloseWrite(fd int)
	// Close closes fd, which the Core no longer uses.
	Close(fd int)
	// Ready requests a call of RunReady after the current batch of events.
	Ready()
	// Alarm requests a call of Due at atMS, or soon if that time has passed. The earliest request wins. A spurious call
	// of Due is harmless.
	Alarm(atMS int64)
}

// corking is a Host that can send the last reply together with the end of the stream. A client that has read the reply
// then also sees the close, and does not send another request.
type corking interface {
	// WritesLast announces that CloseWrite will follow the next writes.
	WritesLast(fd int)
}

// deferring is a Host whose Write may return before the socket has the bytes (batch_linux.go).
type deferring interface {
	// Flush reports whether the socket has taken all that was written to fd. From then on, writes to fd
	// are not deferred.
	Flush(fd int) bool
}

// Counts holds a Core's counters. Other goroutines may read them.
type Counts struct {
	Current      Counter // connections with a session
	Total        Counter
	IdleKicks    Counter
	BytesRead    Counter
	BytesWritten Counter
	Barred       Counter // connections now waiting for the barrier
}

// CoreConfig configures a Core.
type CoreConfig struct {
	OutCap        int   // 0: default
	IdleTimeoutMS int64 // 0: none
	Clock         Clock

	// Barrier is the counter that wire.Out.Barrier refers to (barrier.go). It never decreases, and Passed must be called
	// after each increase. If Barrier is nil, output never waits.
	Barrier *atomic.Uint64
}

// Core manages the connections of one loop, and contains all logic between a socket event and a session. It makes no
// system calls and starts no goroutines. Only one goroutine may call it.
type Core struct {
	_           [64]byte // padding against false sharing with other loops
	LoopClients          // counts the connections that belong to no Clients group, and all connections that wait for the barrier

	host  Host
	clock Clock
	out   wire.Out // lent to the connection whose turn it is
	in    []byte   // also lent to that connection
	vecs  [][]byte

	outCap  int
	barrier *atomic.Uint64

	conns    []*Conn        // all connections, including closing ones
	closing  []*Conn        // checked by Tick
	ready    []*Conn        // waiting for a turn
	running  []*Conn        // swapped with Core.ready during RunReady
	parked   []*Conn        // visited by Resume; some may no longer be parked
	sleepers sleepers       // connections that sleep until a deadline
	backlogs []*Conn        // connections with a backlog; some may no longer have one
	groups   []*LoopClients // the groups that conns belong to
	barred   []*Conn        // visited by Passed; some may be closed
	barBegan bool           // see BeganToWait
	passing  []*Conn        // swapped with Core.barred during Passed
	passMore bool           // RunReady must call Passed again
	idleScan int            // index in conns where the next idle check starts
	stopping bool
	leaving  bool // connections close after their next reply (leave.go)

	buffers bufferPool
	outs    outPool
}

// NewCore returns a Core without connections.
func NewCore(h Host, c CoreConfig) *Core {
	if c.OutCap == 0 {
		c.OutCap = outCapDefault
	}
	l := &Core{
		host: h, clock: c.Clock,
		in:     make([]byte, readBufferSize),
		vecs:   make([][]byte, 0, vectorsMax),
		outCap: c.OutCap, barrier: c.Barrier,
	}
	l.idleTimeoutMS.Store(c.IdleTimeoutMS)
	return l
}

// Len is the number of connections that still have a file descriptor.
func (l *Core) Len() int { return len(l.conns) }

// Add takes ownership of a connected, non-blocking fd. Nothing is read before the first event. If `kick` is true, the
// idle timeout applies.
func (l *Core) Add(fd int, s wire.Session, kick bool) *Conn {
	return l.add(fd, s, kick, &l.LoopClients)
}

// add is like Add, but counts the connection in the given LoopClients.
func (l *Core) add(fd int, s wire.Session, kick bool, of *LoopClients) *Conn {
	c := &Conn{session: s, of: of, fd: int32(fd), index: int32(len(l.conns)), activeMS: l.clock.NowMS(), flags: neverFed}
	if kick {
		c.flags |= kickable
	}
	if !slices.Contains(l.groups, of) {
		l.groups = append(l.groups, of)
	}
	l.conns = append(l.conns, c)
	of.Counts.Current.Add(1)
	of.Counts.Total.Add(1)
	return c
}

// Events is a set of socket events.
type Events uint8

const (
	Readable Events = 1 << iota
	Writable
	Hangup // the peer closed its side, or the socket has an error: read to the end
)

// Event handles events on c's socket. They may be late or spurious, so each is only a hint to try the operation.
func (l *Core) Event(c *Conn, e Events) {
	if e&(Readable|Hangup) != 0 {
		c.flags |= readable
	}
	if e&Hangup != 0 {
		c.flags |= hangup
	}
	if c.flags&(stalled|backlogged|barred|queued|closing|gone) == 0 {
		l.turn(c, turnSteps)
		return
	}
	l.eventWhileBusy(c, e)
}

// eventWhileBusy is like Event, for a connection that is not simply waiting for input.
func (l *Core) eventWhileBusy(c *Conn, e Events) {
	if c.flags&(gone|barred) != 0 {
		return // a barred connection's events take effect once the barrier is passed
	}
	writable := e&(Writable|Hangup) != 0
	if c.flags&stalled != 0 {
		if (writable || c.backlog != nil && c.hasInput()) && !l.drain(c) {
			return
		}
	} else if c.backlog != nil && writable && !l.drainBacklog(c) {
		return
	}
	switch {
	case c.flags&closing != 0:
		l.discard(c)
	case c.flags&(stalled|queued) == 0:
		l.resumeAndTurn(c, turnSteps)
	}
}

// RunReady gives one turn to each connection on the ready list.
func (l *Core) RunReady() {
	l.running, l.ready = l.ready, l.running[:0]
	for i, c := range l.running {
		l.running[i] = nil
		c.flags &^= queued
		switch {
		case c.flags&(gone|barred) != 0:
		case c.flags&closing != 0:
			l.discard(c)
		case c.flags&stalled == 0:
			l.resumeAndTurn(c, 1)
		}
	}
	if l.passMore {
		l.passMore = false
		l.Passed()
	}
}

// queue puts c on the ready list.
func (l *Core) queue(c *Conn) {
	if c.flags&queued != 0 {
		return
	}
	c.flags |= queued
	l.ready = append(l.ready, c)
	if len(l.ready) == 1 {
		l.host.Ready()
	}
}

// turn runs c for at most the given number of steps, and queues c if it has more to do.
func (l *Core) turn(c *Conn, steps int) {
	now := l.clock.NowMS()
	l.out.NowMS, l.out.Cap = now, l.outCap
	for range steps {
		if !l.step(c, now) {
			return
		}
		now = l.clock.NowMS() // the step may have been slow
		l.out.NowMS = now
	}
	l.queue(c)
}

// step feeds the session once. It reports whether c can continue immediately.
func (l *Core) step(c *Conn, now int64) bool {
	out := &l.out
	if c.out != nil {
		out = c.out
		out.NowMS = now
	}
	if len(c.rest) > 0 && c.flags&needsInput == 0 {
		n, next := c.session.Feed(c.rest, out)
		invariant.That(n >= 0 && n <= len(c.rest), "a session consumed more than it was fed")
		l.keep(c, c.rest[n:])
		return l.handleNext(c, next, out)
	}
	if c.flags&waiting != 0 {
		return false
	}
	if c.flags&readable == 0 || l.stopping {
		if l.stopping {
			l.finish(c, wire.ByStop)
		}
		return false
	}
	if len(c.rest) == 0 {
		body := c.session.Body(l.vecs[: 0 : vectorsMax-1])
		if len(body) > 1 || len(body) == 1 && len(body[0]) >= bodyDirectMin {
			return l.stepBody(c, len(body), out, now)
		}
	}
	in, ok := l.read(c)
	if !ok {
		return false
	}
	c.activeMS = now
	n, next := c.session.Feed(in, out)
	invariant.That(n >= 0 && n <= len(in), "a session consumed more than it was fed")
	l.keep(c, in[n:])
	return l.handleNext(c, next, out)
}

// read returns the session's unconsumed input followed by newly read bytes. The result is in the loop's buffer, or in
// c's own buffer if the unconsumed part is large.
func (l *Core) read(c *Conn) (in []byte, ok bool) {
	buf, base := l.in, 0
	if rest := len(c.rest); rest > 0 {
		if rest > len(l.in)/2 {
			if rest >= restMax {
				return nil, l.readPaused(c)
			}
			l.grow(c)
			buf = c.own
		}
		base = copy(buf, c.rest)
	}
	n := l.host.Read(int(c.fd), buf[base:])
	if n <= 0 {
		l.handleEmptyRead(c, n)
		return nil, false
	}
	if n < len(buf)-base && c.flags&hangup == 0 {
		c.flags &^= readable
	}
	if base > 0 && base <= len(l.in)/2 {
		l.keep(c, nil) // c.rest has been copied to the loop's buffer
	}
	c.of.Counts.BytesRead.Add(int64(n))
	return buf[:base+n], true
}

// readPaused handles a session that needs more input although it already holds restMax bytes. Nothing more is read, so
// the connection ends when the peer hangs up or the idle timeout expires.
func (l *Core) readPaused(c *Conn) bool {
	if c.flags&hangup != 0 {
		l.finish(c, wire.ByPeer)
	}
	return false
}

// handleEmptyRead handles a read that returned no bytes.
func (l *Core) handleEmptyRead(c *Conn, n int) {
	switch n {
	case Again:
		c.flags &^= readable
	case Broken:
		l.kill(c, wire.ByError)
	default:
		c.flags |= ended
		if s, ok := c.session.(wire.HalfClosing); ok && s.InputEnded() {
			c.flags |= waiting
			l.park(c)
			return
		}
		l.finish(c, wire.ByPeer)
	}
}

// stepBody reads directly into the session's body buffers, which are the first elements of l.vecs. The same system call
// reads any following input into the loop's buffer.
func (l *Core) stepBody(c *Conn, pieces int, out *wire.Out, now int64) bool {
	v, body, want := l.cutBody(pieces)
	n := l.host.ReadVectors(int(c.fd), v)
	clear(v)
	if n <= 0 {
		l.handleEmptyRead(c, n)
		return false
	}
	if n < want && c.flags&hangup == 0 {
		c.flags &^= readable
	}
	c.of.Counts.BytesRead.Add(int64(n))
	c.activeMS = now
	next := c.session.Filled(min(n, body), out)
	if n > body {
		in, used := l.in[:n-body], 0
		if next == wire.More && out.Barrier > 0 {
			next = wire.Full // the rest is fed when the barrier is passed
		}
		if next == wire.More {
			used, next = c.session.Feed(in, out)
			invariant.That(used >= 0 && used <= len(in), "a session consumed more than it was fed")
		}
		l.keep(c, in[used:])
	}
	return l.handleNext(c, next, out)
}

// cutBody returns the buffers for one read: either bodyReadMax bytes of the body, or the whole body followed by the
// loop's buffer. It also returns the number of body bytes in the buffers, and their total size.
func (l *Core) cutBody(pieces int) (v [][]byte, body, want int) {
	v = l.vecs[:pieces]
	for i, p := range v {
		if body+len(p) >= bodyReadMax {
			v[i] = p[:bodyReadMax-body]
			clear(v[i+1:])
			return v[:i+1], bodyReadMax, bodyReadMax
		}
		body += len(p)
	}
	if pieces == vectorsMax-1 {
		return v, body, body // the body may have more pieces
	}
	return append(v, l.in), body, body + len(l.in)
}

// handleNext acts on the wire.Next that the session returned. It reports whether c can continue immediately.
func (l *Core) handleNext(c *Conn, next wire.Next, out *wire.Out) bool {
	if c.flags&sleeping != 0 {
		l.endSleep(c)
	}
	c.flags &^= needsInput | parked | waiting | neverFed
	switch next {
	case wire.Park, wire.Sleep:
		l.parkOrSleep(c, next, out) // before the flush, which wakes a sleeper whose barrier has been passed
		fallthrough
	case wire.More:
		if len(c.rest) > 0 {
			c.flags |= needsInput
			l.settle(c)
		}
		if !l.flush(c, out) {
			return false
		}
		if l.stopping {
			l.finish(c, wire.ByStop)
			return false
		}
		if l.leaving {
			return l.leaveAfter(c)
		}
		return c.flags&readable != 0
	case wire.Yield:
		if l.hold(c, out) || l.flush(c, out) {
			l.queue(c)
		}
		return false
	case wire.Full:
		return l.flush(c, out)
	case wire.Wait:
		if len(c.rest) > 0 {
			c.flags |= needsInput
			l.settle(c)
		}
		c.flags |= waiting
		l.park(c)
		l.flush(c, out)
		return false
	case wire.Cut:
		c.flags |= cut
		fallthrough
	default:
		if h, ok := l.host.(corking); ok && next == wire.Close && out.Len() > 0 {
			h.WritesLast(int(c.fd))
		}
		if l.flush(c, out) {
			l.finish(c, wire.BySession)
		} else if c.flags&gone == 0 {
			l.startClosing(c, wire.BySession)
			l.discardSoon(c)
		}
		return false
	}
}

// hold delays the output of a session that has yielded, if the output is small. The replies to one read can then be
// sent in one write, even if they take several turns. hold returns false when the output should be written.
func (l *Core) hold(c *Conn, out *wire.Out) bool {
	if c.heldTurns >= heldTurnsMax || out.Len() > heldBytesMax || len(c.rest) == 0 || out.Barrier > 0 {
		return false
	}
	c.heldTurns++
	if out == &l.out && out.Len() > 0 {
		c.out = l.outs.get(l.outCap)
		out.MoveTo(c.out)
	}
	return true
}

// flush writes the output, or moves it to c's backlog. It returns false if c was closed, or if output remains in c.out
// to wait for the socket or the barrier.
func (l *Core) flush(c *Conn, out *wire.Out) bool {
	c.heldTurns = 0
	if out.Barrier > 0 && l.bar(c, out) {
		return false
	}
	n := l.write(c, out)
	switch {
	case n == Broken:
		l.kill(c, wire.ByError)
		return false
	case n == 0 && c.backlog != nil:
		l.endBacklog(c)
	case n != 0 && !l.extendBacklog(c, out):
		if c.flags&gone == 0 {
			l.stall(c, out)
		}
		return false
	}
	out.Advance(0) // drop trailing empty pieces
	if out == c.out {
		l.releaseOut(c)
	} else if cap(out.Buf) > 2*l.outCap+heldBytesMax {
		out.Buf = nil // do not keep a huge buffer after one huge reply
	}
	return true
}

// stall makes c wait until its socket has accepted the backlog and the given output.
func (l *Core) stall(c *Conn, out *wire.Out) {
	if c.out == nil {
		c.out = l.outs.get(l.outCap)
		out.MoveTo(c.out)
	}
	l.setWaitFlags(c, c.flags|stalled)
	l.discardSoon(c)
}

// write writes c's backlog and then the given output. It returns 0 once both are empty, and otherwise Again or Broken.
func (l *Core) write(c *Conn, out *wire.Out) int {
	if c.backlog != nil {
		if n := l.writeBacklog(c); n != 0 {
			return n
		}
	}
	for out.Len() > 0 {
		var n, want int
		if b, plain := out.Plain(); plain {
			want = len(b)
			n = l.host.Write(int(c.fd), b)
		} else {
			l.vecs = out.AppendVectors(l.vecs[:0], vectorsMax)
			for _, v := range l.vecs {
				want += len(v)
			}
			n = l.host.WriteVectors(int(c.fd), l.vecs)
			clear(l.vecs)
		}
		if n < 0 {
			return n
		}
		c.of.Counts.BytesWritten.Add(int64(n))
		out.Advance(n)
		if c.backlog != nil {
			c.backlog.writtenMS = l.clock.NowMS()
		}
		if n < want {
			return Again
		}
	}
	return 0
}

// drain writes the output that was waiting for c's socket or the barrier. It reports whether c is open and may
// continue.
func (l *Core) drain(c *Conn) bool {
	before := c.unwritten()
	if !l.flush(c, c.out) {
		if c.flags&gone == 0 && c.unwritten() < before && c.flags&closing != 0 {
			c.deadlineMS = l.clock.NowMS() + closeStallMSMax
		}
		return false
	}
	l.setWaitFlags(c, c.flags&^stalled)
	if c.flags&closing != 0 {
		l.finish(c, wire.BySession)
		return false
	}
	c.activeMS = l.clock.NowMS()
	if l.stopping && c.flags&waiting == 0 && (len(c.rest) == 0 || c.flags&needsInput != 0) {
		l.finish(c, wire.ByStop)
		return false
	}
	return true
}

// releaseOut gives c's own Out back to the loop.
func (l *Core) releaseOut(c *Conn) {
	l.outs.put(c.out)
	c.out = nil
}
