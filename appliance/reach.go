package appliance

import (
	"net"
	"net/netip"

	"github.com/pandabeardb/panda/appliance/config"
)

// reach describes which clients have full access when there is no authentication. Higher values are wider.
type reach uint8

const (
	reachFiles        reach = iota // users who may open the Unix socket
	reachGivenLocal                // processes of this host, by systemd's sockets
	reachLocal                     // processes of this host
	reachCertificates              // other hosts, with a certificate
	reachGiven                     // all hosts, by systemd's sockets
	reachAll                       // all hosts
)

// bound records a listening address, its TLS mode, and whether systemd bound it.
func (n *Node) bound(addr net.Addr, s config.Security, foreign bool) {
	n.addrs = append(n.addrs, addr)
	n.reach = max(n.reach, n.reachOf(addr, s, foreign))
}

func (n *Node) reachOf(addr net.Addr, s config.Security, foreign bool) reach {
	at, err := netip.ParseAddrPort(addr.String())
	// Datagrams from other hosts are accepted only from UDPClients.
	local := at.Addr().Unmap().IsLoopback() || addr.Network() == "udp" && len(n.config.UDPClients) == 0
	switch {
	case err != nil: // the path of a Unix socket
		return reachFiles
	case local && foreign:
		return reachGivenLocal
	case local:
		return reachLocal
	case n.config.TLS.NeedsCertificate(s):
		return reachCertificates
	case foreign:
		return reachGiven
	}
	return reachAll
}

// logReach logs which clients can reach a node without authentication, and which setting controls that.
func (n *Node) logReach() {
	const (
		all   = "listening beyond loopback without authentication: everyone who reaches this port can read and write everything; "
		local = "listening on loopback only, "
	)
	switch {
	case n.config.AsRedis && n.reach == reachAll:
		n.log.Warn("other hosts need no password, since protected-mode is off: set requirepass or bind to restrict access")
		return
	case n.config.AsRedis:
		return
	}
	switch n.reach {
	case reachAll:
		n.log.Warn(all + "-l 127.0.0.1 restricts it")
	case reachGiven:
		n.log.Warn(all + "to restrict it, set ListenStream= and ListenDatagram= in the socket unit instead of -l")
	case reachLocal:
		n.log.Info(local + "since there is no authentication; -l (--listen) opens it to other hosts")
	case reachGivenLocal:
		n.log.Info(local + "as the socket unit says; to admit other hosts, set the unit's ListenStream= and ListenDatagram= instead of -l")
	}
}
