package redis

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// In these requests, K is one of a few keys and N a small number.
var (
	shortRequests = []string{
		"GET K", "GET K", "GET K", "get K", "SET K N", "SET K valueN", "SET K N PX N0", "SET K N NX GET", "SETEX K N v", "INCR K", "INCRBY K x",
		"APPEND K N", "STRLEN K", "SETRANGE K 2000N x", "HSET K fN N", "HGET K fN", "HDEL K fN", "HGETALL K", "LPUSH K N", "RPOP K", "LRANGE K 0 -1",
		"SADD K N", "SISMEMBER K N", "ZADD K N mN", "ZSCORE K mN", "XADD K N-N f v", "PFADD K N", "PEXPIRE K N0", "TTL K", "TYPE K", "MOVE K 1",
		"GET", "GET K K", "DEL K", "DEL K K", "MGET K K", "NOSUCH K", "EVAL return\tredis.call('incr',KEYS[1]) 1 K",
	}
	// The first request of each pair changes how the dispatcher treats later commands, and the second undoes that.
	observers = [][2]string{
		{"MONITOR", "RESET"}, {"CLIENT TRACKING ON", "CLIENT TRACKING OFF"}, {"CLIENT TRACKING ON BCAST", "CLIENT TRACKING OFF"},
		{"AUTH reader secret", "RESET"}, {"MULTI", "EXEC"}, {"WATCH K K;MULTI", "EXEC"}, {"WATCH K K", "MULTI;EXEC"},
		{"CLIENT REPLY OFF", "CLIENT REPLY ON"}, {"CLIENT REPLY SKIP", "PING"}, {"SELECT 1", "SELECT 0"}, {"PSUBSCRIBE __keyevent*", "PUNSUBSCRIBE"},
		{"BLPOP K 0.0N", "PING"}, {"BLMOVE K K LEFT RIGHT 0.0N", "PING"}, {"CLIENT PAUSE N0 WRITE", "PING"}, {"FLUSHALL", "SWAPDB 0 1"},
		{"CONFIG SET notify-keyspace-events EAmn", "CONFIG SET notify-keyspace-events K"},
		{"CONFIG SET slowlog-log-slower-than 0", "CONFIG SET slowlog-log-slower-than -1"},
		{"ACL SETUSER default -get", "ACL SETUSER default +@all"},
	}
	monitorTime = regexp.MustCompile(`\+\d+\.\d+ \[`)
)

// pathRig is a server with its change stream, from which the log, replicas and the cluster are fed.
type pathRig struct {
	*rig
	changes *effects.Queue
}

func newPathRig(t *testing.T, general bool) pathRig {
	r := pathRig{newRigWith(t, 64<<20, true), effects.NewQueue(64<<20, func() {})}
	r.server.generalPathOnly = general
	r.server.env.Effects.Follow(r.changes)
	for range 4 {
		r.dial().call("HELLO", "3")
	}
	r.clients[0].call("ACL", "SETUSER", "reader", "on", ">secret", "~key1", "+@read", "+reset")
	r.clients[0].call("CONFIG", "SET", "slowlog-log-slower-than", "-1", "slowlog-max-len", "1000000")
	r.clients[0].call("SLOWLOG", "RESET") // on a busy machine, the commands above may have been slow
	r.clients[3].call("PSUBSCRIBE", "__keyevent*")
	return r
}

// observe returns everything that has become visible since the last call: in the clients' output, in the change stream
// and in the statistics.
func (r pathRig) observe() string {
	var b bytes.Buffer
	for i, c := range r.clients {
		out, _ := c.out.Plain()
		if bytes.Contains(out, []byte(" [")) {
			out = monitorTime.ReplaceAll(out, []byte("+["))
		}
		fmt.Fprintf(&b, "client %d, %d bytes left: %s\n", i, len(c.in), out)
		c.out.Advance(c.out.Len())
	}
	r.server.env.Effects.Flush()
	for _, records, _ := r.changes.Next(); len(records) > 0; _, records, _ = r.changes.Next() {
		b.Write(records)
	}
	for id, s := range r.server.commandStats() {
		if s.Calls+s.Rejected > 0 {
			fmt.Fprintln(&b, r.server.table.Rows()[id].Name, s.Calls, s.Failed, s.Rejected)
		}
	}
	var slow command.Call
	r.server.slow.Len(&slow)
	hits, misses := r.server.reads()
	fmt.Fprintln(&b, hits, misses, r.server.errors.Total(), string(slow.Buf), r.server.workers[0].made.Load(), r.server.workers[1].made.Load())
	return b.String()
}

func TestShortPathEqualsGeneralPath(t *testing.T) {
	random := rand.New(rand.NewPCG(testenv.Seed(t), 1))
	rigs := [2]pathRig{newPathRig(t, false), newPathRig(t, true)}
	var undo [3]string
	for step := range testenv.Scale(1000, 50_000) {
		client, in := random.IntN(len(undo)), []byte(nil)
		for range 1 + random.IntN(24) {
			requests := shortRequests[random.IntN(len(shortRequests))]
			if undo[client] != "" && random.IntN(12) == 0 {
				requests, undo[client] = undo[client], ""
			} else if o := observers[random.IntN(len(observers))]; undo[client] == "" && random.IntN(25) == 0 {
				requests, undo[client] = o[0], o[1]
			}
			in = appendRandomRequests(in, requests, random)
		}
		cut, passMS := random.IntN(4*len(in)), random.Int64N(30)
		var seen [2]string
		for i, r := range rigs {
			r.nowMS += passMS
			r.server.workers[step%2].rewriteSkips = 0
			c := r.clients[client]
			for _, part := range [][]byte{in[:min(cut, len(in))], in[min(cut, len(in)):]} {
				c.in = append(c.in, part...)
				c.feed()
			}
			seen[i] = r.observe()
		}
		if seen[0] != seen[1] {
			from := 0
			for from < min(len(seen[0]), len(seen[1])) && seen[0][from] == seen[1][from] {
				from++
			}
			from = max(0, from-200)
			t.Fatalf("step %d, client %d: %q\nfrom byte %d, short path:\n%.700q\ngeneral path:\n%.700q", step, client, in, from, seen[0][from:], seen[1][from:])
		}
	}
	// Only the general path fills in the field checked below, which proves that the rigs took different paths.
	for i, r := range rigs {
		c := r.dial()
		c.call("CLIENT", "UNPAUSE")
		w := c.session.(*session).worker
		w.query = 0
		if c.call("GET", "key1"); i == 1 && w.query == 0 || i == 0 && w.query != 0 && c.session.(*session).isUnobserved() {
			t.Errorf("rig %d took the wrong code path", i)
		}
	}
}

func appendRandomRequests(in []byte, requests string, random *rand.Rand) []byte {
	for request := range strings.SplitSeq(requests, ";") {
		words := strings.Split(request, " ")
		for i, word := range words[1:] {
			if word == "K" && words[0] != "CONFIG" {
				words[i+1] = fmt.Sprint("key", random.IntN(8))
			} else if word != strings.ToUpper(word) || strings.Trim(word, "N0123456789.-") == "" {
				words[i+1] = strings.ReplaceAll(word, "N", fmt.Sprint(1+random.IntN(9)))
			}
		}
		in = resp.AppendRequest(in, words...)
	}
	return in
}
