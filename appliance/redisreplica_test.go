package appliance

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// TestReplicaOfRedis checks that the node gets all data of a real Redis, including changes made during the dump. The
// node must refuse writes meanwhile, and keep the data after REPLICAOF NO ONE.
func TestReplicaOfRedis(t *testing.T) {
	port := ports.Free(t)
	master := redistest.Start(t, "--port", port, "--bind", "127.0.0.1", "--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0")
	dir, err := os.MkdirTemp("", "panda") // a socket's path must be short
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	t.Chdir(dir)
	n, err := redisNode(t, dir, "--save", "", "--enable-debug-command", "yes")
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := n.Stop(context.Background()); err != nil {
			t.Error(err)
		}
	}()
	m := master.Dial()
	askRedis(t, dir, "set own data")
	if got := askRedis(t, dir, "replicaof 127.0.0.1 "+port); got != "+OK" {
		t.Fatal(got)
	}
	if got := askRedis(t, dir, "config set maxmemory 1000 min-replicas-to-write 1"); got != "+OK" { // the master's changes are applied despite these limits
		t.Error(got)
	}
	if got := askRedis(t, dir, "set x y"); !strings.HasPrefix(got, "-READONLY") {
		t.Errorf("a write: %s", got)
	}
	for deadline, i := time.Now().Add(time.Minute), 0; ; i++ {
		key := fmt.Sprint("k", i%50)
		m.Pipeline([]string{"incr", "n"}, []string{"rpush", key, "a", "b"}, []string{"multi"}, []string{"lpop", key}, []string{"sadd", "s", key}, []string{"exec"},
			[]string{"spop", "s"}, []string{"set", "gone", "x", "px", "1"}, []string{"select", fmt.Sprint(i % 2)})
		if i > 200 && string(m.Call("wait", "1", "1000")) == ":1\r\n" && strings.Contains(askRedis(t, dir, "role"), "slave") {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("the node does not replicate: %s", m.Call("info", "replication"))
		}
	}
	want := strings.TrimSpace(string(m.Call("debug", "digest")))
	for deadline := time.Now().Add(10 * time.Second); askRedis(t, dir, "debug digest") != want; want = strings.TrimSpace(string(m.Call("debug", "digest"))) {
		if time.Now().After(deadline) {
			t.Fatal("the replica's data differs")
		}
	}
	for _, request := range []string{"replicaof no one", "config set maxmemory 0 min-replicas-to-write 0", "set x y"} {
		if got := askRedis(t, dir, request); got != "+OK" {
			t.Errorf("%s: %s", request, got)
		}
	}
}

// followItself gives a node its own address as its master. The node must keep its data.
func followItself(t *testing.T, m *redistest.Client, port string) {
	t.Helper()
	had := string(m.Call("dbsize"))
	m.Call("replicaof", "127.0.0.1", port)
	testenv.Await(t, "the replica's PSYNC", func() bool { return strings.Contains(string(m.Call("info", "commandstats")), "cmdstat_psync") })
	m.Call("replicaof", "no", "one")
	if got := string(m.Call("dbsize")); got != had {
		t.Errorf("%s of %s keys are left", got, had)
	}
}

// waitOften checks that a replica acknowledges on request. Without a request, it reports its offset only once a second.
func waitOften(t *testing.T, m *redistest.Client) {
	t.Helper()
	from := time.Now()
	for range 5 {
		if got := string(m.Pipeline([]string{"incr", "n"}, []string{"wait", "1", "10000"})[1]); got != ":1\r\n" {
			t.Errorf("WAIT: %q", got)
		}
	}
	testenv.Within(t, "WAIT, five times,", time.Since(from), 2*time.Second)
}

