package netio

import (
	"github.com/panjf2000/gnet/v2/pkg/socket"
	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/wire"
)

// acceptBatch is how many connections a loop accepts before it serves its existing connections again. A batch takes
// about 0.5 ms.
const acceptBatch = 32

// accepted is a connection on its way to the loop that will serve it.
type accepted struct {
	fd   int
	from *listener
	peer wire.Peer
	tls  *TLSConn // nil for a plain-text connection
}

func (l *loop) acceptAll() {
	l.acceptWaits = false
	for _, ln := range l.server.listeners {
		l.accept(ln)
	}
}

// accept accepts connections from ln until the backlog is empty. If it has to stop earlier, it sets acceptWaits,
// because the kernel will not report the remaining connections again.
func (l *loop) accept(ln *listener) {
	for range acceptBatch {
		if l.stopping || l.server.stopping.Load() {
			return
		}
		fd, from, n, err := l.server.acceptFrom(ln)
		if err != nil {
			if !l.handleAcceptError(ln, err) {
				return
			}
			continue
		}
		l.server.acceptErrorLog.Store(false)
		if limit := ln.clients.maxConns.Load(); limit > 0 && n > limit {
			l.reject(fd, ln.clients)
			continue
		}
		l.place(&accepted{fd: fd, from: ln, peer: ln.peerOf(fd, from)})
	}
	l.acceptWaits = true
	l.poller.ready()
}

// handleAcceptError handles a failed accept, and reports whether to retry at once.
func (l *loop) handleAcceptError(ln *listener, err error) bool {
	switch err {
	case unix.EAGAIN:
		return false
	case errConnLimit:
		l.acceptWaits = true
		return false
	case unix.EINTR, unix.ECONNABORTED:
		return true
	}
	// The process is most likely out of descriptors or memory. The next tick retries.
	l.acceptWaits = true
	if !l.server.stopping.Load() && l.server.acceptErrorLog.CompareAndSwap(false, true) {
		l.server.log.Error("accept failed; retrying on every tick", "address", ln.local, "error", err)
	}
	return false
}

// acceptFrom accepts and counts a connection, unless the connection limit has paused the listeners. n is the protocol's
// new connection count. If the limit must never be exceeded, a mutex lets only one loop at a time check the limit and
// accept.
func (s *Server) acceptFrom(ln *listener) (fd int, from unix.Sockaddr, n int64, err error) {
	c := ln.clients
	if !c.fast && c.maxConns.Load() > 0 {
		c.accepting.Lock()
		defer c.accepting.Unlock()
		if c.full() {
			if c.paused.CompareAndSwap(false, true) {
				c.listenDisabled.Add(1)
			}
			if !c.full() {
				s.resume(c) // a connection was closed just before the pause, too early for that close to restart accepting
			}
			return 0, nil, 0, errConnLimit
		}
	}
	if fd, from, err = socket.Accept(ln.fd); err == nil {
		n = c.conns.Add(1)
		if s.conns.Add(1) == 1 {
			s.wakeTicker()
		}
	}
	return fd, from, n, err
}

// resume restarts accepting after a pause. It does nothing while the server is stopping, since a loop may already have
// exited.
func (s *Server) resume(c *Clients) {
	if !s.stopping.Load() && c.paused.CompareAndSwap(true, false) {
		for _, l := range s.loops {
			l.poller.post(l.acceptTask, nil)
		}
	}
}

// reject sends the rejection message to a connection over the limit, and closes the connection.
func (l *loop) reject(fd int, c *Clients) {
	c.rejected.Add(1)
	if len(c.reject) > 0 {
		writeFD(fd, c.reject)
		l.CloseWrite(fd)
		l.Read(fd, l.core.in) // unread input would turn the close into a reset
	}
	closeFD(fd)
	c.conns.Add(-1)
	l.server.conns.Add(-1)
}

// place gives a connection to a loop.
func (l *loop) place(a *accepted) {
	to := l.chooseLoop(a)
	switch {
	case a.from.tls != nil:
		l.server.startHandshake(a, to)
	case to == l:
		l.add(a)
	default:
		to.poller.post(to.addTask, a)
	}
}

// peerOf returns the addresses of an accepted socket.
func (ln *listener) peerOf(fd int, from unix.Sockaddr) wire.Peer {
	p := wire.Peer{FD: fd, Network: ln.network, Local: ln.local}
	if ln.network == "unix" {
		return p
	}
	if a := socket.SockaddrToTCPOrUnixAddr(from); a != nil {
		p.Remote = a.String()
	}
	if ln.wildcard {
		if sa, err := unix.Getsockname(fd); err == nil {
			p.Local = socket.SockaddrToTCPOrUnixAddr(sa).String()
		}
	}
	return p
}
