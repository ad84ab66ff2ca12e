package appliance

import (
	"bufio"
	"fmt"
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

// launchOneOwner starts three processes, of which the first owns all slots, and returns their Redis addresses.
func launchOneOwner(t *testing.T, level string, args ...string) (nodes []*clusterProcess, redis []string) {
	t.Helper()
	for _, host := range []string{"a", "b", "c"} {
		redis = append(redis, ports.Address(t))
		nodes = append(nodes, launchNode(t, host, append([]string{"--set", "cluster.level=" + level, "--redis-listen", redis[len(redis)-1]}, args...)...))
	}
	formOneOwner(t, nodes)
	return nodes, redis
}

func formOneOwner(t *testing.T, nodes []*clusterProcess) {
	t.Helper()
	nodes[0].order(t, "init", "--one-owner")
	for _, n := range nodes[1:] {
		n.order(t, "join", nodes[0].nodes, nodes[0].order(t, "token"))
	}
	testenv.Await(t, "three copies and three voters", func() bool {
		status := nodes[2].order(t, "status", "--json")
		return strings.Count(status, `"replicas": 16384`) == 3 && strings.Count(status, `"voter": true`) == 3
	})
}

// repeat calls `step` with a connection to a node until `stop` is set, and reconnects after an error.
func repeat(address string, stop *atomic.Bool, step func(call func(request string, lines int) (last string, err error)) error) {
	for retry := time.Tick(5 * time.Millisecond); !stop.Load(); <-retry {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			continue
		}
		replies := bufio.NewReader(conn)
		call := func(request string, lines int) (last string, err error) {
			conn.SetDeadline(time.Now().Add(patience))
			_, err = conn.Write([]byte(request))
			for ; lines > 0 && err == nil && last != "*-1\r\n"; lines-- {
				last, err = replies.ReadString('\n')
			}
			return strings.TrimSpace(last), err
		}
		for err == nil && !stop.Load() {
			err = step(call)
		}
		conn.Close()
	}
}

// A script's changes reach the next owner completely or not at all, even if they far exceed one frame. At level quorum,
// every acknowledged push reaches a client that pops.
func TestOneOwnerIsKilled(t *testing.T) {
	for _, level := range slices.Repeat([]string{"quorum", "one"}, 10)[:testenv.Scale(1, 20)] {
		t.Run(level, func(t *testing.T) {
			nodes, redis := launchOneOwner(t, level)
			var stop, stopPopping atomic.Bool
			var scripts, jobs, pops atomic.Int64
			var pushed, popped sync.Map
			var clients, poppers sync.WaitGroup
			defer poppers.Wait()
			defer stopPopping.Store(true)
			clients.Go(func() {
				const script = `eval "local v = redis.call('incr', 'version') .. string.rep(' ', 5000) for i = 1, 100 do redis.call('set', 'k' .. i, v) end" 0` + "\r\n"
				var broken atomic.Bool // run no script after the failover, because it would repair a partly applied one
				repeat(redis[0], &broken, func(call func(string, int) (string, error)) error {
					_, err := call(script, 1)
					broken.Store(err != nil || stop.Load())
					scripts.Add(1)
					return err
				})
			})
			for _, address := range redis {
				clients.Go(func() {
					repeat(address, &stop, func(call func(string, int) (string, error)) error {
						job := fmt.Sprint(jobs.Add(1))
						reply, err := call("lpush queue "+job+"\r\n", 1)
						if err == nil && reply[0] == ':' {
							pushed.Store(job, true)
						}
						return err
					})
				})
				poppers.Go(func() {
					repeat(address, &stopPopping, func(call func(string, int) (string, error)) error {
						job, err := call("*3\r\n$5\r\nBRPOP\r\n$5\r\nqueue\r\n$3\r\n0.1\r\n", 5)
						if err == nil {
							popped.Store(job, true)
							pops.Add(1)
						}
						return err
					})
				})
			}
			testenv.Await(t, "some work", func() bool { return scripts.Load() > 20 && pops.Load() > 50 })
			nodes[0].Process.Kill()
			nodes[0].exit(t)
			before := pops.Load()
			testenv.Await(t, "work after the failover", func() bool { return pops.Load() > before+50 })
			stop.Store(true)
			clients.Wait()

			c := redistest.Connect(t, "tcp", redis[2])
			testenv.Await(t, "an empty queue", func() bool { return string(c.Call("llen", "queue")) == ":0\r\n" })
			stopPopping.Store(true)
			poppers.Wait()
			version := string(c.Value("get", "version").Text)
			for i := range 100 {
				if got := strings.TrimSpace(string(c.Value("get", fmt.Sprint("k", i+1)).Text)); got != version {
					t.Fatalf("key %d was written by script %q, but the version is %q", i+1, got, version)
				}
			}
			pushed.Range(func(job, _ any) bool {
				if _, ok := popped.Load(job); !ok && level == "quorum" {
					t.Errorf("job %s is lost", job)
				}
				return true
			})
		})
	}
}

