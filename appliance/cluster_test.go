package appliance

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
	"weak"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/netio"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// startSettings starts a small node with additional settings, given as alternating names and values.
func startSettings(t *testing.T, set ...string) *Node {
	t.Helper()
	return startPrepared(t, func(*Node) {}, set...)
}

// startPrepared is like startSettings, but calls `prepare` before the loops start.
func startPrepared(t *testing.T, prepare func(*Node), set ...string) *Node {
	t.Helper()
	set = append([]string{
		"loops", "2", "admin.address", "", "redis.listen", "[]", "memcache.listen", "127.0.0.1", "memcache.port", "-1", "memcache.cas", "false",
	}, set...)
	n, err := New(t.Context(), serveConfig(t, set...), slog.New(slog.DiscardHandler), nil)
	if err != nil {
		t.Fatal(err)
	}
	prepare(n)
	if err := n.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { end(t, n) })
	return n
}

// The map `ended` holds the nodes that a test has already stopped. Its keys are weak pointers, because in race builds
// each node's keyspace is on the Go heap, and all stopped nodes together would take many gigabytes.
var ended sync.Map

// end stops a node, unless it has already been stopped.
func end(t *testing.T, n *Node) {
	t.Helper()
	if _, before := ended.LoadOrStore(weak.Make(n), true); !before {
		stop(t, n)
	}
}

// startMember starts a node that may join a cluster.
func startMember(t *testing.T, host string, set ...string) *Node {
	t.Helper()
	return startSettings(t, memberSettings(t, host, set...)...)
}

func memberSettings(t *testing.T, host string, set ...string) []string {
	return append([]string{"cluster.listen", ports.Address(t), "cluster.dir", t.TempDir(), "cluster.host", host}, set...)
}

// startMemberWithTasks is like startMember. It also returns a function that runs a task on loop 0, which alone may use
// the store's first handle.
func startMemberWithTasks(t *testing.T, host string, set ...string) (n *Node, onLoop func(task func())) {
	t.Helper()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Close(); w.Close() })
	tasks, done := make(chan func(), 1), make(chan struct{})
	run := func() {
		r.Read(make([]byte, 1))
		(<-tasks)()
		done <- struct{}{}
	}
	n = startPrepared(t, func(n *Node) {
		if err := n.net.Watch(0, netio.Watched{FD: int(r.Fd()), Ready: run}); err != nil {
			t.Fatal(err)
		}
	}, memberSettings(t, host, set...)...)
	return n, func(task func()) {
		tasks <- task
		w.Write([]byte{0})
		select {
		case <-done:
		case <-time.After(time.Minute):
			t.Fatal("the loop has not run the task")
		}
	}
}

// startCluster starts a cluster of n nodes.
func startCluster(t *testing.T, n int, set ...string) (nodes []*Node) {
	t.Helper()
	return startCopies(t, n, 2, set...)
}

// startCopies is like startCluster, with the given number of copies of each key.
func startCopies(t *testing.T, n, copies int, set ...string) (nodes []*Node) {
	t.Helper()
	for i := range n {
		nodes = append(nodes, startMember(t, fmt.Sprint("host", i), set...))
	}
	if err := nodes[0].member.Init(copies); err != nil {
		t.Fatal(err)
	}
	for _, node := range nodes[1:] {
		joinTo(t, node, nodes[0])
	}
	untilAgreed(t, nodes)
	return nodes
}

