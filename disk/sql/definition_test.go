package sql_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

// A house is a test server with its own data directory on disk.
type house struct {
	t      *testing.T
	server *sql.Server
	guests uint64
}

func newHouse(t *testing.T) *house {
	t.Helper()
	return openHouse(t, t.TempDir())
}

// openHouse starts a server on the data directory at path, which may already contain tables.
func openHouse(t *testing.T, path string) *house {
	t.Helper()
	return openHouseOf(t, path, personality.MySQL55)
}

func newHouse84(t *testing.T) *house {
	t.Helper()
	return openHouseOf(t, t.TempDir(), personality.MySQL84)
}

func openHouseOf(t *testing.T, path string, p personality.Personality) *house {
	t.Helper()
	dir, err := datadir.Open(path, datadir.Options{Write: true, Personality: p})
	if err != nil {
		t.Fatal(err)
	}
	server, err := sql.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := server.Close(); err != nil {
			t.Error(err)
		}
		if err := dir.Close(); err != nil {
			t.Error(err)
		}
	})
	server.ReportLeaks(t.Error)
	h := &house{t: t, server: server}
	h.guest("").run("CREATE DATABASE IF NOT EXISTS test", "")
	return h
}

// A guest is a session of a house.
type guest struct {
	*sql.Session
	t *testing.T
}

func (h *house) guest(schema string) *guest {
	h.t.Helper()
	h.guests++
	s, err := h.server.Connect(&sql.Client{ID: h.guests, User: "root", Host: "localhost", AccountUser: "root", AccountHost: "localhost", Schema: schema, Collation: 33}, func() {})
	if err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(s.Close)
	return &guest{s, h.t}
}

// run runs a statement and checks that its result contains the text `want`. If that text is empty, it checks that there is no
// error.
func (g *guest) run(statement, want string) {
	g.t.Helper()
	have := sqltest.Run(g.Session, statement)
	if !strings.Contains(have, want) || want == "" && strings.Contains(have, "ERROR") {
		g.t.Errorf("%s:\n%swant %s", statement, have, want)
	}
}

// TestFailedAlter checks that a failed ALTER TABLE leaves behind neither its copy nor the transaction that filled the copy.
func TestFailedAlter(t *testing.T) {
	a := newHouse(t).guest("test")
	a.run("CREATE TABLE t (n INT) ENGINE=InnoDB", "")
	a.run("INSERT INTO t VALUES (1), (2), (1)", "")
	for range 2 {
		a.run("ALTER TABLE t ADD UNIQUE (n)", "Duplicate entry '1'")
	}
	a.run("CREATE TABLE u (UNIQUE (n)) ENGINE=InnoDB SELECT n FROM t", "Duplicate entry '1'")
	a.run("SELECT * FROM u", "doesn't exist")
	a.run("SELECT COUNT(*) FROM t", "\n3\n")
	a.run("DROP TABLE t", "")
}

// TestDDLWaitsForTransactions checks that DDL waits for the transactions that have used the table, and that later sessions see
// the new definition. The new table contains the changes that were committed during the wait.
func TestDDLWaitsForTransactions(t *testing.T) {
	for _, engine := range []string{"InnoDB", "MyISAM"} {
		for _, change := range []string{"ALTER TABLE t ADD m INT", "TRUNCATE t", "RENAME TABLE t TO u", "DROP TABLE t", "DROP DATABASE test",
			"CREATE TRIGGER r BEFORE DELETE ON t FOR EACH ROW SET @a = 1", "LOCK TABLES t WRITE"} {
			synctest.Test(t, func(t *testing.T) {
				h := newHouse(t)
				a, b, c := h.guest("test"), h.guest("test"), h.guest("test")
				a.run("CREATE TABLE t (n INT) ENGINE="+engine, "")
				a.run("BEGIN", "")
				a.run("INSERT INTO t VALUES (1)", "")
				done := make(chan struct{}, 2)
				for _, g := range []*guest{b, c} { // both sessions wait for session a, not for each other
					go func() {
						sqltest.Run(g.Session, change)
						sqltest.Run(g.Session, "UNLOCK TABLES")
						done <- struct{}{}
					}()
				}
				synctest.Wait()
				if len(done) > 0 {
					t.Errorf("%s, %s: the DDL did not wait", engine, change)
				}
				a.run("INSERT INTO t VALUES (2)", "")
				a.run("COMMIT", "")
				<-done
				<-done
				switch change[:5] {
				case "ALTER", "CREAT", "LOCK ":
					a.run("SELECT COUNT(*), SUM(n) FROM t", "\n2|3\n")
				case "RENAM":
					a.run("SELECT COUNT(*), SUM(n) FROM u", "\n2|3\n")
				case "TRUNC":
					a.run("SELECT COUNT(*) FROM t", "\n0\n")
				}
			})
		}
	}
}

