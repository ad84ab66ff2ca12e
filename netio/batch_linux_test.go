package netio

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/internal/alloctest"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/netio/uring"
	"github.com/pandabeardb/panda/wire"
)

// mirror is a session that echoes its input. It closes at a 'Q', and calls Breathe at a 'B'.
type mirror struct {
	rig     *batchRig
	fd      int
	reasons []wire.Reason
}

func (m *mirror) Feed(in []byte, out *wire.Out) (int, wire.Next) {
	if bytes.IndexByte(in, 'B') >= 0 {
		m.rig.server.Breathe(0, m.fd)
		m.rig.sawKept = m.rig.sawKept || len(m.rig.loop.sys.kept) > 0
	}
	text, _, quit := bytes.Cut(in, []byte("Q"))
	if out.Buf = append(out.Buf, text...); quit {
		return len(in), wire.Close
	}
	return len(in), wire.More
}

func (m *mirror) Body(v [][]byte) [][]byte        { return v }
func (m *mirror) Filled(int, *wire.Out) wire.Next { return wire.More }
func (m *mirror) Close(why wire.Reason)           { m.reasons = append(m.reasons, why) }

// batchClient is the other end of a mirror's socket.
type batchClient struct {
	*mirror
	socket         int
	sent, received []byte
	ended          bool
}

// batchRig runs a loop in the test's goroutine, one wake-up at a time, so that the test decides what a batch contains.
type batchRig struct {
	t                  *testing.T
	server             *Server
	loop               *loop
	clients            []*batchClient
	nowMS              int64
	sawKept, sawUnsent bool
}

func (r *batchRig) NowMS() int64 { return r.nowMS }

func newBatchRig(t *testing.T, clients int) *batchRig {
	r := &batchRig{t: t, nowMS: 1}
	var err error
	if r.server, err = New(Config{Loops: 1, Mode: ModeIOUring, Clock: r}); uring.IsRefusal(err) {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
	r.loop = r.server.loops[0]
	t.Cleanup(func() { r.loop.abort(nil); r.server.close() })
	from := &listener{clients: r.server.unlimited, open: func(_ int, p wire.Peer) wire.Session { return r.clients[len(r.clients)-1].mirror }}
	for range clients {
		pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
		if err == nil {
			err = unix.SetsockoptInt(pair[0], unix.SOL_SOCKET, unix.SO_SNDBUF, 1) // the minimum size, so that sends are often short
		}
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { closeFD(pair[1]) })
		r.clients = append(r.clients, &batchClient{mirror: &mirror{rig: r, fd: pair[0]}, socket: pair[1]})
		r.loop.add(&accepted{fd: pair[0], from: from})
	}
	return r
}

// wake handles the pending events, and reports whether there were any.
func (r *batchRig) wake() bool {
	again := r.loop.poller.again
	n, _ := r.loop.poller.wait(true)
	r.loop.poller.serve(r.loop, n, again)
	r.sawUnsent = r.sawUnsent || len(r.loop.sys.unsent) > 0
	return again || n > 0
}

func (c *batchClient) send(p []byte) {
	if n := writeFD(c.socket, p); n > 0 {
		c.sent = append(c.sent, p[:n]...)
	}
}

func (c *batchClient) receive(most int) bool {
	p := make([]byte, most)
	n := readFD(c.socket, p)
	c.received, c.ended = append(c.received, p[:max(n, 0)]...), c.ended || n == 0
	return n > 0
}

// drain makes all clients read until the loop is idle, and checks that each got back what it sent.
func (r *batchRig) drain() {
	r.t.Helper()
	for busy := true; busy; {
		busy = r.wake()
		for _, c := range r.clients {
			busy = c.receive(8<<10) || busy
		}
	}
	for i, c := range r.clients {
		if want := bytes.TrimSuffix(c.sent, []byte("Q")); !bytes.Equal(c.received, want) {
			r.t.Fatalf("client %d sent %d bytes and received %d, or different bytes", i, len(want), len(c.received))
		}
	}
}

// leaveUnsent makes every client send without reading, until the batcher holds output that the Core considers written.
func (r *batchRig) leaveUnsent() {
	for _, c := range r.clients {
		for !r.loop.sys.has(c.fd, outputUnsent) {
			c.send(fmt.Appendf(nil, "%3000d", len(c.sent)))
			r.wake()
		}
	}
}

// TestLoopDoesNotBlockOnDeferredEvents makes a deferred event start a second long turn, which defers another event.
func TestLoopDoesNotBlockOnDeferredEvents(t *testing.T) {
	r := newBatchRig(t, 2)
	r.drain()
	r.clients[0].send([]byte("B"))
	r.server.Breathe(0, -1)
	r.clients[1].send([]byte("x"))
	r.loop.afterBatch()
	if late := len(r.loop.breath.late); late == 0 || !r.loop.poller.again {
		t.Errorf("%d events are deferred; the loop polls without blocking: %v", late, r.loop.poller.again)
	}
	r.drain()
}

