package mysqlcluster

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// Joining nodes and new shards get the MySQL version of the first node's tables.
func TestClusterHasOnePersonality(t *testing.T) {
	testenv.LongOnly(t)
	c := Start(t, Options{Loopback: true, Args: func(number int) []string {
		return map[int][]string{1: {"--mysql-version", "8.4"}, 4: {"--mysql-version", "5.5"}}[number]
	}})
	first := c.Nodes[0]
	first.Must("CREATE DATABASE shop; CREATE TABLE shop.t (id INT PRIMARY KEY CHECK (id > 0), s TEXT) COLLATE utf8mb4_general_ci")
	first.Order("spread", "shop", "--shards", "1")
	c.AwaitSettled()

	other := c.Add()
	other.Start()
	refuses(t, other, "the cluster serves MySQL 8.4", "join", first.Address(clusterPort), first.Order("token"))

	first.Stop()
	for _, n := range c.Nodes[1:3] {
		persist(t, n, "REPLACE shop.t VALUES (1, 'a')")
		expect(t, n, "SELECT CONCAT_WS(' ', @@panda_mysql_version, COLLATION(s)) FROM shop.t", "8.4 utf8mb4_general_ci")
		persist(t, n, "WITH c AS (SELECT id, RANK() OVER () r FROM shop.t) UPDATE shop.t JOIN c USING (id) SET s = r") // c is in no shard
		expect(t, n, "WITH RECURSIVE c (k) AS (SELECT 0 UNION SELECT 1 FROM c) SELECT s FROM c, LATERAL (SELECT s FROM shop.t WHERE id = k) l", "1")
		expect(t, n, "SELECT constraint_name FROM information_schema.check_constraints", "t_chk_1")
		expect(t, n, "SELECT variable_value FROM performance_schema.global_variables WHERE variable_name = 'panda_mysql_version'", "8.4")
	}
}

// The new kinds of objects survive a move to another shard, a failover and a restore.
func TestOperatingMySQL84(t *testing.T) {
	testenv.LongOnly(t)
	file := func(name string) string {
		text, err := os.ReadFile("../mysql8/testdata/" + name)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	c := Start(t, Options{Loopback: true, Args: func(int) []string { return []string{"--mysql-version", "8.4"} }})
	first, second := c.Nodes[0], c.Nodes[1]
	runPanda(t, first, "sql", first.Socket(), "-e", file("features.sql"))
	read := "SET NAMES utf8mb4; " + file("features_read.sql")
	want := first.Query("%s", read)
	expect(t, first, "SELECT COLLATION(icon) FROM shop.ranked LIMIT 1", "utf8mb4_0900_ai_ci")
	checkReplicasEqual(t, c, read)
	first.Order("spread", "shop", "--shards", "1")
	c.AwaitSettled()
	if !hasFile(second, 1, "shop/item.frm") {
		t.Fatal("the database has not moved")
	}
	expect(t, second, read, want)
	expect(t, second, "CALL shop.claim()", "1")
	second.Must("INSERT shop.item (price, title) VALUES (2, 'more bamboo'); DELETE FROM shop.maker WHERE name = 'a '")
	expect(t, second, "SELECT id, gross FROM shop.item WHERE MATCH (title) AGAINST ('more shoots')", "4 8.40")
	checkReplicasEqual(t, c, read)
	first.Order("slots", "--check")
	want = first.Query("%s", read)
	leader := c.Leader(1)
	leader.Kill()
	survivor := c.Others(leader)[0]
	persist(t, survivor, "DELETE FROM shop.part WHERE n = 9")
	expect(t, survivor, read, want)
	backup, folder := filepath.Join(t.TempDir(), "backup"), filepath.Join(t.TempDir(), "restored")
	runPanda(t, survivor, "backup", backup, "--only", "tables", "--pid", fmt.Sprint(survivor.Pid()))
	Kill(c.Running()...)

	n := New(t, Options{Loopback: true, Args: func(int) []string { return []string{"--mysql-datadir", filepath.Join(folder, "mysql")} }}).Add()
	runPanda(t, n, "restore", backup, "--data", folder, "--only", "tables")
	n.Start()
	n.Order("init", "--mysql")
	expect(t, n, read, want)
}

// A cluster does not read the file of SET PERSIST, so the command that enables MySQL must name its variables.
func TestEnablingNamesPersistedVariables(t *testing.T) {
	testenv.LongOnly(t)
	c := New(t, Options{Loopback: true, Args: func(int) []string { return []string{"--mysql-version", "8.4"} }})
	n, second := c.Add(), c.Add()
	n.Start()
	n.Must("SET PERSIST wait_timeout = 100, PERSIST max_connections = 70")
	if out := runPanda(t, n, "cluster", "--at", n.localAddress(adminPort), "init", "--mysql"); !strings.Contains(out, "in a cluster: wait_timeout, max_connections") {
		t.Errorf("no warning:\n%s", out)
	}
	second.Start()
	second.Must("SET PERSIST net_read_timeout = 40")
	if out := runPanda(t, second, "cluster", "--at", second.localAddress(adminPort), "join", n.Address(clusterPort), n.Order("token")); !strings.Contains(out, "in a cluster: net_read_timeout") {
		t.Errorf("no warning for a node that joins:\n%s", out)
	}
}
