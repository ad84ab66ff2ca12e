package stream

import (
	"github.com/cloudwego/netpoll"
)

// netpoll buffers all input, whether or not the session consumes it. A long upload that arrives faster than it is
// processed would exhaust memory, so its socket is temporarily detached from the poller, and TCP flow control slows the
// client down.

const (
	throttleHigh = 4 << 20 // reading pauses at this much buffered input
	throttleLow  = 1 << 20 // reading resumes below this
)

// Throttle limits the amount of buffered input. A session calls it between the parts of an upload.
func (c *Conn) Throttle() {
	if c.held || c.raw.Reader().Len() < throttleHigh {
		return
	}
	if operator, _ := c.operator(); operator != nil {
		c.held = operator.Control(netpoll.PollDetach) == nil
	}
}

// resume reattaches the socket once little buffered input is left.
func (c *Conn) resume(wanted int) {
	if c.raw.Reader().Len() >= max(wanted, throttleLow) {
		return
	}
	c.held = false
	c.attach()
}
