package exporter

import (
	"strconv"

	"github.com/pandabeardb/panda/appliance/status"
)

// Protocols writes the series that are the same for every protocol.
func (t *Text) Protocols(all []status.Protocol) {
	for _, m := range []struct {
		name, kind, help string
		value            func(p *status.Protocol) float64
	}{
		{"panda_requests_total", counter, "Requests of clients.", func(p *status.Protocol) float64 { return float64(p.Requests) }},
		{"panda_errors_total", counter, "Requests that were answered with an error.", func(p *status.Protocol) float64 { return float64(p.Errors) }},
		{"panda_connections", gauge, "Open connections of clients.", func(p *status.Protocol) float64 { return float64(p.Connections) }},
		{"panda_connection_limit", gauge, "The most connections that are allowed.", func(p *status.Protocol) float64 { return float64(p.ConnectionLimit) }},
	} {
		for i := range all {
			t.one(m.name, m.kind, m.help, m.value(&all[i]), "protocol", all[i].Name)
		}
	}
	for _, p := range all {
		if p.Latency == nil {
			continue
		}
		t.family("panda_request_duration_seconds", histogram, "Time that requests spent in the server. For memcache, it is sampled from the event loops' turns.")
		total := uint64(0)
		for _, b := range p.Latency.Buckets {
			bound := "+Inf"
			if b.UpToNS > 0 {
				bound = strconv.FormatFloat(float64(b.UpToNS)/1e9, 'g', -1, 64)
			}
			total += b.Count
			t.suffixed("_bucket", float64(total), "protocol", p.Name, "le", bound)
		}
		t.suffixed("_sum", float64(p.Latency.SumNS)/1e9, "protocol", p.Name)
		t.suffixed("_count", float64(total), "protocol", p.Name)
	}
}

// Cluster writes a member's view of its cluster.
func (t *Text) Cluster(c *status.Cluster) {
	t.one("panda_cluster_nodes", gauge, "Members of the cluster.", float64(c.Alive()), "state", "up")
	t.sample(float64(len(c.Nodes)-c.Alive()), "state", "down")
	for _, n := range c.Nodes {
		t.one("panda_cluster_node_up", gauge, "1 if this node sees the member as alive.", truth(n.Alive), "node", strconv.Itoa(n.ID), "address", n.Address)
	}
	t.one("panda_cluster_has_leader", gauge, "1 if the voters have a leader.", truth(c.Leader != 0))
	t.one("panda_cluster_epoch", gauge, "The version of the topology.", float64(c.Epoch))
	t.one("panda_cluster_copies", gauge, "The configured number of replicas of each slot.", float64(c.Copies))
	t.one("panda_cluster_missing_replicas", gauge, "Replicas of slots that are being copied, or that wait for a node that is down.", float64(c.Missing))
	t.one("panda_cluster_hint_bytes", gauge, "Changes that this node keeps for absent nodes.", float64(c.HintBytes))
	t.one("panda_cluster_replica_lag_seconds", gauge, "How far this node's slowest live replica is behind.", c.LagSeconds)
	t.one("panda_cluster_mysql_outside", gauge, "1 if this node has MySQL, but does not serve the tables of its cluster.", truth(c.MySQLOutside))
	if c.MySQL != nil {
		t.shards(c.MySQL)
	}
}