// isAnswered sends a request on a new connection, and reports whether the reply has the expected prefix.
func isAnswered(address, request, want string) bool {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return false
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(patience))
	conn.Write([]byte(request + "\r\n"))
	line, _ := bufio.NewReader(conn).ReadString('\n')
	return strings.HasPrefix(line, want)
}

// If a job's reply is delayed in a node that then dies, the job is put back, however long the delay was.
func TestJobsOutliveTheWorkersNode(t *testing.T) {
	testenv.Slow(t)
	nodes, redis := launchOneOwner(t, "quorum")
	owner, worker := redistest.Connect(t, "tcp", redis[0]), redistest.Connect(t, "tcp", redis[1])
	owner.Pipeline([]string{"rpush", "done", "taken"}, []string{"brpop", "done", "0"})
	worker.Send("blmpop", "0", "1", "mail", "right", "count", "2")
	testenv.Await(t, "a blocked worker", func() bool { return strings.Contains(string(owner.Call("info", "clients")), "blocked_clients:1") })
	nodes[1].pause(t)
	wantReply(t, owner, ":3", "rpush", "mail", "a", "b", "c")
	nodes[1].Process.Kill()
	testenv.Await(t, "the jobs", func() bool { return string(owner.Call("llen", "mail")) == ":3\r\n" })
	wantReply(t, owner, "a\r\n$1\r\nb\r\n$1\r\nc\r\n", "lrange", "mail", "0", "-1")
	wantReply(t, owner, ":0", "exists", "done")
}

// blockWorker returns a connection whose BRPOP waits for the list "mail".
func blockWorker(t *testing.T, owner *redistest.Client, address string) *net.TCPConn {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	conn.Write([]byte("brpop mail 0\r\n"))
	testenv.Await(t, "a blocked worker", func() bool { return strings.Contains(string(owner.Call("info", "clients")), "blocked_clients:1") })
	return conn.(*net.TCPConn)
}

// loseReply makes a worker disconnect cleanly while a paused replica holds back its reply. The worker first sends the
// request `farewell`.
func loseReply(t *testing.T, owner *redistest.Client, address string, nodes []*clusterProcess, farewell string, meanwhile ...string) {
	t.Helper()
	untilWhole(t, nodes[0], 3)
	replica := nodes[2]
	worker := blockWorker(t, owner, address)
	replica.pause(t)
	pusher := redistest.Connect(t, "tcp", address)
	pusher.Send("rpush", "mail", "job")
	testenv.Await(t, "the pop", func() bool { return strings.Contains(string(owner.Call("info", "clients")), "blocked_clients:0") })
	worker.Write([]byte(farewell))
	wantReply(t, owner, "+", meanwhile...)
	worker.Close()
	replica.Process.Signal(syscall.SIGCONT)
	wantPush(t, pusher, ":1")
}

