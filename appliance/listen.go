package appliance

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/netio"
)

// resolveTimeout limits the lookup of a listener's host name. It does not include the recovery that precedes the lookup.
const resolveTimeout = 10 * time.Second

// listen binds every configured address. Errors use memcached's wording.
func (n *Node) listen(ctx context.Context) error {
	activated, err := n.listenGiven()
	if err == nil && !activated {
		err = n.listenConfigured(ctx)
	}
	if err == nil {
		err = n.listenDatagrams(ctx)
	}
	return err
}

// listenConfigured binds the configured stream addresses.
func (n *Node) listenConfigured(ctx context.Context) error {
	if u := n.config.Unix; u != nil {
		if err := n.bind("unix", u.Path, u.Mode, config.Listener{Protocol: n.config.Memcache.Protocol}); err != nil {
			return &listenError{"on UNIX socket: " + u.Path, err}
		}
	}
	where := fmt.Sprintf("on TCP port %d", n.config.Memcache.Settings.TCPPort)
	if list := n.config.Memcache.Settings.Inter; list != "" {
		where = "on one of interface(s) " + list
	}
	for _, l := range n.config.Listeners {
		if err := n.listenTCP(ctx, l); err != nil {
			return &listenError{where, err}
		}
	}
	return nil
}

// listenTCP binds all addresses of one listener. When run as memcached, it follows memcached's rule: it succeeds if at
// least one address is bound and the others are in use. It logs the addresses that are in use, because the process that
// holds such an address gets the clients of one address family. Under panda's own name, every address must be bound.
func (n *Node) listenTCP(ctx context.Context, l config.Listener) error {
	hosts, err := resolve(ctx, l.Host)
	if err != nil {
		return err
	}
	return n.listenHosts(hosts, l.Port, "tcp", n.bindTCP(l))
}

// bindTCP binds one address of a listener.
func (n *Node) bindTCP(l config.Listener) func(network, host string, port int) error {
	return func(network, host string, port int) error {
		return n.bind(network, net.JoinHostPort(host, strconv.Itoa(port)), 0, l)
	}
}

// listenHosts binds the TCP or UDP addresses to which a listener's host name resolves.
func (n *Node) listenHosts(hosts []string, port int, transport string, bind func(network, host string, port int) error) error {
	bound := 0
	var missed []error // tolerated if at least one address is bound
	for _, host := range hosts {
		network := transport + "4"
		if strings.Contains(host, ":") {
			network = transport + "6"
		}
		err := bind(network, host, port)
		switch {
		case err == nil:
			bound++
			if port == 0 { // use the same free port for both families
				port = int(netip.MustParseAddrPort(n.addrs[len(n.addrs)-1].String()).Port())
			}
		case len(hosts) > 1 && network == transport+"6" && noIPv6(err):
			missed = append(missed, err)
		case errors.Is(err, syscall.EADDRINUSE) && !n.config.BindAll:
			missed = append(missed, err)
		default:
			return err
		}
	}
	if bound == 0 && len(missed) > 0 {
		return missed[0]
	}
	for _, err := range missed {
		if noIPv6(err) {
			n.log.Info("no IPv6 on this host", "error", err)
		} else {
			n.log.Warn("skipping an address that another process is using", "error", err)
		}
	}
	return nil
}

// noIPv6 reports whether this host has no IPv6 at all.
func noIPv6(err error) bool {
	return errors.Is(err, syscall.EAFNOSUPPORT) || errors.Is(err, syscall.EADDRNOTAVAIL)
}

// resolve returns the addresses of a listener's host. "" gives the wildcard addresses of both families, and localhost
// gives both loopback addresses, regardless of the hosts file.
func resolve(ctx context.Context, host string) ([]string, error) {
	if host == "" {
		return []string{"0.0.0.0", "::"}, nil
	}
	if host == "localhost" {
		return []string{"127.0.0.1", "::1"}, nil
	}
	if ip := net.ParseIP(host); ip != nil {
		return []string{host}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()
	hosts, err := net.DefaultResolver.LookupHost(ctx, host)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrResolve, err)
	}
	return hosts, nil
}

// bind binds one address and adds it to the event loops.
func (n *Node) bind(network, address string, mode os.FileMode, l config.Listener) error {
	addr, err := n.listenOrAdopt(n.given.claim(network, address), netio.Listener{
		Network: network,
		Address: address,
		Mode:    mode,
		Backlog: n.config.Backlog,
		TLS:     n.tls.base(l.Security),
		Open:    n.openAs(l.Protocol),
		Clients: n.clients,
	})
	if err != nil {
		return &addressError{address, err}
	}
	n.bound(addr, l.Security, false)
	return nil
}
