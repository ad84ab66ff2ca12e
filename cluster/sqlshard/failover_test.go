package sqlshard

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

const accounts = "CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY, v INT); INSERT INTO d.t VALUES (1, 0), (2, 0)"

func (k *client) fails(text string, want error) {
	k.c.t.Helper()
	if _, err := k.try(text); !errors.Is(err, want) {
		k.c.t.Errorf("%s: got %v, want %v", text, err, want)
	}
}

// A transaction must not commit in a later term, because another leader may have changed the transaction's locked rows.
func TestTransactionEndsWithItsTerm(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(accounts)
		old, other := c.leader(), c.followers()[0]
		k, idle := c.connect(old, false), c.connect(old, false)
		k.holding, idle.holding = true, true
		k.run("BEGIN; UPDATE d.t SET v = v + 1 WHERE id = 1; DO GET_LOCK('l', 0)")
		c.transfer(other)
		c.run("UPDATE d.t SET v = 10 WHERE id = 1")
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		other.Group().Transfer(ctx, old.id) // the old leader must not lead again while it has the transaction
		elapse(time.Second)
		k.fails("COMMIT", sql.ErrRolledBack)
		idle.fails("SELECT * FROM d.t", sql.ErrNotLeader)
		if _, err := c.tryConnect(old.Server(), false); err != sql.ErrNotLeader {
			c.t.Errorf("a follower accepts a writing session: %v", err)
		}
		k.close()
		idle.close()
		c.transfer(old)
		c.wantEverywhere("SELECT v FROM d.t WHERE id = 1", "10")
		c.connect(old, false).want("SELECT IS_FREE_LOCK('l')", "1")
	})
}

func TestTransferLetsOpenTransactionsEnd(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(accounts)
		old, other := c.leader(), c.followers()[0]
		open, late := c.connect(old, false), c.connect(old, false)
		open.run("BEGIN; UPDATE d.t SET v = 1 WHERE id = 1")
		c.read(other, "DO 1")
		var running sync.WaitGroup
		running.Go(func() { old.Group().Transfer(context.Background(), other.id) })
		elapse(time.Second)
		running.Go(func() { late.fails("UPDATE d.t SET v = 1 WHERE id = 2", sql.ErrNotLeader) })
		synctest.Wait()
		open.run("COMMIT")
		running.Wait()
		c.wantEverywhere("SELECT v FROM d.t", "1\n0")
	})
}

// A commit whose outcome is unknown must not be reported as rolled back, and the transactions of its batch are not
// retried.
func TestLostMajorityLeavesCommitsUnknown(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(accounts + "; CREATE PROCEDURE d.p() BEGIN DECLARE CONTINUE HANDLER FOR SQLEXCEPTION DO 1; INSERT INTO d.t VALUES (5, 0); END")
		old, followers := c.leader(), c.followers()
		stale, current := c.connect(old, true), c.connect(old, true)
		writers := []*client{c.connect(old, false), c.connect(old, false)}
		reader := c.connect(old, false)
		reader.holding = true
		reader.run("SELECT * FROM d.t")
		for _, n := range followers {
			c.isolate(n, true)
		}
		var running sync.WaitGroup
		running.Go(func() { writers[0].fails("CALL d.p()", sql.ErrOutcomeUnknown) })
		synctest.Wait()
		running.Go(func() { writers[1].fails("INSERT INTO d.t VALUES (6, 0)", sql.ErrNotLeader) }) // this statement never leaves the queue
		elapse(1100 * time.Millisecond)
		reader.fails("SELECT * FROM d.t", sql.ErrNotLeader) // the lease has ended
		reader.close()
		running.Wait()
		current.fails("SELECT * FROM d.t", sql.ErrNoMajority)
		stale.want("SET panda_stale_reads = 1; USE d; SELECT id FROM t", "1\n2")

		c.isolate(followers[0], false) // only the old leader's log can win
		c.wantEverywhere("SELECT id FROM d.t", "1\n2\n5")
		current.want("SELECT COUNT(*) FROM d.t", "3")
		c.wantEqual()
	})
}

// isolateAtMark partitions the given nodes the next time that the leader marks its directory.
func (c *cluster) isolateAtMark(leader *node, nodes ...*node) {
	var once sync.Once
	leader.data.Before(func(e diotest.Event) error {
		if e.Call == "rename" && strings.HasPrefix(e.Name, datadir.ReplicaFile) {
			once.Do(func() {
				for _, n := range nodes {
					c.isolate(n, true)
				}
			})
		}
		return nil
	})
}

