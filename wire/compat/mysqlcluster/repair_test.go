package mysqlcluster

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// The function `only` returns the one file in a node's replica folder that matches a pattern.
func only(t *testing.T, n *Node, pattern string) string {
	t.Helper()
	files, _ := filepath.Glob(filepath.Join(n.ShardsDir(), pattern))
	if len(files) != 1 {
		t.Fatalf("node %d has %q for %s", n.Number, files, pattern)
	}
	return files[0]
}

// All followers fail on one entry, and the leader's disk is lost before they have a copy. The operator follows the manual.
func TestRecoveryWithoutAUsableReplica(t *testing.T) {
	testenv.LongOnly(t)
	c := Start(t, Options{Loopback: true})
	leader := c.Leader(0)
	leader.Must("CREATE DATABASE d; CREATE TABLE d.kept SELECT 1 v; CREATE TABLE d.broken (v TEXT)")
	checkReplicasEqual(t, c, "SELECT * FROM d.broken")
	for _, n := range c.Others(leader) {
		n.Stop()
		if err := os.WriteFile(only(t, n, "shard-0-*/data/d/broken.frm"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		n.Start()
		c.AwaitSettled()
	}
	if err := os.WriteFile(filepath.Join(only(t, leader, "shard-0-*/data/d"), "stray.ibd"), bytes.Repeat([]byte{1}, 1<<14), 0o600); err != nil { // this file makes every copy fail
		t.Fatal(err)
	}
	leader.Must("INSERT INTO d.broken VALUES ('a lost row')")
	testenv.Await(t, "both followers to halt", func() bool { return strings.Count(c.Status().MySQL.Shards[0].State, "halted") == 2 })
	leader.Kill()
	if err := os.RemoveAll(leader.ShardsDir()); err != nil {
		t.Fatal(err)
	}
	leader.Start()

	testenv.Await(t, "a plan of recovery", func() bool {
		_, err := leader.TryOrder("recover-mysql")
		return err != nil && strings.Contains(err.Error(), "has no usable replica, and continues from the directory")
	})
	leader.Order("recover-mysql", "--force")
	c.AwaitSettled()
	expect(t, leader, "DROP TABLE d.broken; INSERT INTO d.kept VALUES (2); SELECT v FROM d.kept", "1\n2")
	checkReplicasEqual(t, c, "SELECT v FROM d.kept")
	saved := 0
	for _, n := range c.Nodes {
		files, _ := filepath.Glob(filepath.Join(n.ShardsDir(), "*.lost"))
		for _, file := range files {
			if text, _ := os.ReadFile(file); bytes.HasPrefix(text, []byte("\xfebin")) && bytes.Contains(text, []byte("a lost row")) {
				saved++
			}
		}
	}
	if saved != 1 {
		t.Errorf("%d files have the lost row", saved)
	}
}

func TestRepairNeedsForce(t *testing.T) {
	testenv.Slow(t)
	c := Start(t, Options{Loopback: true})
	leader := c.Leader(0)
	leader.Must("CREATE DATABASE d; CREATE TABLE d.t SELECT 1 v")
	testenv.Await(t, "a description of the repair", func() bool { // once gossip has spread the other nodes' releases
		_, err := leader.TryOrder("repair-mysql", "0")
		return err != nil && strings.Contains(err.Error(), "nothing has been changed; with --force")
	})
	expect(t, leader, "INSERT INTO d.t VALUES (2); SELECT COUNT(*) FROM d.t", "2")
}
