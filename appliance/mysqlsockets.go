package appliance

import (
	"net"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/appliance/mysqld"
)

// claimFile returns the inherited socket that net.Listen would bind for an address, if there is one.
func (in inheritance) claimFile(network, address string) (*os.File, bool) {
	var g *givenSocket
	if network == "unix" {
		g = in.claim(network, address)
	} else if len(in) > 0 {
		g = in.claimTCP(address)
	}
	if g == nil {
		return nil, false
	}
	return os.NewFile(uintptr(g.fd), address), true
}

func (in inheritance) claimTCP(address string) *givenSocket {
	at, err := net.ResolveTCPAddr("tcp", mysqld.WithoutLocalhost(address))
	if err != nil {
		return nil
	}
	port := strconv.Itoa(at.Port)
	switch {
	case at.IP == nil || at.IP.IsUnspecified(): // Go binds both families with one socket where it can
		if g := in.claim("tcp6", "[::]:"+port); g != nil {
			return g
		}
		return in.claim("tcp4", "0.0.0.0:"+port)
	case at.IP.To4() != nil:
		return in.claim("tcp4", net.JoinHostPort(at.IP.String(), port))
	}
	return in.claim("tcp6", net.JoinHostPort(at.IP.String(), port))
}

// closeLeakedConnections closes the MySQL client connections that this process inherited by accident from a predecessor
// of version 0.3.0. Their clients would otherwise wait forever. The sockets that were passed on purpose are
// close-on-exec by now.
func closeLeakedConnections() {
	entries, _ := os.ReadDir("/dev/fd")
	for _, e := range entries {
		fd, err := strconv.Atoi(e.Name())
		if err != nil || fd <= 2 {
			continue
		}
		if flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0); err != nil || flags&unix.FD_CLOEXEC != 0 {
			continue
		}
		if _, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_TYPE); err == nil {
			unix.Close(fd)
		}
	}
}

// keepPollersFromChildren sets close-on-exec on the epoll and eventfd descriptors that netpoll opens without that flag.
// Otherwise each upgrade would leak a pair of them into the next process.
func keepPollersFromChildren() {
	entries, _ := os.ReadDir("/dev/fd")
	for _, e := range entries {
		target, _ := os.Readlink("/dev/fd/" + e.Name())
		if fd, err := strconv.Atoi(e.Name()); err == nil && strings.HasPrefix(target, "anon_inode:") {
			unix.CloseOnExec(fd)
		}
	}
}