// TestTableLockDeadlock checks that a session gets an error when it closes a cycle of table locks, and that no session waits
// forever.
func TestTableLockDeadlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse(t)
		a, b := h.guest("test"), h.guest("test")
		a.run("CREATE TABLE t (n INT)", "")
		a.run("CREATE TABLE u (n INT)", "")
		a.run("BEGIN", "")
		a.run("SELECT * FROM u", "")
		done := make(chan string, 1)
		go func() { done <- sqltest.Run(b.Session, "DROP TABLE t, u") }()
		synctest.Wait()
		a.run("SELECT * FROM t", "Deadlock found")
		a.run("COMMIT", "")
		if said := <-done; said != "" {
			t.Error(said)
		}
	})
}

// TestReferencedTable checks that a table cannot be dropped or truncated while other tables reference it.
func TestReferencedTable(t *testing.T) {
	a := newHouse(t).guest("test")
	a.run("CREATE TABLE p (n INT PRIMARY KEY) ENGINE=InnoDB", "")
	a.run("CREATE TABLE c (n INT, FOREIGN KEY (n) REFERENCES p (n)) ENGINE=InnoDB", "")
	a.run("INSERT INTO p VALUES (1)", "")
	a.run("INSERT INTO c VALUES (1)", "")
	a.run("TRUNCATE p", "(`test`.`c`, CONSTRAINT `c_ibfk_1` FOREIGN KEY (`n`) REFERENCES `test`.`p` (`n`))")
	a.run("DROP TABLE p", "Cannot delete or update a parent row: a foreign key constraint fails")
	a.run("SELECT * FROM p", "\n1\n")
	a.run("SET foreign_key_checks = 0", "")
	a.run("TRUNCATE p", "")
	a.run("CREATE TABLE d (n INT, FOREIGN KEY (n) REFERENCES later (n)) ENGINE=InnoDB", "")
	a.run("SET foreign_key_checks = 1", "")
	for _, columns := range []string{"n INT, FOREIGN KEY (n) REFERENCES nowhere (n)", "n BIGINT, FOREIGN KEY (n) REFERENCES p (n)",
		"n INT UNSIGNED, FOREIGN KEY (n) REFERENCES p (n)", "n INT, FOREIGN KEY (n) REFERENCES p (m)",
		"n INT NOT NULL, FOREIGN KEY (n) REFERENCES p (n) ON DELETE SET NULL"} {
		a.run("CREATE TABLE e ("+columns+") ENGINE=InnoDB", "Can't create table 'test.e' (errno: 150)")
	}
	a.run("CREATE TABLE e (n INT PRIMARY KEY, m INT, FOREIGN KEY (m) REFERENCES e (n), FOREIGN KEY (m) REFERENCES p (n)) ENGINE=InnoDB", "")
	a.run("ALTER TABLE c ADD FOREIGN KEY (n) REFERENCES nowhere (n)", "(errno: 150)")
	a.run("ALTER TABLE d ADD m INT, ADD FOREIGN KEY (m) REFERENCES p (n)", "")
	a.run("DROP DATABASE test", "")
}

