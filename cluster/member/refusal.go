package member

import (
	"context"
	"errors"
	"net"
	"syscall"

	"github.com/pandabeardb/panda/cluster/gossip"
	"github.com/pandabeardb/panda/cluster/topology"
)

// refusesConnections reports whether a member's registered process is certainly gone, because nothing listens at its
// address.
func (n *Node) refusesConnections(ctx context.Context, m *topology.Member) bool {
	return processRefuses(ctx, m, n.Peers()[int(m.ID)])
}

// processRefuses is refusesConnections, given gossip's view of the member. A name may still resolve to an earlier
// process's IP address, which another host has now. A refusal there proves nothing, so the address that the process
// advertised itself must refuse too.
func processRefuses(ctx context.Context, m *topology.Member, p gossip.Peer) bool {
	ctx, cancel := context.WithTimeout(ctx, dialMax)
	defer cancel()
	if p.IP == "" || p.State.Generation < m.Generation {
		host, _, _ := net.SplitHostPort(m.Address)
		return net.ParseIP(host) != nil && isRefused(ctx, m.Address)
	}
	_, port, _ := net.SplitHostPort(p.State.Address)
	advertised := net.JoinHostPort(p.IP, port)
	return isRefused(ctx, m.Address) && (advertised == m.Address || isRefused(ctx, advertised))
}

func isRefused(ctx context.Context, address string) bool {
	c, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err == nil {
		c.Close()
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}
