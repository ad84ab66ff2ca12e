package redis

import (
	"strings"
	"testing"
)

// A script takes all memory that the machine has, and then runs a command that needs more.
func TestFailedAllocationChangesNothing(t *testing.T) {
	const script = `for i = 1, 500 do
			redis.call('sadd', 's', i .. ('m'):rep(50))
			redis.call('geoadd', 'z', 0, 0, i .. ('m'):rep(50))
		end
		redis.call('rpush', 'l', 'a', ('e'):rep(300000))
		for i = 1, 64 do redis.call('set', i, ('v'):rep(i)) end
		redis.call('set', 'v', ('v'):rep(300000))
		local set, text = redis.call('dump', 's'), redis.call('dump', 'v')
		local n = 100
		for size = 20000, 1, -1 do
			if size < 200 or size % 50 == 0 then
				repeat n = n + 1 until redis.pcall('set', n, ('v'):rep(size)).err
			end
		end
		local wrong, refused = {}, 0
		for i = 1, 64 do
			if redis.pcall('getex', i, 'ex', 100).err then
				refused = refused + 1
			elseif redis.call('ttl', i) < 0 then
				wrong[1] = 'getex'
			end
		end
		for i, request in ipairs{{'sunionstore', 1, 's'}, {'zunionstore', 2, 1, 'z'}, {'sort', 's', 'alpha', 'store', 3},
			{'georadius', 'z', 0, 0, 1, 'km', 'store', 4}, {'restore', 5, 0, set, 'replace'}, {'restore', 6, 0, text, 'replace'}} do
			if not redis.pcall(unpack(request)).err or redis.pcall('strlen', i) ~= i then table.insert(wrong, request[1]) end
		end
		redis.pcall('rpoplpush', 'l', 'l')
		return {refused > 0, redis.call('llen', 'l'), wrong}`
	c := newRigWithin(t, 16<<20, 16<<20, false).dial()
	c.call("config", "set", "maxmemory-policy", "noeviction")
	c.call("config", "set", "busy-reply-threshold", "3600000") // the rig has no loop that waits for a busy script
	c.expect("*3 :1 :2 *0", "eval", script, "0")
	if n := c.leakedChunks(); n != 0 {
		t.Errorf("%d chunks are allocated in an empty store", n)
	}
}

func TestStoreReplacesItsOwnSource(t *testing.T) {
	c := newRig(t).dial()
	c.call("config", "set", "busy-reply-threshold", "3600000") // the rig has no loop that waits for a busy script
	for _, key := range []string{"k", strings.Repeat("k", 70_000)} {
		c.expect("$-1", "eval", "local t = {} for i = 1, 3000 do t[i] = i end redis.call('sadd', KEYS[1], unpack(t)) redis.call('expire', KEYS[1], 9)", "1", key)
		c.expect(":3000", "sunionstore", key, key)
		c.expect(":3000", "zunionstore", key, "1", key)
		c.expect(":3000", "sort", key, "store", key)
		c.expect("$4 3000", "lindex", key, "-1")
		c.expect(":-1", "ttl", key)
	}
}