// TestForeignKeyNames checks that foreign key names are unique within a database, and that a failed statement leaves
// existing keys intact.
func TestForeignKeyNames(t *testing.T) {
	a := newHouse(t).guest("test")
	a.run("CREATE TABLE p (n INT PRIMARY KEY) ENGINE=InnoDB", "")
	a.run("CREATE TABLE c (n INT, CONSTRAINT a FOREIGN KEY (n) REFERENCES p (n)) ENGINE=InnoDB", "")
	a.run("CREATE TABLE d (n INT, CONSTRAINT A FOREIGN KEY (n) REFERENCES p (n)) ENGINE=InnoDB", "Can't create table 'test.d' (errno: 121)")
	a.run("ALTER TABLE c DROP FOREIGN KEY a, DROP KEY a, ADD CONSTRAINT a FOREIGN KEY (n) REFERENCES p (n)", "(errno: 121)")
	a.run("ALTER TABLE c DROP FOREIGN KEY A", "(errno: 152)")
	a.run("CREATE DATABASE other", "")
	a.run("CREATE TABLE other.d (n INT, CONSTRAINT A FOREIGN KEY (n) REFERENCES test.p (n)) ENGINE=InnoDB", "")
	a.run("RENAME TABLE other.d TO d", "Table './test/d' already exists")
	a.run("INSERT INTO c VALUES (1)", "CONSTRAINT `a`")
	a.run("INSERT INTO other.d VALUES (1)", "CONSTRAINT `A`")
	a.run("DROP DATABASE other", "")
	a.run("DROP DATABASE test", "")
}

// TestTriggersSurviveFailedRename checks that a table keeps its triggers when a rename fails.
func TestTriggersSurviveFailedRename(t *testing.T) {
	a := newHouse(t).guest("test")
	a.run("CREATE TABLE t (n INT) ENGINE=InnoDB", "")
	a.run("CREATE TABLE u (n INT) ENGINE=InnoDB", "")
	a.run("CREATE TRIGGER r BEFORE INSERT ON t FOR EACH ROW SET NEW.n = 7", "")
	a.run("RENAME TABLE t TO u", "already exists")
	a.run("INSERT INTO t VALUES (1)", "")
	a.run("RENAME TABLE t TO v", "")
	a.run("INSERT INTO v VALUES (2)", "")
	a.run("SELECT * FROM v", "\n7\n7\n")
}

// TestKillAffectsOneStatement checks that a kill affects only the running statement, not later statements of its transaction.
func TestKillAffectsOneStatement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse(t)
		a, b := h.guest("test"), h.guest("test")
		a.run("CREATE TABLE t (n INT PRIMARY KEY) ENGINE=InnoDB", "")
		a.run("INSERT INTO t VALUES (1)", "")
		a.run("BEGIN", "")
		a.run("DELETE FROM t", "")
		b.run("BEGIN", "")
		b.run("SELECT * FROM t", "\n1\n")
		done := make(chan string, 1)
		change := func() { done <- sqltest.Run(b.Session, "UPDATE t SET n = 2") }
		go change()
		synctest.Wait()
		b.Interrupt()
		if said := <-done; !strings.Contains(said, "interrupted") {
			t.Error(said)
		}
		go change()
		synctest.Wait()
		if len(done) > 0 {
			t.Errorf("the next statement did not wait: %s", <-done)
			return
		}
		a.run("ROLLBACK", "")
		if said := <-done; said != "1 affected\n" {
			t.Error(said)
		}
		b.run("COMMIT", "")
	})
}

