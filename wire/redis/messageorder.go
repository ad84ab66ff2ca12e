package redis

import (
	"runtime"
	"slices"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/wire/redis/command"
)

// Subscribers see messages and keyspace events as if one thread had run all commands. Server.messageOrder is the last
// lock that a command takes; as subscribers see it, the command takes effect when it acquires that lock.
//
//  1. A command sends all its messages under that lock, while its keys are still locked. So every subscriber gets the
//     same order, and the messages of a transaction or script stay together.
//  2. A subscribed client's own command takes the lock too, and puts the pending messages before its reply.
//  3. Subscriptions change under that lock. Once a script or transaction has counted subscribers, the subscriptions are
//     frozen until it ends (subscriptionGate). A transaction that changes subscriptions locks all keys and holds
//     messageOrder throughout. A connection that closes waits for neither the lock nor the gate.
//
// A command that has no messages or no recipients does not take the lock.

// A subscriptionGate is a read-write lock that prefers writers. Its readers are the scripts and transactions that have
// counted subscribers, and its writers are the commands that change subscriptions. Server.messageOrder serializes the
// writers.
type subscriptionGate struct {
	counting, changing atomic.Int32
}

// beginCounting freezes the subscriptions until the running script or transaction has sent its messages.
func (w *worker) beginCounting() {
	if !w.locked || w.countsSubscribers || w.ordersMessages {
		return
	}
	gate := &w.server.subscriptions
	for times := 0; ; times++ {
		if gate.counting.Add(1); gate.changing.Load() == 0 {
			w.countsSubscribers = true
			return
		}
		gate.counting.Add(-1)
		if runtime.Gosched(); times > lockYields {
			time.Sleep(50 * time.Microsecond)
		}
	}
}

func (w *worker) endCounting() {
	w.countsSubscribers = false
	w.server.subscriptions.counting.Add(-1)
}

// changeSubscriptions calls the function `change` under the rules above. It never waits for a busy script, which may
// run forever; it returns that script instead.
func (w *worker) changeSubscriptions(change func()) (busy *scriptRun) {
	if gate := &w.server.subscriptions; !w.locked {
		gate.changing.Add(1)
		defer gate.changing.Add(-1)
		for times := 0; gate.counting.Load() > 0; times++ {
			if busy = w.server.busy.Load(); busy != nil {
				return busy
			}
			w.patience(times)
		}
	}
	defer w.unlockMessages(w.lockMessages())
	w.publishHeld() // the recipients of these messages were counted before the change
	change()
	return nil
}

// forceSubscriptions is like changeSubscriptions, but makes the change even while a script is busy.
func (w *worker) forceSubscriptions(change func()) {
	if w.changeSubscriptions(change) != nil {
		defer w.unlockMessages(w.lockMessages())
		change()
	}
}

// lockMessages takes Server.messageOrder, and returns false if the worker already holds it. The caller must not lock
// any more keys afterwards.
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

// unlockMessages releases Server.messageOrder if its argument, the result of lockMessages, is true.
func (w *worker) unlockMessages(taken bool) {
	if taken {
		w.ordersMessages = false
		w.server.messageOrder.Unlock()
	}
}

// publishAll publishes the events of a command, and the events and messages that were held back. The command's keys are
// locked.
func (w *worker) publishAll(events []command.Event) {
	want := command.Class(w.server.knobs.events.Load())
	if !slices.ContainsFunc(events, func(e command.Event) bool { return e.Class&want != 0 }) {
		events = nil
	}
	if w.server.hub.Any() && (len(events)+len(w.events) > 0 || w.current.subs.any()) {
		defer w.unlockMessages(w.lockMessages())
		w.notifyIn(w.current.db, events)
	}
	w.publishHeld()
}

// lockAllIfSubscribed is called by a command that normally reads a whole database without keeping it locked. Without
// this call, rule 2 above could put the events of a later change before the command's reply.
func (s *session) lockAllIfSubscribed() {
	if s.subs.any() {
		s.worker.space.WidenToAll()
	}
}

// takeMessages is takeMail for a subscriber. It takes either all of a command's messages or none.
func (s *session) takeMessages() {
	w := s.worker
	w.unlockMessages(w.lockMessages())
	s.sendPreceding(len(w.call.Buf))
}

// sendPreceding inserts the messages that lockMessages has collected. They go in front of the reply that begins at the
// offset `start`.
func (s *session) sendPreceding(start int) {
	c := &s.worker.call
	c.Buf, s.preceding = slices.Insert(c.Buf, start, s.preceding...), nil
}
