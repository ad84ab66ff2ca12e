package netiotest

import (
	"crypto/tls"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/netio"
	"github.com/pandabeardb/panda/wire"
)

const (
	stepsMax  = 1_000_000              // limit on the batches in one Run
	startMS   = 1_800_000_000_000      // the clock's initial value
	tickEvery = 100 * time.Millisecond // the server's default
	fdFirst   = 100                    // the first connection's descriptor
)

// Options configures a Loop and its sockets. The zero value gives a server with default settings and sockets without
// limits.
type Options struct {
	OutCap      int
	IdleTimeout time.Duration
	Tick        func(nowMS int64)
	ReadMax     int       // the most bytes that one read returns; 0: no limit
	WriteMax    int       // the most bytes that one write accepts; 0: no limit
	Peer        wire.Peer // the peer of every connection, except for FD; default: TCP on loopback
	Manual      bool      // the loop runs only in Step and Run

	Barrier *atomic.Uint64 // as in netio.Config; nil: output never waits

	TLS *tls.Config // the server's configuration, for use with DialTLS; nil: plain text
}

// Loop is one event loop over simulated sockets.
type Loop struct {
	Core *netio.Core
	TLS  *netio.TLS // between Core and the sockets; nil: plain text

	t       testing.TB
	open    func(wire.Peer) wire.Session
	options Options
	nowMS   int64
	clients []*Client // indexed by fd - fdFirst
	events  []event   // pending, in order
	batch   []event   // being handled
	signals int
	alarmMS int64 // when Due is to be called; 0: never
	running bool
}

type event struct {
	client *Client // nil for a run of the ready list
	what   netio.Events
	asked  func(*netio.Core, *netio.Conn) // a request to resume the session; nil for a socket event
}

// New returns a Loop whose connections get their sessions from the callback `open`.
func New(t testing.TB, open func(wire.Peer) wire.Session, o Options) *Loop {
	if o.Peer.Network == "" {
		o.Peer = wire.Peer{Network: "tcp", Remote: "127.0.0.1:50000", Local: "127.0.0.1:11211"}
	}
	l := &Loop{t: t, open: open, options: o, nowMS: startMS}
	c := netio.CoreConfig{
		OutCap:        o.OutCap,
		IdleTimeoutMS: o.IdleTimeout.Milliseconds(),
		Clock:         l,
		Barrier:       o.Barrier,
	}
	if o.TLS == nil {
		l.Core = netio.NewCore((*host)(l), c)
	} else {
		l.TLS = netio.NewTLS((*host)(l), c)
		l.Core = l.TLS.Core
	}
	t.Cleanup(l.check)
	return l
}

// check verifies at the end of the test that every session and socket was closed.
func (l *Loop) check() {
	l.Core.Abort()
	for _, c := range l.clients {
		if n := c.session.closes; n != 1 {
			l.t.Errorf("session of fd %d was closed %d times", c.fd, n)
		}
		if !c.closed {
			l.t.Errorf("fd %d was not closed", c.fd)
		}
	}
}

// NowMS implements netio.Clock.
func (l *Loop) NowMS() int64 { return l.nowMS }

// Signals returns the number of times that the Core has requested a run of its ready list.
func (l *Loop) Signals() int { return l.signals }

// Dial opens a connection.
func (l *Loop) Dial() *Client { return l.dial(nil) }

func (l *Loop) dial(secure *netio.TLSConn) *Client {
	c := &Client{loop: l, fd: fdFirst + len(l.clients), window: -1}
	peer := l.options.Peer
	peer.FD = c.fd
	c.session = &watched{Session: l.open(peer), t: l.t, passed: l.options.Barrier}
	l.clients = append(l.clients, c)
	kick := peer.Network != "unix"
	if secure == nil {
		c.conn = l.Core.Add(c.fd, c.session, kick)
	} else {
		c.conn = l.TLS.Add(c.fd, c.session, kick, secure)
	}
	return c
}

// Advance moves the clock forward tick by tick, and also stops at each session deadline.
func (l *Loop) Advance(d time.Duration) {
	for d > 0 {
		step := min(d, tickEvery)
		d -= step
		l.advanceTo(l.nowMS + step.Milliseconds())
		if l.TLS == nil {
			l.Core.Tick()
		} else {
			l.TLS.Tick()
		}
		if l.options.Tick != nil {
			l.options.Tick(l.nowMS)
		}
		l.Core.Resume()
		l.runAuto()
	}
}

// advanceTo moves the clock to nowMS, and fires the alarms on the way.
func (l *Loop) advanceTo(nowMS int64) {
	for l.alarmMS != 0 && l.alarmMS <= nowMS {
		l.nowMS, l.alarmMS = l.alarmMS, 0
		l.Core.Due()
		l.runAuto()
	}
	l.nowMS = nowMS
}

// ResumeOne resumes a parked session soon, as Server.ResumeOne does. Sessions may call it.
func (l *Loop) ResumeOne(fd int) { l.ask(fd, (*netio.Core).ResumeOne) }

// Nudge resumes a session soon, as Server.Nudge does. Sessions may call it.
func (l *Loop) Nudge(fd int) { l.ask(fd, (*netio.Core).Nudge) }