// TestChangesReadTheLatest checks that a statement copies and locks the latest committed rows, even if its transaction
// sees older ones.
func TestChangesReadTheLatest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse(t)
		a, b := h.guest("test"), h.guest("test")
		a.run("CREATE TABLE t (n INT PRIMARY KEY) ENGINE=InnoDB", "")
		a.run("CREATE TABLE u (n INT PRIMARY KEY) ENGINE=InnoDB", "")
		a.run("INSERT INTO t VALUES (1)", "")
		a.run("BEGIN", "")
		a.run("SELECT COUNT(*) FROM t", "\n1\n")
		b.run("INSERT INTO t VALUES (2)", "")
		a.run("INSERT INTO u SELECT n FROM t", "2 affected")
		done := make(chan string, 1)
		go func() { done <- sqltest.Run(b.Session, "INSERT INTO t VALUES (3)") }()
		synctest.Wait()
		a.run("DELETE FROM t", "2 affected")
		a.run("COMMIT", "")
		if said := <-done; said != "1 affected\n" {
			t.Error(said)
		}
		a.run("SELECT n FROM t", "\n3\n")
		a.run("SELECT GROUP_CONCAT(n) FROM u", "\n1,2\n")
		a.run("BEGIN", "")
		a.run("UPDATE u SET n = n + 10 WHERE n = (SELECT n - 2 FROM t FOR UPDATE)", "1 affected")
		go func() { done <- sqltest.Run(b.Session, "UPDATE t SET n = 4") }()
		synctest.Wait()
		if len(done) > 0 {
			t.Error("FOR UPDATE in a subquery locks nothing")
		}
		a.run("COMMIT", "")
		<-done
	})
}

// TestRollbackOfMyISAM checks that rolling back MyISAM changes gives a warning instead of an error, and that InnoDB's
// rows are restored.
func TestRollbackOfMyISAM(t *testing.T) {
	a := newHouse(t).guest("test")
	a.run("CREATE TABLE m (n INT) ENGINE=MyISAM", "")
	a.run("CREATE TABLE i (n INT) ENGINE=InnoDB", "")
	a.run("BEGIN", "")
	a.run("INSERT INTO m VALUES (1)", "")
	a.run("SAVEPOINT x", "")
	a.run("INSERT INTO m VALUES (2)", "")
	a.run("INSERT INTO i VALUES (1)", "")
	for _, statement := range []string{"ROLLBACK TO x", "ROLLBACK"} {
		a.run(statement, "")
		a.run("SHOW WARNINGS", "Warning|1196|Some non-transactional changed tables couldn't be rolled back")
	}
	a.run("SELECT (SELECT COUNT(*) FROM m), (SELECT COUNT(*) FROM i)", "\n2|0\n")
}

// TestUpdateTriggers checks that UPDATE triggers run for every matched row, and for a row changed by ON DUPLICATE KEY
// UPDATE.
func TestUpdateTriggers(t *testing.T) {
	a := newHouse(t).guest("test")
	a.run("CREATE TABLE t (id INT PRIMARY KEY, n INT) ENGINE=InnoDB", "")
	a.run("CREATE TRIGGER b BEFORE UPDATE ON t FOR EACH ROW SET @b = CONCAT(@b, OLD.n, NEW.n)", "")
	a.run("CREATE TRIGGER a AFTER UPDATE ON t FOR EACH ROW SET @a = CONCAT(@a, NEW.n)", "")
	a.run("SET @a = '', @b = ''", "")
	a.run("INSERT INTO t VALUES (1, 1)", "")
	a.run("INSERT INTO t VALUES (1, 5) ON DUPLICATE KEY UPDATE n = VALUES(n)", "2 affected")
	a.run("UPDATE t SET n = n", "")
	a.run("SELECT CONCAT(@b, '/', @a)", "\n1555/55\n")
}

// TestRenameKeepsAutoIncrement checks that a renamed table does not reuse AUTO_INCREMENT values.
func TestRenameKeepsAutoIncrement(t *testing.T) {
	g := newHouse(t).guest("test")
	for _, step := range [][2]string{
		{"CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY) ENGINE=InnoDB", ""}, {"INSERT INTO t VALUES (7)", "1 affected"}, {"DELETE FROM t", "1 affected"},
		{"RENAME TABLE t TO u", ""}, {"INSERT INTO u VALUES (NULL)", "1 affected"}, {"SELECT id FROM u", "8"},
	} {
		g.run(step[0], step[1])
	}
}

