package appliance

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// floodMemcache stores values of several sizes that add up to twice a small node's memory.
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
	for _, policy := range []string{"allkeys-lru", "volatile-ttl"}[:testenv.Scale(1, 2)] {
		n, _ := startLogged(t, "maxmemory-policy "+policy, "memory.limit", "16MB")
		r := redisClient(t, n)
		fillRedis(r, "early", 2000) // these keys are interleaved with the cache's items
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

// A protectedCache is a client of a node on which only the memcache port requires a login.
type protectedCache struct {
	t    *testing.T
	conn net.Conn
}

func startProtectedCache(t *testing.T, policy string) (*Node, protectedCache) {
	users := filepath.Join(t.TempDir(), "users")
	if err := os.WriteFile(users, []byte("app:secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	n, _ := startLogged(t, "maxmemory-policy "+policy, "memory.limit", "16MB", "memcache.auth_file", users)
	c := protectedCache{t, dial(t, n.addrs[0])}
	exchange(t, c.conn, "set login 0 0 10\r\napp secret\r\n", "STORED\r\n")
	return n, c
}

// store stores the items with numbers in the range [first, end).
func (c protectedCache) store(first, end int) {
	var requests strings.Builder
	for i := first; i < end; i++ {
		fmt.Fprintf(&requests, "set m%d 0 0 1000 noreply\r\n%s\r\n", i, strings.Repeat("x", 1000))
	}
	exchange(c.t, c.conn, requests.String()+"mn\r\n", "MN\r\n")
}

// count returns how many of the items below the given number are present.
func (c protectedCache) count(end int) int {
	var requests strings.Builder
	for i := range end {
		fmt.Fprintf(&requests, "mg m%d q u\r\n", i)
	}
	c.conn.SetDeadline(time.Now().Add(patience))
	go io.WriteString(c.conn, requests.String()+"mn\r\n")
	found := 0
	for lines := bufio.NewScanner(c.conn); lines.Scan() && lines.Text() == "HD"; {
		found++
	}
	return found
}

func TestOpenRedisEvictsNoProtectedItems(t *testing.T) {
	testenv.LongOnly(t) // the script exceeds the memory limit, and a race build's arena has no room for that
	for _, policy := range []string{"allkeys-lru", "noeviction"} {
		for _, items := range []int{4000, 20_000} { // a cache with room, and a full one
			n, cache := startProtectedCache(t, policy)
			r := redisClient(t, n)
			cache.store(0, items)
			before := cache.count(items)
			if refused := fillRedis(r, "first", 1000); refused > 0 || before < min(items, 11_000) {
				t.Errorf("%s: the cache has %d of %d items, and %d keys were refused", policy, before, items, refused)
			}
			r.Call("set", "large", strings.Repeat("x", 7<<20))
			if refused := fillRedis(r, "flood", 15_000); (refused > 0) != (policy == "noeviction") {
				t.Errorf("%s, %d items: %d keys were refused", policy, items, refused)
			}
			wantReply(t, r, ":1", "eval", "#!lua flags=allow-oom\nfor i = 1, 20000 do redis.call('SET', 's' .. i, string.rep('x', 1000)) end return 1", "0")
			fillRedis(r, "after", 100)
			if left := cache.count(items); left != before {
				t.Errorf("%s: %d of %d items are left", policy, left, before)
			}
			// The cache's own writes do not evict items to make up for the script's excess memory either.
			cache.store(items, items+2000)
			if left := cache.count(items + 2000); left < before*9/10 {
				t.Errorf("%s: the cache has shrunk from %d to %d items", policy, before, left)
			}
		}
	}
}
