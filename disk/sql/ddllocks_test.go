package sql_test

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

// start runs a statement until it ends or waits. The returned function waits for its answer.
func (g *guest) start(statement string) (expect func(want string)) {
	done := make(chan string, 1)
	go func() { done <- sqltest.Run(g.Session, statement) }()
	synctest.Wait()
	return func(want string) {
		g.t.Helper()
		if said := <-done; !strings.Contains(said, want) || want == "" && strings.Contains(said, "ERROR") {
			g.t.Errorf("%s: %s", statement, said)
		}
	}
}

func TestAlterOfRelatedTables(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse84(t)
		a, b, reader := h.guest("test"), h.guest("test"), h.guest("test")
		a.run("CREATE TABLE parent (id INT PRIMARY KEY) SELECT 1 AS id", "")
		a.run("CREATE TABLE child (id INT, n INT, FOREIGN KEY (id) REFERENCES parent (id) ON DELETE CASCADE)", "")
		a.run("INSERT child VALUES (1, 1)", "")

		reader.run("BEGIN", "")
		reader.run("TABLE child", "")
		first, second := a.start("ALTER TABLE child ADD KEY (n)"), b.start("ALTER TABLE parent ADD m INT")
		reader.run("COMMIT", "")
		first("")
		second("")

		// The ALTER waits for the reader, the reader for a row, and that row's cascade for the ALTER.
		reader.run("BEGIN", "")
		reader.run("TABLE child", "")
		b.run("BEGIN", "")
		altered, deleted := a.start("ALTER TABLE child MODIFY n BIGINT"), b.start("DELETE FROM parent")
		reader.run("UPDATE parent SET m = 1", "1 affected")
		reader.run("COMMIT", "")
		deleted("Deadlock")
		altered("1 affected")
	})
}

// A client that repeats its transaction after error 1213 must not commit the first half twice.
func TestDeadlockEndsTransaction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse84(t)
		victim, other := h.guest("test"), h.guest("test")
		other.run("CREATE TABLE t (n INT)", "")
		other.run("CREATE TABLE trail (step TEXT)", "")
		victim.run("BEGIN", "")
		victim.run("INSERT trail SELECT CONCAT('before', COUNT(*)) FROM t", "")
		altered := other.start("ALTER TABLE t MODIFY n BIGINT")
		victim.run("INSERT t VALUES (1)", "Deadlock")
		altered("")
		victim.run("INSERT trail VALUES ('after')", "")
		other.run("SELECT GROUP_CONCAT(step) FROM trail", "\nafter\n")
	})
}

// 5.5 stays within BEGIN, but also rolls back the first half.
func TestTableLockDeadlockRollsBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse(t)
		victim, other := h.guest("test"), h.guest("test")
		other.run("CREATE TABLE a (n INT)", "")
		other.run("CREATE TABLE b (n INT)", "")
		victim.run("BEGIN", "")
		victim.run("INSERT b VALUES (1)", "")
		victim.run("SAVEPOINT s", "")
		locked := other.start("LOCK TABLES a WRITE, b WRITE")
		victim.run("INSERT a VALUES (1)", "ERROR Deadlock")
		locked("")
		victim.run("ROLLBACK TO s", "does not exist")
		victim.run("BEGIN", "") // the client's retry, which commits what is left
		other.run("SELECT COUNT(*) FROM b", "\n0\n")
	})
}

func TestChecksumReportsADeadlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse84(t)
		victim, other := h.guest("test"), h.guest("test")
		other.run("CREATE TABLE a (n INT)", "")
		other.run("CREATE TABLE b (n INT)", "")
		victim.run("BEGIN", "")
		victim.run("INSERT b VALUES (1)", "")
		locked := other.start("LOCK TABLES a WRITE, b WRITE")
		victim.run("CHECKSUM TABLE a", "ERROR Deadlock")
		victim.run("COMMIT", "")
		locked("")
		other.run("SELECT COUNT(*) FROM b", "\n0\n")
	})
}

// forUpdateReads are the ways to lock row 1 of table t.
var forUpdateReads = []string{
	"SELECT n FROM t WHERE id = 1 FOR UPDATE",
	"SELECT n FROM t WHERE id < 2 FOR UPDATE",
	"SELECT n FROM m JOIN t USING (id) FOR UPDATE",
	"SELECT n FROM v WHERE id = 1 FOR UPDATE",
	"SELECT n FROM (SELECT n FROM t FOR UPDATE) d",
	"SELECT (SELECT n FROM t WHERE id = 1 FOR UPDATE)",
	"SET @n = (SELECT n FROM t WHERE id = 1 FOR UPDATE)",
	"SELECT f() FROM m",
	"CALL p()",
}