// TestWideChars checks that a CHAR column returns what was stored, whatever the minimum and maximum character width of
// its character set.
func TestWideChars(t *testing.T) {
	g := newHouse(t).guest("test")
	for _, engine := range []string{"InnoDB", "MyISAM"} {
		g.run("CREATE TABLE t (a CHAR(2) CHARACTER SET ucs2, b CHAR(3) CHARACTER SET utf16, c CHAR(2) CHARACTER SET utf32, KEY (b)) ENGINE="+engine, "")
		g.run("INSERT INTO t VALUES (_ucs2 x'0120', _ucs2 x'0120', _ucs2 x'2020')", "1 affected")
		g.run("SELECT HEX(a), HEX(b), HEX(c) FROM t", "0120|0120|00002020")
		g.run("DROP TABLE t", "")
	}
}

// TestCardinality checks that SHOW INDEX reports an index's approximate cardinality, and the same values as 5.5 for a
// MEMORY table.
func TestCardinality(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE t (a INT PRIMARY KEY, b INT, KEY (b)) ENGINE=InnoDB", "")
	g.run("CREATE TABLE m (a INT PRIMARY KEY, b INT, KEY (b), KEY o USING BTREE (b)) ENGINE=MEMORY", "")
	g.run("INSERT INTO t VALUES (0, 0)", "")
	for n := 1; n < 1024; n *= 2 {
		g.run(fmt.Sprintf("INSERT INTO t SELECT a+%d, (a+%d)%%4 FROM t", n, n), "")
	}
	g.run("INSERT INTO m SELECT * FROM t", "1024 affected")
	const statistics = "SELECT CONCAT_WS(' ', index_name, index_type, collation, cardinality) FROM information_schema.statistics WHERE table_schema='test' AND "
	g.run(statistics+"table_name='t' AND index_name='PRIMARY'", "PRIMARY BTREE A 1")
	g.run(statistics+"table_name='t' AND index_name='b' AND cardinality BETWEEN 4 AND 50", "b BTREE A")
	g.run(statistics+"table_name='m'", "PRIMARY HASH 1024\nb HASH 512\no BTREE A\n")
}

// TestMissingEngine checks that an unavailable engine is substituted, as in a MySQL server built without that engine, so that
// dumps can be loaded.
func TestMissingEngine(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE t (a INT NOT NULL) ENGINE=BLACKHOLE", "")
	g.run("SHOW WARNINGS", "Unknown storage engine 'BLACKHOLE'")
	g.run("INSERT INTO t VALUES (1)", "1 affected")
	g.run("SET sql_mode = 'NO_ENGINE_SUBSTITUTION'", "")
	g.run("CREATE TABLE u (a INT NOT NULL) ENGINE=BLACKHOLE", "Unknown storage engine 'BLACKHOLE'")
}

func TestIdleClausesAreRefused(t *testing.T) {
	g := newHouse84(t).guest("test")
	g.run("CREATE TABLE k (n INT, c CHAR(9)) PARTITION BY LIST (n) SUBPARTITION BY KEY (c) SUBPARTITIONS 2 (PARTITION p VALUES IN (1))", "")
	g.run("DELETE FROM k PARTITION (p)", "")
	g.run("DELETE FROM k PARTITION (psp0)", "other rows in MySQL")
	for name, value := range map[string]string{"TABLESPACE": " innodb_system", "DATA DIRECTORY": " '/srv'", "INDEX DIRECTORY": " '/srv'"} {
		for _, statement := range []string{"CREATE TABLE t (n INT) %s", "ALTER TABLE k %s", "ALTER TABLE k ADD PARTITION (PARTITION q VALUES IN (2) %s)"} {
			g.run(fmt.Sprintf(statement, name+value), "support '"+name)
		}
	}
	g.run("CREATE TABLE t (n INT) TABLESPACE mysql", "support 'TABLESPACE")
	g.run("CREATE TABLE t (n INT) STORAGE MEMORY", "support 'STORAGE")
	g.run("CREATE TABLE t (n INT) PARTITION BY KEY ALGORITHM = 1 (n)", "support 'KEY ALGORITHM")
	g.run("ALTER TABLE k REBUILD PARTITION LOCAL p", "support 'NO_WRITE_TO_BINLOG")
	g.run("SET sql_mode = NO_DIR_IN_CREATE", "")
	g.run("CREATE TABLE t (n INT) TABLESPACE innodb_file_per_table DATA DIRECTORY '/srv'", "")
}
