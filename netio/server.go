package netio

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"os"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/netio/numa"
	"github.com/pandabeardb/panda/wire"
)

// Config configures a Server.
type Config struct {
	Loops       int                         // each has one goroutine and one poller
	OutCap      int                         // wire.Out.Cap of each connection; 0: 256 KiB
	TickEvery   time.Duration               // 0: 100 ms
	Tick        func(loop int, nowMS int64) // on the loop's goroutine; may be nil
	Barrier     *atomic.Uint64              // the counter that replies on stream connections wait for (see Passed); if nil, replies never wait
	BeganToWait func(loop int)              // called by a loop after a batch in which connections began to wait for Barrier; may be nil
	Mode        Mode                        // how sockets are read and written
	Gather      time.Duration               // how long a busy loop may wait for more requests (gather_linux.go); 0: not at all
	Placement   *numa.Plan                  // pins the loops and places connections; nil: none
	Clock       Clock                       // nil: the system clock
	Log         *slog.Logger                // nil: none
}

// Server is a set of event loops and the listeners that they share.
type Server struct {
	config    Config
	clock     Clock
	log       *slog.Logger
	loops     []*loop
	listeners []*listener
	started   atomic.Bool
	running   sync.WaitGroup // the loops
	ticking   sync.WaitGroup // the ticker
	tickEnd   chan struct{}
	tickSoon  chan struct{} // signals that an idle server has received its first connection

	mode        Mode  // never ModeAuto
	modeRefusal error // why ModeAuto did not select ModeIOUring

	handshakes handshakes
	leaveMax   time.Duration // leaveMSMax, except in tests

	datagramListeners []*datagramListener
	datagramClients   []netip.Prefix

	clients   []*Clients // the groups of all listeners
	unlimited *Clients   // the group of listeners without Clients

	conns          atomic.Int64 // open file descriptors of connections
	stopping       atomic.Bool
	leaving        atomic.Bool   // the listeners belong to another process
	emptied        chan struct{} // while leaving, signals that the last connection has closed
	acceptErrorLog atomic.Bool   // an accept error was logged, and no accept has succeeded since
}

