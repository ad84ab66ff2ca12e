package sqlshard

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/sql"
)

// simulatedStorage is the Storage of a node.
type simulatedStorage struct {
	*node
	copy *diotest.FS
}

func (s *simulatedStorage) Data() dio.FS       { return s.data }
func (s *simulatedStorage) DiscardCopy() error { return nil }

func (s *simulatedStorage) BeginCopy() (dio.FS, error) {
	s.copy = diotest.New()
	if s.room != 0 {
		s.copy.SetSpace(s.room)
	}
	return s.copy, nil
}

func (s *simulatedStorage) InstallCopy(keep bool) error {
	old := s.data
	if s.data = s.copy; keep {
		s.replaced.Store(old)
	}
	return nil
}

// salvage returns the result of a query on a directory that has left the cluster.
func (c *cluster) salvage(folder *diotest.FS, query string) string {
	c.t.Helper()
	return newCluster(c.t, 1, folder).run(query)
}

func (c *cluster) wantComparison(differing []Difference, repaired ...route.NodeID) {
	c.t.Helper()
	got, err := c.leader().Compare(context.Background())
	if err != nil || !reflect.DeepEqual(got.Differing, differing) || !reflect.DeepEqual(got.Repaired, repaired) {
		c.t.Fatalf("got %+v, %v; want %v, and %v repaired", got, err, differing, repaired)
	}
}

func TestHaltedReplicaKeepsItsDirectory(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(accounts)
		n := c.followers()[0]
		c.stop(n)
		n.room = 1
		c.start(n)
		c.tamper(n, "DELETE FROM d.t WHERE id = 2")
		before := n.data
		c.run("UPDATE d.t SET v = 5")
		c.await("a copy fails", func() bool {
			s := n.Group().Status()
			return s.Err != nil && strings.Contains(s.Err.Error(), "no space")
		})
		elapse(10 * time.Second)
		c.stop(n)
		n.room = 0
		if index, intact := c.start(n).Stored(); !intact || index == 0 {
			c.t.Errorf("after failed copies the directory is at %d; intact: %t", index, intact)
		}
		if c.wantCopies(n, 1); n.replaced.Load() != before {
			c.t.Fatal("the directory was not set aside")
		}
		if got := c.salvage(n.replaced.Load(), "SELECT * FROM d.t"); got != "1 0" {
			c.t.Errorf("the replaced directory has %q", got)
		}
	})
}

func TestOutvotedFollowerIsRepaired(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(accounts)
		n := c.followers()[0]
		c.tamper(n, "UPDATE d.t SET v = 6 WHERE id = 2")
		c.wantComparison([]Difference{{n.id, "d.t", Outvoted}}, n.id)
		c.wantCopies(n, 1)
		c.wantEverywhere("SELECT v FROM d.t", "0\n0")
	})
}

func TestOperatorDecidesBetweenLeaderAndFollowers(t *testing.T) {
	for winner, want := range []string{"0\n6", "0\n0"} {
		simulate(t, 3, func(c *cluster) {
			c.run(accounts)
			c.tamper(c.nodes[0], "UPDATE d.t SET v = 6 WHERE id = 2")
			c.transfer(c.nodes[0])
			copies := c.copies()
			c.wantComparison([]Difference{{2, "d.t", Disputed}, {3, "d.t", Disputed}})
			if elapse(5 * time.Second); c.copies() != copies {
				c.t.Error("a replica was replaced by a copy without the operator's decision")
			}
			c.check(c.nodes[winner].ReplaceOthers(context.Background()))
			c.await("the other replicas are replaced by copies", func() bool { return c.copies() == copies+2 })
			c.wantEverywhere("SELECT v FROM d.t", want)
		})
	}
}

