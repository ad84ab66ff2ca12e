package sqlshard

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/internal/testenv"
)

const customers = `CREATE DATABASE d; USE d; CREATE TABLE t (id INT PRIMARY KEY, u INT UNIQUE, v INT, w INT); INSERT INTO t VALUES (1, 1, 0, 0), (2, 2, 0, 0);
	CREATE TABLE keyless (v INT); INSERT INTO keyless VALUES (1); CREATE TABLE later (v INT)`

// In each case, one replica has undone a change, and a later statement then touches that row.
var conflicts = []struct{ name, undone, statement, table, merged, listed string }{
	{"update", "UPDATE d.t SET v = -1 WHERE id = 2", "UPDATE d.t SET w = 7", "t", "1 1 0 7\n2 2 0 7",
		`d.t: this replica had ("2", "2", "0", "0"), and the leader changed ("2", "2", "-1", "0") to ("2", "2", "-1", "7")`},
	{"delete", "UPDATE d.t SET v = NULL WHERE id = 2", "DELETE FROM d.t WHERE id = 2", "t", "1 1 0 0", `had ("2", "2", "0", "0"), and the leader deleted ("2", "2", NULL, "0")`},
	{"missing", "INSERT INTO d.t VALUES (3, 3, 0, 0)", "UPDATE d.t SET v = 1", "t", "1 1 1 0\n2 2 1 0", "had no such row"},
	{"insert", "DELETE FROM d.t", "INSERT INTO d.t VALUES (1, 2, 5, 5)", "t", "1 2 5 5", `had ("2", "2", "0", "0"), and the leader inserted ("1", "2", "5", "5")`},
	{"key", "DELETE FROM d.t WHERE id = 1", "UPDATE d.t SET u = 1 WHERE id = 2", "t", "2 1 0 0", `had ("1", "1", "0", "0")`},
	{"keyless", "UPDATE d.keyless SET v = 0", "UPDATE d.keyless SET v = v + 5", "keyless", "1", `had no such row, and the leader changed ("0") to ("5")`},
	{"alter", "UPDATE d.t SET v = -1 WHERE id = 2", "ALTER TABLE d.t DROP w", "t", "1 1 0\n2 2 0", "the row count and checksum are"},
}

// disputeAgainstLeader makes both followers halt, and then commits another change on the leader.
func (c *cluster) disputeAgainstLeader(undone, statement string) {
	c.run(customers)
	c.tamper(c.nodes[0], undone)
	c.transfer(c.nodes[0])
	c.run(statement)
	c.await("both followers halt", func() bool { return c.nodes[1].Disputes() && c.nodes[2].Disputes() })
	c.run("INSERT INTO d.later VALUES (1)")
	c.stop(c.nodes[1])
	c.start(c.nodes[1])
	elapse(10 * time.Second)
	for _, n := range c.nodes[1:] {
		if s := n.Group().Status(); s.Usable || n.replaced.Load() != nil || s.Err == nil || !strings.Contains(s.Err.Error(), "repair-mysql") {
			c.t.Fatalf("node %d does not wait for the operator: %+v", n.id, s)
		}
	}
}

func TestFollowersPrevailOverTheLeader(t *testing.T) {
	testenv.Slow(t)
	for _, k := range conflicts {
		t.Run(k.name, func(t *testing.T) {
			simulate(t, 3, func(c *cluster) {
				c.disputeAgainstLeader(k.undone, k.statement)
				right := c.nodes[1]
				c.check(right.ReplaceOthers(context.Background()))
				c.await("the other replicas are replaced by copies", func() bool { return c.nodes[0].replaced.Load() != nil && c.nodes[2].replaced.Load() != nil })
				c.wantEverywhere("SELECT * FROM d."+k.table+" ORDER BY 1", k.merged)
				c.wantEverywhere("SELECT * FROM d.later", "1")
				c.wantEqual()
				if got := string(c.readFile(right.data, sql.ConflictsFile)); !strings.Contains(got, k.listed) {
					t.Errorf("the conflicts are %s", got)
				}
				if right.merges.Load() {
					t.Error("the replica is still merging")
				}
			})
		})
	}
}

func TestLeaderPrevailsOverTheFollowers(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.disputeAgainstLeader("UPDATE d.t SET v = id", "ALTER TABLE d.t ADD UNIQUE (v)")
		c.check(c.nodes[0].ReplaceOthers(context.Background()))
		c.await("the other replicas are replaced by copies", func() bool { return c.nodes[1].replaced.Load() != nil && c.nodes[2].replaced.Load() != nil })
		c.wantEverywhere("SELECT v FROM d.t ORDER BY id", "1\n2")
		if got := c.salvage(c.nodes[1].replaced.Load(), "SELECT v FROM d.t"); got != "0\n0" {
			t.Errorf("the replaced directory has %q", got)
		}
	})
}

