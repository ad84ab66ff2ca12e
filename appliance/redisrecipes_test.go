package appliance

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/internal/testenv"
)

// A redisHome runs redis-server from a configuration file without save points, so that a stop writes no dump. Its dir
// is "old" at first, and "new" exists too.
type redisHome struct {
	t    *testing.T
	dir  string
	node *Node
}

func newRedisHome(t *testing.T, appendOnly string) *redisHome {
	dir, err := os.MkdirTemp("", "panda") // a socket's path must be short
	h := &redisHome{t: t, dir: dir}
	h.must(err)
	t.Cleanup(func() {
		h.stop()
		os.RemoveAll(dir)
	})
	t.Chdir(dir)
	h.must(errors.Join(os.Mkdir("old", 0o755), os.Mkdir("new", 0o755)))
	h.write("redis.conf", "port 0\nmaxmemory 64mb\nsave \"\"\nenable-protected-configs yes\nunixsocket "+h.path("s")+"\ndir "+h.path("old")+"\nappendonly "+appendOnly+"\n")
	return h
}

func (h *redisHome) path(name string) string { return filepath.Join(h.dir, name) }

func (h *redisHome) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h *redisHome) write(name, text string) {
	h.t.Helper()
	h.must(os.MkdirAll(filepath.Dir(h.path(name)), 0o755))
	h.must(os.WriteFile(h.path(name), []byte(text), 0o644))
}

func (h *redisHome) open(args ...string) (*Node, error) {
	c, exit := config.RedisServer(append([]string{h.path("redis.conf")}, args...), nil)
	if exit != nil {
		return nil, errors.New(exit.Stderr)
	}
	return New(context.Background(), c, slog.New(slog.DiscardHandler), nil)
}

func (h *redisHome) restart(args ...string) {
	h.t.Helper()
	h.stop()
	n, err := h.open(args...)
	h.must(err)
	h.node = n
	h.must(n.Start())
}

func (h *redisHome) stop() {
	if n := h.node; n != nil {
		h.node = nil
		h.must(n.Stop(context.Background()))
	}
}

// do sends requests that must succeed. In them, @ stands for the home directory.
func (h *redisHome) do(requests ...string) {
	h.t.Helper()
	for _, r := range requests {
		if got := askRedis(h.t, h.dir, strings.ReplaceAll(r, "@", h.dir)); got[0] == '-' {
			h.t.Fatalf("%s: %s", r, got)
		}
	}
}

func (h *redisHome) expect(value string) {
	h.t.Helper()
	if got := askRedis(h.t, h.dir, "get a"); !strings.HasSuffix(got, "\n"+value) {
		h.t.Fatalf("a is %q, want %q", got, value)
	}
}

func (h *redisHome) awaitRewrite() {
	testenv.Await(h.t, "the end of the rewrite", func() bool {
		return strings.Contains(askRedis(h.t, h.dir, "info persistence"), "aof_rewrite_in_progress:0\r\naof_rewrite_scheduled:0")
	})
}

// dumpWithA is a dump in which the key a has the value 0.
const dumpWithA = "REDIS0010\xfe\x00\x00\x01a\x010\xff\x00\x00\x00\x00\x00\x00\x00\x00"

func TestRedisLogFollowsItsParameters(t *testing.T) {
	for name, c := range map[string]struct {
		requests []string
		between  func(h *redisHome) // runs while the server is stopped
	}{
		"dir":                {requests: []string{"config set dir @/new", "config rewrite"}},
		"dir behind a link":  {requests: []string{"config set dir @/link", "save", "config rewrite"}},
		"dir with a dump":    {requests: []string{"config set dir @/new dbfilename other.rdb", "config rewrite"}},
		"dbfilename of dump": {requests: []string{"config set dbfilename other.rdb", "config rewrite"}},
		"dir in an edited file": {[]string{"config set dir @/new", "bgrewriteaof"}, func(h *redisHome) {
			h.write("redis.conf", "port 0\nappendonly yes\nunixsocket "+h.path("s")+"\ndir "+h.path("new"))
		}},
		"moved by hand": {[]string{"config set dir @/new", "save", "config rewrite"}, func(h *redisHome) {
			h.must(os.Rename(h.path("old/appendonlydir"), h.path("new/appendonlydir")))
		}},
		"interrupted copies": {[]string{"config set dir @/new", "config rewrite"}, func(h *redisHome) {
			h.write("new/appendonlydir.staging/KEYSPACE", "partial")
			h.must(copyFolder(h.path("old/appendonlydir"), h.path("new/appendonlydir")))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			h := newRedisHome(t, "yes")
			h.must(os.Symlink("new", "link"))
			h.write("old/other.rdb", dumpWithA)
			h.write("new/other.rdb", dumpWithA)
			h.restart()
			h.do("set a 1")
			h.do(c.requests...)
			h.do("set a 2")
			if h.stop(); c.between != nil {
				c.between(h)
			}
			h.restart()
			h.expect("2")
			h.do("set a 3")
			h.restart()
			h.expect("3")
		})
	}
}

