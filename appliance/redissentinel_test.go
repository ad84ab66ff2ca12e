package appliance

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// TestSentinel checks that Redis's own Sentinel promotes a replica after the master has stopped.
func TestSentinel(t *testing.T) {
	program, err := exec.LookPath("redis-server")
	if err != nil {
		t.Skip("redis-server is not installed")
	}
	dir, err := os.MkdirTemp("", "panda") // a socket's path must be short
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	t.Chdir(dir)
	port := [3]string{ports.Free(t), ports.Free(t), ports.Free(t)}
	start := func(i int, more ...string) *Node {
		t.Helper()
		own := filepath.Join(dir, fmt.Sprint(i))
		if err := os.Mkdir(own, 0o700); err != nil {
			t.Fatal(err)
		}
		n, err := redisNode(t, own, append([]string{"--port", port[i], "--bind", "127.0.0.1", "--save", ""}, more...)...)
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	master := start(0)
	m := redistest.Connect(t, "tcp", "127.0.0.1:"+port[0])
	m.Call("set", "key", "value")
	replica := start(1, "--replicaof", "127.0.0.1 "+port[0])
	defer replica.Stop(context.Background())
	testenv.Await(t, "the replica", func() bool { return string(m.Call("wait", "1", "100")) == ":1\r\n" })

	settings := fmt.Sprintf("port %s\nbind 127.0.0.1\ndir %s\nsentinel monitor m 127.0.0.1 %s 1\nsentinel down-after-milliseconds m 500\nsentinel failover-timeout m 10000\n", port[2], dir, port[0])
	if err := os.WriteFile("sentinel.conf", []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}
	sentinel := exec.Command(program, "sentinel.conf", "--sentinel")
	if err := sentinel.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		sentinel.Process.Kill()
		sentinel.Wait()
	}()
	testenv.Await(t, "the sentinel", func() bool {
		c, err := net.DialTimeout("tcp", "127.0.0.1:"+port[2], time.Second)
		if err == nil {
			c.Close()
		}
		return err == nil
	})
	s := redistest.Connect(t, "tcp", "127.0.0.1:"+port[2])
	testenv.Await(t, "the sentinel to discover the replica", func() bool { // it promotes only a replica whose INFO it has read
		return strings.Contains(string(s.Call("sentinel", "replicas", "m")), "master-link-status\r\n$2\r\nok")
	})
	if err := master.Stop(context.Background()); err != nil {
		t.Error(err)
	}
	testenv.Await(t, "another master", func() bool {
		v := s.Value("sentinel", "get-master-addr-by-name", "m")
		return len(v.Values) == 2 && string(v.Values[1].Text) == port[1]
	})
	next := redistest.Connect(t, "tcp", "127.0.0.1:"+port[1])
	if got := fmt.Sprintf("%s%s", next.Call("get", "key"), next.Call("set", "key", "x")); got != "$5\r\nvalue\r\n+OK\r\n" {
		t.Errorf("the new master says %q", got)
	}
}

// In a cluster with one owner, every node gives Sentinel clients the owner's address, and announces a new owner.
func TestNodesAnswerAsSentinels(t *testing.T) {
	testenv.Slow(t)
	nodes := startOneOwner(t, "", func(*redistest.Client) {}, "cluster.sentinel_listen", "127.0.0.1:0", "cluster.sentinel_master", "jobs")
	port := func(n *Node) string { return fmt.Sprint(redisAddr(n).(*net.TCPAddr).Port) }
	var clients []*redistest.Client
	for _, n := range nodes {
		c := redistest.Connect(t, "tcp", n.sentinelAt())
		wantReply(t, c, port(nodes[0]), "sentinel", "get-master-addr-by-name", "jobs")
		testenv.Await(t, "the other sentinels", func() bool { return len(c.Value("sentinel", "sentinels", "jobs").Values) == 2 })
		clients = append(clients, c)
	}
	replica := redisClient(t, nodes[1])
	wantReply(t, replica, "slave\r\n$9\r\n127.0.0.1\r\n:"+port(nodes[0])+"\r\n$9\r\nconnected", "role")
	wantReply(t, replica, "role:slave\r\nmaster_host:127.0.0.1\r\nmaster_port:"+port(nodes[0])+"\r\nmaster_link_status:up", "info", "replication")
	wantReply(t, replica, "replica", "hello")
	wantReply(t, clients[2], ":1", "subscribe", "+switch-master")
	end(t, nodes[0])
	wantPush(t, clients[2], "jobs 127.0.0.1 "+port(nodes[0])+" 127.0.0.1 ")
	testenv.Await(t, "the same announcement on the other node", func() bool {
		return string(clients[1].Value("sentinel", "get-master-addr-by-name", "jobs").Values[1].Text) != port(nodes[0])
	})
	owner := clients[1].Value("sentinel", "get-master-addr-by-name", "jobs").Values
	wantReply(t, redistest.Connect(t, "tcp", net.JoinHostPort(string(owner[0].Text), string(owner[1].Text))), "$6\r\nmaster", "role")
}

func TestSentinelUser(t *testing.T) {
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte("word\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	n := startMember(t, "host", "cluster.sentinel_listen", "127.0.0.1:0", "cluster.sentinel_user", "watcher", "cluster.sentinel_password_file", secret)
	c := redistest.Connect(t, "tcp", n.sentinelAt())
	wantReply(t, c, "WRONGPASS", "auth", "word")
	wantReply(t, c, "NOAUTH", "ping")
	wantReply(t, c, "+OK", "auth", "watcher", "word")
}
