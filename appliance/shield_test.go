package appliance

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// floodMemcache stores twice a small node's memory, in values of several sizes.
func floodMemcache(t *testing.T, n *Node, round int) {
	t.Helper()
	var requests strings.Builder
	for i := 0; requests.Len() < 32<<20; i++ {
		size := []int{100, 4000, 4000, 70_000}[i%4]
		fmt.Fprintf(&requests, "set m%d-%d 0 900 %d noreply\r\n%s\r\n", round, i, size, strings.Repeat("x", size))
	}
	exchange(t, dial(t, n.addrs[0]), requests.String()+"set last 0 0 1\r\nx\r\n", "STORED\r\n")
}

// fillRedis stores keys of 1,000 bytes, and returns how many were refused.
func fillRedis(r *redistest.Client, prefix string, count int) (refused int) {
	for i := 0; i < count; i += 10 {
		args := []string{"eval", "for _, k in ipairs(KEYS) do redis.call('SET', k, string.rep('x', 1000), 'EX', 900) end", "10"}
		for j := range 10 {
			args = append(args, fmt.Sprint(prefix, i+j))
		}
		if strings.HasPrefix(string(r.Call(args...)), "-") {
			refused += 10
		}
	}
	return refused
}

func TestOpenMemcacheEvictsNoProtectedKeys(t *testing.T) {
	for _, policy := range []string{"allkeys-lru", "volatile-ttl"} {
		n, _ := startLogged(t, "maxmemory-policy "+policy, "memory.limit", "16MB")
		r := redisClient(t, n)
		fillRedis(r, "early", 2000) // these lie among the cache's items
		r.Pipeline([]string{"config", "set", "requirepass", "secret"}, []string{"auth", "secret"})
		for round := range 3 {
			floodMemcache(t, n, round)
			if refused := fillRedis(r, fmt.Sprint("round", round, ":"), 2000); refused > 0 {
				t.Errorf("%s: %d keys were refused", policy, refused)
			}
		}
		wantReply(t, r, ":8000\r\n", "dbsize")
		if refused := fillRedis(r, "beyond", 30_000); refused > 0 {
			t.Errorf("%s: Redis does not evict its own keys: %d were refused", policy, refused)
		}
		before := string(r.Call("dbsize"))
		floodMemcache(t, n, 3)
		if wantReply(t, r, before, "dbsize"); len(before) != len(":10000\r\n") {
			t.Errorf("%s: a full Redis has %q keys", policy, before)
		}
	}
}

func TestOpenRedisEvictsFewProtectedItems(t *testing.T) {
	users := filepath.Join(t.TempDir(), "users")
	if err := os.WriteFile(users, []byte("app:secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, policy := range []string{"allkeys-lru", "noeviction"} {
		for items, leastPercent := range map[int]int{4000: 100, 30_000: 65} { // a cache with room, and a full one
			n, _ := startLogged(t, "maxmemory-policy "+policy, "memory.limit", "16MB", "memcache.auth_file", users)
			m, r := dial(t, n.addrs[0]), redisClient(t, n)
			var requests strings.Builder
			for i := range items {
				fmt.Fprintf(&requests, "set m%d 0 0 1000 noreply\r\n%s\r\n", i, strings.Repeat("x", 1000))
			}
			exchange(t, m, "set login 0 0 10\r\napp secret\r\n", "STORED\r\n")
			exchange(t, m, requests.String()+"mn\r\n", "MN\r\n")
			before := n.store.Stats().Items
			if refused := fillRedis(r, "first", 500); refused > 0 {
				t.Errorf("%s, %d items: Redis gets no memory", policy, items)
			}
			if refused := fillRedis(r, "flood", 20_000); (refused > 0) != (policy == "noeviction") {
				t.Errorf("%s, %d items: %d keys were refused", policy, items, refused)
			}
			r.Call("eval", "for i = 1, 30000 do redis.call('SET', 'script' .. i, string.rep('x', 1000)) end", "0")
			var keys int64
			fmt.Sscanf(string(r.Call("dbsize")), ":%d", &keys)
			if left := n.store.Stats().Items - keys; left*100 < before*int64(leastPercent) {
				t.Errorf("%s: %d of %d items are left", policy, left, before)
			}
		}
	}
}
