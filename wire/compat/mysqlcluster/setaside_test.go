package mysqlcluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

func TestHaltedReplicaThatMovesIsSetAside(t *testing.T) {
	testenv.LongOnly(t)
	c := Start(t, Options{Loopback: true})
	leader := c.Leader(0)
	leader.Must("CREATE DATABASE d; CREATE TABLE d.t SELECT 1 v")
	checkReplicasEqual(t, c, "SELECT * FROM d.t")
	halted, sound := c.Others(leader)[0], c.Others(leader)[1]
	halted.Stop()
	const waitsForNobody = `{"reason":"it is wrong","sources":[99]}`
	if err := os.WriteFile(filepath.Join(only(t, halted, "shard-0-*/data"), "panda-replica-repair"), []byte(waitsForNobody), 0o600); err != nil {
		t.Fatal(err)
	}
	halted.Start()
	testenv.Await(t, "the replica to halt", func() bool { return strings.Contains(c.Status().MySQL.Shards[0].State, "halted") })
	for _, n := range []*Node{halted, sound} {
		heir := c.Add()
		heir.Start()
		c.Join(heir)
		n.Order("drain")
		testenv.Await(t, "the replica to be deleted", func() bool {
			found, _ := filepath.Glob(filepath.Join(n.ShardsDir(), "shard-0-*/raft"))
			return len(found) == 0
		})
		c.AwaitSettled()
	}
	kept := only(t, halted, "shard-0-*.kept/replaced")
	only(t, halted, "shard-0-*.kept/replaced/d/t.ibd")
	if text := leader.Order("status"); !strings.Contains(text, kept) || strings.Count(text, ".kept") != 1 {
		t.Errorf("the status should name only %s:\n%s", kept, text)
	}
}
