package stream

import (
	"context"
	"net"
	"os"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cloudwego/netpoll"
)

// A Session is a protocol's handler for one connection.
type Session interface {
	// Opened is called first. It may send the server's greeting.
	Opened() error
	// Serve is called when there is input, and handles one request. After an error the
	// connection is closed.
	Serve() error
	Closed()
}

// A Server holds listeners and their connections.
type Server struct {
	open        func(*Conn) Session
	mu          sync.Mutex
	conns       map[*Conn]struct{}
	loops       []netpoll.EventLoop
	descriptors []int // the listeners' descriptors
	draining    atomic.Bool
	ended       chan struct{}
	work        sync.WaitGroup // counts goroutines and open connections
}

// NewServer returns a server without listeners. The callback creates the Session for each connection.
func NewServer(open func(*Conn) Session) *Server {
	s := &Server{open: open, conns: map[*Conn]struct{}{}, ended: make(chan struct{})}
	s.work.Go(s.watch)
	return s
}

// Listen accepts connections from a TCP or Unix listener. The server closes l at shutdown.
func (s *Server) Listen(l net.Listener) error {
	polled, err := netpoll.ConvertListener(l)
	if err != nil {
		return err
	}
	if l.Addr().Network() == "tcp" { // accepted sockets inherit it, so a client whose host has vanished loses its locks
		if err := syscall.SetsockoptInt(polled.Fd(), syscall.SOL_SOCKET, syscall.SO_KEEPALIVE, 1); err != nil {
			return os.NewSyscallError("setsockopt", err)
		}
	}
	loop, err := netpoll.NewEventLoop(s.request, netpoll.WithOnPrepare(s.prepare), netpoll.WithOnConnect(s.connect))
	if err != nil {
		return err
	}
	s.mu.Lock()
	s.loops, s.descriptors = append(s.loops, loop), append(s.descriptors, polled.Fd())
	s.mu.Unlock()
	started := make(chan struct{})
	served := &listener{Listener: polled, original: l, draining: &s.draining}
	served.polled = sync.OnceFunc(func() {
		served.operator, served.detached = listenerOperator(loop)
		close(started)
	})
	s.work.Go(func() { loop.Serve(served) })
	<-started // netpoll's event loop ignores a Shutdown that comes before it has started
	return nil
}

// Close closes listeners and connections, and returns when their sessions have ended.
func (s *Server) Close() {
	s.mu.Lock()
	loops := s.loops
	s.loops = nil
	s.mu.Unlock()
	close(s.ended)
	ctx, cancel := context.WithCancel(context.Background())
	cancel() // Shutdown then closes only idle connections; the rest are closed below
	for _, loop := range loops {
		loop.Shutdown(ctx)
	}
	for _, c := range s.all() {
		c.Close()
	}
	s.work.Wait()
}

func (s *Server) all() []*Conn {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := make([]*Conn, 0, len(s.conns))
	for c := range s.conns {
		all = append(all, c)
	}
	return all
}

// carrier is the context that netpoll keeps with a connection.
type carrier struct {
	context.Context
	conn *Conn
}

func (s *Server) prepare(raw netpoll.Connection) context.Context {
	c := &Conn{raw: raw, server: s, accepted: time.Now()}
	c.idleSince.Store(monotonicNS(time.Now()))
	s.mu.Lock()
	s.conns[c] = struct{}{}
	s.mu.Unlock()
	s.work.Add(1)
	raw.AddCloseCallback(func(netpoll.Connection) error {
		c.release.Lock()
		c.released = true
		c.release.Unlock()
		go s.closed(c) // closing a session may wait for the disk, and this code may run on the poller's goroutine
		return nil
	})
	return &carrier{context.Background(), c}
}

func (s *Server) closed(c *Conn) {
	defer s.work.Done()
	s.mu.Lock()
	delete(s.conns, c)
	s.mu.Unlock()
	if c.session != nil {
		c.session.Closed()
	}
}

func (s *Server) connect(ctx context.Context, _ netpoll.Connection) context.Context {
	defer fatal()
	c := ctx.(*carrier).conn
	c.idleSince.Store(0)
	c.session = s.open(c)
	if err := c.session.Opened(); err != nil {
		c.Close()
	}
	c.idleSince.Store(monotonicNS(time.Now()))
	return ctx
}

// The method `request` is called when there is input. It runs on its own goroutine, so it may block.
func (s *Server) request(ctx context.Context, _ netpoll.Connection) error {
	defer fatal()
	c := ctx.(*carrier).conn
	c.eager = monotonicNS(time.Now())-c.idleSince.Swap(0) < int64(directWait)
	for {
		if err := c.session.Serve(); err != nil {
			c.endDirect()
			c.Close()
			return nil
		}
		c.Release()
		if s.draining.Load() && c.isDrained() { // Drain rarely finds a busy connection between two requests
			c.endDirect()
			c.Close()
			return nil
		}
		if len(c.plain) == c.plainAt && !c.linger() { // a further request may already be buffered
			return nil
		}
	}
}

// fatal exits the process after a panic, as Go normally does. Otherwise netpoll's goroutines would recover and continue
// with inconsistent state.
func fatal() {
	if r := recover(); r != nil {
		os.Stderr.WriteString("panic: ")
		if err, ok := r.(error); ok {
			r = err.Error()
		}
		if text, ok := r.(string); ok {
			os.Stderr.WriteString(text)
		}
		os.Stderr.WriteString("\n\n" + string(debug.Stack()))
		os.Exit(2)
	}
}

const (
	watchInterval = time.Second
	// pendingMax is how much a client may send ahead while its request runs. A limit is needed because netpoll buffers
	// all input. The largest MySQL packet is 16 MB.
	pendingMax = 64 << 20
)

// watch closes connections that have been idle for too long or have exceeded pendingMax.
func (s *Server) watch() {
	ticker := time.NewTicker(watchInterval)
	defer ticker.Stop()
	for {
		select {
		case <-s.ended:
			return
		case now := <-ticker.C:
			for _, c := range s.all() {
				if c.overdue(now) {
					c.Close()
				}
			}
		}
	}
}
