package forward

import (
	"context"
	"net"
	"sync"
	"time"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/wire"
)

const (
	tunnelRead       = 16 << 10
	tunnelRepliesMax = 1 << 20 // unwritten replies, beyond which the owner's connection is not read
	tunnelInputMax   = 8 << 20 // unsent requests, beyond which the client is not read

	// tunnelGrace is how long a former owner may take to send its last replies, and a closed client's last requests to
	// leave.
	tunnelGrace = time.Second

	// firstReplyMS is how long the end of a client's input stays unnoticed while its first reply is due. A health check
	// may send one request and close its side at once.
	firstReplyMS = 500
)

// A tunnel passes a client's bytes to the owner of all slots, and the owner's bytes back. Two goroutines serve the
// connection to the owner; the other methods run on the client's loop.
type tunnel struct {
	owner  route.NodeID
	wake   func()
	cancel context.CancelFunc
	budget *wire.Budget

	throttled    bool  // input was left unread
	replyUntilMS int64 // see firstReplyMS; -1: that is over
	deposed      bool  // tunnelGrace is running

	mu       sync.Mutex
	changed  sync.Cond
	conn     net.Conn // nil until the owner has accepted the tunnel
	ended    bool     // dialing failed, or the owner's side has ended
	closed   bool     // the client has gone
	requests []byte
	replies  []byte
}

// dialTunnel starts to connect to the owner. It resumes the client's session when that has succeeded or failed.
func (c *Cluster) dialTunnel(table *route.Table, loop int, client wire.Peer, budget *wire.Budget) *tunnel {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	t := &tunnel{owner: table.Owner(0), wake: func() { c.env.Nudge(loop, client.FD) }, cancel: cancel, budget: budget}
	t.changed.L = &t.mu
	go func() {
		defer t.end()
		conn, err := c.env.Dial(ctx, t.owner)
		if err != nil {
			return
		}
		if link.OpenTunnel(conn, link.Target{Epoch: uint32(table.Epoch)}, client) != nil {
			conn.Close()
			return
		}
		t.mu.Lock()
		t.conn = conn
		t.mu.Unlock()
		t.wake()
		go t.writeRequests(conn)
		t.readReplies(conn)
	}()
	return t
}

func (t *tunnel) end() {
	t.cancel()
	t.mu.Lock()
	t.ended = true
	t.changed.Broadcast()
	t.mu.Unlock()
	t.wake()
}

// status reports whether the tunnel was opened, and whether it has ended.
func (t *tunnel) status() (opened, ended bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.conn != nil, t.ended
}

// writeRequests sends requests until either side has ended, and then closes the connection.
func (t *tunnel) writeRequests(conn net.Conn) {
	defer conn.Close()
	var b []byte
	for {
		t.mu.Lock()
		for len(t.requests) == 0 && !t.closed && !t.ended {
			t.changed.Wait()
		}
		b, t.requests = t.requests, emptied(b)
		ended := t.ended
		t.mu.Unlock()
		if len(b) == 0 || ended {
			return
		}
		if len(b) >= tunnelInputMax {
			t.wake()
		}
		if _, err := conn.Write(b); err != nil {
			_ = conn.SetReadDeadline(time.Now().Add(tunnelGrace)) // the owner's last words may be unread
			t.mu.Lock()
			for !t.ended {
				t.changed.Wait()
			}
			t.mu.Unlock()
		}
	}
}

func (t *tunnel) readReplies(conn net.Conn) {
	b := make([]byte, tunnelRead)
	for {
		n, err := conn.Read(b)
		t.mu.Lock()
		first := len(t.replies) == 0
		if !t.closed {
			t.replies = append(t.replies, b[:n]...)
		}
		t.mu.Unlock()
		if err != nil {
			return
		}
		if first {
			t.wake()
		}
		t.mu.Lock()
		for len(t.replies) >= tunnelRepliesMax && !t.closed {
			t.changed.Wait()
		}
		t.mu.Unlock()
	}
}

// emptied returns b for reuse, unless it has grown large.
func emptied(b []byte) []byte {
	if cap(b) > 4*tunnelRead {
		return nil
	}
	return b[:0]
}

// followOwner ends the tunnel soon if another node owns the slots now. A former owner closes it by itself, but a
// silent one does not.
func (t *tunnel) followOwner(table *route.Table) {
	if !t.deposed && (table == nil || table.Owner(0) != t.owner) {
		t.deposed = true
		_ = t.conn.SetDeadline(time.Now().Add(tunnelGrace)) // fails if it is closed
	}
}

// Feed implements wire.Session.
func (t *tunnel) Feed(in []byte, out *wire.Out) (n int, next wire.Next) {
	if t.replyUntilMS == 0 {
		if t.replyUntilMS = -1; len(in) > 0 && len(in) < textKept && in[len(in)-1] == '\n' {
			t.replyUntilMS = out.NowMS + firstReplyMS
		}
	}
	t.mu.Lock()
	if t.throttled = len(t.requests) >= tunnelInputMax; !t.throttled {
		t.requests, n = append(t.requests, in...), len(in)
		t.changed.Broadcast()
	}
	t.mu.Unlock()
	if next = t.Resume(out); next == wire.More && n < len(in) {
		next = wire.Yield
	}
	return n, next
}

// Resume implements wire.Parked.
func (t *tunnel) Resume(out *wire.Out) wire.Next {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.replies) >= tunnelRepliesMax {
		t.changed.Broadcast()
	}
	if len(t.replies) > 0 {
		out.Buf, t.replies, t.replyUntilMS = append(out.Buf, t.replies...), emptied(t.replies), -1
	}
	t.throttled = t.throttled && len(t.requests) >= tunnelInputMax
	switch {
	case t.ended:
		return wire.Close
	case t.throttled || out.NowMS < t.replyUntilMS:
		return wire.Wait
	}
	return wire.More
}

// Close implements wire.Session.
func (t *tunnel) Close(wire.Reason) {
	t.cancel()
	t.mu.Lock()
	defer t.mu.Unlock()
	t.closed, t.replies = true, nil
	if t.conn != nil {
		_ = t.conn.SetDeadline(time.Now().Add(tunnelGrace)) // fails if it is closed
	}
	t.changed.Broadcast()
}

// Body implements wire.Session.
func (t *tunnel) Body(dst [][]byte) [][]byte { return dst }

// Filled implements wire.Session.
func (t *tunnel) Filled(int, *wire.Out) wire.Next { return wire.More }

// Killed implements wire.Killable.
func (t *tunnel) Killed() bool { return false }

// Interrupts implements wire.Interrupting.
func (t *tunnel) Interrupts() bool { return false }

// OutputBudget implements wire.Buffering.
func (t *tunnel) OutputBudget() *wire.Budget { return t.budget }

// OutputWaits implements wire.Buffering. The owner applies the client's output limits.
func (t *tunnel) OutputWaits(int64, int64) bool { return true }

// OutputDropped implements wire.Buffering.
func (t *tunnel) OutputDropped(int64) {}
