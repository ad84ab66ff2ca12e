package redis

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

// TestPipelineEqualsSingleRequests checks that requests that are parsed and prefetched as a batch get the same replies as when
// each is sent alone.
func TestPipelineEqualsSingleRequests(t *testing.T) {
	const requests = `set key one
get key
select 1
get key
set key two
select 0
get key
mset a 1 b 2 a 3
mget a b key
no such
get
rename a key
get key
multi
incr b
get b
select 1
get key
exec
get key
lpush list x y
lpush list z
lrange list 0 -1
swapdb 0 1
get key
eval return{redis.call('get',KEYS[1]),redis.call('get','key')} 1 b
del key key
get key
flushall
get key
set key last`
	var all []byte
	alone, want := newRig(t).dial(), ""
	for line := range strings.Lines(requests) {
		words := strings.Fields(line)
		all = resp.AppendRequest(all, words...)
		want += alone.call(words...)
	}
	for _, part := range []int{len(all), 200, 37} {
		c, got := newRig(t).dial(), ""
		for rest := all; len(rest) > 0; {
			n := min(part, len(rest))
			c.in = append(c.in, rest[:n]...)
			rest = rest[n:]
			c.feed()
			for b := c.reply(); b != nil; b = c.reply() {
				got += string(b)
			}
		}
		if got != want {
			t.Errorf("in parts of %d bytes:\n%q\nwant\n%q", part, got, want)
		}
	}
}
