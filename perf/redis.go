package perf

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/perf/peer"
)

// A redisRow is a command that is compared with Redis. redis-benchmark drives both servers, and replaces __rand_int__
// with a random number below redisRow.keys.
type redisRow struct {
	name     string
	depth    int
	requests int
	keys     int
	fill     []string // a command that runs first, about three times per key
	command  []string
	cpu      float64 // maximum ratio of CPU time per operation
	rate     float64 // minimum ratio of requests per second; 0: none
}

const (
	redisKeys = 100_000
	redisText = "0123456789abcdef"

	// The thresholds.
	barAlone, barPipeline, barContainer, barRange = 1.0, 0.5, 0.7, 0.8
	barScriptPipeline, barComputation             = 0.8, 2.0
	barRate                                       = 1.6
)

// jobScript moves a job from the waiting list to the active set, as job queues do.
const jobScript = `local job = redis.call('RPOPLPUSH', KEYS[1], KEYS[1])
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

// computationScript calls no Redis command. It exercises arithmetic, function calls, tables, strings and a sort.
const computationScript = `local function fib(n) if n < 2 then return n end return fib(n - 1) + fib(n - 2) end
local t, sum, words = {}, fib(12), {}
for i = 1, 500 do t[i] = i * 7919 % 1009 end
for _, v in ipairs(t) do sum = sum + v % 7 * 2.5 end
for i = 1, 50 do words[i] = {name = 'item' .. i, rank = t[i]} end
table.sort(words, function(a, b) return a.rank < b.rank end)
for i, w in ipairs(words) do sum = sum + #w.name:upper() + tonumber(w.name:match('%d+')) end
return sum`

func redisRows() (rows []redisRow) {
	one := func(name string, requests int, bar float64, fill, command string) {
		rows = append(rows, redisRow{name: name + "/depth=1", depth: 1, requests: requests, keys: redisKeys, fill: strings.Fields(fill), command: strings.Fields(command), cpu: bar})
	}
	many := func(name string, bar, rate float64, fill, command string) {
		rows = append(rows, redisRow{
			name: name + "/depth=16", depth: 16, requests: 200_000, keys: redisKeys, fill: strings.Fields(fill), command: strings.Fields(command), cpu: bar, rate: rate,
		})
	}
	const set, get, incr = "SET key:__rand_int__ " + redisText, "GET key:__rand_int__", "INCR n:__rand_int__"
	one("set", 40_000, barAlone, set, set)
	one("get", 40_000, barAlone, set, get)
	one("incr", 40_000, barAlone, incr, incr)
	many("set", barPipeline, barRate, set, set)
	many("get", barPipeline, barRate, set, get)
	many("incr", barPipeline, barRate, incr, incr)
	many("lpush", barContainer, 0, "", "LPUSH list "+redisText)
	many("lpop", barContainer, 0, "", "LPOP list") // pops the elements that the lpush row pushed
	many("sadd", barContainer, 0, "", "SADD set member:__rand_int__")
	many("hset", barContainer, 0, "", "HSET hash field:__rand_int__ "+redisText)
	many("zadd", barContainer, 0, "", "ZADD board __rand_int__ member:__rand_int__")
	many("xadd", barContainer, 0, "", "XADD stream * field "+redisText)
	many("lpush/keys", barContainer, 0, "", "LPUSH list:__rand_int__ "+redisText)
	many("hset/keys", barContainer, 0, "", "HSET hash:__rand_int__ field:__rand_int__ "+redisText)
	many("zadd/keys", barContainer, 0, "", "ZADD board:__rand_int__ __rand_int__ member:__rand_int__")
	one("lrange-100", 20_000, barRange, "RPUSH range "+redisText, "LRANGE range 0 99")
	one("zrange-100", 20_000, barRange, "ZADD ranks __rand_int__ member:__rand_int__", "ZRANGE ranks 0 99")
	return append(rows, scriptRows()...)
}

func scriptRows() []redisRow {
	fill := strings.Fields("LPUSH jobs job:__rand_int__")
	queue := []string{"EVAL", jobScript, "3", "jobs", "active", "job", "__rand_int__"}
	limiter := []string{"EVAL", limiterScript, "1", "bucket:__rand_int__", "2", "100", "__rand_int__"}
	return []redisRow{
		{name: "eval/queue/depth=1", depth: 1, requests: 20_000, keys: 1000, fill: fill, command: queue, cpu: barAlone},
		{name: "eval/queue/depth=16", depth: 16, requests: 100_000, keys: 1000, fill: fill, command: queue, cpu: barScriptPipeline},
		{name: "eval/limiter/depth=1", depth: 1, requests: 20_000, keys: 1000, command: limiter, cpu: barAlone},
		{name: "eval/limiter/depth=16", depth: 16, requests: 100_000, keys: 1000, command: limiter, cpu: barScriptPipeline},
		{name: "eval/computation/depth=1", depth: 1, requests: 4000, keys: 1000, command: []string{"EVAL", computationScript, "0"}, cpu: barComputation},
	}
}

func (o *Options) wantsRedis() bool {
	return slices.ContainsFunc(redisRows(), func(r redisRow) bool { return o.wants(r.name) }) ||
		slices.ContainsFunc(redisItems(), func(r redisItem) bool { return o.wants(r.name) })
}

// redisPair starts two servers: Redis, and panda under the name redis-server.
func (o *Options) redisPair() (*contest, error) {
	ours := peer.Spec{Kind: peer.Panda, RESP: true, Binary: o.Panda, Threads: o.RedisLoops, MemoryMB: redisMemoryMB}
	other := peer.Spec{Kind: peer.Redis, MemoryMB: redisMemoryMB}
	if o.Base != "" {
		other = ours
		other.Binary = o.Base
	}
	return newContest(o, ours, other, nil, nil)
}

// redisMemoryMB is more memory than either server needs.
const redisMemoryMB = 2048

// againstRedis measures the Redis commands on both servers, and then the memory that each kind of value takes.
func (o *Options) againstRedis(ctx context.Context, report *Report) error {
	c, err := o.redisPair()
	if err != nil {
		return err
	}
	err = c.versions(report)
	rows := redisRows()
	for i := range rows {
		if r := &rows[i]; err == nil && o.wants(r.name) {
			err = c.redis(ctx, report, r)
		}
	}
	if err := errors.Join(err, c.stop()); err != nil {
		return err
	}
	return o.redisMemory(report)
}

// redis measures a row on both servers, alternating between them.
func (c *contest) redis(ctx context.Context, report *Report, r *redisRow) error {
	if len(r.fill) > 0 {
		for _, s := range c.sides() {
			fill := *r
			fill.command, fill.depth = r.fill, 64
			if _, err := s.benchmark(ctx, &fill, 3*r.keys); err != nil {
				return err
			}
		}
	}
	n := int(c.o.requests(int64(r.requests)))
	samples, err := c.rounds(func(s *side, _ uint64) (Sample, error) { return s.benchmark(ctx, r, n/2) })
	if err != nil {
		return err
	}
	for _, f := range []Figure{
		c.figure(r.name, ofCPU, samples, Sample.cpuNS, r.cpu, false),
		c.figure(r.name, ofRate, samples, Sample.perSecond, r.rate, true),
	} {
		report.Redis = append(report.Redis, f)
		c.o.logFigure(&f)
	}
	return nil
}

// benchmark runs redis-benchmark with n requests, and returns the server's resource use. It stops at the first error
// reply.
func (s *side) benchmark(ctx context.Context, r *redisRow, n int) (Sample, error) {
	_, port, err := net.SplitHostPort(s.Address)
	if err != nil {
		return Sample{}, err
	}
	args := append([]string{"-p", port, "-c", strconv.Itoa(connections), "-P", strconv.Itoa(r.depth), "-n", strconv.Itoa(n), "-r", strconv.Itoa(r.keys), "--csv"}, r.command...)
	before, err := s.CPU()
	if err != nil {
		return Sample{}, err
	}
	out, err := exec.CommandContext(ctx, "redis-benchmark", args...).Output()
	if err != nil {
		return Sample{}, fmt.Errorf("%s: redis-benchmark: %w", r.name, err)
	}
	after, err := s.CPU()
	if err != nil {
		return Sample{}, err
	}
	rate, err := benchmarkRate(string(out))
	if err != nil {
		return Sample{}, err
	}
	return Sample{Requests: int64(n), CPU: after - before, Elapsed: time.Duration(float64(n) / rate * 1e9)}, nil
}

// benchmarkRate parses the requests per second from a report, which has a line of names and a line of figures.
func benchmarkRate(report string) (float64, error) {
	lines, err := csv.NewReader(strings.NewReader(report)).ReadAll()
	if err != nil || len(lines) != 2 || len(lines[0]) < 2 || lines[0][1] != "rps" {
		return 0, fmt.Errorf("%w: redis-benchmark reports %q", ErrMeasurement, report)
	}
	rate, err := strconv.ParseFloat(lines[1][1], 64)
	if err != nil || rate <= 0 {
		return 0, fmt.Errorf("%w: redis-benchmark reports %q", ErrMeasurement, report)
	}
	return rate, nil
}
