package mysqlcluster

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// A cluster's upgrade changes the leader, and that change empties MEMORY tables.
func TestUpgradeAsksBeforeItEmptiesMemoryTables(t *testing.T) {
	testenv.LongOnly(t)
	for name, binary := range map[string]string{"current": testenv.Binary(t), "1.0.0-rc1": BuildRelease(t, "1.0.0-rc1")} {
		t.Run(name, func(t *testing.T) {
			c := Start(t, Options{Binary: binary})
			c.Nodes[0].Order("spread", "t%", "--shards", "1")
			c.Nodes[0].Must("SET GLOBAL max_connections = 77; CREATE DATABASE t1; CREATE TABLE t1.m (a INT) ENGINE=MEMORY; INSERT INTO t1.m VALUES (1)")
			leader := c.Leader(1)
			upgrade := func(n *Node, flags ...string) (string, error) {
				args := append([]string{"upgrade", "--binary", testenv.Binary(t), "--pid", fmt.Sprint(n.Pid())}, flags...)
				out, err := c.Command(n.Number, testenv.Binary(t), args...).CombinedOutput()
				if m := regexp.MustCompile(`process (\d+) has taken over`).FindSubmatch(out); m != nil {
					successor, _ := strconv.Atoi(string(m[1]))
					t.Cleanup(func() { syscall.Kill(successor, syscall.SIGKILL) })
				}
				return string(out), err
			}
			if out, err := upgrade(leader); err == nil || !strings.Contains(out, "lose the rows of the MEMORY tables t1.m. ") {
				t.Fatalf("%v: %s", err, out)
			}
			expect(t, leader, "SELECT COUNT(*) FROM t1.m", "1")
			leader.running.Store(false) // its process ends
			if out, err := upgrade(leader, "--allow-loss"); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			c.AwaitSettled()
			other := c.Others(leader)[0]
			other.running.Store(false)
			if out, err := upgrade(other); err != nil {
				t.Fatalf("without rows: %v: %s", err, out)
			}
			expect(t, leader, "SELECT @@max_connections", "77")
		})
	}
}
