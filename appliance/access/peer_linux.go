package access

import (
	"encoding/binary"
	"errors"
	"net/netip"

	"golang.org/x/sys/unix"
)

// askKernel looks up one established TCP socket by sock_diag(7). After an error, the socket may or may not exist.
func askKernel(local, remote netip.AddrPort) (uid int, found bool, err error) {
	const (
		sourceAt, targetAt, cookieAt, requestSize = 28, 44, 64, 72 // in a header and an inet_diag_req_v2
		stateAt, uidAt, inodeAt, replySize        = 17, 80, 84, 88 // in a header and an inet_diag_msg
		established                               = 1
	)
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return 0, false, err
	}
	defer unix.Close(fd)
	order, b := binary.NativeEndian, make([]byte, 1024)
	order.PutUint32(b, requestSize)
	order.PutUint16(b[4:], unix.SOCK_DIAG_BY_FAMILY)
	order.PutUint16(b[6:], unix.NLM_F_REQUEST)
	if b[16], b[17] = unix.AF_INET6, unix.IPPROTO_TCP; local.Addr().Unmap().Is4() {
		b[16] = unix.AF_INET
	}
	binary.BigEndian.PutUint16(b[24:], local.Port())
	binary.BigEndian.PutUint16(b[26:], remote.Port())
	copy(b[sourceAt:], local.Addr().Unmap().AsSlice())
	copy(b[targetAt:], remote.Addr().Unmap().AsSlice())
	order.PutUint64(b[cookieAt:], ^uint64(0)) // INET_DIAG_NOCOOKIE
	if _, err := unix.Write(fd, b[:requestSize]); err != nil {
		return 0, false, err
	}
	n, _, err := unix.Recvfrom(fd, b, unix.MSG_DONTWAIT) // the kernel has answered during the write
	if err != nil || n < replySize || order.Uint16(b[4:]) != unix.SOCK_DIAG_BY_FAMILY {
		return 0, false, errors.Join(errUnknownPeer, err) // ENOENT can also mean that the kernel lacks the module
	}
	return int(order.Uint32(b[uidAt:])), b[stateAt] == established && order.Uint32(b[inodeAt:]) != 0, nil
}
