package redis

import (
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// The variable `others` lists requests that TestRandom lacks: blocking commands, and commands that concern other
// clients.
var others = strings.Split(strings.TrimSpace(`
blpop l1 l2 0.01
brpop l1 0.01
blmove l1 l2 left right 0.01
blmove l2 l1 left right 0.01
blmpop 0.01 2 l1 l2 left count 2
bzpopmin z1 z2 0.01
xread block 10 streams x1 x2 $ $
xgroup create x1 g $ mkstream
xreadgroup group g c block 10 streams x1 >
lpush l1 a b
rpush l2 c
zadd z1 1 a 2 b
xadd x1 * f v
del l1 l2 z1 x1
multi
exec
discard
watch s1 l1
unwatch
eval "redis.call('lpush',KEYS[1],'a') return redis.call('get',ARGV[1])" 1 l1 s1
eval "for i=1,1000 do redis.call('incr','s2') end return redis.call('publish','c','x')" 0
eval "return redis.call('del','l1','s1')" 0
subscribe c
unsubscribe
psubscribe *
punsubscribe
publish c message
client tracking on
client tracking on bcast
client tracking off
client list
client info
client kill type pubsub skipme yes
client unblock 3
client no-evict on
client setname name
client pause 1 write
client unpause
client reply skip
monitor
reset
hello 3
hello 2
info all
slowlog get
slowlog reset
latency histogram
latency latest
memory stats
acl setuser u on >p ~* +@all
acl deluser u
acl list
acl log
auth u p
auth default x
config set notify-keyspace-events KEAnm
config set notify-keyspace-events ""
config set slowlog-log-slower-than 0
config set maxmemory 20mb maxmemory-policy allkeys-lru
config set maxmemory 0
config get *
config resetstat
select 1
select 0
move l1 1
swapdb 0 1
flushall
flushdb
keys *
scan 0
dbsize
randomkey
command docs get
function load replace "#!lua name=l\nredis.register_function('f', function(keys) return redis.call('incr',keys[1]) end)"
fcall f 1 s1
function stats
function list
function flush
script flush
script kill
dump l1
debug digest
debug reload
object encoding l1
memory usage l1
`), "\n")

// TestLoopsTogether runs random requests on two loops, mainly for the race detector.
func TestLoopsTogether(t *testing.T) {
	r := newRig(t)
	g := newGrammar(t, "7.0.9")
	rounds := 4000
	var loops sync.WaitGroup
	for loop := range 2 {
		random := rand.New(rand.NewPCG(*firstSeed, uint64(loop)))
		mine := &grammar{rand: random, verbs: g.verbs}
		loops.Go(func() {
			clients := [4]*pace{}
			open := func(i int) {
				clients[i] = &pace{session: r.server.Open(loop, wire.Peer{FD: 10*loop + i, Network: "tcp", Remote: "127.0.0.1:50000"})}
			}
			for i := range clients {
				open(i)
			}
			for round := range rounds {
				i := random.IntN(len(clients))
				c := clients[i]
				c.out.NowMS = rigStartMS + int64(round)
				if round%50 == 0 {
					r.server.Tick(loop, c.out.NowMS)
				}
				next := c.session.(wire.Parked).Resume(&c.out)
				if next == wire.More || next == wire.Sleep {
					in := []byte(nil)
					if random.IntN(2) == 0 {
						in = resp.AppendRequest(nil, mine.request()...)
					} else {
						in = append([]byte(others[random.IntN(len(others))]), '\r', '\n')
					}
					_, next = c.session.Feed(in, &c.out)
				}
				c.out.Advance(c.out.Len())
				if next == wire.Close || next == wire.Cut {
					c.session.Close(wire.BySession)
					open(i)
				}
			}
			for _, c := range clients {
				c.session.Close(wire.BySession)
			}
		})
	}
	loops.Wait()
	if n := r.server.waiters.Count(); n != 0 {
		t.Errorf("%d clients wait", n)
	}
	if r.server.hub.Any() {
		t.Error("a client is still subscribed")
	}
}
