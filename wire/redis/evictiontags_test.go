package redis

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
)

// TestEvictionIgnoresHashTags fills the memory with keys that share a few hash tags, and so fall into a few shards.
// Newer keys in the other shards must displace those keys. Sampling is random and may occasionally evict a new key; the
// test's margin allows for far more such evictions than are expected.
func TestEvictionIgnoresHashTags(t *testing.T) {
	skipUnderRaceDetector(t)
	const oldKeys, newKeys, keptMin = 5000, 200, 190
	value := strings.Repeat("v", 2000)
	for _, policy := range []string{"allkeys-lru", "allkeys-lfu", "volatile-ttl"} {
		for _, limit := range []string{"0", "7mb"} { // the first limit tests the store's eviction; the second tests the server's own eviction below SmallestLimit
			for _, tags := range []int{1, 5} {
				r := newRigOf(t, 9<<20)
				c := r.dial()
				c.call("config", "set", "maxmemory-policy", policy, "maxmemory", limit)
				for i := range oldKeys {
					c.call("set", fmt.Sprintf("{%d}%d", i%tags, i), value, "ex", "9000")
				}
				if c.call("dbsize") == fmt.Sprintf(":%d\r\n", oldKeys) {
					t.Fatal("the memory is not full")
				}
				r.nowMS += 600_000
				r.server.env.Store.Handle(0).Tick(r.nowMS)
				exists := []string{"exists"}
				for i := range newKeys {
					exists = append(exists, fmt.Sprint("new", i))
					c.call("set", exists[i+1], value, "ex", "99000")
				}
				if kept, _ := strconv.Atoi(strings.Trim(c.call(exists...), ":\r\n")); kept < keptMin {
					t.Errorf("%s, maxmemory %s, %d tags: %d of %d new keys were kept", policy, limit, tags, kept, newKeys)
				}
			}
		}
	}
}

// One percent of the keys are spread over many shards, and the rest are in one. The test's threshold is 15 standard
// deviations above the expected count.
func TestRandomKeyIgnoresHashTags(t *testing.T) {
	c := newRig(t).dial()
	c.call("debug", "populate", "9900", "{tag}")
	c.call("debug", "populate", "100", "plain")
	plain := 0
	for range 2000 {
		plain += strings.Count(c.call("randomkey"), "plain")
	}
	if plain > 90 {
		t.Errorf("%d of 2000 random keys have no tag, want about 20", plain)
	}
}
