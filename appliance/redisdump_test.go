package appliance

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/appliance/config"
)

// redisNode starts a node as redis-server does, at a socket in the test's folder.
func redisNode(t *testing.T, dir string, args ...string) (*Node, error) {
	t.Helper()
	c, exit := config.RedisServer(append([]string{"--port", "0", "--unixsocket", filepath.Join(dir, "s"), "--maxmemory", "64mb"}, args...), nil)
	if exit != nil {
		t.Fatal(exit.Stderr)
	}
	n, err := New(context.Background(), c, slog.New(slog.NewTextHandler(io.Discard, nil)), nil)
	if err != nil {
		t.Fatal(err)
	}
	return n, n.Start()
}

// askRedis sends lines and returns the first reply.
func askRedis(t *testing.T, dir, request string) string {
	t.Helper()
	conn, err := net.Dial("unix", filepath.Join(dir, "s"))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := io.WriteString(conn, request+"\r\n"); err != nil {
		t.Fatal(err)
	}
	reply := make([]byte, 1000)
	n, err := conn.Read(reply)
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(reply[:n]))
}

func TestRedisKeepsADump(t *testing.T) {
	dir, err := os.MkdirTemp("", "panda") // a socket's path must be short
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	t.Chdir(dir)
	stop := func(n *Node) {
		t.Helper()
		if err := n.Stop(context.Background()); err != nil {
			t.Fatal(err)
		}
	}
	n, err := redisNode(t, dir)
	if err != nil {
		t.Fatal(err)
	}
	askRedis(t, dir, "rpush list a b c")
	askRedis(t, dir, `function load "#!lua name=l\nredis.register_function('f', function() return 7 end)"`)
	stop(n)
	if n, err = redisNode(t, dir); err != nil {
		t.Fatal(err)
	}
	if got := askRedis(t, dir, "llen list"); got != ":3" {
		t.Errorf("llen: %s", got)
	}
	if got := askRedis(t, dir, "fcall f 0"); got != ":7" {
		t.Errorf("fcall: %s", got)
	}
	askRedis(t, dir, "save")
	askRedis(t, dir, "set lost 1")
	conn, err := net.Dial("unix", filepath.Join(dir, "s"))
	if err != nil {
		t.Fatal(err)
	}
	io.WriteString(conn, "shutdown nosave\r\n")
	<-n.ShutdownRequested()
	conn.Close()
	stop(n)
	if n, err = redisNode(t, dir); err != nil {
		t.Fatal(err)
	}
	if got := askRedis(t, dir, "exists lost list"); got != ":1" {
		t.Errorf("exists: %s", got)
	}
	stop(n)
	damaged, err := os.ReadFile("dump.rdb")
	if err != nil {
		t.Fatal(err)
	}
	damaged[len(damaged)-3] ^= 1
	if err := os.WriteFile("dump.rdb", damaged, 0o644); err != nil {
		t.Fatal(err)
	}
	if n, err = redisNode(t, dir); !errors.Is(err, ErrDump) {
		t.Errorf("a damaged dump: %v", err)
	}
	stop(n)
	if after, _ := os.ReadFile("dump.rdb"); string(after) != string(damaged) {
		t.Error("a dump that was not loaded was overwritten")
	}
}

// appendOnly returns an append-only file in Redis's format.
func appendOnly(requests ...string) string {
	var b strings.Builder
	for _, r := range requests {
		words := strings.Fields(r)
		fmt.Fprintf(&b, "*%d\r\n", len(words))
		for _, w := range words {
			fmt.Fprintf(&b, "$%d\r\n%s\r\n", len(w), w)
		}
	}
	return b.String()
}

