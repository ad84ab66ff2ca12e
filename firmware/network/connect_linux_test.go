package network

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/insomniacslk/dhcp/dhcpv4"
	"github.com/insomniacslk/dhcp/dhcpv4/server4"
	"github.com/vishvananda/netlink"

	"github.com/pandabeardb/panda/firmware/machine"
)

const inside = "PANDA_TEST_NETWORK" // set in the process that has its own network namespace

// TestConnect creates a veth pair in its own network namespace, with a DHCP server at one end and the machine at the
// other.
func TestConnect(t *testing.T) {
	if os.Getenv(inside) == "" {
		c := exec.Command(os.Args[0], "-test.run=^TestConnect$", "-test.v")
		c.Env = append(os.Environ(), inside+"=1")
		c.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
		out, err := c.CombinedOutput()
		if os.IsPermission(err) {
			t.Skip("skipped: a network namespace needs root: ", err)
		}
		if errors.Is(err, syscall.EINVAL) {
			t.Skip("clone cannot create a network namespace, as in QEMU's user mode")
		}
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	resolverFile, hostsFile = filepath.Join(t.TempDir(), "resolv.conf"), filepath.Join(t.TempDir(), "hosts")
	far := &netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: "far"}, PeerName: "near"}
	if err := netlink.LinkAdd(far); err != nil {
		t.Fatal(err)
	}
	if err := netlink.LinkSetUp(far); err != nil {
		t.Fatal(err)
	}
	if err := setAddress(far, netip.MustParsePrefix("10.9.0.1/24"), 0); err != nil {
		t.Fatal(err)
	}
	patience := cardPatience
	cardPatience = 0
	_, err := findCard(t.Context(), "enp3s0")
	cardPatience = patience
	if err == nil || !strings.Contains(err.Error(), "no card matches enp3s0; the cards are") || !strings.Contains(err.Error(), "near ") {
		t.Errorf("a card with a udev name: %v", err)
	}
	server, err := server4.NewServer("far", &net.UDPAddr{Port: 67}, giveAddress(t))
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = server.Serve() }() // until it is closed
	defer server.Close()

	reported, timeServers := connect(t, machine.Settings{Card: "near"})
	if reported != "near has 10.9.0.7/24 by DHCP" || !slices.Equal(timeServers, []string{"10.9.0.1"}) {
		t.Errorf("%s, time from %v", reported, timeServers)
	}
	state := func() string {
		dns, _ := os.ReadFile(resolverFile)
		hosts, _ := os.ReadFile(hostsFile)
		out, err := exec.Command("ip", "address", "show", "dev", "near").CombinedOutput()
		routes, e := exec.Command("ip", "route").CombinedOutput()
		if err != nil || e != nil {
			t.Skip("skipped: ip does not run: ", err, e)
		}
		return string(hosts) + string(dns) + string(out) + string(routes)
	}
	fixed := machine.Settings{Card: "near", Addresses: []netip.Prefix{netip.MustParsePrefix("10.9.0.8/24"), netip.MustParsePrefix("fd00::8/64")}, Gateways: []netip.Addr{netip.MustParseAddr("10.9.0.2")}}
	fixed.MTU, fixed.Routes = 1300, []machine.Route{{To: netip.MustParsePrefix("10.7.0.0/16")}}
	with := state()
	connect(t, fixed)
	with += state()
	for _, want := range []string{"127.0.0.1 localhost\n", "nameserver 10.9.0.3\n", "inet 10.9.0.7/24", "default via 10.9.0.9 dev near", "inet 10.9.0.8/24", "inet6 fd00::8/64", "default via 10.9.0.2 dev near",
		"mtu 1400", "10.8.0.0/16 via 10.9.0.4", "mtu 1300", "10.7.0.0/16 dev near scope link"} {
		if !strings.Contains(with, want) {
			t.Errorf("there is no %q in\n%s", want, with)
		}
	}
}

// connect returns the first message that Connect reports.
func connect(t *testing.T, s machine.Settings) (text string, timeServers []string) {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	err := Connect(ctx, s, func(line string, servers []string) {
		text, timeServers = line, servers
		cancel()
	})
	if err != nil {
		t.Fatal(err)
	}
	return text, timeServers
}

// giveAddress answers as a DHCP server with one address, and sends most options only on request.
func giveAddress(t *testing.T) server4.Handler {
	return func(c net.PacketConn, _ net.Addr, m *dhcpv4.DHCPv4) {
		kind := dhcpv4.MessageTypeOffer
		if m.MessageType() == dhcpv4.MessageTypeRequest {
			kind = dhcpv4.MessageTypeAck
		}
		one := net.IPv4(10, 9, 0, 1)
		answer, err := dhcpv4.NewReplyFromRequest(m, dhcpv4.WithMessageType(kind), dhcpv4.WithYourIP(net.IPv4(10, 9, 0, 7)), dhcpv4.WithServerIP(one),
			dhcpv4.WithOption(dhcpv4.OptServerIdentifier(one)), dhcpv4.WithNetmask(net.CIDRMask(24, 32)), dhcpv4.WithRouter(net.IPv4(10, 9, 0, 10)),
			dhcpv4.WithDNS(net.IPv4(10, 9, 0, 3)), dhcpv4.WithLeaseTime(600))
		if err == nil {
			for _, option := range []dhcpv4.Option{
				dhcpv4.OptNTPServers(one),
				dhcpv4.OptGeneric(dhcpv4.OptionInterfaceMTU, []byte{1400 >> 8, 1400 & 0xff}),
				dhcpv4.OptClasslessStaticRoute(
					&dhcpv4.Route{Dest: ipNet(netip.MustParsePrefix("10.8.0.0/16")), Router: net.IPv4(10, 9, 0, 4)},
					&dhcpv4.Route{Dest: ipNet(netip.MustParsePrefix("0.0.0.0/0")), Router: net.IPv4(10, 9, 0, 9)}),
			} {
				if slices.ContainsFunc(m.ParameterRequestList(), func(c dhcpv4.OptionCode) bool { return c.Code() == option.Code.Code() }) {
					answer.UpdateOption(option)
				}
			}
			_, err = c.WriteTo(answer.ToBytes(), &net.UDPAddr{IP: net.IPv4bcast, Port: 68})
		}
		if err != nil {
			t.Error(err)
		}
	}
}
