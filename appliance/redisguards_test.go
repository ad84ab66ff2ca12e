package appliance

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// logBuffer collects a node's log.
type logBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *logBuffer) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

func (l *logBuffer) has(text string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Contains(l.text.String(), text)
}

// redisSettings returns the settings of a node that serves Redis with a redis.conf.
func redisSettings(t *testing.T, conf string, more ...string) []string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "redis.conf")
	if err := os.WriteFile(name, []byte(conf+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return append([]string{"redis.listen", ports.Address(t), "redis.config", name}, more...)
}

// startLogged starts a node with memcache and Redis, and collects its log.
func startLogged(t *testing.T, conf string, more ...string) (*Node, *logBuffer) {
	t.Helper()
	set := append([]string{"loops", "2", "admin.address", "", "memcache.listen", "127.0.0.1", "memcache.port", "-1"}, redisSettings(t, conf, more...)...)
	log := new(logBuffer)
	n, err := New(t.Context(), serveConfig(t, set...), slog.New(slog.NewTextHandler(log, nil)), nil)
	if err == nil {
		err = n.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	n.logStart()
	t.Cleanup(func() { end(t, n) })
	return n, log
}

func redisAddr(n *Node) net.Addr { return n.addrs[len(n.addrs)-1] }

func redisClient(t *testing.T, n *Node) *redistest.Client {
	return redistest.Connect(t, "tcp", redisAddr(n).String())
}

// wantReply checks that a reply contains a text.
func wantReply(t *testing.T, c *redistest.Client, want string, args ...string) {
	t.Helper()
	if got := string(c.Call(args...)); !strings.Contains(got, want) {
		t.Errorf("%.200q got the reply %.200q, want %q", args, got, want)
	}
}

func TestHTTPRequestClosesRedisConnection(t *testing.T) {
	n, log := startLogged(t, "")
	member := startMember(t, "host", redisSettings(t, "")...)
	if err := member.member.Init(1); err != nil {
		t.Fatal(err)
	}
	for _, node := range []*Node{n, member} {
		c := redisClient(t, node)
		c.Call("set", "k", "kept")
		for _, head := range []string{"POST / HTTP/1.1", "post /", "PUT / HTTP/1.1\r\nHost: localhost", "GET / HTTP/1.1\r\nhOsT: x"} {
			if got := talk("tcp", redisAddr(node).String(), head, "", "flushall"); strings.Contains(got, "+OK") {
				t.Errorf("%q is answered %q", head, got)
			}
			wantReply(t, c, "kept", "get", "k")
		}
	}
	if !log.has("POST or Host:") {
		t.Error("the log does not give the reason")
	}
}

func TestMemcacheCannotReachKeysBehindALogin(t *testing.T) {
	n, log := startLogged(t, "requirepass secret")
	if !log.has("memcache and Redis have separate keys") {
		t.Error("the startup log does not say that the keys are separate")
	}
	r, m := redisClient(t, n), dial(t, n.addrs[0])
	r.Pipeline([]string{"auth", "secret"}, []string{"mset", "both", "private", "count", "7"}, []string{"rpush", "list", "a"})
	exchange(t, m, "get both\r\ngat 1 both\r\nmg both v\r\nme both\r\ntouch both 1\r\nincr count 1\r\nma count\r\nappend both 0 0 1\r\nx\r\ndelete list\r\nmd both\r\n",
		"END\r\nEND\r\nEN\r\nEN\r\nNOT_FOUND\r\nNOT_FOUND\r\nNF\r\nNOT_STORED\r\nNOT_FOUND\r\nNF\r\n")
	exchange(t, m, "add both 0 0 3\r\nown\r\nms planted 1\r\nx\r\nget both\r\n", "STORED\r\nHD\r\nVALUE both 0 3\r\nown\r\nEND\r\n")
	for _, list := range []string{"lru_crawler metadump all", "lru_crawler mgdump all", "stats cachedump 1 0"} {
		if got := talk("tcp", n.addrs[0].String(), list); !strings.Contains(got, "planted") || strings.Contains(got, "count") || strings.Contains(got, "list") {
			t.Errorf("%s shows %q", list, got)
		}
	}
	wantReply(t, r, ":0", "exists", "planted")
	exchange(t, m, "cache_memlimit 8\r\n", "MEMLIMIT_ADJUST_FAILED the memory also holds Redis's keys, which need a login\r\n")
	exchange(t, m, "flush_all\r\nget both planted\r\nset after 0 0 1\r\nx\r\n", "OK\r\nEND\r\nSTORED\r\n")
	wantReply(t, r, "private\r\n$1\r\n7", "mget", "both", "count")
	wantReply(t, r, ":3", "dbsize")
	wantReply(t, r, "+OK", "flushall")
	exchange(t, m, "get after\r\n", "VALUE after 0 1\r\nx\r\nEND\r\n")
}

func TestWatchDoesNotShowRedisKeysBehindALogin(t *testing.T) {
	n, _ := startLogged(t, "requirepass secret\nmaxmemory-policy allkeys-lru", "memory.limit", "8MB")
	watcher, r, m := dial(t, n.addrs[0]), redisClient(t, n), dial(t, n.addrs[0])
	exchange(t, watcher, "watch evictions mutations\r\n", "OK\r\n")
	r.Call("auth", "secret")
	for i := range 200 {
		r.Call("set", fmt.Sprint("private", i), strings.Repeat("x", 100_000))
	}
	n.effects.Flush()
	seen, b := "", make([]byte, 1<<16)
	for range 2 { // the second line comes after all evictions
		exchange(t, m, "set own 0 0 1\r\nx\r\n", "STORED\r\n")
		k, err := watcher.Read(b)
		if seen += string(b[:k]); err != nil {
			t.Fatal(err)
		}
	}
	if n.store.Stats().Evictions == 0 || !strings.Contains(seen, "key=own") || strings.Contains(seen, "private") {
		t.Errorf("after %d evictions the watcher has seen %.300q", n.store.Stats().Evictions, seen)
	}
}

func TestSharingFollowsRedisUsers(t *testing.T) {
	n, log := startLogged(t, "")
	r, m := redisClient(t, n), dial(t, n.addrs[0])
	const both = "VALUE item 5 1\r\ni\r\nVALUE key 0 1\r\nk\r\nEND\r\n"
	exchange(t, m, "set item 5 0 1\r\ni\r\n", "STORED\r\n")
	r.Call("set", "key", "k")
	for _, rules := range [][2]string{
		{"config set requirepass secret", "acl setuser default nopass"},
		{"acl setuser default resetkeys ~public:*", "acl setuser default allkeys"},
	} {
		exchange(t, m, "get item key\r\n", both)
		wantReply(t, r, "+OK", strings.Fields(rules[0])...)
		exchange(t, m, "get item key\r\n", "VALUE item 5 1\r\ni\r\nEND\r\n")
		wantReply(t, r, "+OK", strings.Fields(rules[1])...)
	}
	exchange(t, m, "get item key\r\n", both)
	if !log.has("share their keys") || !log.has("have separate keys") {
		t.Error("the log does not mention both modes")
	}

	n, log = startLogged(t, "requirepass secret", "redis.share_keys", "on")
	redisClient(t, n).Pipeline([]string{"auth", "secret"}, []string{"set", "key", "k"})
	exchange(t, dial(t, n.addrs[0]), "get key\r\n", "VALUE key 0 1\r\nk\r\nEND\r\n")
	if !log.has("without its password") {
		t.Error("no warning that the password is bypassed")
	}
}

// TestSeparateKeysOutliveRestarts begins with data that was stored while the keys were shared.
func TestSeparateKeysOutliveRestarts(t *testing.T) {
	data := t.TempDir()
	run := func(conf, requests, replies string) {
		t.Helper()
		n, _ := startLogged(t, conf, "persist.mode", "log", "persist.folder", data)
		r := redisClient(t, n)
		r.Pipeline([]string{"auth", "secret"}, []string{"incr", "starts"})
		exchange(t, dial(t, n.addrs[0]), requests, replies)
		end(t, n)
	}
	const login = "requirepass secret"
	run("", "set old 0 0 1\r\no\r\nset unread 0 0 1\r\nu\r\n", "STORED\r\nSTORED\r\n")
	run(login, "get old starts\r\nset new 0 0 1\r\nn\r\n", "VALUE old 0 1\r\no\r\nEND\r\nSTORED\r\n")
	run(login, "get new\r\nflush_all\r\nset last 0 0 1\r\nl\r\n", "VALUE new 0 1\r\nn\r\nEND\r\nOK\r\nSTORED\r\n")
	run(login, "get old unread new\r\n", "END\r\n")
	run("", "get old last starts\r\n", "VALUE last 0 1\r\nl\r\nVALUE starts 0 1\r\n5\r\nEND\r\n")
}

func TestPipelineWrittenBeforeReading(t *testing.T) {
	n, log := startLogged(t, "")
	value := strings.Repeat("v", 10_000)
	pair := fmt.Sprintf("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$%d\r\n%s\r\nGET k\r\n", len(value), value)
	exchange(t, dial(t, redisAddr(n)), strings.Repeat(pair, 3000), strings.Repeat("+OK\r\n$10000\r\n"+value+"\r\n", 3000))

	admin := redisClient(t, n)
	for _, limit := range [][3]string{
		{"client-output-buffer-limit", "normal 1mb 0 0", "output buffer limits"},
		{"client-output-buffer-limit", "normal 0 0 0", ""},
		{"maxmemory-clients", "1mb", "memory for unread replies is used up"},
	} {
		if wantReply(t, admin, "+OK", "config", "set", limit[0], limit[1]); limit[2] == "" {
			continue
		}
		c := dial(t, redisAddr(n))
		io.WriteString(c, strings.Repeat("GET k\r\n", 5000))
		testenv.Await(t, "a line in the log", func() bool { return log.has(limit[2]) })
		if got, _ := io.Copy(io.Discard, c); got >= 5000*10_000 {
			t.Errorf("%s: all replies arrived", limit[0])
		}
	}

	c := dial(t, redisAddr(n))
	io.WriteString(c, "MGET"+strings.Repeat(" k", 20_000)+"\r\n")
	if got, _ := io.Copy(io.Discard, c); got > 0 || !log.has("one reply is larger") {
		t.Errorf("%d bytes of a 200 MB reply arrived", got)
	}
}

// inShortFolder changes to a working directory whose path is short enough for a socket.
func inShortFolder(t *testing.T) string {
	dir, err := os.MkdirTemp("", "panda")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	t.Chdir(dir)
	return dir
}

// folderContents maps the paths below the working directory to the files' contents.
func folderContents() map[string]string {
	files := map[string]string{}
	filepath.WalkDir(".", func(name string, _ os.DirEntry, _ error) error {
		b, _ := os.ReadFile(name)
		files[name] = string(b)
		return nil
	})
	return files
}

func TestDataThatCannotBeHeldStopsTheStart(t *testing.T) {
	const head, tail = "REDIS0010\xfe\x00\x00\x01a\x01b", "\xff\x00\x00\x00\x00\x00\x00\x00\x00"
	const commands = "appendonlydir/appendonly.aof.1.incr.aof"
	for name, c := range map[string]struct{ file, text, want string }{
		"array":           {"dump.rdb", head + "\x1c\x01k\x00" + tail, "this server lacks"},
		"module value":    {"dump.rdb", head + "\x07\x01m\x81\x00\x00\x00\x00\x00\x00\x00\x00\x05\x03abc\x00" + tail, "module"},
		"database 20":     {"dump.rdb", head + "\xfe\x14\x00\x01c\x01d" + tail, "raise databases"},
		"unknown command": {commands, appendOnly("SET a b", "JSON.SET doc . 1"), "JSON.SET"},
		"option in EXEC":  {commands, appendOnly("MULTI", "SET a b", "XADD x IDMPAUTO p 1-1 f v w", "EXEC"), "Invalid stream ID"},
		"SELECT 20":       {commands, appendOnly("SELECT 20", "SET a b"), "out of range"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := inShortFolder(t)
			if c.file == commands {
				os.Mkdir("appendonlydir", 0o755)
				os.WriteFile("appendonlydir/appendonly.aof.manifest", []byte("file appendonly.aof.1.incr.aof seq 1 type i\n"), 0o644)
			}
			os.WriteFile(c.file, []byte(c.text), 0o644)
			before := folderContents()
			n, err := redisNode(t, dir, "--appendonly", "yes")
			if !errors.Is(err, ErrDump) || !strings.Contains(err.Error(), c.want) {
				t.Errorf("the start: %.300v", err)
			}
			if b, _ := os.ReadFile(c.file); string(b) != c.text { // as a kill would leave it
				t.Errorf("%s is not in its place during the start", c.file)
			}
			if err := n.abandon(); err != nil {
				t.Error(err)
			}
			if after := folderContents(); fmt.Sprint(after) != fmt.Sprint(before) {
				t.Errorf("the folder has changed: %.50q", after)
			}
		})
	}
}

func TestReplicaRefusesAMasterThatItCannotHold(t *testing.T) {
	port := ports.Free(t)
	master := redistest.Start(t, "--port", port, "--bind", "127.0.0.1", "--repl-diskless-sync-delay", "0", "--databases", "32").Dial()
	n, log := startLogged(t, "")
	r := redisClient(t, n)
	link := func() string { return string(r.Call("info", "replication")) }

	r.Call("set", "own", "data")
	master.Call("select", "20")
	master.Call("set", "k", "v")
	r.Call("replicaof", "127.0.0.1", port)
	testenv.Await(t, "the refusal of the dump", func() bool { return log.has("uses database 20") })
	wantReply(t, r, "data", "get", "own")

	r.Call("replicaof", "no", "one")
	master.Call("flushall")
	master.Call("select", "21")
	r.Call("replicaof", "127.0.0.1", port)
	testenv.Await(t, "a link", func() bool { return strings.Contains(link(), "master_link_status:up") })
	testenv.Await(t, "the refusal of the command", func() bool {
		master.Call("set", "k", "v")
		return log.has("uses database 21") && strings.Contains(link(), "master_link_status:down")
	})
	r.Call("replicaof", "no", "one")
}

func TestBGREWRITEAOFTakesASnapshot(t *testing.T) {
	n, _ := startLogged(t, "", "persist.mode", "log", "persist.folder", t.TempDir())
	r := redisClient(t, n)
	r.Call("set", "k", "v")
	wantReply(t, r, "rewriting started", "bgrewriteaof")
	testenv.Await(t, "the rewrite", func() bool {
		return strings.Contains(string(r.Call("info", "persistence")), "aof_rewrite_in_progress:0")
	})
	wantReply(t, r, "aof_last_bgrewrite_status:ok\r\naof_rewrites:1", "info", "persistence")
	if s := n.keyspace.Stats().Snapshot; s.Taken != 1 || s.Items != 1 {
		t.Errorf("snapshots: %+v", s)
	}
}
