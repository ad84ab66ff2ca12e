package config

import (
	"errors"
	"net/netip"
	"strings"

	"github.com/pandabeardb/panda/wire/memcache"
)

// udpClientsMax limits the networks that may use UDP, because each datagram is checked against all of them.
const udpClientsMax = 16

// finishAuth checks authentication against the protocols and UDP. SASL needs the binary protocol, and tokens need the
// text protocol.
func (p *parser) finishAuth() *Exit {
	c := &p.c.Memcache
	if c.Settings.NumNAPIIDs > p.threads && p.threads > 0 {
		return fail(ExitUsage, "Number of napi_ids(%d) cannot be greater than number of threads(%d)", c.Settings.NumNAPIIDs, p.threads)
	}
	if p.c.SASL {
		if !p.protocolGiven {
			c.Protocol = memcache.ProtocolBinary
		}
		switch {
		case c.Protocol != memcache.ProtocolBinary:
			return fail(ExitUsage, "ERROR: You cannot allow the ASCII protocol while using SASL.")
		case p.udpPort != 0:
			return fail(ExitUsage, "ERROR: Cannot enable UDP while using binary SASL authentication.")
		}
	}
	if p.c.AuthFile != "" {
		if !p.protocolGiven {
			c.Protocol = memcache.ProtocolASCII
		}
		switch {
		case c.Protocol != memcache.ProtocolASCII:
			return fail(ExitUsage, "ERROR: You cannot allow the BINARY protocol while using ascii authentication tokens.")
		case p.udpPort != 0:
			return fail(ExitUsage, "Cannot use UDP with ascii authentication enabled (-U 0 to disable)")
		}
	}
	return nil
}

// finishUDP sets the port of -U, which also becomes the TCP port if none is given.
func (p *parser) finishUDP() *Exit {
	if p.udpGiven && p.udpPort != 0 && !p.portGiven {
		p.port = p.udpPort
	}
	p.c.Memcache.Settings.UDPPort = p.udpPort
	if p.udpPort > portMax {
		return badUDPPort
	}
	var err error
	p.c.UDPClients, err = udpClients(p.udpClients)
	return clientsExit(err)
}

// finishServeUDP is finishUDP for `panda serve`, where the TCP port is independent.
func (p *parser) finishServeUDP() *Exit {
	if p.udpPort != 0 && p.interfaces == "" {
		return fail(ExitUsage, "memcache.udp_port requires an address in memcache.listen")
	}
	p.c.Memcache.Settings.UDPPort = p.udpPort
	var err error
	p.c.UDPClients, err = udpClients(p.udpClients)
	p.c.UDP = p.udpListeners()
	return clientsExit(err)
}

var badUDPPort = fail(ExitOSError, "getaddrinfo(): Servname not supported for ai_socktype\nfailed to listen on UDP port: Invalid argument")

func clientsExit(err error) *Exit {
	if err == nil {
		return nil
	}
	return fail(ExitUsage, "panda_udp_clients: %v", err)
}

// setUDPClients implements -o panda_udp_clients. Networks are separated by +, because commas separate the options of
// -o.
func setUDPClients(p *parser, v string) *Exit {
	_, err := udpClients(v)
	p.udpClients = v
	return clientsExit(err)
}

// udpClients parses networks separated by +. A bare address is a network of one host.
func udpClients(text string) (list []netip.Prefix, err error) {
	for _, word := range strings.FieldsFunc(text, func(r rune) bool { return r == '+' }) {
		prefix, err := netip.ParsePrefix(word)
		if err != nil {
			address, bad := netip.ParseAddr(word)
			if bad != nil {
				return nil, errors.New(word + " is not a network; expected a form such as 10.0.0.0/8 or fd00::/8")
			}
			prefix = netip.PrefixFrom(address, address.BitLen())
		}
		list = append(list, prefix.Masked())
	}
	if len(list) > udpClientsMax {
		return nil, errors.New("there are more than 16 networks")
	}
	return list, nil
}

