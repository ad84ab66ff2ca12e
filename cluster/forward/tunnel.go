package forward

import (
	"context"
	"crypto/tls"
	"net"
	"sync"
	"time"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/wire"
)

const (
	tunnelRead       = 16 << 10
	tunnelRepliesMax = 1 << 20 // above this many unwritten reply bytes, reading from the owner pauses
	tunnelInputMax   = 8 << 20 // above this many unsent request bytes, reading from the client pauses

	// tunnelGrace is how long the owner may take to send its last replies, once it has been replaced or this node stops.
	tunnelGrace = time.Second
	// tunnelDrain is how long the owner may take to read the last requests of a client that has gone.
	tunnelDrain = 30 * time.Second
	// A client is assumed to be pipelining if one read returns at least tunnelBulkMin bytes. In that case, a reply does
	// not prove that the owner has read all of the input.
	tunnelBulkMin = 4 << 10
	// When a client's connection breaks, its tunnel is reset once the owner has sent no replies for tunnelQuiet.
	tunnelQuiet = 100 * time.Millisecond
	// tunnelWatch is the interval at which a half-closed client connection is checked for a reset.
	tunnelWatch = 20 * time.Millisecond
)

// A tunnel passes a client's bytes to the owner of all slots, and the owner's bytes back. Two goroutines serve the
// connection to the owner; the other methods run on the client's loop.
//
// The tunnel forwards the client's EOF after the client's last request, and the owner then closes the connection as it
// does for its own clients. A TCP reset tells the owner that its last replies may not have arrived. The tunnel is reset
// if the client's connection breaks or this process dies. A reset also discards unread requests, so the tunnel delays
// the reset until the owner has answered the client's last input.
type tunnel struct {
	owner  route.NodeID
	fd     int // the client's descriptor
	wake   func()
	cancel context.CancelFunc
	budget *wire.Budget

	client *socketWatch

	throttled bool        // input was left unread
	deposed   bool        // the owner has been replaced, and tunnelGrace has started
	answered  bool        // a reply has arrived since the last input
	bulkAt    time.Time   // see tunnelBulkMin
	watch     *time.Timer // see tunnelWatch
	broken    bool        // the timer has found a reset

	mu         sync.Mutex
	changed    sync.Cond
	conn       net.Conn // nil until the owner has accepted the tunnel
	ended      bool     // dialing failed, or the owner's side has ended
	inputEnded bool     // the client has ended its input
	closed     bool     // the client has gone
	resets     bool     // the connection will be reset after tunnelQuiet
	requests   []byte
	replies    []byte
}

// dialTunnel starts to connect to the owner. It resumes the client's session when the connection attempt has succeeded
// or failed.
func (c *Cluster) dialTunnel(table *route.Table, loop int, client wire.Peer, budget *wire.Budget) *tunnel {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	t := &tunnel{owner: table.Owner(0), fd: client.FD, wake: func() { c.env.Nudge(loop, client.FD) }, cancel: cancel, budget: budget}
	t.changed.L, t.client = &t.mu, c.receipts.watch(c.env.Self(), client, 0)
	go func() {
		defer t.end()
		conn, err := c.env.Dial(ctx, t.owner)
		if err != nil {
			return
		}
		resetOnClose(conn)
		if link.OpenTunnel(conn, link.Target{Epoch: uint32(table.Epoch)}, client, t.client.id) != nil {
			conn.Close()
			return
		}
		t.mu.Lock()
		if t.conn = conn; t.closed {
			conn.Close()
		}
		t.mu.Unlock()
		t.wake()
		go t.writeRequests(conn)
		t.readReplies(conn)
	}()
	return t
}

func plainConn(conn net.Conn) net.Conn {
	if secure, ok := conn.(*tls.Conn); ok {
		return secure.NetConn()
	}
	return conn
}

