package starter

import "syscall"

// creator returns the process that created a socket pair.
func creator(fd int) (pid int, ok bool) {
	peer, err := syscall.GetsockoptUcred(fd, syscall.SOL_SOCKET, syscall.SO_PEERCRED)
	if err != nil {
		return 0, false
	}
	return int(peer.Pid), peer.Pid > 0
}
