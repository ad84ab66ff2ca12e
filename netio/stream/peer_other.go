//go:build !linux

package stream

// PeerIsRoot reports false, since only Linux is asked who has made a connection.
func (c *Conn) PeerIsRoot() bool { return false }
