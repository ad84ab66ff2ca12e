package appliance

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/appliance/migration"
	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// expiringWrites are commands in which K and L stand for keys, F for a field, and T for milliseconds.
var expiringWrites = []string{
	"set sK 1 px T", "incr sK", "append sK 1", "pexpire sK T", "pexpire sK T gt", "persist sK", "getex sK px T", "psetex sK T 2", "set sK 3 keepttl",
	"msetex 2 sK 4 sL 5 px T", "increx sK px T", "rename sK sL", "copy sK sL db 3 replace", "move sK 3", "rpush lK F", "lmove lK lL left right", "pexpire lK T",
	"sadd tK F", "sunionstore tK tK tL", "pexpire tK T", "hset hK F 1", "hincrby hK F 1", "hsetex hK px T fields 1 F 2", "hsetex hK keepttl fields 1 F 3",
	"hpexpire hK T fields 1 F", "hpexpire hK T gt fields 1 F", "hpexpire hK T fields 2 F a", "hpexpire hK T gt fields 2 F b", "hpexpire hK T lt fields 1 F", "hpexpire hK T nx fields 1 F", "hpersist hK fields 1 F",
	"hgetex hK px T fields 1 F", "pexpire hK T", "rename hK hL", "copy hK hL replace",
}

// The target ends up with the source's data, even if the import stalls repeatedly while keys and fields expire and are
// renewed.
func TestStalledImportIsExact(t *testing.T) {
	testenv.LongOnly(t)
	for _, peer := range []string{redistest.Redis8, redistest.Valkey} {
		t.Run(peer, func(t *testing.T) {
			random := rand.New(rand.NewPCG(testenv.Seed(t), 0))
			writes := slices.DeleteFunc(slices.Clone(expiringWrites), func(line string) bool {
				// Valkey replicates these commands without deleting the expired fields that they skip, so even its own
				// replicas diverge from it.
				return peer == redistest.Valkey && (strings.HasPrefix(line, "copy h") || strings.Contains(line, "fields 2"))
			})
			write := func(master *redistest.Client, n int) {
				for range n {
					ms := []int{1 + random.IntN(30), 1 + random.IntN(300), 3600_000 + random.IntN(1000)}[random.IntN(3)]
					runLines(master, "", strings.NewReplacer("K", fmt.Sprint(random.IntN(60)), "L", fmt.Sprint(random.IntN(60)),
						"F", string(rune('a'+random.IntN(4))), "T", fmt.Sprint(ms)).Replace(writes[random.IntN(len(writes))]))
				}
			}
			c := startLaterCopy(t, peer, true, func(master *redistest.Client) { write(master, 2000) })
			for round := range 8 {
				c.catchUp(t)
				stalled := []*running{c.tool, c.server}[round%2]
				stalled.Process.Signal(syscall.SIGSTOP)
				write(c.master, 1000)
				<-time.After(350 * time.Millisecond) // let the short TTLs expire
				stalled.Process.Signal(syscall.SIGCONT)
			}
			if !c.finish(t) {
				t.Error(c.tool.stderr.String())
			}
		})
	}
}

func TestImportEndedBySignals(t *testing.T) {
	testenv.LongOnly(t)
	// If the tests run under nohup, the import inherits the ignored SIGHUP and rightly keeps running. A handler, in
	// contrast, is not inherited.
	if signal.Ignored(syscall.SIGHUP) {
		signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP)
		defer signal.Ignore(syscall.SIGHUP)
	}
	for _, sig := range []syscall.Signal{syscall.SIGHUP, syscall.SIGKILL} {
		c := startLaterCopy(t, redistest.Redis8, true, func(master *redistest.Client) {
			runLines(master, "", "set lock me pxat "+fmt.Sprint(time.Now().UnixMilli()+3600_000), "hsetex hash ex 3600 fields 1 f v")
		})
		c.catchUp(t)
		c.tool.Process.Signal(sig)
		if c.tool.exit(t) == 0 {
			t.Errorf("%v ends the import without an error", sig)
		}
		if sig == syscall.SIGKILL {
			testenv.Await(t, "the end of its connection", func() bool { return !strings.Contains(string(c.target.Call("client", "list")), "panda-import") })
			target := c.tool.Args[len(c.tool.Args)-1]
			if code, printed := runProgram(t, exec.Command(program(t, "panda"), "import", "--restore-expiry", "--to", target)); code != 0 || !strings.Contains(printed, "of 2 keys") {
				t.Errorf("exit code %d: %s", code, printed)
			}
		}
		if got, want := fmt.Sprint(describeKeys(c.target)), fmt.Sprint(describeKeys(c.master)); got != want {
			t.Errorf("after %v:\n got %s\nwant %s", sig, got, want)
		}
	}
}

