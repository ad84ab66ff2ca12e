package appliance

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// A popKind holds the commands that queue the job "job" in the key "q", pop it, and check that it is present.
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
	{"rpush q a job", "multi\r\nlpop q\r\nlpop q\r\nllen q\r\nexec", "lrange q 0 -1", "a\r\n$3\r\njob"},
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

// A worker disconnects while a paused replica holds back its reply. The last worker's reply is lost when the owner
// dies.
func TestEveryKindOfPopIsPutBack(t *testing.T) {
	testenv.LongOnly(t) // each pause must end before the replica is declared dead
	nodes, redis := launchOneOwner(t, "quorum")
	owner := redistest.Connect(t, "tcp", redis[0])
	popUnanswered := func(address string, kind popKind, farewell string) *net.TCPConn {
		untilWhole(t, nodes[0], 3)
		owner.Pipeline([]string{"del", "q"}, strings.Fields(kind.push))
		popped := changedSince(owner)
		nodes[2].pause(t)
		worker := sendRequests(t, address, kind.pop+farewell)
		testenv.Await(t, "the pop", popped)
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
			testenv.Await(t, "the job of "+kind.pop, func() bool { return strings.Contains(string(owner.Call(strings.Fields(kind.check)...)), kind.want) })
		}
	}
	popUnanswered(redis[0], popKinds[3], "")
	nodes[0].pause(t)
	nodes[2].Process.Signal(syscall.SIGCONT)
	nodes[0].Process.Kill()
	testenv.Await(t, "the job, on the next owner", func() bool { return isAnswered(redis[1], "zcount q 0.1 0.1", ":1") })
}

// Without a fault, no job is put back, regardless of how a connection ends. Jedis, for example, resets its connections.
func TestReceivedPopsStayPopped(t *testing.T) {
	testenv.LongOnly(t)
	_, redis := launchOneOwner(t, "quorum")
	owner := redistest.Connect(t, "tcp", redis[0])
	if role := string(owner.Call("role")); !strings.Contains(role, "*2\r\n*3") || !strings.Contains(string(owner.Call("info")), "connected_slaves:2") {
		t.Errorf("the owner's replicas: %q", role)
	}
	reset := func(c *net.TCPConn) { c.SetLinger(0); c.Close() }
	ends := map[string]func(*net.TCPConn){
		"close": func(c *net.TCPConn) { c.Close() },
		"reset": reset,
		"both":  func(c *net.TCPConn) { c.CloseWrite(); reset(c) },
		"quit":  func(c *net.TCPConn) { c.Write([]byte("quit\r\n")); reset(c) },
		"kill":  func(c *net.TCPConn) { owner.Call("client", "kill", "addr", c.LocalAddr().String()) },
	}
	for _, address := range redis[:2] {
		for name, end := range ends {
			for i, pop := range []string{"lpop K", "blpop K 0", "lpop K\r\nquit", "client reply skip\r\nlpop K\r\necho job"} {
				key := fmt.Sprint(name, i, ":", address)
				wantReply(t, owner, ":1", "rpush", key, "job")
				worker := sendRequests(t, address, "ping\r\n"+strings.Replace(pop, "K", key, 1))
				replies := bufio.NewReader(worker)
				if _, err := replies.ReadString('j'); err != nil {
					t.Fatal(err)
				}
				end(worker)
			}
		}
	}
	owner.Call("blpop", "nothing", "1.5")
	wantReply(t, owner, "*0", "keys", "*")
}

// After some requests, a client's host starts to delay its TCP acknowledgements, so CLIENT KILL arrives before the last
// acknowledgement.
func TestKilledWorkerKeepsItsPop(t *testing.T) {
	testenv.LongOnly(t)
	_, redis := launchOneOwner(t, "quorum")
	owner := redistest.Connect(t, "tcp", redis[0])
	for _, address := range slices.Repeat(redis[:2], 5) {
		wantReply(t, owner, ":1", "rpush", "q", "job")
		worker := redistest.Connect(t, "tcp", address)
		id := strings.Trim(string(worker.Call("client", "id")), ":\r\n")
		for range 30 {
			worker.Call("ping")
		}
		wantReply(t, worker, "job", "lpop", "q")
		wantReply(t, owner, ":1", "client", "kill", "id", id)
		wantReply(t, owner, "*-1", "blpop", "q", "0.2")
		testenv.Await(t, "the end of the connection", func() bool { return !strings.Contains(string(owner.Call("client", "list")), "id="+id+" ") })
	}
}

// A client that does not read for a long time is not mistaken for an unreachable one.
func TestSlowReaderKeepsItsPops(t *testing.T) {
	testenv.LongOnly(t)
	const jobs, size = 300, 10_000
	_, redis := launchOneOwner(t, "quorum")
	owner := redistest.Connect(t, "tcp", redis[0])
	var workers []*net.TCPConn
	for _, address := range redis[:2] {
		owner.Call(append([]string{"rpush", address}, slices.Repeat([]string{strings.Repeat("j", size)}, jobs)...)...)
		workers = append(workers, sendRequests(t, address, strings.Repeat("lpop "+address+"\r\n", jobs)+"quit"))
	}
	for range 5 {
		owner.Call("blpop", "nothing", "5")
	}
	for _, worker := range workers {
		if replies, err := io.ReadAll(worker); bytes.Count(replies, []byte("j")) != jobs*size {
			t.Errorf("%d bytes of replies: %v", len(replies), err)
		}
	}
	owner.Call("blpop", "nothing", "1")
	wantReply(t, owner, "*0", "keys", "*")
}

