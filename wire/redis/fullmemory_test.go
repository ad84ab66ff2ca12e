package redis

import (
	"crypto/sha1"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/invariant"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/redistest"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

var policies = []string{
	"noeviction", "allkeys-lru", "allkeys-lfu", "allkeys-random", "volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl",
}

// TestRandomWithFullMemory compares two servers: a panda whose memory is full, and a Redis without a memory limit.
// Redis first deletes the keys that panda has evicted for a request, and then runs the request, unless panda has
// refused it. So any partial execution, and any eviction in the middle of a request, shows as a difference. Bulky
// requests alternate with random data commands.
func TestRandomWithFullMemory(t *testing.T) {
	skipUnderRaceDetector(t)
	steps := 250
	if testenv.Long() {
		steps = 10_000
	}
	original := redistest.Start(t, "--enable-debug-command", "yes").Dial()
	for i, policy := range policies {
		for _, tags := range []int{1, 1000} {
			t.Run(fmt.Sprint(policy, "/", tags), func(t *testing.T) {
				original.Call("flushall")
				p := newFullPair(t, original, policy)
				g := bulkyRequests{rand.New(rand.NewPCG(uint64(i), uint64(tags))), tags}
				commands := newGrammar(t, "7.0.9")
				commands.rand = g.Rand
				for range steps {
					p.compare(g.next())
					if args := commands.request(); !slices.ContainsFunc(args, isAboutTime) {
						p.compare([][]string{args})
					}
				}
				if p.followEvictions(); p.evicted+p.refused == 0 {
					t.Error("the memory was never full")
				}
				if have, want := p.panda.call("debug", "digest"), string(original.Call("debug", "digest")); have != want {
					t.Errorf("the digest is %q, and Redis's %q", have, want)
				}
				if n := p.panda.leakedChunks(); n != 0 {
					t.Errorf("%d chunks are allocated in an empty store", n)
				}
			})
		}
	}
}

// isAboutTime matches the arguments of requests that read all keys or depend on the clock. In this test, panda's clock
// runs faster.
var isAboutTime = regexp.MustCompile(`(?i)expire|ttl|^p?(ex|px|setex)|^b[lrz]|^x|restore|object|^keys|^scan|^move|^db`).MatchString

// hangLimit is thousands of times longer than the largest request takes.
const hangLimit = 20 * time.Second

func skipUnderRaceDetector(t *testing.T) {
	if invariant.On {
		t.Skip("the test runs in one goroutine, so the race detector would find nothing")
	}
}

type fullPair struct {
	t                *testing.T
	original         *redistest.Client
	panda, listener  *rigClient
	policy           string
	evicted, refused int
}

func newFullPair(t *testing.T, original *redistest.Client, policy string) *fullPair {
	r := newRigOf(t, 6<<20)
	p := &fullPair{t: t, original: original, panda: r.dial(), listener: r.dial(), policy: policy}
	p.panda.call("config", "set", "maxmemory-policy", policy, "notify-keyspace-events", "Ee")
	p.listener.call("subscribe", "__keyevent@0__:evicted")
	for i, flags := range scriptFlags {
		p.compare([][]string{{"script", "load", bulkyScript(flags)}})
		p.compare([][]string{{"function", "load", "replace", bulkyLibrary(i, flags)}})
	}
	r.server.Tick(0, r.nowMS)
	return p
}

// compare runs one command, or one transaction.
func (p *fullPair) compare(requests [][]string) {
	var reply string
	refused, began := false, time.Now()
	for _, args := range requests {
		reply = p.panda.call(args...)
		refused = refused || strings.HasPrefix(reply, "-") && strings.Contains(reply, "OOM")
	}
	refused = refused || len(requests) > 1 && strings.Contains(reply, "\n-OOM") // the error for a script without flags is inside the reply to EXEC
	if took := time.Since(began); took > hangLimit {
		p.t.Fatalf("%.20q took %v", requests[0], took)
	}
	p.followEvictions()
	if requests[0][0] == "pfadd" && strings.HasPrefix(reply, "-INVALIDOBJ") { // Redis checks only the part that it changes
		requests = [][]string{{"pfcount", requests[0][1], requests[0][1]}}
	}
	if refused {
		p.refused++
		if info := p.panda.call("info", "keyspace"); strings.HasPrefix(p.policy, "allkeys") || p.policy != "noeviction" && !strings.Contains(info, "expires=0,") {
			p.t.Fatalf("%.20q was refused although keys can be evicted: %s", requests[0], info)
		}
	} else if want := p.original.Pipeline(requests...); !isAlike(requests[0], want[len(want)-1], reply) {
		p.t.Fatalf("%.40q:\nhave %.300q\nwant %.300q", requests[0][:min(3, len(requests[0]))], reply, want[len(want)-1])
	}
	r := p.panda.rig
	r.nowMS += 100
	r.server.env.Store.Handle(0).Tick(r.nowMS)
}

func isAlike(args []string, original []byte, reply string) bool {
	switch {
	case reply == string(original), hasNULInName(args):
		return true
	case args[0] == "multi":
		return false
	}
	want, have := explain(args, nil, original, []byte(reply))
	return want == have
}

func (p *fullPair) followEvictions() {
	r, del := p.panda.rig, []string{"del"}
	r.server.Tick(0, r.nowMS)
	r.resume()
	for message := p.listener.reply(); message != nil; message = p.listener.reply() {
		del = append(del, string(parseReply(string(message)).Values[2].Text))
	}
	if n := len(del) - 1; n > 0 {
		if p.evicted += n; string(p.original.Call(del...)) != fmt.Sprintf(":%d\r\n", n) {
			p.t.Fatalf("not all of these evicted keys existed: %.200q", del)
		}
	}
}

// bulkyRequests generates requests that store much data, in keys with a given number of hash tags.
type bulkyRequests struct {
	*rand.Rand
	tags int
}

func (g bulkyRequests) key(kind string) string {
	n := g.IntN(1 + g.IntN(3000))
	return fmt.Sprintf("{%d}%s%d", n%g.tags, kind, n)
}

func (g bulkyRequests) value() string {
	return strconv.Itoa(g.Int()) + strings.Repeat("v", g.IntN(8<<g.IntN(13)))
}

func (g bulkyRequests) write() []string {
	many := func(args []string, next func() []string) []string {
		for range 1 + g.IntN(1<<g.IntN(6)) {
			args = append(args, next()...)
		}
		return args
	}
	end := strconv.Itoa(4_000_000_000 + g.IntN(1000))
	switch g.IntN(13) {
	case 0:
		return many([]string{"mset"}, func() []string { return []string{g.key("s"), g.value()} })
	case 1:
		return many([]string{"hset", g.key("h")}, func() []string { return []string{g.key(""), g.value()} })
	case 2:
		return many([]string{"rpush", g.key("l")}, func() []string { return []string{g.value()} })
	case 3:
		return many([]string{"sadd", g.key("t")}, func() []string { return []string{g.value()} })
	case 4:
		return many([]string{"zadd", g.key("z")}, func() []string { return []string{end, g.value()} })
	case 5:
		return []string{"append", g.key("s"), g.value()}
	case 6:
		return []string{"sunionstore", g.key("t"), g.key("t"), g.key("t")}
	case 7:
		return []string{"copy", g.key("h"), g.key("h") + "copy", "replace"}
	case 8, 9:
		return []string{"expireat", g.key(string("shltz"[g.IntN(5)])), end}
	case 10:
		return []string{"del", g.key("s"), g.key("h"), g.key("l")}
	}
	return []string{"set", g.key("s"), g.value(), "exat", end}
}

// scriptFlags are all combinations of the flags that decide whether a script may run, and "none" for no declaration.
var scriptFlags = []string{"none", "", "no-writes", "allow-oom", "allow-stale", "no-writes,allow-oom", "no-writes,allow-stale",
	"allow-oom,allow-stale", "no-writes,allow-oom,allow-stale"}

// bulkyBody returns a script that stores a lot of data, or a read-only script if the flags forbid writes.
func bulkyBody(flags string) string {
	if strings.Contains(flags, "no-writes") {
		return "return redis.call('llen', ARGV[2] .. 1) + redis.call('dbsize')"
	}
	return `local sum = 0
		for i = 1, ARGV[1] do
			sum = sum + redis.call('rpush', ARGV[2] .. i % 7, ARGV[3]) + redis.call('append', ARGV[2] .. 's' .. i, ARGV[3])
		end
		return sum + redis.call('dbsize')`
}

func bulkyScript(flags string) string {
	if flags == "none" {
		return bulkyBody(flags)
	}
	return "#!lua flags=" + flags + "\n" + bulkyBody(flags)
}

func bulkyLibrary(i int, flags string) string {
	list := ""
	if flags != "none" && flags != "" {
		list = "'" + strings.ReplaceAll(flags, ",", "','") + "'"
	}
	return fmt.Sprintf("#!lua name=l%d\nredis.register_function{function_name='f%[1]d', flags={%s}, callback=function(KEYS, ARGV) %s end}", i, list, bulkyBody(flags))
}

func (g bulkyRequests) script() []string {
	i := g.IntN(len(scriptFlags))
	flags := scriptFlags[i]
	text := bulkyScript(flags)
	args := [][]string{{"eval", text}, {"evalsha", fmt.Sprintf("%x", sha1.Sum([]byte(text)))}, {"fcall", fmt.Sprint("f", i)}}[g.IntN(3)]
	if strings.Contains(flags, "no-writes") {
		args[0] += []string{"", "_ro"}[g.IntN(2)]
		return append(args, "0", "1", "x")
	}
	if strings.Contains(flags, "allow-oom") { // only the reserve limits such scripts
		return append(args, "0", "1", "x", "v")
	}
	return append(args, "0", strconv.Itoa(1+g.IntN(100)), g.key("x"), g.value())
}

func (g bulkyRequests) next() [][]string {
	requests := [][]string{{"multi"}}
	switch g.IntN(10) {
	case 0:
		for range 1 << g.IntN(9) {
			requests = append(requests, g.write())
		}
		if g.IntN(2) == 0 {
			requests = slices.Insert(requests, 1+g.IntN(len(requests)), g.script())
		}
	case 1:
		return [][]string{g.script()}
	case 2: // such a transaction can be refused only because of its scripts; they store little, see overdraftMin
		for range 1 + g.IntN(4) {
			requests = append(requests, [][]string{append(g.script()[:3], "1", "x", "v"), {"lpop", "x1"}}[g.IntN(2)])
		}
	default:
		return [][]string{g.write()}
	}
	return append(requests, []string{"exec"})
}

// TestLoopsEvictFromOneShard makes two loops write keys with the same hash tag, so that each loop finds the shard
// locked by the other.
func TestLoopsEvictFromOneShard(t *testing.T) {
	r := newRigOf(t, 6<<20)
	clients := []*rigClient{r.dial(), r.dial()}
	clients[0].call("config", "set", "maxmemory-policy", "allkeys-lru")
	var done sync.WaitGroup
	for i, c := range clients {
		done.Go(func() {
			for n := 0; n < 20_000 && !t.Failed(); n++ {
				out := wire.Out{NowMS: r.nowMS}
				c.session.Feed(resp.AppendRequest(nil, "set", fmt.Sprint("{shop}", i, ":", n), strings.Repeat("v", 400)), &out)
				if string(out.Buf) != "+OK\r\n" {
					t.Errorf("SET %d: %q", n, out.Buf)
				}
			}
		})
	}
	done.Wait()
	if st := r.server.env.Store.Stats(); st.UsedBytes > st.LimitBytes+1<<20 || st.Bytes < st.LimitBytes/2 {
		t.Errorf("%d bytes of keys in %d bytes of memory", st.Bytes, st.UsedBytes)
	}
}

// TestPoliciesKeepValuableKeys stores 400 valuable keys, and then enough other keys to fill the memory five times.
func TestPoliciesKeepValuableKeys(t *testing.T) {
	testenv.LongOnly(t)
	skipUnderRaceDetector(t)
	for _, c := range []struct {
		policy, seconds string // the valuable keys' time to live
		readsFirst      int
		readsEvery      int // the valuable keys are read again after this many other keys have been stored
	}{{"volatile-ttl", "9000000", 0, 0}, {"allkeys-lfu", "9000", 30, 0}, {"volatile-lfu", "9000", 30, 0}, {"allkeys-lru", "9000", 0, 300}, {"volatile-lru", "9000", 0, 300}} {
		for _, write := range []string{"set", "hset"} {
			r := newRigOf(t, 12<<20)
			client := r.dial()
			client.call("config", "set", "maxmemory-policy", c.policy)
			store := func(key, seconds string) {
				if args := map[string][]string{"set": {"set", key}, "hset": {"hset", key, "f"}}[write]; client.call(append(args, strings.Repeat("v", 3000))...)[0] == '-' {
					t.Fatalf("%s: %s was refused", c.policy, key)
				}
				client.call("expire", key, seconds)
			}
			touch := []string{"touch"}
			for i := range 400 {
				touch = append(touch, fmt.Sprint("valuable", i))
				store(touch[i+1], c.seconds)
			}
			for range c.readsFirst {
				client.call(touch...)
			}
			for i := range 20_000 {
				store(fmt.Sprint("other", i), "9000")
				if i%300 == 0 {
					r.nowMS += 1000
					r.server.env.Store.Handle(0).Tick(r.nowMS)
				}
				if c.readsEvery > 0 && i%c.readsEvery == 0 {
					client.call(touch...)
				}
			}
			if kept, _ := strconv.Atoi(strings.Trim(client.call(touch...), ":\r\n")); kept < 380 {
				t.Errorf("%s, %s: %d of 400 were kept", c.policy, write, kept)
			}
		}
	}
}

// Valuable keys are read 300 times, and the others 3 times. Below SmallestLimit the server evicts key by key.
func TestLFUKeepsFrequentlyUsedKeys(t *testing.T) {
	skipUnderRaceDetector(t)
	for _, limit := range []string{"0", "4mb"} {
		r := newRigOf(t, 8<<20)
		c := r.dial()
		c.call("config", "set", "maxmemory-policy", "allkeys-lfu", "maxmemory", limit)
		use := func(key string, reads int) {
			for range 2 {
				c.call("set", key, strings.Repeat("v", 2000))
			}
			for range reads {
				c.call("get", key)
			}
		}
		exists := []string{"exists"}
		for i := range 100 {
			exists = append(exists, fmt.Sprint("valuable", i))
			use(exists[i+1], 300)
		}
		for i := range 10_000 {
			if use(fmt.Sprint("other", i), 3); i%100 == 0 {
				r.nowMS += 1000
				r.server.env.Store.Handle(0).Tick(r.nowMS)
			}
		}
		if kept, left := c.call(exists...), c.call("exists", "other0", "other1", "other2"); kept != ":100\r\n" || left == ":3\r\n" {
			t.Errorf("maxmemory %s: %q of 100 valuable keys were kept, and %q of the oldest 3 others", limit, kept, left)
		}
	}
}

// The script stores 100 MB, which is more than the limit and its reserve, and one of the stored values exceeds the
// limit by itself.
func TestScriptOutgrowsTheReserve(t *testing.T) {
	skipUnderRaceDetector(t)
	const script = `for i = 1, 9000 do redis.call('set', i, ARGV[1]) end
		return redis.call('setrange', 'large', 1e7, 'x') + redis.call('dbsize')`
	for policy, next := range map[string]string{"noeviction": "-OOM", "allkeys-lru": "+OK"} {
		r := newRigWithin(t, 8<<20, 128<<20, false)
		c := r.dial()
		c.call("config", "set", "maxmemory-policy", policy)
		if got := c.call("eval", script, "0", strings.Repeat("v", 10_000)); got != ":10009002\r\n" {
			t.Errorf("%s: %q", policy, got)
		}
		got := c.call("set", "next", "1")
		if st := r.server.env.Store.Stats(); !strings.HasPrefix(got, next) || next == "+OK" && st.UsedBytes > st.LimitBytes {
			t.Errorf("%s: the next write gets %q, with %d bytes in use", policy, got, st.UsedBytes)
		}
	}
}

func TestScriptCacheIsBounded(t *testing.T) {
	c := newRig(t).dial()
	sha := func(text string) string {
		return strings.Split(c.call("eval", "return redis.sha1hex(ARGV[1])", "0", text), "\r\n")[1]
	}
	c.call("eval", "return 'loaded'", "0")
	c.call("script", "load", "return 'loaded'")
	c.call("eval", "return 'used'", "0")
	c.call("eval", "return 'unused'", "0")
	used := sha("return 'used'")
	for i := range 2000 {
		c.call("eval", fmt.Sprint("return ", i), "0")
		c.call("evalsha", used, "0")
	}
	if got := c.call("script", "exists", sha("return 'loaded'"), used, sha("return 'unused'")); got != "*3\r\n:1\r\n:1\r\n:0\r\n" {
		t.Errorf("SCRIPT EXISTS of the loaded, the used and the unused script: %q", got)
	}
	if info := c.call("info"); !strings.Contains(info, "number_of_cached_scripts:501\r") {
		t.Error(info)
	}
}

func TestRequestThatCannotFitEvictsNothing(t *testing.T) {
	c := newRigOf(t, 6<<20).dial()
	c.call("config", "set", "maxmemory-policy", "allkeys-lru")
	c.call("debug", "populate", "3000", "key", "1000")
	part := strings.Repeat("v", 4<<20)
	for _, request := range [][]string{{"set", "big", part + part}, {"rpush", "big", part, part, part, part, part}} {
		whole := resp.AppendRequest(nil, request...)
		for _, half := range [][]byte{whole[:len(whole)/2], whole[len(whole)/2:]} { // the request arrives in parts, as a long request does
			c.in = append(c.in, half...)
			c.feed()
		}
		if reply, keys := string(c.reply()), c.call("dbsize"); !strings.HasPrefix(reply, "-OOM") || keys != ":3000\r\n" {
			t.Errorf("%s: %q, and %q keys are left", request[0], reply, keys)
		}
	}
	for _, request := range []string{"setrange big 8000000 x", "setbit big 64000000 1", "bitfield big set u8 64000000 1"} {
		reply := c.call(strings.Fields(request)...)
		if c.call("set", "key:0", "x"); !strings.Contains(reply, "-OOM") || c.call("dbsize") != ":3000\r\n" {
			t.Errorf("%s: %q, and %q keys are left", request, reply, c.call("dbsize"))
		}
	}
}

// A script that declares its flags counts as a command with those flags, so a transaction does not pop a job that it
// cannot store.
func TestTransactionWithScriptIsRefusedWhole(t *testing.T) {
	const body = "return redis.call('rpush', 'done', 'job')"
	for _, request := range [][]string{
		{"fcall", "put", "0"}, {"eval", "#!lua\n" + body, "0"}, {"evalsha", fmt.Sprintf("%x", sha1.Sum([]byte("#!lua\n"+body))), "0"},
	} {
		for _, limit := range [][]string{{"maxmemory", "1"}, {"min-replicas-to-write", "1"}} {
			for _, isEarly := range []bool{true, false} {
				r := newRig(t)
				c, admin := r.dial(), r.dial()
				admin.call("function", "load", "#!lua name=lib\nredis.register_function('put', function() "+body+" end)")
				admin.call("script", "load", "#!lua\n"+body)
				admin.call("rpush", "todo", "job")
				c.call("multi")
				c.call("lpop", "todo")
				if !isEarly {
					c.call(request...)
				}
				admin.call("config", "set", limit[0], limit[1])
				if isEarly && c.call(request...)[0] != '-' {
					t.Errorf("%s is queued with %s", request[0], limit)
				}
				if got := c.call("exec"); !strings.HasPrefix(got, "-EXECABORT") || c.call("llen", "todo") != ":1\r\n" {
					t.Errorf("%s with %s: %q", request[0], limit, got)
				}
			}
		}
	}
	c := newRig(t).dial()
	c.call("rpush", "todo", "job")
	c.call("config", "set", "maxmemory", "1")
	pop, store := []string{"lpop", "todo"}, []string{"eval", body, "0"} // a script without flags
	for _, step := range []struct {
		first, second []string
		refusals      int
		lengths       string
	}{{store, pop, 2, ":1\r\n:0\r\n"}, {pop, store, 0, ":0\r\n:1\r\n"}, {pop, store, 1, ":0\r\n:1\r\n"},
		{[]string{"eval", "return redis.call('del', 'done')", "0"}, pop, 0, ":0\r\n:0\r\n"}} {
		c.call("multi")
		c.call(step.first...)
		c.call(step.second...)
		if got := c.call("exec"); strings.Count(got, "-OOM") != step.refusals || c.call("llen", "todo")+c.call("llen", "done") != step.lengths {
			t.Errorf("%s, %s: %q", step.first, step.second, got)
		}
	}
	c.call("multi")
	c.call("eval", "#!lua flags=allow-oom\n"+body, "0")
	c.call("eval", "#!lua flags=no-writes\nreturn 2", "0")
	c.call("eval_ro", "return 3", "0")
	if got := c.call("exec"); got != "*3\r\n:1\r\n:2\r\n:3\r\n" {
		t.Errorf("scripts that may run with full memory: %q", got)
	}
}

func TestTransactionsOverdrawWithinALimit(t *testing.T) {
	for _, reserve := range []int64{0, overdraftMin, 4 * overdraftMin} {
		t.Run(fmt.Sprint(reserve), func(t *testing.T) { overdrawUntilRefused(t, newRigWithin(t, 16<<20, 16<<20+reserve, false)) })
	}
}

func overdrawUntilRefused(t *testing.T, r *rig) {
	c := r.dial()
	c.call("set", "a", "1")
	exec := func(requests ...[]string) string {
		c.call("multi")
		for _, args := range requests {
			c.call(args...)
		}
		return c.call("exec")
	}
	store := func(i int) []string {
		return []string{"eval", "return redis.call('setrange', KEYS[1], 50000, 1)", "1", strconv.Itoa(i)}
	}
	for i := 0; !strings.Contains(exec([]string{"expire", "a", strconv.Itoa(1000 + i)}, store(i)), "-OOM"); i++ {
		if used, limit := r.server.env.Store.MemoryBytes(); used > limit+overdraftMin+1<<20 {
			t.Fatalf("%d bytes are in use, and the limit is %d", used, limit)
		}
	}
	read, remove := []string{"eval", "return redis.call('exists', 'a')", "0"}, []string{"eval", "return redis.call('del', 'a')", "0"}
	for _, first := range [][]string{{"del", "a"}, remove} {
		if got := exec(first, store(-1)); strings.Count(got, "-OOM") != 2 || c.call("exists", "a", "-1") != ":1\r\n" {
			t.Errorf("%s ran without the script that follows it: %q", first, got)
		}
	}
	if got := exec(store(-1), read, remove); strings.Count(got, "-OOM") != 2 || !strings.Contains(got, "\n:1\r") {
		t.Errorf("after a refusal: %q", got)
	}
	if got := exec(remove, []string{"del", "0"}); got != "*2\r\n:1\r\n:1\r\n" {
		t.Errorf("a transaction that frees memory: %q", got)
	}
}
