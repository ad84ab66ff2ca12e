package sqlshard

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/internal/testenv"
)

const (
	copyingAlter = "ALTER TABLE d.big ADD w INT DEFAULT 4"
	indexAlter   = "ALTER TABLE d.big ADD UNIQUE (v)"
	bigRows      = 64
)

// forEachAlter runs a test on three nodes, whose table d.big has enough rows for a bulk load.
func forEachAlter(t *testing.T, test func(c *cluster, alter string)) {
	for name, alter := range map[string]string{"copy": copyingAlter, "index": indexAlter} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(c *cluster) {
				c.run(accounts + "; CREATE TABLE d.big (id INT PRIMARY KEY, v INT, pad VARCHAR(7000)); INSERT d.big VALUES (1, 1, REPEAT('x', 7000))")
				for n := 1; n < bigRows; n *= 2 {
					c.run(fmt.Sprintf("INSERT d.big SELECT id + %d, v + %[1]d, pad FROM d.big", n))
				}
				test(c, alter)
			})
		})
	}
}

func (n *node) noteAltered(killed <-chan struct{}) {
	n.alters.Add(1)
	if held := n.held.Load(); held != nil {
		select {
		case <-*held:
		case <-killed:
			elapse(100 * time.Millisecond) // so that the next entry finds the prepared work
		}
	}
}

// holdAlters prevents a follower's ALTER TABLE from finishing until `release` is called.
func (n *node) holdAlters() (release func()) {
	held := make(chan struct{})
	n.held.Store(&held)
	return func() { close(held) }
}

// begin starts a statement on the leader, and returns once the statement is waiting for a replica. The results are the
// connection and the outcome.
func (c *cluster) begin(statement string) (id string, outcome <-chan error) {
	k, done := c.connect(c.leader(), false), make(chan error, 1)
	id = k.run("SELECT CONNECTION_ID()")
	go func() {
		_, err := k.try(statement)
		k.close()
		done <- err
	}()
	c.await("the statement waits for a replica", func() bool {
		synctest.Wait()
		return c.run("SELECT state LIKE 'Waiting%replicas%' FROM information_schema.processlist WHERE id = "+id) == "1"
	})
	return id, done
}

// wantFlowing checks that a follower applies a change in another table without delay, and that its readers see the
// change.
func (c *cluster) wantFlowing(n *node) {
	c.t.Helper()
	want := c.run("UPDATE d.t SET v = v + 1; CREATE TABLE d.other (a INT); DROP TABLE d.other; SELECT v FROM d.t")
	c.check(n.CatchUp(context.Background()))
	k := c.connect(n, true)
	defer k.close()
	k.want("SET panda_stale_reads = 1; SELECT v FROM d.t", want)
}

// wantSettled checks that the replicas are equal without having been copied, and that no prepared work is left.
func (c *cluster) wantSettled() {
	c.t.Helper()
	copies := c.copies()
	c.wantEqual()
	for _, n := range c.running() {
		c.await("the preparations end", func() bool {
			return c.read(n, "SELECT COUNT(*) FROM information_schema.processlist WHERE info LIKE 'preparing%'") == "0"
		})
		if got := c.read(n, "CHECK TABLE d.big"); !strings.HasSuffix(got, "OK") {
			c.t.Errorf("node %d: %s", n.id, got)
		}
	}
	if c.wantEqualFiles(); c.copies() != copies {
		c.t.Error("a replica was copied")
	}
}

