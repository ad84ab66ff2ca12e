package redis

import (
	"maps"
	"slices"

	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// subscriptions holds a client's subscriptions, indexed by subscriptionKind.
type subscriptions [3]map[string]struct{}

func (x *subscriptions) any() bool { return len(x[0])+len(x[1])+len(x[2]) > 0 }

// count returns the number of subscriptions that replies show. Shard channels are counted separately.
func (x *subscriptions) count(kind subscriptionKind) int {
	if kind == shardSubscription {
		return len(x[kind])
	}
	return len(x[channelSubscription]) + len(x[patternSubscription])
}

var (
	subscribeWords   = [...]string{"subscribe", "psubscribe", "ssubscribe"}
	unsubscribeWords = [...]string{"unsubscribe", "punsubscribe", "sunsubscribe"}
	messageWords     = [...]string{"message", "pmessage", "smessage"}
)

// subscriptionCommand returns the handler of a command that changes subscriptions.
func subscriptionCommand(change func(*session, *command.Call, subscriptionKind), kind subscriptionKind) func(*command.Call) {
	return func(c *command.Call) {
		s := of(c)
		if busy := s.worker.changeSubscriptions(func() { change(s, c, kind) }); busy != nil {
			c.Error(busy.busyText())
		}
	}
}

func subscribeTo(kind subscriptionKind) func(*command.Call) {
	return subscriptionCommand(addSubscriptions, kind)
}

func unsubscribeFrom(kind subscriptionKind) func(*command.Call) {
	return subscriptionCommand(removeSubscriptions, kind)
}

func addSubscriptions(s *session, c *command.Call, kind subscriptionKind) {
	defer s.keepPushed(len(c.Buf))
	for _, a := range c.Args[1:] {
		name := string(a)
		if _, there := s.subs[kind][name]; !there {
			if s.subs[kind] == nil {
				s.subs[kind] = map[string]struct{}{}
			}
			s.subs[kind][name] = struct{}{}
			if s.worker.server.hub.Subscribe(kind, name, s); kind == shardSubscription {
				s.checkShardChannel(a)
			}
		}
		c.Push(3)
		c.BulkString(subscribeWords[kind])
		c.Bulk(a)
		c.Int(int64(s.subs.count(kind)))
	}
}

func removeSubscriptions(s *session, c *command.Call, kind subscriptionKind) {
	defer s.keepPushed(len(c.Buf))
	var names []string
	for _, a := range c.Args[1:] {
		names = append(names, string(a))
	}
	if names == nil {
		names = slices.Sorted(maps.Keys(s.subs[kind]))
	}
	if len(names) == 0 {
		c.Push(3)
		c.BulkString(unsubscribeWords[kind])
		c.Null()
		c.Int(int64(s.subs.count(kind)))
	}
	for _, name := range names {
		s.unsubscribe(kind, name)
		c.Push(3)
		c.BulkString(unsubscribeWords[kind])
		c.BulkString(name)
		c.Int(int64(s.subs.count(kind)))
	}
}

// keepPushed preserves the output after the given offset, so that it reaches a client that has turned replies off.
func (s *session) keepPushed(from int) {
	if s.replies != repliesOn {
		s.pushed = append(s.pushed, s.worker.call.Buf[from:]...)
	}
}

func (s *session) unsubscribe(kind subscriptionKind, name string) {
	if _, there := s.subs[kind][name]; there {
		delete(s.subs[kind], name)
		s.worker.server.hub.Unsubscribe(kind, name, s)
	}
}

func (s *session) unsubscribeAll() {
	for kind := range s.subs {
		for name := range s.subs[kind] {
			s.unsubscribe(subscriptionKind(kind), name)
		}
	}
}

// publish sends a message to a channel's subscribers and returns their number.
func (w *worker) publish(kind subscriptionKind, name string, message []byte) int {
	return w.publishTo(kind, name, message, func(*session) bool { return true })
}

// publishInOrder is like publish, for use by a command. Within a transaction or script, the message is held back until
// the end, in order with the keyspace events. It is queued as an Event that has no class and has the subscription kind
// in its field In.
func (w *worker) publishInOrder(kind subscriptionKind, name string, message []byte) int {
	if !w.locked {
		if !w.server.hub.Any() {
			return 0
		}
		defer w.unlockMessages(w.lockMessages())
		return w.publish(kind, name, message)
	}
	w.beginCounting()
	n := w.publishTo(kind, name, message, w.sendsAtOnce)
	if n > 0 {
		w.events = append(w.events, command.Event{Name: name, Key: slices.Clone(message), In: uint16(kind)})
		if w.heldBytes += heldMessageBytes + len(name) + len(message); w.heldBytes > heldBytesMax {
			w.publishHeld()
		}
	}
	return n
}

// sendsAtOnce reports whether a subscriber gets a message immediately. Redis 7.0 sends a client its own messages before
// the reply.
func (w *worker) sendsAtOnce(s *session) bool { return s == w.current && w.call.Redis70 }

// A transaction or script holds back at most heldBytesMax bytes of messages. Beyond that limit, the messages are sent
// early, and the subscribers' output limits apply.
const (
	heldBytesMax     = 8 << 20
	heldMessageBytes = 64 // overhead per message, in addition to the channel and the text
)

// publishHeld publishes the events and messages that a transaction or script has held back.
func (w *worker) publishHeld() {
	w.notifyIn(w.current.db, w.events)
	clear(w.events)
	w.events, w.heldBytes = w.events[:0], 0
}

// publishTo counts all subscribers, and sends the message to the chosen ones.
func (w *worker) publishTo(kind subscriptionKind, name string, message []byte, chosen func(*session) bool) int {
	var texts [2][3][]byte // by protocol version and kind; pattern messages are encoded each time
	return w.server.hub.Publish(kind, name, func(s *session, this subscriptionKind, pattern string) {
		if !chosen(s) {
			return
		}
		dialect := 0
		if s.shown.resp3.Load() {
			dialect = 1
		}
		if texts[dialect][this] == nil || this == patternSubscription {
			out := resp.Writer{RESP3: dialect == 1}
			if this != patternSubscription {
				out.Push(3)
				out.BulkString(messageWords[this])
			} else {
				out.Push(4)
				out.BulkString(messageWords[this])
				out.BulkString(pattern)
			}
			out.BulkString(name)
			out.Bulk(message)
			texts[dialect][this] = out.Buf
		}
		s.send(w, texts[dialect][this])
	})
}

// publishToReplicas forwards a published message to the replicas, for their subscribers.
func publishToReplicas(c *command.Call) {
	if copies := &of(c).worker.server.replica.Replicas; len(copies.All()) > 0 {
		copies.QueueCommand(c.Row.Name, string(c.Args[1]), string(c.Args[2]))
	}
}

// publishToOtherNodes forwards a message published by a script or transaction, since scripts and transactions run on
// one node only. It returns false after writing an error. All other messages are sent to every node by package
// cluster/forward.
func publishToOtherNodes(c *command.Call) bool {
	w := of(c).worker
	if w.locked && !w.server.env.Cluster.Publish(w.Index, c.Row.Name, c.Args[1], c.Args[2]) {
		c.Error("ERR too many published messages are waiting for other nodes")
		return false
	}
	return true
}

func publish(c *command.Call) {
	if c.InCluster() && !publishToOtherNodes(c) {
		return
	}
	publishToReplicas(c)
	c.Int(int64(of(c).worker.publishInOrder(channelSubscription, string(c.Args[1]), c.Args[2])))
}

func publishSharded(c *command.Call) {
	if c.HasPartialKeyspace() && !publishToOtherNodes(c) {
		return
	}
	publishToReplicas(c)
	c.Int(int64(of(c).worker.publishInOrder(shardSubscription, string(c.Args[1]), c.Args[2])))
}

func channelNames(kind subscriptionKind) func(*command.Call) {
	return func(c *command.Call) {
		w := of(c).worker
		w.beginCounting()
		defer w.unlockMessages(w.lockMessages())
		names := w.server.hub.Names(kind)
		if len(c.Args) > 2 {
			names = slices.DeleteFunc(names, func(name string) bool { return !command.Match(string(c.Args[2]), name, false) })
		}
		c.Array(len(names))
		for _, name := range names {
			c.BulkString(name)
		}
	}
}

func channelCounts(kind subscriptionKind) func(*command.Call) {
	return func(c *command.Call) {
		w := of(c).worker
		w.beginCounting()
		defer w.unlockMessages(w.lockMessages())
		c.Array(2 * (len(c.Args) - 2))
		for _, a := range c.Args[2:] {
			c.Bulk(a)
			c.Int(int64(w.server.hub.Count(kind, string(a))))
		}
	}
}

func patternCount(c *command.Call) {
	w := of(c).worker
	w.beginCounting()
	defer w.unlockMessages(w.lockMessages())
	c.Int(int64(w.server.hub.NameCount(patternSubscription)))
}
