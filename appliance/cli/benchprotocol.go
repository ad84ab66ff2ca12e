package cli

import (
	"errors"
	"fmt"
	"net"
	"strings"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

// usualPorts are the default ports of the protocols other than memcached's.
var usualPorts = map[string]string{"redis": "6379", "mysql": "3306"}

// chooseAddress derives a missing port from the protocol, or a missing protocol from the address. The protocol comes
// from --protocol, from a scheme such as redis://, or from the port.
func (o *benchOptions) chooseAddress(given string) (err error) {
	if scheme, rest, ok := strings.Cut(given, "://"); ok {
		given = strings.TrimSuffix(rest, "/")
		switch {
		case usualPorts[scheme] == "" || strings.ContainsAny(given, "@/"):
			return errors.New("the URL must be redis://HOST[:PORT] or mysql://HOST[:PORT]; use --auth-file to log in")
		case o.protocol != "" && o.protocol != scheme:
			return fmt.Errorf("--protocol %s contradicts %s://", o.protocol, scheme)
		}
		o.protocol = scheme
	}
	if o.address, err = address(given); err != nil {
		return err
	}
	host, port, _ := net.SplitHostPort(o.address) // a Unix socket has neither
	if _, _, noPort := net.SplitHostPort(given); noPort != nil && !portOnly(given) && port != "" && usualPorts[o.protocol] != "" {
		o.address = net.JoinHostPort(host, usualPorts[o.protocol])
	}
	for protocol, usual := range usualPorts {
		if o.protocol == "" && port == usual {
			o.protocol = protocol
		}
	}
	if o.protocol == "" {
		o.protocol = "text"
	}
	return nil
}

// protocolHint explains the replies that a server of another protocol gives.
func (o *benchOptions) protocolHint(err error) string {
	if strings.Contains(err.Error(), "wrong reply") {
		return " (does the port speak another protocol? --protocol takes text, redis and mysql)"
	}
	return hangUp(err, "does it require --tls?")
}

// redis logs in with AUTH.
func (l *login) redis(c net.Conn) error {
	said, err := ask(c, string(resp.AppendRequest(nil, "AUTH", l.user, l.password)))
	if err != nil || said == "+OK" {
		return err
	}
	return l.refused(said)
}