// New returns a Server without listeners.
func New(c Config) (*Server, error) {
	if c.Loops < 1 {
		return nil, errLoops
	}
	if c.Gather > 0 && runtime.GOOS != "linux" {
		return nil, errors.New("netio: requests can only be gathered on Linux")
	}
	s := &Server{config: c, clock: c.Clock, log: c.Log, tickEnd: make(chan struct{}), tickSoon: make(chan struct{}, 1), emptied: make(chan struct{}, 1)}
	if s.clock == nil {
		s.clock = NewSystemClock()
	}
	if s.log == nil {
		s.log = slog.New(slog.DiscardHandler)
	}
	if s.config.TickEvery <= 0 {
		s.config.TickEvery = tickEveryDefault
	}
	s.handshakes.init(c.Loops)
	s.leaveMax = leaveMSMax * time.Millisecond
	s.unlimited = NewClients(c.Loops, Limits{})
	for i := range c.Loops {
		l, err := newLoop(s, i)
		if err != nil {
			s.close()
			return nil, err
		}
		s.loops = append(s.loops, l)
	}
	if err := s.chooseMode(); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

// Start starts the loops and the ticker.
func (s *Server) Start() error {
	if s.started.Load() {
		return errStarted
	}
	for _, l := range s.loops {
		for _, ln := range s.listeners {
			if err := l.poller.watchListener(ln.fd); err != nil {
				return err
			}
		}
	}
	if err := s.startDatagrams(); err != nil {
		return err
	}
	s.started.Store(true)
	for _, l := range s.loops {
		s.running.Add(1)
		go func() {
			defer s.running.Done()
			l.run()
		}()
	}
	s.ticking.Add(1)
	go s.tick()
	return nil
}

// Passed must be called after Config.Barrier has advanced. It makes the loops write the replies that were waiting, and
// does not wake loops without such replies. Any goroutine may call it, even before the server has started or after it
// has stopped. Calls are coalesced until a loop handles them.
func (s *Server) Passed() {
	if !s.started.Load() { // no reply can be waiting yet, and Listen may still be changing the loops
		return
	}
	for _, l := range s.loops {
		if l.anyBarred() && l.passWaits.CompareAndSwap(false, true) {
			l.postSafely(l.passTask)
		}
	}
}

// Stop shuts the server down gracefully. It stops accepting, answers the requests already read, writes their replies,
// and closes the connections. If a peer is still sending, the close is delayed so that no reply is lost (close.go).
// Replies may be waiting for the barrier, so calls of Passed must continue until Stop returns. If ctx ends first, Stop
// cuts the remaining connections and returns ctx's error.
func (s *Server) Stop(ctx context.Context) (err error) {
	if !s.started.Load() {
		s.close()
		return nil
	}
	if !s.stopping.CompareAndSwap(false, true) {
		return errStopped
	}
	for _, ln := range s.listeners {
		if !s.leaving.Load() && !ln.foreign {
			_ = unix.Shutdown(ln.fd, unix.SHUT_RD) // refuses new connections early on systems that support it
		}
	}
	for _, l := range s.loops {
		l.poller.post(l.stop, nil)
	}
	s.handshakes.stop()
	done := make(chan struct{})
	go func() {
		s.running.Wait()
		close(done)
	}()
	select {
	case <-done:
	case <-ctx.Done():
		err = ctx.Err()
		for _, l := range s.loops {
			l.poller.post(l.abort, nil)
		}
		<-done
	}
	close(s.tickEnd)
	s.ticking.Wait()
	s.close()
	return err
}

// close releases the server's descriptors. No loop may be running.
func (s *Server) close() {
	for _, ln := range s.listeners {
		_ = unix.Close(ln.fd)
		given := ln.foreign || ln.adopted && !s.started.Load() // another process continues to serve on this socket
		if ln.network == "unix" && !given && !s.leaving.Load() {
			if err := os.Remove(ln.local); err != nil && !errors.Is(err, os.ErrNotExist) {
				s.log.Warn("could not remove the Unix socket", "path", ln.local, "error", err)
			}
		}
	}
	s.listeners = nil
	for _, ln := range s.datagramListeners {
		ln.close()
	}
	s.datagramListeners = nil
	for _, l := range s.loops {
		l.poller.runTasks() // a connection may have been posted to a loop that had already exited
	}
	for _, l := range s.loops {
		l.close()
	}
}

// Listeners returns the address and descriptor of each listener. Start must have been called.
func (s *Server) Listeners() (list []wire.Peer) {
	for _, ln := range s.listeners {
		list = append(list, wire.Peer{FD: ln.fd, Network: ln.network, Local: ln.local})
	}
	return list
}

// clientsOf registers and returns a listener's Clients, or the unlimited group if c is nil.
func (s *Server) clientsOf(c *Clients) *Clients {
	if c == nil {
		c = s.unlimited
	}
	if !slices.Contains(s.clients, c) {
		s.clients = append(s.clients, c)
	}
	return c
}

// Transport returns the statistics of the given Clients, or of all if none are given, summed over the loops.
func (s *Server) Transport(of ...*Clients) wire.Transport {
	t := wire.Transport{
		TLSHandshakeErrors: s.handshakes.errors.Load(),
		TLSNewSessions:     s.handshakes.sessions.Load(),
	}
	if len(of) == 0 {
		of = s.clients
	}
	for _, c := range of {
		c.addTo(&t)
	}
	for _, l := range s.loops {
		t.Loops.Cycles += l.cycles.shownCount.Load()
		t.Loops.Busy += time.Duration(l.cycles.shownBusy.Load())
		t.BarredConnections += l.core.Counts.Barred.Load()
		if l.tls != nil {
			t.BarredConnections += l.tls.Core.Counts.Barred.Load()
			t.TLSRecordErrors += l.tls.Errors.Load()
		}
		if l.datagrams != nil {
			l.datagrams.counts.addTo(&t.Datagrams)
		}
	}
	return t
}
