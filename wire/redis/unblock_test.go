package redis

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/redis/replication"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// pipeline sends semicolon-separated requests in one turn, and returns the last reply.
func (c *rigClient) pipeline(requests string) (last string) {
	for request := range strings.SplitSeq(requests, ";") {
		c.in = resp.AppendRequest(c.in, strings.Fields(request)...)
	}
	c.feed()
	for reply := c.reply(); reply != nil; reply = c.reply() {
		last = string(reply)
	}
	return last
}

func (c *rigClient) expectNext(part string) {
	c.rig.t.Helper()
	if have := string(c.reply()); !strings.Contains(have, part) {
		c.rig.t.Errorf("have %q, want %q in it", have, part)
	}
}

func TestEndedWaiterTakesNothing(t *testing.T) {
	for request, reply := range map[string]string{"client kill id ID": "", "client unblock ID": "*-1", "acl deluser u": "", "acl setuser u resetkeys": "-NOPERM"} {
		t.Run(request, func(t *testing.T) {
			r := newRig(t).as72()
			reader, writer := r.dial(), r.dial()
			reader.pipeline("acl setuser u on nopass ~* +@all; auth u x; blpop q 0")
			writer.pipeline(strings.Replace(request, "ID", fmt.Sprint(reader.session.(*session).id), 1) + "; rpush q x")
			writer.expect(":1", "llen", "q")
			reader.expectNext(reply)
		})
	}
}

type idleFollower struct{}

func (idleFollower) Follow(string, int)                 {}
func (idleFollower) End() <-chan struct{}               { return nil }
func (idleFollower) Status() replication.FollowerStatus { return replication.FollowerStatus{Up: true} }

func TestDemotionEndsBlockedCommands(t *testing.T) {
	r := newRig(t)
	early, late, master, token := r.dial(), r.dial(), r.dial(), r.server.FollowerToken()
	early.call("blpop", "q", "0")
	late.call("blpop", "q", "0")
	late.session.(*session).shown.waiter.Store(nil) // as if its turn had not ended
	master.expect("+OK", "replicaof", "127.0.0.1", "1")
	early.expectNext("-UNBLOCKED")
	master.call("auth", token, token)
	master.call("rpush", "q", "x")
	late.expectNext("-UNBLOCKED")
	master.expect(":1", "llen", "q")
}

func TestReplacedDatabaseIsServedAfterTheTransaction(t *testing.T) {
	r := newRig(t).as72()
	reader, writer := r.dial(), r.dial()
	reader.call("blpop", "q", "0")
	if have := writer.pipeline("select 1; rpush q x; select 0; multi; swapdb 0 1; llen q; exec"); have != "*2\r\n+OK\r\n:1\r\n" {
		t.Errorf("EXEC returned %q", have)
	}
	reader.expectNext("x")

	reader.call("blpop", "q", "0")
	writer.pipeline("select 1; rpush q y; select 0")
	writer.expect(":1", "eval", "redis.call('swapdb', 0, 1) return redis.call('llen', 'q')", "0")
	reader.expectNext("y")

	reader.pipeline("xgroup create s g $ mkstream; xreadgroup group g c block 0 streams s >")
	writer.pipeline("multi; flushdb; xgroup create s g $ mkstream; xadd s 1-1 a b; exec")
	reader.expectNext("1-1")
}

// One loop adds an entry to a stream while another loop finds nothing new in the reader's other stream.
func TestChangeWhileAnotherLoopTriesTheWaiter(t *testing.T) {
	r := newRig(t)
	reader, writer := r.dial(), r.dial()
	reader.pipeline("xread block 0 streams a b $ $")
	tryInBackground(reader.session.(*session).waiter)
	writer.pipeline("xadd b 1-1 f v")
	reader.expectNext("1-1")
}

// tryInBackground acts like a loop that retries a blocked command without success.
func tryInBackground(waits *waiter) {
	waits.serving.Lock()
	waits.claimed.Store(true)
	go func() {
		for range 20_000 { // lets the caller reach the waiter; any order must give the same result
			runtime.Gosched()
		}
		waits.release()
		waits.serving.Unlock()
	}()
}

func TestGiveUpWhileAnotherLoopTriesTheWaiter(t *testing.T) {
	c := newRig(t).dial()
	c.pipeline("xread block 0 streams a $")
	s := c.session.(*session)
	if tryInBackground(s.waiter); !s.GiveUp() {
		t.Error("the command is still blocked")
	}
}

func TestBlockedConsumerNamedStreams(t *testing.T) {
	r := newRig(t)
	reader, writer := r.dial(), r.dial()
	reader.pipeline("xgroup create s g $ mkstream; xreadgroup block 0 group g streams streams s >")
	writer.pipeline("xadd s 1-1 f v")
	reader.expectNext("1-1")
}
