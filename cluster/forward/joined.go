package forward

import (
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/wire"
)

// While a node is in no cluster, a Redis client's input goes to the local session unparsed. What the client has begun
// by the time the node joins must not be finished there, because its keys may belong to other nodes.

// passesThrough reports whether all input goes to the local session: the node is not in a cluster, or was not in one
// when the request began.
func (s *redisSession) passesThrough() bool {
	return (s.cluster.env.Self() == 0 || s.localSession.Partial()) && len(s.localInput) == 0 && !s.input.Partial()
}

// feedUnrouted is Feed for a session that passes its input through. A request that began before the node joined cannot
// be routed, so it closes the connection if other nodes own slots.
func (s *redisSession) feedUnrouted(in []byte, out *wire.Out) (n int, next wire.Next) {
	env := &s.cluster.env
	if table := env.Router.Load(); table != nil && env.Self() != 0 && s.localSession.Partial() && !s.relay.loop.ownsAll(table) {
		return len(in), wire.Close
	}
	if s.wasUnrouted = true; !s.localSession.Waits() {
		s.endWaiting()
	}
	n, next = s.localSession.Feed(in, out)
	s.hasUnread = n < len(in) && s.localSession.Waits()
	if args := s.localSession.Blocked(); args != nil && s.blocked == nil {
		if row := s.localSession.Command(args); row != nil {
			s.multi = false // it may be left over from an earlier cluster
			s.trackBlocking(row, args, out.NowMS)
		}
	}
	return n, next
}

// beginRouting makes a transaction or watch from before the join fail at EXEC, because its keys are unknown.
func (s *redisSession) beginRouting() {
	s.relay.endWatch()
	s.multi, s.relay.watch.isUnrouted = s.localSession.Transaction()
	s.wasUnrouted, s.multiFailed, s.execSlots = false, s.multi, s.execSlots[:0]
}

// ownsAll reports whether no other node owns a slot.
func (l *loop) ownsAll(table *route.Table) bool {
	owners := l.owners.of(table)
	return len(owners) == 1 && owners[0].node == l.cluster.env.Self()
}