func TestBatchKeepsStreamsIntact(t *testing.T) {
	random := rand.New(rand.NewPCG(testenv.Seed(t), 0))
	r := newBatchRig(t, windowMax+6)
	text := make([]byte, 64<<10)
	for i := range text {
		text[i] = 'a' + byte(random.IntN(26))
	}
	sizes := []int{1, 40, 40, 700, slotSize - 1, slotSize, slotSize + 1, sendCopyMax, sendCopyMax + 1, readBufferSize + 9}
	for round := range testenv.Scale(120, 2000) {
		for _, c := range r.clients {
			switch n := random.IntN(100); {
			case n == 0:
				c.send([]byte("B"))
			case n < 70:
				c.send(text[random.IntN(32<<10):][:sizes[random.IntN(len(sizes))]])
			}
			for n := random.IntN(4); n > 0 && c.receive(1+random.IntN(8<<10)); {
				n--
			}
		}
		if r.wake(); round%4 == 3 {
			r.drain()
		}
	}
	r.drain()
	if !r.sawKept || !r.sawUnsent {
		t.Errorf("input was kept: %v; output was unsent: %v; the test needs both", r.sawKept, r.sawUnsent)
	}
}

func TestUnsentOutputSurvivesClose(t *testing.T) {
	for name, end := range map[string]func(*batchRig, *batchClient){
		"quit":       func(_ *batchRig, c *batchClient) { c.send([]byte("Q")) },
		"half close": func(_ *batchRig, c *batchClient) { _ = unix.Shutdown(c.socket, unix.SHUT_WR) },
		"stop":       func(r *batchRig, _ *batchClient) { r.nowMS += stopLingerMS; r.loop.stop(nil) },
		"leave":      func(r *batchRig, _ *batchClient) { r.nowMS += leaveQuietMS; r.loop.core.Leave() },
	} {
		t.Run(name, func(t *testing.T) {
			r := newBatchRig(t, batchMin)
			r.leaveUnsent()
			for _, c := range r.clients {
				end(r, c)
			}
			r.wake()
			r.drain()
			for i, c := range r.clients {
				if !c.ended || len(c.reasons) != 1 {
					t.Errorf("client %d saw the end: %v; its session was closed for %v", i, c.ended, c.reasons)
				}
			}
		})
	}
}

func TestUnsentOutputIsNotIdle(t *testing.T) {
	r := newBatchRig(t, 1)
	r.server.unlimited.loops[0].idleTimeoutMS.Store(10)
	r.leaveUnsent()
	r.nowMS += 100
	r.loop.core.Tick()
	r.drain()
	if r.loop.core.Tick(); r.loop.core.Len() != 0 {
		t.Error("the connection is not idle after its output was sent")
	}
}

func TestPeerWithUnsentOutputDies(t *testing.T) {
	r := newBatchRig(t, batchMin)
	r.leaveUnsent()
	for _, c := range r.clients {
		_ = unix.Shutdown(c.socket, unix.SHUT_RDWR)
	}
	for r.wake() {
	}
	if r.loop.core.Len() != 0 || len(r.loop.sys.unsent) != 0 {
		t.Errorf("%d connections and %d unsent replies are left", r.loop.core.Len(), len(r.loop.sys.unsent))
	}
}

func TestBatchAllocatesNothing(t *testing.T) {
	r := newBatchRig(t, 2*batchMin)
	request, reply := []byte("hello"), make([]byte, 16)
	alloctest.Zero(t, "a batch of requests", func() {
		for _, c := range r.clients {
			writeFD(c.socket, request)
		}
		r.wake()
		for _, c := range r.clients {
			if n := readFD(c.socket, reply); n != len(request) {
				t.Fatalf("a reply of %d bytes", n)
			}
		}
	})
}

func TestGatheringNeedsManyActiveConnections(t *testing.T) {
	for _, c := range []struct {
		name                    string
		conns, batch, batchesMS int
		sleeps                  bool
	}{
		{"many clients, small batches", 50, 2, 30, true},
		{"many clients, large batches", 50, gatherBatchMax, 10, false},
		{"few clients that wait for their replies", gatherConnsMin - 1, 1, 100, false},
		{"too few requests to expect one during a sleep", 50, 1, 8, false},
	} {
		g, next, slept := gathering{wait: 100_000}, 0, false
		for ms := range int64(5 * gatherPeriodMS) {
			for range c.batchesMS {
				batch := make([]unix.EpollEvent, c.batch)
				for i := range batch {
					batch[i].Fd, next = int32(100+next%c.conns), next+1
				}
				slept = g.shouldSleep(batch, ms) || slept
			}
		}
		if slept != c.sleeps {
			t.Errorf("%s: slept %v", c.name, slept)
		}
	}
}