// withForUpdateTables runs a test in both personalities, with three sessions and the objects of forUpdateReads.
func withForUpdateTables(t *testing.T, test func(a, b, c *guest, newer bool)) {
	for i, open := range []func(*testing.T) *house{newHouse, newHouse84} {
		synctest.Test(t, func(t *testing.T) {
			h := open(t)
			a := h.guest("test")
			for _, statement := range []string{
				"CREATE TABLE t (id INT PRIMARY KEY, n INT) ENGINE=InnoDB SELECT 1 AS id, 0 AS n",
				"CREATE TABLE m ENGINE=MyISAM SELECT 1 AS id",
				"CREATE VIEW v AS SELECT id, n FROM t",
				"CREATE FUNCTION f() RETURNS INT BEGIN DECLARE x INT; SELECT n INTO x FROM t WHERE id = 1 FOR UPDATE; RETURN x; END",
				"CREATE PROCEDURE p() BEGIN DECLARE c CURSOR FOR SELECT n FROM t FOR UPDATE; OPEN c; END",
			} {
				a.run(statement, "")
			}
			test(a, h.guest("test"), h.guest("test"), i == 1)
		})
	}
}

func TestAlterBetweenForUpdateAndUpdate(t *testing.T) {
	withForUpdateTables(t, func(a, b, c *guest, _ bool) {
		for _, read := range forUpdateReads {
			a.run("PREPARE s FROM '"+read+"'", "")
			for _, isCached := range []bool{false, true} {
				if isCached {
					a.run("EXECUTE s", "")
				}
				a.run("BEGIN", "")
				a.run("EXECUTE s", "")
				updated := b.start("UPDATE t SET n = n + 1 WHERE id = 1")
				altered := c.start("ALTER TABLE t ENGINE=InnoDB")
				a.run("UPDATE t SET n = n + 1 WHERE id = 1 /* after "+read+" */", "1 affected")
				a.run("COMMIT", "")
				updated("1 affected")
				altered("")
			}
		}
	})
}

func TestForUpdateAndReadLocks(t *testing.T) {
	withForUpdateTables(t, func(a, b, c *guest, newer bool) {
		const waiting = "SELECT COUNT(*) FROM information_schema.processlist WHERE state LIKE 'Waiting for%'"
		for _, read := range forUpdateReads {
			a.run("PREPARE s FROM '"+read+"'", "")
			for _, lock := range []string{"LOCK TABLES t READ", "FLUSH TABLES WITH READ LOCK"} {
				a.run("BEGIN", "")
				b.run(lock, "")
				done := a.start("EXECUTE s")
				c.run(waiting+" /* "+read+" */", "\n1\n")
				b.run("UNLOCK TABLES", "")
				done("")
				a.run("COMMIT", "")
			}
		}

		read := forUpdateReads[0]
		for lock, refusal := range map[string]string{"LOCK TABLES t READ": "locked with a READ lock", "FLUSH TABLES WITH READ LOCK": "conflicting read lock"} {
			a.run(lock, "")
			a.run(read, refusal)
			a.run("PREPARE s FROM '"+read+"'", "")
			a.run("SELECT n FROM t LOCK IN SHARE MODE", "")
			a.run("UNLOCK TABLES", "")
		}

		a.run("BEGIN", "")
		a.run(read, "")
		locked := b.start("LOCK TABLES t READ")
		c.run(waiting, map[bool]string{false: "\n0\n", true: "\n1\n"}[newer])
		a.run("COMMIT", "")
		locked("")
		b.run("UNLOCK TABLES", "")

		if newer {
			b.run("LOCK TABLES m READ", "")
			a.run("SELECT n FROM m JOIN t AS x USING (id) FOR UPDATE OF x", "")
			b.run("UNLOCK TABLES", "")
		}
	})
}

// A slave applies a cascade that is logged before an ALTER TABLE, so the master must not lose it.
func TestCascadeWhileItsKeyIsDropped(t *testing.T) {
	for _, c := range []struct{ alter, answer string }{
		{"DROP FOREIGN KEY fk", "2 affected"},
		{"DROP FOREIGN KEY fk, LOCK=NONE", ""},
		{"DROP FOREIGN KEY other, ADD FOREIGN KEY (q) REFERENCES parent (id)", "2 affected"}, // the cascade uses a key that stays
		{"DROP FOREIGN KEY fk, ADD FOREIGN KEY (p) REFERENCES parent (id) ON DELETE CASCADE", "2 affected"},
	} {
		synctest.Test(t, func(t *testing.T) {
			h := newHouse(t)
			a, b, reader := h.guest("test"), h.guest("test"), h.guest("test")
			a.run("CREATE TABLE parent (id INT PRIMARY KEY) SELECT 1 AS id UNION SELECT 2", "")
			a.run("CREATE TABLE child (id INT PRIMARY KEY, p INT, q INT, CONSTRAINT fk FOREIGN KEY (p) REFERENCES parent (id) ON DELETE CASCADE, "+
				"CONSTRAINT other FOREIGN KEY (q) REFERENCES parent (id) ON DELETE CASCADE)", "")
			a.run("INSERT child VALUES (1, 1, NULL), (2, 2, NULL)", "")
			reader.run("BEGIN", "")
			reader.run("SELECT * FROM child", "")
			altered := a.start("ALTER TABLE child " + c.alter)
			b.run("DELETE FROM parent WHERE id = 1", "1 affected")
			reader.run("COMMIT", "")
			altered(c.answer)
			a.run("SELECT CONCAT('[', GROUP_CONCAT(id), ']') FROM child", "[2]")
		})
	}
}
