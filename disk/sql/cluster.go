package sql

import (
	"context"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A Placement maps each database to its shard, as of one version of the topology. It is immutable and comparable.
type Placement interface {
	// HasPatterns reports whether any database can be outside the home shard.
	HasPatterns() bool
	ShardOf(database string) int
	// Destination returns the shard that ShardOf will report once the database has moved out of the home shard.
	Destination(database string) int
}

// A Cluster connects the server of a shard to the other shards. Unlike a Router, it also serves events and the slave
// thread. It is safe for concurrent use.
type Cluster interface {
	// Placement returns the newest Placement that this node knows.
	Placement() Placement
	// Shards returns the shard of a database, or nil if that shard does not exist. For "" it returns all shards.
	Shards(database string) []int
	// Ask passes a question to a shard. Closing the channel `killed` ends the wait.
	Ask(shard int, q *Question, killed <-chan struct{}) (*Answer, error)
	// Describe looks an object up in its shard.
	Describe(shard int, o Object, killed <-chan struct{}) (columns []string, exists bool)
	// ShareAccounts waits until the other shards have the accounts of the home shard.
	ShareAccounts()
	// OpenLink opens a Receiver on the leader of a shard, creating the shard if necessary. The link is closed when ctx
	// ends.
	OpenLink(ctx context.Context, shard int, purpose Purpose) (Link, error)
}

// A Link carries deliveries from the home shard to a Receiver. One goroutine at a time may use it.
type Link interface {
	// Send returns ErrLinkLost if the outcome is unknown. The link is then unusable. Any other error comes with a
	// Receipt, since a failed statement may have changed something.
	Send(d *Delivery) (*Receipt, error)
	Close()
}

// ErrLinkLost means that the leader of another shard is unreachable or has changed.
var ErrLinkLost = clusterError(errno.GetTemporaryErrmsg, "The connection to the leader of another shard was lost")

// JoinCluster tells a server its shard and its node. It must be called before the server is used.
func (s *Server) JoinCluster(c Cluster, shard int, node uint32) {
	s.cluster, s.shard, s.node = c, shard, node
}

// placement returns the newest Placement, or nil outside a cluster.
func (s *Server) placement() Placement {
	if s.cluster == nil {
		return nil
	}
	return s.cluster.Placement()
}

// ownsDatabase reports whether a database belongs in this server's directory.
func (s *Server) ownsDatabase(name string) bool {
	return s.cluster == nil || s.shardOf(name) == s.shard
}

// shardOf is like Placement.ShardOf, but also reflects a move that has not reached the topology yet.
func (s *Server) shardOf(database string) int {
	if s.moves.state(database).HasLeft() {
		return s.placement().Destination(database)
	}
	return s.placement().ShardOf(database)
}

// checkOwnDatabase prevents an event from creating a database that belongs in another shard. An event cannot move to
// that shard, and no client would find the database here.
func (s *Session) checkOwnDatabase(name string) error {
	if !s.seesAllDatabases() && !s.server.ownsDatabase(name) {
		return errno.New(errno.NotSupportedYet, "creating a database of another shard from an event")
	}
	return nil
}

// checkEventStays refuses an event's statement that names a database of another shard. Dynamic SQL escapes the check of
// CREATE EVENT, and DROP … IF EXISTS would do nothing here without an error.
func checkEventStays(s *Session, statement ast.Statement) error {
	if !s.client.runsEvent || s.server.cluster == nil || !s.server.placement().HasPatterns() {
		return nil
	}
	c := &nameCollector{current: s.schema}
	c.visit(statement)
	c.finish(statement)
	for _, name := range c.databases {
		if name != "" && !s.server.isVirtual(name) && !s.server.ownsDatabase(name) {
			return errno.New(errno.NotSupportedYet, "an event that uses "+name+", which is in another shard")
		}
	}
	return nil
}

// seesAllDatabases reports whether the session may use databases that are in this data directory but belong to another
// shard.
func (s *Session) seesAllDatabases() bool {
	c := s.client
	return c.internal || c.follower || c.replicator != nil && c.replicator.servesHome
}
