package machine

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/internal/textfile"
)

// Settings is a machine's configuration. An empty field is not set.
type Settings struct {
	Hostname  string
	Card      string         // name or hardware address of the network card; "" for the first with a link
	Addresses []netip.Prefix // if empty, DHCP and router advertisements are used
	DHCP      bool           // use DHCP even if Addresses is not empty
	Gateways  []netip.Addr
	Routes    []Route
	MTU       int // 0 for the value from DHCP, or the card's default
	DNS       []netip.Addr
	NTP       []string // time servers, each host or host:port
	Syslog    string   // the log server: host:port for UDP, or tcp://host:port
	Disk      string   // the data disk: a name such as sda, "" for the boot disk, or "none"
	Keys      []string // the administrators' keys, as lines of authorized_keys
	Set       []string // settings of `panda serve`, NAME=VALUE
	Config    string   // content of a panda.toml
}

// A Route leads to a network through a router, or directly over the card if Via is not valid.
type Route struct {
	To  netip.Prefix
	Via netip.Addr
}

// The smallest MTU that IPv4 allows, and the largest that a DHCP option can hold.
const mtuMin, mtuMax = 68, 65535

// names maps each setting's name to its setter. On the kernel's command line the names have the prefix "panda.".
var names = map[string]func(s *Settings, value string) error{
	"hostname": func(s *Settings, v string) error { s.Hostname = v; return nil },
	"card":     func(s *Settings, v string) error { s.Card = v; return nil },
	"ip":       (*Settings).addAddress,
	"gateway":  func(s *Settings, v string) error { return addAddr(&s.Gateways, v) },
	"route":    (*Settings).addRoute,
	"mtu":      (*Settings).setMTU,
	"dns":      func(s *Settings, v string) error { return addAddr(&s.DNS, v) },
	"ntp":      func(s *Settings, v string) error { s.NTP = append(s.NTP, v); return nil },
	"syslog":   (*Settings).setSyslog,
	"disk":     func(s *Settings, v string) error { s.Disk = strings.TrimPrefix(v, "/dev/"); return nil },
	"key":      func(s *Settings, v string) error { s.Keys = append(s.Keys, v); return nil },
	"set":      (*Settings).addSetting,
}

func (s *Settings) addAddress(value string) error {
	if strings.EqualFold(value, "dhcp") {
		s.DHCP = true
		return nil
	}
	p, err := netip.ParsePrefix(value)
	if err != nil {
		return errors.New("expected an address with a prefix length, such as 10.0.0.5/24")
	}
	s.Addresses = append(s.Addresses, p)
	return nil
}

func (s *Settings) addRoute(value string) (err error) {
	var r Route
	to, via, hasRouter := strings.Cut(strings.Join(strings.Fields(value), " "), " via ")
	if r.To, err = netip.ParsePrefix(to); err == nil && hasRouter {
		r.Via, err = netip.ParseAddr(via)
	}
	if err != nil {
		return errors.New("expected a network and its router, such as 10.1.0.0/16 via 10.0.0.1")
	}
	r.To = r.To.Masked()
	s.Routes = append(s.Routes, r)
	return nil
}

func (s *Settings) setMTU(value string) error {
	n, err := strconv.Atoi(value)
	if err != nil || n < mtuMin || n > mtuMax {
		return fmt.Errorf("expected a number from %d to %d", mtuMin, mtuMax)
	}
	s.MTU = n
	return nil
}

func addAddr(to *[]netip.Addr, value string) error {
	a, err := netip.ParseAddr(value)
	if err != nil {
		return errors.New("expected an address, such as 10.0.0.1")
	}
	*to = append(*to, a)
	return nil
}

func (s *Settings) setSyslog(value string) error {
	address := strings.TrimPrefix(value, "tcp://")
	scheme := value[:len(value)-len(address)]
	if _, _, err := net.SplitHostPort(address); err != nil {
		address = net.JoinHostPort(strings.Trim(address, "[]"), "514")
	}
	s.Syslog = scheme + address
	return nil
}

