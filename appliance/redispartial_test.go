package appliance

import (
	"net"
	"path/filepath"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

func TestInterruptedLoadOutlastsARestart(t *testing.T) {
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
