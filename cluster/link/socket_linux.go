package link

import "golang.org/x/sys/unix"

// SocketState returns the number of written bytes that a socket's peer has not acknowledged, and whether the connection
// has been reset. A descriptor that is no socket has neither.
func SocketState(fd int) (unacked int, broken bool) {
	unacked, err := unix.IoctlGetInt(fd, unix.SIOCOUTQ)
	if err != nil {
		return 0, false
	}
	poll := []unix.PollFd{{Fd: int32(fd)}}
	_, err = unix.Poll(poll, 0)
	return unacked, err == nil && poll[0].Revents&unix.POLLERR != 0
}
