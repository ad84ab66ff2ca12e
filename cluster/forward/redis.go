package forward

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// If a client that speaks Redis Cluster asks for another node's key, it gets MOVED with the owner's address. The
// client's other requests run in the local session, as on a standalone node.

// RedisNode describes a member to Redis clients.
type RedisNode struct {
	ID      route.NodeID
	Address string // host:port; empty if the node does not serve Redis
	Alive   bool

	Generation int64 // changes when the node restarts

	// LostIn is the current table if the node is down and has no log. Under an older table, a replica may have its keys.
	LostIn *route.Table
}

// A LocalRedisSession is a Redis client's session on this node.
type LocalRedisSession interface {
	wire.Killable
	wire.Interrupting
	wire.Buffering
	link.Postponer
	Postponed() [][]byte       // the request that Withdraw would cancel
	Blocked() [][]byte         // the command that GiveUp would cancel, with IDs in place of XREAD's "$"
	Known() bool               // the client is authenticated
	Waits() bool               // a request is blocked; further input is left unread
	Partial() bool             // the session holds the beginning of a long request
	Limit(input *resp.Request) // applies the client's current request limits to input
	May(args [][]byte) bool    // the client is allowed to run the request now
	GiveUp() bool              // cancels a blocked command without a reply; returns false if the command already has a reply
	TrackDeliveries(to command.Deliveries, client uint64)
	SettleDeliveries()
	HasOpenDeliveries() bool
	ShowAsReplica(masterHost string, masterPort int)
	Abandon()                    // cancels a blocked or postponed command, unless it has a reply
	Modern() bool                // the client speaks RESP3
	DiscardTransaction()         // like DISCARD, without a reply
	WriteMessages(out *wire.Out) // writes the messages and invalidations that have arrived for the client

	DropsReply() bool // CLIENT REPLY suppresses the reply to the next request
	ReplyDropped()    // that request was handled without the local session

	Transaction() (isOpen, watches bool) // the client has sent MULTI; it watches keys
	HasFailedTransaction() bool          // a request since MULTI was refused
	MayRunQueued() bool                  // the user's current ACL allows all requests since MULTI
	Command(args [][]byte) *command.Spec // the command of a request; nil: unknown
	Restrictions() (name, rules string)  // the ACL of the client's user; empty rules allow everything
	BeginRequest()                       // precedes the other calls that concern a request
	HasPartialKeyspace() bool            // other nodes own some of the keys that the client sees

	NoteRelayed(row *command.Spec, args [][]byte) // for CLIENT TRACKING: another node runs this request
	NoteAnswered()                                // for CLIENT CACHING: the request was answered without the local session
	InvalidateRelayed()                           // the client has the replies to those requests
	ForgetRelayed()                               // those requests belonged to a transaction that has not been relayed

	CacheScript(text []byte)
	FindScript(sha []byte) (text string, flushes int64, ok bool)
}

// RedisEnv holds the services that Redis sessions use in addition to Env.
type RedisEnv struct {
	Open  func(loop int, peer wire.Peer) LocalRedisSession
	Nodes func() (cluster string, nodes []RedisNode)

	Proxy         func() bool // clients do not speak Redis Cluster, so requests are proxied
	Count         []byte      // the request that asks a node how many keys it owns; its link protocol is CountProtocol
	CountProtocol uint8

	OneOwner   func() bool        // one node owns all slots
	Deliveries command.Deliveries // nil if replies never wait for the replicas

	// SentinelMaster returns the address that Sentinel's clients receive while this node is the owner. It is nil if
	// Sentinel is not served.
	SentinelMaster func() string
}

