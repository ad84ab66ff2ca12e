package sqlshard

import (
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/cluster/consensus"
	"github.com/pandabeardb/panda/disk/dio/diotest"
)

// A node that starts from an old copy forgets a commit, and helps to elect a leader that never had that commit.
func TestReplicaWithForgottenCommitsHalts(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(accounts)
		right, restored, absent := c.leader(), c.followers()[0], c.followers()[1]
		c.wantEqual()
		c.stop(restored)
		data, log := restored.data.Crash(losesAll), restored.log.Crash(losesAll)
		c.start(restored)
		c.stop(absent)
		c.run("UPDATE d.t SET v = 70; UPDATE d.t SET v = 71; UPDATE d.t SET v = 72")
		c.stop(restored)
		c.stop(right)
		restored.data, restored.log = data, log
		c.start(restored)
		c.start(absent)
		c.run("UPDATE d.t SET v = 9")
		c.start(right)
		elapse(10 * time.Second)
		if s := right.Group().Status(); s.Err == nil || !strings.Contains(s.Err.Error(), "commits that the leader lacks") {
			t.Fatalf("the replica has not halted: %+v", s)
		}
		c.stop(right)
		c.start(right)
		if elapse(10 * time.Second); right.Group().Status().Usable || right.replaced.Load() != nil {
			t.Fatal("after a restart, the replica is usable or has been replaced")
		}
		wiped := c.leader()
		c.stop(wiped)
		wiped.data = diotest.New()
		c.start(wiped)
		c.await("a copy arrives", func() bool { return wiped.Group().Status().Usable })
		if got := c.read(wiped, "SELECT MIN(v) FROM d.t"); got != "9" {
			t.Errorf("the copy has %s", got)
		}
		c.stop(right)
		if got := c.salvage(right.data, "SELECT MIN(v) FROM d.t"); got != "72" {
			t.Errorf("the replica's directory has %s", got)
		}
	})
}

// The stored commit index lacks the last commit, but the replica has applied it.
func TestReplicaWithOneForgottenCommitHalts(t *testing.T) {
	for _, leads := range []bool{true, false} {
		simulate(t, 3, func(c *cluster) {
			c.run(accounts)
			right, restored, absent := c.nodes[0], c.nodes[1], c.nodes[2]
			c.wantEqual()
			c.stop(restored)
			data, log := restored.data.Crash(losesAll), restored.log.Crash(losesAll)
			c.start(restored)
			c.stop(absent)
			if c.read(restored, "DO 1"); leads != (c.leader() == right) {
				c.transfer(c.followers()[0])
			}
			c.run("UPDATE d.t SET v = 70")
			c.read(right, "DO 1")
			c.stop(right)
			c.stop(restored)
			restored.data, restored.log = data, log
			c.start(restored)
			c.start(absent)
			c.run("UPDATE d.t SET v = 9")
			c.start(right)
			if elapse(10 * time.Second); right.Group().Status().Err != consensus.ErrForked {
				t.Fatalf("the replica has not halted: %+v", right.Group().Status())
			}
		})
	}
}
