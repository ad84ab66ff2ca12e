package appliance

import (
	"fmt"
	"hash/crc32"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
	"github.com/pandabeardb/panda/wire/redis/redistest"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// redisContents lists a server's function libraries, and each key with its type, expiry and a checksum of its value.
func redisContents(c *redistest.Client, databases int) (lines []string) {
	for _, library := range c.Value("FUNCTION", "LIST", "WITHCODE").Values {
		lines = append(lines, fmt.Sprintf("library %q", library.Values[len(library.Values)-1].Text))
	}
	for db := range databases {
		c.Call("SELECT", fmt.Sprint(db))
		for _, name := range c.Value("KEYS", "*").Values {
			key := string(name.Text)
			kind := string(c.Value("TYPE", key).Text)
			lines = append(lines, fmt.Sprintf("%d %q %s %q %08x", db, key, kind, c.Call("PEXPIRETIME", key), crc32.ChecksumIEEE([]byte(redisValue(c, key, kind)))))
		}
	}
	slices.Sort(lines)
	return lines
}

// redisValue serializes a value independently of its encoding.
func redisValue(c *redistest.Client, key, kind string) string {
	sorted := func(values []resp.Value, group int) string {
		var parts []string
		for part := range slices.Chunk(values, group) {
			parts = append(parts, valueText(resp.Value{Values: part}))
		}
		slices.Sort(parts)
		return strings.Join(parts, "\n")
	}
	switch kind {
	case "hash":
		return sorted(c.Value("HGETALL", key).Values, 2)
	case "set":
		return sorted(c.Value("SMEMBERS", key).Values, 1)
	case "zset":
		return string(c.Call("ZRANGE", key, "0", "-1", "WITHSCORES"))
	case "list":
		return string(c.Call("LRANGE", key, "0", "-1"))
	case "stream":
		return string(c.Call("XRANGE", key, "-", "+")) + string(c.Call("XINFO", "GROUPS", key)) + string(c.Call("XPENDING", key, "workers"))
	}
	return string(c.Call("GET", key))
}

// launchStoredRedis serves a folder of testdata/0.3.0 with the command that wrote it.
func launchStoredRedis(t *testing.T, panda, folder string) (*running, *redistest.Client) {
	port := ports.Free(t)
	args := []string{"serve", "--listen", ports.Address(t), "--redis-listen", "127.0.0.1:" + port, "--admin", "", "--fsync", "always", "--data", folder}
	ready := "started"
	if strings.HasPrefix(filepath.Base(folder), "redis-server") {
		args = []string{"redis-server", "--bind", "127.0.0.1", "--port", port, "--appendonly", "yes", "--appendfsync", "always", "--dir", folder}
		ready = "Ready to accept connections"
	}
	r := launchProgram(t, exec.Command(panda, args...))
	r.said(t, ready)
	return r, redistest.Connect(t, "tcp", "127.0.0.1:"+port)
}

// TestRedisStoredBy030 checks that Redis data from 0.3.0 loads completely, and accepts changes that survive a restart.
func TestRedisStoredBy030(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"redis-stopped", "redis-killed", "redis-server-stopped", "redis-server-killed"} {
		t.Run(name, func(t *testing.T) {
			folder, want := v030.unpack(t, name), v030.lines(t, name+".txt.gz")
			for _, when := range []string{"at first", "after a restart"} {
				r, c := launchStoredRedis(t, program(t, "panda"), folder)
				compareLines(t, when, redisContents(c, 16), want)
				c.Call("RPUSH", "newer", "a")
				want = redisContents(c, 16)
				r.Process.Signal(syscall.SIGTERM)
				r.exit(t)
			}
		})
	}
}

// mysqlContents lists the definitions in the database shop, a checksum of each table's rows, and an account.
func mysqlContents(s *mysqld.Server) (lines []string) {
	add := func(query string) {
		for _, row := range s.Query(query) {
			lines = append(lines, fmt.Sprintf("%q", row))
		}
	}
	s.Must("USE shop")
	for _, row := range s.Query("SHOW TABLES FROM shop") {
		table := "shop.`" + string(row[0]) + "`"
		add("SHOW CREATE TABLE " + table)
		rows := s.Query("SELECT * FROM " + table + " ORDER BY 1")
		lines = append(lines, fmt.Sprintf("%s: %d rows, %08x", table, len(rows), crc32.ChecksumIEEE(fmt.Appendf(nil, "%q", rows))))
	}
	add("SELECT trigger_name, action_statement FROM information_schema.triggers")
	add("SELECT routine_name, routine_definition FROM information_schema.routines")
	add("SELECT event_name, event_definition FROM information_schema.events")
	add("SELECT COUNT(*), SUM(id) FROM shop.orders FORCE INDEX (customer) WHERE customer > 0")
	add("SELECT COUNT(*), SUM(id) FROM shop.notes WHERE MATCH (body) AGAINST ('+parcel' IN BOOLEAN MODE)")
	add("SHOW GRANTS FOR app@localhost")
	slices.Sort(lines)
	return lines
}

