package sqlshard

import (
	"errors"
	"fmt"
	"reflect"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// runAlone runs statements on a directory outside the cluster.
func runAlone(folder dio.FS, o datadir.Options, text string) error {
	dir, err := datadir.OpenFolder(folder, o)
	if err != nil {
		return err
	}
	s, _, err := assemble(dir)
	if err != nil {
		return errors.Join(err, dir.Close())
	}
	return errors.Join(s.RunInternal(text), s.Close(), dir.Close())
}

// tamper changes a stopped replica without going through the log.
func (c *cluster) tamper(n *node, text string) {
	c.read(n, "DO 1")
	c.stop(n)
	o := smallDirectory
	o.Replica = true
	c.check(runAlone(n.data, o, text))
	c.start(n)
}

func (c *cluster) wantCopies(n *node, want int) {
	c.t.Helper()
	c.await(fmt.Sprintf("node %d is copied %d times", n.id, want), func() bool { return n.Group().Status().Copies == want })
	c.wantEqual()
}

func TestWritesCannotBypassTheLog(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(accounts)
		if err := c.leader().Server().RunInternal("DELETE FROM d.t"); err == nil {
			c.t.Error("a session that bypasses the log was able to commit")
		}
		n := c.followers()[0]
		c.stop(n)
		if err := runAlone(n.data, smallDirectory, "DO 1"); !errors.Is(err, datadir.ErrReplica) {
			c.t.Errorf("opening a replica for writing outside the cluster: %v", err)
		}

		// A real mysqld raises the transaction ID, and leaves panda's fields next to it unchanged.
		f, err := n.data.Open("ibdata1", 0)
		c.check(err)
		system, at := make([]byte, page.Size), int64(tablespace.TrxSystemPage)*page.Size
		_, err = f.ReadAt(system, at)
		c.check(err)
		page.SetNextTransaction(system, page.NextTransaction(system)+512)
		page.Stamp(system, page.LSN(system))
		_, err = f.WriteAt(system, at)
		c.check(errors.Join(err, f.Close()))
		c.start(n)
		c.wantCopies(n, 1)
	})
}

// A replica without a directory still has its log and its vote, and may be the only one with the last commit.
func TestUnusableReplicaVotesAndServesNothing(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(accounts)
		old, bad, behind := c.leader(), c.followers()[0], c.followers()[1]
		c.stop(behind)
		c.run("UPDATE d.t SET v = 7")
		c.stop(bad)
		c.stop(old)
		bad.data = diotest.New()
		if c.start(bad); bad.Server() != nil {
			c.t.Error("a replica with an empty directory serves clients")
		}
		c.start(behind)
		c.wantEverywhere("SELECT v FROM d.t", "7\n7")

		old.data = diotest.New() // the first replica must not bootstrap the shard again
		c.start(old)
		c.wantCopies(old, 1)
	})
}

func TestFullDiskHaltsOnlyItsReplica(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(accounts)
		full, copies := c.followers()[0], c.copies()
		for _, text := range []string{"UPDATE d.t SET v = v + 1", "ALTER TABLE d.t ADD w INT", "CREATE USER u; FLUSH LOGS"} {
			c.read(full, "DO 1")
			full.data.Before(func(e diotest.Event) error {
				if e.Call == "write" || e.Call == "allocate" {
					return syscall.ENOSPC
				}
				return nil
			})
			c.run(text)
			elapse(3 * time.Second)
			if c.run("UPDATE d.t SET v = v + 1"); full.Group().Status().Err == nil {
				c.t.Errorf("%s: the replica does not report that it has halted", text)
			}
			full.data.Before(nil)
			c.wantEqual()
		}

		full = c.leader()
		full.data.SetSpace(1)
		_, err := c.connect(full, false).try("UPDATE d.t SET v = v + 1")
		if e, ok := errors.AsType[*errno.Error](err); !ok || e.Code != errno.ErrorOnWrite && e != sql.ErrNotLeader { // the leader may have resigned already
			c.t.Errorf("a write on a full disk: %v", err)
		}
		c.await("another replica leads", func() bool { return c.leader() != full })
		c.run("UPDATE d.t SET v = v + 1")
		full.data.SetSpace(0)
		if c.wantEqual(); c.copies() != copies {
			c.t.Error("a full disk caused the replica to be copied")
		}
	})
}

func TestAdoptedDirectory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		folder := diotest.New()
		err := runAlone(folder, smallDirectory, accounts+`; CREATE TABLE d.m (a TEXT, FULLTEXT f (a)) ENGINE=MyISAM; CREATE TABLE d.h (a INT) ENGINE=MEMORY;
			CREATE TABLE d.p (a INT) ENGINE=MyISAM PARTITION BY HASH (a) PARTITIONS 2; CREATE VIEW d.v AS SELECT 1; CREATE USER u`)
		if err != nil {
			t.Fatal(err)
		}
		dir, err := datadir.OpenFolder(folder, datadir.Options{})
		if err != nil {
			t.Fatal(err)
		}
		got, err := Unreplicable(dir)
		want := []Problem{{"d.m", "MyISAM", "ALTER TABLE `d`.`m` DROP KEY `f`, ENGINE=InnoDB"}, {"d.p", "MyISAM", "ALTER TABLE `d`.`p` ENGINE=InnoDB"}}
		if err = errors.Join(err, dir.Close()); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("got %v, %v; want %v", got, err, want)
		}
		if err = runAlone(folder, smallDirectory, want[0].Remedy+";"+want[1].Remedy); err != nil {
			t.Fatal(err)
		}
		c := newCluster(t, 2, folder)
		c.wantEverywhere("SELECT COUNT(*), (SELECT COUNT(*) FROM mysql.user WHERE user = 'u') FROM d.t", "2 1")

		// A former replica bootstraps another shard, as after a forced recovery.
		c.run("UPDATE d.t SET v = 3")
		survivor := c.followers()[0]
		c.read(survivor, "DO 1")
		c.stop(survivor)
		c = newCluster(t, 2, survivor.data)
		c.run("UPDATE d.t SET v = v + 1")
		c.wantEverywhere("SELECT v FROM d.t", "4\n4")
		if err := c.followers()[0].Share(1, nil); err != sql.ErrNotLeader {
			t.Errorf("Share on a follower: %v", err)
		}
		c.wantEqual()
	})
}
