package forward

import (
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
)

// newJoiningRig returns a rig whose node 1 is in no cluster until `join` is called.
func newJoiningRig(t *testing.T) (r *rig, join func()) {
	var hasJoined atomic.Bool
	r = newRig(t, func(env *Env) {
		if env.Self() == 1 {
			env.Self = func() route.NodeID {
				if hasJoined.Load() {
					return 1
				}
				return 0
			}
		}
	})
	return r, func() {
		hasJoined.Store(true)
		r.nodes[1].cluster.Changed()
	}
}

func TestTransactionFromBeforeTheJoinAborts(t *testing.T) {
	r, join := newJoiningRig(t)
	queued, redirected := r.connect(r.nodes[1].proxy), r.connect(r.nodes[1].redirect)
	watching, finished := r.connect(r.nodes[1].proxy), r.connect(r.nodes[1].proxy)
	queued.expect(lines("MULTI", "SET {a} 1"), lines("+OK", "+QUEUED"))
	redirected.expect(lines("MULTI", "SET {a} 1"), lines("+OK", "+QUEUED"))
	watching.expect(lines("WATCH {a}"), redisOK)
	finished.expect(lines("WATCH {a}", "MULTI", "EXEC"), lines("+OK", "+OK", "*0"))
	join()
	queued.expect(lines("SET {a} 2", "EXEC"), lines("+QUEUED")+redisAbort)
	redirected.expect(lines("EXEC"), redisAbort)
	finished.expect(lines("MULTI", "INCR {a}", "EXEC"), lines("+OK", "+QUEUED", "*1", ":1"))
	watching.expect(lines("MULTI", "SET {a} 3", "EXEC"), lines("+OK", "+QUEUED", "*-1"))
	watching.expect(lines("MULTI", "INCR {a}", "EXEC"), lines("+OK", "+QUEUED", "*1", ":2"))
	r.connect(r.nodes[1].localRedis).expect(lines("EXISTS {a}"), lines(":0"))
}

func TestCommandBlockedBeforeTheJoinFollowsItsKeys(t *testing.T) {
	r, join := newJoiningRig(t)
	pops, moves := r.connect(r.nodes[1].proxy), r.connect(r.nodes[1].proxy)
	pops.send(lines("BLPOP {a} 0", "PING"))
	moves.send(lines("BLMOVE {b} {a} LEFT LEFT 0"))
	r.awaitBlocked(1, 2)
	join()
	moves.expect("", redisCross)
	r.connect(r.nodes[1].proxy).call("RPUSH {a} x")
	pops.expect("", lines("*2", "$3", "{a}", "$1", "x", "+PONG"))
}

func TestLongRequestFromBeforeTheJoinIsNotExecuted(t *testing.T) {
	r, join := newJoiningRig(t)
	c := r.connect(r.nodes[1].proxy)
	check(t, c.conn.(*net.TCPConn).SetWriteBuffer(64<<10)) // so that the write ends only after the node has begun to read
	c.send(lines("*3", "$3", "SET", "$3", "{a}", "$2000000") + strings.Repeat("x", 2_000_000))
	join()
	_, _ = io.WriteString(c.conn, lines("", "QUIT")) // the connection may be closed already
	if got, _ := io.ReadAll(c.in); len(got) > 0 {
		t.Errorf("the reply is %q", got)
	}
	r.connect(r.nodes[1].localRedis).expect(lines("EXISTS {a}"), lines(":0"))
}
