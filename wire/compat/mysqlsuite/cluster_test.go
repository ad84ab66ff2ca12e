package mysqlsuite

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqlcluster"
)

func TestMain(m *testing.M) { mysqlcluster.Main(m) }

// TestThroughFollower runs the InnoDB tests that pass on a single panda in a cluster, through a node that does not lead.
// The nodes have different time zones and options, and their replicas must be equal after each file.
func TestThroughFollower(t *testing.T) {
	suite := openSuite(t)
	options := strings.ReplaceAll("\n"+strings.Join(suiteOptions, "\n"), "\n--", "\n") + "\ndefault-storage-engine=InnoDB"
	t.Setenv("TZ", "GMT-3")
	t.Setenv("PANDA_TEST_BINARY", suite.panda)
	c := mysqlcluster.Start(t, mysqlcluster.Dissimilar(t, "GMT-3", options))
	node := c.Follower()
	c.Balance("127.0.0.1:3306", node)
	node.Must("DROP USER root@'%%'")

	single, skips := readSkips(t, "../mysql-skips.txt"), readSkips(t, "../mysql-cluster-skips.txt")
	passed, all := 0, 0
	for _, name := range strings.Fields(readText(t, "testdata/suite.txt")) {
		if _, fails := single[name]; fails || !strings.Contains(name, "innodb") || !suite.only.MatchString(name) {
			continue
		}
		node.Reset()
		t.Run(name, func(t *testing.T) {
			r, before := newRun(t, suite), c.AwaitSettled()
			r.env = append(r.env, "MASTER_MYSOCK="+node.Socket(), "MASTER_MYPORT=3306")
			if out, err := r.mysqltest(node.Socket(), "information_schema", prologue); err != nil {
				t.Fatalf("prologue: %v %s", err, out)
			}
			test, result := suite.files(name)
			if all++; judge(t, name, r.compare(name, node.Socket(), test, result), skips) {
				passed++
			}
			must(t, c.CheckReplicas(before))
		})
	}
	t.Logf("%d of %d tests pass", passed, all)
}
