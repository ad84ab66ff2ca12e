package netiotest

import (
	"github.com/pandabeardb/panda/netio"
	"github.com/pandabeardb/panda/wire"
)

// Client is the client end of a connection, together with the simulated socket.
type Client struct {
	loop    *Loop
	fd      int
	conn    *netio.Conn
	session *watched

	in         []byte // sent, not yet read by the loop
	ended      bool   // CloseWrite was called, so the stream ends after the bytes in Client.in
	out        []byte // written by the loop, not yet received
	window     int    // capacity of Client.out in bytes; < 0: unlimited
	wantWrite  bool
	writeEnded bool // the loop has shut down its write side
	closed     bool // the loop has closed its end
	reset      bool

	reads, writes int
}

// Send sends bytes, and lets the loop run.
func (c *Client) Send(b string) {
	c.loop.t.Helper()
	if c.closed {
		c.reset = true
		return
	}
	c.in = append(c.in, b...)
	c.loop.raise(c, netio.Readable)
	c.loop.runAuto()
}

// SendSplit sends b in pieces of the given sizes, cycling through the sizes until all is sent. It runs the loop after
// each piece.
func (c *Client) SendSplit(b string, sizes ...int) {
	c.loop.t.Helper()
	for i := 0; len(b) > 0; i++ {
		n := min(max(sizes[i%len(sizes)], 1), len(b))
		c.Send(b[:n])
		b = b[n:]
	}
}

// Recv receives what the loop has written, which makes room for more.
func (c *Client) Recv() string {
	c.loop.t.Helper()
	var all []byte
	for len(c.out) > 0 {
		all = append(all, c.out...)
		c.out = c.out[:0]
		c.raiseWritable()
		c.loop.runAuto()
	}
	return string(all)
}

// RecvOnce receives only what the socket holds now.
func (c *Client) RecvOnce() string {
	c.loop.t.Helper()
	got := string(c.out)
	c.out = c.out[:0]
	c.raiseWritable()
	c.loop.runAuto()
	return got
}

// Request calls Send and then Recv.
func (c *Client) Request(b string) string {
	c.loop.t.Helper()
	c.Send(b)
	return c.Recv()
}

// SetWindow sets the capacity of the client's receive buffer. A negative n means unlimited.
func (c *Client) SetWindow(n int) {
	c.loop.t.Helper()
	c.window = n
	c.raiseWritable()
	c.loop.runAuto()
}

// raiseWritable raises a Writable event if the loop has asked for one and the socket has room.
func (c *Client) raiseWritable() {
	if c.wantWrite && !c.closed && c.free() > 0 {
		c.loop.raise(c, netio.Writable)
	}
}

func (c *Client) free() int {
	if c.window < 0 {
		return int(^uint(0) >> 1)
	}
	return max(c.window-len(c.out), 0)
}

// CloseWrite ends the client's stream. The client can still receive.
func (c *Client) CloseWrite() {
	c.loop.t.Helper()
	c.ended = true
	c.loop.raise(c, netio.Readable|netio.Hangup)
	c.loop.runAuto()
}

// Reset breaks the connection.
func (c *Client) Reset() {
	c.loop.t.Helper()
	c.reset = true
	c.in, c.out = nil, nil
	c.loop.raise(c, netio.Readable|netio.Writable|netio.Hangup)
	c.loop.runAuto()
}

// Pretend raises a spurious event, such as one left over from an earlier use of the descriptor.
func (c *Client) Pretend(what netio.Events) {
	c.loop.t.Helper()
	c.loop.raise(c, what)
	c.loop.runAuto()
}

// FD returns the descriptor that was passed to the session.
func (c *Client) FD() int { return c.fd }

// Session returns the session that the callback `open` created.
func (c *Client) Session() wire.Session { return c.session.Session }

// Ended reports whether the client has received all output and the end of the stream.
func (c *Client) Ended() bool { return len(c.out) == 0 && (c.writeEnded || c.closed) }

// Closed reports whether the loop has closed its end.
func (c *Client) Closed() bool { return c.closed }

// WasReset reports whether the connection broke, and so may have lost bytes.
func (c *Client) WasReset() bool { return c.reset }

// Unread is the number of bytes that the client has sent and the loop has not yet read.
func (c *Client) Unread() int { return len(c.in) }

// Waiting returns the number of bytes that the loop has written and the client has not received.
func (c *Client) Waiting() int { return len(c.out) }

// Reads returns the number of read calls on the socket.
func (c *Client) Reads() int { return c.reads }

// Writes returns the number of write calls on the socket.
func (c *Client) Writes() int { return c.writes }