func TestFollowerAppliesAndReadsDuringAlter(t *testing.T) {
	forEachAlter(t, func(c *cluster, alter string) {
		n := c.followers()[0]
		release := n.holdAlters()
		_, outcome := c.begin(alter)
		for range 3 {
			elapse(10 * time.Second)
			c.wantFlowing(n)
		}
		if alter == indexAlter {
			c.run(fmt.Sprintf("UPDATE d.big SET v = -1 WHERE id = %d", bigRows))
			c.wantEverywhere(fmt.Sprintf("SELECT v FROM d.big WHERE id = %d", bigRows), "-1")
		}
		c.wantEverywhere("SELECT v FROM d.big WHERE id = 1", "1")
		release()
		c.check(<-outcome)
		c.wantEverywhere("SHOW CREATE TABLE d.big", c.run("SHOW CREATE TABLE d.big"))
		c.wantEverywhere("SELECT v FROM d.big ORDER BY v", c.run("SELECT v FROM d.big ORDER BY v"))
		for _, n := range c.followers() {
			if n.alters.Load() != 1 {
				c.t.Errorf("node %d did not use its preparation", n.id)
			}
		}
		c.wantSettled()
	})
}

func TestFailoverDoesNotWaitForAlter(t *testing.T) {
	forEachAlter(t, func(c *cluster, alter string) {
		old, before := c.leader(), c.run("SHOW CREATE TABLE d.big")
		for _, n := range c.followers() {
			n.holdAlters()
		}
		_, outcome := c.begin(alter)
		c.crash(losesAll, old)
		if c.run("UPDATE d.t SET v = 1; UPDATE d.big SET v = -v"); <-outcome == nil {
			c.t.Error("the statement succeeded")
		}
		c.start(old)
		c.wantEverywhere("SHOW CREATE TABLE d.big", before)
		c.wantSettled()
		for _, n := range c.nodes {
			n.held.Store(nil)
		}
		c.run(alter)
		c.wantSettled()
	})
}

func TestKilledAlterLeavesNothingOnFollowers(t *testing.T) {
	for _, next := range []string{"DO 1", "RENAME TABLE d.big TO d.other, d.other TO d.big"} {
		forEachAlter(t, func(c *cluster, alter string) {
			c.followers()[0].holdAlters()
			id, outcome := c.begin(alter)
			c.run("KILL QUERY " + id)
			if e, ok := (<-outcome).(*errno.Error); !ok || e.Code != errno.QueryInterrupted {
				c.t.Errorf("got %v", e)
			}
			c.run(next)
			c.wantSettled()
		})
	}
}

// The leader continues without a crashed follower. That follower redoes the work when it applies the entry.
func TestAlterOutlastsAFollower(t *testing.T) {
	forEachAlter(t, func(c *cluster, alter string) {
		n := c.followers()[0]
		release := n.holdAlters()
		_, outcome := c.begin(alter)
		c.crash(losesAll, n)
		c.check(<-outcome)
		c.run("UPDATE d.big SET v = -v")
		release()
		c.start(n)
		if c.wantSettled(); n.alters.Load() != 2 || n.Group().Status().Copies > 0 {
			c.t.Errorf("the follower ran the ALTER %d times; status %+v", n.alters.Load(), n.Group().Status())
		}
	})
}

// The leader waits only a limited time for a follower. When the entry reaches that follower, the entry waits there
// until the preparation has finished.
func TestAlterOutrunsAFollower(t *testing.T) {
	forEachAlter(t, func(c *cluster, alter string) {
		n := c.followers()[0]
		release := n.holdAlters()
		c.run(alter + "; UPDATE d.big SET v = -v")
		elapse(2 * time.Minute)
		release()
		if c.wantSettled(); n.alters.Load() != 1 {
			c.t.Errorf("the follower ran the ALTER %d times", n.alters.Load())
		}
	})
}

// Followers that are saturated by the load stay some seconds behind.
func TestLongAlterWaitsForALaggingFollower(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(accounts + "; CREATE TABLE d.a SELECT 1 a")
		n, holder, definer := c.followers()[0], c.connect(c.leader(), false), c.connect(c.leader(), false)
		release, blocker := n.holdAlters(), c.connect(n, true)
		holder.run("BEGIN; SELECT * FROM d.a")
		var running sync.WaitGroup
		running.Go(func() { definer.want("ALTER TABLE d.a ADD KEY (a)", "") })
		elapse(time.Minute)
		blocker.run("LOCK TABLES mysql.db READ")
		c.run("GRANT SELECT ON d.* TO reader")
		elapse(4 * time.Second)
		holder.run("COMMIT")
		elapse(500 * time.Millisecond)
		blocker.run("UNLOCK TABLES")
		elapse(time.Second)
		c.wantFlowing(n)
		release()
		running.Wait()
		c.wantEqual()
	})
}

