package sqlshard

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/internal/testenv"
)

const withFiles = `CREATE DATABASE d; USE d; CREATE TABLE t (v INT); CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.v = 7;
	CREATE TABLE p (v INT) PARTITION BY HASH (v) PARTITIONS 2; CREATE VIEW w AS SELECT 1 v; INSERT INTO t VALUES (1)`

// lose removes or empties a file of a stopped node, and starts the node.
func (c *cluster) lose(n *node, name string, empties bool) {
	c.read(n, "DO 1")
	c.stop(n)
	c.check(n.data.Remove(name))
	if empties {
		f, err := n.data.Open(name, dio.New)
		c.check(err)
		c.check(errors.Join(f.Sync(), f.Close()))
	}
	c.start(n)
	c.read(n, "DO 1")
}

func TestLeaderWithLostFileHandsOver(t *testing.T) {
	testenv.Slow(t)
	for _, k := range []struct {
		file, statement string
		empties         bool
	}{
		{"t.TRG", "INSERT INTO d.t VALUES (1)", false}, {"t.TRG", "INSERT INTO d.t VALUES (1)", true},
		{"t.frm", "SELECT * FROM d.t", false}, {"t.frm", "UPDATE d.t SET v = 2", true}, {"p.frm", "INSERT INTO d.p VALUES (1)", false},
		{"t.frm", "CREATE TABLE IF NOT EXISTS d.t (v INT)", false}, {"t.frm", "ALTER TABLE d.t ADD w INT", false},
		{"w.frm", "SELECT * FROM d.w", true},
	} {
		t.Run(k.file, func(t *testing.T) {
			simulate(t, 3, func(c *cluster) {
				c.run(withFiles)
				n := c.followers()[0]
				c.lose(n, "d/"+k.file, k.empties)
				c.transfer(n)
				elapse(5 * time.Second) // until the leader knows that its followers are up to date
				client := c.connect(n, false)
				if _, err := client.try(k.statement); err == nil || !n.Damaged() {
					t.Fatalf("%s: the damage was not noticed: %v", k.statement, err)
				}
				client.close()
				c.await("another replica leads", func() bool { return c.leader() != n })
				c.run(k.statement)
				_, err := c.leader().Compare(context.Background())
				c.check(err)
				c.await("a copy replaces it", func() bool { return n.replaced.Load() != nil })
				c.wantEverywhere("SELECT COUNT(*) > 0 FROM d.t", "1")
				if c.wantEqual(); n.Damaged() {
					t.Error("the copy is damaged")
				}
			})
		})
	}
}

func TestComparisonFindsWhatTheLeaderHasLost(t *testing.T) {
	for _, file := range []string{"t.TRG", "t.frm", "w.frm"} {
		simulate(t, 3, func(c *cluster) {
			c.run(withFiles)
			n := c.nodes[2]
			c.lose(n, "d/"+file, false)
			if c.transfer(n); file == "w.frm" { // nothing shows that the view is lost rather than dropped
				c.wantComparison([]Difference{{1, "d.w", Disputed}, {2, "d.w", Disputed}})
				return
			}
			c.wantComparison([]Difference{{n.id, "d.t", Unreadable}}, n.id)
			c.wantCopies(n, 1)
		})
	}
}

func TestFileThatIsLostWhileItsTableIsOpen(t *testing.T) {
	testenv.Slow(t)
	for file, table := range map[string]string{"t.frm": "d.t", "t.TRG": "d.t", "t.ibd": "d.t", "p#P#p1.ibd": "d.p", "w.frm": "d.w"} {
		simulate(t, 3, func(c *cluster) {
			c.run(withFiles + "; SELECT * FROM p, w")
			c.wantEqual()
			n := c.leader()
			c.check(n.data.Remove("d/" + file))
			if err := n.WriteCopy(context.Background(), new(bytes.Buffer)); err == nil {
				t.Errorf("a copy lacks %s", file)
			}
			c.wantComparison([]Difference{{n.id, table, Unreadable}}, n.id)
			c.wantCopies(n, 1)
		})
	}
}

func TestAlterOfAnOpenTableWithoutItsDefinition(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(withFiles)
		elapse(5 * time.Second)
		n := c.leader()
		c.check(n.data.Remove("d/t.frm"))
		k := c.connect(n, false)
		if _, err := k.try("ALTER TABLE d.t ENGINE=InnoDB"); err == nil || !n.Damaged() {
			t.Fatalf("the damage was not noticed: %v", err)
		}
		k.close()
		c.await("another replica leads", func() bool { return c.leader() != n })
		c.run("ALTER TABLE d.t ENGINE=InnoDB")
	})
}

func TestDropOfATableWithoutItsDefinition(t *testing.T) {
	for _, leads := range []bool{false, true} {
		simulate(t, 3, func(c *cluster) {
			c.run(withFiles)
			n := c.followers()[0]
			c.lose(n, "d/t.frm", false)
			if c.lose(n, "d/p.frm", false); leads {
				c.transfer(n)
			}
			c.run("DROP TABLE d.t, d.p; CREATE TABLE d.t (v INT); CREATE TABLE d.p (v INT) PARTITION BY HASH (v) PARTITIONS 2; INSERT INTO d.t VALUES (2)")
			c.wantEverywhere("SELECT v FROM d.t", "2")
			if c.wantEqual(); n.Damaged() || n.replaced.Load() != nil {
				t.Error("the replica needed a copy")
			}
		})
	}
}

func TestDamageEndsWithItsTable(t *testing.T) {
	simulate(t, 1, func(c *cluster) {
		c.run(withFiles)
		n := c.leader()
		c.lose(n, "d/p.frm", true)
		k := c.connect(c.leader(), false)
		defer k.close()
		for _, harmless := range []string{"SELECT * FROM d.none", "SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = 1194", "LOAD DATA INFILE 'none' INTO TABLE d.t"} {
			if _, err := k.try(harmless); err == nil || n.Damaged() {
				t.Fatalf("%s: %v; damaged: %t", harmless, err, n.Damaged())
			}
		}
		if k.try("SELECT * FROM d.p"); !n.Damaged() {
			t.Fatal("the damage was not noticed")
		}
		if err := n.WriteCopy(context.Background(), new(bytes.Buffer)); err != errBadTable {
			t.Errorf("a copy: %v", err)
		}
		k.run("DROP TABLE d.p")
		if c.wantComparison(nil); n.Damaged() {
			t.Error("the replica still counts as damaged")
		}
	})
}

func TestRepairWaitsForANodeThatRestarts(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(accounts)
		right, late := c.leader(), c.followers()[0]
		c.stop(late)
		done := make(chan error)
		go func() { done <- right.ReplaceOthers(context.Background()) }()
		elapse(20 * time.Second)
		c.start(late)
		c.check(<-done)
		c.await("the late replica is replaced by a copy", func() bool { return late.replaced.Load() != nil })
	})
}

// The former leader is usable, and would be elected again.
func TestRepairReachesALeaderThatReturns(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		k, right := conflicts[0], c.nodes[1]
		c.disputeAgainstLeader(k.undone, k.statement)
		c.nodes[0].ignoresRepairs.Store(true)
		done := make(chan error)
		go func() { done <- right.ReplaceOthers(context.Background()) }()
		elapse(10 * time.Second)
		c.nodes[0].ignoresRepairs.Store(false)
		c.check(<-done)
		c.await("the other replicas are replaced by copies", func() bool {
			return !slices.ContainsFunc(c.nodes, func(n *node) bool { return n != right && n.replaced.Load() == nil })
		})
		c.wantEverywhere("SELECT * FROM d.t ORDER BY 1", k.merged)
	})
}
