package redis

import (
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// TestLiftedLimitHasNoEffect makes a loop read a small maxmemory, and enforce it only after another loop has lifted the
// limit.
func TestLiftedLimitHasNoEffect(t *testing.T) {
	for _, policy := range []string{"noeviction", "allkeys-lru"} {
		r := newRig(t)
		c := r.dial()
		c.call("set", "old", "v")
		c.call("config", "set", "maxmemory", "1000", "maxmemory-policy", policy)
		limit := r.server.knobs.smallLimit.Load()
		r.server.conf.Put("maxmemory", "0") // bypass CONFIG SET, which would evict keys before it ran
		if err := r.server.applySettings(); err != nil {
			t.Fatal(err)
		}
		r.server.workers[0].holdLimit(limit)
		if got := c.call("set", "new", "v") + c.call("exists", "old", "new"); got != "+OK\r\n:2\r\n" {
			t.Errorf("%s: %q", policy, got)
		}
	}
}

// TestConfigSetBesideTicks checks that the next command obeys CONFIG SET, regardless of another loop's ticks.
func TestConfigSetBesideTicks(t *testing.T) {
	r := newRig(t)
	c := r.dial() // on loop 1
	var ticker sync.WaitGroup
	var stop atomic.Bool
	ticker.Go(func() {
		for nowMS := int64(rigStartMS); !stop.Load(); nowMS += 1000 {
			r.server.Tick(0, nowMS)
		}
	})
	defer ticker.Wait()
	defer stop.Store(true)
	for range 200 {
		for _, step := range [][3]string{
			{"maxmemory", "1000", "-OOM"}, {"maxmemory", "0", "+OK"},
			{"min-replicas-to-write", "1", "-NOREPLICAS"}, {"min-replicas-to-write", "0", "+OK"},
		} {
			c.call("config", "set", step[0], step[1])
			if got := c.call("set", "k", "v"); !strings.HasPrefix(got, step[2]) {
				t.Fatalf("with %s %s: %q", step[0], step[1], got)
			}
		}
	}
}
