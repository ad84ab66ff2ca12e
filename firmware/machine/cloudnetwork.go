package machine

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// A cloudNetwork is NoCloud's network-config. Version 2 names cards as netplan does; version 1 is a list of parts. Each
// field named Other collects the unknown keys, so that they can be reported.
type cloudNetwork struct {
	Network   *cloudNetwork // the whole file may be nested under this key
	Version   int
	Ethernets map[string]cloudCard
	Config    []cloudPart
	Other     map[string]any `yaml:",inline"`
}

// A cloudCard is a network interface in version 2.
type cloudCard struct {
	Match struct {
		MAC string `yaml:"macaddress"`
	}
	DHCP4       bool
	MTU         string
	Addresses   []string
	Gateway4    string
	Gateway6    string
	Nameservers struct{ Addresses []string }
	Routes      []cloudRoute
	Other       map[string]any `yaml:",inline"`
}

// A cloudPart is an entry of version 1: a card, a name server or a route.
type cloudPart struct {
	Type, Name string
	Address    any    // address of a name server
	MAC        string `yaml:"mac_address"`
	MTU        string
	Subnets    []struct {
		Type, Address, Netmask, Gateway string
		DNS                             any `yaml:"dns_nameservers"`
		Routes                          []cloudRoute
	}
	Route cloudRoute `yaml:",inline"`
}

// A cloudRoute has the route fields of both versions.
type cloudRoute struct {
	To, Via                                        string
	Destination, Network, Netmask, Prefix, Gateway string
}

// harmlessKeys lists the configuration keys that have no effect on a machine that has one card and accepts router
// advertisements.
var harmlessKeys = []string{"renderer", "set-name", "optional", "wakeonlan", "accept-ra", "dhcp-identifier"}

// A networkReader applies a network-config to settings, and collects the errors.
type networkReader struct {
	settings *Settings
	err      error
}

func (s *Settings) cloudNetwork(text string) error {
	var n cloudNetwork
	r := networkReader{s, yaml.Unmarshal([]byte(text), &n)}
	if !isPartial(r.err) {
		return r.err
	}
	if n.Network != nil {
		n = *n.Network
	}
	r.reportKeys(n.Other)
	if len(n.Ethernets) > 1 {
		return errors.Join(r.err, errors.New("several interfaces are listed, so none is configured; name one card and its addresses in machine.conf"))
	}
	for name, card := range n.Ethernets {
		r.readCard(name, card)
	}
	r.readParts(n.Config)
	return r.err
}

func (r *networkReader) set(name string, values ...string) {
	for _, v := range values {
		if v != "" {
			r.err = errors.Join(r.err, r.settings.apply(name, v))
		}
	}
}

// reportKeys reports the keys that have no effect here, unless they are set to false.
func (r *networkReader) reportKeys(other map[string]any) {
	for _, key := range slices.Sorted(maps.Keys(other)) {
		if !slices.Contains(harmlessKeys, key) && other[key] != false {
			r.err = errors.Join(r.err, fmt.Errorf("%s is ignored", key))
		}
	}
}

func (r *networkReader) readCard(name string, card cloudCard) {
	r.set("card", cardName(card.Match.MAC, name))
	r.set("mtu", card.MTU)
	r.set("ip", card.Addresses...)
	r.settings.DHCP = r.settings.DHCP || card.DHCP4
	r.set("gateway", card.Gateway4, card.Gateway6)
	r.readRoutes(card.Routes...)
	r.set("dns", card.Nameservers.Addresses...)
	r.reportKeys(card.Other)
}

func (r *networkReader) readParts(parts []cloudPart) {
	hasCard := false
	for _, part := range parts {
		switch {
		case part.Type == "nameserver":
			r.set("dns", texts(part.Address)...)
		case part.Type == "route":
			r.readRoutes(part.Route)
		case part.Type == "physical" && !hasCard:
			hasCard = true
			r.set("card", cardName(part.MAC, part.Name))
			r.set("mtu", part.MTU)
			for _, subnet := range part.Subnets {
				switch subnet.Type {
				case "dhcp", "dhcp4":
					r.settings.DHCP = true
				case "dhcp6", "ipv6_dhcpv6-stateful":
					r.err = errors.Join(r.err, fmt.Errorf("subnet %s is ignored", subnet.Type))
				}
				r.set("ip", withLength(subnet.Address, subnet.Netmask))
				r.set("gateway", subnet.Gateway)
				r.readRoutes(subnet.Routes...)
				r.set("dns", texts(subnet.DNS)...)
			}
		default:
			r.err = errors.Join(r.err, fmt.Errorf("%s %s is ignored", part.Type, part.Name))
		}
	}
}

func (r *networkReader) readRoutes(routes ...cloudRoute) {
	for _, route := range routes {
		to := withLength(cmp.Or(route.To, route.Destination, route.Network), cmp.Or(route.Prefix, route.Netmask))
		via := cmp.Or(route.Via, route.Gateway)
		if host, err := netip.ParseAddr(to); err == nil {
			to = netip.PrefixFrom(host, host.BitLen()).String()
		}
		switch {
		case via == "" || via == "0.0.0.0" || via == "::":
			r.set("route", to)
		case to == "default" || to == "0.0.0.0/0" || to == "::/0":
			r.set("gateway", via)
		default:
			r.set("route", to+" via "+via)
		}
	}
}

// cardName returns the hardware address if there is one. Otherwise it returns the name, provided that the name is a
// kernel name such as eth0. Names that udev assigns, such as enp1s0, do not exist here. For such a name, cardName
// returns "", which selects the first card with a link.
func cardName(address, name string) string {
	if address == "" && strings.HasPrefix(name, "eth") {
		return name
	}
	return address
}

// withLength adds a prefix length to an address. The mask is a length, or a netmask such as 255.255.255.0.
func withLength(address, mask string) string {
	if address == "" || mask == "" || strings.Contains(address, "/") {
		return address
	}
	m, err := netip.ParseAddr(mask)
	if err != nil {
		return address + "/" + mask
	}
	bits := 0
	for _, b := range m.AsSlice() {
		for ; b&0x80 != 0; b <<= 1 {
			bits++
		}
	}
	return fmt.Sprintf("%s/%d", address, bits)
}