func TestRedisLogThatCannotMove(t *testing.T) {
	h := newRedisHome(t, "yes")
	h.write("new/appendonlydir/KEYSPACE", "")
	h.restart()
	h.do("config set dir @/new")
	expectRedis(t, h.dir, "config rewrite", "holds another log")
	expectRedis(t, h.dir, "bgrewriteaof", "holds another log")
	h.must(os.RemoveAll(h.path("new/appendonlydir")))
	h.do("config rewrite")
	if _, err := h.open(); !errors.Is(err, ErrPersist) {
		t.Errorf("a start while the log is in use: %v", err)
	}
	h.stop()
	h.must(os.RemoveAll(h.path("old")))
	if _, err := h.open(); err == nil || !strings.Contains(err.Error(), "it is missing") {
		t.Errorf("a start without the log: %v", err)
	}
}

// The recipe for restoring a dump: start without the log, turn it on, and wait for the rewrite.
func TestRedisDumpReplacesEarlierLogs(t *testing.T) {
	for name, leaveLog := range map[string]func(h *redisHome){
		"panda's": func(h *redisHome) {
			h.restart("--appendonly", "yes")
			h.do("set a 1")
			h.stop()
		},
		"Redis 7's": func(h *redisHome) {
			h.write("old/appendonlydir/appendonly.aof.manifest", "file appendonly.aof.1.incr.aof seq 1 type i\n")
			h.write("old/appendonlydir/appendonly.aof.1.incr.aof", appendOnly("SET a 1"))
		},
		"Redis 6's": func(h *redisHome) { h.write("old/appendonly.aof", appendOnly("SET a 1")) },
	} {
		t.Run(name, func(t *testing.T) {
			h := newRedisHome(t, "no")
			h.write("old/dump.rdb", dumpWithA)
			leaveLog(h)
			h.restart()
			h.do("config set appendonly yes")
			h.awaitRewrite()
			h.do("config rewrite", "config set appendonly no") // the stop writes no dump, like a kill
			h.restart()
			h.expect("0")
		})
	}
}

func TestRedisDumpStandsInForTheLog(t *testing.T) {
	h := newRedisHome(t, "no")
	h.restart()
	h.do("set a 1", "config set appendonly yes")
	h.awaitRewrite()
	h.do("config set dir @/new")
	h.awaitRewrite()
	if !isThere(h.path("old/dump.rdb")) || !isThere(h.path("new/dump.rdb")) {
		t.Fatal("a rewrite ended without a dump")
	}
	h.do("config rewrite", "set a 2")
	conn, err := net.Dial("unix", h.path("s"))
	h.must(err)
	io.WriteString(conn, "shutdown nosave\r\n")
	<-h.node.ShutdownRequested()
	conn.Close()
	h.restart("--appendonly", "no")
	h.expect("2")

	h.write("new/folder/file", "")
	h.do("config set dbfilename folder appendonly yes")
	testenv.Await(t, "a failed rewrite", func() bool {
		return strings.Contains(askRedis(t, h.dir, "info persistence"), "aof_rewrite_scheduled:1")
	})
	h.do("config set appendonly no")
}

// A backup script may set dir back before its BGSAVE has ended.
func TestRedisDirChangesDuringADump(t *testing.T) {
	h := newRedisHome(t, "yes")
	h.restart()
	h.do("set a 1", "save", "set a 2", "config set dir @/new")
	saver := h.node.redis.saver
	disk, name, err := saver.File()
	h.must(err)
	h.write("new/temp.rdb", dumpWithA)
	h.do("config set dir @/old")
	h.must(saver.Whole(disk, "temp.rdb", name))
	h.restart()
	h.expect("2")
}
