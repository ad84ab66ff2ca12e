package appliance

import (
	"errors"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/appliance/backup"
	"github.com/pandabeardb/panda/appliance/status"
	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

func TestInterruptedLoadOutlastsARestart(t *testing.T) {
	testenv.Slow(t)
	master := startSettings(t, "redis.listen", ports.Address(t))
	redisClient(t, master).Call("mset", "a", "1", "b", "2")
	for _, kept := range [][]string{{"persist.mode", "log"}, {"persist.mode", "snapshot"}, {"persist.mode", "log", "memory.file", filepath.Join(t.TempDir(), "memory")}} {
		set := append(kept, "persist.folder", t.TempDir(), "memory.limit", "16MB", "redis.listen", ports.Address(t))
		n := startSettings(t, set...)
		restart := func() {
			n.saveAtEnd()
			end(t, n)
			n = startSettings(t, set...)
		}
		redisClient(t, n).Call("set", "a", "1")
		if err := n.redis.beginLoad(); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			restart()
			wantReply(t, redisClient(t, n), "-LOADING", "get", "b")
			exchange(t, dial(t, n.Addrs()[0]), "get a\r\ndelete b\r\n", "END\r\nSERVER_ERROR the data is incomplete")
		}
		host, port, _ := net.SplitHostPort(redisAddr(master).String())
		c := redisClient(t, n)
		c.Call("replicaof", host, port)
		testenv.Await(t, "the load", func() bool { return string(c.Call("get", "b")) == "$1\r\n2\r\n" })
		c.Call("replicaof", "no", "one")
		restart()
		wantReply(t, redisClient(t, n), ":2", "dbsize")
	}
}

func TestJoiningEndsAnInterruptedLoad(t *testing.T) {
	var nodes []*Node
	for _, host := range []string{"first", "second"} {
		n := startMember(t, host, "redis.listen", ports.Address(t))
		if err := n.redis.beginLoad(); err != nil {
			t.Fatal(err)
		}
		nodes = append(nodes, n)
	}
	if err := nodes[0].member.Init(1); err != nil {
		t.Fatal(err)
	}
	joinTo(t, nodes[1], nodes[0])
	testenv.Await(t, "the end of the refusals", func() bool { return !nodes[1].redis.server.HasPartialData() })
	if !nodes[0].redis.server.HasPartialData() {
		t.Error("the first node serves its partial data")
	}
	if nodes[1].redis.beginLoad() == nil {
		t.Error("a member begins a load")
	}
}

func TestPartialKeysAreNotBackedUp(t *testing.T) {
	archive := filepath.Join(t.TempDir(), "archive")
	n := startSettings(t, "persist.mode", "log", "persist.folder", t.TempDir(), "archive.folder", archive, "redis.listen", ports.Address(t))
	n.listenBackups()
	dial := func() (net.Conn, error) {
		client, server := net.Pipe()
		go n.backups.service.Load().Serve(server, true)
		return client, nil
	}
	take := func() error {
		_, err := backup.Take(t.Context(), dial, t.TempDir(), backup.Parts{Keys: true}, new(backup.Progress), func(string) {})
		return err
	}
	state := func() status.Archive { return n.backups.archiveStatus()[0] }
	isArchivedSince := func(began time.Time) func() bool {
		return func() bool { return state().BackupMS >= began.UnixMilli() && state().Failure == "" }
	}
	testenv.Await(t, "the first copy", isArchivedSince(time.UnixMilli(1)))

	began := time.Now()
	if err := errors.Join(n.redis.beginLoad(), n.redis.endLoad()); err != nil {
		t.Fatal(err)
	}
	testenv.Await(t, "a new copy after a short load", isArchivedSince(began))

	if err := n.redis.beginLoad(); err != nil {
		t.Fatal(err)
	}
	if err := take(); err == nil || !strings.Contains(err.Error(), "incomplete") {
		t.Errorf("a backup during a load: %v", err)
	}
	testenv.Await(t, "the archive's failure", func() bool { return strings.Contains(state().Failure, "incomplete") })
	if err := errors.Join(n.redis.endLoad(), take()); err != nil {
		t.Errorf("a backup after a load: %v", err)
	}
}

func TestMemcacheSeesNoPartialKeys(t *testing.T) {
	n := startSettings(t, "redis.listen", ports.Address(t))
	apart := startSettings(t, "redis.listen", ports.Address(t), "redis.share_keys", "off")
	begun := dial(t, n.Addrs()[0])
	exchange(t, begun, "set a 0 0 1\r\n1\r\nadd b 0 0 2\r\nx", "STORED\r\n")
	if err := errors.Join(n.redis.beginLoad(), apart.redis.beginLoad()); err != nil {
		t.Fatal(err)
	}
	exchange(t, begun, "x\r\nget a\r\nmg a v\r\nme a\r\n", "NOT_STORED\r\nEND\r\nEN\r\nEN\r\n")
	for _, write := range []string{"add b 0 0 1\r\nx", "set a 0 0 1\r\nx", "cas a 0 0 1 1\r\nx", "incr a 1", "delete a", "gat 1 a", "mg b N1", "ma b N1", "flush_all"} {
		if got := talk("tcp", n.Addrs()[0].String(), write); !strings.HasPrefix(got, "SERVER_ERROR the data is incomplete") {
			t.Errorf("%q: %q", write, got)
		}
	}
	exchange(t, dial(t, apart.Addrs()[0]), "add a 0 0 1\r\n1\r\nincr a 1\r\n", "STORED\r\n2\r\n")
	if err := n.redis.endLoad(); err != nil {
		t.Fatal(err)
	}
	exchange(t, begun, "incr a 1\r\nget b\r\n", "2\r\nEND\r\n")
}
