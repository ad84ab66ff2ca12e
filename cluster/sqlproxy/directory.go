package sqlproxy

import (
	"context"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/wire/mysql"
)

// A Directory knows the shards of the cluster and the replicas on this node. Only Refresh and Bootstrap may block.
type Directory interface {
	// Spreads reports whether the cluster has any pattern that spreads databases over shards.
	Spreads() bool
	// ShardOf returns the shard of a database. The database need not exist. The result is the home shard unless a
	// pattern matches.
	ShardOf(database string) (shard int, spread bool)
	// Placement returns the current version of the mapping that ShardOf uses.
	Placement() sql.Placement
	// Shards returns the shards that exist, the home shard first.
	Shards() []int
	// Nodes returns the live nodes, including this one.
	Nodes() []route.NodeID
	// Leader returns the last known leader of a shard, or 0. The term is 0 if the leader is known only from gossip.
	Leader(shard int) (node route.NodeID, term uint64)
	// Replicas returns the live nodes that have a shard, the nearest first.
	Replicas(shard int) []route.NodeID
	// Missing returns the names of a shard's nodes that seem to be down.
	Missing(shard int) []string
	// Local returns this node's replica of a shard, or nil.
	Local(shard int) Replica
	// Refresh catches up with the newest topology.
	Refresh(ctx context.Context) error
	// Bootstrap creates a shard, unless it exists.
	Bootstrap(ctx context.Context, shard int) error
}

// A Replica is a copy of a shard on this node.
type Replica interface {
	// Engine returns nil while the replica has no usable directory.
	Engine() Engine
	// Confirm succeeds if the replica leads and holds the lease.
	Confirm(ctx context.Context) (term uint64, err error)
	// ReadBarrier waits until the replica has applied everything that was committed before the call.
	ReadBarrier(ctx context.Context) error
	// Share replicates the shared state. Every replica passes it to sql.Server.ApplyShared.
	Share(term uint64, state []byte) error
}

// An Engine opens sessions on a replica. The sessions must embed *sql.Session, and their statements must embed
// *sql.Prepared.
type Engine interface {
	mysql.Engine
	// LoggedIn and Aborted have the same meaning as in mysql.Config.
	LoggedIn(s mysql.Session) error
	Aborted(host, ip string, why error)
	SQL() *sql.Server
}
