package netio

import (
	"slices"

	"github.com/pandabeardb/panda/wire"
)

// A connection closes in these stages:
//
//	Close from the session, or the end of the stream
//	  -> closing: write pending output, discard input
//	  -> lingering: the write side is shut down; discard input
//	  -> gone
//
// Closing a socket with unread input sends a reset, which makes the kernel drop replies that are
// still in flight. So the Core reads and discards input for a limited time first. The Core skips this stage if
// the peer has closed its side or is dead. After wire.Cut it closes the socket as soon as the reply
// is written.
//
// During Server.Stop the linger time is shorter but restarts with each read, and the byte limit
// does not apply; Stop's context limits the total time. A client in the middle of a pipeline thus receives
// all replies produced so far, followed by the end of the stream. A client that has been quiet for
// the linger time is disconnected at once.

// finish closes c in an orderly way. All its output except the backlog must have been written.
func (l *Core) finish(c *Conn, why wire.Reason) {
	if s, ok := c.session.(wire.Relaying); ok && why == wire.ByStop && s.InputStopped() {
		c.flags |= waiting
		l.park(c)
		return
	}
	if c.queued() > 0 && c.flags&cut == 0 || !flushDeferred(l.host, int(c.fd)) {
		l.startClosing(c, why)
		l.stall(c, &wire.Out{})
		return
	}
	if c.flags&(ended|cut) != 0 {
		l.kill(c, why)
		return
	}
	l.startClosing(c, why)
	c.flags |= lingering
	c.deadlineMS = l.clock.NowMS() + lingerMS
	if l.stopping {
		c.deadlineMS += stopLingerMS - lingerMS
	}
	l.host.CloseWrite(int(c.fd))
	c.flags |= readable
	l.discard(c)
}

// flushDeferred reports whether the socket has accepted everything written to fd through h.
func flushDeferred(h Host, fd int) bool {
	d, ok := h.(deferring)
	return !ok || d.Flush(fd)
}

// startClosing closes c's session. Pending output remains to be written.
func (l *Core) startClosing(c *Conn, why wire.Reason) {
	if c.flags&closing != 0 {
		return
	}
	l.endSleep(c)
	c.flags |= closing
	c.deadlineMS = l.clock.NowMS() + closeStallMSMax
	l.closing = append(l.closing, c)
	l.endSession(c, why)
	c.of.Counts.Current.Add(-1)
}

func (l *Core) endSession(c *Conn, why wire.Reason) {
	l.keep(c, nil)
	c.session.Close(why)
	c.session = nil
}

// discardSoon queues c if it is closing and has unread input. A full receive buffer raises no further event, and the
// client may not read the blocked output before it has finished writing.
func (l *Core) discardSoon(c *Conn) {
	if c.flags&(closing|readable) == closing|readable {
		l.queue(c)
	}
}

// discard reads and drops the input of a closing connection.
func (l *Core) discard(c *Conn) {
	for range turnSteps {
		if c.flags&readable == 0 {
			return
		}
		n := l.host.Read(int(c.fd), l.in)
		switch {
		case n == Again:
			c.flags &^= readable
			return
		case n == 0 && c.flags&lingering == 0:
			c.flags = c.flags&^readable | ended // only our output remains to be written
			return
		case n <= 0:
			l.kill(c, wire.ByPeer)
			return
		}
		if c.flags&lingering != 0 { // until then replies are pending, and closeStallMSMax is the limit
			c.discarded = min(c.discarded+int32(n), lingerBytesMax+1)
		}
		if c.discarded > lingerBytesMax && !l.stopping { // during a stop, only Stop's context limits the discarding
			l.kill(c, wire.BySession)
			return
		}
		if l.stopping && c.flags&lingering != 0 {
			c.deadlineMS = l.clock.NowMS() + stopLingerMS
		}
		if n < len(l.in) && c.flags&hangup == 0 {
			c.flags &^= readable
		}
	}
	l.queue(c)
}

