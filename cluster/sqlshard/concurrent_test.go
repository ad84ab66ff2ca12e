package sqlshard

import (
	"math/rand/v2"
	"regexp"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/internal/testenv"
)

const (
	family = `CREATE DATABASE d; USE d; CREATE TABLE top (id INT PRIMARY KEY, u INT UNIQUE);
		CREATE TABLE middle (id INT PRIMARY KEY, up INT, FOREIGN KEY (up) REFERENCES top (id) ON DELETE CASCADE ON UPDATE CASCADE);`
	createLeaf = "CREATE TABLE leaf (v INT, up INT, KEY (up), CONSTRAINT k FOREIGN KEY (up) REFERENCES middle (id))"
)

// If DDL removes a foreign key, a change that the key previously forbade must not be logged before that DDL.
func TestParentsWaitForDDLOnTheirChildren(t *testing.T) {
	simulate(t, 1, func(c *cluster) {
		c.run(family + createLeaf + "; INSERT top VALUES (1, 1), (2, 2)")
		reader, definer, writer := c.connect(c.leader(), false), c.connect(c.leader(), false), c.connect(c.leader(), false)
		for _, statement := range []string{"ALTER TABLE d.leaf DROP FOREIGN KEY k", "ALTER TABLE d.leaf ADD FOREIGN KEY (up) REFERENCES middle (id)", "TRUNCATE d.leaf", "RENAME TABLE d.leaf TO d.other, d.other TO d.leaf", "DROP TABLE d.leaf"} {
			reader.run("BEGIN; SELECT * FROM d.leaf")
			var running sync.WaitGroup
			running.Go(func() { definer.want(statement, "") })
			synctest.Wait()
			writer.refuses("SET lock_wait_timeout = 1; DELETE FROM d.top WHERE id = 2", errno.LockWaitTimeout)
			reader.run("COMMIT")
			running.Wait()
		}
	})
}

// A cascade that is waiting for a lock when ALTER TABLE begins must also change the new table, even though the rows
// have been copied by then.
func TestWaitingCascadeReachesTheCopy(t *testing.T) {
	simulateBoth(t, 3, func(c *cluster) {
		c.run(family + `INSERT top VALUES (1, 1), (2, 2); INSERT middle VALUES (1, 1), (2, 2);
			CREATE TABLE leaf (id INT PRIMARY KEY, up INT, KEY (up), FOREIGN KEY (up) REFERENCES middle (id) ON DELETE SET NULL); INSERT leaf VALUES (1, 1), (2, 2)`)
		reader, definer, writer := c.connect(c.leader(), false), c.connect(c.leader(), false), c.connect(c.leader(), false)
		copies := c.copies()
		race := func(change, child, want string) {
			reader.run("BEGIN; SELECT up FROM " + child + " FORCE INDEX (up) WHERE up > 0 LOCK IN SHARE MODE") // this locks only the index
			var running sync.WaitGroup
			running.Go(func() { writer.want(change, "") })
			synctest.Wait()
			running.Go(func() { definer.want("ALTER TABLE "+child+" ENGINE=InnoDB", "") })
			elapse(time.Second)
			reader.run("COMMIT")
			running.Wait()
			c.wantEverywhere("SELECT id, IFNULL(up, 'none') FROM "+child+" ORDER BY id", want)
		}
		race("UPDATE d.top SET id = 3 WHERE id = 1", "d.middle", "1 3\n2 2")
		race("DELETE FROM d.top WHERE id = 3", "d.middle", "2 2")
		race("DELETE FROM d.top WHERE id = 2", "d.leaf", "1 none\n2 none")
		if c.wantEqual(); c.copies() != copies {
			c.t.Errorf("a replica was replaced: %s", c.haltReasons())
		}
	})
}

