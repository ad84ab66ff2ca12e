package appliance

import (
	"context"
	"crypto/tls"
	"errors"
	"net"

	"github.com/pandabeardb/panda/appliance/dashboard"
)

// Errors for a console that cannot connect.
var (
	errNoRedisPort = errors.New("this node does not serve Redis on a TCP port")
	errNoMySQLPort = errors.New("this node does not serve MySQL on a TCP port")
)

// consoleServers returns the node's own TCP listeners, through which the console reads data.
func (n *Node) consoleServers() dashboard.Servers {
	if n.config.NoDataPages {
		return dashboard.Servers{}
	}
	return dashboard.Servers{Redis: n.redis.dial, MySQL: n.dialMySQL, SQL: func() dashboard.SQLServer { return n.monitored.Load() }, Archive: &n.backups}
}

// dial connects to one of Redis's listeners, without TLS if possible.
func (p *redisPart) dial(ctx context.Context) (net.Conn, error) {
	if address := nearestAddress(p.plainAddrs); address != "" {
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	if address := nearestAddress(p.secureAddrs); address != "" {
		own := tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true}} // this process holds the listener
		return own.DialContext(ctx, "tcp", address)
	}
	return nil, errNoRedisPort
}

func (n *Node) dialMySQL(ctx context.Context) (net.Conn, error) {
	if server := n.monitored.Load(); server != nil {
		return dialNearest(ctx, server.Addrs())
	}
	return nil, errNoMySQLPort
}

func dialNearest(ctx context.Context, mysql []net.Addr) (net.Conn, error) {
	if address := nearestAddress(mysql); address != "" {
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	return nil, errNoMySQLPort
}

// nearestAddress returns the TCP address that a client on this host would use, or "".
func nearestAddress(addrs []net.Addr) (address string) {
	for _, a := range addrs {
		switch tcp, ok := a.(*net.TCPAddr); {
		case !ok:
		case tcp.IP.IsLoopback() || tcp.IP.IsUnspecified():
			return tcp.String()
		case address == "":
			address = tcp.String()
		}
	}
	return address
}
