package appliance

import (
	"errors"

	"golang.org/x/sys/unix"
)

// keepAliveSecondsMax is the largest value that the kernel accepts.
const keepAliveSecondsMax = 32767

// setKeepAlive enables TCP keepalive. After the peer has been silent for the given number of seconds, the socket sends
// three probes within another such period. 0 turns keepalive off.
func setKeepAlive(fd, seconds int) error {
	if seconds == 0 {
		return unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_KEEPALIVE, 0)
	}
	seconds = min(seconds, keepAliveSecondsMax)
	return errors.Join(
		unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_KEEPALIVE, 1),
		unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_KEEPIDLE, seconds),
		unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_KEEPINTVL, max(seconds/3, 1)),
		unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_KEEPCNT, 3),
	)
}
