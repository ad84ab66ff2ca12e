package mysqlcluster

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// problems returns the output of panda status. It ignores the exit code, which also signals problems.
func problems(n *Node) string {
	out, _ := n.cluster.Command(n.Number, n.Binary, "status", n.localAddress(adminPort), "--once", "--json").Output()
	return string(out)
}

func TestAlertForAHaltedJoin(t *testing.T) {
	c := Start(t, Options{Nodes: 1})
	n := c.Add()
	n.Start()
	n.Must(createOwn, "InnoDB", 1) // a node with tables of its own stops before it serves the cluster's tables
	c.Join(n)
	wantAlert := func(raised bool, gauge, health string) {
		testenv.Await(t, "the alert to be "+gauge, func() bool {
			return strings.Contains(problems(n), "cluster_mysql_outside") == raised &&
				strings.Contains(fetch(t, n, "/metrics"), "\npanda_cluster_mysql_outside "+gauge) &&
				strings.Contains(fetch(t, n, "/cluster/mysql/health"), health)
		})
	}
	wantAlert(true, "1", " 503 ")
	n.Order("enable-mysql")
	wantAlert(false, "0", " 200 ")
}

// The follower stores one database on a separate disk, and that disk is too small for one of the tables.
func TestAlertForAFollowerThatKeepsRetrying(t *testing.T) {
	c := Start(t, Options{})
	leader := c.Leader(0)
	n := c.Others(leader)[0]
	leader.Must("CREATE DATABASE shop")
	testenv.Await(t, "the follower to have the database", func() bool { return hasFile(n, 0, "shop/db.opt") })
	n.Stop()
	folders, _ := filepath.Glob(filepath.Join(n.ShardsDir(), "shard-0-*", "data", "shop"))
	onFolder := func(script string) {
		if out, err := exec.Command("sh", "-c", script, "sh", folders[0]).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", script, err, out)
		}
	}
	onFolder(`options=$(cat "$1/db.opt") && mount -t tmpfs -o size=4k none "$1" && echo "$options" >"$1/db.opt"`)
	defer onFolder(`umount -l "$1"`)
	n.Start()
	copies := c.AwaitSettled().Copies()
	leader.Must("CREATE TABLE shop.t (a INT)")
	isReported := func() bool {
		return strings.Contains(problems(n), "has halted") && strings.Contains(c.Status().MySQL.Shards[0].State, "halted on node")
	}
	testenv.Await(t, "the alert", isReported)
	for range 5 { // the alert persists through the retries
		if !isReported() {
			t.Fatal("the alert has ended although its cause persists")
		}
	}
	onFolder(`mount -o remount,size=64m "$1"`)
	testenv.Await(t, "the replica to continue", func() bool { return hasFile(n, 0, "shop/t.frm") && c.Status().MySQL.Shards[0].State == "ok" })
	if c.Status().Copies() != copies {
		t.Error("the replica was replaced")
	}
}

// hasFile reports whether a node's replica of a shard has a file or a folder.
func hasFile(n *Node, shard int, path string) bool {
	found, _ := filepath.Glob(filepath.Join(n.ShardsDir(), fmt.Sprintf("shard-%d-*", shard), "data", path))
	return len(found) > 0
}