func TestJobsOfClosedWorkersArePutBack(t *testing.T) {
	testenv.LongOnly(t) // each pause must end before the replica is declared dead
	nodes, redis := launchOneOwner(t, "quorum")
	owner := redistest.Connect(t, "tcp", redis[0])
	isBack := func() bool { return string(owner.Call("lpop", "mail")) == "$3\r\njob\r\n" }
	for _, address := range redis[:2] {
		for _, farewell := range []string{"", "ping\r\n"} {
			loseReply(t, owner, address, nodes, farewell, "ping")
			testenv.Await(t, "the job", isBack)
		}

		worker := blockWorker(t, owner, address) // this worker reads its job, and the owner closes the connection once the delivery is settled
		wantReply(t, owner, ":1", "rpush", "mail", "job")
		worker.SetDeadline(time.Now().Add(patience))
		worker.Read(make([]byte, 100))
		worker.CloseWrite()
		worker.Read(make([]byte, 100))
		wantReply(t, owner, "*-1", "brpop", "mail", "0.2")
	}

	loseReply(t, owner, redis[0], nodes, "", "config", "set", "maxmemory", "1", "maxmemory-policy", "noeviction")
	nodes[0].said(t, "popped elements cannot go back into their keys yet")
	wantReply(t, owner, "+OK", "config", "set", "maxmemory", "64mb")
	testenv.Await(t, "the job, once it fits", isBack)

	loseReply(t, owner, redis[0], nodes, "", "config", "set", "maxmemory", "1")
	untilWhole(t, nodes[0], 3)
	nodes[0].Process.Kill()
	nodes[0].exit(t)
	testenv.Await(t, "the job, on the next owner", func() bool { return isAnswered(redis[1], "llen mail", ":1") })
}

func TestWritesNeedMinCopies(t *testing.T) {
	testenv.Slow(t)
	nodes, redis := launchOneOwner(t, "quorum", "--set", "cluster.min_copies=3")
	testenv.Await(t, "a write", func() bool { return isAnswered(redis[0], "set key value", "+OK") })
	nodes[2].pause(t)
	if isAnswered(redis[0], "set late value", "+OK") {
		t.Error("a write was acknowledged with two copies")
	}
	testenv.Await(t, "a refusal", func() bool { return isAnswered(redis[1], "set late value", "-NOREPLICAS") }) // wait until the node no longer just closes the connection
	c := redistest.Connect(t, "tcp", redis[1])
	wantReply(t, c, "NOREPLICAS", "set", "key", "other")
	wantReply(t, c, "value", "get", "key")
	if !isAnswered(nodes[0].clients, "set key 0 0 1\r\nx", "SERVER_ERROR not enough replicas") {
		t.Error("a memcache write was not refused")
	}
	if !strings.Contains(nodes[0].order(t, "status"), "refuses writes") || !isAnswered(nodes[0].admin, "GET /cluster/health HTTP/1.0\r\nHost: localhost\r\n", "HTTP/1.0 503") {
		t.Error("the status or the health check does not report that writes are refused")
	}
	if !hasHealth(nodes[1], "503") {
		t.Error("a node that forwards to the owner reports itself healthy")
	}
	nodes[2].Process.Signal(syscall.SIGCONT)
	testenv.Await(t, "a write", func() bool { return isAnswered(redis[0], "set key value", "+OK") })
}

func TestOwnerWithoutMajorityIsUnhealthy(t *testing.T) {
	testenv.LongOnly(t)
	nodes, _ := launchOneOwner(t, "quorum")
	const health = "GET /cluster/health HTTP/1.0\r\nHost: localhost\r\n"
	for _, n := range nodes[1:] {
		n.pause(t)
	}
	testenv.Await(t, "the health check to fail", func() bool { return isAnswered(nodes[0].admin, health, "HTTP/1.0 503") })
	testenv.Await(t, "the reason in the status", func() bool { return strings.Contains(nodes[0].order(t, "status"), "cannot reach a majority") })
	for _, n := range nodes[1:] {
		n.Process.Signal(syscall.SIGCONT)
	}
	testenv.Await(t, "the health check to pass", func() bool { return isAnswered(nodes[0].admin, health, "HTTP/1.0 200") })
}

