package redis

import (
	"flag"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

var (
	sequences = flag.Int("sequences", testenv.Scale(800, 2000), "how many random sequences TestRandom sends")
	firstSeed = flag.Uint64("seed", 1, "the seed of the first sequence")
)

// TestRandom sends random requests to Redis and to panda, and expects the same replies. The syntax of each command
// comes from its documentation; some requests are deliberately invalid. Some requests run in transactions or scripts.
func TestRandom(t *testing.T) { compareRandomly(t, newPair) }

// TestRandomAsRedis72 is TestRandom for the default version.
func TestRandomAsRedis72(t *testing.T) {
	testenv.LongOnly(t)
	compareRandomly(t, func(t *testing.T) *pair {
		return pairOf(redistest.StartLater(t, redistest.Redis72, "--hz", "500"), newRig(t).as72(), newGrammar(t, "7.2.9"))
	})
}

func compareRandomly(t *testing.T, newPair func(*testing.T) *pair) {
	if testing.Short() {
		*sequences = min(*sequences, 40)
	}
	const parts = 4 // run in parallel, because some requests block
	for part := range parts {
		t.Run(strconv.Itoa(part), func(t *testing.T) {
			t.Parallel()
			p := newPair(t)
			reported := map[string]bool{}
			for i := part; i < *sequences && len(reported) < 10; i += parts {
				seed := *firstSeed + uint64(i)
				if name, text := p.sequence(seed); text != "" && !reported[name] {
					reported[name] = true
					t.Errorf("seed %d: %s", seed, text)
				}
			}
			if n := p.panda.leakedChunks(); n != 0 {
				t.Errorf("%d chunks are allocated in an empty store", n)
			}
		})
	}
}

func newPair(t *testing.T) *pair {
	return pairOf(redistest.Start(t, "--hz", "500"), newRig(t), newGrammar(t, "7.0.9")) // a high hz makes Redis detect timeouts and expiry promptly
}

func pairOf(original *redistest.Original, r *rig, g *grammar) *pair {
	p := &pair{original: original.Dial(), rig: r, grammar: g}
	p.rig.nowMS = time.Now().UnixMilli()
	for range 3 { // Redis's first client ID is 3
		p.panda = p.rig.dial()
	}
	return p
}

// sequence sends random requests to both servers, and describes the first reply that differs, if any.
func (p *pair) sequence(seed uint64) (name, text string) {
	g := p.grammar
	g.rand, g.entries = rand.New(rand.NewPCG(seed, 0)), 0
	requests := [][]string{{"reset"}, {"flushall"}, {"function", "delete", "l"}, {"hello", g.pick("2", "3")}}
	for n := range 55 {
		if n >= len(requests) {
			requests = append(requests, g.step(p.queued))
		}
		if g.version >= "7.2" && differsFromRedis72(requests[n]) {
			requests[n] = []string{"ping"}
		}
		p.ask(requests[n])
	}
	name, text = p.compare(requests)
	g.payloads = append(g.payloads[max(0, len(g.payloads)-30):], p.dumps(g.key(""))...)
	return name, text
}

// differsFromRedis72 reports whether a request must be left out. Redis 7.2 does not answer a failed AUTH while earlier
// replies are unsent, as in a pipeline or a transaction, and its XREAD lacks the ID +.
func differsFromRedis72(args []string) bool {
	readsLast := strings.EqualFold(inner(args)[0], "xread") && slices.ContainsFunc(args, func(a string) bool { return strings.HasPrefix(a, "+") })
	return readsLast || slices.Equal(args, []string{"auth", "x", "y"})
}

// A pair holds one client of each server.
type pair struct {
	original *redistest.Client
	panda    *rigClient
	rig      *rig
	grammar  *grammar
	replies  [][]byte // panda's replies in this sequence
	queued   bool     // a request waits for EXEC
}

// ask sends a request to panda and records the reply.
func (p *pair) ask(args []string) {
	p.rig.nowMS = max(p.rig.nowMS, time.Now().UnixMilli())
	reply := []byte(p.panda.call(args...))
	if len(reply) == 0 && p.panda.parked {
		p.rig.nowMS += 5
		p.rig.resume()
		reply = p.panda.reply()
	}
	p.queued = string(reply) == "+QUEUED\r\n"
	p.replies = append(p.replies, reply)
}

// compare sends the same requests to Redis. For the first reply that differs, it returns the command's name and a
// description of the difference.
func (p *pair) compare(requests [][]string) (name, text string) {
	var history []string
	var queued [][]string
	defer func() { p.replies = p.replies[:0] }()
	for i, reply := range p.original.Pipeline(requests...) {
		args := requests[i]
		want, have := explain(args, queued, reply, p.replies[i])
		history = append(history, quoteAll(args)+"\n    "+want)
		if want != have && strings.EqualFold(args[0], "exec") && strings.HasSuffix(want, "nil") && slices.ContainsFunc(requests[:i], trims) {
			return "", "" // Redis counts an LTRIM that removes nothing as a change
		}
		if want != have && (slices.ContainsFunc(requests[:i+1], hasNULInName) || describesLongRank(args) && strings.Contains(want, "number of arguments")) {
			return "", ""
		}
		if want != have {
			return strings.ToLower(args[0]), quoteAll(args) + "\n have " + have + "\n want " + want + "\nafter\n" + about(history, args)
		}
		if name = strings.ToLower(args[0]); string(reply) == "+QUEUED\r\n" {
			queued = append(queued, args)
		} else if name == "exec" || name == "discard" || name == "reset" {
			queued = nil
		}
	}
	return "", ""
}

func trims(args []string) bool {
	return slices.ContainsFunc(inner(args), func(x string) bool { return strings.EqualFold(x, "ltrim") })
}

// dumps returns both servers' DUMP payloads of a key, for RESTORE.
func (p *pair) dumps(key string) (out []string) {
	for _, reply := range [][]byte{p.original.Pipeline([]string{"reset"}, []string{"dump", key})[1], []byte(p.panda.call("reset") + p.panda.call("dump", key))[len("+RESET\r\n"):]} {
		if v, _, _ := resp.ParseValue(reply); v.Kind == '$' && !v.Null {
			out = append(out, string(v.Text))
		}
	}
	return out
}

// explain formats both replies, after equalizing the parts that depend on chance or the clock.
func explain(args []string, queued [][]string, a, b []byte) (want, have string) {
	v, _, _ := resp.ParseValue(a)
	u, _, _ := resp.ParseValue(b)
	if strings.EqualFold(args[0], "exec") && len(v.Values) == len(queued) && len(u.Values) == len(v.Values) {
		for i, q := range queued {
			makeAlike(inner(q), &v.Values[i], &u.Values[i])
		}
	} else {
		makeAlike(inner(args), &v, &u)
	}
	return showValue(v), showValue(u)
}

// hasNULInName reports whether the command name contains a zero byte. Whether Redis finds such a command depends on the
// random seed of its hash tables.
func hasNULInName(args []string) bool { return strings.Contains(inner(args)[0], "\x00") }

// describesLongRank reports whether args is a COMMAND GETKEYS or ACL DRYRUN of a ZRANK with more arguments than Redis
// 7.0 takes. Panda has the arity of 7.2 regardless of the version that it reports.
func describesLongRank(args []string) bool {
	at := slices.IndexFunc(args, func(a string) bool { return a == "zrank" || a == "zrevrank" })
	return (args[0] == "command" || args[0] == "acl") && at > 0 && len(args)-at > 3
}

// inner returns the request that a script makes, or else the request itself.
func inner(args []string) []string {
	if strings.EqualFold(args[0], "eval") && len(args) > 3 {
		return args[3:]
	}
	return args
}

func showValue(v resp.Value) string {
	text := string(v.Kind)
	switch {
	case v.Null:
		return text + "nil"
	case strings.IndexByte("*~>%", v.Kind) < 0:
		return text + resp.Quote(string(v.Text))
	}
	for _, part := range v.Values {
		text += " " + showValue(part)
	}
	if len(text) > 600 { // the checksum lets callers compare the rest
		text = fmt.Sprintf("%s… %08x", text[:600], crc32.ChecksumIEEE([]byte(text)))
	}
	return text + "."
}

// The variable `unordered` lists the commands whose replies are unordered or in an implementation-specific order.
var unordered = strings.Fields("keys smembers sinter sunion sdiff hgetall hkeys hvals scan sscan hscan zscan spop srandmember hrandfield zrandmember config acl")

// The variable `timed` lists the commands that report elapsed or remaining time.
var timed = strings.Fields("ttl pttl httl hpttl hexpiretime hpexpiretime expiretime pexpiretime xpending xinfo object")

// The variable `looser` maps an encoding to its less compact alternatives. Redis may keep such an alternative even when
// the value would fit the compact encoding.
var looser = map[string]string{"int": "embstr raw", "embstr": "raw", "listpack": "skiplist hashtable", "intset": "hashtable"}

func makeAlike(args []string, a, b *resp.Value) {
	name := strings.ToLower(args[0])
	if len(args) >= 2 && strings.EqualFold(args[1], "help") && a.Kind == b.Kind { // panda has its own help texts
		*a = *b
	}
	if slices.Contains(sampled, name) && len(args) < 3 && a.Kind == b.Kind {
		*a = *b
	}
	late := func(x string) bool { return strings.EqualFold(x, "gt") || strings.EqualFold(x, "lt") }
	if strings.Contains(name, "expire") && slices.ContainsFunc(args, late) && a.Kind == b.Kind { // the result depends on the exact millisecond
		*a = *b
	}
	if strings.HasSuffix(name, "scan") && !slices.Contains(args[1:], "0") && a.Kind == '*' && b.Kind == '*' { // cursors are implementation-specific
		*a = *b
	}
	// Panda derives an encoding from the value, not from its history. A failed command does not touch its key, and
	// numbers are not shared.
	raw := a.Kind == '$' && looser[string(b.Text)] != "" && strings.Contains(looser[string(b.Text)], string(a.Text))
	idle := len(args) > 1 && (strings.EqualFold(args[1], "idletime") || strings.EqualFold(args[1], "refcount")) && a.Kind == ':' && b.Kind == ':'
	if name == "object" && (raw || idle) {
		*a = *b
	}
	odd := func(x string) bool {
		return strings.HasPrefix(x, " ") || strings.HasPrefix(x, "+") || strings.Contains(x, "\x00")
	}
	if name == "command" && slices.ContainsFunc(args, odd) { // the keys of a request that the command itself would refuse
		*a = *b
	}
	is := func(word string) bool {
		return slices.ContainsFunc(args, func(x string) bool { return strings.EqualFold(x, word) })
	}
	if strings.HasPrefix(name, "sort") && is("by") && is("limit") && len(a.Values) == len(b.Values) { // LIMIT may select different elements among equal ones
		*a = *b
	}
	if strings.HasPrefix(name, "sort") && is("alpha") { // texts that differ only after a zero byte are equal, and come in any order
		for _, v := range []*resp.Value{a, b} {
			for i := range v.Values {
				v.Values[i].Text = resp.CText(v.Values[i].Text)
			}
		}
	}
	if slices.Contains(unordered, name) || strings.HasPrefix(name, "sort") && is("by") {
		sortValue(a)
		sortValue(b)
	}
	if slices.Contains(timed, name) {
		makeClose(a, b)
	}
}

func sortValue(v *resp.Value) {
	for i := range v.Values {
		sortValue(&v.Values[i])
	}
	slices.SortFunc(v.Values, func(a, b resp.Value) int { return strings.Compare(showValue(a), showValue(b)) })
}

// makeClose makes two numbers equal if they differ by less than two seconds.
func makeClose(a, b *resp.Value) {
	for i := range min(len(a.Values), len(b.Values)) {
		makeClose(&a.Values[i], &b.Values[i])
	}
	m, err := strconv.ParseInt(string(a.Text), 10, 64)
	n, err2 := strconv.ParseInt(string(b.Text), 10, 64)
	if a.Kind == ':' && err == nil && err2 == nil && m >= 0 && n >= 0 && max(m-n, n-m) < 2000 && (max(m, n) > 90000 || min(m, n) > 10) {
		b.Text = a.Text
	}
}

// The function `about` returns the earlier requests that concern a request's keys.
func about(history, args []string) (out string) {
	for _, line := range history {
		if slices.ContainsFunc(args, func(a string) bool {
			return strings.EqualFold(args[0], "exec") || len(a) == 2 && a[0] > '9' && a[1] < '4' && strings.Contains(line, resp.Quote(a))
		}) {
			out += "  " + line[:min(len(line), 300)] + "\n"
		}
	}
	return out
}

func quoteAll(args []string) string {
	var out []string
	for _, a := range args {
		out = append(out, resp.Quote(a))
	}
	return strings.Join(out, " ")
}