func resetOnClose(conn net.Conn) {
	if tcp, ok := plainConn(conn).(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // fails only if the connection is closed
	}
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

// writeRequests sends requests until either side has ended. It closes the connection once the owner's side has ended.
func (t *tunnel) writeRequests(conn net.Conn) {
	defer plainConn(conn).Close() // without TLS's close_notify
	defer t.awaitEnd()
	var b []byte
	for {
		t.mu.Lock()
		for len(t.requests) == 0 && !t.inputEnded && !t.ended {
			t.changed.Wait()
		}
		b, t.requests = t.requests, emptied(b)
		ended := t.ended
		t.mu.Unlock()
		if ended {
			return
		}
		if len(b) == 0 {
			if half, ok := conn.(interface{ CloseWrite() error }); !ok || half.CloseWrite() != nil {
				_ = conn.SetReadDeadline(time.Now().Add(tunnelGrace))
			}
			return
		}
		if len(b) >= tunnelInputMax {
			t.wake()
		}
		if _, err := conn.Write(b); err != nil {
			_ = conn.SetReadDeadline(time.Now().Add(tunnelGrace)) // the owner's last replies may be unread
			return
		}
	}
}

func (t *tunnel) awaitEnd() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for !t.ended {
		t.changed.Wait()
	}
}

// endInput forwards the client's EOF, and reports whether replies may still arrive.
func (t *tunnel) endInput() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.inputEnded, t.watch = true, time.AfterFunc(tunnelWatch, t.wake)
	t.changed.Broadcast()
	return !t.ended || len(t.replies) > 0
}

// stop is like endInput, but is called when the node stops. The owner has tunnelGrace to answer the requests that were
// already sent.
func (t *tunnel) stop() bool {
	_ = t.conn.SetDeadline(time.Now().Add(tunnelGrace)) // fails only if the connection is closed
	return t.endInput()
}

func (t *tunnel) readReplies(conn net.Conn) {
	b := make([]byte, tunnelRead)
	for {
		n, err := conn.Read(b)
		t.mu.Lock()
		first := len(t.replies) == 0
		if !t.closed {
			t.replies = append(t.replies, b[:n]...)
		} else if t.resets {
			_ = conn.SetReadDeadline(time.Now().Add(tunnelQuiet)) // fails only if the connection is closed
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

// emptied returns b with length 0 for reuse, unless its capacity has grown large.
func emptied(b []byte) []byte {
	if cap(b) > 4*tunnelRead {
		return nil
	}
	return b[:0]
}

// followOwner ends the tunnel soon if another node now owns the slots. A former owner normally closes the tunnel
// itself, but not if it is unresponsive.
func (t *tunnel) followOwner(table *route.Table) {
	if !t.deposed && (table == nil || table.Owner(0) != t.owner) {
		t.deposed = true
		_ = t.conn.SetDeadline(time.Now().Add(tunnelGrace)) // fails only if the connection is closed
	}
}

// Feed implements wire.Session.
func (t *tunnel) Feed(in []byte, out *wire.Out) (n int, next wire.Next) {
	if len(in) >= tunnelBulkMin {
		t.bulkAt = time.Now()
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
	t.answered = t.answered && len(in) == 0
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
		t.client.passedBytes.Add(uint64(len(t.replies)))
		out.Buf, t.replies, t.answered = append(out.Buf, t.replies...), emptied(t.replies), true
	}
	t.throttled = t.throttled && len(t.requests) >= tunnelInputMax
	switch {
	case t.ended:
		return wire.Close
	case t.inputEnded:
		if _, t.broken = link.SocketState(t.fd); t.broken {
			return wire.Cut
		}
		t.watch.Reset(tunnelWatch)
		return wire.Wait
	case t.throttled:
		return wire.Wait
	}
	return wire.More
}

// Close implements wire.Session.
func (t *tunnel) Close(why wire.Reason) {
	t.client.close(why)
	t.cancel()
	t.mu.Lock()
	defer t.mu.Unlock()
	deadline := time.Now().Add(tunnelDrain)
	t.resets = (why == wire.ByError || t.broken) && time.Since(t.bulkAt) > tunnelDrain
	switch t.inputEnded = why != wire.ByStop; {
	case why == wire.ByStop:
		deadline = time.Now()
	case t.resets && t.answered:
		deadline = time.Now().Add(tunnelQuiet)
	}
	if t.closed, t.replies = true, nil; t.conn != nil {
		_ = t.conn.SetDeadline(deadline) // fails only if the connection is closed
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
