package redis

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire"
)

// anyWords are valid arguments of various commands, and some that no command accepts.
var anyWords = append(strings.Fields(`0 1 2 3 -1 -2 5 a b c s1 l1 h1 z1 t1 x1 g1 p1 $ > * + - ( [a (a 1-1 0-0 inf -inf nan 1.5 1e400
	9223372036854775807 -9223372036854775808 18446744073709551615 4294967296 #1 u8 i64 u64 get set incrby streams group block count maxlen minid ~ =
	limit store by asc desc alpha withscores withvalues weights aggregate sum min max byscore bylex rev left right before after ex px exat pxat keepttl
	nx xx gt lt ch incr full idle time retrycount force justid lastid entriesread mkstream nomkstream fromlonlat frommember byradius bybox m km withdist
	withcoord withhash any storedist match type db replace absttl idletime freq yes no on off reset id samples idx len minmatchlen overflow sat bit byte`),
	"", "two words", "\x00\xff", "\r\n", strings.Repeat("y", 300))

// The variable `unasked` lists the commands that close the client, stop the server, or cause a wait.
var unasked = strings.Fields("quit shutdown client|kill client|pause client|reply sync psync debug")

// TestRandomArguments calls all commands with random arguments, including in transactions and from scripts. The server must
// keep running, whatever the replies are.
func TestRandomArguments(t *testing.T) {
	for i := range uint64(*sequences / 10) {
		random := rand.New(rand.NewPCG(*firstSeed+i, 0))
		r := newRig(t)
		c := r.dial()
		for _, line := range []string{
			"set s1 12", "rpush l1 a b 3", "hset h1 a 1 b 2", "zadd z1 1 a 2 b", "sadd t1 a b 3", "geoadd g1 13 38 a 15 37 b", "pfadd p1 a b",
			"xadd x1 1-1 a b", "xgroup create x1 g 0", "xreadgroup group g c streams x1 >",
		} {
			c.call(strings.Fields(line)...)
		}
		rows := r.server.table.Rows()
		for range 300 {
			row := rows[random.IntN(len(rows))]
			if row.Run == nil || slices.Contains(unasked, row.Name) {
				continue
			}
			args := strings.Split(row.Name, "|")
			more := max(row.Arity, -row.Arity) - len(args)
			if row.Arity < 0 {
				more += random.IntN(6)
			}
			for range more {
				args = append(args, anyWords[random.IntN(len(anyWords))])
			}
			if random.IntN(3) == 0 {
				args = append([]string{"eval", "return redis.pcall(unpack(ARGV))", "0"}, args...)
			}
			c.send(args...)
			for c.reply() != nil {
			}
			if c.closed || c.parked {
				c.session.Close(wire.ByPeer)
				c.closed = true
				c = r.dial()
			}
		}
	}
}

// TestInfoInATransaction checks that a server's first INFO works inside a transaction.
func TestInfoInATransaction(t *testing.T) {
	c := newRig(t).dial()
	c.call("multi")
	c.call("info", "memory")
	if got := c.call("exec"); !strings.Contains(got, "used_memory:") {
		t.Errorf("%.100q", got)
	}
}
