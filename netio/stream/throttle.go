package stream

import (
	"github.com/cloudwego/netpoll"
)

// netpoll buffers all input, whether or not the session consumes it. A long upload that arrives faster than it is
// processed would exhaust memory, so its socket is polled only while the session waits for input, and TCP flow control
// slows the client down.

// Throttle pauses reading until the session has used up the buffered input, or sends. A session calls it before it
// processes each part of an upload, which may take any time.
func (c *Conn) Throttle() {
	if c.held || c.direct {
		return
	}
	if operator, _ := c.operator(); operator != nil {
		c.held = operator.Control(netpoll.PollDetach) == nil
	}
}

// unthrottle gives a paused socket back to the poller. It must precede every wait for the poller.
func (c *Conn) unthrottle() {
	if c.held {
		c.held = false
		c.attach()
	}
}

// peek waits until netpoll has buffered n bytes, and returns them.
func (c *Conn) peek(n int) ([]byte, error) {
	r := c.raw.Reader()
	if r.Len() < n {
		c.unthrottle()
	}
	return r.Peek(n)
}
