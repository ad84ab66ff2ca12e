package forward

import (
	"io"
	"math/rand/v2"
	"net"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// A redisScript generates requests that mix a connection's state with the keys of all nodes. Its transactions use one
// slot, as a cluster requires.
type redisScript struct {
	*rand.Rand
	requests       []string
	tag            string // of the keys in transactions
	multi, watches bool
	refusals       bool // nodes refuse requests, which aborts a watch
}

func (g *redisScript) pick(choices ...string) string { return choices[g.IntN(len(choices))] }

func (g *redisScript) add(requests ...string) { g.requests = append(g.requests, requests...) }

func (g *redisScript) step() {
	tag := g.tag
	if !g.multi {
		tag = g.pick("{a}", "{b}", "{c}")
	}
	switch n := g.IntN(20); {
	case n < 7:
		g.add(strings.ReplaceAll(g.pick("INCR #", "GET #", "SET # 0", "HGETALL #none", "GET", "LPUSH # wrong", "PING", "NOSUCH"), "#", tag))
	case n < 9:
		g.add("MULTI")
		g.multi = true
	case n < 12:
		g.add(g.pick("EXEC", "EXEC", "EXEC", "DISCARD"))
		g.multi, g.watches = false, g.watches && !g.multi
	case n < 14 && !g.refusals:
		g.add("WATCH " + g.tag)
		g.watches = g.watches || !g.multi
	case n == 14:
		g.add(g.pick("MULTI x", "DISCARD x", "UNWATCH x"))
	case g.multi:
	case n < 14:
		g.add("FLUSHALL")
	case n == 15:
		g.add("ZADD "+tag+"z 1.5 m", "BZPOPMIN "+tag+"z 0")
	case n == 16:
		g.add(g.pick("MGET {c} {b} {a}", "EXISTS {a} {b} {c}", "PUBLISH news x", "INFO nothing"))
	case n == 17:
		g.add("CLIENT REPLY " + g.pick("SKIP", "SKIP", "OFF", "ON", "ON", "ON"))
	case n == 18:
		g.add(g.pick("UNWATCH", "CLIENT REPLY ON\r\nRESET"))
		g.watches = false
	case !g.watches: // a change of protocol aborts a watch on another node
		g.add("CLIENT REPLY SKIP", "HELLO "+g.pick("2", "3"))
	}
}

// answers sends requests in random pieces, and returns all replies.
func (r *rig) answers(address, requests string, random *rand.Rand) string {
	c := r.connect(address)
	for len(requests) > 0 {
		n := min(1+random.IntN(200), len(requests))
		c.send(requests[:n])
		requests = requests[n:]
	}
	c.send(lines("CLIENT REPLY ON", "ECHO end"))
	var all []byte
	for !strings.HasSuffix(string(all), "end\r\n") {
		line, err := c.in.ReadBytes('\n')
		check(r.t, err)
		all = append(all, line...)
	}
	c.conn.Close()
	return string(all)
}

func TestRedisProxyRepliesLikeOneServer(t *testing.T) {
	t.Run("stable", func(t *testing.T) { compareProxy(t, false) })
	t.Run("refusals", func(t *testing.T) { compareProxy(t, true) })
}

func compareProxy(t *testing.T, refusals bool) {
	cluster, single, seed := newRig(t), newRig(t), testenv.Seed(t)
	if refusals {
		cluster.refuseAtRandom(seed)
	}
	random := rand.New(rand.NewPCG(seed, 0))
	for range testenv.Scale(100, 5000) {
		g := redisScript{Rand: random, refusals: refusals}
		g.tag = g.pick("{a}", "{b}", "{c}")
		for range 30 {
			g.step()
		}
		requests := lines(append(g.requests, "DISCARD")...)
		got, want := cluster.answers(cluster.nodes[1].proxy, requests, random), single.answers(single.nodes[1].localRedis, requests, random)
		if got != want {
			t.Fatalf("%q\n got %q\nwant %q", requests, got, want)
		}
	}
}

func TestRedisWatchedTransactionAfterHalfClose(t *testing.T) {
	r := newRig(t)
	c := r.connect(r.nodes[1].proxy)
	c.send(lines("WATCH {a}", "MULTI", "INCR {a}", "EXEC"))
	check(t, c.conn.(*net.TCPConn).CloseWrite())
	if got, _ := io.ReadAll(c.in); string(got) != lines("+OK", "+OK", "+QUEUED", "*1", ":1") {
		t.Errorf("got %q", got)
	}
}

func TestRedisTransactionObeysChangedRules(t *testing.T) {
	r := newRig(t)
	admin, c := r.connect(r.nodes[1].proxy), r.connect(r.nodes[1].proxy)
	for _, revoked := range [][2]string{{"incr", redisRevoked}, {"exec", "-EXECABORT Transaction discarded because of: NOPERM User w has no permissions to run the 'exec' command\r\n"}} {
		admin.expect(lines("ACL SETUSER w on nopass ~* +@all"), redisOK)
		c.expect(lines("AUTH w x", "MULTI", "INCR {a}"), lines("+OK", "+OK", "+QUEUED"))
		admin.expect(lines("ACL SETUSER w -"+revoked[0]), redisOK)
		c.expect(lines("EXEC", "GET {a}"), revoked[1]+lines("$-1"))
	}

	// A refused MULTI must not keep the following requests on this node.
	admin.expect(lines("ACL SETUSER w -multi"), redisOK)
	c.expect(lines("MULTI", "SET {c} 1"), lines("-NOPERM User w has no permissions to run the 'multi' command", "+OK"))
	r.connect(r.nodes[2].localRedis).expect(lines("GET {c}"), lines("$1", "1"))
}
