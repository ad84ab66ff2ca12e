package appliance

import (
	"net"
	"strconv"
)

// A scope says from where clients can reach an announced address. Higher values are better.
type scope uint8

const (
	scopeNone        scope = iota // a Unix socket or a UDP port
	scopeHost                     // loopback
	scopeLink                     // link-local, which clients may be unable to route
	scopeOtherFamily              // a wildcard of IPv4 in a cluster on IPv6, or the reverse
	scopeNetwork
)

// announcedAddress returns the address that a cluster gives to clients: the first TCP address of the widest scope, or
// "". `clusterHost` is the host of cluster.listen, which replaces a wildcard.
func announcedAddress(addrs []net.Addr, clusterHost string) (address string) {
	widest := scopeNone
	for _, a := range addrs {
		tcp, ok := a.(*net.TCPAddr)
		if !ok {
			continue
		}
		if s := scopeOf(tcp.IP, clusterHost); s > widest {
			widest, address = s, tcp.String()
			if tcp.IP.IsUnspecified() {
				address = net.JoinHostPort(clusterHost, strconv.Itoa(tcp.Port))
			}
		}
	}
	return address
}

func scopeOf(bound net.IP, clusterHost string) scope {
	ip := bound
	if bound.IsUnspecified() {
		ip = net.ParseIP(clusterHost)
	}
	switch {
	case ip.IsLoopback(), bound.IsUnspecified() && clusterHost == "localhost":
		return scopeHost
	case ip.IsLinkLocalUnicast():
		return scopeLink
	case ip != nil && (ip.To4() == nil) != (bound.To4() == nil):
		return scopeOtherFamily
	}
	return scopeNetwork
}
