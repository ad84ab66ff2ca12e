package redis

import "testing"

func TestFruitlessSearchIsRepeatedAfterAChange(t *testing.T) {
	r := newRig(t)
	c := r.dial()
	c.call("mset", "a", "1", "b", "2")
	c.call("config", "set", "maxmemory-policy", "volatile-lru", "maxmemory", "1")
	if c.call("get", "a"); r.server.knobs.smallLimit.Load().searchedAt.Load() == 0 {
		t.Error("every read searches for a key to evict")
	}
	c.call("expire", "a", "1000")
	if got := c.call("exists", "a") + c.call("exists", "b"); got != ":0\r\n:1\r\n" {
		t.Errorf("after a key has become evictable: %q", got)
	}
}
