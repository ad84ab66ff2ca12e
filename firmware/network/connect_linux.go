package network

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/insomniacslk/dhcp/dhcpv4"
	"github.com/insomniacslk/dhcp/dhcpv4/nclient4"
	"github.com/vishvananda/netlink"

	"github.com/pandabeardb/panda/firmware/machine"
)

const (
	askEvery = 2 * time.Second
	renewMin = time.Minute
)

// Tests override these.
var (
	resolverFile = "/etc/resolv.conf"
	hostsFile    = "/etc/hosts"
	cardPatience = 30 * time.Second // allows for slow drivers, and for switches that run spanning tree first
)

// Connect brings up loopback and one network card, and maintains the card's address until the context ends. It passes
// each change to the notify callback, together with the time servers that DHCP supplies.
func Connect(ctx context.Context, s machine.Settings, notify func(text string, timeServers []string)) error {
	lo, err := netlink.LinkByName("lo")
	if err != nil {
		return err
	}
	// Without this file, ssh -L and MySQL's host checks would have to ask a name server for the address of localhost.
	if err := errors.Join(netlink.LinkSetUp(lo), os.WriteFile(hostsFile, []byte("127.0.0.1 localhost\n::1 localhost\n"), 0o644)); err != nil {
		return err
	}
	card, err := findCard(ctx, s.Card)
	if err != nil {
		return err
	}
	if err := resolve(s.DNS); err != nil {
		return err
	}
	err = setMTU(card, s.MTU)
	for _, a := range s.Addresses {
		err = errors.Join(err, setAddress(card, a, 0))
	}
	if len(s.Addresses) > 0 {
		err = errors.Join(err, setRoutes(card, s.Routes, s.Gateways))
		notify(fmt.Sprintf("%s has %v", card.Attrs().Name, s.Addresses), nil)
		if !s.DHCP {
			return err
		}
	}
	if err != nil {
		notify(err.Error(), nil)
	}
	return keepLease(ctx, card, s, notify)
}

// findCard waits for the card with the given name or hardware address. If none is given, it waits for the first card
// with a link, since switches may start long after the machine when power returns. A card without a link is chosen only
// if it is the only card. All candidates are brought up, because a card that is down shows no link.
func findCard(ctx context.Context, wanted string) (netlink.Link, error) {
	for began := time.Now(); ctx.Err() == nil; {
		links, err := netlink.LinkList()
		if err != nil {
			return nil, err
		}
		var linked, any netlink.Link
		var others []string
		cards := 0
		for _, l := range links {
			a := l.Attrs()
			if a.Flags&net.FlagLoopback != 0 || l.Type() != "device" && l.Type() != "veth" {
				continue
			}
			if wanted != "" && a.Name != wanted && !strings.EqualFold(a.HardwareAddr.String(), wanted) {
				others = append(others, a.Name+" "+a.HardwareAddr.String())
				continue
			}
			if a.Flags&net.FlagUp == 0 {
				err = errors.Join(err, netlink.LinkSetUp(l))
			}
			any = l
			cards++
			if linked == nil && a.RawFlags&rawRunning != 0 {
				linked = l
			}
		}
		if linked != nil {
			return linked, nil
		}
		if time.Since(began) > cardPatience {
			switch {
			case cards == 1:
				return any, nil
			case len(others) > 0:
				return nil, fmt.Errorf("no card matches %s; the cards are %s", wanted, strings.Join(others, ", "))
			case cards == 0:
				return nil, errors.Join(errors.New("the image has no driver for any network card in this machine"), err)
			}
		}
		pause(ctx, 20*time.Millisecond)
	}
	return nil, ctx.Err()
}

const rawRunning = 0x40 // IFF_RUNNING: the card has a link

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

func setAddress(card netlink.Link, a netip.Prefix, valid time.Duration) error {
	address := &netlink.Addr{IPNet: ipNet(a), ValidLft: int(valid.Seconds()), PreferedLft: int(valid.Seconds())}
	if a.Addr().Is6() {
		address.Flags = flagNoDAD
	}
	if err := netlink.AddrReplace(card, address); err != nil {
		return fmt.Errorf("address %s: %w", a, err)
	}
	return nil
}

const flagNoDAD = 0x02 // IFA_F_NODAD: the address is usable immediately

// setMTU sets the card's MTU. It does nothing if mtu is 0.
func setMTU(card netlink.Link, mtu int) error {
	if mtu == 0 {
		return nil
	}
	if err := netlink.LinkSetMTU(card, mtu); err != nil {
		return fmt.Errorf("MTU %d: %w", mtu, err)
	}
	return nil
}

// setRoutes adds routes, and a default route through each gateway.
func setRoutes(card netlink.Link, routes []machine.Route, gateways []netip.Addr) (err error) {
	for _, r := range routes {
		route := &netlink.Route{LinkIndex: card.Attrs().Index, Dst: ipNet(r.To), Scope: netlink.SCOPE_LINK}
		if r.Via.IsValid() && !r.Via.IsUnspecified() {
			route.Gw, route.Scope, route.Flags = r.Via.AsSlice(), netlink.SCOPE_UNIVERSE, int(netlink.FLAG_ONLINK)
		}
		if e := netlink.RouteReplace(route); e != nil {
			err = errors.Join(err, fmt.Errorf("route %s: %w", r.To, e))
		}
	}
	for _, router := range gateways {
		route := &netlink.Route{LinkIndex: card.Attrs().Index, Gw: router.AsSlice(), Flags: int(netlink.FLAG_ONLINK)}
		if e := netlink.RouteReplace(route); e != nil {
			err = errors.Join(err, fmt.Errorf("gateway %s: %w", router, e))
		}
	}
	return err
}

