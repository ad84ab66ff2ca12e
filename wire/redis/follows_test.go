package redis

import (
	"strings"
	"testing"
)

// TestMasterChangeAppliesToExpiredKey checks that a master's change applies to a key's old value, even if the key has expired locally
// in the meantime.
func TestMasterChangeAppliesToExpiredKey(t *testing.T) {
	r := newRig(t)
	r.server.env.Store.KeepEnded(true) // as REPLICAOF does
	follower, c := r.dial(), r.dial()
	token := r.server.FollowerToken()
	follower.call("auth", token, token)
	for _, request := range [][]string{{"set", "n", "5", "pxat", "1800000000100"}, {"set", "name", "x", "pxat", "1800000000100"}} {
		if got := follower.call(request...); got != "+OK\r\n" {
			t.Fatal(got)
		}
	}
	_, payload, _ := strings.Cut(c.call("dump", "name"), "\r\n")
	r.nowMS += 5000_000
	if got := follower.call("restore", "dumped", "1800000000100", strings.TrimSuffix(payload, "\r\n"), "absttl") + follower.call("persist", "dumped"); got != "+OK\r\n:1\r\n" {
		t.Errorf("RESTORE, PERSIST: %q", got)
	}
	if got := c.call("get", "n") + c.call("del", "name"); got != "$-1\r\n:0\r\n" {
		t.Errorf("an ordinary client sees %q", got)
	}
	r.server.env.Store.Handle(0).Tick(r.nowMS)
	if got := follower.call("incr", "n"); got != ":6\r\n" {
		t.Errorf("INCR: %q", got)
	}
	if got := follower.call("rename", "name", "other"); got != "+OK\r\n" {
		t.Errorf("RENAME: %q", got)
	}
	follower.call("persist", "other")
	if got := c.call("get", "n") + c.call("get", "other"); got != "$-1\r\n$1\r\nx\r\n" {
		t.Errorf("others see %q", got)
	}
	follower.call("setex", "session", "30", "x") // Redis before 7.0 replicates relative TTLs
	if got := c.call("ttl", "session"); got != ":30\r\n" {
		t.Errorf("TTL: %q", got)
	}
}

// Masters before Redis 5 send scripts instead of their effects.
func TestMastersScriptNeedsNoReplicas(t *testing.T) {
	r := newRig(t)
	master, token := r.dial(), r.server.FollowerToken()
	master.call("config", "set", "min-replicas-to-write", "1")
	master.call("auth", token, token)
	master.expect(":1", "eval", "return redis.call('incr', 'n')", "0")
}

func TestMinReplicasApplies(t *testing.T) {
	c := newRig(t).dial()
	c.expect("+OK", "config", "set", "min-replicas-to-write", "1", "min-replicas-max-lag", "0")
	c.expect("+OK", "set", "k", "v")
	c.expect("+OK", "config", "set", "min-replicas-max-lag", "1")
	c.expect("-"+errNoReplicas, "set", "k", "v")
	c.expect("+OK", "config", "set", "replica-read-only", "no")
	c.expect("+OK", "replicaof", "127.0.0.1", "1")
	c.expect(":1", "eval", "return redis.call('incr', 'n')", "0")
	c.expect(":2", "eval", "#!lua\nreturn redis.call('incr', 'n')", "0")
}
