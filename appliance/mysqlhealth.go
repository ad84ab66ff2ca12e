package appliance

import (
	"bytes"
	"fmt"
	"time"

	"github.com/pandabeardb/panda/netio"
	"github.com/pandabeardb/panda/wire"
)

// Limits of the health check port, which any host may reach.
const (
	healthClientsMax      = 256
	healthRequestBytesMax = 8 << 10
	healthIdleTimeout     = 10 * time.Second
)

// listenMySQLHealth binds the port for load balancers, if there is one.
func (n *Node) listenMySQLHealth() error {
	address := n.config.Cluster.MySQLHealthListen
	if address == "" {
		return nil
	}
	given := n.given.claim("tcp4", address)
	if given == nil {
		given = n.given.claim("tcp6", address)
	}
	open := func(int, wire.Peer) wire.Session { return healthSession{n.shards.Health} }
	clients := netio.NewClients(n.config.Loops, netio.Limits{MaxConns: healthClientsMax, IdleTimeout: healthIdleTimeout, Fast: true})
	if _, err := n.listenOrAdopt(given, netio.Listener{Network: "tcp", Address: address, Open: open, Clients: clients}); err != nil {
		return fmt.Errorf("cluster.mysql_health_listen: %w", err)
	}
	return nil
}

// A healthSession answers one HTTP request, whatever its path, with a status and no body. It implements wire.Session.
type healthSession struct{ check func() error }

func (s healthSession) Feed(in []byte, out *wire.Out) (n int, next wire.Next) {
	status := "200 OK"
	switch ended := bytes.Contains(in, []byte("\n\r\n")) || bytes.Contains(in, []byte("\n\n")); {
	case !ended && len(in) < healthRequestBytesMax:
		return 0, wire.More
	case !ended:
		status = "431 Request Header Fields Too Large"
	case s.check() != nil:
		status = "503 Service Unavailable"
	}
	out.Buf = append(out.Buf, "HTTP/1.1 "+status+"\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"...)
	return len(in), wire.Close
}

func (healthSession) Body(dst [][]byte) [][]byte      { return dst }
func (healthSession) Filled(int, *wire.Out) wire.Next { return wire.More }
func (healthSession) Close(wire.Reason)               {}
