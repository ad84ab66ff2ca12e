package redis

import (
	"slices"

	"github.com/pandabeardb/panda/wire/redis/command"
)

// Subscribers see messages and keyspace events as if one thread had run all commands. Server.messageOrder is the last
// lock that a command takes, and the moment at which it takes effect for subscribers.
//
//  1. A command sends all its messages under that lock, while its keys are still locked. So every subscriber gets the
//     same order, and the messages of a transaction or script stay together.
//  2. A subscribed client's own command takes the lock too, and puts the messages so far before its reply.
//  3. Subscriptions change under that lock, and only while no script or transaction runs that may count subscribers
//     (command.Spec.Subscribes). A transaction that changes them locks all keys, and holds that lock throughout.
//     A connection that closes waits for neither.

// lockMessages takes Server.messageOrder, and reports false if the worker has it already. No key may be locked afterwards.
func (w *worker) lockMessages() (taken bool) {
	if w.ordersMessages {
		return false
	}
	for times := 0; !w.server.messageOrder.TryLock(); times++ {
		w.patience(times)
	}
	w.ordersMessages = true
	if s := w.current; s != nil && s.subs.any() {
		s.preceding = s.appendMail(s.preceding)
	}
	return true
}

// unlockMessages takes the result of lockMessages.
func (w *worker) unlockMessages(taken bool) {
	if taken {
		w.ordersMessages = false
		w.server.messageOrder.Unlock()
	}
}

// publishAll publishes the events of a command, and what it has held back. Its keys are locked.
func (w *worker) publishAll(events []command.Event) {
	if w.server.knobs.events.Load() == 0 {
		events = nil
	}
	if w.server.hub.Any() && (len(events)+len(w.events) > 0 || w.current.subs.any()) {
		defer w.unlockMessages(w.lockMessages())
		w.notifyIn(w.current.db, events)
	}
	w.publishHeld()
}

// takeMessages is takeMail for a subscriber. It never takes a part of a command's messages.
func (s *session) takeMessages() {
	w := s.worker
	w.unlockMessages(w.lockMessages())
	s.sendPreceding(len(w.call.Buf))
}

// sendPreceding inserts the messages that lockMessages has collected before the reply that begins at start.
func (s *session) sendPreceding(start int) {
	c := &s.worker.call
	c.Buf, s.preceding = slices.Insert(c.Buf, start, s.preceding...), nil
}
