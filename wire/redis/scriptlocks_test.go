package redis

import (
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/resp"
	"github.com/pandabeardb/panda/wire/redis/script"
)

func TestWhichScriptsAreConfined(t *testing.T) {
	table := newTable()
	check := func(want bool, texts ...string) {
		for _, text := range texts {
			s, err := script.Compile(text)
			if err != nil {
				t.Fatal(text, err)
			}
			if got := s.KeyUse.IsConfined(table); got != want {
				t.Errorf("confined is %v, want %v: %s", got, want, text)
			}
		}
	}
	check(true,
		`return 1`,
		`if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0`,
		`local key, call = KEYS[1], redis.call local n = 0 for i = 1, 9 do n = n + i end return call('incrby', key, n)`,
		`local key = KEYS[1] local function get(f) return server.pcall('hget', key, f) end return get('a') .. get('b')`,
		`for i = 1, #KEYS do redis.call('set', KEYS[i], ARGV[i], 'ex', 10) end`,
		`for _, key in ipairs(KEYS) do redis.call('expire', key, tonumber(ARGV[1])) end`,
		`return redis.call('del', unpack(KEYS))`,
		`return redis.call('hset', KEYS[1], unpack(ARGV))`,
		`redis.call('mset', KEYS[1], 'a', KEYS[2], 'b') redis.call('publish', 'c', redis.call('time')[1]) return redis.status_reply('OK')`,
		`local n = 0 local function count() n = n + 1 end count() return redis.call('rpoplpush', KEYS[n], KEYS[2])`,
	)
	check(false,
		`return redis.call('get', 'k')`,
		`return redis.call('get', ARGV[1])`,
		`return redis.call('get', KEYS[1] .. ':x')`,
		`return redis.call('get', KEYS[1] or 'k')`,
		`return redis.call('get', ARGV[1] and KEYS[1])`,
		`return redis.call(ARGV[1], KEYS[1])`,
		`return redis.call(unpack(ARGV))`,
		`return redis.call('get', unpack(ARGV))`,
		`return redis.call('del', KEYS[1], unpack(ARGV))`,
		`return redis.call('get', (function() return 'k' end)())`,
		`return redis.call('mset', KEYS[1], 'a', 'k', 'b')`,
		`return redis.call('rename', KEYS[1], 'k')`,
		`return redis.call('keys', '*')`,
		`return redis.call('sort', KEYS[1], 'by', 'w*')`,
		`return redis.call('zunionstore', KEYS[1], 1, 'k')`,
		`return redis.call('object', 'encoding', 'k')`,
		`KEYS[1] = 'k' return redis.call('get', KEYS[1])`,
		`local t = KEYS t[1] = 'k' return redis.call('get', KEYS[1])`,
		`table.insert(KEYS, 1, 'k') return redis.call('get', KEYS[1])`,
		`setmetatable(KEYS, {__index = ARGV}) return redis.call('get', KEYS[9])`,
		`local t = {KEYS} t[1][1] = 'k' return redis.call('get', KEYS[1])`,
		`local _, t = ipairs(KEYS) t[1] = 'k' return redis.call('get', KEYS[1])`,
		`local t = ARGV[1] and KEYS or {} t[1] = 'k' return redis.call('get', KEYS[1])`,
		`_G.KEYS[1] = 'k' return redis.call('get', KEYS[1])`,
		`return loadstring("return redis.call('get', 'k')")()`,
		`return redis['ca' .. 'll']('get', 'k')`,
		`return pcall(redis.call, 'get', 'k')`,
		`for _, f in pairs(redis) do f('get', 'k') end`,
		`for key in ipairs(KEYS) do redis.call('get', key) end`,
		`local key = KEYS[1] for i = 1, 2 do redis.call('get', key) key = 'k' end`,
		`local key = KEYS[1] local function f() key = 'k' end f() return redis.call('get', key)`,
		`local key = KEYS[1] local function f() return redis.call('get', key) end key = 'k' return f()`,
		`local key local function f() key = 'k' end key = KEYS[1] f() return redis.call('get', key)`,
		`local name = 'get' local function f() name = 'keys' end f() return redis.call(name, KEYS[1])`,
		`local call local function f() return call('get', 'k') end call = redis.call return f()`,
	)
}

// callAlone is like rigClient.call, for a client whose loop has its own goroutine.
func (c *rigClient) callAlone(args ...string) string {
	c.out.NowMS = c.rig.nowMS
	c.session.Feed(resp.AppendRequest(nil, args...), &c.out)
	return string(c.reply())
}

