package appliance

import (
	"net"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

// The tests in this file cover features of a single Redis server that would reach the wrong keys in a cluster.

func TestClusterNodeFollowsNoMaster(t *testing.T) {
	master := startSettings(t, redisSettings(t, "")...)
	host, port, _ := net.SplitHostPort(redisAddr(master).String())
	n, log := startLogged(t, "replicaof "+host+" "+port, memberSettings(t, "host")...)
	m, c := redisClient(t, master), redisClient(t, n)
	isLinked := func() bool { return strings.Contains(string(c.Call("info", "replication")), "master_link_status:up") }
	testenv.Await(t, "the link", isLinked)
	if err := n.member.Init(1); err != nil {
		t.Fatal(err)
	}
	m.Call("mset", "a", "1", "b", "2")
	testenv.Await(t, "the follower to give up", func() bool { return log.has("not allowed in a cluster") && !isLinked() })
	wantReply(t, c, "+OK", "replicaof", "no", "one")
	wantReply(t, c, "not allowed", "replicaof", host, port)
}

func TestClusterNodeIgnoresAConfiguredMaster(t *testing.T) {
	host, port, _ := net.SplitHostPort(ports.Address(t))
	n, log := startLogged(t, "replicaof "+host+" "+port, memberSettings(t, "host")...)
	if err := n.member.Init(1); err != nil {
		t.Fatal(err)
	}
	testenv.Await(t, "the refusal", func() bool { return log.has("remove replicaof from its redis.conf") })
}

func TestDatabaseSelectedBeforeTheClusterIsRefused(t *testing.T) {
	n := startMember(t, "host", redisSettings(t, "")...)
	c := redisClient(t, n)
	c.Call("set", "k", "of database 0")
	c.Call("select", "1")
	if err := n.member.Init(1); err != nil {
		t.Fatal(err)
	}
	untilAgreed(t, []*Node{n})
	for _, request := range [][]string{{"flushdb"}, {"get", "k"}, {"set", "k", "v"}, {"eval", "return 1", "1", "k"}} {
		wantReply(t, c, "only database 0", request...)
	}
	wantReply(t, c, "+OK", "select", "0")
	wantReply(t, c, "of database 0", "get", "k")
}

func TestBusyNodeRefusesRequestsForOtherNodes(t *testing.T) {
	var nodes []*Node
	for _, host := range []string{"host0", "host1"} {
		nodes = append(nodes, startMember(t, host, redisSettings(t, "busy-reply-threshold 1", "loops", "1")...))
	}
	if err := nodes[0].member.Init(2); err != nil {
		t.Fatal(err)
	}
	joinTo(t, nodes[1], nodes[0])
	untilAgreed(t, nodes)
	c, foreign := redisClient(t, nodes[0]), keyOf(nodes[1], "k")
	exchange(t, dial(t, redisAddr(nodes[0])), "EVAL \"while true do end\" 0\r\n", "")
	testenv.Await(t, "the script", func() bool { return strings.HasPrefix(string(c.Call("ping")), "-BUSY") })
	wantReply(t, c, "BUSY", "set", foreign, "v")
	wantReply(t, c, "+OK", "script", "kill")
}

func TestRedisClusterNodeActsOnItsOwnSlots(t *testing.T) {
	nodes := startRedisPair(t, "cluster-enabled yes\nenable-debug-command yes")
	for _, n := range nodes {
		testenv.Await(t, "open slots", func() bool {
			return !strings.Contains(string(redisClient(t, n).Call("get", keyOf(n, "k"))), "TRYAGAIN")
		})
	}
	c := redisClient(t, nodes[0])
	wantReply(t, c, "mode\r\n$7\r\ncluster", "hello")
	wantReply(t, c, "redis_mode:cluster", "info")
	wantReply(t, c, "cluster_enabled:1", "eval", "return redis.call('info', 'cluster')", "0")

	wantReply(t, c, "+OK", "debug", "populate", "1000")
	wantReply(t, c, "no such key", "debug", "object", keyOf(nodes[1], "key:"))
}
