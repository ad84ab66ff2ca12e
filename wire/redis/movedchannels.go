package redis

import (
	"slices"

	"github.com/pandabeardb/panda/slab/slots"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// In Redis Cluster, the messages of a shard channel reach only the owner of the channel's slot. When the slot moves, the
// node ends the subscriptions with a `sunsubscribe` message, so that the clients subscribe again on the new owner.

// noteMovedChannels ends the subscriptions to the shard channels of other nodes.
func (srv *Server) noteMovedChannels() {
	owns, redirects := srv.env.Cluster.OwnSlots()
	if !redirects {
		return
	}
	srv.hub.Each(func(kind subscriptionKind, name string, s *session) {
		if kind == shardSubscription && !owns(slots.Of([]byte(name))) {
			s.noteMovedChannel(name)
		}
	})
}

// checkShardChannel follows a new subscription. SlotsChanged misses one that was routed by the previous table.
func (s *session) checkShardChannel(name []byte) {
	if owns, redirects := s.worker.ownSlots(); redirects && !owns(slots.Of(name)) {
		s.noteMovedChannel(string(name))
	}
}

// noteMovedChannel makes the session end a subscription in its next turn.
func (s *session) noteMovedChannel(name string) {
	s.mailing.Lock()
	s.movedChannels = append(s.movedChannels, name)
	ask := !s.hasMovedChannels.Swap(true)
	s.mailing.Unlock()
	if ask {
		s.nudge()
	}
}

// dropMovedChannels ends those subscriptions, and tells the client after the messages that it has yet to receive.
func (s *session) dropMovedChannels() {
	s.mailing.Lock()
	names := s.movedChannels
	s.movedChannels = nil
	s.hasMovedChannels.Store(false)
	s.mailing.Unlock()
	slices.Sort(names)
	s.worker.forceSubscriptions(func() {
		out := resp.Writer{Buf: s.preceding, RESP3: s.resp3}
		for _, name := range names {
			if _, there := s.subs[shardSubscription][name]; there {
				s.unsubscribe(shardSubscription, name)
				out.Push(3)
				out.BulkString(unsubscribeWords[shardSubscription])
				out.BulkString(name)
				out.Int(int64(s.subs.count(shardSubscription)))
			}
		}
		s.preceding = out.Buf
	})
	s.sendPreceding(len(s.worker.call.Buf))
	s.show(nil)
}
