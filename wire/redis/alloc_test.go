package redis

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/alloctest"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// TestAllocations checks that the typical commands of queues and caches do not allocate.
func TestAllocations(t *testing.T) {
	r := newRig(t)
	r.dial().call("blpop", "jobs", "0") // a real server always has a blocked client
	c := r.dial()
	c.call("config", "set", "slowlog-log-slower-than", "-1") // on a busy machine, any command may count as slow
	c.call("rpush", "list", "a", "b")
	c.call("hset", "hash", "field", "value")
	for _, args := range [][]string{
		{"set", "key", "value"}, {"get", "key"}, {"get", "nothing"}, {"incr", "n"}, {"expire", "key", "100"}, {"hget", "hash", "field"},
		{"hset", "hash", "field", "value"}, {"lpush", "list", "a"}, {"lpop", "list"}, {"sadd", "set", "a"}, {"zadd", "board", "1", "a"}, {"ping"}, {"xadd", "stream", "maxlen", "10", "*", "field", "value"},
		{"rpop", "list"}, {"lrange", "list", "0", "9"}, {"zrange", "board", "0", "9"}, {"hgetall", "hash"},
		{"config", "get", "appendfsync"}, {"mset", "a", "1", "b", "2"},
		append([]string{"mget"}, slices.Repeat([]string{"key"}, 100)...),
	} {
		one := resp.AppendRequest(nil, args...)
		in := one
		run := func() {
			c.out.NowMS = c.rig.nowMS
			if n, _ := c.session.Feed(in, &c.out); n != len(in) {
				t.Fatalf("%q: %d of %d bytes", args, n, len(in))
			}
			c.out.Advance(c.out.Len())
		}
		run()
		alloctest.Zero(t, args[0], run)
		in = bytes.Repeat(one, resp.BatchMax+3)
		run()
		alloctest.Zero(t, args[0]+" in a pipeline", run)
	}
}

// TestLongRequestBufferIsReleased checks that an idle client does not keep the buffer that held its last request.
func TestLongRequestBufferIsReleased(t *testing.T) {
	c := newRig(t).dial()
	for piece := range slices.Chunk(resp.AppendRequest(nil, "set", "key", strings.Repeat("x", 100<<10)), 16<<10) {
		c.in = append(c.in, piece...)
		c.feed()
	}
	c.reply()
	for _, word := range c.session.(*session).request.Args {
		if word != nil {
			t.Errorf("%d bytes are retained", cap(word))
		}
	}
	if got := c.call("strlen", "key"); got != ":102400\r\n" {
		t.Errorf("strlen: %s", got)
	}
}