// Node 2 has the correct data. Node 3 misses the repair and stays usable, so node 1 could copy from it while node 2 is
// unreachable.
func TestRepairCopiesOnlyFromItsSource(t *testing.T) {
	for _, halted := range []bool{false, true} {
		simulate(t, 3, func(c *cluster) {
			c.run(accounts)
			n, right, wrong := c.nodes[0], c.nodes[1], c.nodes[2]
			c.tamper(right, "UPDATE d.t SET v = 6 WHERE id = 2")
			c.transfer(wrong)
			if right.withholdsCopies.Store(true); halted {
				wrong.withholdsCopies.Store(true)
				c.check(n.outvote("page", nil))
			}
			wrong.ignoresRepairs.Store(true)
			if err := right.ReplaceOthers(context.Background()); err == nil || !strings.Contains(err.Error(), "node 3 was not replaced") {
				c.t.Fatalf("got %v", err)
			}
			wrong.withholdsCopies.Store(false)
			for range 2 {
				if elapse(10 * time.Second); n.Group().Status().Usable {
					c.t.Fatal("the replica installed a copy from the wrong source")
				}
				c.stop(n)
				c.start(n)
			}
			var copy bytes.Buffer // as if the copy had begun before the repair
			c.check(wrong.WriteCopy(context.Background(), &copy))
			if err := n.InstallCopy(context.Background(), wrong.id, &copy); !errors.Is(err, errWrongSource) {
				c.t.Fatalf("got %v", err)
			}
			right.withholdsCopies.Store(false)
			if got := c.read(n, "SELECT v FROM d.t"); got != "0\n6" {
				c.t.Errorf("got %q", got)
			}
		})
	}
}

func TestOutvotedReplicaHaltsDespiteAFailingDisk(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(accounts)
		n, right := c.followers()[0], c.leader()
		c.read(n, "DO 1")
		right.withholdsCopies.Store(true)
		n.data.StopAt(1)
		if n.outvote("page", []route.NodeID{right.id}) == nil {
			t.Error("the disk has not failed")
		}
		if elapse(10 * time.Second); n.Group().Status().Usable {
			t.Error("the replica serves clients, or installed a copy from the wrong source")
		}
	})
}

func TestOutvotedReplicasDoNotCopyFromEachOther(t *testing.T) {
	simulate(t, 5, func(c *cluster) {
		c.run(accounts)
		wrong := c.nodes[3:]
		for _, n := range wrong {
			c.tamper(n, "UPDATE d.t SET v = 6 WHERE id = 2")
		}
		c.transfer(c.nodes[0])
		for _, n := range c.nodes[:3] {
			n.withholdsCopies.Store(true)
		}
		wrong[1].ignoresRepairs.Store(true)
		c.wantComparison([]Difference{{4, "d.t", Outvoted}, {5, "d.t", Outvoted}}, 4)
		if elapse(10 * time.Second); wrong[0].Group().Status().Usable {
			c.t.Fatal("the replica installed a copy from the wrong source")
		}
		c.nodes[1].withholdsCopies.Store(false)
		if got := c.read(wrong[0], "SELECT v FROM d.t"); got != "0\n0" {
			c.t.Errorf("got %q", got)
		}
	})
}

// damage flips a bit of a table's row on a node's disk.
func (c *cluster) damage(n *node, table string) {
	c.read(n, "DO 1")
	c.stop(n)
	name := "d/" + table + ".ibd"
	at := bytes.Index(c.readFile(n.data, name), []byte("needle"))
	for _, name := range []string{name, "ibdata1"} { // otherwise the doublewrite buffer would repair the page
		data := c.readFile(n.data, name)
		f, err := n.data.Open(name, 0)
		c.check(err)
		_, err = f.WriteAt(bytes.ReplaceAll(data, []byte("needle"), []byte("oeedle")), 0)
		c.check(errors.Join(err, f.Close()))
	}
	if at < 0 {
		c.t.Fatal("the row is not on disk")
	}
	c.start(n)
	c.read(n, "DO 1")
}

const needles = "CREATE DATABASE d; CREATE TABLE d.a SELECT CONCAT('nee', 'dle') v; CREATE TABLE d.b SELECT * FROM d.a"

func TestDamagedReplicaIsRepaired(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(needles)
		for _, leads := range []bool{false, true} {
			n := c.followers()[0]
			if c.damage(n, "a"); leads {
				c.transfer(n)
			}
			c.wantComparison([]Difference{{n.id, "d.a", Unreadable}}, n.id)
			c.wantCopies(n, 1)
		}
		c.wantEverywhere("SELECT * FROM d.a", "needle")
	})
}