func TestUncommittedDDL(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(accounts)
		for _, test := range []struct {
			statement string
			copies    int
		}{
			{"CREATE TABLE d.lost (a INT)", 0}, {"CREATE TABLE d.lost SELECT * FROM d.t", 0},
			{"DROP TABLE d.t", 1}, {"TRUNCATE d.t", 1}, {"GRANT ALL ON *.* TO lost", 1}, {"INSERT INTO mysql.time_zone_name VALUES ('lost', 1)", 1},
		} {
			old, copies := c.leader(), c.copies()
			k, reader := c.connect(old, false), c.connect(old, true)
			c.isolateAtMark(old, old)
			k.fails(test.statement, sql.ErrOutcomeUnknown)
			if !strings.Contains(test.statement, "SELECT") { // a failed CREATE … SELECT has already dropped its table
				reader.fails("SET panda_stale_reads = 1; SHOW TABLES FROM d", sql.ErrNoMajority)
			}
			c.run("UPDATE d.t SET v = v + 1")
			c.isolate(old, false)
			c.wantEverywhere("SELECT GROUP_CONCAT(table_name), (SELECT COUNT(*) FROM d.t) FROM information_schema.tables WHERE table_schema = 'd'", "t 2")
			if c.wantEqual(); c.copies()-copies != test.copies {
				c.t.Errorf("%s: %d copies, want %d", test.statement, c.copies()-copies, test.copies)
			}
		}

		// A partitioned leader does not begin DDL, even though it holds the lease.
		cut := c.leader()
		early := c.connect(cut, false)
		early.run("SELECT * FROM d.t")
		c.isolate(cut, true)
		early.fails("DROP TABLE d.t", sql.ErrNotLeader)
		c.isolate(cut, false)
		c.wantEqual()

		// If the entry is committed after all, the leader that proposed it does not repeat the work.
		old, followers, copies := c.leader(), c.followers(), c.copies()
		k := c.connect(old, false)
		c.isolateAtMark(old, followers...)
		k.fails("ALTER TABLE d.t ADD w INT", sql.ErrOutcomeUnknown)
		c.isolate(followers[0], false)
		if c.wantEverywhere("SELECT COUNT(w) FROM d.t", "0"); c.leader() != old || old.Group().Status().Copies+followers[0].Group().Status().Copies > copies {
			c.t.Error("the replica that has the entry did not continue")
		}
	})
}

func TestReadersThatBlockTheLogAreEnded(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(accounts)
		follower := c.followers()[0]
		for locks, change := range map[string]string{
			"BEGIN; SELECT * FROM d.t":    "ALTER TABLE d.t ADD w INT",
			"LOCK TABLES d.t READ":        "TRUNCATE d.t",
			"LOCK TABLES mysql.user READ": "CREATE USER w",
			"FLUSH TABLES WITH READ LOCK": "CREATE USER u",
		} {
			k, harmless := c.connect(follower, true), c.connect(follower, true)
			k.run(locks)
			harmless.run("SET SESSION TRANSACTION ISOLATION LEVEL SERIALIZABLE; BEGIN; SELECT COUNT(*) FROM mysql.db")
			position := k.run("SHOW MASTER STATUS")
			var running sync.WaitGroup
			running.Go(func() { c.run(change) })
			elapse(2 * time.Second)
			k.want("SHOW MASTER STATUS", position)
			running.Wait()
			c.wantEqual()
			k.fails("DO 1", errHungUp)
			harmless.run("COMMIT")
		}
	})
}