func TestDDLWaitsForReadersOfFollowers(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(accounts)
		n := c.followers()[0]
		for _, statement := range []string{"ALTER TABLE e.a ADD w INT", "ALTER TABLE e.a ADD KEY (a)", "TRUNCATE e.a", "RENAME TABLE e.a TO e.c, e.c TO e.a",
			"CREATE TRIGGER e.g BEFORE INSERT ON e.a FOR EACH ROW DO 1", "CREATE OR REPLACE VIEW e.v AS SELECT 1", "DROP TABLE e.a", "DROP DATABASE e"} {
			c.run("DROP DATABASE IF EXISTS e; CREATE DATABASE e; CREATE TABLE e.a SELECT 1 a; CREATE VIEW e.v AS SELECT a FROM e.a")
			report, late := c.connect(n, true), c.connect(n, true)
			report.run("BEGIN; SELECT * FROM e.v")
			c.connect(c.leader(), false).refuses("SET lock_wait_timeout = 1; "+statement, errno.LockWaitTimeout)
			_, outcome := c.begin(statement)
			elapse(time.Second)
			c.wantFlowing(n)
			if strings.HasSuffix(statement, "(a)") { // not even the table's own writers wait
				c.run("UPDATE e.a SET a = 2")
				c.wantFlowing(n)
			}
			late.refuses("SET lock_wait_timeout = 1; SELECT * FROM e.v", errno.LockWaitTimeout)
			report.want("SELECT * FROM e.v", "1")
			report.run("COMMIT")
			c.check(<-outcome)
			c.wantFlowing(n)
		}
	})
}

// A client may hold a transaction on the leader while it reads from a follower.
func TestFenceEndsWhileDDLWaitsOnTheLeader(t *testing.T) {
	simulate(t, 2, func(c *cluster) {
		c.run(accounts + "; CREATE TABLE d.a SELECT 1 a")
		n, holder, definer := c.followers()[0], c.connect(c.leader(), false), c.connect(c.leader(), false)
		holder.run("BEGIN; SELECT * FROM d.a")
		var running sync.WaitGroup
		running.Go(func() { definer.want("TRUNCATE d.a", "") })
		elapse(time.Second)
		report := c.connect(n, true)
		report.want("BEGIN; SELECT * FROM d.a", "1")
		holder.run("COMMIT")
		elapse(time.Second)
		c.wantFlowing(n)
		report.run("COMMIT")
		running.Wait()
	})
}

func TestFollowerWithOtherConvertedRowsHalts(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(accounts)
		n := c.followers()[0]
		c.tamper(n, "UPDATE d.t SET v = 6 WHERE id = 2")
		c.run("ALTER TABLE d.t MODIFY v BIGINT")
		c.wantCopies(n, 1)
		c.wantEverywhere("SELECT v FROM d.t", "0\n0")
	})
}

