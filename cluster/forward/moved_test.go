package forward

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/memcache/binary"
	"github.com/pandabeardb/panda/wire/worker"
)

// wholeTurn is a value whose reply uses up a turn, so that its session pauses.
var wholeTurn = strings.Repeat("x", worker.TurnBytes)

// afterCheck calls f on a node's loop just after the node has decided for the nth time that it serves a slot.
func (r *rig) afterCheck(id route.NodeID, nth int, f func()) {
	refuses := func() bool {
		if nth--; nth == 0 {
			f()
		}
		return false
	}
	r.nodes[id].refuses.Store(&refuses)
}

// storeOf connects to a session that sees only one node's store.
func (r *rig) storeOf(id route.NodeID) *client { return r.connect(r.nodes[id].localMemcache) }

func TestPausedPipelineFollowsItsSlot(t *testing.T) {
	for name, storage := range storageKinds {
		for _, c := range []struct{ name, requests, replies, after string }{
			{"set", "get {b}big\r\n" + set("{b}", "set"), end + stored, value("{b}", "set")},
			{"get", "get {b}big\r\nget {b}\r\n", end + value("{b}", "new") + end, value("{b}", "new")},
			{"keys", "get {b}big {b}\r\n", value("{b}", "new") + end, value("{b}", "new")},
			{"gets", "gets {b}big {b}\r\n", "VALUE {b} 0 3 0\r\nnew\r\n" + end, value("{b}", "new")},
			{"gat", "gat -1 {b}big {b}\r\n", value("{b}", "new") + end, ""},
			{"spaces", "get {b}big  \r\ndelete {b}\r\n", end + "DELETED\r\n", ""},
		} {
			t.Run(name+","+c.name, func(t *testing.T) {
				r, big := newRig(t, storage), value("{b}big", wholeTurn)
				if c.name == "gets" {
					big = strings.Replace(big, "\r\n", " 0\r\n", 1)
				}
				r.storeOf(1).expect(set("{b}big", wholeTurn)+set("{b}", "old"), stored+stored)
				r.storeOf(2).expect(set("{b}", "new"), stored)
				r.afterCheck(1, 2, func() { r.move("{b}", 2) })
				r.connect(r.nodes[1].memcache).expect(c.requests, big+c.replies)
				r.storeOf(1).expect("get {b}\r\n", value("{b}", "old")+end)
				r.storeOf(2).expect("get {b}\r\n", c.after+end)
			})
		}
	}
}

// The node still owns the slot, but no longer serves it, as when its lease has expired.
func TestPausedPipelineWaitsForItsSlot(t *testing.T) {
	r := newRig(t)
	r.storeOf(1).expect(set("{b}big", wholeTurn), stored)
	r.afterCheck(1, 2, func() { r.nodes[1].closed.Store(true) })
	r.isolate(1)
	r.connect(r.nodes[1].memcache).expect("get {b}big\r\n"+set("{b}", "1"), value("{b}big", wholeTurn)+end+textAway)
	r.storeOf(1).expect("get {b}\r\n", end)
}

// slowValues calls f with store requests for a key, each cut in two at several places. A long value is read directly
// into its item.
func slowValues(t *testing.T, key string, f func(t *testing.T, v, request string, cut int)) {
	for _, v := range []string{"short", strings.Repeat("0123456789", 20_000)} {
		for protocol, request := range map[string]string{"text": set(key, v), "binary": setPacket(1, key, v)} {
			head := strings.Index(request, v)
			for _, cut := range []int{head, head + 2, min(len(request)-1, 1000)} {
				t.Run(fmt.Sprintf("%s,%d,%d", protocol, len(v), cut), func(t *testing.T) { f(t, v, request, cut) })
			}
		}
	}
}

func (c *client) expectStored(request string) {
	c.t.Helper()
	if request[0] == packetMagic {
		c.expectPacket(1, binary.Success, "")
	} else {
		c.expect("", stored)
	}
}

func TestSlowValueFollowsItsSlot(t *testing.T) {
	slowValues(t, "{b}", func(t *testing.T, v, request string, cut int) {
		r := newRig(t)
		c, moved := r.connect(r.nodes[1].memcache), make(chan struct{})
		r.afterCheck(1, 1, func() { r.move("{b}", 2); close(moved) })
		c.send(request[:cut])
		<-moved
		c.send(request[cut:])
		c.expectStored(request)
		r.storeOf(2).expect("get {b}\r\n", value("{b}", v)+end)
		r.storeOf(1).expect("get {b}\r\n", end)
	})
}

// A slowConn writes the last `held` bytes of its first write only after `resume` is closed.
type slowConn struct {
	net.Conn
	held   int
	resume <-chan struct{}
}

func (c *slowConn) Write(b []byte) (int, error) {
	cut := len(b) - c.held
	c.held = 0
	n, err := c.Conn.Write(b[:cut])
	if err != nil {
		return n, err
	}
	<-c.resume
	m, err := c.Conn.Write(b[cut:])
	return n + m, err
}

