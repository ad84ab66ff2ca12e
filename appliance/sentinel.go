package appliance

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/netio"
	"github.com/pandabeardb/panda/wire/redis/sentinel"
)

// sentinelClientsMax is Redis's default maxclients.
const sentinelClientsMax = 10_000

// listenSentinel binds the listener for clients of Redis Sentinel, if one is configured. Redis's own listeners must
// already be bound.
func (n *Node) listenSentinel() error {
	c := &n.config.Cluster
	if c.SentinelListen == "" {
		return nil
	}
	password, err := readSentinelPassword(c)
	if err != nil {
		return err
	}
	server := &sentinel.Server{Name: c.SentinelMaster, User: c.SentinelUser, Password: password, View: n.sentinelView}
	encryption, err := n.sentinelTLS()
	if err != nil {
		return err
	}
	given := n.given.claim("tcp4", c.SentinelListen)
	if given == nil {
		given = n.given.claim("tcp6", c.SentinelListen)
	}
	limits := netio.Limits{MaxConns: sentinelClientsMax, Fast: true, Reject: []byte("-ERR max number of clients reached\r\n")}
	addr, err := n.listenOrAdopt(given, netio.Listener{Network: "tcp", Address: c.SentinelListen, Open: server.Open, TLS: encryption,
		Clients: netio.NewClients(n.config.Loops, limits)})
	if err != nil {
		return fmt.Errorf("cluster.sentinel_listen: %w", err)
	}
	address := n.addressAmong([]net.Addr{addr})
	n.sentinelAddress.Store(&address)
	return nil
}

func readSentinelPassword(c *config.Cluster) (string, error) {
	return readPasswordSetting("cluster.sentinel_password_file", c.SentinelPasswordFile)
}

// sentinelTLS returns the Sentinel listener's TLS settings, which are those of Redis, or nil if it does not use TLS.
func (n *Node) sentinelTLS() (*tls.Config, error) {
	p, mode := &n.redis, n.config.Cluster.SentinelTLS
	isAnnounced := func(a net.Addr) bool { return n.addressAmong([]net.Addr{a}) == p.address() }
	switch {
	case mode == "on" && p.tls == nil:
		return nil, errors.New("cluster.sentinel_tls needs Redis's certificates: set redis.tls, or tls-port in redis.config")
	case mode == "on", mode == "auto" && slices.ContainsFunc(p.secureAddrs, isAnnounced):
		return p.tls.base(config.PolicyTLS), nil
	}
	return nil, nil
}

// sentinelAt returns the address at which other hosts reach the Sentinel listener, or "" if there is none.
func (n *Node) sentinelAt() string {
	if address := n.sentinelAddress.Load(); address != nil {
		return *address
	}
	return ""
}

func (n *Node) sentinelView() sentinel.View {
	runID := func(id route.NodeID) string { return fmt.Sprintf("%040x", id) }
	s := n.member.State()
	v := sentinel.View{Self: runID(n.member.Self()), Epoch: s.Epoch, Unsure: n.config.Cluster.Confirms() && !n.member.Leased()}
	if s.OneOwner && s.Table != nil {
		v.Owner = runID(s.Table.Owner(0))
	}
	for _, m := range s.Members {
		v.Nodes = append(v.Nodes, sentinel.Node{ID: runID(m.ID), Redis: m.Redis, Sentinel: m.Sentinel, Down: m.Down})
	}
	return v
}
