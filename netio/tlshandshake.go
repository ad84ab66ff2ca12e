package netio

import (
	"container/list"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// handshakeTimeout limits a whole handshake, which normally takes two round trips and a millisecond of computation.
	handshakeTimeout = 10 * time.Second

	// handshakesMax is how many handshakes may wait for their peers at once. Each uses 20 KB. At the limit, a new
	// handshake aborts the handshake that has waited longest.
	handshakesMax = 1024

	// handshakeTimeoutWhenFull is how long a handshake may wait for its peer while the connection limit is reached, so
	// that stalled peers cannot lock others out. It exceeds the round-trip time of the slowest networks.
	handshakeTimeoutWhenFull = time.Second
)

// The type `handshakes` tracks a Server's handshakes in progress. Each runs on its own goroutine, since crypto/tls
// blocks on the peer. Server.Stop aborts all handshakes.
type handshakes struct {
	timeout         time.Duration
	most            int
	timeoutWhenFull time.Duration

	mu      sync.Mutex
	open    list.List // all handshakes in progress, as *handshake
	waiting list.List // those waiting for their peer, longest wait first
	stopped bool

	turns    chan struct{} // a semaphore that limits concurrent computation, so that loops are not starved
	running  sync.WaitGroup
	errors   Counter
	sessions Counter // full handshakes, which did not resume a session
}

// init allows one concurrent handshake computation per four loops. The process has one more thread than it has loops,
// so handshakes do not take the loops' threads.
func (h *handshakes) init(loops int) {
	h.timeout, h.most, h.timeoutWhenFull = handshakeTimeout, handshakesMax, handshakeTimeoutWhenFull
	h.turns = make(chan struct{}, max(1, loops/4))
}

// handshake is one handshake in progress. It serves as the TLSConn's socket until the handshake ends.
type handshake struct {
	of       *handshakes
	file     *os.File // a duplicate descriptor of the socket, polled by the Go runtime
	deadline time.Time
	place    *list.Element // element in handshakes.open
	waits    *list.Element // element in handshakes.waiting; nil if the handshake is not waiting
	since    time.Time     // start of the current wait
	isCut    atomic.Bool
	heard    bool // the peer has sent something
}

// startHandshake runs the handshake on a new goroutine, and then passes the connection to the loop that will serve it.
func (s *Server) startHandshake(a *accepted, to *loop) {
	h, err := s.handshakes.begin(a.fd)
	if err != nil {
		s.handshakeFailed(a, to, err)
		return
	}
	go func() {
		defer s.handshakes.running.Done()
		a.tls = NewTLSConn(h, a.from.tls)
		err := h.run(a.tls)
		if err == nil {
			to.poller.post(to.addTask, a)
		} else {
			s.handshakeFailed(a, to, err)
		}
	}()
}

// handshakeFailed closes a connection whose handshake failed.
func (s *Server) handshakeFailed(a *accepted, to *loop, err error) {
	s.log.Debug("TLS handshake failed", "peer", a.peer.Remote, "error", err)
	closeFD(a.fd)
	to.forget(a.from.clients)
}

// begin registers a handshake on fd.
func (h *handshakes) begin(fd int) (*handshake, error) {
	other, err := unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		h.errors.Add(1)
		return nil, os.NewSyscallError("fcntl", err)
	}
	one := &handshake{of: h, file: os.NewFile(uintptr(other), "TLS"), deadline: time.Now().Add(h.timeout)}
	_ = one.file.SetDeadline(one.deadline) // cannot fail on an open socket
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.stopped {
		one.file.Close()
		return nil, errStopped
	}
	one.place = h.open.PushBack(one)
	h.running.Add(1)
	return one, nil
}

// run performs the handshake, and counts its outcome.
func (h *handshake) run(c *TLSConn) error {
	h.of.turns <- struct{}{}
	err := c.Handshake()
	<-h.of.turns
	h.of.mu.Lock()
	h.of.open.Remove(h.place)
	h.of.mu.Unlock()
	h.file.Close()
	switch {
	case err == nil && !c.Resumed():
		h.of.sessions.Add(1)
	case err != nil && h.heard: // a port check that sends nothing does not count as an error
		h.of.errors.Add(1)
	}
	return err
}

// Read implements io.Reader. It releases the semaphore while it waits for the peer. Reacquiring the semaphore can take
// long under load, so Read then checks the deadline again. Computing for a peer that has timed out would only delay the
// other handshakes.
func (h *handshake) Read(p []byte) (int, error) {
	<-h.of.turns
	h.of.enter(h)
	n, err := h.file.Read(p)
	h.of.leave(h)
	h.of.turns <- struct{}{}
	if n > 0 {
		h.heard = true
	}
	if err == nil && (h.isCut.Load() || time.Now().After(h.deadline)) {
		err = os.ErrDeadlineExceeded
	}
	return n, err
}

// The method `enter` records that a handshake begins to wait for its peer.
func (h *handshakes) enter(one *handshake) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.waiting.Len() >= h.most {
		h.cutFirst()
	}
	one.since = time.Now()
	one.waits = h.waiting.PushBack(one)
}

// The method `leave` records that a handshake has stopped waiting.
func (h *handshakes) leave(one *handshake) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.remove(one)
}

// cutFirst aborts the handshake that has waited longest. The caller holds h.mu.
func (h *handshakes) cutFirst() {
	first := h.waiting.Front().Value.(*handshake)
	h.remove(first)
	first.cut()
}

// makeRoom aborts the handshakes that have waited too long while the connection limit is reached.
func (h *handshakes) makeRoom() {
	h.mu.Lock()
	defer h.mu.Unlock()
	for h.waiting.Len() > 0 && time.Since(h.waiting.Front().Value.(*handshake).since) > h.timeoutWhenFull {
		h.cutFirst()
	}
}

// remove takes a handshake off the waiting list. The caller holds h.mu.
func (h *handshakes) remove(one *handshake) {
	if one.waits != nil {
		h.waiting.Remove(one.waits)
		one.waits = nil
	}
}

// Write implements io.Writer. It keeps the semaphore, because a handshake flight fits into the socket's buffer.
func (h *handshake) Write(p []byte) (int, error) { return h.file.Write(p) }

var _ io.ReadWriter = (*handshake)(nil)

// cut makes the handshake fail soon.
func (h *handshake) cut() {
	h.isCut.Store(true)
	_ = h.file.SetDeadline(time.Unix(1, 0)) // the file may already be closed
}

// stop aborts all handshakes, and waits for their goroutines.
func (h *handshakes) stop() {
	h.mu.Lock()
	h.stopped = true
	for e := h.open.Front(); e != nil; e = e.Next() {
		e.Value.(*handshake).cut()
	}
	h.mu.Unlock()
	h.running.Wait()
}

// openTLS prepares the loops for TLS connections. It is called before Start.
func (s *Server) openTLS() {
	for _, l := range s.loops {
		if l.tls == nil {
			l.tls = NewTLS(l, s.coreConfig())
		}
	}
}
