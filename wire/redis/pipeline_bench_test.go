package redis

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

// BenchmarkPipeline measures commands without a socket, in pipelines of 16, with keys and elements drawn at random from
// 100,000 possible values. An operation is one command.
func BenchmarkPipeline(b *testing.B) {
	const depth, keys, inputs = 16, 100_000, 1 << 13
	for _, command := range []string{
		"SET key:# 0123456789abcdef", "GET key:#", "INCR n:#", "LPUSH list 0123456789abcdef", "LPOP list", "SADD set member:#",
		"HSET hash field:# 0123456789abcdef", "HGET hash field:#", "ZADD board # member:#", "XADD stream * field 0123456789abcdef",
		"HSET hash:# field:# 0123456789abcdef", "LRANGE list 0 99", "ZRANGE board 0 99",
	} {
		b.Run(strings.ReplaceAll(command, " ", "_"), func(b *testing.B) {
			c := newRigOf(b, 1<<30).dial()
			draw := rand.New(rand.NewPCG(1, 2))
			request := func(in []byte, command string) []byte {
				return resp.AppendRequest(in, strings.Fields(strings.ReplaceAll(command, "#", fmt.Sprintf("%012d", draw.IntN(keys))))...)
			}
			fill := map[string]string{"GET": "SET key:# 0123456789abcdef", "LRANGE": "RPUSH list 0123456789abcdef", "LPOP": "RPUSH list 0123456789abcdef", "ZRANGE": "ZADD board # member:#", "HGET": "HSET hash field:# 0123456789abcdef"}
			if fill := fill[strings.Fields(command)[0]]; fill != "" {
				for range 3 * keys {
					c.feedAll(request(nil, fill))
				}
			}
			all := make([][]byte, inputs)
			for i := range all {
				for range depth {
					all[i] = request(all[i], command)
				}
			}
			for _, in := range all {
				c.feedAll(in)
			}
			b.ResetTimer()
			from := processorTime()
			for i := 0; i < b.N; i += depth {
				c.feedAll(all[i/depth%inputs])
			}
			b.ReportMetric(float64(processorTime()-from)/float64(b.N), "cpu-ns/op")
		})
	}
}

// feedAll gives whole requests to the session, and drops the replies.
func (c *rigClient) feedAll(in []byte) {
	c.out.NowMS = c.rig.nowMS
	for len(in) > 0 {
		n, _ := c.session.Feed(in, &c.out)
		in = in[n:]
		c.out.Advance(c.out.Len())
	}
}

// processorTime returns the process's CPU time in nanoseconds, which other load on the machine does not affect.
func processorTime() int64 {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // it fails only for invalid arguments
	return u.Utime.Nano() + u.Stime.Nano()
}