func TestLeaderWithDamagedPageHandsOver(t *testing.T) {
	for _, statement := range []string{"SELECT * FROM d.a", "UPDATE d.a SET v = v", "SELECT (SELECT MAX(v) FROM d.a) FROM d.b"} {
		simulate(t, 3, func(c *cluster) {
			c.run(needles)
			n := c.followers()[0]
			c.damage(n, "a")
			c.transfer(n)
			elapse(5 * time.Second) // until the leader knows that its followers are up to date
			k := c.connect(n, false)
			if _, err := k.try(statement); err == nil || !n.Damaged() {
				c.t.Fatalf("%s: the damage was not noticed: %v", statement, err)
			}
			k.close()
			c.await("another replica leads", func() bool { return c.leader() != n })
			c.run(statement)
			c.wantComparison([]Difference{{n.id, "d.a", Unreadable}, {n.id, "", Unreadable}}, n.id)
			c.wantCopies(n, 1)
		})
	}
}

func TestOlderEntriesOverwriteAnotherRowWithAWarning(t *testing.T) {
	simulateOlder(t, 3, func(c *cluster) {
		c.run(accounts)
		c.tamper(c.nodes[0], "UPDATE d.t SET v = 6 WHERE id = 2")
		c.transfer(c.nodes[0])
		for id, want := range []int{0, 2} {
			c.run(fmt.Sprint("UPDATE d.t SET v = 7 WHERE id = ", id+1))
			c.wantEverywhere(fmt.Sprint("SELECT v FROM d.t WHERE id = ", id+1), "7")
			if got := int(c.errors.differences.Swap(0)); got != want {
				c.t.Errorf("%d followers logged a warning, want %d", got, want)
			}
		}
	})
}

func TestDamageIsNotCopied(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(needles)
		source := c.followers()[0]
		c.damage(source, "a")
		if err := source.WriteCopy(context.Background(), new(bytes.Buffer)); !datadir.IsDamage(err) {
			c.t.Errorf("a copy of a damaged page: %v", err)
		}
		c.wantComparison([]Difference{{source.id, "d.a", Unreadable}, {source.id, "", Unreadable}}, source.id)
		c.wantCopies(source, 1)
	})
}

func TestDamagedReplicaCannotReplaceOthers(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(needles)
		n := c.followers()[0]
		c.damage(n, "a")
		if err := n.ReplaceOthers(context.Background()); !datadir.IsDamage(err) {
			c.t.Fatalf("got %v", err)
		}
		if n.Damaged() {
			c.t.Error("the refused command has marked the replica")
		}
		c.run("INSERT INTO d.b VALUES ('more')")
	})
}

func TestOrphanedTablespaceBlocksNoCopy(t *testing.T) {
	simulate(t, 2, func(c *cluster) {
		c.run(needles)
		f, err := c.leader().data.Open("d/orphan.ibd", dio.Create)
		c.check(err)
		_, err = f.WriteAt(bytes.Repeat([]byte{1}, 1<<14), 0)
		c.check(errors.Join(err, f.Close()))
		n := c.followers()[0]
		c.check(c.leader().ReplaceOthers(context.Background()))
		c.wantCopies(n, 2)
		c.wantEverywhere("SELECT * FROM d.a", "needle")
	})
}

func TestOlderLeaderGetsNoSumOfAnUnreadableTable(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(needles)
		n, ctx := c.followers()[0], context.Background()
		c.damage(n, "a")
		for table, readable := range map[string]bool{"a": false, "b": true} {
			id, _, err := c.leader().serving().replica.SumTable(ctx, "d", table)
			c.check(err)
			if reply, err := c.leader().ask(ctx, n.id, compareRequest{Sum: id}, sumWaitMin); (err == nil) != readable {
				c.t.Errorf("%s: %+v, %v", table, reply, err)
			}
		}
	})
}

