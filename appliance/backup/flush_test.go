package backup_test

import (
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/appliance/backup"
	"github.com/pandabeardb/panda/internal/testenv"
)

// An interruptedConn calls its function `interrupt` after it has read some bytes.
type interruptedConn struct {
	net.Conn
	left      int
	interrupt func()
}

func (c *interruptedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if c.left -= n; c.left < 0 && c.left+n >= 0 {
		c.interrupt()
	}
	return n, err
}

// TestFlushDuringTheScan checks flushes during the scan. A flush removes keys without producing an effect record for
// each key.
func TestFlushDuringTheScan(t *testing.T) {
	for _, share := range []string{"on", "off"} {
		n := startNode(t, "--set", "redis.share_keys="+share)
		memcache, r := n.dialMemcache(), n.dialRedis()
		for i := range 100 {
			memcache("set old"+strconv.Itoa(i)+" 0 0 30000\r\n"+strings.Repeat("x", 30000), 1)
		}
		r.Pipeline([]string{"SELECT", "1"}, []string{"MSET", "a", "1", "b", "1"})
		dial := func() (net.Conn, error) {
			conn, err := net.Dial("unix", "@panda/backup/"+n.id)
			return &interruptedConn{conn, 1 << 20, func() {
				memcache("flush_all\r\nset new 5 0 1\r\n1", 2)
				r.Pipeline([]string{"FLUSHDB"}, []string{"SET", "c", "1"})
			}}, err
		}
		dir := filepath.Join(t.TempDir(), "backup")
		if _, err := backup.Take(t.Context(), dial, dir, backup.Parts{Keys: true}, new(backup.Progress), func(string) {}); err != nil {
			t.Fatal(err)
		}
		memcache("flush_all", 1)
		r.Call("FLUSHALL")
		if out := panda(t, 0, "restore", dir, "--live", "--pid", n.id); !strings.HasPrefix(out, "restored 2 keys") {
			t.Errorf("sharing %s: %s", share, out)
		}
		if item, keys := memcache("get new", 1), numbers(r.Call("EXISTS", "c")); item != "VALUE new 5 1" || keys[0] != 1 {
			t.Errorf("sharing %s: got %q and %v", share, item, keys)
		}
	}
}

// A cutConn calls a function before it asks the node for the cut.
type cutConn struct {
	net.Conn
	beforeCut func()
}

func (c cutConn) Write(p []byte) (int, error) {
	if strings.Contains(string(p), `"cut"`) {
		c.beforeCut()
	}
	return c.Conn.Write(p)
}

// A script that is running at the moment of a backup is included whole, even if it renumbers the databases much later.
func TestScriptFlushesAfterTheCut(t *testing.T) {
	n := startNode(t)
	r, other := n.dialRedis(), n.dialRedis()
	r.Pipeline([]string{"CONFIG", "SET", "busy-reply-threshold", "10"}, []string{"SELECT", "1"}, []string{"MSET", "a", "1", "b", "1"})
	dial := func() (net.Conn, error) {
		conn, err := net.Dial("unix", "@panda/backup/"+n.id)
		return cutConn{conn, func() {
			r.Send("EVAL", `redis.call('set', 'a', 2) local began = os.clock() while os.clock() - began < 0.5 do end
				redis.call('flushdb') redis.call('set', 'new', 1) redis.call('select', 0) redis.call('set', 'done', 1)`, "0")
			testenv.Await(t, "the script", func() bool { return string(other.Call("EXISTS", "done")) != ":0\r\n" })
		}}, err
	}
	dir := filepath.Join(t.TempDir(), "backup")
	if _, err := backup.Take(t.Context(), dial, dir, backup.Parts{Keys: true}, new(backup.Progress), func(string) {}); err != nil {
		t.Fatal(err)
	}
	testenv.Await(t, "the script's end", func() bool { return string(other.Call("FLUSHALL")) == "+OK\r\n" })
	panda(t, 0, "restore", dir, "--live", "--pid", n.id)
	other.Call("SELECT", "1")
	if got := string(other.Call("KEYS", "*")); got != "*1\r\n$3\r\nnew\r\n" {
		t.Errorf("database 1 has %q", got)
	}
}
