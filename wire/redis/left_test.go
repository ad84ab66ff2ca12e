package redis

import "testing"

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
