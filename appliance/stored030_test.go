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
		pairs := c.Value("HGETALL", key).Values
		return sorted(pairs, 2) + fieldExpiries(c, key, pairs)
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

// fieldExpiries lists the fields of a hash that have an expiry time.
func fieldExpiries(c *redistest.Client, key string, pairs []resp.Value) string {
	var fields, expiring []string
	for pair := range slices.Chunk(pairs, 2) {
		fields = append(fields, string(pair[0].Text))
	}
	slices.Sort(fields)
	for i, at := range c.Value(append([]string{"HPEXPIRETIME", key, "FIELDS", fmt.Sprint(len(fields))}, fields...)...).Values {
		if string(at.Text) != "-1" {
			expiring = append(expiring, fields[i], string(at.Text))
		}
	}
	return strings.Join(expiring, " ")
}

// launchStoredRedis serves a stored folder with the command that wrote it.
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
	testStoredRedis(t, v030, "redis-stopped", "redis-killed", "redis-server-stopped", "redis-server-killed")
}

func testStoredRedis(t *testing.T, v release, names ...string) {
	t.Parallel()
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			folder, want := v.unpack(t, name), v.lines(t, name+".txt.gz")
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

// mustQuery returns the rows of a statement that must not fail.
func mustQuery(t *testing.T, conn *mysqld.Conn, statement string) [][][]byte {
	t.Helper()
	rows, err := conn.Rows(statement)
	if err != nil {
		t.Fatalf("%.200s: %v", statement, err)
	}
	return rows
}

// mysqlContents lists the definitions in the database shop, a checksum of each table's rows, and an account.
func mysqlContents(t *testing.T, conn *mysqld.Conn) (lines []string) {
	add := func(query string) {
		for _, row := range mustQuery(t, conn, query) {
			lines = append(lines, fmt.Sprintf("%q", row))
		}
	}
	mustQuery(t, conn, "USE shop")
	mustQuery(t, conn, "SET time_zone = '+00:00'")
	for _, row := range mustQuery(t, conn, "SHOW TABLES FROM shop") {
		table := "shop.`" + string(row[0]) + "`"
		add("SHOW CREATE TABLE " + table)
		if string(row[0]) == "notes" { // a MyISAM table, which clusters lack
			add("SELECT COUNT(*), SUM(id) FROM shop.notes WHERE MATCH (body) AGAINST ('+parcel' IN BOOLEAN MODE)")
		}
		rows := mustQuery(t, conn, "SELECT * FROM "+table+" ORDER BY 1")
		lines = append(lines, fmt.Sprintf("%s: %d rows, %08x", table, len(rows), crc32.ChecksumIEEE(fmt.Appendf(nil, "%q", rows))))
	}
	add("SELECT trigger_name, action_statement FROM information_schema.triggers")
	add("SELECT routine_name, routine_definition FROM information_schema.routines")
	add("SELECT event_name, event_definition FROM information_schema.events")
	add("SELECT COUNT(*), SUM(id) FROM shop.orders FORCE INDEX (customer) WHERE customer > 0")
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
				compareLines(t, when, mysqlContents(t, s.Conn), want)
				s.Must("CALL shop.place(7)")
				want = mysqlContents(t, s.Conn)
				s.Stop()
			}
		})
	}
}

// A storedNode is a node of a cluster in testdata.
type storedNode struct {
	*clusterProcess
	redis string
}

// launchStoredNode starts node i of a stored cluster. The nodes' addresses are fixed, because the folders record them.
// Each cluster therefore has its own part of the loopback network.
func launchStoredNode(t *testing.T, panda, folder string, network, i int, more ...string) storedNode {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux routes all of 127.0.0.0/8 to loopback")
	}
	host := fmt.Sprint("node", i)
	n := storedNode{&clusterProcess{clients: ports.Address(t), nodes: fmt.Sprintf("127.30.%d.%d:21211", network, i+1), admin: ports.Address(t)}, ports.Address(t)}
	n.running = launchProgram(t, exec.Command(panda, append([]string{"serve", "--listen", n.clients, "--redis-listen", n.redis, "--admin", n.admin, "--memory", "32MB",
		"--cluster-listen", n.nodes, "--cluster-dir", filepath.Join(folder, host, "cluster"), "--data", filepath.Join(folder, host, "data"), "--fsync", "always",
		"--set", "cluster.host=" + host, "--set", "cluster.level=quorum", "--set", "cluster.tls=on"}, more...)...))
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
