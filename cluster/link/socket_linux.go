package link

import "golang.org/x/sys/unix"

// SocketState returns the number of written bytes that a socket's peer has not acknowledged, and whether the connection
// has been reset. It returns 0 and false if fd is not a socket.
func SocketState(fd int) (unacked int, broken bool) {
	unacked, err := unix.IoctlGetInt(fd, unix.SIOCOUTQ)
	if err != nil {
		return 0, false
	}
	poll := []unix.PollFd{{Fd: int32(fd)}}
	_, err = unix.Poll(poll, 0)
	return unacked, err == nil && poll[0].Revents&unix.POLLERR != 0
}

// ReadDisconnect reports whether a socket's peer has closed at least its sending side, and whether it has reset the
// connection. Unlike ReadPeerState, it works for Unix sockets too, and leaves the pending error in place.
func ReadDisconnect(fd int) (closed, reset bool) {
	poll := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}}
	_, _ = unix.Poll(poll, 0) // a failure reports no events
	return poll[0].Revents&(unix.POLLRDHUP|unix.POLLHUP) != 0, poll[0].Revents&unix.POLLERR != 0
}

// BytesWritten returns a number that grows with each write to a TCP socket. ok is false if fd is not a TCP socket, or
// if no consistent reading was possible.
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

// ReadPeerState returns what a TCP socket knows about its peer. ok is false if fd is not a TCP socket. The call clears
// the socket's pending error (SO_ERROR), so later reads on a reset connection return EOF instead of that error.
func ReadPeerState(fd int) (s PeerState, ok bool) {
	const latelyMS = 500
	info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil {
		return s, false
	}
	s.AckedBytes, s.HasFinished = info.Bytes_acked, info.State == unix.BPF_TCP_CLOSE_WAIT
	s.IsSilent = (info.Retransmits > 0 || info.Probes > 0) && info.Last_ack_recv > latelyMS
	if s.HasEnded = info.State == unix.BPF_TCP_CLOSE; s.HasEnded {
		code, _ := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_ERROR)
		s.IsBroken, s.HasFinished = code != 0, unix.Errno(code) == unix.EPIPE
	}
	return s, true
}

// BytesUnsent returns how many written bytes have never left a TCP socket.
func BytesUnsent(fd int) uint64 {
	n, _ := unix.IoctlGetInt(fd, unix.SIOCOUTQNSD)
	return uint64(max(n, 0))
}

// Abort shuts a connection down, so that its event loop closes it. It sets SO_LINGER to 0, so the close discards unsent
// bytes.
func Abort(fd int) {
	_ = unix.SetsockoptLinger(fd, unix.SOL_SOCKET, unix.SO_LINGER, &unix.Linger{Onoff: 1}) // both calls fail if the connection has already ended
	_ = unix.Shutdown(fd, unix.SHUT_RDWR)
}