func TestLocksOfReadersDoNotHoldUpRows(t *testing.T) {
	simulate(t, 2, func(c *cluster) {
		c.run(accounts + "; CREATE VIEW d.v AS SELECT * FROM d.t")
		for _, n := range c.nodes {
			for _, locks := range []string{"LOCK TABLES d.t READ", "SET autocommit = 0; LOCK TABLES d.v READ LOCAL, d.t READ LOCAL", "BEGIN; SELECT * FROM d.t LOCK IN SHARE MODE"} {
				k, rows, position := c.connect(n, true), c.run("SELECT v FROM d.t"), c.run("SHOW MASTER STATUS")
				k.run(locks)
				for range 2 {
					c.wantFlowing(c.followers()[0])
					elapse(10 * time.Second)
					k.want("SELECT v FROM d.t", rows)
					k.want("SELECT v FROM d.t WHERE id = 2", strings.Fields(rows)[1])
					if !strings.HasPrefix(locks, "BEGIN") {
						k.want("COMMIT; SHOW MASTER STATUS", position)
					}
				}
				k.want("UNLOCK TABLES; COMMIT; SELECT v FROM d.t", c.run("SELECT v FROM d.t"))
				k.close()
			}
		}
	})
}

func TestPreparedCopyFollowsCascades(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.nodes[2].deaf = true
		c.run(family + "INSERT top VALUES (1, 1), (2, 2), (3, 3), (4, 4); INSERT middle SELECT id * 10, id FROM top; INSERT middle SELECT id + 1, up FROM middle")
		n := c.nodes[1]
		release := n.holdAlters()
		_, outcome := c.begin("ALTER TABLE d.middle MODIFY id VARCHAR(9), ADD at DATETIME(6) DEFAULT CURRENT_TIMESTAMP(6) FIRST")
		c.run("USE d; DELETE FROM top WHERE id = 1; UPDATE top SET id = 7 WHERE id = 2; UPDATE top SET id = 8 WHERE id = 3; DELETE FROM top WHERE id = 8")
		c.wantEverywhere("SELECT * FROM d.middle ORDER BY id", "20 7\n21 7\n40 4\n41 4")
		copies := c.copies()
		release()
		c.check(<-outcome)
		c.wantEverywhere("SELECT id, up FROM d.middle ORDER BY id", "20 7\n21 7\n40 4\n41 4")
		if c.wantEqual(); n.alters.Load() != 1 || c.copies() != copies {
			c.t.Errorf("the table was copied %d times, and a replica was copied %d times", n.alters.Load(), c.copies()-copies)
		}
	})
}

func TestPreparedCopyWithoutAKeyFollowsCascades(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(family + `CREATE TABLE links (up INT, v CHAR(3), f FLOAT, b BLOB, gone INT, FOREIGN KEY (up) REFERENCES top (id) ON DELETE CASCADE ON UPDATE CASCADE);
			INSERT top VALUES (1, 1), (2, 2), (3, 3), (4, 4); INSERT links SELECT a.id, IF(b.id = 1, NULL, ''), 0.1, '', b.id FROM top a, top b WHERE b.id < 4`)
		n := c.followers()[0]
		release := n.holdAlters()
		_, outcome := c.begin("ALTER TABLE d.links MODIFY v VARCHAR(9), DROP gone, ADD at DATETIME(6) DEFAULT CURRENT_TIMESTAMP(6) FIRST")
		c.run("USE d; DELETE FROM top WHERE id = 1; UPDATE top SET id = 7 WHERE id = 2; UPDATE top SET id = 8 WHERE id = 3; DELETE FROM top WHERE id = 8")
		const query, want = "SELECT up, COUNT(*), COUNT(v) FROM d.links GROUP BY up", "4 3 2\n7 3 2"
		c.wantEverywhere(query, want)
		copies := c.copies()
		release()
		c.check(<-outcome)
		c.wantEverywhere(query, want)
		if c.wantEqual(); n.alters.Load() != 1 || c.copies() != copies {
			t.Errorf("the table was copied %d times, and a replica was copied %d times", n.alters.Load(), c.copies()-copies)
		}
	})
}