// TestRedisReplicaOfPanda checks that a real Redis replicates the node's data, including changes made while Redis loads
// the dump, and that WAIT counts this replica.
func TestRedisReplicaOfPanda(t *testing.T) {
	port := ports.Free(t)
	dir, err := os.MkdirTemp("", "panda") // a socket's path must be short
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	t.Chdir(dir)
	n, err := redisNode(t, dir, "--save", "", "--enable-debug-command", "yes", "--port", port, "--bind", "127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := n.Stop(context.Background()); err != nil {
			t.Error(err)
		}
	}()
	m := redistest.Connect(t, "tcp", "127.0.0.1:"+port)
	change := func(i int) {
		key := fmt.Sprint("k", i%500)
		m.Pipeline([]string{"incr", "n"}, []string{"rpush", key, "a", "b"}, []string{"multi"}, []string{"lpop", key}, []string{"sadd", "s", key}, []string{"exec"},
			[]string{"spop", "s"}, []string{"set", "long", "x", "px", "1000000"}, []string{"linsert", key, "before", "b", "c"}, []string{"xadd", "x", "*", "i", key},
			[]string{"zadd", "z", fmt.Sprint(i), key}, []string{"hincrbyfloat", "h", key, "0.5"}, []string{"select", fmt.Sprint(i % 2)})
	}
	for i := range 3000 {
		change(i)
	}
	followItself(t, m, port)
	replica := redistest.Start(t, "--replicaof", "127.0.0.1 "+port, "--enable-debug-command", "yes").Dial()
	follows := false
	for deadline, i := time.Now().Add(time.Minute), 0; !follows; i++ {
		change(i)
		follows = i%50 == 0 && string(m.Call("wait", "1", "100")) == ":1\r\n"
		if time.Now().After(deadline) {
			t.Fatalf("Redis does not replicate the node: %s\n%s", m.Call("info", "replication"), replica.Call("info", "replication"))
		}
	}
	for i := range 1000 {
		change(i)
		if i == 500 { // the replica reconnects and resumes
			m.Call("client", "kill", "type", "replica")
		}
	}
	m.Call("swapdb", "0", "1")
	runLines(m, "", "select 0", "xadd y 1 f v", "xadd y 2 f v", "xgroup create y g 0", "xreadgroup group g c streams y >", "xtrim y maxlen 1")
	m.Call("restore", "restored", "0", string(m.Value("dump", "y").Text))
	if got := string(m.Call("wait", "1", "10000")); got != ":1\r\n" {
		t.Errorf("WAIT: %s", got)
	}
	wantReply(t, replica, "*4\r\n:2\r\n", "xpending", "restored", "g") // the count includes the trimmed entry
	checkReplicaWithoutFieldExpiry(t, m, replica)
	waitOften(t, m)
	if want, have := m.Call("debug", "digest"), replica.Call("debug", "digest"); string(want) != string(have) {
		t.Errorf("the replica's data differs: %s, %s, %s", have, replica.Call("info", "keyspace"), m.Call("info", "keyspace"))
	}
	for _, want := range []string{"connected_slaves:1\r\nslave0:ip=127.0.0.1,port=0,state=online", "sync_full:1\r\nsync_partial_ok:1\r\n"} {
		if info := string(m.Call("info")); !strings.Contains(info, want) {
			t.Errorf("INFO has no %q: %s", want, info)
		}
	}
}

// checkReplicaWithoutFieldExpiry checks that an old replica loses no other writes when it rejects the field expiry
// commands.
func checkReplicaWithoutFieldExpiry(t *testing.T, m, replica *redistest.Client) {
	t.Helper()
	runLines(m, "", "multi", "set beside v", "hsetex timed ex 1000 fields 2 kept v gone v", "hpersist timed fields 1 kept", "exec", "wait 1 10000")
	wantReply(t, replica, ":2\r\n", "exists", "beside", "timed")
	m.Call("hpexpire", "timed", "1", "fields", "1", "gone")
	testenv.Await(t, "the field's deletion", func() bool { return string(replica.Call("hkeys", "timed")) == "*1\r\n$4\r\nkept\r\n" })
}