// A redisSession wraps a Redis client's local session and redirects or proxies requests for other nodes' keys.
type redisSession struct {
	cluster       *Cluster
	env           *RedisEnv
	peer          wire.Peer
	localSession  LocalRedisSession
	current       link.TunnelSession // localSession, or the tunnel that has replaced it
	whole         wholeState
	input         resp.Request
	localInput    []byte // a request that the local session has not consumed yet
	hasUnread     bool   // input is unread because the local session is blocked
	keys          []command.KeyRef
	multi         bool         // between MULTI and EXEC
	execSlots     []uint16     // of the watched and queued keys, if the client speaks Redis Cluster
	lastExecSlots []uint16     // of the last transaction
	routedBy      *route.Table // the table by which the last request was routed
	multiFailed   bool         // a request since MULTI was refused
	wasUnrouted   bool         // the local session has received requests without a slot table; see joined.go
	silent        bool         // the current request gets no reply
	proxy         bool         // the client sees one keyspace
	relay         *relay
	pending       [][]byte        // a request that runs once all earlier requests are answered
	blocked       *blockedCommand // a request that may be blocked in the local session
}

// OpenRedis creates the session for a new Redis connection.
func (c *Cluster) OpenRedis(env *RedisEnv, loop int, peer wire.Peer) wire.Session {
	local := env.Open(loop, peer)
	c.Connections.Add(loop, peer.FD)
	return &redisSession{cluster: c, env: env, peer: peer, localSession: local, current: local, proxy: env.Proxy(), relay: c.newRelay(loop, peer)}
}

// Feed implements wire.Session.
func (s *redisSession) Feed(in []byte, out *wire.Out) (n int, next wire.Next) {
	if s.isWhole() {
		return s.feedWhole(in, out)
	}
	if s.whole.used = true; s.passesThrough() {
		return s.feedUnrouted(in, out)
	}
	if s.relay.waits {
		s.hasUnread = s.hasUnread || len(in) > 0
		return 0, s.relay.wait(out)
	}
	for next = s.feedLocal(out); s.canContinue(next) && s.pending == nil && !s.relay.turn.isExclusive(); {
		if out.Full() {
			return n, s.endRelay(wire.Full, out)
		}
		if t := s.relay.turn; t != nil && len(t.parts) >= s.relay.loop.partsLimit() {
			next = wire.Yield
			break
		}
		s.localSession.Limit(&s.input)
		used, whole, err := s.input.Parse(in[n:])
		n += used
		if err != nil {
			s.replyInOrder(out, "-ERR "+err.Error()+"\r\n")
			return len(in), s.endRelay(wire.Close, out)
		}
		if !whole {
			return n, s.endRelay(next, out)
		}
		if len(s.input.Args) > 0 {
			s.request(s.input.Args, out)
		}
		if len(s.localInput) > 0 {
			next = s.feedLocal(out)
		}
	}
	s.hasUnread = n < len(in)
	if next = s.endRelay(next, out); next == wire.More && s.hasUnread { // nothing else would resume the session
		s.hasUnread, next = false, wire.Yield
	}
	return n, next
}

// endRelay ends the current turn, if any, and waits for its replies.
func (s *redisSession) endRelay(next wire.Next, out *wire.Out) wire.Next {
	for s.relay.turn != nil {
		if next = s.relay.endTurn(next, out); s.relay.waits {
			return next
		}
		if s.invalidateRelayed(); s.pending != nil {
			next = s.runPending(out)
		}
	}
	return next
}

// invalidateRelayed follows the replies of other nodes. The keys of a queued transaction wait for the reply to EXEC.
func (s *redisSession) invalidateRelayed() {
	if !s.multi {
		s.localSession.InvalidateRelayed()
	}
}

// runPending runs the request that waited for the replies of other nodes.
func (s *redisSession) runPending(out *wire.Out) (next wire.Next) {
	args := s.pending
	s.pending = nil
	s.request(args, out)
	if len(s.localInput) > 0 {
		next = s.feedLocal(out)
	}
	return next
}

// canContinue reports whether another request can be parsed, given the local session's result. A session that only
// listens for messages is not blocked.
func (s *redisSession) canContinue(next wire.Next) bool {
	return (next == wire.More || next == wire.Park || next == wire.Sleep) && len(s.localInput) == 0 && !s.localSession.Waits()
}

