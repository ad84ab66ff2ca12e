package stream

import "golang.org/x/sys/unix"

// PeerIsRoot reports whether the system's root has made a connection to a Unix socket.
func (c *Conn) PeerIsRoot() bool {
	c.release.Lock()
	defer c.release.Unlock()
	if c.released {
		return false
	}
	peer, err := unix.GetsockoptUcred(c.raw.(interface{ Fd() int }).Fd(), unix.SOL_SOCKET, unix.SO_PEERCRED)
	return err == nil && peer.Uid == 0
}