func joinTo(t *testing.T, n, to *Node) {
	t.Helper()
	token, err := to.member.Token(t.Context())
	if err == nil {
		err = n.member.Join(t.Context(), to.config.Cluster.Listen, token)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// untilAgreed waits until all nodes have the same epoch and list each other as members.
func untilAgreed(t *testing.T, nodes []*Node) {
	t.Helper()
	defer func() {
		if t.Failed() {
			for _, n := range nodes {
				t.Logf("%+v", n.member.Status())
			}
		}
	}()
	testenv.Await(t, "all nodes to reach the same epoch", func() bool {
		for _, n := range nodes {
			s := n.member.State()
			if s.Epoch != nodes[0].member.State().Epoch || len(n.member.Living()) != len(nodes) || len(s.Members) != len(nodes) || n.store.HasOldPeers() {
				return false
			}
			for slot := range uint16(route.Slots) {
				if !slices.Equal(s.Table.Replicas(slot), s.Target.Replicas(slot)) {
					return false // something is being copied
				}
				if owner := s.Table.Owner(slot); n.member.Router.Load().Owner(slot) != owner || owner == n.member.Self() && !n.replica.Ready(slot) {
					return false // the node does not serve the slot yet
				}
			}
		}
		return true
	})
}

func TestClusterHasOneKeyspace(t *testing.T) {
	nodes := startCluster(t, 3)
	first, last := dial(t, nodes[0].Addrs()[0]), dial(t, nodes[2].Addrs()[0])
	for i := range 50 {
		exchange(t, first, fmt.Sprintf("set key%d 7 0 5\r\nhello\r\n", i), "STORED\r\n")
		exchange(t, last, fmt.Sprintf("get key%d\r\n", i), fmt.Sprintf("VALUE key%d 7 5\r\nhello\r\nEND\r\n", i))
	}
	testenv.Await(t, "two copies of each key", func() bool {
		items := int64(0)
		for _, n := range nodes {
			items += int64(n.store.Stats().Items)
		}
		return items == 2*50
	})
	for i, n := range nodes {
		if items := n.store.Stats().Items; items < 20 || items > 46 {
			t.Errorf("node %d has %d of 50 items, each of which has two copies", i, items)
		}
	}
	large := strings.Repeat("large value ", 80_000)
	exchange(t, first, fmt.Sprintf("set large 0 0 %d\r\n%s\r\nget key1 large key2\r\n", len(large), large),
		fmt.Sprintf("STORED\r\nVALUE key1 7 5\r\nhello\r\nVALUE large 0 %d\r\n%s\r\nVALUE key2 7 5\r\nhello\r\nEND\r\n", len(large), large))
	exchange(t, last, "flush_all\r\n", "OK\r\n")
	exchange(t, first, "get key1 key2 key3 large\r\n", "END\r\n")
}

// TestClusterRepliesLikeOneNode checks that a cluster gives the same replies as a single node. One node has a log and
// one has flash, because such nodes execute their own part of a multi-node request differently.
func TestClusterRepliesLikeOneNode(t *testing.T) {
	nodes := []*Node{
		startMember(t, "host0"),
		startMember(t, "host1", "persist.mode", "log", "persist.folder", t.TempDir()),
		startMember(t, "host2", "flash.files", filepath.Join(t.TempDir(), "flash")+":64MB"),
	}
	if err := nodes[0].member.Init(2); err != nil {
		t.Fatal(err)
	}
	joinTo(t, nodes[1], nodes[0])
	joinTo(t, nodes[2], nodes[0])
	untilAgreed(t, nodes)
	alone, seed := startSettings(t), testenv.Seed(t)
	for name, generate := range map[string]func(*rand.Rand) []byte{"text": textRequest, "binary": binaryRequest} {
		rng := rand.New(rand.NewPCG(seed, uint64(len(name))))
		for round := range testenv.Scale(40, 600) {
			var script []byte
			for range 1 + rng.IntN(60) {
				script = append(script, generate(rng)...)
			}
			got := converse(t, nodes[round%3].Addrs()[0], script, rng)
			want := converse(t, alone.Addrs()[0], script, rng)
			if !bytes.Equal(got, want) {
				t.Fatalf("%s, round %d: %q\ngot  %q\nwant %q", name, round, script, got, want)
			}
		}
	}
}

// converse sends a script in pieces, and returns everything that it receives until the connection closes.
func converse(t *testing.T, a net.Addr, script []byte, rng *rand.Rand) []byte {
	t.Helper()
	c := dial(t, a)
	defer c.Close()
	go func() {
		for len(script) > 0 {
			n := min(len(script), 1+rng.IntN(3000))
			c.Write(script[:n])
			script = script[n:]
		}
		c.(*net.TCPConn).CloseWrite()
	}()
	got, err := io.ReadAll(c)
	if err != nil {
		t.Fatalf("after %q: %v", got, err)
	}
	return got
}

// someKey prefers a few keys, so that neighboring requests often depend on each other.
func someKey(rng *rand.Rand) string { return fmt.Sprintf("key%d", rng.IntN(1+rng.IntN(30))) }

func textRequest(rng *rand.Rand) []byte {
	key, value := someKey(rng), strings.Repeat("v", rng.IntN(20)*rng.IntN(20)*rng.IntN(40))
	if rng.IntN(2) == 0 {
		value = fmt.Sprint(rng.IntN(1000))
	}
	noreply := []string{"", "", " noreply"}[rng.IntN(3)]
	keys := key
	for range rng.IntN(12) {
		keys += " " + someKey(rng)
	}
	switch rng.IntN(20) {
	case 0, 1, 2, 3:
		return fmt.Appendf(nil, "get %s\r\n", keys)
	case 4, 5:
		verb := []string{"set", "add", "replace", "append", "prepend"}[rng.IntN(5)]
		return fmt.Appendf(nil, "%s %s %d 0 %d%s\r\n%s\r\n", verb, key, rng.IntN(9), len(value), noreply, value)
	case 6, 7:
		return fmt.Appendf(nil, "set %s 1 0 %d%s\r\n%s\r\n", key, len(value), noreply, value)
	case 8:
		return fmt.Appendf(nil, "delete %s%s\r\n", key, noreply)
	case 9:
		return fmt.Appendf(nil, "%s %s %d%s\r\n", []string{"incr", "decr"}[rng.IntN(2)], key, rng.IntN(50), noreply)
	case 10:
		return fmt.Appendf(nil, "gat 1000 %s\r\ntouch %s 500%s\r\n", keys, key, noreply)
	case 11:
		return fmt.Appendf(nil, "mg %s v f k q\r\nmg %s s v O12\r\nmn\r\n", key, someKey(rng))
	case 12:
		return fmt.Appendf(nil, "ms %s %d F3 T0\r\n%s\r\nma %s N0 J5 v\r\nmd %s q\r\n", key, len(value), value, someKey(rng), someKey(rng))
	case 13:
		return fmt.Appendf(nil, "ms a2V5MQ== 2 b\r\nhi\r\nmg a2V5MQ== b k v\r\nget key1\r\n")
	case 14:
		return fmt.Appendf(nil, "set %s 0 0 3\r\ntoo long\r\n", key)
	case 15:
		return []byte([]string{
			"bogus\r\n", "get\r\n", "set k\r\n", "\r\n", "set key1 a b 2\r\nab\r\n", "incr key1 x\r\n", "delete\r\n", "set key1 0 0 -1\r\n",
			"get " + strings.Repeat("k", 251) + " key1\r\n", "mg\r\n", "mg key1 v v\r\n", "touch key1\r\n", "gat 1\r\n", "version\r\n", "verbosity 1\r\n",
		}[rng.IntN(15)])
	case 16:
		return fmt.Appendf(nil, "set %s 0 0 1100000%s\r\n%s\r\n", key, noreply, strings.Repeat("x", 1100000))
	case 17:
		return fmt.Appendf(nil, "gat -1 %s\r\n", keys)
	case 18:
		return fmt.Appendf(nil, "flush_all%s\r\nset %s 0 0 1\r\n1\r\n", noreply, key)
	default:
		return fmt.Appendf(nil, "set %s 0 0 200000\r\n%s\r\nget %s\r\n", key, strings.Repeat("y", 200000), keys)
	}
}

func binaryRequest(rng *rand.Rand) []byte {
	key, value := someKey(rng), fmt.Sprint(rng.IntN(1000))
	packet := func(opcode byte, extras []byte, key, value string) []byte {
		b := []byte{0x80, opcode, 0, byte(len(key)), byte(len(extras)), 0, 0, 0}
		b = binary.BigEndian.AppendUint32(b, uint32(len(extras)+len(key)+len(value)))
		b = binary.BigEndian.AppendUint32(b, rng.Uint32())
		b = append(binary.BigEndian.AppendUint64(b, 0), extras...)
		return append(append(b, key...), value...)
	}
	switch rng.IntN(9) {
	case 0, 1:
		return packet([]byte{0x00, 0x09, 0x0c, 0x0d}[rng.IntN(4)], nil, key, "")
	case 2, 3:
		return packet([]byte{0x01, 0x02, 0x03, 0x11}[rng.IntN(4)], make([]byte, 8), key, strings.Repeat(value, rng.IntN(100)))
	case 4:
		return packet([]byte{0x04, 0x14}[rng.IntN(2)], nil, key, "")
	case 5:
		return packet([]byte{0x05, 0x06, 0x15}[rng.IntN(3)], append(make([]byte, 7), append([]byte{5}, make([]byte, 12)...)...), key, "")
	case 6:
		return packet([]byte{0x0e, 0x0f, 0x19}[rng.IntN(3)], nil, key, value)
	case 7:
		return packet([]byte{0x1c, 0x1d, 0x1e}[rng.IntN(3)], []byte{0, 0, 1, 0}, key, "")
	default:
		return packet([]byte{0x0a, 0x0b, 0x55}[rng.IntN(3)], nil, "", "")
	}
}

// TestAwayNode checks requests for a key whose owner is unreachable.
func TestAwayNode(t *testing.T) {
	testenv.Slow(t)
	nodes := startCopies(t, 2, 1)
	end(t, nodes[1])
	c := dial(t, nodes[0].Addrs()[0])
	var script strings.Builder
	for i := range 40 {
		fmt.Fprintf(&script, "set key%d 0 0 1\r\nx\r\n", i)
	}
	io.WriteString(c, script.String()+"quit\r\n")
	got, _ := io.ReadAll(c)
	counts := map[string]int{}
	for line := range strings.Lines(string(got)) {
		counts[line]++
	}
	stored, away := counts["STORED\r\n"], counts["SERVER_ERROR the node that has this key cannot be reached\r\n"]
	if stored+away != 40 || stored < 5 || away < 5 {
		t.Errorf("the answers are %v", counts)
	}
}

// TestClusterGrowsAndShrinks adds and removes nodes, with TLS between them and across a restart.
func TestClusterGrowsAndShrinks(t *testing.T) {
	nodes := startCluster(t, 3, "cluster.tls", "on")
	if s := nodes[0].member.Status(); !s.TLS || len(s.Nodes) != 3 || s.Self != 1 {
		t.Errorf("%+v", s)
	}
	testenv.Await(t, "three voters", func() bool { return len(nodes[2].member.State().Voters) == 3 })
	exchange(t, dial(t, nodes[0].Addrs()[0]), "set a 0 0 1\r\nx\r\nset b 0 0 1\r\ny\r\nset c 0 0 1\r\nz\r\n", "STORED\r\nSTORED\r\nSTORED\r\n")
	exchange(t, dial(t, nodes[1].Addrs()[0]), "get a b c\r\n", "VALUE a 0 1\r\nx\r\nVALUE b 0 1\r\ny\r\nVALUE c 0 1\r\nz\r\nEND\r\n")

	stranger := startMember(t, "host9", "cluster.tls", "on")
	if err := stranger.member.Join(t.Context(), nodes[0].config.Cluster.Listen, strings.Repeat("A", 43)); err == nil {
		t.Error("a node joined with an invalid token")
	}
	token, err := nodes[1].member.Token(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	plain := startMember(t, "host8")
	if err := plain.member.Join(t.Context(), nodes[0].config.Cluster.Listen, token); err == nil {
		t.Error("a node without TLS joined")
	}
	if err := stranger.member.Join(t.Context(), nodes[1].config.Cluster.Listen, token); err != nil {
		t.Fatal(err)
	}
	if err := plain.member.Join(t.Context(), nodes[0].config.Cluster.Listen, token); err == nil {
		t.Error("a token was accepted twice")
	}
	untilAgreed(t, append(nodes, stranger))

	if err := nodes[0].member.Leave(t.Context(), stranger.member.Self()); err != nil {
		t.Fatal(err)
	}
	testenv.Await(t, "the node to be the only member", func() bool { return stranger.member.Self() == 0 })
	exchange(t, dial(t, stranger.Addrs()[0]), "get a\r\nset a 0 0 1\r\n1\r\n", "END\r\nSERVER_ERROR")
	untilAgreed(t, nodes)
	if err := nodes[0].member.RotateKeys(t.Context()); err != nil {
		t.Fatal(err)
	}

	get, want := setKeys(t, nodes[0])
	before := nodes[1].member.State().Member(3).Generation
	end(t, nodes[2])
	again, err := New(t.Context(), nodes[2].config, slog.New(slog.DiscardHandler), nil)
	if err == nil {
		err = again.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer stop(t, again)
	rest := []*Node{nodes[0], nodes[1], again}
	testenv.Await(t, "the other nodes to see the new process", func() bool {
		return !slices.ContainsFunc(rest, func(n *Node) bool {
			m := n.member.State().Member(3)
			return m == nil || m.Down || m.Generation == before
		})
	})
	end(t, nodes[1])
	exchange(t, dial(t, nodes[0].Addrs()[0]), get, want)
	if again.member.Self() != 3 {
		t.Errorf("after a restart the node's number is %d", again.member.Self())
	}
}

// setKeys stores some items through a node. It returns a request for all of them, and the expected reply.
func setKeys(t *testing.T, n *Node) (get, want string) {
	t.Helper()
	const keys = 500
	var set, gets, wants strings.Builder
	for i := range keys {
		fmt.Fprintf(&set, "set key%d 0 0 4\r\n%04d\r\n", i, i)
		fmt.Fprintf(&gets, "get key%d\r\n", i)
		fmt.Fprintf(&wants, "VALUE key%d 0 4\r\n%04d\r\nEND\r\n", i, i)
	}
	exchange(t, dial(t, n.Addrs()[0]), set.String(), strings.Repeat("STORED\r\n", keys))
	return gets.String(), wants.String()
}

// TestRollingRestartLosesNothing stops and starts the nodes cleanly, one at a time, while a client changes keys.
func TestRollingRestartLosesNothing(t *testing.T) {
	testenv.LongOnly(t)
	nodes := startCluster(t, 3)
	get, want := setKeys(t, nodes[0])
	all := func(nodes []*Node, after string) {
		t.Helper()
		untilAgreed(t, nodes)
		for _, n := range nodes {
			exchange(t, dial(t, n.Addrs()[0]), get, want)
		}
		t.Log("all keys are present after " + after)
	}
	all(nodes, "the start")
	w := startWriters(t, nodes[2].Addrs()[0].String())
	for round := range 2 {
		fresh := startMember(t, fmt.Sprint("fresh", round))
		joinTo(t, fresh, nodes[1])
		nodes = append(nodes, fresh)
		all(nodes, "a node joined")
		if err := nodes[1].member.Leave(t.Context(), nodes[0].member.Self()); err != nil {
			t.Fatal(err)
		}
		gone := nodes[0]
		nodes = nodes[1:]
		all(nodes, "a node left")
		end(t, gone)
	}
	hasty := nodes[1]
	if err := hasty.member.Leave(t.Context(), hasty.member.Self()); err != nil {
		t.Fatal(err)
	}
	end(t, hasty) // while the node is handing over its slots
	nodes = []*Node{nodes[0], nodes[2]}
	all(nodes, "a node stopped before it had finished leaving")
	end(t, nodes[1])
	exchange(t, dial(t, nodes[0].Addrs()[0]), get, want)
	t.Log(w.end())
}

// TestClusterClientsMustAuthenticate checks that clients of a cluster must authenticate, and that requests pipelined
// after the login run on the key's owner.
func TestClusterClientsMustAuthenticate(t *testing.T) {
	users := filepath.Join(t.TempDir(), "users")
	if err := os.WriteFile(users, []byte("me:secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	nodes := startCluster(t, 2, "memcache.auth_file", users)
	const token = "set auth 0 0 9\r\nme secret\r\n"
	var set, get, want strings.Builder
	for i := range 20 {
		fmt.Fprintf(&set, "set key%d 0 0 1\r\nx\r\n", i)
		fmt.Fprintf(&get, "get key%d\r\n", i)
		fmt.Fprintf(&want, "VALUE key%d 0 1\r\nx\r\nEND\r\n", i)
	}
	exchange(t, dial(t, nodes[0].Addrs()[0]), token+set.String(), "STORED\r\n"+strings.Repeat("STORED\r\n", 20))
	exchange(t, dial(t, nodes[1].Addrs()[0]), token+get.String(), "STORED\r\n"+want.String())
	exchange(t, dial(t, nodes[1].Addrs()[0]), "get key1\r\n", "CLIENT_ERROR unauthenticated\r\n")
}

// redisCluster holds the settings that make the nodes appear to Redis clients as a Redis Cluster.
func redisCluster(t *testing.T) []string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "redis.conf")
	if err := os.WriteFile(name, []byte("cluster-enabled yes\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return []string{"redis.listen", ports.Address(t), "redis.config", name}
}

// TestRedisClientsAreRedirected checks that clients get Redis Cluster's redirections no matter how a request is split, and
// that MULTI fails as in Redis Cluster.
func TestRedisClientsAreRedirected(t *testing.T) {
	var nodes []*Node
	for i := range 2 {
		nodes = append(nodes, startMember(t, fmt.Sprint("host", i), redisCluster(t)...))
	}
	if err := nodes[0].member.Init(1); err != nil {
		t.Fatal(err)
	}
	joinTo(t, nodes[1], nodes[0])
	untilAgreed(t, nodes)
	var clients []net.Conn
	for _, n := range nodes {
		clients = append(clients, dial(t, n.addrs[len(n.addrs)-1]))
	}
	value := strings.Repeat("v", 100_000)
	for i := range 20 {
		key := fmt.Sprint("key", i)
		slot := route.Slot([]byte(key))
		owner := int(nodes[0].member.Router.Load().Owner(slot)) - 1
		other := 1 - owner
		moved := fmt.Sprintf("-MOVED %d %s\r\n", slot, nodes[owner].redis.address())
		set := fmt.Sprintf("*3\r\n$3\r\nSET\r\n$%d\r\n%s\r\n$%d\r\n%s\r\n", len(key), key, len(value), value)
		exchange(t, clients[other], set+"PING\r\n", moved+"+PONG\r\n")
		exchange(t, clients[owner], set+"STRLEN "+key+"\r\n", "+OK\r\n:100000\r\n")
		exchange(t, clients[other], "MULTI\r\nGET "+key+"\r\nEXEC\r\nEXISTS "+key+"\r\n",
			"+OK\r\n"+moved+"-EXECABORT Transaction discarded because of previous errors.\r\n"+moved)
	}
	exchange(t, clients[0], "MGET key1 key2\r\nSELECT 1\r\nCLUSTER KEYSLOT foo\r\n",
		"-CROSSSLOT Keys in request don't hash to the same slot\r\n-ERR SELECT is not allowed in cluster mode\r\n:12182\r\n")
	exchange(t, clients[1], "SUBSCRIBE news\r\n", "*3\r\n$9\r\nsubscribe\r\n$4\r\nnews\r\n:1\r\n")
	exchange(t, clients[0], "PUBLISH news x\r\nPING\r\n", ":1\r\n+PONG\r\n")
	exchange(t, clients[1], "", "*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$1\r\nx\r\n")
}

// TestRedisClusterPipelineContinues checks that a pipeline is answered completely, even if the client subscribes or
// blocks.
func TestRedisClusterPipelineContinues(t *testing.T) {
	n := startMember(t, "host", "redis.listen", ports.Address(t))
	if err := n.member.Init(1); err != nil {
		t.Fatal(err)
	}
	address := n.addrs[len(n.addrs)-1]
	listens, waits := dial(t, address), dial(t, address)
	exchange(t, listens, "SUBSCRIBE a\r\nSUBSCRIBE b\r\nPING\r\n",
		"*3\r\n$9\r\nsubscribe\r\n$1\r\na\r\n:1\r\n*3\r\n$9\r\nsubscribe\r\n$1\r\nb\r\n:2\r\n*2\r\n$4\r\npong\r\n$0\r\n\r\n")
	io.WriteString(waits, "BLPOP list 0\r\nCLUSTER KEYSLOT foo\r\nPING\r\n")
	exchange(t, dial(t, address), "RPUSH list x\r\n", ":1\r\n")
	exchange(t, waits, "", "*2\r\n$4\r\nlist\r\n$1\r\nx\r\n:12182\r\n+PONG\r\n")
}

// TestRedisFlushesOneNode checks that a flush keeps the node's replicas of other nodes' keys. Otherwise a failover would
// lose those keys.
func TestRedisFlushesOneNode(t *testing.T) {
	var nodes []*Node
	for i := range 2 {
		nodes = append(nodes, startMember(t, fmt.Sprint("host", i), redisCluster(t)...))
	}
	if err := nodes[0].member.Init(2); err != nil {
		t.Fatal(err)
	}
	joinTo(t, nodes[1], nodes[0])
	untilAgreed(t, nodes)
	has := func(n *Node, i int) (there bool) {
		k := n.store.Handle(0).Key(0, fmt.Append(nil, "key", i))
		n.store.Handle(0).Look(&k, 1, func(slab.Item) { there = true })
		return there
	}
	const keys = 40
	c := dial(t, nodes[0].Addrs()[0])
	for i := range keys {
		exchange(t, c, fmt.Sprintf("set key%d 0 0 1\r\nx\r\n", i), "STORED\r\n")
	}
	for i := range keys {
		testenv.Await(t, "a copy", func() bool { return has(nodes[0], i) && has(nodes[1], i) })
	}
	exchange(t, dial(t, nodes[0].addrs[len(nodes[0].addrs)-1]), "FLUSHALL\r\n", "+OK\r\n")
	for i := range keys {
		owner := nodes[0].member.Router.Load().Owner(route.Slot(fmt.Append(nil, "key", i)))
		if got, want := has(nodes[0], i), owner == 2; got != want {
			t.Errorf("key%d of node %d exists: %v", i, owner, got)
		}
		testenv.Await(t, "the owner's reply", func() bool { return has(nodes[1], i) == (owner == 2) })
	}
}

// TestLongValueIsCopied replicates a value that is larger than the queue limit for a node.
func TestLongValueIsCopied(t *testing.T) {
	testenv.Slow(t)
	var nodes []*Node
	for i := range 2 {
		nodes = append(nodes, startMember(t, fmt.Sprint("host", i), "redis.listen", ports.Address(t), "memory.limit", "400M"))
	}
	if err := nodes[0].member.Init(2); err != nil {
		t.Fatal(err)
	}
	c := dial(t, nodes[0].addrs[len(nodes[0].addrs)-1])
	exchange(t, c, "SETRANGE long 70000000 x\r\n", ":70000001\r\n")
	joinTo(t, nodes[1], nodes[0])
	untilAgreed(t, nodes)
	h := nodes[1].store.Handle(0)
	k, there := h.Key(0, []byte("long")), false
	if h.Look(&k, 1, func(slab.Item) { there = true }); !there {
		t.Error("the other node has no copy")
	}
}

// TestRedisClientsOfAClusterNeedThePassword checks that the replies about the cluster require the password too.
func TestRedisClientsOfAClusterNeedThePassword(t *testing.T) {
	name := filepath.Join(t.TempDir(), "redis.conf")
	if err := os.WriteFile(name, []byte("requirepass secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	n := startMember(t, "host", "redis.listen", ports.Address(t), "redis.config", name)
	if err := n.member.Init(1); err != nil {
		t.Fatal(err)
	}
	const refused = "-NOAUTH Authentication required.\r\n"
	c := dial(t, n.addrs[len(n.addrs)-1])
	exchange(t, c, "CLUSTER KEYSLOT foo\r\nREADONLY\r\nMGET a b\r\n", refused+refused+refused)
	exchange(t, c, "AUTH secret\r\nCLUSTER KEYSLOT foo\r\nREADONLY\r\n", "+OK\r\n:12182\r\n+OK\r\n")
}

// TestNodePortsIgnoreNonMembers checks that the inter-node ports do not answer a client that is not a member.
func TestNodePortsIgnoreNonMembers(t *testing.T) {
	n := startCluster(t, 1)[0]
	listen := n.config.Cluster.Listen
	c, err := net.Dial("tcp", listen)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.Write(make([]byte, 200))
	if got, _ := io.ReadAll(c); len(got) > 0 {
		t.Errorf("the link port answered %q", got)
	}
}

// TestRedisClientsSeeOneKeyspace checks that, for clients that do not use Redis Cluster, each node answers like a
// single server.
func TestRedisClientsSeeOneKeyspace(t *testing.T) {
	var nodes []*Node
	for i := range 3 {
		nodes = append(nodes, startMember(t, fmt.Sprint("host", i), "redis.listen", ports.Address(t)))
	}
	if err := nodes[0].member.Init(2); err != nil {
		t.Fatal(err)
	}
	joinTo(t, nodes[1], nodes[0])
	joinTo(t, nodes[2], nodes[0])
	untilAgreed(t, nodes)
	var clients []net.Conn
	for _, n := range nodes {
		clients = append(clients, dial(t, n.addrs[len(n.addrs)-1]))
	}
	const keys = 60
	var script, want, many strings.Builder
	for i := range keys {
		fmt.Fprintf(&script, "SET key%d v%02d\r\nRPUSH list%d a b\r\nPING\r\nLLEN list%d\r\n", i, i, i, i)
		want.WriteString("+OK\r\n:2\r\n+PONG\r\n:2\r\n")
		fmt.Fprintf(&many, " key%d", i)
	}
	exchange(t, clients[0], script.String(), want.String())
	want.Reset()
	fmt.Fprintf(&want, "*%d\r\n", keys+1)
	for i := range keys {
		fmt.Fprintf(&want, "$3\r\nv%02d\r\n", i)
	}
	exchange(t, clients[1], "MGET"+many.String()+" none\r\n", want.String()+"$-1\r\n")
	exchange(t, clients[2], "EXISTS"+many.String()+"\r\nDBSIZE\r\nMULTI\r\nINCR {a}n\r\nINCR {a}n\r\nEXEC\r\nMSET key1 a key2 b\r\n",
		":60\r\n:120\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n:2\r\n-CROSSSLOT Keys in request don't hash to the same slot\r\n")
	exchange(t, clients[0], "DEL"+many.String()+"\r\nGET {a}n\r\nLPUSH {a}n x\r\n",
		":60\r\n$1\r\n2\r\n-WRONGTYPE Operation against a key holding the wrong kind of value\r\n")
	for _, c := range clients {
		if names := scanAll(t, c); len(names) != keys+1 {
			t.Errorf("SCAN finds %d keys", len(names))
		}
	}
	exchange(t, clients[1], "SUBSCRIBE news\r\n", "*3\r\n$9\r\nsubscribe\r\n$4\r\nnews\r\n:1\r\n")
	exchange(t, clients[2], "PUBLISH news x\r\n", ":1\r\n")
	exchange(t, clients[1], "", "*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$1\r\nx\r\n")
	exchange(t, clients[0], "FLUSHALL\r\nDBSIZE\r\nKEYS *\r\n", "+OK\r\n:0\r\n*0\r\n")
}

// scanAll returns the key names that SCAN lists.
func scanAll(t *testing.T, c net.Conn) map[string]bool {
	t.Helper()
	names, cursor, b := map[string]bool{}, "0", make([]byte, 0, 1<<16)
	for {
		fmt.Fprintf(c, "SCAN %s COUNT 7\r\n", cursor)
		b = b[:0]
		for {
			n, err := c.Read(b[len(b):cap(b)])
			if err != nil {
				t.Fatal(err)
			}
			b = b[:len(b)+n]
			v, n, err := resp.ParseValue(b)
			if err != nil {
				t.Fatalf("%q: %v", b, err)
			}
			if n == 0 {
				continue
			}
			cursor = string(v.Values[0].Text)
			for _, name := range v.Values[1].Values {
				names[string(name.Text)] = true
			}
			break
		}
		if cursor == "0" {
			return names
		}
	}
}

// TestDeletedKeyDoesNotReappear deletes a key that the new owner evicted while that node was still a replica. Another
// replica still has the key. The key must not reappear.
func TestDeletedKeyDoesNotReappear(t *testing.T) {
	var nodes []*Node
	onLoop := map[*Node]func(func()){}
	for i := range 3 {
		n, run := startMemberWithTasks(t, fmt.Sprint("host", i), "redis.listen", ports.Address(t))
		if nodes, onLoop[n] = append(nodes, n), run; i > 0 {
			joinTo(t, nodes[i], nodes[0])
		} else if err := nodes[0].member.Init(3); err != nil {
			t.Fatal(err)
		}
	}
	untilAgreed(t, nodes)
	tag := "{" + keyOf(nodes[2], "tag") + "}"
	replicas := nodes[2].member.Router.Load().Replicas(route.Slot([]byte(tag)))
	next, last := nodes[replicas[1]-1], nodes[replicas[2]-1]
	const keys = 5
	at := func(n *Node, f func(h *slab.Handle, k *slab.Key)) {
		onLoop[n](func() {
			h := n.store.Handle(0)
			for i := range keys {
				k := h.Key(0, fmt.Append(nil, tag, i))
				f(h, &k)
			}
		})
	}
	has := func(n *Node) (there int) {
		at(n, func(h *slab.Handle, k *slab.Key) { h.Look(k, 1, func(slab.Item) { there++ }) })
		return there
	}
	c := dial(t, nodes[0].Addrs()[0])
	for i := range keys {
		exchange(t, c, fmt.Sprintf("set %s%d 0 0 1\r\nx\r\n", tag, i), "STORED\r\n")
	}
	testenv.Await(t, "copies", func() bool { return has(next) == keys && has(last) == keys })
	at(next, func(h *slab.Handle, k *slab.Key) {
		l := h.Lock(k)
		it, _ := l.Find(1)
		l.Lose(it)
		l.Unlock()
	})
	end(t, nodes[2])
	c = dial(t, last.Addrs()[0])
	exchange(t, c, fmt.Sprintf("delete %s0\r\nmd %s1\r\nset %s2 0 0 2000000\r\n", tag, tag, tag), "NOT_FOUND\r\nNF\r\nSERVER_ERROR object too large for cache\r\n")
	exchange(t, dial(t, last.addrs[len(last.addrs)-1]), fmt.Sprintf("DEL %s3\r\nGETDEL %s4\r\n", tag, tag), ":0\r\n$-1\r\n")
	testenv.Await(t, "the other replica to drop the key", func() bool { return has(last) == 0 })
}