// moveDuringRequest gives a key's slot from node 3 to node 2 when node 3 has accepted a request, but has yet to receive
// the request's last `held` bytes.
func (r *rig) moveDuringRequest(key string, held int) {
	moved := make(chan struct{})
	r.afterCheck(3, 1, func() { r.move(key, 2); close(moved) })
	dial := link.Dialer(func(ctx context.Context) (net.Conn, error) {
		r.nodes[3].dial.Store(nil)
		c, err := r.dialNode(ctx, 3)
		return &slowConn{c, held, moved}, err
	})
	r.nodes[3].dial.Store(&dial)
}

func TestSlowValueOnLinkFollowsItsSlot(t *testing.T) {
	slowValues(t, "{a}", func(t *testing.T, v, request string, cut int) {
		r := newRig(t)
		r.moveDuringRequest("{a}", len(request)-cut)
		c := r.connect(r.nodes[1].memcache)
		c.send(request)
		c.expectStored(request)
		r.storeOf(2).expect("get {a}\r\n", value("{a}", v)+end)
		r.storeOf(3).expect("get {a}\r\n", end)
	})
}

func TestSlowLineOnLinkFollowsItsSlot(t *testing.T) {
	const request = "incr {a} 1\r\n"
	for _, held := range []int{len(request), 3} {
		r := newRig(t)
		r.storeOf(3).expect(set("{a}", "1"), stored)
		r.storeOf(2).expect(set("{a}", "5"), stored)
		r.moveDuringRequest("{a}", held)
		c := r.connect(r.nodes[1].memcache)
		c.expect(request, "6\r\n")
		c.expect("get {d}\r\n", end) // the link's stream is still usable
		r.storeOf(3).expect("get {a}\r\n", value("{a}", "1")+end)
	}
}

func TestPausedGetOnLinkFollowsItsSlot(t *testing.T) {
	for _, c := range []struct{ verb, replies string }{
		{"get", value("{a}", "new") + end},
		{"gat 100", value("{a}", "new") + end},
	} {
		t.Run(c.verb, func(t *testing.T) {
			r := newRig(t)
			r.storeOf(3).expect(set("{a}big", wholeTurn)+set("{a}", "old"), stored+stored)
			r.storeOf(2).expect(set("{a}", "new"), stored)
			r.afterCheck(3, 2, func() { r.move("{a}", 2) }) // a request with several keys takes two checks
			r.connect(r.nodes[1].memcache).expect(c.verb+" {a}big {a}\r\n", c.replies)
			r.storeOf(3).expect("mg {a} v t\r\n", "VA 3 t-1\r\nold\r\n")
		})
	}
}

func TestExpiringGatFollowsItsSlot(t *testing.T) {
	r := newRig(t)
	r.storeOf(3).expect(set("{a}big", "1")+set("{a}", "old"), stored+stored)
	r.storeOf(2).expect(set("{a}", "new"), stored)
	r.afterCheck(3, 1, func() { r.move("{a}", 2) })
	r.connect(r.nodes[1].memcache).expect("gat -1 {a}big {a}\r\n", value("{a}big", "1")+value("{a}", "new")+end)
	r.storeOf(3).expect("mg {a} v t\r\n", "VA 3 t-1\r\nold\r\n")
}

type wakeSignal chan struct{}

func (w wakeSignal) Wake(int) { close(w) }

// Release 1.0.0-rc1 forwards all keys of such a gat in one request. A retry would miss {a}big.
func TestPausedExpiringGatOfAnOlderNodeFails(t *testing.T) {
	r := newRig(t)
	r.storeOf(3).expect(set("{a}big", wholeTurn)+set("{a}", "old"), stored+stored)
	r.afterCheck(3, 2, func() { r.move("{a}", 2) })
	c, answered := link.NewClient(func(ctx context.Context) (net.Conn, error) { return r.dialNode(ctx, 3) }), make(wakeSignal)
	defer c.Close()
	call := link.Call{Batch: &link.Batch{Waker: answered}}
	c.Send(&call, link.Target{Epoch: 1, Slot: route.Slot([]byte("{a}")), Many: true}, []byte("gat -1 {a}big {a}\r\n"))
	c.Flush()
	if <-answered; string(call.Reply) != value("{a}big", wholeTurn)+"SERVER_ERROR the key has moved to another node\r\n" {
		t.Errorf("the reply ends with %q", call.Reply[max(0, len(call.Reply)-60):])
	}
	r.storeOf(3).expect("mg {a} v t\r\n", "VA 3 t-1\r\nold\r\n")
}

func TestExpiringGatIgnoresOtherSlots(t *testing.T) {
	for _, verb := range []string{"gat -1", "gat 1000000000"} {
		r := newRig(t)
		r.storeOf(3).expect(set("{a}big", wholeTurn)+set("{a}", "old"), stored+stored)
		r.afterCheck(3, 2, func() { r.move("{c}", 1) })
		r.connect(r.nodes[1].memcache).expect(verb+" {a}big {a}miss {a}\r\n", value("{a}big", wholeTurn)+value("{a}", "old")+end)
		r.storeOf(3).expect("get {a}big {a}\r\n", end)
	}
}

