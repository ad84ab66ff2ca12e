package netio

import (
	"context"
	"time"

	"github.com/pandabeardb/panda/wire"
)

const (
	// leaveMSMax is how long connections may stay open after the listeners have been handed over. A newly connected
	// client has this long to send its first request.
	leaveMSMax = 1000

	// A connection that has been served and has then been quiet for leaveQuietMS is assumed to be between requests, and
	// is closed.
	leaveQuietMS = 100

	// leaveBatches limits a loop's final round of accepts to the largest listen backlog.
	leaveBatches = 4096 / acceptBatch
)

// Leave is like Stop, but keeps the listeners open and the Unix socket paths in place, for another process to take
// over. No connection is refused meanwhile, and datagrams stay queued for that process. A connection that was already
// accepted is served until its next reply is written or the client becomes quiet, so that a request in progress is
// answered.
func (s *Server) Leave(ctx context.Context) error {
	if !s.started.Load() || !s.leaving.CompareAndSwap(false, true) {
		return errStopped
	}
	left := make(chan struct{}, len(s.loops))
	for _, l := range s.loops {
		l.poller.post(func(any) { l.leave(); left <- struct{}{} }, nil)
	}
	for range s.loops {
		<-left
	}
	limit := time.NewTimer(s.leaveMax)
	defer limit.Stop()
	for waiting := true; waiting && s.conns.Load() > 0; {
		select {
		case <-s.emptied:
		case <-ctx.Done():
			waiting = false
		case <-limit.C:
			waiting = false
		}
	}
	return s.Stop(ctx)
}

// leave makes the loop stop accepting connections and receiving datagrams. The kernel may have reported a pending
// connection or datagram to this loop only, so the loop drains its sockets one last time.
func (l *loop) leave() {
	for _, ln := range l.server.listeners {
		if err := l.poller.unwatchListener(ln.fd); err != nil {
			l.server.log.Error("could not remove a listener from the poller", "address", ln.local, "error", err)
		}
	}
	l.leaveDatagrams()
	for range leaveBatches {
		if l.acceptAll(); !l.acceptWaits {
			break
		}
	}
	l.acceptWaits = false
	l.core.Leave()
	if l.tls != nil {
		l.tls.Core.Leave()
	}
}

// leaveDatagrams answers the pending datagrams, and stops receiving.
func (l *loop) leaveDatagrams() {
	for _, s := range l.datagramSockets {
		l.datagrams.event(s, Readable)
	}
	for i := 0; i < leaveBatches && l.datagrams != nil && l.datagrams.queued; i++ {
		l.datagrams.turn()
	}
	l.stopDatagrams()
}

// Leave makes every connection close after its next reply, or once it is quiet. The caller must keep calling Tick.
func (l *Core) Leave() {
	l.leaving = true
	l.tickLeaving(l.clock.NowMS())
}

// leaveAfter closes c after a reply, unless more input is pending. It reports whether c can continue immediately.
func (l *Core) leaveAfter(c *Conn) bool {
	if c.flags&readable == 0 && len(c.rest) == 0 && !l.inBody(c) {
		l.finish(c, wire.ByStop)
		return false
	}
	return c.flags&readable != 0
}

// tickLeaving closes connections that are between requests. A connection that has not sent anything yet may stay open
// for leaveMSMax.
func (l *Core) tickLeaving(now int64) {
	for i := len(l.conns) - 1; i >= 0; i-- {
		c := l.conns[i]
		if c.flags&(stalled|barred|queued|closing|parked|neverFed) == 0 && now-c.activeMS >= leaveQuietMS && len(c.rest) == 0 && !l.inBody(c) {
			l.finish(c, wire.ByStop)
		}
	}
}
