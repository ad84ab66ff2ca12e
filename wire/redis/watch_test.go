package redis

import (
	"strconv"
	"strings"
	"testing"
)

// A command that sets a watched key's expiry fails the transaction, even if the key ends up with its original expiry.
func TestWatchSeesRestoredExpiry(t *testing.T) {
	const far = "4102444800"
	for _, c := range []struct {
		before, between string
		aborts          bool
	}{
		{"set k v exat " + far, "expireat k " + far, true},
		{"set k v exat " + far, "getex k exat " + far, true},
		{"set k v exat " + far, "persist k; expireat k " + far, true},
		{"sadd k v", "expireat k " + far + "; persist k", true},
		{"set k v exat " + far, "expireat k " + far + " nx", false},
		{"set k v", "persist k; getex k persist", false},
		{"mset k v other v", "expireat other " + far, false},
	} {
		r := newRig(t)
		watcher, writer := r.dial(), r.dial()
		writer.call(strings.Fields(c.before)...)
		watcher.call("watch", "k")
		for request := range strings.SplitSeq(c.between, "; ") {
			writer.call(strings.Fields(request)...)
		}
		watcher.call("multi")
		if got := watcher.call("exec"); got == "*-1\r\n" != c.aborts || r.server.presences.Any() {
			t.Errorf("%s, watch, %s: %q", c.before, c.between, got)
		}
	}
}

// A served client must learn of the push only after the pusher's messages have been sent. Otherwise the served client's
// own messages could overtake the pusher's.
func TestServedClientFollowsTheMessages(t *testing.T) {
	r := newRig(t)
	worker, pusher, subscriber := r.dial(), r.dial(), r.dial()
	subscriber.call("subscribe", "news")
	worker.call("blpop", "jobs", "0")
	r.server.env.Nudge = func(_, fd int) {
		if fd == worker.session.(*session).peer.FD && !subscriber.session.(*session).hasMail.Load() {
			t.Error("the worker is woken before the message is sent")
		}
	}
	pusher.call("eval", "redis.call('publish', 'news', 'first') redis.call('rpush', 'jobs', 'job')", "0")
	if got := string(worker.reply()); !strings.HasSuffix(got, "job\r\n") {
		t.Errorf("the worker has %q", got)
	}
}

// FLUSHDB and SWAPDB change where databases are stored. A transaction's earlier changes still belong to their database.
func TestChangesBeforeADatabaseMoves(t *testing.T) {
	for _, between := range []string{"set k v; flushdb", "set k v; flushall", "set k v; swapdb 0 1", "set k v; del k; swapdb 0 1", "swapdb 0 1; set k v; del k; swapdb 1 0"} {
		for _, db := range []string{"0", "1"} {
			r := newRig(t)
			watcher, writer, subscriber := r.dial(), r.dial(), r.dial()
			writer.call("swapdb", "0", "2") // a flush does not move the database that is stored as 0
			writer.call("config", "set", "notify-keyspace-events", "Kn")
			subscriber.call("psubscribe", "*")
			watcher.call("select", db)
			watcher.call("watch", "k")
			for request := range strings.SplitSeq("multi; "+between+"; exec", "; ") {
				writer.call(strings.Fields(request)...)
			}
			watcher.call("multi")
			if got := watcher.call("exec"); got == "*-1\r\n" != (db == "0" || between == "set k v; swapdb 0 1") {
				t.Errorf("watch in database %s, %s: %q", db, between, got)
			}
			if got := string(subscriber.reply()); !strings.Contains(got, "__keyspace@0__:k") {
				t.Errorf("%s: the event is %q", between, got)
			}
		}
	}
}

// TestWatchOfManyKeys watches the same keys twice in each round, and changes one of them.
func TestWatchOfManyKeys(t *testing.T) {
	const keys = 20_000
	request := []string{"watch"}
	for i := range keys {
		request = append(request, strconv.Itoa(i))
	}
	r := newRig(t)
	watcher, writer := r.dial(), r.dial()
	for _, changed := range []int{0, watchedScanMax - 1, watchedScanMax, keys - 1, keys} {
		watcher.call(request...)
		watcher.call("unwatch")
		watcher.call(request...)
		writer.call("incr", strconv.Itoa(changed))
		watcher.call(request...)
		if marks := r.server.absences.count.Load() + r.server.presences.count.Load(); marks != keys {
			t.Errorf("%d keys have %d marks", keys, marks)
		}
		watcher.call("multi")
		if got := watcher.call("exec"); got == "*-1\r\n" != (changed < keys) {
			t.Errorf("after a change of key %d: %q", changed, got)
		}
	}
}
