package netio

import (
	"errors"
	"fmt"
	"net"
	"os"

	"github.com/panjf2000/gnet/v2/pkg/socket"
	"golang.org/x/sys/unix"
)

// Errors of Adopt.
var (
	errNotListening = errors.New("netio: the descriptor is not a listening stream socket")
	errFamily       = errors.New("netio: the socket is neither a TCP nor a Unix socket")
)

// Adopt is like Listen, but takes a listening socket that the process inherited. It must be called before Start, and
// takes ownership of fd if it succeeds. l.Address and l.Backlog are ignored, because the socket is already bound. The
// path of a Unix socket is removed at shutdown unless l.Foreign is set.
func (s *Server) Adopt(fd int, l Listener) (net.Addr, error) {
	if s.started.Load() {
		return nil, errStarted
	}
	ln, err := adopt(fd)
	if err != nil {
		return nil, fmt.Errorf("adopt descriptor %d: %w", fd, err)
	}
	ln.foreign, ln.adopted = l.Foreign, true
	s.serve(ln, l)
	return ln.addr(), nil
}

// adopt wraps fd in a listener, with the socket options that listenTCP and listenUnix would set.
func adopt(fd int) (*listener, error) {
	kind, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_TYPE)
	if err != nil {
		return nil, os.NewSyscallError("getsockopt", err)
	}
	if listening, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_ACCEPTCONN); kind != unix.SOCK_STREAM || err != nil || listening == 0 {
		return nil, errNotListening
	}
	name, err := unix.Getsockname(fd)
	if err != nil {
		return nil, os.NewSyscallError("getsockname", err)
	}
	ln := &listener{fd: fd}
	switch a := socket.SockaddrToTCPOrUnixAddr(name).(type) {
	case *net.UnixAddr:
		ln.network, ln.local = "unix", a.Name
	case *net.TCPAddr:
		ln.network, ln.local = "tcp", a.String()
		ln.wildcard = a.IP == nil || a.IP.IsUnspecified()
		for _, option := range [...][2]int{{unix.IPPROTO_TCP, unix.TCP_NODELAY}, {unix.SOL_SOCKET, unix.SO_KEEPALIVE}} {
			if err := unix.SetsockoptInt(fd, option[0], option[1], 1); err != nil {
				return nil, os.NewSyscallError("setsockopt", err)
			}
		}
	default:
		return nil, errFamily
	}
	unix.CloseOnExec(fd)
	return ln, os.NewSyscallError("fcntl", unix.SetNonblock(fd, true))
}