// The owner stops cleanly under load. Afterwards every element has either reached a client or is still in its list.
func TestStopOfTheOwnerUndoesNoPop(t *testing.T) {
	testenv.LongOnly(t)
	const jobs = 20_000
	nodes, redis := launchOneOwner(t, "quorum")
	owner := redistest.Connect(t, "tcp", redis[0])
	owner.Call(append([]string{"rpush", "q"}, slices.Repeat([]string{"job"}, jobs)...)...)
	var popped atomic.Int64
	var workers sync.WaitGroup
	for i := range 8 {
		conn := sendRequests(t, redis[i%2], "")
		replies := bufio.NewReader(conn)
		pop := func() bool {
			conn.Write([]byte("lpop q\r\n"))
			_, err := replies.ReadString('b')
			return err == nil && popped.Add(1) < jobs/2
		}
		if i < 4 {
			workers.Go(func() {
				for pop() {
				}
			})
		} else {
			testenv.Await(t, "some work", func() bool { return popped.Load() > 100 })
			pop()
		}
	}
	nodes[0].Process.Signal(syscall.SIGTERM)
	nodes[0].exit(t)
	workers.Wait()
	testenv.Await(t, "the next owner", func() bool { return isAnswered(redis[2], "set alive 1", "+OK") })
	next := redistest.Connect(t, "tcp", redis[2])
	next.Call("blpop", "nothing", "1")
	wantReply(t, next, fmt.Sprintf(":%d\r\n", jobs-popped.Load()), "llen", "q")
}

// The owner stops right after pops by clients that are not reading. Each job must either be in the replies that the
// clients read later, or still be in its list.
func TestStopOfTheOwnerLosesNoUnreadPop(t *testing.T) {
	testenv.LongOnly(t)
	const jobs, size = 100, 100_000
	nodes, redis := launchOneOwner(t, "quorum")
	owner := redistest.Connect(t, "tcp", redis[0])
	for _, address := range redis[:2] {
		owner.Call(append([]string{"rpush", address}, slices.Repeat([]string{strings.Repeat("j", size)}, jobs)...)...)
	}
	var workers []*net.TCPConn
	for _, address := range redis[:2] {
		popped := changedSince(owner)
		workers = append(workers, sendRequests(t, address, strings.Repeat("lpop "+address+"\r\n", jobs)+"ping"))
		testenv.Await(t, "the first pop", popped)
	}
	nodes[0].Process.Signal(syscall.SIGTERM)
	nodes[0].exit(t)
	for i, worker := range workers {
		replies, _ := io.ReadAll(worker)
		missing := jobs - bytes.Count(replies, []byte("j"))/size
		request := fmt.Sprintf(`eval "return redis.call('llen', KEYS[1]) >= %d" 1 %s`, missing, redis[i])
		testenv.Await(t, fmt.Sprint(missing, " jobs in their list"), func() bool { return isAnswered(redis[2], request, ":1") })
	}
}

// All nodes die while a pop's reply waits for a paused replica. Only the logs have the job.
func TestPoppedJobReturnsFromTheLog(t *testing.T) {
	testenv.LongOnly(t)
	redis := ports.Address(t)
	launch := func(host string, args ...string) *clusterProcess {
		return launchNode(t, host, append(args, "--set", "cluster.level=quorum", "--data", t.TempDir(), "--set", "persist.fsync=always")...)
	}
	owner, replica := launch("a", "--redis-listen", redis), launch("b", "--redis-listen", ports.Address(t))
	owner.order(t, "init", "--one-owner", "--copies", "2")
	replica.order(t, "join", owner.nodes, owner.order(t, "token"))
	untilWhole(t, owner, 2)
	c := redistest.Connect(t, "tcp", redis)
	c.Call("rpush", "q", "received", "unanswered", "queued")
	c.Call("lpop", "q")
	popped := changedSince(c)
	replica.pause(t)
	sendRequests(t, redis, "lpop q")
	testenv.Await(t, "the pop", popped)
	<-time.After(300 * time.Millisecond) // wait for the log write; a query to confirm it would block on the replica
	for _, p := range []*clusterProcess{owner, replica} {
		p.Process.Kill()
		p.exit(t)
	}
	launchProgram(t, exec.Command(owner.Path, owner.Args[1:]...)).said(t, "put back popped elements")
	if got := string(redistest.Connect(t, "tcp", redis).Call("lrange", "q", "0", "-1")); got != "*2\r\n$10\r\nunanswered\r\n$6\r\nqueued\r\n" {
		t.Errorf("the queue is %q", got)
	}
}
