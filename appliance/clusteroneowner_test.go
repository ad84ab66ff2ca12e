package appliance

import (
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// startOneOwner starts three nodes. The first is the owner; the callback `prepare` runs on it before it becomes the
// owner.
func startOneOwner(t *testing.T, conf string, prepare func(*redistest.Client), set ...string) (nodes []*Node) {
	t.Helper()
	for i := range 3 {
		nodes = append(nodes, startMember(t, fmt.Sprint("host", i), redisSettings(t, conf, set...)...))
	}
	prepare(redisClient(t, nodes[0]))
	if err := nodes[0].member.InitOneOwner(route.CopiesMax); err != nil {
		t.Fatal(err)
	}
	joinTo(t, nodes[1], nodes[0])
	joinTo(t, nodes[2], nodes[0])
	untilAgreed(t, nodes)
	return nodes
}

func wantPush(t *testing.T, c *redistest.Client, want string) {
	t.Helper()
	if got := string(c.Reply(patience)); !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// requireTCPInfo skips a test that needs a pop to be settled, if the kernel does not count acknowledged bytes.
func requireTCPInfo(t *testing.T, server net.Addr) {
	raw, err := dial(t, server).(*net.TCPConn).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	incomplete := false
	raw.Control(func(fd uintptr) {
		written, ok := link.BytesWritten(int(fd))
		incomplete = ok && written == 0 // the SYN counts as one byte
	})
	if incomplete {
		t.Skip("TCP_INFO is incomplete, as in QEMU's user mode")
	}
}

func TestOneOwnerIsOneServer(t *testing.T) {
	nodes := startOneOwner(t, "requirepass boss", func(c *redistest.Client) {
		c.Pipeline([]string{"auth", "boss"}, []string{"select", "5"}, []string{"set", "dropped", "1"}, []string{"flushdb"}, []string{"set", "early", "5"})
	}, "cluster.level", "quorum")
	login := func(n *Node) *redistest.Client {
		c := redisClient(t, n)
		wantReply(t, c, "NOAUTH", "get", "a")
		wantReply(t, c, "+OK", "auth", "boss")
		return c
	}
	a, b, c := login(nodes[0]), login(nodes[1]), login(nodes[2])

	wantReply(t, b, "+OK", "mset", "a", "1", "b", "2")
	c.Pipeline([]string{"watch", "a", "b"}, []string{"multi"}, []string{"rename", "a", "z"}, []string{"dbsize"})
	wantReply(t, c, "*2\r\n+OK\r\n:2\r\n", "exec")
	wantReply(t, b, ":2", "eval", "redis.call('select', 3) redis.call('mset', 'x', 1, 'y', 2) return #redis.call('keys', '*')", "0")
	wantReply(t, c, ":1", "move", "z", "4")
	wantReply(t, c, "not allowed", "swapdb", "0", "1")
	wantReply(t, c, "not allowed", "replicaof", "127.0.0.1", fmt.Sprint(redisAddr(nodes[1]).(*net.TCPAddr).Port))
	wantReply(t, c, "cluster_enabled:0", "info")
	wantReply(t, c, ":2", "wait", "2", "0")
	wantReply(t, c, ":2", "wait", "3", "300")

	t.Run("blocking pop", func(t *testing.T) {
		requireTCPInfo(t, redisAddr(nodes[1]))
		b.Send("brpop", "urgent", "mail", "0")
		testenv.Await(t, "a blocked client", func() bool { return strings.Contains(string(a.Call("info", "clients")), "blocked_clients:1") })
		wantReply(t, c, ":1", "lpush", "mail", "job")
		wantPush(t, b, "job")
	})
	wantReply(t, b, "subscribe", "subscribe", "news")
	wantReply(t, c, ":1", "publish", "news", "hello")
	wantPush(t, b, "hello")

	t.Run("pipeline that is written before it is read", func(t *testing.T) {
		conn := dial(t, redisAddr(nodes[1]))
		value := strings.Repeat("v", 60_000)
		reply := fmt.Sprintf("$%d\r\n%s\r\n", len(value), value)
		exchange(t, conn, "auth boss\r\n"+strings.Repeat("*2\r\n$4\r\necho\r\n"+reply, 600), "+OK\r\n"+strings.Repeat(reply, 600))
	})
	t.Run("health check that half-closes", func(t *testing.T) {
		conn := dial(t, redisAddr(nodes[1])).(*net.TCPConn)
		conn.SetDeadline(time.Now().Add(patience))
		io.WriteString(conn, "ping\r\n")
		conn.CloseWrite()
		if got, _ := io.ReadAll(conn); !strings.HasPrefix(string(got), "-NOAUTH") {
			t.Errorf("got %q", got)
		}
	})

	t.Run("bulk load that half-closes", func(t *testing.T) {
		conn := dial(t, redisAddr(nodes[1])).(*net.TCPConn)
		conn.SetDeadline(time.Now().Add(patience))
		io.WriteString(conn, "auth boss\r\nselect 9\r\n"+strings.Repeat("set row value\r\n", 5000)+"brpop none 0\r\n")
		conn.CloseWrite()
		if got, _ := io.ReadAll(conn); string(got) != strings.Repeat("+OK\r\n", 5002) {
			t.Errorf("got %d bytes", len(got))
		}
		testenv.Await(t, "no blocked client", func() bool { return strings.Contains(string(a.Call("info", "clients")), "blocked_clients:0") })
	})

	wantReply(t, c, "+OK", "acl", "setuser", "app", "on", ">pw", "~app:*", "+get")
	wantReply(t, c, "l", "function", "load", "#!lua name=l\nredis.register_function('f', function() return 7 end)")
	c.Pipeline([]string{"select", "3"}, []string{"flushdb"}, []string{"set", "late", "3"})
	wantReply(t, c, ":0", "del", "b") // database 0 keeps its key of that name, also on the replicas
	wantReply(t, c, "+OK", "config", "set", "requirepass", "chief")
	for _, n := range nodes[1:] {
		testenv.Await(t, "the function and the password", func() bool {
			return len(n.redis.server.LibraryVersions()) == 1 && n.redis.server.Passwords()("default", "chief")
		})
	}

	end(t, nodes[0])
	for _, n := range nodes[1:] {
		c := redisClient(t, n)
		wantReply(t, c, "+OK", "auth", "app", "pw")
		wantReply(t, c, "NOPERM", "get", "b")
		wantReply(t, c, "+OK", "auth", "default", "chief")
		wantReply(t, c, ":7", "fcall", "f", "0")
		for db, want := range map[string]string{"0": "b", "3": "late", "4": "z", "5": "early"} {
			c.Call("select", db)
			wantReply(t, c, fmt.Sprintf("*1\r\n$%d\r\n%s\r\n", len(want), want), "keys", "*")
		}
	}
	c = redisClient(t, nodes[1])
	c.Call("auth", "chief")
	wantReply(t, c, "+OK", "config", "set", "requirepass", "boss") // the value from the new owner's config file
	wantReply(t, c, "WRONGPASS", "auth", "chief")
	wantReply(t, c, "+OK", "auth", "boss")
}

func TestRedisToolsInCluster(t *testing.T) {
	testenv.Slow(t)
	t.Run("plain clients", func(t *testing.T) {
		nodes := startRedisPair(t, "")
		a, b := redisClient(t, nodes[0]), redisClient(t, nodes[1])
		for _, n := range nodes {
			redisClient(t, n).Call("subscribe", "both")
			wantReply(t, a, "+OK", "set", keyOf(n, "k"), "v")
			wantReply(t, a, ":1", "wait", "1", "0")
		}
		wantReply(t, a, "*4\r\n$4\r\nboth\r\n:2\r\n$4\r\nnone\r\n:0\r\n", "pubsub", "numsub", "both", "none")
		wantReply(t, a, "*1\r\n$4\r\nboth\r\n", "pubsub", "channels")

		wantReply(t, a, "+OK", "acl", "setuser", "app", "on", ">pw", "+@all", "(~x:* +get)")
		wantReply(t, b, string(a.Call("acl", "list")), "acl", "list")
		late := startMember(t, "host2", redisSettings(t, "")...)
		joinTo(t, late, nodes[0])
		testenv.Await(t, "the user on a new node", func() bool { return string(redisClient(t, late).Call("auth", "app", "pw")) == "+OK\r\n" })
		wantReply(t, b, ":1", "acl", "deluser", "app")
		wantReply(t, a, "WRONGPASS", "auth", "app", "pw")
	})

	t.Run("clients of Redis Cluster", func(t *testing.T) {
		nodes := startRedisPair(t, "cluster-enabled yes")
		var clients []*redistest.Client
		for _, n := range nodes {
			c := redisClient(t, n)
			clients = append(clients, c)
			testenv.Await(t, "an open slot", func() bool { return string(c.Call("set", keyOf(n, "k"), "v")) == "+OK\r\n" })
			wantReply(t, c, ":1", "wait", "1", "0")
		}
		for i, c := range clients {
			key := keyOf(nodes[i], "k")
			only, slot := fmt.Sprintf("*1\r\n$%d\r\n%s\r\n", len(key), key), fmt.Sprint(route.Slot([]byte(key)))
			wantReply(t, c, only, "keys", "*")
			wantReply(t, c, only, "scan", "0", "count", "1000000")
			wantReply(t, c, key, "randomkey")
			wantReply(t, c, ":1", "dbsize")
			wantReply(t, c, ":1", "cluster", "countkeysinslot", slot)
			wantReply(t, clients[1-i], ":0", "cluster", "countkeysinslot", slot)
			wantReply(t, c, only, "cluster", "getkeysinslot", slot, "10")
			wantReply(t, c, "Invalid slot", "cluster", "countkeysinslot", "16384")
		}
		var ports []string
		for _, shard := range clients[0].Value("cluster", "shards").Values {
			ports = append(ports, "127.0.0.1:"+string(shard.Values[3].Values[0].Values[3].Text))
		}
		if want := []string{redisAddr(nodes[0]).String(), redisAddr(nodes[1]).String()}; !slices.Equal(ports, want) {
			t.Errorf("CLUSTER SHARDS has %v, want %v", ports, want)
		}
	})
}

func TestWaitAOFCountsTheClustersLogs(t *testing.T) {
	testenv.LongOnly(t) // its nodes take long to stop
	var nodes []*Node
	for i, set := range [][]string{{"persist.mode", "log", "persist.folder", t.TempDir()}, {"persist.mode", "log", "persist.folder", t.TempDir()}, nil} {
		nodes = append(nodes, startMember(t, fmt.Sprint("host", i), redisSettings(t, "", set...)...))
	}
	if err := nodes[0].member.InitOneOwner(route.CopiesMax); err != nil {
		t.Fatal(err)
	}
	joinTo(t, nodes[1], nodes[0])
	joinTo(t, nodes[2], nodes[0])
	untilAgreed(t, nodes)
	c := redisClient(t, nodes[2])
	c.Call("set", "k", "v")
	wantReply(t, c, "*2\r\n:1\r\n:1\r\n", "waitaof", "1", "1", "0")
	if got := string(c.Call("waitaof", "0", "2", "200")); strings.HasSuffix(got, ":2\r\n") {
		t.Error("a replica without a log is counted")
	}
}
