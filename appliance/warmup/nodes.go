package warmup

import (
	"context"
	"net"
	"strings"
)

// noteNodes warns if the source is one of several nodes of a panda or ElastiCache cluster, because a node's dump lists
// only the keys that it stores. It uses a connection of its own, which an unknown command may end.
func (r *run) noteNodes(ctx context.Context) {
	p, err := connect(ctx, r.Dial, "source", r.Source)
	if err != nil {
		return // the other connections report it
	}
	defer p.Close()
	p.limit = connectLimit
	if nodes := p.clusterNodes(); len(nodes) > 1 {
		r.Note("WARNING: the source is one node of a cluster, and only the items that it stores are copied. Import from each of its nodes: " + strings.Join(nodes, ", "))
	}
}

// clusterNodes returns the addresses that the peer announces for auto-discovery, or nil.
func (p *peer) clusterNodes() (addresses []string) {
	line, err := p.ask("config get cluster\r\n")
	if err != nil || !strings.HasPrefix(string(line), "CONFIG ") {
		return nil
	}
	for range 2 { // a version, and then the nodes
		if line, err = p.line(); err != nil {
			return nil
		}
	}
	for node := range strings.FieldsSeq(string(line)) {
		if parts := strings.Split(node, "|"); len(parts) == 3 { // host, IP address, port
			addresses = append(addresses, net.JoinHostPort(parts[0], parts[2]))
		}
	}
	return addresses
}