// kill closes c immediately, and drops its pending output.
func (l *Core) kill(c *Conn, why wire.Reason) {
	if c.flags&gone != 0 {
		return
	}
	open := c.flags&closing == 0
	if open {
		l.endSleep(c)
		l.endSession(c, why)
	}
	c.flags |= gone
	c.dropBacklog()
	if c.flags&barred != 0 {
		l.unbar(c)
	}
	if c.out != nil {
		c.out.Drop()
		l.releaseOut(c)
	}
	l.out.Drop() // during c's turn, this holds a reply that can no longer be written
	last := len(l.conns) - 1
	moved := l.conns[last]
	l.conns[c.index], l.conns[last] = moved, nil
	moved.index = c.index
	l.conns = l.conns[:last]
	l.host.Close(int(c.fd))
	if open {
		c.of.Counts.Current.Add(-1) // do this last, so that a reader of the count can rely on the slot being free
	}
}

// Tick enforces the timeouts of idle, closing and backlogged connections, and trims the pools.
func (l *Core) Tick() {
	now := l.clock.NowMS()
	l.buffers.trim()
	l.outs.trim()
	l.tickClosing(now)
	l.tickBacklogs(now)
	if l.leaving {
		l.tickLeaving(now)
	}
	if slices.ContainsFunc(l.groups, func(g *LoopClients) bool { return g.idleTimeoutMS.Load() > 0 }) {
		l.tickIdle(now)
	}
}

func (l *Core) tickClosing(now int64) {
	kept := l.closing[:0]
	for _, c := range l.closing {
		if c.flags&(gone|barred) == 0 && now >= c.deadlineMS {
			l.kill(c, wire.BySession)
		}
		if c.flags&gone == 0 {
			kept = append(kept, c)
		}
	}
	clear(l.closing[len(kept):])
	l.closing = kept
}

// tickIdle closes connections that have sent nothing for too long. As in memcached, a connection is not idle if it has
// pending output. It is also not idle if it is barred, parked or in the middle of a body.
func (l *Core) tickIdle(now int64) {
	for range min(len(l.conns), idleScanMax) {
		if l.idleScan >= len(l.conns) {
			l.idleScan = 0
		}
		if len(l.conns) == 0 {
			return
		}
		c := l.conns[l.idleScan]
		limit := c.of.idleTimeoutMS.Load()
		if limit > 0 && c.flags&(kickable|stalled|backlogged|barred|queued|closing|parked) == kickable && now-c.activeMS > limit &&
			!l.inBody(c) && flushDeferred(l.host, int(c.fd)) {
			c.of.Counts.IdleKicks.Add(1)
			l.kill(c, wire.ByIdle) // this moves another connection to the same index
			continue
		}
		l.idleScan++
	}
}

// inBody reports whether c's session waits for bytes of a body.
func (l *Core) inBody(c *Conn) bool {
	v := c.session.Body(l.vecs[: 0 : vectorsMax-1])
	clear(v)
	return len(v) > 0
}

// Stop closes every connection in an orderly way: requests already read are answered, and their replies are delivered.
// The caller must keep calling Tick until Len returns 0.
func (l *Core) Stop() {
	l.stopping = true
	now := l.clock.NowMS()
	for i := len(l.conns) - 1; i >= 0; i-- {
		c := l.conns[i]
		switch {
		case c.flags&lingering != 0:
			c.deadlineMS = min(c.deadlineMS, now+stopLingerMS)
		case c.flags&(stalled|barred|queued|closing|waiting) == 0:
			quiet := now-c.activeMS >= stopLingerMS && c.backlog == nil
			l.finish(c, wire.ByStop)
			if quiet && c.discarded == 0 && c.flags&(stalled|waiting) == 0 {
				l.kill(c, wire.ByStop) // the connection has no pending request or reply
			}
		}
	}
}

// Abort closes every connection now.
func (l *Core) Abort() {
	for len(l.conns) > 0 {
		l.kill(l.conns[len(l.conns)-1], wire.ByStop)
	}
}
