package redis

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// These tests run commands that Redis allows with full memory, in a store that has no reserve, as with a memory file.

func dialWithoutReserve(t *testing.T) *rigClient {
	c := newRigWithin(t, 4<<20, 4<<20, false).dial()
	c.must("config", "set", "maxmemory-policy", "noeviction")
	return c
}

// exhaust uses up all memory with the pending entries of a consumer, and returns XREADGROUP's reply.
func exhaust(t *testing.T, c *rigClient) string {
	for _, key := range []string{"short", "long"} {
		c.must("xgroup", "create", key, "g", "0", "mkstream")
		c.must("xgroup", "createconsumer", key, "g", "other")
	}
	c.must("xadd", "short", "*", "field", "v")
	fill(t, c, func(int) []string { return []string{"xadd", "long", "*", "field", strings.Repeat("v", 100)} })
	return c.call("xreadgroup", "group", "g", "reader", "streams", "short", "long", ">", ">")
}

func TestGroupReadsWithoutMemory(t *testing.T) {
	c := dialWithoutReserve(t)
	delivered := strings.Count(exhaust(t, c), "field") - 1
	if delivered < 1 || c.call("xlen", "long") == fmt.Sprintf(":%d\r\n", delivered) {
		t.Fatalf("%d entries were delivered, want some but not all", delivered)
	}
	check := func() {
		t.Helper()
		owned := 0
		for _, consumer := range []string{"reader", "other"} {
			owned += strings.Count(c.call("xpending", "long", "g", "-", "+", "1000000", consumer), consumer)
		}
		info := c.call("xinfo", "groups", "long")
		if owned != delivered || !strings.Contains(info, fmt.Sprintf("pending\r\n:%d\r\n", delivered)) || !strings.Contains(info, fmt.Sprintf("entries-read\r\n:%d\r\n", delivered)) {
			t.Errorf("%d entries were delivered, the consumers own %d, and the group is %q", delivered, owned, info)
		}
	}
	check()
	c.call("xautoclaim", "long", "g", "other", "0", "0", "count", "1000")
	check()

	c.must("xgroup", "setid", "short", "g", "0")
	if reply := c.call("xreadgroup", "group", "g", "reader", "streams", "short", "long", ">", ">"); !strings.Contains(reply, "short") {
		t.Errorf("the second stream hides the first one's entry: %.100q", reply)
	}
}

// Each new key takes the chunk of a deleted one, until the index of the new keys' shard cannot grow.
func TestMoveIntoFullIndexKeepsTheElement(t *testing.T) {
	testenv.LongOnly(t)
	const elements = 30_000
	for _, kind := range []struct{ add, count, move string }{
		{"sadd", "scard", "'smove', 'source', '{t}' .. i, i"},
		{"rpush", "llen", "'rpoplpush', 'source', '{t}' .. i"},
	} {
		c := dialWithoutReserve(t)
		for i := 10000; i < 10000+elements; i++ {
			c.must(kind.add, "source", fmt.Sprint(i))
			c.must(kind.add, fmt.Sprint("old", i), fmt.Sprint(i))
		}
		exhaust(t, c)
		moved := 0
		for i := 10000; i < 10000+elements; i++ {
			script := "local i = ARGV[1] redis.call('del', 'old' .. i) redis.pcall(" + kind.move + ") return redis.call('exists', '{t}' .. i)"
			if c.call("eval", script, "0", fmt.Sprint(i)) == ":1\r\n" {
				moved++
			}
		}
		if left := c.call(kind.count, "source"); moved == elements || left != fmt.Sprintf(":%d\r\n", elements-moved) {
			t.Errorf("%s: %d of %d elements were moved, and %q are left", kind.add, moved, elements, left)
		}
	}
}

func TestFieldSurvivesAnExpiryThatCannotBeStored(t *testing.T) {
	const hashes = 2000
	c := dialWithoutReserve(t)
	for i := range hashes {
		c.must("hset", fmt.Sprint("h", i), "f", "old")
		c.must("set", fmt.Sprint("spare", i), "v")
	}
	exhaust(t, c)
	for i := range hashes {
		key := fmt.Sprint("h", i)
		const script = "redis.call('del', KEYS[2]) return redis.pcall('hsetex', KEYS[1], 'ex', 1000, 'fields', 1, 'f', 'new')"
		if c.call("eval", script, "2", key, fmt.Sprint("spare", i)) != ":1\r\n" {
			if got := c.call("hget", key, "f"); got != "$3\r\nold\r\n" {
				t.Errorf("after the failed HSETEX, the field is %q", got)
			}
			return
		}
	}
	t.Error("memory never ran out")
}