func TestEmptyOwnerSparesTheLastCopy(t *testing.T) {
	testenv.LongOnly(t)
	nodes, redis := launchOneOwner(t, "quorum")
	owner := redistest.Connect(t, "tcp", redis[0])
	wantReply(t, owner, "+OK", "set", "order", "1")
	nodes[2].pause(t)
	wantReply(t, owner, "+OK", "set", "late", "1")
	for _, n := range nodes[:2] {
		n.Process.Kill()
		n.exit(t)
	}
	nodes[2].Process.Signal(syscall.SIGCONT)
	for _, n := range nodes[:2] {
		launchProgram(t, exec.Command(n.Path, n.Args[1:]...))
	}
	testenv.Await(t, "a write", func() bool { return isAnswered(redis[0], "set alive 1", "+OK") })
	wantReply(t, redistest.Connect(t, "tcp", redis[0]), ":1", "exists", "order")
}

// In a cluster with several owners, a node that restarts empty must not erase the last copies. This holds at either
// level, whether the node with the older copy returns first or last.
func TestEmptyNodeSparesTheLastCopies(t *testing.T) {
	testenv.LongOnly(t)
	for i, level := range []string{"quorum", "quorum", "one", "one"} {
		nodes, resumesFirst := launchCluster(t, "--set", "cluster.level="+level), i%2 == 0
		var sets, gets, values strings.Builder
		for i := range 100 {
			fmt.Fprintf(&sets, "set key%d 0 0 1\r\nx\r\n", i)
			fmt.Fprintf(&gets, "get key%d\r\n", i)
			fmt.Fprintf(&values, "VALUE key%d 0 1\r\nx\r\nEND\r\n", i)
		}
		exchange(t, nodes[0].dial(t), sets.String(), strings.Repeat("STORED\r\n", 100))
		untilEqual(t, nodes[0])
		nodes[2].pause(t)
		testenv.Await(t, "the failover", func() bool { return nodes[0].standing(t).Nodes[2].Owned == 0 })
		nodes[1].Process.Kill()
		if nodes[1].exit(t); resumesFirst {
			nodes[2].Process.Signal(syscall.SIGCONT)
		}
		launchProgram(t, exec.Command(nodes[1].Path, nodes[1].Args[1:]...))
		testenv.Await(t, "the node with the older copy to own slots", func() bool { return nodes[0].standing(t).Nodes[2].Owned > 0 })
		nodes[2].Process.Signal(syscall.SIGCONT)
		untilWhole(t, nodes[0], 3)
		exchange(t, nodes[0].dial(t), gets.String(), values.String())
	}
}

func TestWaitAOFBesideADeadReplica(t *testing.T) {
	testenv.LongOnly(t)
	for _, signal := range []syscall.Signal{syscall.SIGKILL, syscall.SIGSTOP} {
		var nodes []*clusterProcess
		redis := ports.Address(t)
		for i, address := range []string{redis, ports.Address(t), ports.Address(t)} {
			nodes = append(nodes, launchNode(t, fmt.Sprint("host", i), "--redis-listen", address, "--data", t.TempDir()))
		}
		formOneOwner(t, nodes)
		c := redistest.Connect(t, "tcp", redis)
		c.Call("set", "k", "v")
		wantReply(t, c, "*2\r\n:1\r\n:2\r\n", "waitaof", "1", "2", "0")
		if signal == syscall.SIGSTOP {
			nodes[2].pause(t)
		} else {
			nodes[2].Process.Kill()
			nodes[2].exit(t)
		}
		for range 2 { // the dead node has confirmed the first write, but not the second
			wantReply(t, c, "*2\r\n:1\r\n:1\r\n", "waitaof", "1", "1", "2500")
			wantReply(t, c, "*2\r\n:1\r\n:1\r\n", "waitaof", "1", "2", "2500")
			c.Call("set", "k", "w")
		}
		nodes[2].Process.Kill()
	}
}