func TestRedisAppendOnlyFilesAreTakenOver(t *testing.T) {
	dir, err := os.MkdirTemp("", "panda")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	t.Chdir(dir)
	write := func(name, text string) {
		t.Helper()
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Mkdir("appendonlydir", 0o755); err != nil {
		t.Fatal(err)
	}
	write("appendonlydir/appendonly.aof.manifest", "file appendonly.aof.1.incr.aof seq 1 type h\nfile appendonly.aof.2.base.aof seq 2 type b\nfile appendonly.aof.3.incr.aof seq 3 type i\n")
	// Some keys have expired by now, but they still existed when their commands ran.
	const ended = "1000000000000"
	base := "REDIS0010\xfe\x00\xfc\x00\x10\xa5\xd4\xe8\x00\x00\x00\x00\x05saved\x01x\xff\x00\x00\x00\x00\x00\x00\x00\x00" // the key "saved" expires at the time `ended`
	write("appendonlydir/appendonly.aof.2.base.aof", base+appendOnly("SELECT 2", "RPUSH list a b", "SELECT 0", "SET n 5", "SET told 5 PXAT "+ended, "INCR told"))
	long := strings.Repeat("x", 600<<10)
	write("appendonlydir/appendonly.aof.3.incr.aof", appendOnly("SELECT 0", "PERSIST saved", "PERSIST told", "MULTI", "INCR n", "SET long "+long, "EXEC")+"#TS:1628217473\r\n"+appendOnly("INCR n")+"*2\r\n$4\r\nINCR\r\n$1")
	for round := range 4 {
		n, err := redisNode(t, dir, "--appendonly", "yes")
		if err != nil {
			t.Fatal(err)
		}
		if got := askRedis(t, dir, "get n"); got != fmt.Sprintf("$1\r\n%d", min(7+round, 9)) {
			t.Errorf("round %d: n is %q", round, got)
		}
		if got := askRedis(t, dir, "strlen long"); got != ":614400" {
			t.Errorf("round %d: long: %s", round, got)
		}
		if got := askRedis(t, dir, "mget saved told"); got != "*2\r\n$1\r\nx\r\n$1\r\n6" {
			t.Errorf("round %d: keys whose TTL was extended: %q", round, got)
		}
		if round < 2 {
			askRedis(t, dir, "incr n")
			askRedis(t, dir, `function load replace "#!lua name=l\nredis.register_function('f', function() return 7 end)"`)
		} else if got := askRedis(t, dir, "fcall f 0"); got != ":7" && round == 2 {
			t.Errorf("fcall: %s", got)
		}
		if err := n.Stop(context.Background()); err != nil {
			t.Fatal(err)
		}
		if round == 2 { // imitate an interrupted load, which starts again
			write("appendonlydir.loading", filepath.Join(dir, "appendonlydir.redis"))
			n, err := redisNode(t, dir, "--appendonly", "yes")
			if err != nil {
				t.Fatal(err)
			}
			if got := askRedis(t, dir, "get n"); got != "$1\r\n7" {
				t.Errorf("after the reload, n is %q", got)
			}
			askRedis(t, dir, "set n 9")
			if err := n.Stop(context.Background()); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// TestRedisDumpThatTheLogDoesNotHave checks that a restored backup, or a dump from a run without a log, is loaded.
func TestRedisDumpThatTheLogDoesNotHave(t *testing.T) {
	dir, err := os.MkdirTemp("", "panda")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	t.Chdir(dir)
	run := func(appendOnly, want string, requests ...string) {
		t.Helper()
		n, err := redisNode(t, dir, "--appendonly", appendOnly, "--enable-protected-configs", "yes")
		if err != nil {
			t.Fatal(err)
		}
		if got := askRedis(t, dir, "get a"); got != want {
			t.Errorf("a is %q, want %q", got, want)
		}
		for _, r := range requests {
			askRedis(t, dir, r)
		}
		if err := n.Stop(context.Background()); err != nil {
			t.Fatal(err)
		}
	}
	run("yes", "$-1", "set a 1", "save", "set a 2")
	run("yes", "$1\r\n2", "set a 1", "save")
	backup, err := os.ReadFile("dump.rdb")
	if err != nil {
		t.Fatal(err)
	}
	run("yes", "$1\r\n1", "set a 33")
	run("yes", "$2\r\n33")
	if _, err := os.Stat("appendonlydir.before"); err == nil {
		t.Error("the log was set aside because of the node's own dump")
	}
	if err := os.WriteFile("dump.rdb", backup, 0o644); err != nil {
		t.Fatal(err)
	}
	run("yes", "$1\r\n1")
	if _, err := os.Stat("appendonlydir.before"); err != nil {
		t.Error(err)
	}
	run("no", "$1\r\n1", "set a 5")
	run("yes", "$1\r\n5")
	if err := os.Mkdir("copies", 0o755); err != nil {
		t.Fatal(err)
	}
	run("yes", "$1\r\n5", "config set dir copies", "save", "config set dir "+dir, "config set dbfilename copy.rdb", "save", "config set dbfilename dump.rdb",
		`config set save ""`, "set a 6")
	for _, name := range []string{"copies/dump.rdb", "copy.rdb", "dump.rdb"} {
		if backup, err = os.ReadFile(name); err != nil {
			t.Error(err)
		}
	}
	for range 2 { // in the second round the damaged dump has been removed
		run("yes", "$1\r\n6", `config set save ""`)
		if err := os.WriteFile("dump.rdb", backup[:len(backup)-9], 0o644); err != nil {
			t.Fatal(err)
		}
		n, err := redisNode(t, dir, "--appendonly", "yes")
		if !errors.Is(err, ErrDump) {
			t.Errorf("a damaged dump: %v", err)
		}
		if err := errors.Join(n.Stop(context.Background()), os.Remove("dump.rdb")); err != nil {
			t.Fatal(err)
		}
	}
	run("yes", "$1\r\n6")
}

// TestNodeKeepsRunningIfFinalDumpFails checks that a node keeps running if its final dump fails.
func TestNodeKeepsRunningIfFinalDumpFails(t *testing.T) {
	dir, err := os.MkdirTemp("", "panda") // a socket's path must be short
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	t.Chdir(dir)
	n, err := redisNode(t, dir, "--save", "3600 1")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir("dump.rdb", 0o700); err != nil { // a directory of that name makes the dump fail
		t.Fatal(err)
	}
	if n.redis.saveBeforeShutdown() {
		t.Error("the node was about to stop")
	}
	if got := askRedis(t, dir, "set x y"); got != "+OK" {
		t.Errorf("a write: %s", got)
	}
	if err := os.Remove("dump.rdb"); err != nil {
		t.Fatal(err)
	}
	if !n.redis.saveBeforeShutdown() {
		t.Error("the node does not stop")
	}
	if err := n.Stop(context.Background()); err != nil {
		t.Error(err)
	}
}

func TestRedisRefusesALogWithMoreDatabases(t *testing.T) {
	for _, request := range []string{"move a 4", "swapdb 0 4"} {
		dir, err := os.MkdirTemp("", "panda") // a socket's path must be short
		if err != nil {
			t.Fatal(err)
		}
		defer os.RemoveAll(dir)
		t.Chdir(dir)
		run := func(databases string, requests ...string) (last string) {
			t.Helper()
			n, err := redisNode(t, dir, "--appendonly", "yes", "--save", "", "--databases", databases)
			if err != nil {
				t.Fatal(err)
			}
			for _, r := range requests {
				last = askRedis(t, dir, r)
			}
			if err := n.Stop(context.Background()); err != nil {
				t.Fatal(err)
			}
			return last
		}
		run("16", "set a 1", request)
		c, _ := config.RedisServer([]string{"--port", "0", "--unixsocket", filepath.Join(dir, "s"), "--appendonly", "yes", "--databases", "4"}, nil)
		if _, err := New(context.Background(), c, slog.New(slog.DiscardHandler), nil); err == nil || !strings.Contains(err.Error(), "keys in database 4: raise databases") {
			t.Fatalf("%s: %v", request, err)
		}
		run("5", "swapdb 4 3")
		if got := run("4", "swapdb 3 0", "get a"); got != "$1\r\n1" {
			t.Errorf("%s: a is %q", request, got)
		}
	}
}

func TestFailedCommandsOfAnAppendOnlyFileAreLogged(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("appendonly.aof", []byte(appendOnly("SET a x", "INCR a", "MULTI", "LPOP a", "EXEC")), 0o644); err != nil {
		t.Fatal(err)
	}
	c, exit := config.RedisServer([]string{"--port", "0", "--unixsocket", "s", "--maxmemory", "64mb", "--appendonly", "yes"}, nil)
	if exit != nil {
		t.Fatal(exit.Stderr)
	}
	var log strings.Builder
	n, err := New(t.Context(), c, slog.New(slog.NewTextHandler(&log, nil)), nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(n.Start(), n.Stop(context.Background())); err != nil || !strings.Contains(log.String(), `failed=2 first="[\"INCR\"`) {
		t.Errorf("got %v, and the log\n%s", err, &log)
	}
}
