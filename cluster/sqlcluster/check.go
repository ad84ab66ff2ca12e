package sqlcluster

import (
	"context"

	"github.com/pandabeardb/panda/cluster/route"
)

// A Comparison is the result of comparing a shard's replicas. It names no table, since the admin port has no login.
type Comparison struct {
	Shard     int            `json:"shard"`
	Tables    int            `json:"tables"`
	Skipped   int            `json:"skipped,omitempty"` // tables, after the leader was outvoted
	Different []route.NodeID `json:"different"`         // one entry for each table that differs on a node
	Silent    []route.NodeID `json:"silent"`
	Error     string         `json:"error,omitempty"`
}

// Compare compares the replicas of the shards that this node leads. A replica that differs is copied again.
func (n *Node) Compare(ctx context.Context) (list []Comparison) {
	t := n.tenure.Load()
	if t == nil {
		return nil
	}
	for _, r := range t.replicas() {
		if !r.Group().Status().Serving {
			continue
		}
		result, err := r.Compare(ctx)
		c := Comparison{Shard: r.number, Tables: result.Tables, Skipped: result.Skipped, Silent: result.Silent}
		for _, d := range result.Differing {
			c.Different = append(c.Different, d.Node)
			n.config.Log.Warn("[mysql] a table differs between replicas", "shard", r.number, "node", d.Node, "table", d.Table)
		}
		if err != nil {
			c.Error = err.Error()
		}
		list = append(list, c)
	}
	return list
}