// udpListeners returns the UDP addresses, which are the TCP addresses with the port of -U. As in memcached, a port
// within an address applies to both TCP and UDP.
func (p *parser) udpListeners() (list []Listener) {
	if p.udpPort == 0 {
		return nil
	}
	udp := *p
	udp.port = p.udpPort
	udp.c.Listeners = nil
	if !p.listenGiven {
		return []Listener{{Port: ephemeral(p.udpPort), Protocol: p.c.Memcache.Protocol}}
	}
	if udp.listeners() != nil {
		return nil // the TCP listeners report the same error
	}
	return udp.c.Listeners
}

// listener parses one address of -l: {notls,btls,mtls}:proto[ascii]:tag[name]:host:port. Only the host is required. An
// IPv6 address needs brackets if it has a port.
func (p *parser) listener(text string) (Listener, *Exit) {
	rest, security, exit := p.listenerSecurity(text)
	if exit != nil {
		return Listener{}, exit
	}
	rest, protocol, exit := p.listenerProtocol(rest)
	if exit != nil {
		return Listener{}, exit
	}
	if strings.HasPrefix(rest, "tag[") {
		tag, after, ok := strings.Cut(rest[len("tag["):], "]")
		if !ok {
			return Listener{}, p.badListener("Invalid tag in socket config: \"%s\"", rest[len("tag"):])
		}
		if len(tag) < 1 || len(tag) > 8 {
			return Listener{}, p.badListener("Listener tags must be between 1 and 8 characters: \"%s\"", tag)
		}
		rest = strings.TrimPrefix(after, ":")
	}
	l, exit := p.listenerAddress(rest)
	l.Security, l.Protocol = security, protocol
	return l, exit
}

// security returns the Security of listeners without a prefix.
func (p *parser) security() Security {
	if p.tlsOn {
		return PolicyTLS
	}
	return PlainText
}

// listenerSecurity removes the prefix "notls:", "btls:" or "mtls:", which is valid only with -Z.
func (p *parser) listenerSecurity(text string) (rest string, security Security, exit *Exit) {
	for i, name := range []string{"notls", "btls", "mtls"} {
		if rest, ok := strings.CutPrefix(text, name+":"); ok {
			if !p.tlsOn {
				return "", 0, p.badListener("'%s' option is valid only when SSL is enabled", name)
			}
			return rest, Security(i), nil
		}
	}
	return text, p.security(), nil
}

// listenerProtocol removes the prefix "proto[name]:".
func (p *parser) listenerProtocol(text string) (rest string, protocol memcache.Protocol, exit *Exit) {
	protocol = p.c.Memcache.Protocol
	if !strings.HasPrefix(text, "proto[") {
		return text, protocol, nil
	}
	name, after, ok := strings.Cut(text[len("proto["):], "]")
	if !ok {
		return "", 0, p.badListener("Invalid protocol spec: \"%s\"", text[len("proto"):])
	}
	switch name {
	case "ascii":
		protocol = memcache.ProtocolASCII
		if p.c.SASL {
			return "", 0, fail(ExitUsage, "ERROR: You cannot allow the ASCII protocol while using SASL.")
		}
	case "binary":
		protocol = memcache.ProtocolBinary
		if p.c.AuthFile != "" {
			return "", 0, p.badListener("Cannot use binary protocol when ascii authentication enabled")
		}
	case "negotiating":
		protocol = memcache.ProtocolAuto
		if p.c.SASL {
			return "", 0, fail(ExitUsage, "ERROR: You cannot allow the ASCII protocol while using SASL.")
		}
		if p.c.AuthFile != "" {
			p.warn("WARNING: negotiating ports are ascii only when ascii authentication enabled")
			protocol = memcache.ProtocolASCII
		}
	case "proxy":
		return "", 0, fail(ExitUsage, notSupported, "-l proto["+name+"]", "the "+name+" protocol")
	default:
		return "", 0, p.badListener("Invalid protocol spec: \"%s\"", name)
	}
	return strings.TrimPrefix(after, ":"), protocol, nil
}
