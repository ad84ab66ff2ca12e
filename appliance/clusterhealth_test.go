package appliance

import (
	"io"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

func hasHealth(n *clusterProcess, status string) bool {
	return isAnswered(n.admin, "GET /cluster/health HTTP/1.0\r\nHost: localhost\r\n", "HTTP/1.0 "+status)
}

func TestNodeOutsideAClusterIsUnhealthy(t *testing.T) {
	testenv.LongOnly(t)
	n := launchNode(t, "a")
	testenv.Await(t, "the health check to fail", func() bool { return hasHealth(n, "503") })
	n.order(t, "init", "--one-owner")
	testenv.Await(t, "the health check to pass", func() bool { return hasHealth(n, "200") })
}

// Right after FUNCTION LOAD, two nodes lose their in-memory data while the third is paused. They serve nothing until
// the third resumes.
func TestFunctionsAndHealthWithTheLastCopy(t *testing.T) {
	testenv.LongOnly(t)
	nodes, redis := launchOneOwner(t, "quorum")
	owner := redistest.Connect(t, "tcp", redis[0])
	wantReply(t, owner, "+OK", "set", "key", "1")
	wantReply(t, owner, "lib", "function", "load", "#!lua name=lib\nredis.register_function('f', function() return 7 end)")
	nodes[2].pause(t)
	for _, n := range nodes[:2] {
		n.Process.Kill()
		n.exit(t)
	}
	for _, n := range nodes[:2] {
		launchProgram(t, exec.Command(n.Path, n.Args[1:]...))
	}
	testenv.Await(t, "a refusal", func() bool { return isAnswered(redis[0], "get key", "-CLUSTERDOWN") })
	for _, n := range nodes[:2] {
		if !hasHealth(n, "503") {
			t.Error("a node that serves no keys reports itself healthy")
		}
	}
	nodes[2].Process.Signal(syscall.SIGCONT)
	for i, n := range nodes {
		testenv.Await(t, "the health check to pass", func() bool { return hasHealth(n, "200") })
		testenv.Await(t, "the function", func() bool { return isAnswered(redis[i], "fcall f 0", ":7") })
	}
}

// FUNCTION LOAD waits for a paused replica until the replica is declared dead. The requests that the client sent before
// it disconnected are still executed.
func TestFunctionLoadOutlastsAReplica(t *testing.T) {
	testenv.LongOnly(t)
	nodes, redis := launchOneOwner(t, "quorum")
	nodes[2].pause(t)
	var clients []io.Reader
	for i, name := range []string{"a", "b"} {
		c := sendRequests(t, redis[i], strings.ReplaceAll(`function load "#!lua name=N\nredis.register_function('N', function() return 7 end)"`+"\r\nfcall N 0", "N", name))
		c.CloseWrite()
		clients = append(clients, c)
	}
	for _, c := range clients {
		if replies, err := io.ReadAll(c); !strings.HasPrefix(string(replies), "$1\r\n") || !strings.HasSuffix(string(replies), ":7\r\n") {
			t.Errorf("got %q, %v", replies, err)
		}
	}
}

// If a joining node and the owner have libraries that define the same function, the node adopts the owner's library.
func TestOwnersFunctionWinsAConflict(t *testing.T) {
	testenv.LongOnly(t)
	var nodes []*clusterProcess
	var redis []string
	for i, host := range []string{"a", "b"} {
		redis = append(redis, ports.Address(t))
		nodes = append(nodes, launchNode(t, host, "--redis-listen", redis[i]))
		wantReply(t, redistest.Connect(t, "tcp", redis[i]), host, "function", "load",
			"#!lua name="+host+"\nredis.register_function('f', function() return {ok='"+host+"'} end)")
	}
	nodes[0].order(t, "init", "--one-owner")
	nodes[1].order(t, "join", nodes[0].nodes, nodes[0].order(t, "token"))
	untilWhole(t, nodes[0], 2)
	wantReply(t, redistest.Connect(t, "tcp", redis[0]), "other", "function", "load", "#!lua name=other\nredis.register_function('g', function() end)")
	nodes[0].order(t, "drain", "--wait")
	testenv.Await(t, "the function on the next owner", func() bool { return isAnswered(redis[1], "fcall f 0", "+a") })
}

// A node that is not in a cluster yet refuses a write that needs two copies, because joining would discard the write.
func TestNodeOutsideAClusterLacksCopies(t *testing.T) {
	redis := ports.Address(t)
	startMember(t, "a", "cluster.level", "quorum", "cluster.min_copies", "2", "redis.listen", redis)
	wantReply(t, redistest.Connect(t, "tcp", redis), "-NOREPLICAS", "set", "key", "1")
}

// A node with a Sentinel port refuses writes until it is in a cluster. It may be an owner that has lost its disk, and
// the other nodes keep sending Sentinel clients to it until the failover.
func TestNodeWithSentinelPortAwaitsItsCluster(t *testing.T) {
	redis := ports.Address(t)
	n := launchNode(t, "a", "--redis-listen", redis, "--set", "cluster.sentinel_listen=127.0.0.1:0")
	c := redistest.Connect(t, "tcp", redis)
	wantReply(t, c, "-NOREPLICAS", "set", "key", "1")
	_, page := runProgram(t, exec.Command(program(t, "panda"), "status", n.admin))
	for _, text := range []string{page, n.order(t, "status")} {
		if !strings.Contains(text, "refuses writes until it is in a cluster") || strings.Contains(text, "too few replicas") {
			t.Errorf("the status does not give the reason:\n%s", text)
		}
	}
	n.order(t, "init", "--one-owner")
	wantReply(t, c, "+OK", "set", "key", "1")
}

// The node with the last copy refuses an upgrade. Without a log, the new process would not count as a copy, and its
// keys would be overwritten by the empty owner.
func TestUpgradeOfTheLastCopyIsRefused(t *testing.T) {
	testenv.LongOnly(t)
	needUpgrades(t)
	nodes, redis := launchOneOwner(t, "quorum")
	wantReply(t, redistest.Connect(t, "tcp", redis[0]), "+OK", "set", "key", "1")
	for _, n := range nodes[:2] {
		n.pause(t)
	}
	for _, n := range nodes[:2] {
		n.Process.Kill()
		n.exit(t)
	}
	if code, printed := askUpgrade(t, "--pid", strconv.Itoa(nodes[2].Process.Pid)); code == 0 || !strings.Contains(printed, "last copy") {
		t.Fatalf("exit code %d: %s", code, printed)
	}
	for _, n := range nodes[:2] {
		launchProgram(t, exec.Command(n.Path, n.Args[1:]...))
	}
	testenv.Await(t, "the key", func() bool { return isAnswered(redis[0], "exists key", ":1") })
	upgradeTo(t, nodes[2].Process.Pid)
	testenv.Await(t, "the key after the upgrade", func() bool { return isAnswered(redis[2], "exists key", ":1") })
}