func TestEventsRunOnceOnTheLeader(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		for _, n := range c.nodes {
			c.check(n.Server().Variables().Configure("event_scheduler", "ON"))
		}
		c.run(`CREATE DATABASE d; CREATE TABLE d.ran (what CHAR(9), at DATETIME, UNIQUE (what, at)); CREATE TABLE d.runs (n INT);
			CREATE EVENT d.tick ON SCHEDULE EVERY 10 SECOND DO BEGIN INSERT INTO d.runs VALUES (1); INSERT INTO d.ran VALUES ('tick', NOW()); END;
			CREATE EVENT d.kept ON SCHEDULE AT NOW() + INTERVAL 2 SECOND ON COMPLETION PRESERVE DO INSERT INTO d.ran VALUES ('kept', NOW());
			CREATE EVENT d.late ON SCHEDULE AT NOW() + INTERVAL 25 SECOND DO INSERT INTO d.ran VALUES ('late', NOW())`)
		began := time.Now()
		elapse(12 * time.Second)
		c.crash(losesAll, c.leader())
		elapse(time.Until(began.Add(35 * time.Second)))
		c.wantEverywhere("SELECT what, COUNT(*), (SELECT COUNT(*) FROM d.runs) FROM d.ran GROUP BY what", "kept 1 4\nlate 1 4\ntick 4 4")
		c.wantEverywhere("SELECT event_name FROM information_schema.events ORDER BY 1", "kept\ntick")
	})
}

// Events that become due while a planned change of leader waits for a transaction must run on the next leader.
func TestEventsSurviveATransfer(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		for _, n := range c.nodes {
			c.check(n.Server().Variables().Configure("event_scheduler", "ON"))
		}
		c.run("CREATE DATABASE d; CREATE TABLE d.ran (n INT); CREATE TABLE d.open (n INT)")
		for _, n := range strings.Fields("1 2 3 4 5 6") {
			c.run("CREATE EVENT d.e" + n + " ON SCHEDULE AT NOW() + INTERVAL " + n + " SECOND DO INSERT INTO d.ran VALUES (" + n + ")")
		}
		c.run("CREATE EVENT d.daily ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL 3 SECOND DO INSERT INTO d.ran VALUES (7)")
		c.connect(c.leader(), false).run("BEGIN; INSERT INTO d.open VALUES (1)")
		elapse(2500 * time.Millisecond)
		c.transfer(c.followers()[0])
		elapse(10 * time.Second)
		c.wantEverywhere("SELECT GROUP_CONCAT(n ORDER BY n), (SELECT COUNT(*) FROM information_schema.events) FROM d.ran", "1,2,3,4,5,6,7 1")
	})
}

// A leader that has just lost its majority must not record an execution, because it cannot run the event.
func TestEventsSurviveTheLossOfTheMajority(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		for _, n := range c.nodes {
			c.check(n.Server().Variables().Configure("event_scheduler", "ON"))
		}
		c.run("CREATE DATABASE d; CREATE TABLE d.ran (n INT)")
		for n, schedule := range []string{"AT", "EVERY 1 DAY STARTS"} {
			followers, due := c.followers(), time.Now().Truncate(time.Second).Add(3*time.Second)
			c.run(fmt.Sprintf("CREATE EVENT d.e%d ON SCHEDULE %s FROM_UNIXTIME(%d) DO INSERT INTO d.ran VALUES (%[1]d)", n, schedule, due.Unix()))
			elapse(time.Until(due) - 100*time.Millisecond)
			c.isolate(followers[0], true)
			c.isolate(followers[1], true)
			elapse(5 * time.Second)
			c.isolate(followers[0], false) // only the old leader's log can win
			c.leader()
			c.isolate(followers[1], false)
			elapse(10 * time.Second)
		}
		c.wantEverywhere("SELECT GROUP_CONCAT(n ORDER BY n), (SELECT GROUP_CONCAT(name) FROM mysql.event) FROM d.ran", "0,1 e1")
	})
}

func TestLimitOfOneTransaction(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		k := c.connect(c.leader(), false)
		k.run("CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY, b LONGBLOB); SET @b = REPEAT('x', 900000); INSERT INTO d.t VALUES (1, @b), (2, @b), (3, @b), (4, @b), (5, @b), (6, @b)")
		c.wantEverywhere("SELECT SUM(LENGTH(b)) FROM d.t", "5400000") // large enough that followers spill it to disk
		k.run("SET GLOBAL max_binlog_cache_size = 1000000, GLOBAL max_binlog_size = 4096")
		k = c.connect(c.leader(), false)
		k.refuses("DELETE FROM d.t", errno.TransCacheFull)
		k.run("DELETE FROM d.t LIMIT 1")
		if c.wantEqual(); !strings.Contains(k.run("SHOW MASTER STATUS"), "000002") {
			c.t.Error("the binary log is not rotated")
		}
	})
}
