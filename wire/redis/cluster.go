package redis

import (
	"strconv"
	"time"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/slab/slots"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// Cluster describes the node's place in a cluster. Package cluster/forward routes a request by the keys that the
// request names; the checks in this file cover the keys that a command accesses without naming them in the request.
type Cluster interface {
	// Member reports whether the node belongs to a cluster.
	Member() bool
	// NodeID returns this node's ID in its cluster.
	NodeID() uint16
	// Owns reports whether this node executes the requests of a slot.
	Owns(slot uint16) bool
	// TableEpoch returns the epoch of the cluster's slot table. It returns 0 outside a cluster, and while the node lacks
	// the lease that it needs, because it may then have missed a newer table.
	TableEpoch() uint64
	// Partial reports whether clients see a single keyspace, part of which is owned by other nodes.
	Partial() bool
	// Whole reports whether this node executes all requests of its clients. If so, the clients see a single server.
	Whole() bool
	// Replicas returns the Redis addresses of the nodes that replicate all keys of this node.
	Replicas() []string
	// OwnSlots returns the slots that the cluster's slot table assigns to this node, and whether clients speak Redis
	// Cluster.
	OwnSlots() (owns func(slot uint16) bool, redirects bool)
	// Confirm returns how many replicas have the changes made so far. It waits briefly for the requested number of
	// replicas to confirm. The result `lost` is true if a failover may have lost changes that were made shortly before
	// the given time.
	Confirm(enough int, since time.Time) (replicas int, lost bool)
	// ConfirmSynced is like Confirm, but makes the replicas sync their logs and counts the replicas that have the changes
	// on disk.
	ConfirmSynced(enough int, since time.Time) (replicas int, lost bool)
	// ShareDefinitions sends changed users and functions to the live nodes, and waits for those nodes to respond. If
	// `save` is set, the nodes also write their ACL files.
	ShareDefinitions(save bool) error
	// Publish sends a message to the other nodes' subscribers. It returns false if too many messages are in flight.
	Publish(loop int, command string, channel, message []byte) bool
}

const (
	errScriptForeignKey = "ERR Script attempted to access a non local key in a cluster node"
	errSelectInCluster  = "ERR SELECT is not allowed in cluster mode"
	errOtherDatabase    = "ERR the node has joined a cluster, which has only database 0: SELECT 0"
)

// isMember reports whether the node belongs to a cluster of any kind.
func (srv *Server) isMember() bool { return srv.env.Cluster != nil && srv.env.Cluster.Member() }

// speaksCluster reports whether the node's clients use the protocol of Redis Cluster.
func (w *worker) speaksCluster() bool {
	_, redirects := w.ownSlots()
	return redirects
}

// mode returns the server's mode, as HELLO and INFO name it.
func (w *worker) mode() string {
	if w.speaksCluster() {
		return "cluster"
	}
	return "standalone"
}

// InCluster reports whether the node belongs to a cluster that routes requests by key. Such a cluster has only database
// 0.
func (s *session) InCluster() bool {
	return s.worker.server.isMember() && !s.worker.server.env.Cluster.Whole()
}

// Abandon cancels a blocked or postponed command, unless its reply is ready.
func (s *session) Abandon() {
	s.forgetPostponed()
	s.GiveUp()
}

// ownSlots returns the slots that this node owns. The result `hides` is true if the node hides the keys of the slots
// that it only replicates.
func (w *worker) ownSlots() (owns func(slot uint16) bool, hides bool) {
	if !w.server.isMember() {
		return nil, false
	}
	return w.server.env.Cluster.OwnSlots()
}

// walkSlot calls f for each local key in the slot given as the argument of a CLUSTER subcommand. It returns false after
// an error.
func walkSlot(c *command.Call, invalid string, f func(name []byte)) bool {
	s := of(c)
	if !s.InCluster() {
		noCluster(c)
		return false
	}
	n, ok := c.IntArg(2)
	if !ok {
		return false
	}
	if n < 0 || n >= slots.Count {
		c.Error(invalid)
		return false
	}
	w, slot := s.worker, uint16(n)
	if owns, _ := w.server.env.Cluster.OwnSlots(); !owns(slot) {
		return true
	}
	if !w.locked {
		w.space.SetTime(c.NowMS)
	}
	for cursor, end := w.server.env.Store.SlotCursors(slot); ; {
		cursor = w.space.Walk(cursor, walkBuckets, func(name []byte, _ object.Type) {
			if slots.Of(name) == slot {
				f(name)
			}
		})
		if cursor == 0 || cursor >= end {
			return true
		}
	}
}

func countKeysInSlot(c *command.Call) {
	n := int64(0)
	if walkSlot(c, "ERR Invalid slot", func([]byte) { n++ }) {
		c.Int(n)
	}
}

func getKeysInSlot(c *command.Call) {
	const invalid = "ERR Invalid slot or number of keys"
	most, ok := c.IntArg(3)
	if !ok {
		return
	}
	if most < 0 {
		c.Error(invalid)
		return
	}
	mark, n := c.Mark(), 0
	if walkSlot(c, invalid, func(name []byte) {
		if int64(n) < most {
			c.Bulk(name)
			n++
		}
	}) {
		c.InsertArray(mark, n)
	}
}

// OwnsKey reports whether a command may use the given key. `routed` is the key by which the command was routed to this
// node. That key's slot stays usable until the turn ends, even if the slot is being handed over.
func (s *session) OwnsKey(routed, key []byte) bool {
	slot := slots.Of(key)
	return routed != nil && slots.Of(routed) == slot || s.worker.server.env.Cluster.Owns(slot)
}

// HasPartialKeyspace reports whether this node holds only a part of the keys that its clients see.
func (s *session) HasPartialKeyspace() bool {
	return s.InCluster() && s.worker.server.env.Cluster.Partial()
}

// clusterRefusesScript returns the error for a command that a script cannot run on this node, or "".
// `script` holds the arguments of the EVAL or FCALL.
func (s *session) clusterRefusesScript(script [][]byte, row *command.Spec, args [][]byte) string {
	if !s.InCluster() {
		return ""
	}
	if row.SpansKeyspace() && s.HasPartialKeyspace() {
		return "ERR '" + row.Name + "' is not allowed from a script in a cluster: it would reach only the keys of one node"
	}
	var routed []byte
	if n, _ := strconv.Atoi(string(script[2])); n > 0 {
		routed = script[3]
	}
	w := s.worker
	w.keys, _ = row.AppendKeys(w.keys[:0], args)
	for _, k := range w.keys {
		if k.Access&command.NotKey == 0 && !s.OwnsKey(routed, args[k.Arg]) {
			return errScriptForeignKey
		}
	}
	return ""
}
