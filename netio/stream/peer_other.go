//go:build !linux

package stream

// PeerUser returns -1, since only Linux is asked who has made a connection.
func (c *Conn) PeerUser() int { return -1 }