func (l *Loop) ask(fd int, what func(*netio.Core, *netio.Conn)) {
	if i := fd - fdFirst; i >= 0 && i < len(l.clients) {
		l.events = append(l.events, event{client: l.clients[i], asked: what})
		if !l.running {
			l.runAuto()
		}
	}
}

// Wake resumes the parked sessions, as Server.Wake does.
func (l *Loop) Wake() {
	l.t.Helper()
	l.Core.Resume()
	l.runAuto()
}

// Passed writes the output that waited for the barrier, as Server.Passed does.
func (l *Loop) Passed() {
	l.t.Helper()
	l.Core.Passed()
	l.runAuto()
}

// Pass advances the barrier to `number` and calls Passed.
func (l *Loop) Pass(number uint64) {
	l.t.Helper()
	l.options.Barrier.Store(number)
	l.Passed()
}

// SetClock sets the clock, to any time, without a tick.
func (l *Loop) SetClock(nowMS int64) { l.nowMS = nowMS }

// Step handles the pending events as one batch. It reports whether there were any.
func (l *Loop) Step() bool {
	l.batch, l.events = l.events, l.batch[:0]
	for _, e := range l.batch {
		switch {
		case e.client == nil:
			l.Core.RunReady()
		case e.client.closed:
		case e.asked != nil:
			e.asked(l.Core, e.client.conn)
		case l.TLS != nil:
			l.TLS.Event(e.client.fd, e.what)
		default:
			l.Core.Event(e.client.conn, e.what)
		}
	}
	return len(l.batch) > 0
}

// Run handles events until there are none.
func (l *Loop) Run() {
	l.t.Helper()
	defer func(before bool) { l.running = before }(l.running)
	l.running = true
	for range stepsMax {
		if !l.Step() {
			return
		}
	}
	l.t.Fatalf("the loop is still not idle after %d batches", stepsMax)
}

// Stop closes all connections in an orderly way, as Server.Stop does. Recently active connections linger until Advance
// is called.
func (l *Loop) Stop() {
	l.t.Helper()
	l.Core.Stop()
	l.runAuto()
}

func (l *Loop) runAuto() {
	l.t.Helper()
	if !l.options.Manual {
		l.Run()
	}
}

func (l *Loop) raise(c *Client, what netio.Events) {
	l.events = append(l.events, event{client: c, what: what})
}

// The type `watched` wraps a session, and checks that the Core calls it according to the wire.Session contract.
type watched struct {
	wire.Session
	t      testing.TB
	closes int

	barrier uint64         // the barrier value that the connection waits for
	passed  *atomic.Uint64 // the barrier's counter; nil if there is none
}

func (w *watched) Feed(in []byte, out *wire.Out) (int, wire.Next) {
	w.called("Feed")
	n, next := w.Session.Feed(in, out)
	w.returned(out)
	if n < 0 || n > len(in) {
		w.t.Fatalf("Feed consumed %d of %d bytes", n, len(in))
	}
	return n, next
}

func (w *watched) Body(v [][]byte) [][]byte {
	w.alive("Body")
	return w.Session.Body(v)
}

func (w *watched) Filled(n int, out *wire.Out) wire.Next {
	w.called("Filled")
	next := w.Session.Filled(n, out)
	w.returned(out)
	return next
}

func (w *watched) Close(why wire.Reason) {
	w.closes++
	w.Session.Close(why)
}

func (w *watched) Resume(out *wire.Out) wire.Next {
	w.called("Resume")
	s, ok := w.Session.(wire.Parked)
	if !ok {
		w.t.Fatal("a session that does not implement wire.Parked returned Park")
	}
	if out.Len() > 0 {
		w.t.Errorf("Resume was called while %d bytes of output were pending", out.Len())
	}
	next := s.Resume(out)
	w.returned(out)
	return next
}

// Killed implements wire.Killable.
func (w *watched) Killed() bool {
	s, ok := w.Session.(wire.Killable)
	return ok && s.Killed()
}

// OutputBudget implements wire.Buffering.
func (w *watched) OutputBudget() *wire.Budget {
	if b, ok := w.Session.(wire.Buffering); ok {
		return b.OutputBudget()
	}
	return nil
}

func (w *watched) OutputWaits(bytes, nowMS int64) bool {
	w.alive("OutputWaits")
	return w.Session.(wire.Buffering).OutputWaits(bytes, nowMS)
}

func (w *watched) OutputDropped(bytes int64) {
	w.alive("OutputDropped")
	w.Session.(wire.Buffering).OutputDropped(bytes)
}

func (w *watched) called(call string) {
	w.alive(call)
	if w.bars() {
		w.t.Errorf("%s was called before the barrier reached %d", call, w.barrier)
	}
}

func (w *watched) returned(out *wire.Out) { w.barrier = max(w.barrier, out.Barrier) }

// The method `bars` reports whether the session's output must still wait for the barrier.
func (w *watched) bars() bool { return w.passed != nil && w.barrier > w.passed.Load() }

func (w *watched) alive(call string) {
	if w.closes > 0 {
		w.t.Errorf("%s after Close", call)
	}
}