func TestPreparedCopyFollowsMoreCascadesThanFitInMemory(t *testing.T) {
	testenv.Slow(t)
	for name, key := range map[string]string{"key": "PRIMARY KEY", "keyless": ""} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 2, func(c *cluster) {
				c.run(family + "CREATE TABLE files (id INT " + key + `, up INT, b LONGBLOB, FOREIGN KEY (up) REFERENCES top (id) ON UPDATE CASCADE);
					INSERT top VALUES (1, 1); INSERT files VALUES (1, 1, REPEAT('x', 900000)), (2, 1, ''), (3, 1, NULL)`)
				n := c.followers()[0]
				release := n.holdAlters()
				_, outcome := c.begin("ALTER TABLE d.files ADD w INT")
				c.run(strings.Repeat("UPDATE d.top SET id = id + 1;", 11) + "DO 1")
				const query, want = "SELECT id, up, IFNULL(LENGTH(b), 'none') FROM d.files ORDER BY id", "1 12 900000\n2 12 0\n3 12 none"
				c.wantEverywhere(query, want)
				release()
				c.check(<-outcome)
				if c.wantEverywhere(query, want); n.alters.Load() != 1 {
					t.Errorf("the table was copied %d times", n.alters.Load())
				}
			})
		})
	}
}

// The table copy left by a failed ALTER still has foreign key names, which the next statement must be able to use.
func TestLeftoverOfFailedAlterIsNotInTheWay(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(family + "CREATE TABLE a (up INT); CREATE TABLE b (up INT)")
		const addKey = "ALTER TABLE %s ADD CONSTRAINT k FOREIGN KEY (up) REFERENCES top (id)"
		copies, k := c.copies(), c.connect(c.leader(), false)
		for _, next := range []string{"ALTER TABLE b MODIFY up INT NOT NULL", createLeaf + "; DROP TABLE leaf", fmt.Sprintf(addKey, "b")} {
			c.nodes[1].holdAlters()
			time.AfterFunc(time.Second, func() {
				c.nodes[1].held.Store(nil)
				k.session.Interrupt()
			})
			k.refuses("USE d; "+fmt.Sprintf(addKey, "a"), errno.QueryInterrupted)
			k.run(next)
		}
		if c.wantEqual(); c.copies() != copies {
			c.t.Error("a follower could not apply an entry")
		}
		c.wantEqualFiles()
	})
}

func TestParentIsNotRenamedDuringAlterOfItsChild(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.nodes[2].deaf = true
		c.run(family)
		release := c.nodes[1].holdAlters()
		_, outcome := c.begin("ALTER TABLE d.middle ADD w INT")
		k := c.connect(c.leader(), false)
		k.refuses("SET lock_wait_timeout = 1; RENAME TABLE d.top TO d.roof", errno.LockWaitTimeout)
		k.refuses("ALTER TABLE d.top RENAME d.roof", errno.LockWaitTimeout)
		release()
		c.check(<-outcome)
		k.run("RENAME TABLE d.top TO d.roof")
		c.wantEqual()
	})
}

func TestRenameOfParentKeepsReadLockOfChild(t *testing.T) {
	simulate(t, 1, func(c *cluster) {
		c.run(family)
		holder, writer := c.connect(c.leader(), false), c.connect(c.leader(), false)
		holder.run("LOCK TABLES d.top WRITE, d.middle READ; ALTER TABLE d.top RENAME d.roof")
		writer.refuses("SET lock_wait_timeout = 1; INSERT INTO d.middle VALUES (1, NULL)", errno.LockWaitTimeout)
		writer.run("SELECT * FROM d.middle")
		holder.run("SELECT * FROM d.middle; UNLOCK TABLES")
		writer.run("INSERT INTO d.middle VALUES (1, NULL)")
	})
}

// DDL may time out only because of a reader, not because a follower is silent.
func TestShortLockWaitOutlastsASilentFollower(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(accounts)
		leader, dial := c.leader(), c.leader().options.Dial
		leader.options.Dial = func(ctx context.Context, to route.NodeID, service string) (net.Conn, error) {
			elapse(2 * time.Second)
			return dial(ctx, to, service)
		}
		c.run("SET lock_wait_timeout = 1; TRUNCATE d.t")
	})
}