// feedLocal feeds the queued request, if any, to the local session.
func (s *redisSession) feedLocal(out *wire.Out) wire.Next {
	for {
		n, next := s.localSession.Feed(s.localInput, out)
		if s.localInput = s.localInput[:copy(s.localInput, s.localInput[n:])]; len(s.localInput) == 0 && cap(s.localInput) > textKept {
			s.localInput = nil
		}
		if next != wire.More || n == 0 || len(s.localInput) == 0 {
			return next
		}
	}
}

// queueLocal re-encodes a parsed request and queues it for the local session.
func (s *redisSession) queueLocal(args [][]byte) { s.localInput = appendRequest(s.localInput, args...) }

// Redis Cluster's error replies.
const (
	redisCross   = "-CROSSSLOT Keys in request don't hash to the same slot\r\n"
	redisLater   = "-TRYAGAIN The slot is on its way to this node\r\n"
	redisDown    = "-CLUSTERDOWN Hash slot not served\r\n"
	redisAbort   = "-EXECABORT Transaction discarded because of previous errors.\r\n"
	redisNoMulti = "-ERR Command not allowed inside a transaction\r\n"
	redisOK      = "+OK\r\n"
)

// request answers or relays a parsed request, or queues it for the local session.
func (s *redisSession) request(args [][]byte, out *wire.Out) {
	mark := out.Mark()
	s.silent = s.localSession.DropsReply()
	if s.dispatch(args, out); len(s.localInput) == 0 && s.pending == nil {
		if s.localSession.NoteAnswered(); s.silent {
			out.Rewind(mark)
			s.localSession.ReplyDropped()
		}
	}
	s.silent = false
}

func (s *redisSession) dispatch(args [][]byte, out *wire.Out) {
	s.localSession.BeginRequest()
	s.endWaiting()
	table := s.cluster.env.Router.Load()
	if s.relay.turn != nil && table != s.routedBy { // it could overtake a request that the former owner refuses
		s.pending = cloneArgs(args)
		return
	}
	if s.routedBy = table; table == nil {
		s.wasUnrouted = true
	} else if s.wasUnrouted {
		s.beginRouting()
	}
	row := s.localSession.Command(args)
	relays := row != nil && (s.proxy || !s.multi && (row.Name == "publish" || row.Name == "dbsize" && !s.lacksKeys())) // Redis Cluster broadcasts PUBLISH, too
	if relays && s.localSession.Known() && s.tryRelay(row, args, out) {
		s.localSession.NoteRelayed(row, args)
		return
	}
	if s.relay.turn != nil {
		s.pending = cloneArgs(args)
		return
	}
	if row == nil || !s.localSession.Known() { // an unauthenticated client learns nothing about the cluster
		s.multiFailed = s.multi
		s.queueLocal(args)
		return
	}
	switch row.Name {
	case "multi", "exec", "discard", "unwatch", "reset":
		if s.localSession.May(args) {
			break
		}
		if s.multiFailed = s.multi; s.multi && row.Name == "exec" { // the local session refuses it, and aborts
			s.multi, s.execSlots = false, s.execSlots[:0]
			s.relay.endWatch()
		}
		s.queueLocal(args)
		return
	}
	switch row.Name {
	case "multi":
		if !s.multi {
			s.localSession.ForgetRelayed()
			s.multi, s.multiFailed = true, false
			s.relay.beginQueue(s.cluster.env.Router.Load())
		}
	case "exec", "discard":
		if !s.multi { // the local session reports the error, and a watch stays
			break
		}
		refusal := redisAbort
		if !s.multiFailed && !s.localSession.HasFailedTransaction() {
			if refusal = s.redirectExec(); s.relay.watch.isUnrouted {
				refusal = string(abortedExecReply(s.localSession.Modern()))
			}
		}
		if s.lastExecSlots = append(s.lastExecSlots[:0], s.execSlots...); s.relay.node != 0 && s.proxy {
			s.lastExecSlots = append(s.lastExecSlots, s.relay.slot)
		}
		s.multi, s.multiFailed, s.execSlots = false, false, s.execSlots[:0]
		if refusal != "" && row.Name == "exec" {
			s.abortExec(refusal, out)
			return
		}
		if row.Name == "exec" && s.proxy && s.relayExec(out) {
			return
		}
		s.relay.endWatch()
		s.localSession.ForgetRelayed()
	case "unwatch", "reset":
		if s.multi = s.multi && row.Name != "reset"; !s.multi {
			s.execSlots = s.execSlots[:0]
			s.relay.endWatch()
		}
	case "readonly", "readwrite", "asking":
		if !s.refuseInMulti(out) {
			out.Buf = append(out.Buf, redisOK...)
		}
		return
	}
	if strings.HasPrefix(row.Name, "cluster") && !readsSlot(row) && (row.Run == nil || s.localSession.May(args)) { // otherwise the local session refuses it
		if !s.refuseInMulti(out) {
			s.clusterCommand(args, out)
		}
		return
	}
	if s.proxy {
		s.trackBlocking(row, args, out.NowMS)
		s.queueLocal(args)
		return
	}
	if answer := s.redirect(row, args); answer != "" {
		s.multiFailed = s.multi
		out.Buf = append(out.Buf, answer...)
		return
	}
	s.trackBlocking(row, args, out.NowMS)
	s.queueLocal(args)
}