// TestMySQLStoredBy030 checks that a MySQL directory from 0.3.0 opens completely, and accepts changes that survive a
// restart.
func TestMySQLStoredBy030(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"mysql-stopped", "mysql-killed"} {
		t.Run(name, func(t *testing.T) {
			folder, want := v030.unpack(t, name), v030.lines(t, name+".txt.gz")
			for _, when := range []string{"at first", "after a restart"} {
				s := mysqld.StartPanda(t, folder)
				compareLines(t, when, mysqlContents(s), want)
				s.Must("CALL shop.place(7)")
				want = mysqlContents(s)
				s.Stop()
			}
		})
	}
}

// A storedNode is a node of a cluster in testdata/0.3.0.
type storedNode struct {
	*clusterProcess
	redis string
}

// launchStoredNode starts node i of a stored cluster. The nodes' addresses are fixed, because the folders record them.
// Each cluster therefore has its own part of the loopback network.
func launchStoredNode(t *testing.T, panda, folder string, network, i int) storedNode {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux routes all of 127.0.0.0/8 to loopback")
	}
	host := fmt.Sprint("node", i)
	n := storedNode{&clusterProcess{clients: ports.Address(t), nodes: fmt.Sprintf("127.30.%d.%d:21211", network, i+1), admin: ports.Address(t)}, ports.Address(t)}
	n.running = launchProgram(t, exec.Command(panda, "serve", "--listen", n.clients, "--redis-listen", n.redis, "--admin", n.admin, "--memory", "32MB",
		"--cluster-listen", n.nodes, "--cluster-dir", filepath.Join(folder, host, "cluster"), "--data", filepath.Join(folder, host, "data"), "--fsync", "always",
		"--set", "cluster.host="+host, "--set", "cluster.level=quorum", "--set", "cluster.tls=on"))
	return n
}

func launchStoredCluster(t *testing.T, panda, folder string, network int) (nodes []storedNode) {
	for i := range 3 {
		nodes = append(nodes, launchStoredNode(t, panda, folder, network, i))
	}
	for _, n := range nodes {
		n.said(t, "started")
	}
	return nodes
}

// TestClusterStoredBy030 checks that three nodes re-form their cluster from their folders, and serve all keys.
func TestClusterStoredBy030(t *testing.T) {
	t.Parallel()
	for name, network := range map[string]int{"cluster-killed": 1, "cluster-stopped": 2} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			nodes := launchStoredCluster(t, program(t, "panda"), v030.unpack(t, name), network)
			untilWhole(t, nodes[0].clusterProcess, 3)
			client, want := redistest.Connect(t, "tcp", nodes[1].redis), v030.lines(t, name+".txt.gz")
			got := redisContents(client, 1)
			for end := time.Now().Add(patience); !slices.Equal(got, want) && time.Now().Before(end); { // retry, because the cluster treats a stalled node as failed
				got = redisContents(client, 1)
			}
			compareLines(t, name, got, want)
		})
	}
}

// offeredToOperators starts a node that serves everything, and returns the names that monitoring and clients see. The
// result is keyed by the file in testdata/0.3.0 that lists those names.
func offeredToOperators(t *testing.T, panda string) map[string]map[string]bool {
	folder, admin, redis := t.TempDir(), ports.Address(t), ports.Address(t)
	r := launchProgram(t, exec.Command(panda, "serve", "--listen", ports.Address(t), "--redis-listen", redis, "--admin", admin, "--data", t.TempDir(),
		"--mysql-datadir", t.TempDir(), "--mysql-listen", ports.Address(t), "--cluster-listen", ports.Address(t), "--cluster-dir", folder))
	r.said(t, "started")
	output := func(args ...string) string {
		printed, err := exec.Command(panda, args...).Output()
		if err != nil {
			t.Fatalf("panda %v: %v", args, err)
		}
		return string(printed)
	}
	output("cluster", "--at", admin, "init")
	names := map[string]map[string]bool{}
	for _, file := range strings.Fields("metrics status report cluster routes redis-commands redis-parameters redis-info") {
		names[file] = map[string]bool{}
	}
	c := redistest.Connect(t, "tcp", redis)
	c.Call("SET", "key", "value")
	for _, route := range strings.Fields("/ /metrics /status /healthz /cluster /cluster/slots /cluster/hints /debug/pprof/") {
		fetchPage(t, "http://"+admin+route)
		names["routes"]["200 GET "+route] = true
	}
	metricNames(fetchPage(t, "http://"+admin+"/metrics"), names["metrics"])
	jsonFields(t, fetchPage(t, "http://"+admin+"/status"), names["status"])
	jsonFields(t, output("status", admin, "--json", "--once", "--interval", "500ms"), names["report"])
	jsonFields(t, output("cluster", "--at", admin, "status", "--json"), names["cluster"])
	for _, command := range c.Value("COMMAND", "LIST").Values {
		names["redis-commands"][string(command.Text)] = true
	}
	for pair := range slices.Chunk(c.Value("CONFIG", "GET", "*").Values, 2) {
		names["redis-parameters"][string(pair[0].Text)] = true
	}
	for line := range strings.Lines(string(c.Value("INFO").Text)) {
		if field, _, ok := strings.Cut(line, ":"); ok {
			names["redis-info"][field] = true
		}
	}
	return names
}

// TestOperatorOf030 checks that the routes, metrics, JSON fields and Redis names of 0.3.0 still exist.
func TestOperatorOf030(t *testing.T) {
	t.Parallel()
	for file, have := range offeredToOperators(t, program(t, "panda")) {
		wantOffered(t, file, v030.lines(t, file+".txt"), have)
	}
}