// In both cluster modes, an import restores the expiry times on all nodes. So does the scan that cleans up after a
// killed import.
func TestExpiryTimesAreRestoredInACluster(t *testing.T) {
	testenv.LongOnly(t)
	const keys, fields = 100, 2000
	for _, conf := range []string{"", "cluster-enabled yes"} {
		nodes, original := startRedisPair(t, conf), redistest.StartLater(t, redistest.Redis8, "--repl-diskless-sync-delay", "0")
		source, at := original.Dial(), time.Now().UnixMilli()+3600_000
		for i := range fields {
			runLines(source, "", fmt.Sprint("set k", i%keys, " v pxat ", at), fmt.Sprint("hsetex hash pxat ", at, " fields 1 f", i, " v"))
		}
		config := migration.Config{Source: migration.Endpoint{Network: "unix", Address: original.Socket()}, Once: true, Spool: t.TempDir(),
			Target: migration.Endpoint{Network: "tcp", Address: redisAddr(nodes[0]).String()}, Note: func(text string) { t.Log(text) }}
		var p migration.Progress
		if err := migration.Run(t.Context(), config, &p); err != nil {
			t.Fatal(err)
		}
		if first := p.First.Load(); first != nil {
			t.Fatalf("%q: the target refused %s", conf, *first)
		}
		clients := []*redistest.Client{redisClient(t, nodes[0]), redisClient(t, nodes[1])}
		call := func(line string) (reply string) {
			for _, c := range clients {
				if reply = string(c.Call(strings.Fields(line)...)); !strings.HasPrefix(reply, "-MOVED") {
					break
				}
			}
			return reply
		}
		checkAndPostpone := func() {
			for i := range keys + fields {
				read, write := fmt.Sprint("pexpiretime k", i), fmt.Sprint("pexpireat k", i, " ", at+6_500_000_000_000)
				if field := fmt.Sprint(" fields 1 f", i-keys); i >= keys {
					read, write = "hpexpiretime hash"+field, fmt.Sprint("hpexpireat hash ", at+6_500_000_000_000, field)
				}
				if got := call(read); !strings.HasSuffix(got, fmt.Sprint(":", at, "\r\n")) {
					t.Fatalf("%q, %s: %q", conf, read, got)
				}
				call(write)
			}
		}
		checkAndPostpone()
		if n, err := migration.RestoreExpiry(t.Context(), config); n != keys+1 || err != nil {
			t.Errorf("%q: %d keys, %v", conf, n, err)
		}
		checkAndPostpone()
	}
}

// As a master, panda sends changes with a delay, and counts replication offsets separately for each replica.
func TestImportFromPandaGetsTheLastWrites(t *testing.T) {
	testenv.LongOnly(t)
	port := ports.Free(t)
	launchProgram(t, exec.Command(program(t, "panda"), "redis-server", "--port", port, "--bind", "127.0.0.1", "--dir", t.TempDir(), "--save", ""))
	testenv.Await(t, "the source", func() bool { return isAnswered("127.0.0.1:"+port, "ping", "+PONG") })
	source := redistest.Connect(t, "tcp", "127.0.0.1:"+port)
	other := redistest.Start(t, "--replicaof", "127.0.0.1 "+port, "--replica-announce-port", "1", "--enable-debug-command", "yes").Dial()
	for round := range 10 {
		if round == 5 {
			other.Send("debug", "sleep", "1000") // a replica that stalls
		}
		target := redistest.Start(t)
		client := target.Dial()
		config := migration.Config{Source: migration.Endpoint{Network: "tcp", Address: "127.0.0.1:" + port}, Pause: time.Duration(round%2) * time.Minute,
			Target: migration.Endpoint{Network: "unix", Address: target.Socket()}, Spool: t.TempDir(), Note: func(text string) { t.Log(text) }}
		var p migration.Progress
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- migration.Run(ctx, config, &p) }()
		testenv.Await(t, "the dump", p.Following.Load)
		for range 200 {
			source.Call("incr", "n")
		}
		stop()
		if err := <-done; err != nil {
			t.Fatal(err)
		}
		wantReply(t, client, string(source.Call("get", "n")), "get", "n")
		source.Call("client", "unpause")
		testenv.Await(t, "only the other replica to remain connected", func() bool { return strings.Contains(string(source.Call("info", "replication")), "connected_slaves:1") })
	}
}

