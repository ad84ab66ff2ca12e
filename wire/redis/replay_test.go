package redis

import (
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// loggedTemplates are requests that Redis logs in another form, and that the grammar seldom makes succeed.
var loggedTemplates = strings.Split(`xadd x1 * f $v
xadd x1 _|nomkstream maxlen|minid _|=|~ 2 _|limit+0|limit+3 * f $v
xtrim x1 maxlen|minid _|=|~ 2 _|limit+0|limit+3
xgroup create x1 $g 0 mkstream
xreadgroup group $g c count 1|2 _|noack streams x1 >
xautoclaim x1 $g d 0 0 _|justid
sadd t1 $f $f $f
spop t1 _|1|2`, "\n")

// hasUnloggedResult reports whether Redis's log may fail to reproduce a request's result. BITFIELD may grow a string
// without logging that, SORT orders ties by a set's hash table, and the stored distances differ in their last bits.
func hasUnloggedResult(args []string) bool {
	return slices.ContainsFunc(args, func(word string) bool {
		return slices.Contains([]string{"bitfield", "sort", "storedist"}, strings.ToLower(word))
	})
}

// TestReplayOfRandomRequests checks that panda can run whatever an original logs for random requests, and then has the
// original's data. A master sends the same commands to its replicas.
func TestReplayOfRandomRequests(t *testing.T) {
	for peer, later := range map[string][]string{"redis-7.0": nil, redistest.Redis72: {}, redistest.Redis8: slices.Concat(sharedTemplates, redis8Templates),
		redistest.Valkey: slices.Concat(sharedTemplates, valkeyTemplates)} {
		t.Run(peer, func(t *testing.T) {
			dir := t.TempDir()
			options := []string{"--dir", dir, "--appendonly", "yes", "--appendfsync", "no", "--auto-aof-rewrite-percentage", "0", "--hz", "500", "--stream-node-max-entries", "2"}
			var original *redistest.Client
			if later == nil {
				original = redistest.Start(t, options...).Dial()
			} else {
				testenv.LongOnly(t)
				original = redistest.StartLater(t, peer, options...).Dial()
			}
			original.Call("ping")
			log, err := os.Open(filepath.Join(dir, "appendonlydir", "appendonly.aof.1.incr.aof"))
			if err != nil {
				t.Fatal(err)
			}
			defer log.Close()
			r, g := newRig(t).as72(), newGrammar(t, "7.0.9")
			c, theirs := r.dial(), func(args ...string) string { return string(original.Call(args...)) }
			for i := range uint64(max(*sequences/8, 40)) {
				seed := *firstSeed + i
				g.rand, g.entries = rand.New(rand.NewPCG(seed, 5)), 0
				more := templates{Rand: g.rand, lines: slices.Concat(loggedTemplates, later)}
				requests := [][]string{{"flushall"}}
				for range 50 {
					requests = append(requests, g.request(), more.request())
				}
				original.Pipeline(append(slices.DeleteFunc(requests, hasUnloggedResult), []string{"eval", persistShortLived, "0"})...)
				logged, err := io.ReadAll(log)
				if err != nil {
					t.Fatal(err)
				}
				if done, err := r.server.Replay(commandsOf(logged)); err != nil || done.Failed > 0 {
					t.Fatalf("seed %d: %v, %s", seed, err, done.FirstFailure)
				}
				r.nowMS = time.Now().UnixMilli()
				for _, key := range append(parseReply(c.call("keys", "*")).Values, original.Value("keys", "*").Values...) {
					if have, want := describeKey(c.call, string(key.Text), len(later) > 0), describeKey(theirs, string(key.Text), len(later) > 0); have != want {
						t.Fatalf("seed %d, key %q:\nhave %q\nwant %q\nafter\n%s", seed, key.Text, have, want, commandsText(requests))
					}
				}
			}
		})
	}
}

// commandsOf returns a function that yields the commands of a log in order.
func commandsOf(log []byte) func() ([][]byte, error) {
	var request resp.Request
	return func() ([][]byte, error) {
		n, whole, err := request.Parse(log)
		if log = log[n:]; err == nil && !whole {
			err = io.EOF
		}
		return request.Args, err
	}
}

// persistShortLived keeps keys from expiring during a comparison.
const persistShortLived = `for _, k in ipairs(redis.call('keys', '*')) do
	if redis.call('pttl', k) < 3600000 then redis.call('persist', k) end
end`

// describeKey returns a key's value and expiry time, and a stream's groups.
func describeKey(call func(...string) string, key string, hasFieldExpiry bool) string {
	kind := call("type", key)
	text := kind + call("pexpiretime", key)
	sorted := func(command string) string {
		var words []string
		for _, v := range parseReply(call(command, key)).Values {
			words = append(words, string(v.Text))
		}
		slices.Sort(words)
		return quoteAll(words)
	}
	switch strings.Trim(kind, "+\r\n") {
	case "string":
		if value := call("get", key); !strings.Contains(value, "HYLL") {
			return text + value
		}
		return text + call("pfcount", key, "none")
	case "list":
		return text + call("lrange", key, "0", "-1")
	case "set":
		return text + sorted("smembers")
	case "zset":
		for pair := range slices.Chunk(parseReply(call("zrange", key, "0", "-1", "withscores")).Values, 2) {
			score, _ := strconv.ParseFloat(string(pair[1].Text), 64)
			text += " " + string(pair[0].Text) + "=" + strconv.FormatFloat(score, 'g', -1, 64)
		}
	case "hash":
		if hasFieldExpiry {
			return text + describeHash(call, key)
		}
		return text + sorted("hgetall")
	case "stream":
		text += call("xrange", key, "-", "+")
		for _, group := range parseReply(call("xinfo", "groups", key)).Values {
			text += showValue(group.Values[7]) + call("xpending", key, string(group.Values[1].Text))
		}
	}
	return text
}