func ipNet(p netip.Prefix) *net.IPNet {
	return &net.IPNet{IP: p.Addr().AsSlice(), Mask: net.CIDRMask(p.Bits(), p.Addr().BitLen())}
}

func resolve(servers []netip.Addr) error {
	text := ""
	for _, s := range servers {
		text += "nameserver " + s.String() + "\n"
	}
	if text == "" {
		return nil
	}
	return os.WriteFile(resolverFile, []byte(text), 0o644)
}

// keepLease requests an address until it gets one, and then keeps renewing it. If renewal fails, the kernel removes the
// address when the lease expires.
func keepLease(ctx context.Context, card netlink.Link, s machine.Settings, notify func(string, []string)) error {
	client, err := nclient4.New(card.Attrs().Name, nclient4.WithTimeout(askEvery), nclient4.WithRetry(1))
	if err != nil {
		return err
	}
	defer client.Close()
	had, silent := "", false
	for ctx.Err() == nil {
		l, err := client.Request(ctx, requestOptions(s.Hostname)...)
		if err != nil {
			if !silent {
				notify(fmt.Sprintf("%s: no address by DHCP yet (%v)", card.Attrs().Name, err), nil)
			}
			silent = true
			pause(ctx, askEvery)
			continue
		}
		valid := l.ACK.IPAddressLeaseTime(time.Hour)
		text, err := takeLease(card, l.ACK, s, valid)
		if text != had && text != "" {
			notify(text, addresses(l.ACK.NTPServers()))
			had = text
		}
		if err != nil { // request a new lease soon, so that the machine is not left without an address
			notify(err.Error(), nil)
			valid = 0
		}
		silent = false
		pause(ctx, max(valid/2, renewMin))
	}
	return nil
}

// requestOptions asks for the options that a server sends only on request. It also sends this host's name.
func requestOptions(hostname string) []dhcpv4.Modifier {
	options := []dhcpv4.Modifier{dhcpv4.WithRequestedOptions(dhcpv4.OptionNTPServers, dhcpv4.OptionInterfaceMTU, dhcpv4.OptionClasslessStaticRoute)}
	if hostname != "" {
		options = append(options, dhcpv4.WithOption(dhcpv4.OptHostName(hostname)))
	}
	return options
}

// leaseMTUMin is the smallest MTU accepted from a lease. Some routers announce 576, but IPv6 needs at least 1280.
const leaseMTUMin = 1280

// leaseRoutes returns a lease's routes and default gateways. Classless routes replace the router option (RFC 3442).
func leaseRoutes(ack *dhcpv4.DHCPv4) (routes []machine.Route, gateways []netip.Addr) {
	classless := ack.ClasslessStaticRoute()
	for _, r := range classless {
		to, _ := netip.AddrFromSlice(r.Dest.IP.To4())
		via, _ := netip.AddrFromSlice(r.Router.To4())
		if bits, _ := r.Dest.Mask.Size(); bits == 0 && !via.IsUnspecified() {
			gateways = append(gateways, via)
		} else {
			routes = append(routes, machine.Route{To: netip.PrefixFrom(to, bits).Masked(), Via: via})
		}
	}
	if len(classless) == 0 && len(ack.Router()) > 0 {
		router, _ := netip.AddrFromSlice(ack.Router()[0].To4())
		gateways = append(gateways, router)
	}
	return routes, gateways
}

func takeLease(card netlink.Link, ack *dhcpv4.DHCPv4, s machine.Settings, valid time.Duration) (text string, err error) {
	ip, _ := netip.AddrFromSlice(ack.YourIPAddr.To4())
	bits, _ := ack.SubnetMask().Size()
	prefix := netip.PrefixFrom(ip, bits)
	if err := setAddress(card, prefix, valid); err != nil {
		return "", err
	}
	text = fmt.Sprintf("%s has %s by DHCP", card.Attrs().Name, prefix)
	if mtu, absent := dhcpv4.GetUint16(dhcpv4.OptionInterfaceMTU, ack.Options); absent == nil && s.MTU == 0 && mtu >= leaseMTUMin {
		err = setMTU(card, int(mtu))
	}
	routes, gateways := leaseRoutes(ack)
	if slices.ContainsFunc(s.Gateways, netip.Addr.Is4) {
		gateways = nil
	}
	err = errors.Join(err, setRoutes(card, append(routes, s.Routes...), append(gateways, s.Gateways...)))
	if len(s.DNS) == 0 {
		var servers []netip.Addr
		for _, ip := range ack.DNS() {
			a, _ := netip.AddrFromSlice(ip.To4())
			servers = append(servers, a)
		}
		err = errors.Join(err, resolve(servers))
	}
	return text, err
}

func addresses(ips []net.IP) (list []string) {
	for _, ip := range ips {
		list = append(list, ip.String())
	}
	return list
}
