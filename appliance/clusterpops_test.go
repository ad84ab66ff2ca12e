package appliance

import (
	"bufio"
	"io"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// A popKind is a way to queue the job "job" in the key "q", to pop it, and to see that it is there.
type popKind struct{ push, pop, check, want string }

var popKinds = []popKind{
	{"rpush q job", "lpop q", "lrange q 0 -1", "job"},
	{"rpush q a b job", "rpop q 2", "lrange q 0 -1", "a\r\n$1\r\nb\r\n$3\r\njob"},
	{"rpush q job", "lmpop 1 q left", "lrange q 0 -1", "job"},
	{"zadd q 0.1 job", "zpopmin q", "zrangebyscore q 0.1 0.1", "job"},
	{"zadd q -inf job", "bzpopmax q 0", "zscore q job", "-inf"},
	{"zadd q 7 job", "zmpop 1 q min count 5", "zscore q job", "7"},
	{"sadd q job", "spop q", "smembers q", "job"},
	{"sadd q job other", "spop q 1", "scard q", ":2"},
	{"sadd q job", "spop q 3", "smembers q", "job"},
}

func sendRequests(t *testing.T, address, requests string) *net.TCPConn {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	conn.SetDeadline(time.Now().Add(patience))
	conn.Write([]byte(requests + "\r\n"))
	return conn.(*net.TCPConn)
}

// changedSince returns a function that reports whether the server has changed a key since this call.
func changedSince(c *redistest.Client) func() bool {
	changes := func() string {
		_, rest, _ := strings.Cut(string(c.Call("info", "persistence")), "rdb_changes_since_last_save:")
		return strings.Fields(rest)[0]
	}
	before := changes()
	return func() bool { return changes() != before }
}

// A worker gives up while a paused replica holds back its reply. The last one's reply is lost with the owner.
func TestEveryKindOfPopGoesBack(t *testing.T) {
	testenv.LongOnly(t) // each pause must end before the replica is declared dead
	nodes, redis := launchOneOwner(t, "quorum")
	owner := redistest.Connect(t, "tcp", redis[0])
	popUnanswered := func(address string, kind popKind, farewell string) *net.TCPConn {
		untilWhole(t, nodes[0], 3)
		owner.Pipeline([]string{"del", "q"}, strings.Fields(kind.push))
		popped := changedSince(owner)
		nodes[2].pause(t)
		worker := sendRequests(t, address, kind.pop+farewell)
		until(t, "the pop", popped)
		return worker
	}
	for _, address := range redis[:2] {
		for i, kind := range popKinds {
			worker := popUnanswered(address, kind, []string{"", "\r\nquit", ""}[i%3])
			if i%3 == 2 {
				worker.SetLinger(0)
			}
			worker.Close()
			nodes[2].Process.Signal(syscall.SIGCONT)
			until(t, "the job of "+kind.pop, func() bool { return strings.Contains(string(owner.Call(strings.Fields(kind.check)...)), kind.want) })
		}
	}
	popUnanswered(redis[0], popKinds[3], "")
	nodes[0].Process.Signal(syscall.SIGSTOP)
	nodes[2].Process.Signal(syscall.SIGCONT)
	nodes[0].Process.Kill()
	until(t, "the job, on the next owner", func() bool { return isAnswered(redis[1], "zcount q 0.1 0.1", ":1") })
}

// Without a fault nothing comes back, however a client closes. Jedis resets its connections.
func TestReceivedPopsStayPopped(t *testing.T) {
	testenv.LongOnly(t)
	_, redis := launchOneOwner(t, "quorum")
	owner := redistest.Connect(t, "tcp", redis[0])
	if role := string(owner.Call("role")); !strings.Contains(role, "*2\r\n*3") || !strings.Contains(string(owner.Call("info")), "connected_slaves:2") {
		t.Errorf("the owner's replicas: %q", role)
	}
	for _, address := range redis[:2] {
		for _, c := range []struct {
			requests, next string
			resets         bool
		}{{"lpop q", "", false}, {"lpop q", "", true}, {"blpop q 0", "", false}, {"blpop q 0", "ping", true}, {"lpop q", "quit", true}, {"blpop q 0\r\nquit", "", false}} {
			wantReply(t, owner, ":1", "rpush", "q", "job")
			worker := sendRequests(t, address, c.requests)
			replies := bufio.NewReader(worker)
			if _, err := replies.ReadString('b'); err != nil {
				t.Fatal(err)
			}
			if c.next != "" {
				worker.Write([]byte(c.next + "\r\n"))
				replies.ReadString('+')
			}
			if strings.HasSuffix(c.requests, "quit") {
				io.Copy(io.Discard, replies)
			}
			if c.resets {
				worker.SetLinger(0)
			}
			worker.Close()
			if got := string(owner.Call("blpop", "q", "0.7")); got != "*-1\r\n" {
				t.Errorf("%+v through %s: the job has come back", c, address)
			}
		}
	}
}

// A client of another node accepts only a part of its reply, as one does that is cut off. Its next request proves nothing.
func TestUnacknowledgedPopGoesBack(t *testing.T) {
	testenv.LongOnly(t)
	_, redis := launchOneOwner(t, "quorum")
	owner := redistest.Connect(t, "tcp", redis[0])
	wantReply(t, owner, ":1", "rpush", "q", strings.Repeat("j", 600_000))
	popped := changedSince(owner)
	worker := sendRequests(t, redis[1], "")
	worker.SetReadBuffer(4096)
	worker.Write([]byte("brpop q 0\r\n"))
	until(t, "the pop", popped)
	worker.Read(make([]byte, 1))
	worker.Write([]byte("ping\r\n"))
	for tries := 0; string(owner.Call("blmove", "q", "back", "left", "left", "5")) == "*-1\r\n"; tries++ {
		if tries == 5 {
			t.Fatal("the job is lost")
		}
	}
}