func TestFollowerPrevailsWithoutTheLeaderAndAcrossACrash(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		k, right := conflicts[0], c.nodes[1]
		c.disputeAgainstLeader(k.undone, k.statement)
		c.stop(c.nodes[0])
		_, err := right.prevail(context.Background())
		c.check(err)
		c.crash(losesAll, right)
		c.start(right)
		c.wantEverywhere("SELECT * FROM d.t ORDER BY 1", k.merged)
		c.wantEverywhere("SELECT * FROM d.later", "1")
		c.start(c.nodes[0])
		c.wantCopies(c.nodes[0], 1)
	})
}

func TestAbsentFollowerLearnsOfTheDecision(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		k, absent := conflicts[0], c.nodes[2]
		c.disputeAgainstLeader(k.undone, k.statement)
		c.stop(absent)
		c.check(c.nodes[1].ReplaceOthers(context.Background()))
		c.await("the leader is copied", func() bool { return c.nodes[0].replaced.Load() != nil })
		c.start(absent)
		c.wantCopies(absent, 1)
		c.wantEverywhere("SELECT * FROM d.t ORDER BY 1", k.merged)
	})
}

func TestDisputingFollowerIsOutvotedOnlyByAMajority(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(customers)
		wrong, away := c.followers()[0], c.followers()[1]
		c.tamper(wrong, "UPDATE d.t SET v = -1")
		c.stop(away)
		c.run("UPDATE d.t SET w = 7")
		if elapse(10 * time.Second); !wrong.Disputes() || wrong.replaced.Load() != nil {
			t.Fatal("the leader alone has outvoted a follower")
		}
		c.start(away)
		c.wantCopies(wrong, 1)
		c.wantEverywhere("SELECT v, w FROM d.t", "0 7\n0 7")
	})
}

func TestCopyOfTheLeaderOutvotesNoFollower(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(customers)
		right, wiped := c.nodes[1], c.nodes[2]
		c.tamper(c.nodes[0], conflicts[0].undone)
		c.transfer(c.nodes[0])
		c.run(conflicts[0].statement)
		c.await("both followers halt", func() bool { return right.Disputes() && wiped.Disputes() })
		c.stop(wiped)
		wiped.data = diotest.New()
		c.start(wiped)
		c.await("the leader is copied", func() bool { return wiped.Group().Status().Usable })
		if elapse(30 * time.Second); !right.Disputes() || right.replaced.Load() != nil {
			t.Fatal("the last correct replica was replaced")
		}
		c.check(right.ReplaceOthers(context.Background()))
		c.await("the other replicas are replaced by copies", func() bool { return c.nodes[0].replaced.Load() != nil && wiped.replaced.Load() != nil })
		c.wantEverywhere("SELECT * FROM d.t ORDER BY 1", conflicts[0].merged)
	})
}

func TestOutdatedFileIsNoticedAtTheStart(t *testing.T) {
	const rows = "INSERT INTO d.t SELECT NULL, REPEAT('x', 5000) FROM information_schema.collations"
	for _, k := range []struct {
		name, change string
		crashes      bool
	}{
		{"update", "UPDATE d.t SET v = 'new'", false},
		{"growth", rows, false},
		{"rebuild", "ALTER TABLE d.t ADD w INT; UPDATE d.t SET v = 'new'", false},
		{"recovered", "UPDATE d.t SET v = 'new'", true},
	} {
		t.Run(k.name, func(t *testing.T) {
			simulate(t, 3, func(c *cluster) {
				c.run("CREATE DATABASE d; CREATE TABLE d.t (id SERIAL, v TEXT); INSERT INTO d.t VALUES (1, 'old')")
				n := c.followers()[0]
				c.read(n, "DO 1")
				c.stop(n)
				old := c.readFile(n.data, "d/t.ibd")
				c.start(n)
				c.run(k.change)
				if c.read(n, "DO 1"); k.crashes {
					_, err := n.Sync()
					c.check(err)
					c.crash(losesAll, n)
					c.start(n)
				}
				c.stop(n)
				f, err := n.data.Open("d/t.ibd", dio.Create)
				c.check(err)
				_, err = f.WriteAt(old, 0)
				c.check(errors.Join(err, f.Truncate(int64(len(old))), f.Close()))
				if c.start(n); !strings.Contains(c.haltReasons(), "d/t.ibd lacks changes") {
					t.Fatal("the file was not noticed")
				}
				c.wantCopies(n, 1)
			})
		})
	}
}

func TestShrunkAndReplacedFilesAreNotOutdated(t *testing.T) {
	simulate(t, 2, func(c *cluster) {
		const rows = "INSERT INTO t SELECT REPEAT('x', 7000) FROM information_schema.collations"
		n := c.followers()[0]
		c.run("CREATE DATABASE d")
		for _, change := range []string{"CREATE TABLE t (v TEXT); " + rows, "TRUNCATE t", rows, "ALTER TABLE t MODIFY v BLOB", "RENAME TABLE t TO u; CREATE TABLE t LIKE u", "DROP TABLE u"} {
			c.run("USE d; " + change)
			c.read(n, "DO 1")
			c.crash(losesAll, n)
			c.start(n)
			c.stop(n)
			if c.start(n); c.haltReasons() != "" {
				t.Fatalf("%s: %s", change, c.haltReasons())
			}
		}
	})
}
