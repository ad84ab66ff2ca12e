package appliance

import (
	"fmt"
	"net"
	"os"
	"strings"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/netio"
	"github.com/pandabeardb/panda/wire/redis/sentinel"
)

// sentinelClientsMax is Redis's default maxclients.
const sentinelClientsMax = 10_000

// listenSentinel binds the listener for clients of Redis Sentinel, if there is one.
func (n *Node) listenSentinel() error {
	c := &n.config.Cluster
	if c.SentinelListen == "" {
		return nil
	}
	server := &sentinel.Server{Name: c.SentinelMaster, User: c.SentinelUser, View: n.sentinelView}
	if c.SentinelPasswordFile != "" {
		text, err := os.ReadFile(c.SentinelPasswordFile)
		if server.Password = strings.TrimSpace(string(text)); err == nil && server.Password == "" {
			err = fmt.Errorf("%s is empty", c.SentinelPasswordFile)
		}
		if err != nil {
			return fmt.Errorf("cluster.sentinel_password_file: %w", err)
		}
	}
	given := n.given.claim("tcp4", c.SentinelListen)
	if given == nil {
		given = n.given.claim("tcp6", c.SentinelListen)
	}
	limits := netio.Limits{MaxConns: sentinelClientsMax, Fast: true, Reject: []byte("-ERR max number of clients reached\r\n")}
	addr, err := n.listenOrAdopt(given, netio.Listener{Network: "tcp", Address: c.SentinelListen, Open: server.Open, Clients: netio.NewClients(n.config.Loops, limits)})
	if err != nil {
		return fmt.Errorf("cluster.sentinel_listen: %w", err)
	}
	address := n.addressAmong([]net.Addr{addr})
	n.sentinelAddress.Store(&address)
	return nil
}

// sentinelAt returns the address at which other hosts reach that listener; "": there is none.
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
