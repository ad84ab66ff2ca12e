package redis

import (
	"testing"

	"github.com/pandabeardb/panda/wire"
)

// TestRequestAfterBlockedCommand checks that a request after a blocked command is answered, even for a client that may
// receive pushes at any time.
func TestRequestAfterBlockedCommand(t *testing.T) {
	r := newRig(t)
	c, other := r.dial(), r.dial()
	c.call("HELLO", "3")
	c.call("CLIENT", "TRACKING", "ON")
	c.in = append(c.in, "BLPOP list 0\r\nPING\r\n"...)
	c.feed()
	if got := c.reply(); got != nil {
		t.Fatalf("answered %q", got)
	}
	other.call("RPUSH", "list", "a")
	if got := string(c.reply()); got != "*2\r\n$4\r\nlist\r\n$1\r\na\r\n" {
		t.Errorf("BLPOP: %q", got)
	}
	if got := string(c.reply()); got != "+PONG\r\n" {
		t.Errorf("PING after BLPOP: %q", got)
	}
}

// TestRequestAfterBlockedCommandWhileBusy is like TestRequestAfterBlockedCommand, for a request that arrives during a
// slow script on the client's loop.
func TestRequestAfterBlockedCommandWhileBusy(t *testing.T) {
	r := newRig(t)
	c, other, runs := r.dial(), r.dial(), r.dial() // the loops alternate
	other.call("CONFIG", "SET", "busy-reply-threshold", "0")
	killer := r.server.Open(c.session.(*session).worker.Index, wire.Peer{FD: 99, Network: "unix"})
	c.call("HELLO", "3")
	c.call("CLIENT", "TRACKING", "ON")
	c.call("BLPOP", "list", "0")
	r.server.env.Breathe = func(int, int) {
		c.in = []byte("PING\r\n")
		if n, _ := c.session.Feed(c.in, &c.out); n != 0 {
			t.Errorf("a blocked client consumed %d bytes", n)
		}
		killer.Feed([]byte("SCRIPT KILL\r\n"), &wire.Out{NowMS: r.nowMS})
	}
	runs.call("EVAL", "while true do end", "0")
	other.call("RPUSH", "list", "a")
	c.reply()
	if got := string(c.reply()); got != "+PONG\r\n" {
		t.Errorf("PING after BLPOP: %q", got)
	}
}
