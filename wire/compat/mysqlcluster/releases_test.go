package mysqlcluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// TestUpgradeUnderLoad upgrades a cluster of 1.0.0-rc1 node by node, while transfers, DDL and cascades run.
func TestUpgradeUnderLoad(t *testing.T) {
	testenv.LongOnly(t)
	old := BuildRelease(t, "1.0.0-rc1")
	c := Start(t, Options{Binary: old})
	bank := NewBank(t, c.Nodes[0], "bank")
	c.Nodes[0].Must(`CREATE TABLE bank.parent (id INT PRIMARY KEY); INSERT INTO bank.parent VALUES (0);
		CREATE TABLE bank.child (id INT, FOREIGN KEY (id) REFERENCES bank.parent (id) ON UPDATE CASCADE); INSERT INTO bank.child VALUES (0), (0)`)
	for _, n := range c.Nodes {
		bank.AddTeller(n, 50*time.Millisecond)
		bank.Go(n, Port, 100*time.Millisecond, func(conn *mysqld.Conn) error { return conn.Each("UPDATE bank.parent SET id = id + 1", nil) })
	}
	changeSchema(bank, c.Nodes[1])
	sendsResults := func() bool {
		c.Leader(0).Must("CREATE TABLE bank.brief (a INT); DROP TABLE bank.brief") // DDL writes the state file
		files, _ := filepath.Glob(filepath.Join(c.Leader(0).ShardsDir(), "shard-0-*", "data", "panda-replica"))
		state, _ := os.ReadFile(files[0])
		return strings.Contains(string(state), `"results":true`)
	}
	restart := func(n *Node) {
		n.Stop()
		n.Start()
		before := bank.Transfers()
		testenv.Await(t, "transfers", func() bool { return bank.Transfers() > before+50 })
		c.AwaitSettled()
	}
	for i, n := range c.Nodes {
		if i == 2 { // the leader is upgraded, but a follower is not
			for c.Leader(0) == n {
				restart(n)
			}
		}
		if sendsResults() {
			t.Fatal("log entries include results before all nodes can read that format")
		}
		n.Binary = testenv.Binary(t)
		restart(n)
	}
	testenv.Await(t, "entries with results", sendsResults)
	restart(c.Leader(0))
	bank.Stop()
	t.Logf("%+v", bank.Check(c.Nodes...))
	checkReplicasEqual(t, c, "SELECT * FROM bank.parent JOIN bank.child USING (id)")
	expect(t, c.Nodes[0], "SELECT COUNT(*) FROM bank.parent JOIN bank.child USING (id)", "2")
	for _, n := range c.Nodes {
		if log := n.Log(); strings.Contains(log, "until a copy replaces it") || strings.Contains(log, "copied anew") { // the second text is the wording of 1.0.0-rc1
			t.Errorf("node %d could not apply an entry", n.Number)
		}
	}

	late := c.Add()
	late.Binary = old
	late.Start()
	refuses(t, late, "upgrade it first", "join", c.Nodes[0].Address(clusterPort), c.Nodes[0].Order("token"))
}