// refuseInMulti fails the transaction, if there is one, for a command that the local session cannot queue.
func (s *redisSession) refuseInMulti(out *wire.Out) bool {
	if s.multi {
		s.multiFailed, out.Buf = true, append(out.Buf, redisNoMulti...)
	}
	return s.multi
}

// abortExec answers EXEC with an error.
func (s *redisSession) abortExec(text string, out *wire.Out) {
	s.relay.endWatch()
	s.localSession.DiscardTransaction()
	out.Buf = append(out.Buf, text...)
}

// redirect returns MOVED or another error if this node does not serve a request's keys. It returns "" if this node
// serves them. A request without keys is refused only if it would take incomplete data for complete.
func (s *redisSession) redirect(row *command.Spec, args [][]byte) string {
	table := s.cluster.env.Router.Load()
	if table == nil || !row.ArityOK(len(args)) {
		return ""
	}
	if s.keys, _ = row.AppendKeys(s.keys[:0], args); len(s.keys) == 0 {
		if coversAllKeys(row.Name) && s.lacksKeys() {
			return redisLater
		}
		return ""
	}
	slot := route.Slot(args[s.keys[0].Arg])
	for _, k := range s.keys[1:] {
		if route.Slot(args[k.Arg]) != slot {
			return redisCross
		}
	}
	answer := s.redirectSlot(table, slot)
	if answer == "" && (s.multi || row.Name == "watch") && !slices.Contains(s.execSlots, slot) {
		s.execSlots = append(s.execSlots, slot)
	}
	return answer
}

// lacksKeys calls Env.IsIncomplete.
func (s *redisSession) lacksKeys() bool {
	return s.cluster.env.IsIncomplete != nil && s.cluster.env.IsIncomplete()
}

// coversAllKeys reports whether a command that names no key may read or delete any key of the node.
func coversAllKeys(name string) bool {
	switch name {
	case "scan", "keys", "dbsize", "randomkey", "sync", "psync", "flushall", "flushdb",
		"cluster|countkeysinslot", "cluster|getkeysinslot", "eval", "eval_ro", "evalsha", "evalsha_ro", "fcall", "fcall_ro":
		return true
	}
	return false
}

// redirectExec is like redirect for EXEC. A slot may have moved since its keys were watched or queued.
func (s *redisSession) redirectExec() (answer string) {
	table := s.cluster.env.Router.Load()
	for i := 0; i < len(s.execSlots) && table != nil && answer == ""; i++ {
		answer = s.redirectSlot(table, s.execSlots[i])
	}
	return answer
}