// INFO counts the evictions of only one node of a cluster.
func TestImportNoticesLossOnAnotherNode(t *testing.T) {
	testenv.LongOnly(t)
	nodes, original := startRedisPair(t, ""), redistest.Start(t, "--repl-diskless-sync-delay", "0")
	client, lost := redisClient(t, nodes[1]), keyOf(nodes[1], "k")
	original.Dial().Call("set", lost, "v")
	config := migration.Config{Source: migration.Endpoint{Network: "unix", Address: original.Socket()}, Spool: t.TempDir(),
		Target: migration.Endpoint{Network: "tcp", Address: redisAddr(nodes[0]).String()}, Note: func(text string) { t.Log(text) }}
	for want, key := range []string{"none", lost} {
		var p migration.Progress
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- migration.Run(ctx, config, &p) }()
		testenv.Await(t, "the dump", func() bool { return p.Following.Load() || len(done) > 0 })
		runLines(original.Dial(), "", "flushall", "set "+keyOf(nodes[0], "k")+" v", "set "+lost+" "+key)
		testenv.Await(t, "the last write", func() bool { return string(client.Value("get", lost).Text) == key })
		client.Call("del", key)
		stop()
		if err := <-done; err != nil || p.Missing.Load() != int64(want) {
			t.Errorf("%d keys are missing, not %d: %v", p.Missing.Load(), want, err)
		}
		wantReply(t, client, "+OK", "flushall")
	}
}

func TestImportNoticesMemcacheFlush(t *testing.T) {
	n, _ := startLogged(t, "")
	original := redistest.Start(t, "--repl-diskless-sync-delay", "0")
	original.Dial().Call("mset", "a", "v", "b", "v")
	var p migration.Progress
	ctx, stop := context.WithCancel(t.Context())
	config, done := importThrough(t, original, n), make(chan error, 1)
	go func() { done <- migration.Run(ctx, config, &p) }()
	testenv.Await(t, "the dump", func() bool { return p.Following.Load() || len(done) > 0 })
	exchange(t, dial(t, n.Addrs()[0]), "flush_all\r\nset x 0 0 1\r\nv\r\nset y 0 0 1\r\nv\r\n", "OK\r\nSTORED\r\nSTORED\r\n") // as many keys as before
	stop()
	if err := <-done; err != nil || p.Missing.Load() != 2 || p.MayBeDeleted.Load() {
		t.Errorf("%d keys are missing: %v", p.Missing.Load(), err)
	}
}

// If many keys have an expiry time, panda counts the expired ones for a while. They are not missing from the copy.
func TestImportFromPandaWithExpiredKeys(t *testing.T) {
	testenv.LongOnly(t)
	n, _ := startLogged(t, "")
	wantReply(t, redisClient(t, n), "+OK", "eval", `for i = 1, 60000 do redis.call('set', i, 'v', 'px', i % 2 == 0 and 3600000 or i / 5 - i / 5 % 1 + 1) end
		return redis.status_reply('OK')`, "0")
	target := redistest.Start(t)
	target.Dial() // waits for the server
	config := migration.Config{Source: migration.Endpoint{Network: "tcp", Address: redisAddr(n).String()}, Once: true,
		Target: migration.Endpoint{Network: "unix", Address: target.Socket()}, Spool: t.TempDir(), Note: func(text string) { t.Log(text) }}
	var p migration.Progress
	if err := migration.Run(t.Context(), config, &p); err != nil || p.Missing.Load() != 0 {
		t.Errorf("%d keys are missing: %v", p.Missing.Load(), err)
	}
}