// Each ? is replaced by a small number.
var (
	randomChanges = []string{
		"INSERT IGNORE top VALUES (?, ?)", "INSERT IGNORE middle (id, up) VALUES (?, ?), (?, ?)", "INSERT leaf VALUES (?, ?)", "INSERT bag (v) VALUES (?), (?)",
		"INSERT top VALUES (?, ?) ON DUPLICATE KEY UPDATE u = ?", "REPLACE top VALUES (?, ?)", "UPDATE top SET id = ? WHERE id = ?", "UPDATE IGNORE top SET u = u + 1",
		"UPDATE middle SET up = ? WHERE id = ?", "UPDATE leaf SET v = ? WHERE up = ? LIMIT 1", "UPDATE bag SET v = ? WHERE v = ? LIMIT 1", "INSERT bag (v) SELECT u FROM top LIMIT 2",
		"DELETE FROM top WHERE id = ?", "DELETE IGNORE FROM middle WHERE id > ? LIMIT 2", "DELETE FROM leaf WHERE up = ?", "DELETE FROM bag WHERE v <= ? LIMIT 3",
		"BEGIN", "BEGIN", "COMMIT", "COMMIT", "COMMIT", "ROLLBACK", "SAVEPOINT s", "ROLLBACK TO s",
		"SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED", "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ",
	}
	randomDefinitions = []string{
		createLeaf, createLeaf, "DROP TABLE IF EXISTS leaf, copy", "TRUNCATE leaf", "ALTER TABLE leaf DROP FOREIGN KEY k", "ALTER TABLE leaf ENGINE=InnoDB",
		"ALTER TABLE leaf ADD CONSTRAINT k FOREIGN KEY (up) REFERENCES middle (id) ON DELETE SET NULL", "ALTER TABLE middle COMMENT '?', MODIFY up INT", "ALTER TABLE middle ENGINE=InnoDB",
		"ALTER TABLE leaf ADD UNIQUE w (v)", "ALTER IGNORE TABLE leaf ADD UNIQUE w (v)", "ALTER TABLE leaf DROP KEY w", "CREATE TABLE copy SELECT * FROM middle", "RENAME TABLE leaf TO other, other TO leaf",
		"ALTER TABLE bag ADD id INT AUTO_INCREMENT UNIQUE", "ALTER TABLE bag DROP id", "OPTIMIZE TABLE middle",
		"ALTER TABLE middle ADD more INT DEFAULT ? FIRST", "ALTER TABLE middle DROP more", "ALTER TABLE middle ADD UNIQUE w (up)", "ALTER TABLE middle DROP KEY w",
	}
)

// A follower must reproduce the result of anything that concurrent sessions commit on the leader, whether or not the
// follower prepares DDL ahead of the log.
func TestConcurrentChangesAndDDL(t *testing.T) {
	seed, placeholder := testenv.Seed(t), regexp.MustCompile(`\?`)
	simulateBoth(t, 3, func(c *cluster) {
		c.followers()[0].deaf = true
		c.run(family + "CREATE TABLE bag (v INT)")
		for round := range testenv.Scale(2, 100) {
			var running sync.WaitGroup
			leader, copies := c.leader(), c.copies()
			for i, statements := range [][]string{randomChanges, randomChanges, randomChanges, randomChanges, randomDefinitions} {
				k, random := c.connect(leader, false), rand.New(rand.NewPCG(seed, uint64(round<<8+i)))
				k.run("USE d; SET innodb_lock_wait_timeout = 1, lock_wait_timeout = 2")
				running.Go(func() {
					defer k.close()
					for range 8 * len(statements) / (1 + i/4*5) {
						elapse(time.Duration(random.IntN(2+i/4*6)) * time.Millisecond)
						k.try(placeholder.ReplaceAllStringFunc(statements[random.IntN(len(statements))], func(string) string { return strconv.Itoa(random.IntN(6)) })) // many of these statements fail
					}
				})
			}
			running.Wait()
			if c.wantEqual(); c.copies() != copies {
				c.t.Fatalf("round %d: a replica was replaced: %s", round, c.haltReasons())
			}
		}
		if c.run("SELECT (SELECT COUNT(*) FROM d.top) + (SELECT COUNT(*) FROM d.bag)") == "0" {
			c.t.Error("nothing was changed")
		}
		c.wantEqualFiles()
	})
}
