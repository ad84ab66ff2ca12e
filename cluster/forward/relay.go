package forward

import (
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// Redis clients that do not speak Redis Cluster see one keyspace. A request goes to the owner of its keys. Some
// commands are split by key, and commands that concern all keys go to all nodes.

// Link protocols for forwarded Redis requests.
const (
	Redis2 Protocol = 4 // RESP2
	Redis3 Protocol = 5
)

// Error replies for proxied requests.
const (
	redisAway      = "-ERR the node that has this key cannot be reached\r\n"
	redisBroken    = "-ERR the connection to the node that has this key broke\r\n"
	redisMalformed = "-ERR unexpected reply from another node\r\n"
	redisMixed     = "-EXECABORT Transaction discarded because its keys are on another node, and it has a command that concerns this node or connection.\r\n"
	redisRevoked   = "-EXECABORT Transaction discarded because the user's ACL no longer allows one of its commands.\r\n"
	redisNoACL     = "-ERR the node that has this key runs an older version, which cannot apply the user's ACL to this command\r\n"
)

// broadcastCommands maps the commands that run on all nodes to how their replies are merged.
var broadcastCommands = map[string]mergeKind{
	"publish": mergeSum, "spublish": mergeSum,
	"script|load": mergeSame, "script|flush": mergeSame, "function|load": mergeSame, "function|delete": mergeSame, "function|flush": mergeSame, "function|restore": mergeSame,
	"pubsub|numsub": mergeCounts, "pubsub|shardnumsub": mergeCounts, "pubsub|numpat": mergeSum, "pubsub|channels": mergeUnion, "pubsub|shardchannels": mergeUnion,
}

// splitCommands lists the commands whose keys may be in several slots.
var splitCommands = map[string]mergeKind{"mget": mergeArray, "del": mergeSum, "unlink": mergeSum, "exists": mergeSum, "touch": mergeSum}

// A relay forwards one Redis client's requests to other nodes.
type relay struct {
	*session // embedded to provide the field `turn`
	queue    []byte
	scripts  []script     // those that the queued requests name
	queued   int          // requests since MULTI
	node     route.NodeID // owner of the queued requests' keys; 0: no keys so far
	slot     uint16
	local    bool // a queued command concerns this node or this connection
	watch    watch
}

func (c *Cluster) newRelay(loop int, peer wire.Peer) *relay {
	return &relay{session: &session{loop: c.loops[loop], fd: peer.FD, protocol: Redis2}}
}

// tryRelay sends a request to other nodes if it must run there. Otherwise the local session must run it.
func (s *redisSession) tryRelay(row *command.Spec, args [][]byte, out *wire.Out) (done bool) {
	table := s.routedBy
	if table == nil || !s.localSession.May(args) {
		return false
	}
	if row.Name == "ssubscribe" || row.Name == "sunsubscribe" { // messages come to the client's node, as for any channel
		s.relay.local = s.relay.local || s.multi
		return false
	}
	if s.multi {
		return s.relayQueued(table, row, args, out)
	}
	if how, spans := keyspaceCommands[row.Name]; spans && s.proxy {
		return s.relay.turn == nil && s.relayKeyspace(table, row, how, args, out)
	}
	how, broadcasts := broadcastCommands[row.Name]
	if row.Name == "dbsize" {
		how, broadcasts = mergeSum, true
	}
	if t := s.relay.turn; broadcasts && t != nil && !t.parts[len(t.parts)-1].target.Anywhere {
		return false // it must not overtake a request that runs on another node, or is retried
	}
	if broadcasts {
		s.relayAll(table, row, how, args, out)
		return true
	}
	if row.Name == "info" && len(args) > 1 && command.Equal(args[1], command.EveryNode) {
		s.relayAll(table, row, mergeList, args, out)
		return true
	}
	if s.keys, _ = row.AppendKeys(s.keys[:0], args); len(s.keys) == 0 {
		return false
	}
	slot := route.Slot(args[s.keys[0].Arg])
	for _, k := range s.keys[1:] {
		if route.Slot(args[k.Arg]) == slot {
			continue
		}
		if how, ok := splitCommands[row.Name]; ok {
			s.relaySplit(table, row, how, args, out)
			return true
		}
		s.replyInOrder(out, redisCross)
		return true
	}
	owner := table.Owner(slot)
	here := owner == s.cluster.env.Self() && s.cluster.env.Ready(slot)
	switch {
	case row.Name == "watch":
		return s.relay.turn == nil && s.relayWatch(table, row, args, slot, here, out)
	case here && s.relay.turn == nil:
		return false
	case mayBlock(row, args):
		if here || s.relay.turn != nil {
			return false // the request runs after all earlier requests are answered
		}
		p := s.dedicatedPart(table, row, slot, out)
		if p.blocking, p.reads = newBlockedCommand(row, args, out.NowMS), true; row.Name == "xread" {
			p.blocking.findStreamEnds(s.keys)
		}
		s.relay.sendBlocking(p, owner, args)
		return true
	}
	p := s.relayPart(table, row, slot, out)
	p.text, p.scripts = s.appendForwarded(p.text, row, args), s.appendScript(p.scripts, row, args)
	s.relay.sendPart(p, owner)
	return true
}

// appendForwarded appends a request for another node. This node has checked the command and its named keys against the
// user's ACL. If the command may access other keys, the request includes the ACL rules.
func (s *redisSession) appendForwarded(b []byte, row *command.Spec, args [][]byte) []byte {
	if row.ChecksACLWhileRunning() {
		if name, rules := s.localSession.Restrictions(); rules != "" {
			args = append([][]byte{[]byte(command.AsUser), []byte(name), []byte(rules)}, args...)
		}
	}
	return appendRequest(b, args...)
}

// replyInOrder writes a reply after those of all earlier requests.
func (s *redisSession) replyInOrder(out *wire.Out, text string) {
	if s.silent {
		return
	}
	if s.relay.turn != nil {
		out = s.relay.turn.localOut(s.relay.loop, out)
	}
	out.Buf = append(out.Buf, text...)
}

// appendOwnRequest appends a request that no client has spelled, so `name` is the command's original name.
func (c *Cluster) appendOwnRequest(b []byte, name string, args ...[]byte) []byte {
	return appendRequest(b, append([][]byte{[]byte(c.env.RedisName(name))}, args...)...)
}

func appendRequest(b []byte, args ...[]byte) []byte {
	b = fmt.Appendf(b, "*%d\r\n", len(args))
	for _, a := range args {
		b = append(append(fmt.Appendf(b, "$%d\r\n", len(a)), a...), '\r', '\n')
	}
	return b
}

// relayPart adds a part for a single-slot request to the turn.
func (s *redisSession) relayPart(table *route.Table, row *command.Spec, slot uint16, out *wire.Out) *part {
	s.relay.begin(out)
	return s.newRelayPart(table, row, slot)
}

// newRelayPart is like relayPart, for a turn that has begun.
func (s *redisSession) newRelayPart(table *route.Table, row *command.Spec, slot uint16) *part {
	s.relay.protocol = Redis2
	if s.localSession.Modern() {
		s.relay.protocol = Redis3
	}
	p := s.relay.newPart(table, &request{slot: slot, reads: row != nil && onlyReads(row)})
	p.redis, p.quiet = true, s.silent
	return p
}

// onlyReads reports whether a command may be repeated. Scripts lack the Write flag, although they may write.
func onlyReads(row *command.Spec) bool {
	return row.Flags&command.Write == 0 && (!row.Scripts || row.Flags&command.ReadOnly != 0)
}

// relaySplit sends a request for each key.
func (s *redisSession) relaySplit(table *route.Table, row *command.Spec, how mergeKind, args [][]byte, out *wire.Out) {
	for i, key := range args[1:] {
		slot := route.Slot(key)
		p := s.relayPart(table, row, slot, out)
		if i == 0 {
			p.merge, p.partCount = how, len(args)-1
		}
		p.text = appendRequest(p.text, args[0], key)
		s.relay.sendPart(p, table.Owner(slot))
	}
}

// relayAll sends a request to all nodes.
func (s *redisSession) relayAll(table *route.Table, row *command.Spec, how mergeKind, args [][]byte, out *wire.Out) {
	nodes := s.liveNodes()
	if row.Name == "dbsize" { // a Redis Cluster client adds up the counts of all nodes itself
		nodes = []route.NodeID{s.cluster.env.Self()}
	}
	for i, id := range nodes {
		p := s.relayPart(table, nil, 0, out)
		p.target.Anywhere = true
		if i == 0 {
			p.merge, p.partCount = how, len(nodes)
		}
		s.setNodeRequest(p, row, args)
		s.relay.sendPart(p, id)
	}
}

// setNodeRequest sets a part's text to a request without keys. DBSIZE is replaced, because it would count replicas.
func (s *redisSession) setNodeRequest(p *part, row *command.Spec, args [][]byte) {
	if row.Name != "dbsize" {
		p.text = appendRequest(p.text, args...)
		return
	}
	p.text = append(p.text, s.env.Count...)
	p.target.Protocol, p.target.Stream = s.env.CountProtocol, uint32(s.env.CountProtocol)*streamsOf
}

// liveNodes returns the live nodes in a stable order.
func (s *redisSession) liveNodes() (list []route.NodeID) {
	_, nodes := s.env.Nodes()
	for _, n := range nodes {
		if n.Alive {
			list = append(list, n.ID)
		}
	}
	slices.Sort(list)
	return list
}

// relayQueued records a request after MULTI. The first key decides where EXEC runs. The local session queues the
// requests too, and reports their errors.
func (s *redisSession) relayQueued(table *route.Table, row *command.Spec, args [][]byte, out *wire.Out) bool {
	r := s.relay
	if row.Name == "exec" || row.Name == "discard" || row.Name == "multi" {
		return false
	}
	if row.Name == "watch" { // the local session refuses it, and the transaction continues
		return false
	}
	if row.SpansKeyspace() && s.localSession.HasPartialKeyspace() {
		s.multiFailed = true
		s.replyInOrder(out, "-ERR '"+row.Name+"' is not allowed inside a transaction in a cluster: it would reach only the keys of one node\r\n")
		return true
	}
	var wellFormed bool
	s.keys, wellFormed = row.AppendKeys(s.keys[:0], args)
	for _, k := range s.keys {
		slot := route.Slot(args[k.Arg])
		if r.node != 0 && slot != r.slot {
			s.multiFailed = true
			s.replyInOrder(out, redisCross)
			return true
		}
		r.node, r.slot = table.Owner(slot), slot
	}
	r.scripts = s.appendScript(r.scripts, row, args)
	s.localSession.NoteRelayed(row, args) // only EXEC decides where the transaction runs
	r.local = r.local || wellFormed && len(s.keys) == 0 && !isPortable(row)
	r.queue, r.queued = s.appendForwarded(r.queue, row, args), r.queued+1
	return false
}

// isPortable reports whether a command without keys may run in a transaction on another node. Commands such
// as AUTH, HELLO, SUBSCRIBE and CONFIG are not portable: they would change that node, or a session that other clients
// share.
func isPortable(row *command.Spec) bool {
	switch row.Name {
	case "ping", "echo", "time", "select", "unwatch", "publish", "info", "script|load", "script|exists":
		return true
	}
	return row.Scripts
}

// relayExec runs a transaction on the owner of its keys. It returns false if the local session must run it.
func (s *redisSession) relayExec(out *wire.Out) bool {
	r, table := s.relay, s.cluster.env.Router.Load()
	if r.node != 0 && table != nil && (r.watch.away != nil || table.Owner(r.slot) != s.cluster.env.Self() || !s.cluster.env.Ready(r.slot)) {
		switch {
		case r.local && (r.watch.away != nil || table.Owner(r.slot) != s.cluster.env.Self()):
			s.abortExec(redisMixed, out)
			return true
		case !s.localSession.MayRunQueued():
			s.abortExec(redisRevoked, out)
			return true
		}
	}
	if done, known := s.execWatched(table, out); known {
		return done
	}
	if r.node == 0 || table == nil || table.Owner(r.slot) == s.cluster.env.Self() && s.cluster.env.Ready(r.slot) {
		return false
	}
	r.sendPart(s.execPart(table, out), table.Owner(r.slot))
	return true
}

// execPart returns a part with the whole transaction, and discards the transaction in the local session.
func (s *redisSession) execPart(table *route.Table, out *wire.Out) *part {
	r := s.relay
	s.localSession.DiscardTransaction()
	p := s.relayPart(table, nil, r.slot, out)
	p.reads, p.merge, p.partCount, p.skip = false, mergeSkip, 1, r.queued+1
	p.scripts = append(p.scripts, r.scripts...)
	p.text = s.cluster.appendOwnRequest(append(s.cluster.appendOwnRequest(p.text, "MULTI"), r.queue...), "EXEC")
	return p
}
