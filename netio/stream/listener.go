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

// A listener wraps netpoll's listener, so that child processes do not inherit the accepted sockets.
type listener struct {
	netpoll.Listener
	original net.Listener
	draining *atomic.Bool
	polled   func() // called when netpoll begins to poll the socket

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
	return c, err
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