func (s *redisSession) redirectSlot(table *route.Table, slot uint16) string {
	owner := table.Owner(slot)
	if owner == s.cluster.env.Self() {
		if !s.cluster.env.Ready(slot) {
			return redisLater
		}
		return ""
	}
	_, nodes := s.env.Nodes()
	for _, n := range nodes {
		if n.ID == owner && n.Address != "" {
			return fmt.Sprintf("-MOVED %d %s\r\n", slot, n.Address)
		}
	}
	return redisDown
}

// Resume implements wire.Parked.
func (s *redisSession) Resume(out *wire.Out) wire.Next {
	if s.current.Killed() {
		return s.resumeKilled(out)
	}
	if s.isWhole() {
		return s.resumeWhole(out)
	}
	if s.withdrawPostponed() || s.hasMoved(out.NowMS) {
		next := s.endRelay(s.runPending(out), out)
		if !s.relay.waits && s.hasUnread && s.canContinue(next) {
			s.hasUnread, next = false, wire.More
		}
		return next
	}
	next := s.resumeRelay(out)
	if s.relay.waits && s.relay.turn.blocks() { // a blocking command may wait for ever
		s.localSession.WriteMessages(out)
	}
	return next
}

// resumeRelay writes the replies of other nodes, if they have arrived, and then resumes the local session.
func (s *redisSession) resumeRelay(out *wire.Out) wire.Next {
	if s.relay.waits {
		if s.relay.turn.batch.Pending() {
			return s.relay.wait(out)
		}
		if next := s.relay.finishTurn(out); s.relay.waits || next == wire.Close || next == wire.Cut {
			return next
		}
		if s.invalidateRelayed(); s.pending != nil {
			if next := s.endRelay(s.runPending(out), out); s.relay.waits {
				return next
			}
		}
	}
	next := s.localSession.Resume(out)
	if len(s.localInput) > 0 && !s.localSession.Waits() && (next == wire.More || next == wire.Sleep) {
		next = s.feedLocal(out)
	}
	if s.hasUnread && s.canContinue(next) {
		s.hasUnread = false
		return wire.More
	}
	return next
}

// Killed implements wire.Killable. It is called only while output is pending.
func (s *redisSession) Killed() bool {
	return s.current.Killed() || s.whole.tunnel == nil && s.cluster.Connections.Cutting()
}

// Interrupts implements wire.Interrupting.
func (s *redisSession) Interrupts() bool { return s.current.Interrupts() }

// OutputBudget implements wire.Buffering.
func (s *redisSession) OutputBudget() *wire.Budget { return s.current.OutputBudget() }

// OutputWaits implements wire.Buffering.
func (s *redisSession) OutputWaits(bytes, nowMS int64) bool {
	return s.current.OutputWaits(bytes, nowMS)
}

// OutputDropped implements wire.Buffering.
func (s *redisSession) OutputDropped(bytes int64) { s.current.OutputDropped(bytes) }

// Body implements wire.Session.
func (s *redisSession) Body(dst [][]byte) [][]byte {
	if s.input.Partial() {
		if room := s.input.Room(); len(room) > 0 {
			return append(dst, room)
		}
		return dst
	}
	if s.passesThrough() || s.isWhole() {
		return s.current.Body(dst)
	}
	return dst
}

// Filled implements wire.Session.
func (s *redisSession) Filled(n int, out *wire.Out) wire.Next {
	if s.input.Partial() {
		s.input.Filled(n)
		return wire.More
	}
	return s.localSession.Filled(n, out)
}

// Close implements wire.Session.
func (s *redisSession) Close(why wire.Reason) {
	if s.relay.turn != nil { // not recycled: its calls are still in flight
		s.relay.turn.drop()
		s.relay.turn = nil
	}
	for i := range s.relay.dedicated {
		s.relay.closeDedicated(&s.relay.dedicated[i])
	}
	s.endWaiting()
	s.cluster.Connections.Remove(s.peer.FD)
	if t := s.whole.tunnel; t != nil && s.current != link.TunnelSession(t) {
		t.Close(why)
	}
	if w := s.whole.client; w != nil {
		w.close(why)
	}
	s.current.Close(why)
}