func TestConfinedScriptsRunInParallel(t *testing.T) {
	r := newRig(t)
	a, b := r.dial(), r.dial()
	a.call("CONFIG", "SET", "busy-reply-threshold", "3600000")
	const endless, count = `while true do redis.call('get', KEYS[1]) end`, `return redis.call('incr', KEYS[1])`
	a.call("SCRIPT", "LOAD", endless)
	a.call("SCRIPT", "LOAD", count)
	a.call("FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('count', function(keys) return redis.call('incr', keys[1]) end)")
	ended := make(chan string)
	go func() { ended <- a.callAlone("EVAL", endless, "1", "a") }()
	for run := r.server.oldestScript(); run == nil || !run.is(runsScript); run = r.server.oldestScript() {
		runtime.Gosched()
	}
	if got := b.callAlone("SUBSCRIBE", "news") + b.callAlone("RESET"); !strings.HasSuffix(got, ":1\r\n+RESET\r\n") {
		t.Errorf("a subscription beside a running script: %q", got)
	}
	if got := b.callAlone("EVAL", count, "1", "b") + b.callAlone("FCALL", "count", "1", "b") + b.callAlone("SCRIPT", "KILL"); got != ":1\r\n:2\r\n+OK\r\n" {
		t.Errorf("beside a running script: %q", got)
	}
	if got := <-ended; !strings.Contains(got, "killed") {
		t.Errorf("the endless script: %q", got)
	}
}

// showYoungScript makes a loop appear to run a script that has only just begun, however long the test takes.
func (r *rig) showYoungScript(loop int) {
	run := &scriptRun{w: r.server.workers[loop]}
	run.state.Store(int64(sinceStart()+time.Hour)<<runFlagBits | runsScript)
	run.w.running.Store(run)
}

// A busy server with many loops is never without a running script.
func TestShortScriptsDelayNoMessages(t *testing.T) {
	r := newRigWith(t, 64<<20, true).as72()
	writer, reader, consumer, replica := r.dial(), r.dial(), r.dial(), r.dial()
	replica.send("psync", "?", "-1")
	replica.out.Advance(replica.out.Len())
	writer.pipeline("set k v px 50; xgroup create s g $ mkstream")
	reader.pipeline("hello 3; client tracking on; get k")
	consumer.pipeline("xreadgroup group g c block 0 streams s >")
	r.showYoungScript(1)
	r.putDirectly([]byte("s"))
	r.tick(100)
	r.tick(100)
	reader.expectNext("invalidate")
	consumer.expectNext("-WRONGTYPE")
	if sent, _ := replica.out.Plain(); !strings.Contains(string(sent), "DEL\r\n$1\r\nk\r\n") {
		t.Errorf("the replica got %q", sent)
	}
}

// A script that has written keeps its group of changes open. The group must close when that script ends, because another
// one may be running at the next tick. No loop waits for that.
func TestReplicaGetsChangesAfterAWritingScript(t *testing.T) {
	for _, requests := range []string{"set k v", "set k v; wait 1 0"} {
		r := newRigWith(t, 64<<20, true)
		r.dial() // the next client is on loop 0
		writer, _, replica := r.dial(), r.dial(), r.dial()
		replica.send("psync", "?", "-1")
		space, name := r.server.workers[1].space, []byte("scripted")
		r.showYoungScript(1)
		space.LockConfined([][]byte{name}, r.nowMS)
		if err := space.SetString(name, name, 0); err != nil {
			t.Fatal(err)
		}
		group := r.server.env.Effects.Open()
		if writer.pipeline(requests); !writer.parked {
			r.server.Tick(0, r.nowMS)
		}
		space.Unlock()
		testenv.Await(t, "the group to close without another turn", func() bool { return r.server.env.Effects.Given() >= group })
		testenv.Await(t, "the changes of "+requests, func() bool {
			r.resume()
			sent, _ := replica.out.Plain()
			return strings.Contains(string(sent), "scripted") && strings.Contains(string(sent), "GETACK") == writer.parked
		})
	}
}

// Both loops move amounts between accounts in opposite orders, with declared and undeclared keys.
func TestScriptsOfBothKindsAreAtomic(t *testing.T) {
	r := newRig(t)
	const (
		confined   = `redis.call('decr', KEYS[1]) redis.call('incr', KEYS[2]) return 0`
		undeclared = `redis.call('decr', KEYS[1]) redis.call('incr', ARGV[1]) return 0`
		sum        = `local n = 0 for _, k in ipairs(%s) do n = n + (redis.call('get', k) or 0) end return n`
	)
	var all sync.WaitGroup
	for loop, c := range []*rigClient{r.dial(), r.dial()} {
		all.Go(func() {
			for i := range 6000 {
				from, to := fmt.Sprint((i+loop)%3), fmt.Sprint((i+1-loop)%3)
				request := [][]string{
					{"EVAL", confined, "2", from, to}, {"EVAL", fmt.Sprintf(sum, "KEYS"), "3", "0", "1", "2"}, {"EVAL", confined, "2", to, from},
					{"EVAL", undeclared, "1", from, to}, {"EVAL", fmt.Sprintf(sum, "ARGV"), "0", "0", "1", "2"},
				}[i%5]
				if got := c.callAlone(request...); got != ":0\r\n" {
					t.Errorf("%q: %q", request, got)
					return
				}
			}
		})
	}
	all.Wait()
}
