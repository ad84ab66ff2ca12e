package sqlcluster

import (
	"context"
	"errors"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/sqlshard"
	"github.com/pandabeardb/panda/disk/sql"
)

// A Comparison is the result of comparing a shard's replicas. It names no table, since the admin port has no login.
type Comparison struct {
	Shard      int            `json:"shard"`
	Tables     int            `json:"tables"`
	Skipped    int            `json:"skipped,omitempty"` // number of skipped tables; only a leader of release 1.0.0-rc1 skips any
	Different  []route.NodeID `json:"different"`         // one entry for each table that differs on a node
	Unreadable []route.NodeID `json:"unreadable,omitempty"`
	Disputed   bool           `json:"disputed,omitempty"` // no majority agrees with the leader about a table
	Repaired   []route.NodeID `json:"repaired,omitempty"`
	Silent     []route.NodeID `json:"silent"`
	Error      string         `json:"error,omitempty"`
	Leaderless bool           `json:"leaderless,omitempty"` // the shard had no leader, or lost its leader; Error is also set
}

// Compare compares the replicas of the shards that this node leads. A damaged or outvoted replica is replaced by a new
// copy.
func (n *Node) Compare(ctx context.Context) (list []Comparison) {
	t := n.membership.Load()
	if t == nil {
		return nil
	}
	n.comparisons.Add(1)
	defer n.comparisons.Add(-1)
	for _, r := range t.replicas() {
		if s := r.Group().Status(); s.Serving {
			list = append(list, n.compareShard(ctx, r))
		} else if s.Leader == 0 && !s.Empty || s.Leader == t.self {
			list = append(list, Comparison{Shard: r.number, Error: "it has no leader to run the comparison", Leaderless: true})
		}
	}
	return list
}

func (n *Node) compareShard(ctx context.Context, r *replica) Comparison {
	term := r.Group().Status().Term
	result, err := r.Compare(ctx)
	c := Comparison{Shard: r.number, Tables: result.Tables, Silent: result.Silent, Repaired: result.Repaired}
	for _, d := range result.Differing {
		message := "[mysql] a table differs from the leader's"
		if c.Disputed = c.Disputed || d.Kind == sqlshard.Disputed; d.Kind == sqlshard.Unreadable {
			c.Unreadable, message = append(c.Unreadable, d.Node), "[mysql] a replica cannot read a table"
		} else {
			c.Different = append(c.Different, d.Node)
		}
		n.config.Log.Warn(message, "shard", r.number, "node", d.Node, "table", d.Table)
	}
	if err != nil {
		c.Error = err.Error()
		if now := r.Group().Status(); !now.Serving || now.Term != term || errors.Is(err, sql.ErrNotLeader) {
			c.Error, c.Leaderless = "its leader changed during the comparison", true
		}
	}
	return c
}