func (s *Settings) addSetting(value string) error {
	if name, _, ok := strings.Cut(value, "="); !ok || name == "" {
		return errors.New("expected NAME=VALUE")
	}
	s.Set = append(s.Set, value)
	return nil
}

// apply sets one setting. Except for the settings "key" and "set", the value may be a comma-separated list.
func (s *Settings) apply(name, value string) error {
	set := names[name]
	if set == nil {
		return fmt.Errorf("unknown setting %q", name)
	}
	if value == "" {
		return fmt.Errorf("%s: the value is missing", name)
	}
	values := []string{value}
	if name != "key" && name != "set" {
		values = strings.Split(value, ",")
		for _, v := range values {
			if name != "route" && len(strings.Fields(v)) > 1 {
				return fmt.Errorf("%s %q: a value must be one word; a comment begins with #", name, value)
			}
		}
	}
	var err error
	for _, v := range values {
		if e := set(s, strings.TrimSpace(v)); e != nil {
			err = errors.Join(err, fmt.Errorf("%s %q: %w", name, v, e))
		}
	}
	return err
}

// Line parses the kernel's command line, where panda.ip=10.0.0.5/24 corresponds to "ip = 10.0.0.5/24" in the file. A
// value with spaces must be quoted.
func Line(line string) (s Settings, err error) {
	quoted := false
	words := strings.FieldsFunc(line, func(c rune) bool {
		if c == '"' {
			quoted = !quoted
		}
		return !quoted && (c == ' ' || c == '\n' || c == '\t')
	})
	for _, word := range words {
		name, value, _ := strings.Cut(strings.ReplaceAll(word, `"`, ""), "=")
		if name, ok := strings.CutPrefix(name, "panda."); ok {
			err = errors.Join(err, s.apply(name, value))
		}
	}
	return s, err
}

// comment matches a comment at the end of a line.
var comment = regexp.MustCompile(`\s+#.*`)

// File reads lines of NAME = VALUE. A # begins a comment at the start of a line and after white space. SSH keys are
// exempt, because their options and comments may contain a #.
func File(text string) (s Settings, err error) {
	plain, err := textfile.Decode([]byte(text))
	number := 0
	for line := range strings.Lines(string(plain)) {
		number++
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		name, value, _ := strings.Cut(line, "=")
		if name = strings.ToLower(strings.TrimSpace(name)); name != "key" {
			value = comment.ReplaceAllString(value, "")
		}
		if e := s.apply(name, strings.TrimSpace(value)); e != nil {
			err = errors.Join(err, fmt.Errorf("line %d: %w", number, e))
		}
	}
	return s, err
}

// Over returns s, with its unset fields filled in from the argument.
func (s Settings) Over(under Settings) Settings {
	for _, v := range []struct{ have, other *string }{
		{&s.Hostname, &under.Hostname}, {&s.Card, &under.Card}, {&s.Syslog, &under.Syslog}, {&s.Disk, &under.Disk}, {&s.Config, &under.Config},
	} {
		if *v.have == "" {
			*v.have = *v.other
		}
	}
	if len(s.Addresses) == 0 && !s.DHCP {
		s.Addresses, s.DHCP = under.Addresses, under.DHCP
	}
	if len(s.Routes) == 0 {
		s.Routes = under.Routes
	}
	s.MTU = cmp.Or(s.MTU, under.MTU)
	if len(s.Gateways) == 0 {
		s.Gateways = under.Gateways
	}
	if len(s.DNS) == 0 {
		s.DNS = under.DNS
	}
	if len(s.NTP) == 0 {
		s.NTP = under.NTP
	}
	s.Keys = append(under.Keys[:len(under.Keys):len(under.Keys)], s.Keys...)
	s.Set = append(under.Set[:len(under.Set):len(under.Set)], s.Set...) // the last value of a name wins
	return s
}
