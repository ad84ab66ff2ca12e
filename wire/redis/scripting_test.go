package redis

import (
	"strconv"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/alloctest"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// TestScriptAllocations checks that typical scripts do not allocate on Go's heap, although their arguments change and
// Lua's collector runs many times.
func TestScriptAllocations(t *testing.T) {
	const codecs = `local job = cjson.decode(ARGV[1]) job.attempts = job.attempts + 1
		redis.call('SET', KEYS[1], cmsgpack.pack(job), 'PX', 1000)
		return {cjson.encode(cmsgpack.unpack(redis.call('GET', KEYS[1]))), struct.unpack('dd', struct.pack('dd', bit.band(7, job.id), 0.5))}`
	c := newRig(t).dial()
	c.call("config", "set", "slowlog-log-slower-than", "-1") // on a busy machine, any command may count as slow
	c.call("lpush", "jobs", "a", "b", "c")
	c.call("function", "load", "#!lua name=l\nredis.register_function('lock', function(keys, args) return redis.call('SET', keys[1], args[1]) end)")
	sha := strings.Fields(c.call("script", "load", limiterScript))[1]
	for name, request := range map[string]func(n string) []string{
		"queue":   func(n string) []string { return []string{"eval", queueScript, "3", "jobs", "active", "job", n} },
		"limiter": func(n string) []string { return []string{"evalsha", sha, "1", "bucket", "0.25", "100", n} },
		"codecs": func(n string) []string {
			return []string{"eval", codecs, "1", "k", `{"attempts":1,"to":"a\/b","id":` + n + `}`}
		},
		"function": func(n string) []string { return []string{"fcall", "lock", "1", "lock", n} },
	} {
		if reply := c.call(request("1")...); reply[0] == '-' {
			t.Fatalf("%s: %s", name, reply)
		}
		var in []byte
		for n := range 300 {
			in = resp.AppendRequest(in, request(strconv.Itoa(100000+n))...)
		}
		for range 10 {
			c.feedAll(in)
		}
		alloctest.Zero(t, name, func() { c.feedAll(in) })
	}
}

// TestScriptLimits checks that a script that exceeds a limit gets an error, and that its memory is free for the next
// script.
func TestScriptLimits(t *testing.T) {
	const shared = "local t = {('x'):rep(1e5)} for i = 1, 15 do t = {t, t, t} end "
	c := newRig(t).dial()
	for _, x := range [][2]string{
		{"local t = {} for i = 1, 1e9 do t[i] = ('x'):rep(1e6) .. i end", "not enough memory"},
		{shared + "return t", "not enough memory"},
		{shared + "return cjson.encode(t)", "not enough memory"},
		{shared + "return cmsgpack.pack(t)", "not enough memory"},
		{"local t, s = {}, ('x'):rep(1e6) for i = 1, 5000 do t[i] = s end return redis.call('del', unpack(t))", "not enough memory"},
		{"cjson.encode_max_depth(2^30) local t = {} t[1] = t return cjson.encode(t)", "excessive nesting"},
		{"cjson.decode_max_depth(2^30) return cjson.decode(('['):rep(1e6))", "too many nested"},
		{"return cmsgpack.unpack(('\\145'):rep(1e6))", "Bad data format"},
		{"error({})", "unknown error"},
	} {
		if reply := c.call("eval", x[0], "0"); reply[0] != '-' || !strings.Contains(reply, x[1]) {
			t.Errorf("%s: %.200q, want the error %q", x[0], reply, x[1])
		}
		if reply := c.call("eval", "return collectgarbage('count') < 8192", "0"); reply != ":1\r\n" {
			t.Errorf("%s: its memory is still in use", x[0])
		}
	}
}

// TestJSONKeepsLargeKeys checks a table that Redis encodes as an array, without its large key.
func TestJSONKeepsLargeKeys(t *testing.T) {
	const script = `local t = cjson.decode(cjson.encode({[tonumber(ARGV[1])] = "large", [2] = "small"}))
		return t[ARGV[1]] .. " " .. t["2"]`
	c := newRig(t).dial()
	for _, key := range []string{"2147483648", "1700000000000"} {
		if reply := c.call("eval", script, "0", key); reply != "$11\r\nlarge small\r\n" {
			t.Errorf("key %s: %q", key, reply)
		}
	}
}

// TestDeletedLibraryIsFreed checks that INFO counts a library's memory until the library is deleted.
func TestDeletedLibraryIsFreed(t *testing.T) {
	r := newRig(t)
	c := r.dial()
	heapBytes := func() int {
		r.server.Tick(0, r.nowMS)
		r.server.Tick(1, r.nowMS)
		_, rest, _ := strings.Cut(c.call("info", "memory"), "used_memory_lua:")
		n, _ := strconv.Atoi(strings.Fields(rest)[0])
		return n
	}
	c.call("function", "load", "#!lua name=l\nlocal kept server.register_function('keep', function() kept = ('x'):rep(5e6) return server.call('ping') end)")
	if reply := c.call("fcall", "keep", "0"); reply != "+PONG\r\n" || heapBytes() < 5e6 {
		t.Errorf("%q, and %d bytes are counted", reply, heapBytes())
	}
	if c.call("function", "delete", "l"); heapBytes() > 1e6 {
		t.Errorf("%d bytes are still counted", heapBytes())
	}
}

// TestScriptEventsOutliveCollections checks that notifications, which are sent after the script, still name the right
// keys.
func TestScriptEventsOutliveCollections(t *testing.T) {
	r := newRig(t)
	listener, c := r.dial(), r.dial()
	listener.call("subscribe", "__keyevent@0__:set")
	c.call("config", "set", "notify-keyspace-events", "E$")
	c.call("multi")
	for _, prefix := range []string{"a", "b"} {
		c.call("eval", "for i = 1, 2 do redis.call('set', ARGV[1] .. i, 1) collectgarbage() end", "0", prefix)
	}
	c.call("exec")
	listener.parked = true
	r.resume()
	for _, key := range []string{"a1", "a2", "b1", "b2"} {
		if message := string(listener.reply()); !strings.HasSuffix(message, "\n"+key+"\r\n") {
			t.Errorf("%q, want the key %s", message, key)
		}
	}
}