// Each replica has only one of the two tables intact, so a copy in either direction would lose a table.
func TestNoRepairWithoutAGoodReplica(t *testing.T) {
	simulate(t, 2, func(c *cluster) {
		c.run(needles)
		c.damage(c.nodes[0], "a")
		c.damage(c.nodes[1], "b")
		c.wantComparison([]Difference{{1, "d.a", Unreadable}, {2, "d.b", Unreadable}})
	})
}

func TestDifferencesWithoutAMajority(t *testing.T) {
	type sums = map[route.NodeID]string
	for _, c := range []struct {
		sums sums
		want []Difference
	}{
		{sums{1: "a", 2: "b"}, []Difference{{2, "t", Disputed}}},
		{sums{1: "a", 2: "b", 3: sql.SumUnreadable}, []Difference{{2, "t", Disputed}, {3, "t", Unreadable}}},
		{sums{1: sql.SumUnreadable, 2: "b", 3: "c"}, []Difference{{1, "t", Unreadable}, {3, "t", Disputed}}},
	} {
		got := findDifferences("t", c.sums, 1, 3)
		if repairs, _ := chooseRepairs(got, []route.NodeID{1, 2, 3}); !reflect.DeepEqual(got, c.want) || repairs != nil {
			t.Errorf("%v: got %v, and repairs of %v", c.sums, got, repairs)
		}
	}
}

func TestFolderStorage(t *testing.T) {
	folder := t.TempDir()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	want := func(name, content string) {
		t.Helper()
		if got, _ := os.ReadFile(filepath.Join(folder, name, datadir.ReplicaFile)); string(got) != content {
			t.Errorf("%s has %q, not %q", name, got, content)
		}
	}
	s, err := openStorage(folder)
	must(err)
	receive := func(content string) {
		_, err := s.BeginCopy()
		must(errors.Join(err, os.WriteFile(filepath.Join(folder, copyFolder, datadir.ReplicaFile), []byte(content), 0o600)))
	}
	for i, content := range []string{"1", "2", "3", "4", "5"} {
		receive(content)
		must(s.InstallCopy(i > 0 && i < 4))
	}
	want(DataFolder, "5")
	want("replaced", "1")
	want("replaced-last", "3")
	if entries, _ := os.ReadDir(folder); len(entries) != 3 || len(Replaced(folder)) != 2 {
		t.Errorf("the folder has %v", entries)
	}

	receive("6") // a crash before the first rename
	_, err = openStorage(folder)
	must(err)
	want(DataFolder, "5")
	want(copyFolder, "")

	receive("7") // a crash before the second rename
	must(os.Rename(s.path(DataFolder), s.path(trashFolder)))
	_, err = openStorage(folder)
	must(err)
	want(DataFolder, "7")
	want(trashFolder, "")

	receive("8") // the second rename fails, and the replica fetches another copy
	must(errors.Join(os.RemoveAll(nextReplaced(folder)), os.Rename(s.path(DataFolder), nextReplaced(folder))))
	receive("9")
	must(s.InstallCopy(hasFiles(s.Data())))
	want(DataFolder, "9")
	want("replaced-last", "7")
}

// Only the exact form of ALTER TABLE's intermediate names is special.
func TestNamesLikeThoseOfAlterCopies(t *testing.T) {
	simulate(t, 2, func(c *cluster) {
		c.run("CREATE DATABASE d; CREATE TABLE d.p (id INT PRIMARY KEY); INSERT INTO d.p VALUES (1), (2)")
		names := []string{"d.`#sql`", "d.`#sql-12345678_1x`"}
		for _, name := range names {
			c.run("CREATE TABLE " + name + " (p INT, FOREIGN KEY (p) REFERENCES d.p (id) ON DELETE CASCADE); INSERT INTO " + name + " VALUES (1), (2)")
		}
		c.run("DELETE FROM d.p WHERE id = 1")
		n := c.followers()[0]
		c.read(n, "DO 1")
		c.stop(n)
		c.start(n)
		for _, name := range names {
			c.wantEverywhere("SELECT p FROM "+name, "2")
		}
	})
}