// The node serves the slot again before the second request begins.
func TestRequestDoesNotOvertakeAbandonedOne(t *testing.T) {
	r := newRig(t)
	r.storeOf(3).expect(set("{a}big", wholeTurn)+set("{a}", "old"), stored+stored)
	checks := 0
	refuses := func() bool { checks++; r.nodes[1].cluster.changes.Add(1); return checks == 3 }
	r.nodes[3].refuses.Store(&refuses)
	r.connect(r.nodes[1].memcache).expect("get {a}big {a}\r\n"+set("{a}", "new"), value("{a}big", wholeTurn)+value("{a}", "old")+end+stored)
}

func TestSlowRedisRequestOnLinkFollowsItsSlot(t *testing.T) {
	for _, c := range []struct{ requests, replies string }{
		{lines("SET {a} 1"), redisOK},
		{lines("MULTI", "SET {a} 1", "EXEC"), lines("+OK", "+QUEUED", "*1", "+OK")},
	} {
		r := newRig(t)
		r.moveDuringRequest("{a}", 3)
		client := r.connect(r.nodes[1].proxy)
		client.expect(c.requests, c.replies)
		client.expect(lines("EXISTS {d}"), lines(":0")) // no transaction is left open on node 3
		r.storeOf(2).expect("get {a}\r\n", value("{a}", "1")+end)
		r.storeOf(3).expect("get {a}\r\n", end)
	}
}

// The second WATCH takes several reads. The owner refuses it midway, which ends the session that has the first watch.
func TestAbandonedWatchAbortsTheTransaction(t *testing.T) {
	r := newRig(t)
	c := r.connect(r.nodes[1].proxy)
	c.expect(lines("WATCH {a}"), redisOK)
	checks := 0
	refuses := func() bool { checks++; return checks == 2 }
	r.nodes[3].refuses.Store(&refuses)
	// The first retry may use the link that the owner is closing. The clock stands still, so only a change allows another.
	c.send(string(appendRequest(nil, []byte("WATCH"), []byte("{a}"+strings.Repeat("k", 1<<20)))))
	var answered atomic.Bool
	go func() { c.in.Peek(1); answered.Store(true) }()
	testenv.Await(t, "the reply to WATCH", func() bool { r.nodes[1].cluster.changes.Add(1); return answered.Load() })
	c.expect("", redisOK)
	r.connect(r.nodes[3].localRedis).expect(lines("SET {a} other"), redisOK)
	c.expect(lines("MULTI", "SET {a} 1", "EXEC"), lines("+OK", "+QUEUED", "*-1"))
}

// Node 3 stays closed for a number of checks, each of which takes a third of retryMS.
func TestRequestWaitsForASlowHandover(t *testing.T) {
	for _, c := range []struct {
		checks      int
		hasQuorum   bool
		redis, text string
	}{
		{12, true, lines(":1"), end},
		{12, false, redisAway, textAway},
		{1000, true, redisAway, textAway},
	} {
		r := newRig(t, func(env *Env) { env.HasQuorum = func() bool { return c.hasQuorum } })
		closeSlots := func() {
			left := c.checks
			refuses := func() bool {
				if left--; left >= 0 {
					r.elapsed.Add(retryMS / 3)
				}
				return left >= 0
			}
			r.nodes[3].refuses.Store(&refuses)
		}
		closeSlots()
		r.connect(r.nodes[1].proxy).expect(lines("INCR {a}"), c.redis)
		closeSlots()
		r.connect(r.nodes[1].memcache).expect("get {a}1 {a}2\r\n", c.text)
	}
}

func TestClosedClientDoesNotWaitForASlowHandover(t *testing.T) {
	for checks, reply := range map[int]string{2: lines(":1"), 12: redisAway} {
		r, closed := newRig(t), make(chan struct{})
		refuses := func() bool {
			<-closed
			if checks--; checks >= 0 {
				r.elapsed.Add(retryMS / 3)
			}
			return checks >= 0
		}
		r.nodes[3].refuses.Store(&refuses)
		c := r.connect(r.nodes[1].proxy)
		c.send(lines("INCR {a}"))
		err := c.conn.(*net.TCPConn).CloseWrite()
		close(closed)
		check(t, err)
		if got, err := io.ReadAll(c.in); err != nil || string(got) != reply {
			t.Errorf("got %q (%v), want %q", got, err, reply)
		}
	}
}

func TestResetEndsTheRetryPeriod(t *testing.T) {
	listener, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	check(t, err)
	defer listener.Close()
	far := (&rig{t: t}).connect(listener.Addr().String()).conn.(*net.TCPConn)
	near, err := listener.AcceptTCP()
	check(t, err)
	defer near.Close()
	raw, err := near.SyscallConn()
	check(t, errors.Join(err, near.SetDeadline(time.Now().Add(hangTimeout))))
	hasTimedOut := func(fd uintptr) bool { return (&session{fd: int(fd), turn: new(turn)}).hasTimedOut(0) }
	check(t, raw.Control(func(fd uintptr) {
		if hasTimedOut(fd) {
			t.Error("the period of a connected client ends at once")
		}
	}))
	check(t, errors.Join(far.SetLinger(0), far.Close()))
	check(t, raw.Read(hasTimedOut)) // waits for the reset
}
