package appliance

import (
	"net"
	"os"

	"golang.org/x/sys/unix"
)

// peersKnown is true because Linux has abstract Unix sockets and reports the credentials of their peers.
const peersKnown = true

// peerOf returns the user and process ids of the peer.
func peerOf(conn *net.UnixConn) (uid, pid int, err error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return 0, 0, err
	}
	var peer *unix.Ucred
	var failed error
	err = raw.Control(func(fd uintptr) { peer, failed = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED) })
	if err == nil {
		err = os.NewSyscallError("getsockopt", failed)
	}
	if err != nil {
		return 0, 0, err
	}
	return int(peer.Uid), int(peer.Pid), nil
}
