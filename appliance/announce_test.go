package appliance

import (
	"net"
	"net/netip"
	"strings"
	"testing"
)

func TestAnnouncedAddressIsReachable(t *testing.T) {
	check := func(listeners, clusterHost, want string) {
		t.Helper()
		addrs := []net.Addr{&net.UnixAddr{Name: "/run/socket"}, &net.UDPAddr{IP: net.IPv4(10, 0, 0, 9), Port: 9}}
		for _, l := range strings.Fields(listeners) {
			addrs = append(addrs, net.TCPAddrFromAddrPort(netip.MustParseAddrPort(l)))
		}
		if got := announcedAddress(addrs, clusterHost); got != want {
			t.Errorf("%s in a cluster on %s: got %q, want %q", listeners, clusterHost, got, want)
		}
	}
	check("", "10.0.0.1", "")
	check("127.0.0.1:1 [::1]:1", "10.0.0.1", "127.0.0.1:1")
	check("127.0.0.1:1 [::1]:1 10.0.0.1:1", "10.0.0.1", "10.0.0.1:1")
	check("127.0.0.1:1 192.168.0.1:1 10.0.0.1:1", "10.0.0.1", "192.168.0.1:1")
	check("127.0.0.1:1 10.0.0.1:1 127.0.0.1:2 10.0.0.1:2", "db1", "10.0.0.1:1")
	check("[::1]:1 [fe80::1]:1 [fd00::1]:1", "db1", "[fd00::1]:1")
	check("127.0.0.1:1 0.0.0.0:2", "10.0.0.1", "10.0.0.1:2")
	check("127.0.0.1:1 0.0.0.0:2 [::]:2", "db1", "db1:2")
	check("0.0.0.0:1 [::]:2", "fd00::1", "[fd00::1]:2")
	check("127.0.0.1:1 [::]:2", "10.0.0.1", "10.0.0.1:2")
	check("0.0.0.0:1 10.0.0.1:2", "localhost", "10.0.0.1:2")
	check("0.0.0.0:1", "127.0.0.1", "127.0.0.1:1")
}
