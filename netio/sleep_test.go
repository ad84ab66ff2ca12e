package netio_test

import (
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/netio"
	"github.com/pandabeardb/panda/netio/netiotest"
	"github.com/pandabeardb/panda/wire"
)

// napper is a session that sleeps for N ms on "sleep N", or indefinitely if N is 0, and leaves the rest of its input
// unconsumed. It replies when it is resumed after its deadline, or when the test asks it to.
type napper struct {
	sleeper
	untilMS int64
	says    string
	killed  atomic.Bool
	resumed int
}

func (s *napper) Feed(in []byte, out *wire.Out) (n int, next wire.Next) {
	for s.untilMS == 0 {
		line, _, ok := strings.Cut(string(in[n:]), "\n")
		if !ok {
			return n, wire.More
		}
		n += len(line) + 1
		var ms int64
		if _, err := fmt.Sscanf(line, "sleep %d", &ms); err != nil {
			out.Buf = append(append(out.Buf, line...), '\n')
			continue
		}
		if s.untilMS = -1; ms > 0 {
			s.untilMS = out.NowMS + ms
		}
	}
	return n, s.sleep(out)
}

func (s *napper) sleep(out *wire.Out) wire.Next {
	out.ResumeAtMS = max(s.untilMS, 0)
	return wire.Sleep
}

func (s *napper) Resume(out *wire.Out) wire.Next {
	s.resumed++
	switch {
	case s.killed.Load():
		return wire.Close
	case s.says != "":
		out.Buf = append(out.Buf, s.says...)
		s.says, s.untilMS = "", 0
	case s.untilMS > 0 && out.NowMS >= s.untilMS:
		out.Buf = append(out.Buf, "timeout\n"...)
		s.untilMS = 0
	case s.untilMS != 0:
		return s.sleep(out)
	}
	return wire.More
}

func (s *napper) Killed() bool { return s.killed.Load() }

func newNappers(t testing.TB) *netiotest.Loop {
	return netiotest.New(t, func(wire.Peer) wire.Session { return &napper{} }, netiotest.Options{})
}

func TestDeadlinesAreExact(t *testing.T) {
	l := newNappers(t)
	var clients []*netiotest.Client
	for i := range 50 {
		clients = append(clients, l.Dial())
		clients[i].Send(fmt.Sprintf("sleep %d\nnext\n", 1+i*37%50))
	}
	for ms := 1; ms <= 50; ms++ {
		l.Advance(time.Millisecond)
		for i, c := range clients {
			want := ""
			if 1+i*37%50 == ms {
				want = "timeout\nnext\n"
			}
			wantString(t, fmt.Sprintf("client %d after %d ms", i, ms), c.Recv(), want)
		}
	}
	for _, c := range clients {
		wantInt(t, "resumes", c.Session().(*napper).resumed, 1)
	}
}

func TestSleepersAreLeftAlone(t *testing.T) {
	l := newNappers(t)
	c, d := l.Dial(), l.Dial()
	s := c.Session().(*napper)
	c.Send("sleep 60000\n")
	d.Send("sleep 0\n")
	l.Advance(10 * time.Second)
	l.Wake()
	wantInt(t, "resumes", s.resumed, 0)
	s.says = "served\n"
	l.ResumeOne(c.FD())
	wantString(t, "reply", c.Recv(), "served\n")
	wantString(t, "reply", c.Request("echo\n"), "echo\n")
	l.ResumeOne(c.FD()) // the session is no longer parked
	wantInt(t, "resumes", s.resumed, 1)
	l.Advance(2 * time.Minute) // its deadline has been canceled
	wantInt(t, "resumes", s.resumed, 1)
	wantInt(t, "resumes without a deadline", d.Session().(*napper).resumed, 0)
	d.Send("sleep 50\n") // a sleeping session whose peer closes
	d.CloseWrite()
	wantInt(t, "closes", d.Session().(*napper).closes, 1)
	l.ResumeOne(d.FD())
	l.ResumeOne(12345)
	l.Advance(time.Second)
}

func TestNudge(t *testing.T) {
	for _, state := range []string{"idle", "in the middle of a line", "asleep", "stalled"} {
		l := newNappers(t)
		c := l.Dial()
		s := c.Session().(*napper)
		switch state {
		case "in the middle of a line":
			c.Send("hal")
		case "asleep":
			c.Send("sleep 500\n")
		case "stalled":
			c.SetWindow(1)
			c.Send("many\nbytes\n")
		}
		l.Nudge(c.FD())
		wantInt(t, state+": closes", s.closes, 0)
		if state == "in the middle of a line" {
			wantString(t, "reply", c.Request("f\n"), "half\n")
		}
		s.killed.Store(true)
		l.Nudge(c.FD())
		wantInt(t, state+": closes", s.closes, 1)
		if s.why != wire.BySession {
			t.Errorf("%s: why %d", state, s.why)
		}
	}
}

// TestResumeOneOfAServer checks that ResumeOne from any goroutine promptly resumes just one connection, and is safe
// after the server has stopped.
func TestResumeOneOfAServer(t *testing.T) {
	var sessions [2]napper
	var opened atomic.Int32
	var fds [2]atomic.Int32
	s, addr := serve(t, netio.Config{Loops: 1}, func(_ int, p wire.Peer) wire.Session {
		i := opened.Add(1) - 1
		fds[i].Store(int32(p.FD))
		return &sessions[i]
	})
	c, d := dial(t, "tcp", addr), dial(t, "tcp", addr)
	expect(t, c, "a\n")
	send(t, d, "b\nsleep 0\n")
	expectBytes(t, d, "b\n") // the session is now asleep
	start := time.Now()
	send(t, c, "sleep 20\n")
	expectBytes(t, c, "timeout\n")
	if took := time.Since(start); took < 19*time.Millisecond { // the loop's clock truncates to milliseconds
		t.Errorf("resumed after %v", took)
	}
	sessions[1].killed.Store(true)
	s.Nudge(0, int(fds[1].Load()))
	expectBytes(t, d, "")
	testenv.Await(t, "one connection to remain", func() bool { return connections(s) == 1 })
	c.Close()
	testenv.Await(t, "closed", func() bool { return connections(s) == 0 })
	_ = s.Stop(t.Context())
	s.ResumeOne(0, 1)
	s.Wake(0)
	s.Passed()
}

// expectBytes reads and checks the expected bytes. If `want` is empty, it expects the end of the stream.
func expectBytes(t *testing.T, c net.Conn, want string) {
	t.Helper()
	got := make([]byte, max(len(want), 1))
	n, err := io.ReadFull(c, got)
	if string(got[:n]) != want || (err == io.EOF) != (want == "") {
		t.Fatalf("got %q, %v, want %q", got[:n], err, want)
	}
}

// BenchmarkTickWithSleepers shows that 10,000 sleepers add nothing to the cost of a tick or a wake-up.
func BenchmarkTickWithSleepers(b *testing.B) {
	for _, n := range []int{0, 10_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			l := newNappers(b)
			for range n {
				l.Dial().Send("sleep 1000000000\n")
			}
			for b.Loop() {
				l.Core.Tick()
				l.Core.Resume()
			}
		})
	}
}
