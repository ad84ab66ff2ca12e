package netio_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/netio/netiotest"
	"github.com/pandabeardb/panda/wire"
)

// expander answers each byte with 1,000 copies of it, and closes the connection when it reads a '.'.
type expander struct {
	budget           *wire.Budget
	most             int64 // limit on the unwritten output; 0: none
	waiting, dropped int64
}

func (e *expander) Feed(in []byte, out *wire.Out) (int, wire.Next) {
	for i, b := range in {
		if b == '.' {
			return len(in), wire.Close
		}
		if out.Buf = append(out.Buf, bytes.Repeat([]byte{b}, 1000)...); out.Full() {
			return i + 1, wire.Full
		}
	}
	return len(in), wire.More
}

func (e *expander) Body(dst [][]byte) [][]byte      { return dst }
func (e *expander) Filled(int, *wire.Out) wire.Next { return wire.More }
func (e *expander) Close(wire.Reason)               {}
func (e *expander) OutputBudget() *wire.Budget      { return e.budget }
func (e *expander) OutputDropped(bytes int64)       { e.dropped = bytes }
func (e *expander) OutputWaits(bytes, _ int64) bool {
	e.waiting = bytes
	return e.most == 0 || bytes <= e.most
}

type backlogRig struct {
	*netiotest.Loop
	budget wire.Budget
}

func newBacklogRig(t *testing.T, limit int64) *backlogRig {
	r := &backlogRig{}
	r.budget.Limit.Store(limit)
	t.Cleanup(func() {
		if used := r.budget.Used.Load(); used != 0 {
			t.Errorf("%d bytes of the budget were not released", used)
		}
	})
	r.Loop = netiotest.New(t, func(wire.Peer) wire.Session { return &expander{budget: &r.budget} },
		netiotest.Options{OutCap: 8000, ReadMax: 100, IdleTimeout: time.Minute})
	return r
}

func (r *backlogRig) dial() (*netiotest.Client, *expander) {
	c := r.Dial()
	c.SetWindow(3333)
	return c, c.Session().(*expander)
}

// pipeline returns n requests and their replies.
func pipeline(n int) (requests, replies string) {
	var in, out strings.Builder
	for i := range n {
		b := fmt.Sprint(i % 7)
		in.WriteString(b)
		out.WriteString(strings.Repeat(b, 1000))
	}
	return in.String(), out.String()
}

func TestBacklogKeepsRepliesUntilTheClientReads(t *testing.T) {
	requests, replies := pipeline(2000)
	for name, end := range map[string]func(*backlogRig, *netiotest.Client){
		"open":        nil,
		"quit":        func(_ *backlogRig, c *netiotest.Client) { c.Send(".") },
		"half-closed": func(_ *backlogRig, c *netiotest.Client) { c.CloseWrite() },
		"stop":        func(r *backlogRig, _ *netiotest.Client) { r.Stop() },
	} {
		t.Run(name, func(t *testing.T) {
			r := newBacklogRig(t, 1<<30)
			c, session := r.dial()
			c.SendSplit(requests, 700)
			if c.Unread() != 0 {
				t.Fatalf("%d bytes of the pipeline were not read", c.Unread())
			}
			r.Advance(2 * time.Minute)
			if end != nil {
				end(r, c)
			}
			if got := c.Recv(); got != replies {
				t.Errorf("received %d of %d bytes, or in the wrong order", len(got), len(replies))
			}
			if c.Ended() != (end != nil) || end == nil && session.waiting != 0 {
				t.Errorf("ended: %v; the last OutputWaits reported %d bytes", c.Ended(), session.waiting)
			}
		})
	}
}

func TestBacklogOverTheSessionsLimitCloses(t *testing.T) {
	c, session := newBacklogRig(t, 1<<30).dial()
	session.most = 100_000
	requests, _ := pipeline(2000)
	if c.Send(requests); !c.Closed() || session.waiting > 110_000 {
		t.Errorf("closed: %v, at %d bytes", c.Closed(), session.waiting)
	}
}

func TestUsedUpBudgetSlowsAClientThatReads(t *testing.T) {
	r := newBacklogRig(t, 50_000)
	c, _ := r.dial()
	requests, replies := pipeline(500)
	c.Send(requests)
	var got strings.Builder
	for got.Len() < len(replies) && !c.Closed() {
		if used := r.budget.Used.Load(); used > 50_000 {
			t.Fatalf("%d bytes are used", used)
		}
		r.Advance(time.Second)
		got.WriteString(c.RecvOnce())
	}
	if got.String() != replies {
		t.Errorf("received %d of %d bytes", got.Len(), len(replies))
	}
}

func TestUsedUpBudgetClosesTheClientThatHoldsIt(t *testing.T) {
	r := newBacklogRig(t, 1_000_000)
	large, largeSession := r.dial()
	small, _ := r.dial()
	requests, _ := pipeline(2000)
	large.Send(requests)
	requests, replies := pipeline(500)
	small.Send(requests)
	r.Advance(20 * time.Second)
	if !large.Closed() || largeSession.dropped < 900_000 {
		t.Errorf("the large client: closed %v, with %d bytes", large.Closed(), largeSession.dropped)
	}
	if small.Unread() != 0 || small.Recv() != replies {
		t.Error("the small client was not served")
	}
}
