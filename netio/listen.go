package netio

import (
	"crypto/tls"
	"fmt"
	"net"
	"os"

	"github.com/panjf2000/gnet/v2/pkg/socket"
	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/wire"
)

const (
	backlogDefault = 1024 // memcached's default
	unixPathMax    = 103  // the longest path that fits sockaddr_un on every system
)

// Listener describes an address on which to accept connections.
type Listener struct {
	Network string // "tcp", "tcp4", "tcp6", "unix"
	Address string
	Mode    os.FileMode // permissions of a Unix socket; 0 means 0700
	Backlog int         // 0 means 1024
	TLS     *tls.Config // nil: plain text
	Foreign bool        // for Adopt: another process owns the socket and its path
	Clients *Clients    // supplies the limits; nil: a shared group without limits
	// Open starts a session, on the goroutine of the loop that will serve it.
	Open func(loop int, peer wire.Peer) wire.Session
}

type listener struct {
	fd       int
	network  string // "tcp", "unix"
	local    string
	wildcard bool // the local address is a wildcard, so each connection's local address must be looked up
	foreign  bool // owned by another process, so it is neither shut down nor removed
	adopted  bool // inherited, not bound by this process
	tls      *tls.Config
	clients  *Clients
	open     func(loop int, peer wire.Peer) wire.Session
}

// Listen binds an address, and must be called before Start. It returns the bound address, including the port if the
// system chose it.
func (s *Server) Listen(l Listener) (net.Addr, error) {
	if s.started.Load() {
		return nil, errStarted
	}
	if l.Backlog <= 0 {
		l.Backlog = backlogDefault
	}
	var ln *listener
	var err error
	switch l.Network {
	case "tcp", "tcp4", "tcp6":
		ln, err = listenTCP(l)
	case "unix":
		ln, err = listenUnix(l)
	default:
		err = errNetwork
	}
	if err != nil {
		return nil, fmt.Errorf("listen %s %s: %w", l.Network, l.Address, err)
	}
	s.serve(ln, l)
	return ln.addr(), nil
}

// serve adds a listener for Start to activate.
func (s *Server) serve(ln *listener, l Listener) {
	ln.open, ln.tls, ln.clients = l.Open, l.TLS, s.clientsOf(l.Clients)
	if ln.tls != nil {
		s.openTLS()
	}
	s.listeners = append(s.listeners, ln)
}

func (ln *listener) addr() net.Addr {
	if ln.network == "unix" {
		return &net.UnixAddr{Name: ln.local, Net: "unix"}
	}
	sa, err := unix.Getsockname(ln.fd)
	if err != nil {
		return nil
	}
	return socket.SockaddrToTCPOrUnixAddr(sa)
}

// listenTCP sets the options on the listener, so that accepted sockets inherit them without further system calls. It
// does not set SO_REUSEPORT, because starting two servers on one port should fail.
func listenTCP(l Listener) (*listener, error) {
	options := []socket.Option[int]{
		{SetSockOpt: socket.SetReuseAddr, Opt: 1},
		{SetSockOpt: socket.SetNoDelay, Opt: 1},
		{SetSockOpt: func(fd, on int) error {
			return os.NewSyscallError("setsockopt", unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_KEEPALIVE, on))
		}, Opt: 1},
	}
	fd, addr, err := socket.TCPSocket(l.Network, l.Address, true, options, nil)
	if err != nil {
		return nil, err
	}
	ln := &listener{fd: fd, network: "tcp"}
	if a, ok := addr.(*net.TCPAddr); ok {
		ln.wildcard = a.IP == nil || a.IP.IsUnspecified()
	}
	if err := unix.Listen(fd, l.Backlog); err != nil {
		_ = unix.Close(fd)
		return nil, os.NewSyscallError("listen", err)
	}
	if a := ln.addr(); a != nil {
		ln.local = a.String()
	}
	return ln, nil
}

// listenUnix first removes any socket file left by an earlier process, as memcached does. It sets the file mode before
// it calls listen(2), so no client can connect before the mode is set.
func listenUnix(l Listener) (*listener, error) {
	if len(l.Address) > unixPathMax {
		return nil, errUnixPath
	}
	if l.Mode == 0 {
		l.Mode = 0o700
	}
	if info, err := os.Lstat(l.Address); err == nil && info.Mode()&os.ModeSocket != 0 {
		_ = os.Remove(l.Address)
	}
	fd, err := unixSocket()
	if err != nil {
		return nil, err
	}
	if err := unix.Bind(fd, &unix.SockaddrUnix{Name: l.Address}); err != nil {
		_ = unix.Close(fd)
		return nil, os.NewSyscallError("bind", err)
	}
	err = os.Chmod(l.Address, l.Mode&0o777)
	if err == nil {
		err = os.NewSyscallError("listen", unix.Listen(fd, l.Backlog))
	}
	if err != nil {
		_ = unix.Close(fd)
		_ = os.Remove(l.Address)
		return nil, err
	}
	return &listener{fd: fd, network: "unix", local: l.Address}, nil
}
