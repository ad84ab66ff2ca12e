package redishistory

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

// In a template, K and O are the two keys of one type, E is an element, M a member, D a digit and C a channel. The
// first word lists the types.
var (
	dataTemplates = strings.Split(`s set K D
s mset K D O D
s append K D
sn get K
sn mget K O
sn getdel K
n incr K
n incr K
l rpush K E
l rpush K E E
l lpop K
l lmove K O left right
l lrange K 0 -1
h hset K M E
h hdel K M
h hgetall K
t sadd K M
t srem K M
t smove K O M
t sunionstore K K O
t smembers K
z zadd K D M
z zrem K M
z zrange K 0 -1 withscores
x xadd K 1-* f E
x xrange K - +
* del K O
* exists K O
* rename K O
* rename K O
* copy K O
* expireat K `+farExpiry+`
* persist K
* expiretime K
* keys *
* dbsize`, "\n")

	blockingTemplates = []string{"l blpop K 0.002", "l blmove K O left right 0.002", "z bzpopmin K 0.002", "x xread count 1 block 2 streams K 1-0"}

	subscribingTemplates = []string{
		"* subscribe C", "* subscribe C", "* unsubscribe C", "* psubscribe __keyspace@*", "* psubscribe __keyspace@*", "* punsubscribe __keyspace@*",
	}
)

// largeElement is a character that is repeated largeBytes times when it is sent, so that containers outgrow their
// items.
const (
	largeElement = "W"
	largeBytes   = 5000
)

// soonMS is the longest time to live of a key that expires during a history.
const soonMS = 2

// mix selects the kinds of requests that one history concentrates on.
type mix struct {
	types     string // first letters of keys. With fewer types, more requests conflict
	notifies  bool
	publishes bool
	blocks    bool
	expires   bool
	flush     []string // the template of a command for whole databases; with SWAPDB no client blocks, because Redis would serve blocked clients in an undefined order
}

func newMix(g *rand.Rand, flushes []string) mix {
	m := mix{types: "hlnstxz", notifies: g.IntN(2) == 0, publishes: g.IntN(2) == 0}
	if g.IntN(3) > 0 {
		m.types = string([]byte{m.types[g.IntN(len(m.types))], m.types[g.IntN(len(m.types))], "lns"[g.IntN(3)]})
	}
	m.flush = strings.Fields(flushes[g.IntN(len(flushes))])
	m.blocks = m.flush[0] != "swapdb" && g.IntN(3) > 0
	if m.expires = g.IntN(3) == 0; m.expires {
		m.notifies, m.types = false, m.types[len(m.types)-2:]
	}
	return m
}

// These commands may or may not see a key that has expired but is still stored. A history with expiring keys therefore
// omits them.
var seeExpired = []string{"keys", "dbsize", "expiretime"}

// generator makes the requests of one client.
type generator struct {
	*rand.Rand
	mix
	subscribes bool
	db         int
	scripts    []request // sent repeatedly, because panda runs only known scripts in parallel
}

func (g *generator) expand(templates []string) request {
	for {
		words, kind := strings.Fields(templates[g.IntN(len(templates))]), g.types[g.IntN(len(g.types)):][:1]
		if words[0] != "*" && !strings.Contains(words[0], kind) || g.expires && slices.Contains(seeExpired, words[1]) {
			continue
		}
		first := g.IntN(2)
		for i, word := range words {
			switch word {
			case "K":
				words[i] = kind + strconv.Itoa(first)
			case "O":
				words[i] = kind + strconv.Itoa(1-first)
			case "E":
				words[i] = ("ABCDEFGHIJ" + largeElement)[g.IntN(11):][:1]
			case "M":
				words[i] = members[g.IntN(len(members)):][:1]
			case "D":
				words[i] = strconv.Itoa(g.IntN(10))
			case "C":
				words[i] = channels[g.IntN(patternChannel)]
			}
		}
		return request{args: words[1:]}
	}
}

// command returns a request that a script may call.
func (g *generator) command() request {
	switch n := g.IntN(200); {
	case n == 0:
		return request{args: g.flush}
	case n < 40 && g.publishes:
		return g.expand([]string{"* publish C E", "* publish C D", "* publish C M", "* pubsub numsub c0 c1"})
	case n >= 180 && g.expires:
		return g.expand([]string{"* pexpire K 1", "* pexpire K " + strconv.Itoa(soonMS)})
	}
	return g.expand(dataTemplates)
}

// script calls some commands with a pause after each. Half of the scripts declare their keys.
func (g *generator) script() request {
	if len(g.scripts) > 0 && g.IntN(4) > 0 {
		return g.scripts[g.IntN(len(g.scripts))]
	}
	var r request
	var keys []string
	text, declares := "redis.setresp(3) local r = {}", g.IntN(2) == 0
	for i := range 1 + g.IntN(4) {
		r.inner = append(r.inner, g.command())
		if args := r.inner[i].args; args[0] == "mget" { // a missing key would end Lua's table
			args[0] = "exists"
		}
		var words []string
		for _, word := range r.inner[i].args {
			if declares && slices.Contains(keyNames[:], word) {
				keys = append(keys, word)
				words = append(words, fmt.Sprintf("KEYS[%d]", len(keys)))
			} else {
				words = append(words, strconv.Quote(word))
			}
		}
		text += fmt.Sprintf(" r[%d] = redis.pcall(%s) or false for i = 1, %d do end", i+1, strings.Join(words, ", "), g.IntN(2)*3000)
	}
	r.args = append([]string{"eval", text + " return r", strconv.Itoa(len(keys))}, keys...)
	g.scripts = append(g.scripts, r)
	return r
}

// queueable is a request that a transaction may contain.
func (g *generator) queueable() request {
	switch n := g.IntN(20); {
	case n < 3:
		return g.script()
	case n < 6 && g.subscribes && (g.publishes || g.notifies):
		return g.expand(subscribingTemplates)
	case n < 6 && !g.subscribes && g.blocks && strings.ContainsAny(g.types, "lxz"):
		return g.expand(blockingTemplates)
	}
	return g.command()
}

func (g *generator) transaction() (requests []request) {
	if g.IntN(2) == 0 && !g.expires {
		requests = append(requests, g.expand([]string{"* watch K"}))
	}
	requests = append(requests, request{args: []string{"multi"}, reply: "OK"})
	exec := request{args: []string{"exec"}}
	for range 1 + g.IntN(4) {
		r := g.queueable()
		exec.inner = append(exec.inner, r)
		r.reply = "QUEUED"
		requests = append(requests, r)
	}
	return append(requests, exec)
}

// pipeline returns the requests that a client sends at once. Clients spend most of the time in database 0.
func (g *generator) pipeline() (requests []request) {
	for range 1 + g.IntN(3) {
		switch n := g.IntN(40); {
		case n == 0 || n < 10 && g.db == 1:
			g.db = 1 - g.db
			requests = append(requests, request{args: []string{"select", strconv.Itoa(g.db)}})
		case n == 10:
			requests = append(requests, g.expand([]string{"* move K " + strconv.Itoa(1-g.db)}))
		case n < 17:
			requests = append(requests, g.transaction()...)
		default:
			requests = append(requests, g.queueable())
		}
	}
	return requests
}
