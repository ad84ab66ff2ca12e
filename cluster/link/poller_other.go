//go:build !linux

package link

import "net"

// Poller is implemented only on Linux. On other systems, each client uses goroutines.
type Poller struct{}

type polledConn struct{}

// NewPoller returns nil.
func NewPoller() (*Poller, error) { return nil, nil }

// FD is never called.
func (*Poller) FD() int { return -1 }

// Close does nothing.
func (*Poller) Close() {}

// Ready does nothing.
func (*Poller) Ready() {}

func (*Poller) adopt(*Client, net.Conn) *polledConn { return nil }

func (c *Client) writeNow() {}

func (c *Client) servePolled(<-chan struct{}, *polledConn) {}
