package backup_test

import (
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/appliance/backup"
	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

// A hookedConn calls `before` ahead of each write.
type hookedConn struct {
	net.Conn
	before func(p []byte)
}

func (c hookedConn) Write(p []byte) (int, error) {
	c.before(p)
	return c.Conn.Write(p)
}

// A restore into a running node fails if another operation removes its keys, or brings in others.
func TestLiveRestoreBesideOtherOperations(t *testing.T) {
	n := startNode(t)
	r, dir := n.dialRedis(), filepath.Join(t.TempDir(), "backup")
	r.Pipeline([]string{"SET", "a", "1"}, []string{"SELECT", "1"}, []string{"SET", "b", "1"})
	panda(t, 0, "backup", dir, "--pid", n.id)
	b, err := backup.Open(dir)
	must(t, err)
	const atStart, atEnd = `"op":"restore"`, `"op":"cut"`
	for _, c := range []struct{ at, db, command, want string }{
		{atEnd, "0", "FLUSHDB", "during the restore"},
		{atEnd, "1", "FLUSHDB", "during the restore"},
		{atEnd, "1", "SWAPDB 1 2", "during the restore"},
		{atEnd, "2", "FLUSHDB", ""},
		{atStart, "0", "SET other 1", "has stored keys"},
		{atEnd, "0", "REPLICAOF 127.0.0.1 " + ports.Free(t), "read-only Redis replica"},
	} {
		r.Call("FLUSHALL")
		dial := func() (net.Conn, error) {
			conn, err := net.Dial("unix", "@panda/backup/"+n.id)
			return hookedConn{conn, func(p []byte) {
				if !strings.Contains(string(p), c.at) {
					return
				}
				for db, key := range []string{"a", "b"} {
					r.Call("SELECT", strconv.Itoa(db))
					testenv.Await(t, "the keys", func() bool { return c.at == atStart || numbers(r.Call("EXISTS", key))[0] == 1 })
				}
				r.Pipeline([]string{"SELECT", c.db}, strings.Fields(c.command))
			}}, err
		}
		_, err := b.RestoreLive(t.Context(), dial, false, false, new(backup.Progress))
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s in database %s: got %v, want %q", c.command, c.db, err, c.want)
		}
	}
	wantRefusal(t, "read-only Redis replica", "restore", dir, "--live", "--overwrite", "--pid", n.id)
}
