package stream

import "golang.org/x/sys/unix"

// PeerUser returns the user ID of a Unix socket's client, or -1.
func (c *Conn) PeerUser() int {
	c.release.Lock()
	defer c.release.Unlock()
	if c.released {
		return -1
	}
	peer, err := unix.GetsockoptUcred(c.raw.(interface{ Fd() int }).Fd(), unix.SOL_SOCKET, unix.SO_PEERCRED)
	if err != nil {
		return -1
	}
	return int(peer.Uid)
}
