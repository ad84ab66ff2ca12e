package sqlshard

import (
	"testing"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
)

// These commands have no AST when they begin. Like statements, they must wait for the replica.
func TestFollowerPreparesAndListsFields(t *testing.T) {
	simulate(t, 2, func(c *cluster) {
		c.run(accounts)
		reader := c.connect(c.followers()[0], true)
		reader.run("USE d")
		c.run("CREATE TABLE d.first (a INT, b INT)")
		p, err := reader.session.Prepare([]byte("SELECT * FROM d.first WHERE a = ?"))
		if c.check(err); len(p.Columns()) != 2 {
			c.t.Errorf("the columns are %v", p.Columns())
		}
		c.run("CREATE TABLE d.second (a INT)")
		c.check(reader.session.Fields("second", "", results.Discard{}))
	})
}

// The leader is partitioned after running DDL that may be missing from the log. It ends the statements that could see
// that DDL.
func TestReaderOfADeposedLeaderIsNotToldOfAKill(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(accounts)
		n := c.leader()
		writer, reader := c.connect(n, false), c.connect(n, true)
		defer reader.close()
		c.isolateAtMark(n, n)
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			defer writer.close()
			writer.try("CREATE TABLE d.other (v INT)")
		}()
		elapse(2 * time.Second) // the lease has expired, but the term continues
		reader.refuses("SELECT * FROM d.t", errno.GetTemporaryErrmsg)
		<-ended
	})
}

// A partitioned follower cannot catch up, so exactly the statements that depend on replicated state fail.
func TestWhichStatementsWaitForTheReplica(t *testing.T) {
	before := smallDirectory
	defer func() { smallDirectory = before }()
	smallDirectory.Personality = personality.MySQL84
	simulate(t, 3, func(c *cluster) {
		c.run(accounts)
		n := c.followers()[0]
		c.read(n, "DO 1")
		reader := c.connect(n, true)
		c.isolate(n, true)
		for _, text := range []string{"SET ROLE ALL", "SET ROLE DEFAULT", "SET ROLE r", "SET group_concat_max_len = DEFAULT", "SET NAMES DEFAULT",
			"SET CHARACTER SET DEFAULT", "SET @a = @@global.time_zone", "SET @a = @@max_connections", "SET pseudo_thread_id = 5",
			"DO GET_LOCK(@@global.init_connect, 0)", "USE d", "PREPARE p FROM 'DO 1'"} {
			reader.fails(text, sql.ErrNoMajority)
		}
		reader.run("SET NAMES utf8mb4, autocommit = 1, sql_mode = ansi, @a = @@session.time_zone; SET TRANSACTION READ ONLY; BEGIN; COMMIT")
		reader.refuses("KILL 12345", errno.NoSuchThread)
		c.check(reader.session.Use("d"))
	})
}

// A follower that has just been partitioned still knows a leader, until the election timeout.
func TestKillAndUseOutlastTheLeader(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(accounts)
		n := c.followers()[0]
		reader := c.connect(n, true)
		for _, command := range []func(){
			func() { reader.refuses("KILL 12345", errno.NoSuchThread) },
			func() { c.check(reader.session.Use("d")) },
		} {
			reader.run("SELECT * FROM d.t")
			c.isolate(n, true)
			began := time.Now()
			if command(); time.Since(began) >= 10*time.Second {
				c.t.Errorf("the command took %v", time.Since(began))
			}
			c.isolate(n, false)
		}
	})
}

func TestFollowerSeesAcknowledgedChanges(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(accounts)
		n := c.followers()[0]
		reader := c.connect(n, true)
		missed := func(text string) string {
			c.isolate(n, true)
			defer c.isolate(n, false)
			return c.run(text)
		}
		const snapshot, lock = "START TRANSACTION WITH CONSISTENT SNAPSHOT", "LOCK TABLES d.t READ"
		for _, pair := range [][2]string{{snapshot, snapshot}, {snapshot, lock}, {lock, snapshot}, {lock, lock}} {
			reader.run(pair[0])
			want := missed("UPDATE d.t SET v = v + 1; SELECT SUM(v) FROM d.t")
			reader.want(pair[1]+"; SELECT SUM(v) FROM d.t", want)
			reader.run("UNLOCK TABLES; COMMIT")
		}
		c.run("CREATE DATABASE gone")
		reader.run("DO 1")
		c.run("DROP DATABASE gone")
		if reader.session.Use("gone") == nil {
			c.t.Error("COM_INIT_DB has selected a dropped database")
		}
	})
}

// ErrNotLeader makes the front repeat the statement on another replica.
func TestRemovedReplicaSendsItsReadersAway(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		c.run(accounts)
		leader, followers := c.leader(), c.followers()
		reader := c.connect(followers[0], true)
		reader.run("SELECT * FROM d.t")
		for _, n := range c.nodes {
			n.Group().SetTarget([]route.NodeID{leader.id, followers[1].id})
		}
		c.await("the replica is removed", func() bool { return followers[0].Group().Status().Removed })
		reader.fails("SELECT * FROM d.t", sql.ErrNotLeader)
	})
}
