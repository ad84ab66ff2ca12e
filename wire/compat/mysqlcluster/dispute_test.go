package mysqlcluster

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// A node has lost a change, and nothing in its files reveals the loss at startup. The operator follows the manual.
func TestOperatorKeepsTheFollowersRows(t *testing.T) {
	testenv.LongOnly(t)
	c := Start(t, Options{})
	c.Nodes[0].Order("spread", "t%", "--shards", "2")
	databases := []string{"home", "t1", "t2", "t3", "t4"}
	inAll := func(statement string) (text string) {
		for _, name := range databases {
			text += c.Running()[0].Query(statement, name)
		}
		return text
	}
	inAll("CREATE DATABASE %s; CREATE TABLE %[1]s.t (id INT PRIMARY KEY, paid INT, visits INT); INSERT %[1]s.t VALUES (1, 0, 0)")
	awaitBalance(t, c)
	n, old := c.Nodes[2], map[string][]byte{}
	whileStopped := func(do func(folder, file string) error) {
		n.Order("slots", "--check") // waits until the node has applied everything
		n.Stop()
		for _, name := range databases {
			file := only(t, n, "shard-*/data/"+name+"/t.ibd")
			if err := do(strings.TrimSuffix(file, name+"/t.ibd"), file); err != nil {
				t.Fatal(err)
			}
		}
		n.Start()
		testenv.Await(t, "the node to lead a shard", func() bool { // the plan may not include it yet
			s, _, _ := awaitBalance(t, c)
			return slices.ContainsFunc(s.MySQL.Shards, func(one Shard) bool { return c.Node(s, one.Leader) == n })
		})
	}
	whileStopped(func(_, file string) (err error) {
		old[file], err = os.ReadFile(file)
		return err
	})
	inAll("UPDATE %s.t SET paid = 1000")
	whileStopped(func(folder, file string) error {
		if err := os.RemoveAll(folder + "panda-replica-pages"); err != nil {
			return err
		}
		return os.WriteFile(file, old[file], 0o600)
	})
	inAll("UPDATE %s.t SET visits = visits + 1")

	var disputed Shard
	testenv.Await(t, "both followers of a shard to wait for the operator", func() bool {
		for _, s := range c.Status().MySQL.Shards {
			if strings.Count(s.State, "repair-mysql") == 2 {
				disputed = s
			}
		}
		return disputed.State != "" && c.Node(c.Status(), disputed.Leader) == n
	})
	inAll("INSERT %s.t VALUES (2, 5, 0)")
	n.Kill()
	testenv.Await(t, "recover-mysql to advise the repair", func() bool {
		_, err := c.Nodes[0].TryOrder("recover-mysql", fmt.Sprint(disputed.Leader))
		return err != nil && strings.Contains(err.Error(), "repair-mysql")
	})
	refuses(t, c.Nodes[0], "panda-conflicts", "repair-mysql", fmt.Sprint(disputed.Shard))
	c.Nodes[0].Order("repair-mysql", fmt.Sprint(disputed.Shard), "--force")
	n.Start()
	testenv.Await(t, "the former leader to be copied", func() bool {
		found, _ := filepath.Glob(fmt.Sprintf("%s/shard-%d-*/replaced", n.ShardsDir(), disputed.Shard))
		return len(found) > 0
	})
	awaitBalance(t, c)
	if got := inAll("SELECT SUM(paid + visits) FROM %s.t"); got != strings.Repeat("1006", len(databases)) {
		t.Errorf("the sums are %s", got)
	}
	n.Order("slots", "--check")
	if text, err := os.ReadFile(only(t, c.Nodes[0], "shard-*/data/panda-conflicts")); !strings.Contains(string(text), `had ("1", "1000", "0")`) {
		t.Errorf("the conflicts are %q, %v", text, err)
	}
}
