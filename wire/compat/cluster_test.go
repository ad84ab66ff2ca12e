package compat

import (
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
)

// These tests connect to one of three nodes. Most keys are on the other two, and no client may notice that.

// clusterFiles lists memcached's own tests of storage and retrieval. It omits evictions, issue_104, issue_14,
// issue_163, issue_183, issue_29, issue_42, issue_61 and stats. Those tests expect the statistics to cover all their
// requests, but a node reports only its own statistics.
const clusterFiles = `binary binary-get bogus-commands cas chunked-items expirations flags flush-all getandtouch getset incrdecr issue_108 issue_152
	issue_192 issue_3 issue_41 issue_68 issue_70 metaget multiversioning noreply quit strtol-testing touch`

// startNodes starts a cluster of three nodes, and returns them. Node i also serves Redis, at redis[i].
func startNodes(t *testing.T, args ...string) (nodes []*server, redis []string) {
	t.Helper()
	panda := subject(t, v1618)
	if panda.original {
		t.Skip("memcached has no clusters")
	}
	var admins []string
	order := func(i int, words ...string) string {
		out, err := run(t, exec.Command(panda.path, append([]string{"cluster", "--at", admins[i]}, words...)...), startLimit)
		if err != nil {
			t.Fatalf("panda cluster %s: %v\n%s", words, err, out)
		}
		return strings.TrimSpace(out)
	}
	first := ""
	for i := range 3 {
		port := func() string { return ports.Address(t) }
		s, links := &server{network: "tcp", address: port(), output: &output{}, done: make(chan struct{})}, ports.Address(t)
		redis, admins = append(redis, port()), append(admins, port())
		s.run(t, exec.Command(panda.path, append([]string{"serve", "--compat", string(v1618), "--listen", s.address, "--redis-listen", redis[i], "--admin", admins[i],
			"--unix-socket", filepath.Join(t.TempDir(), "socket"), // binary.t expects a Unix socket in the statistics
			"--cluster-listen", links, "--cluster-dir", t.TempDir(), "--set", fmt.Sprint("cluster.host=", i)}, args...)...))
		s.await(t)
		if nodes = append(nodes, s); i == 0 {
			first = links
			order(0, "init")
		} else {
			order(i, "join", "--wait", first, order(0, "token"))
		}
	}
	return nodes, redis
}

// clusterLibrary patches the shared library of memcached's tests. With the patch, a test that needs no server flags
// uses the library's support for an already running server. Tests also sleep instead of moving the clock, because each
// node has its own clock.
var clusterLibrary = strings.NewReplacer(
	"if ($ENV{T_MEMD_USE_DAEMON}) {", "if (($args // '') !~ /ext_path|-[BCFIR]/) {",
	"sub mem_move_time {", "sub mem_move_time { select undef, undef, undef, $_[1]; } sub mem_move_clock {",
)

// TestClusterSuite runs memcached's own tests.
func TestClusterSuite(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	perl := tool(t, "perl")
	work := suiteWork(t, peer(t, "memcached-1.6.18", "t"))
	own := filepath.Join(work, "own")
	if err := os.CopyFS(own, os.DirFS(filepath.Join(work, "t"))); err != nil {
		t.Fatal(err)
	}
	library := filepath.Join(own, "lib", "MemcachedTest.pm")
	text, err := os.ReadFile(library)
	changed := clusterLibrary.Replace(string(text))
	if err == nil {
		err = os.WriteFile(library, []byte(changed), 0o600)
	}
	if err != nil || len(changed) < len(text)+60 {
		t.Fatalf("the suite's shared library is not the expected version: %v", err)
	}
	nodes, _ := startNodes(t)
	for i, name := range strings.Fields(clusterFiles) {
		t.Run(name, func(t *testing.T) {
			attempt := func() suiteResult {
				c := nodes[0].client(t)
				c.send("flush_all\r\n")
				c.expect("OK\r\n")
				command := exec.Command(perl, filepath.Join("own", name+".t"))
				command.Dir = work
				command.Env = append(suiteEnvironment(t, name), "T_MEMD_USE_DAEMON="+nodes[i%len(nodes)].address)
				began := time.Now()
				text, err := run(t, command, 4*suiteLimit) // a request passes through several processes, and each waits for a core
				r := parseTAP(text)
				r.err, r.took = err, time.Since(began)
				return r
			}
			r := attempt()
			if r.racedWithFlush() {
				t.Logf("first attempt: %s", r.tail())
				r = attempt()
			}
			if !r.passed() {
				t.Errorf("%s\n%s", r.summary(), r.tail())
			}
		})
	}
}

// TestClusterClients runs pymemcache's integration tests, memccapable, and the client programs.
func TestClusterClients(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	nodes, _ := startNodes(t)
	t.Run("pymemcache", func(t *testing.T) { testPymemcache(t, nodes[0]) })
	t.Run("memccapable", func(t *testing.T) { testMemccapable(t, nodes[1]) })
	for i, d := range dialects {
		if d.datagram {
			continue // UDP requests see only the keys of the node that receives them; see docs/differences.md
		}
		t.Run(d.name, func(t *testing.T) {
			testenv.LongOnly(t)
			c := nodes[0].client(t)
			c.send("flush_all\r\n")
			c.expect("OK\r\n")
			for i := range 2000 { // some clients expect their node's statistics to show as many items as they have stored
				c.send(fmt.Sprintf("set other%d 0 0 1 noreply\r\nx\r\n", i))
			}
			d.crossing(t, nodes[i%len(nodes)], d.command(t))
		})
	}
}

// TestClusterRedisClients runs programs that use the Redis Cluster clients of go-redis, redis-py and Jedis.
func TestClusterRedisClients(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	config := filepath.Join(t.TempDir(), "redis.conf")
	if err := os.WriteFile(config, []byte("cluster-enabled yes\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, redis := startNodes(t, "--set", "redis.config="+config)
	_, port, _ := net.SplitHostPort(redis[1])
	clients := []string{"cluster-python"}
	if testenv.Long() {
		clients = append(clients, "cluster-go", "cluster-java")
	}
	runRedisScript(t, "redis-clients.sh", append([]string{"127.0.0.1", port}, clients...)...)
}
