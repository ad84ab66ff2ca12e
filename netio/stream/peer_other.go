//go:build !linux

package stream

// PeerUser returns -1. Peer credentials are supported only on Linux.
func (c *Conn) PeerUser() int { return -1 }
