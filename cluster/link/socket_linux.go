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

// BytesWritten returns a number that grows with each write to a TCP socket; false: the descriptor is none.
func BytesWritten(fd int) (n uint64, ok bool) {
	for range 3 { // an acknowledgement between the calls would be counted twice, or not at all
		before, err := unix.IoctlGetInt(fd, unix.SIOCOUTQ)
		info, failed := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
		if err != nil || failed != nil {
			break
		}
		if after, _ := unix.IoctlGetInt(fd, unix.SIOCOUTQ); after == before {
			return info.Bytes_acked + uint64(after), true
		}
	}
	return 0, false
}

// BytesAcked returns a number that grows with each byte that a TCP socket's peer acknowledges; false: the descriptor is none.
func BytesAcked(fd int) (n uint64, ok bool) {
	info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil {
		return 0, false
	}
	return info.Bytes_acked, true
}
