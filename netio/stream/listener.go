package stream

import (
	"context"
	"errors"
	"net"
	"os"
	"reflect"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cloudwego/netpoll"
)

// A listener wraps netpoll's listener, so that child processes do not inherit the accepted sockets, and so that a
// lack of descriptors pauses accepting.
type listener struct {
	netpoll.Listener
	original net.Listener
	draining *atomic.Bool
	polled   func() // called when netpoll begins to poll the socket

	operator *netpoll.FDOperator // polls the socket; nil if it cannot be found (poller.go)
	detached *int32
	warnAt   atomic.Int64 // when a lack of resources may be reported again; see monotonicNS

	closing sync.RWMutex // keeps Accept from using the descriptor's number after Close
	closed  bool
}

// Fd implements netpoll.Listener.
func (l *listener) Fd() int {
	l.polled()
	return l.Listener.Fd()
}

// Close replaces netpoll's Close, which closes one descriptor twice and so may close an unrelated file that has just
// been opened. The descriptor must be closed through netpoll's own os.File, because only closing that file removes the
// descriptor from the runtime's epoll set. If the entry stayed in that set while the socket is still open, the next
// listener with the same socket and descriptor number would fail.
func (l *listener) Close() error {
	l.closing.Lock()
	defer l.closing.Unlock()
	l.closed = true
	if l.operator != nil {
		_ = l.operator.Control(netpoll.PollDetach) // a pause may have ended since netpoll detached the socket; otherwise this does nothing
	}
	file := (*os.File)(reflect.ValueOf(l.Listener).Elem().FieldByName("file").UnsafePointer())
	return errors.Join(file.Close(), l.original.Close())
}

// Accept does not block. While the server drains, Accept reports that the listener is closed. netpoll then stops
// polling the socket, and new connections stay in the kernel's queue.
func (l *listener) Accept() (net.Conn, error) {
	l.closing.RLock()
	defer l.closing.RUnlock()
	if l.closed || l.draining.Load() {
		return nil, net.ErrClosed
	}
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	c, err := l.Listener.Accept()
	if accepted, ok := c.(netpoll.Conn); ok {
		syscall.CloseOnExec(accepted.Fd())
	}
	if l.operator != nil && (err == syscall.EMFILE || err == syscall.ENFILE || err == syscall.ENOBUFS || err == syscall.ENOMEM) {
		l.pause(err)
		return nil, nil
	}
	return c, err
}

// acceptPause is how long connections stay in the kernel's queue after an accept has failed for lack of resources.
const acceptPause = 100 * time.Millisecond

// warnInterval is the least time between two warnings of a listener. At the descriptor limit, every client that leaves
// ends one shortage, and the next client begins another.
const warnInterval = time.Minute

// mayWarn reports whether a warning is due, and if so starts the next interval.
func (l *listener) mayWarn(now time.Time) bool {
	at := l.warnAt.Load()
	return monotonicNS(now) >= at && l.warnAt.CompareAndSwap(at, monotonicNS(now.Add(warnInterval)))
}

// pause stops polling the socket for acceptPause, since its event is level-triggered. netpoll's own handling of the
// error can detach a listener only once, and spins from the second time on.
func (l *listener) pause(cause error) {
	if f := warn.Load(); f != nil && l.mayWarn(time.Now()) {
		(*f)("accept failed; retrying every " + acceptPause.String() + ": " + cause.Error())
	}
	if l.operator.Control(netpoll.PollDetach) == nil {
		time.AfterFunc(acceptPause, l.endPause)
	}
}

func (l *listener) endPause() {
	l.closing.RLock()
	defer l.closing.RUnlock()
	if l.closed {
		return
	}
	atomic.StoreInt32(l.detached, 0)
	if l.operator.Control(netpoll.PollReadable) != nil { // the kernel may lack memory for this too
		time.AfterFunc(acceptPause, l.endPause)
	}
}

// Descriptors returns the listening sockets, for a process that takes them over. They stay open until Close.
func (s *Server) Descriptors() []int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return append([]int(nil), s.descriptors...)
}

const (
	// drainGrace is how long a new connection may stay open while the server drains. It gives a newly connected client
	// enough time to run a few statements.
	drainGrace    = 250 * time.Millisecond
	drainInterval = 5 * time.Millisecond
)

// isDrained reports whether a connection that has just served a request may be closed. Closing it with unread input
// could discard the reply.
func (c *Conn) isDrained() bool {
	return len(c.plain) == c.plainAt && c.raw.Reader().Len() == 0 && time.Since(c.accepted) > drainGrace
}

// Drain stops accepting connections and closes each open one between two requests. It returns when none is left or
// ctx ends; Close must follow.
func (s *Server) Drain(ctx context.Context) {
	s.draining.Store(true)
	ticker := time.NewTicker(drainInterval)
	defer ticker.Stop()
	for open := s.all(); len(open) > 0; open = s.all() {
		for _, c := range open {
			if c.idleSince.Load() != 0 && time.Since(c.accepted) > drainGrace {
				c.Close()
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}
