package redis

import (
	"fmt"
	"strings"
	"testing"
)

// fill sends requests until one is refused for lack of memory, and returns how many succeeded.
func fill(t *testing.T, c *rigClient, request func(i int) []string) int {
	t.Helper()
	for i := 0; ; i++ {
		if reply := c.call(request(i)...); strings.HasPrefix(reply, "-OOM") {
			return i
		} else if reply[0] == '-' {
			t.Fatal(reply)
		}
	}
}

func TestFreedMemoryServesOtherSizes(t *testing.T) {
	const memory = 6 << 20
	small := func(i int) string { return fmt.Sprintf("%0200d", i) }
	large := func(i int) string { return fmt.Sprintf("%017000d", i) }
	for name, c := range map[string]struct {
		put, get, remove string
		value            func(int) string
	}{
		"strings":        {"set k%d", "get k%d", "del k%d", small},
		"large strings":  {"set k%d", "get k%d", "del k%d", large},
		"small hashes":   {"hset k%d f", "hget k%d f", "del k%d", small},
		"fields of hash": {"hset h f%d", "hget h f%d", "hdel h f%d", small},
		"expired":        {"set k%d", "get k%d", "pexpire k%d 1", small},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRigOf(t, memory)
			client := r.dial()
			words := func(format string, i int) []string { return strings.Fields(fmt.Sprintf(format, i)) }
			n := fill(t, client, func(i int) []string { return append(words(c.put, i), c.value(i)) })
			for range 100 { // a full server will already have refused many requests
				client.call("set", "refused", strings.Repeat("x", 3000))
			}
			for i := range n {
				if i%20 != 0 {
					client.call(words(c.remove, i)...)
				}
			}
			if name == "expired" {
				r.nowMS += 10
				r.server.env.Store.Handle(0).Tick(r.nowMS)
			}
			taken := fill(t, client, func(i int) []string { return []string{"set", fmt.Sprint("big", i), strings.Repeat("b", 3000)} })
			if taken*3000 < memory/2 {
				t.Errorf("after 19 of 20 were removed, only %d values of 3 KB fit", taken)
			}
			for i := 0; i < n; i += 20 {
				if got := client.call(words(c.get, i)...); !strings.Contains(got, "\n"+c.value(i)+"\r") {
					t.Fatalf("value %d is %.60q", i, got)
				}
			}
		})
	}
}

func TestFlushedDatabaseFreesMemoryAtOnce(t *testing.T) {
	c := newRigOf(t, 6<<20).dial()
	for i := range 10_000 {
		c.call("set", fmt.Sprint("old", i), strings.Repeat("o", 100))
	}
	c.call("select", "1")
	n := fill(t, c, func(i int) []string { return []string{"set", fmt.Sprint("k", i), strings.Repeat("v", 1000)} })
	c.call("flushdb")
	if again := fill(t, c, func(i int) []string { return []string{"set", fmt.Sprint("k", i), strings.Repeat("v", 2000)} }); again < n/3 {
		t.Errorf("%d KB were flushed, and %d KB fit", n, 2*again)
	}
}

func TestMSETStoresAllOrNothing(t *testing.T) {
	c := newRigOf(t, 6<<20).dial()
	c.call("set", "old", "before")
	long, huge := strings.Repeat("k", 7<<20), strings.Repeat("v", 11<<20)
	for _, request := range [][]string{
		{"mset", "old", "after", "new", "1", long, "2"},
		{"msetnx", "new", "1", long, "2"},
		{"mset", "old", "after", "new", huge, "newer", huge},
		{"eval", "return redis.call('mset', 'old', 'after', 'new', ARGV[1], 'newer', ARGV[1])", "0", huge},
		{"xgroup", "create", long, "group", "0", "mkstream"},
	} {
		if reply := c.call(request...); reply[0] != '-' {
			t.Errorf("%.20q is answered %q", request, reply)
		}
		if got := c.call("get", "old") + c.call("dbsize"); got != "$6\r\nbefore\r\n:1\r\n" {
			t.Errorf("after %.20q: %q", request, got)
		}
	}
	if got := c.call("mset", "a", "1", "old", "2", "a", "3", "old", "4") + c.call("mget", "a", "old"); got != "+OK\r\n*2\r\n$1\r\n3\r\n$1\r\n4\r\n" {
		t.Errorf("duplicate keys: %q", got)
	}
}

func TestScriptReusesTheMemoryThatItFrees(t *testing.T) {
	c := newRigOf(t, 6<<20).dial()
	fill(t, c, func(i int) []string { return []string{"set", fmt.Sprint("k", i), strings.Repeat("v", 200)} })
	const script = `#!lua flags=allow-oom
		for i, k in ipairs(redis.call('keys', '*')) do if i % 20 ~= 0 then redis.call('del', k) end end
		for i = 1, 1000 do redis.call('set', 'big' .. i, string.rep('b', 3000)) end
		for _, k in ipairs(redis.call('keys', 'k*')) do assert(redis.call('get', k) == string.rep('v', 200)) end
		return 1`
	if got := c.call("eval", script, "0"); got != ":1\r\n" {
		t.Error(got)
	}
}
