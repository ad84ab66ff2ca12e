package redis

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// These tests look for signs that the server has more than one thread.

// receiveAlone is like rigClient.call, for a client whose loop runs concurrently with the others. It returns everything
// that the client has received.
func (c *rigClient) receiveAlone(args ...string) string {
	out := wire.Out{NowMS: c.rig.nowMS}
	c.session.Feed(resp.AppendRequest(nil, args...), &out)
	return string(out.Buf)
}

// repeatBeside repeats a step on its own goroutine until the test ends. The step must use a different loop than the
// test.
func repeatBeside(t *testing.T, step func(n int)) {
	var ended atomic.Bool
	var done sync.WaitGroup
	done.Go(func() {
		for n := 0; !ended.Load(); n++ {
			step(n)
		}
	})
	t.Cleanup(func() { ended.Store(true); done.Wait() })
}

func TestKeysAndDBSizeAreAtomic(t *testing.T) {
	r := newRig(t)
	reader, writer := r.dial(), r.dial()
	reader.call("debug", "populate", "2000")
	reader.call("set", "job:0", "1")
	repeatBeside(t, func(n int) { writer.receiveAlone("rename", fmt.Sprint("job:", n%50), fmt.Sprint("job:", (n+1)%50)) })
	for range 500 {
		if got := reader.receiveAlone("keys", "job:*"); !strings.HasPrefix(got, "*1\r\n") {
			t.Fatalf("KEYS: %q", got)
		}
		for range 20 {
			if got := reader.receiveAlone("dbsize"); got != ":2001\r\n" {
				t.Fatalf("DBSIZE: %q", got)
			}
		}
	}
}

func TestNoMessageFollowsUnsubscribe(t *testing.T) {
	r := newRig(t)
	subscriber, publisher := r.dial(), r.dial()
	repeatBeside(t, func(int) { publisher.receiveAlone("publish", "news", "x") })
	for n := range 20_000 {
		subscriber.receiveAlone("subscribe", "news")
		subscriber.receiveAlone([]string{"unsubscribe", "reset"}[n%2])
		if got := subscriber.receiveAlone("echo", "hello"); got != "$5\r\nhello\r\n" {
			t.Fatalf("round %d: %q", n, got)
		}
	}
}

func TestMessagesOfAScriptKeepTheirPlace(t *testing.T) {
	r := newRig(t)
	subscriber, writer := r.dial(), r.dial()
	writer.call("config", "set", "notify-keyspace-events", "K$")
	subscriber.call("psubscribe", "*")
	writer.call("eval", "redis.call('set', 'a', 1) redis.call('publish', 'changed', 'b') redis.call('set', 'b', 1)", "0")
	for _, want := range []string{"__:a", "changed", "__:b"} {
		if got := string(subscriber.reply()); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// When two loops set and delete a key, the key's last event must be consistent with the key's final state.
func TestEventsOfAKeyKeepTheirOrder(t *testing.T) {
	r := newRig(t)
	setter, remover, subscriber := r.dial(), r.dial(), r.dial()
	setter.call("config", "set", "notify-keyspace-events", "KA")
	subscriber.call("subscribe", "__keyspace@0__:key")
	setter.call("set", "key", "1", "px", "10")
	r.nowMS += 20
	setter.call("set", "key", "1", "nx")
	for _, want := range []string{"set", "expire", "expired", "set"} {
		if got := string(subscriber.reply()); !strings.HasSuffix(got, "\n"+want+"\r\n") {
			t.Fatalf("got %q, want %q", got, want)
		}
	}
	repeatBeside(t, func(int) { remover.receiveAlone("del", "key") })
	for last, n := "set", 0; n < 20_000; n++ {
		setter.receiveAlone("set", "key", "1", "nx")
		for line := range strings.SplitSeq(subscriber.receiveAlone("ping"), "\r\n") {
			if line == last {
				t.Fatalf("two events %q in a row", line)
			} else if line == "set" || line == "del" {
				last = line
			}
		}
	}
}

func TestTimePassesInAPipeline(t *testing.T) {
	r := newRig(t)
	r.server.clockFrozen = false
	c := r.dial()
	c.in = []byte("debug sleep 0.02\r\nset lock 1 px 300\r\nmulti\r\nset a 1 px 300\r\ndebug sleep 0.02\r\npttl a\r\nexec\r\npexpiretime lock\r\n")
	c.feed()
	var replies []string
	for range 8 {
		replies = append(replies, string(c.reply()))
	}
	if end, _ := strconv.ParseInt(strings.Trim(replies[7], ":\r\n"), 10, 64); end < r.nowMS+320 || !strings.HasSuffix(replies[6], ":300\r\n") {
		t.Errorf("the pipeline began at %d: %q", r.nowMS, replies)
	}
}

func TestScriptHoldsBackBoundedMessages(t *testing.T) {
	r := newRig(t)
	subscriber, writer := r.dial(), r.dial()
	subscriber.call("subscribe", "news")
	const script = `for i = 1, 120 do redis.call('publish', 'news', string.rep('x', 100000) .. i) end`
	worker, held := writer.session.(*session).worker, 0
	r.server.env.Nudge = func(int, int) { held = max(held, len(worker.events)) }
	writer.call("eval", script, "0")
	if held == 0 || held*100_000 > heldBytesMax+100_000 {
		t.Errorf("%d messages were held back", held)
	}
	for i := 1; i <= 120; i++ {
		if got := string(subscriber.reply()); !strings.HasSuffix(got, fmt.Sprint("x", i, "\r\n")) {
			t.Fatalf("message %d is missing", i)
		}
	}
}

// hidingCluster is a cluster whose clients see only this node's slots. It calls onKey for each key whose slot is
// checked.
type hidingCluster struct {
	Cluster
	onKey func(slot uint16)
}

func (hidingCluster) Member() bool { return true }

func (c hidingCluster) OwnSlots() (func(uint16) bool, bool) {
	return func(slot uint16) bool { c.onKey(slot); return true }, true
}

// In a hidingCluster, DBSIZE reads every key, so it must not lock the other shards meanwhile.
func TestClusterDBSizeDoesNotLockAllShards(t *testing.T) {
	r := newRig(t)
	c := r.dial()
	c.call("set", "key", "1")
	r.server.env.Cluster = hidingCluster{onKey: func(slot uint16) {
		var held slab.Held
		if !r.server.env.Store.Handle(1).TryLockOne(&slab.Key{Slot: slot ^ 1}, &held) {
			t.Error("another shard is locked")
		}
		held.Unlock()
	}}
	if got := c.call("dbsize"); got != ":1\r\n" {
		t.Errorf("DBSIZE: %q", got)
	}
}

func TestTimeStandsStillInATransaction(t *testing.T) {
	c := newRig(t).as72().dial()
	var previous string
	for range 2 {
		for _, request := range [][]string{{"multi"}, {"time"}, {"debug", "sleep", "0.002"}, {"eval", "return redis.call('time')", "0"}} {
			c.call(request...)
		}
		first, second, _ := strings.Cut(strings.TrimPrefix(c.call("exec"), "*3\r\n"), "+OK\r\n")
		if first != second || first == previous {
			t.Errorf("TIME was %q, then %q, and %q in the previous transaction", first, second, previous)
		}
		previous = first
	}
}