// Replicas get the expiry times of fields, whether or not they announce their version, and whichever format they read.
func TestFieldExpiryReachesReplicas(t *testing.T) {
	testenv.LongOnly(t)
	for _, peer := range [][]string{{redistest.Redis8}, {redistest.Redis8, "--repl-rdb-channel", "no"}, {redistest.Valkey}} {
		port, random := ports.Free(t), rand.New(rand.NewPCG(testenv.Seed(t), 0))
		launchProgram(t, exec.Command(program(t, "panda"), "redis-server", "--port", port, "--bind", "127.0.0.1", "--dir", t.TempDir(), "--save", ""))
		testenv.Await(t, "the master", func() bool { return isAnswered("127.0.0.1:"+port, "ping", "+PONG") })
		m := redistest.Connect(t, "tcp", "127.0.0.1:"+port)
		replica := redistest.StartLater(t, peer[0], peer[1:]...).Dial()
		write := func(n int) {
			for range n {
				runLines(m, "", strings.NewReplacer("K", fmt.Sprint(random.IntN(30)), "L", fmt.Sprint(random.IntN(30)), "F", string(rune('a'+random.IntN(4))),
					"T", fmt.Sprint(3600_000+random.IntN(1000))).Replace(expiringWrites[random.IntN(len(expiringWrites))]))
			}
		}
		replica.Call("replicaof", "127.0.0.1", port)
		testenv.Await(t, "the dump", func() bool { return strings.Contains(string(m.Call("info", "replication")), "connected_slaves:1") })
		for range 20 { // the first of these keys are sent whole, after the dump
			write(300)
			wantReply(t, m, ":1\r\n", "wait", "1", "9000")
			wantSameKeys(t, replica, m)
		}
	}
}

// As a replica of Valkey 9, the node receives expiring hash fields, reports the syncs of its log, and counts its event
// loops' cycles.
func TestReplicaOfValkey(t *testing.T) {
	testenv.LongOnly(t)
	port := ports.Free(t)
	m := redistest.StartLater(t, redistest.Valkey, "--port", port, "--bind", "127.0.0.1", "--repl-diskless-sync-delay", "0").Dial()
	m.Call("hsetex", "before", "ex", "1000", "fields", "1", "f", "v")
	dir, err := os.MkdirTemp("", "panda") // a socket's path must be short
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	t.Chdir(dir)
	n, err := redisNode(t, dir, "--save", "", "--appendonly", "yes", "--replicaof", "127.0.0.1 "+port)
	if err != nil {
		t.Fatal(err)
	}
	defer n.Stop(context.Background())
	testenv.Await(t, "the replica", func() bool { return string(m.Call("wait", "1", "100")) == ":1\r\n" })
	m.Call("hsetex", "after", "ex", "1000", "fields", "1", "f", "v")
	if got := string(m.Call("waitaof", "0", "1", "20000")); got != "*2\r\n:0\r\n:1\r\n" {
		t.Errorf("WAITAOF: %q", got)
	}
	for _, key := range []string{"before", "after"} {
		if got := askRedis(t, dir, `eval "return redis.call('httl', ARGV[1], 'fields', 1, 'f')[1] > 900" 0 `+key); got != ":1" {
			t.Errorf("%s: %s", key, got)
		}
	}
	testenv.Await(t, "the cycles", func() bool {
		return askRedis(t, dir, `eval "return string.find(redis.call('info', 'stats'), 'eventloop_duration_sum:[1-9]') ~= nil" 0`) == ":1"
	})
}

func TestWaitThatCannotBlockCountsCopies(t *testing.T) {
	start := func() *Node {
		return startSettings(t, "redis.listen", ports.Address(t), "persist.mode", "log", "persist.folder", t.TempDir())
	}
	master, replica := start(), redisClient(t, start())
	host, port, _ := net.SplitHostPort(redisAddr(master).String())
	replica.Call("replicaof", host, port)
	c, other := redisClient(t, master), redisClient(t, master)
	inTransaction := func(commands ...string) string {
		runLines(c, "", append([]string{"multi"}, commands...)...)
		return string(c.Call("exec"))
	}
	testenv.Await(t, "the counts after a write that has arrived", func() bool {
		runLines(c, "", "set a 1", "waitaof 1 1 0")
		other.Call("set", "b", "1")
		return inTransaction("wait 1 0", "waitaof 1 1 0") == "*2\r\n:1\r\n*2\r\n:1\r\n:1\r\n"
	})
	wantReply(t, c, ":1", "wait", "0", "0")
	wantReply(t, c, ":1", "eval", "return redis.call('wait', 1, 0)", "0")
	wantReply(t, c, ":0", "eval", "redis.call('set', 'a', 2) return redis.call('wait', 1, 0)", "0")
	if got := inTransaction("set a 3", "wait 1 0", "waitaof 1 1 0"); got != "*3\r\n+OK\r\n:0\r\n*2\r\n:0\r\n:0\r\n" {
		t.Errorf("after a write in the same transaction: %q", got)
	}
}
