package redis

import (
	"testing"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

// queueScript moves a job from the waiting list to the active set.
const queueScript = `local job = redis.call('RPOPLPUSH', KEYS[1], KEYS[1])
if job then redis.call('ZADD', KEYS[2], ARGV[1], job) redis.call('HSET', KEYS[3], 'state', 'active', 'at', ARGV[1]) end
return job`

// limiterScript is a token bucket.
const limiterScript = `local rate, capacity, now = tonumber(ARGV[1]), tonumber(ARGV[2]), tonumber(ARGV[3])
local state = redis.call('HMGET', KEYS[1], 'tokens', 'at')
local tokens = math.min(capacity, (tonumber(state[1]) or capacity) + math.max(0, now - (tonumber(state[2]) or now)) * rate)
local allowed = tokens >= 1
if allowed then tokens = tokens - 1 end
redis.call('HSET', KEYS[1], 'tokens', tokens, 'at', now)
redis.call('EXPIRE', KEYS[1], 600)
return {allowed and 1 or 0, tokens}`

func BenchmarkEval(b *testing.B) {
	for name, request := range map[string][]string{
		"queue":   {"EVAL", queueScript, "3", "jobs", "active", "job", "123456"},
		"limiter": {"EVAL", limiterScript, "1", "bucket", "2", "100", "123456"},
	} {
		b.Run(name, func(b *testing.B) {
			c := newRigOf(b, 1<<28).dial()
			c.feedAll(resp.AppendRequest(nil, "LPUSH", "jobs", "a", "b", "c"))
			in := resp.AppendRequest(nil, request...)
			from := processorTime()
			for b.Loop() {
				c.feedAll(in)
			}
			b.ReportMetric(float64(processorTime()-from)/float64(b.N), "cpu-ns/op")
			b.ReportAllocs()
		})
	}
}
