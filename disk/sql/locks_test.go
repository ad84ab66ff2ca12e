package sql_test

import (
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog/logfiles"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/disk/sql/tablecache"
)

// TestAlterWhileOthersWrite checks that an ALTER TABLE and concurrent writers wait for each other, and that none fails.
func TestAlterWhileOthersWrite(t *testing.T) {
	h := newHouse(t)
	g := h.guest("test")
	g.run("CREATE TABLE t (a INT PRIMARY KEY, b INT) ENGINE=InnoDB", "")
	g.run("INSERT INTO t VALUES (1, 0)", "")
	var writers sync.WaitGroup
	for range 2 {
		w := h.guest("test")
		writers.Go(func() {
			for range 200 {
				if answer := sqltest.Run(w.Session, "UPDATE t SET b = b + 1 WHERE a = 1"); strings.Contains(answer, "ERROR") {
					t.Error(answer)
				}
			}
		})
	}
	for range 20 {
		for _, statement := range []string{"ALTER TABLE t ADD c INT", "ALTER TABLE t DROP c"} {
			if answer := sqltest.Run(g.Session, statement); strings.Contains(answer, "ERROR") {
				t.Errorf("%s: %s", statement, answer)
			}
		}
	}
	writers.Wait()
	g.run("SELECT b FROM t", "b\n400")
}

// TestReadLocal checks that rows can be appended to a table under LOCK TABLES … READ LOCAL, and that the locking
// session does not see them.
func TestReadLocal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse(t)
		a, b := h.guest("test"), h.guest("test")
		for _, create := range []string{"(a INT, KEY (a)) ENGINE=MyISAM", "(a INT, KEY (a)) ENGINE=MyISAM PARTITION BY HASH (a) PARTITIONS 2"} {
			a.run("CREATE TABLE t "+create, "")
			a.run("INSERT INTO t VALUES (1), (2), (3)", "")
			a.run("LOCK TABLES t READ LOCAL", "")
			b.run("INSERT INTO t VALUES (4)", "1 affected")
			a.run("SELECT COUNT(*), MAX(a) FROM t WHERE a > 0", "\n3|3\n")
			done := make(chan string, 1)
			go func() { done <- sqltest.Run(b.Session, "DELETE FROM t WHERE a IN (1, 4)") }()
			synctest.Wait()
			a.run("SELECT COUNT(*) FROM t", "\n3\n")
			a.run("UNLOCK TABLES", "")
			if said := <-done; !strings.HasPrefix(said, "2 affected") {
				t.Error(said)
			}
			a.run("LOCK TABLES t READ LOCAL", "")
			go func() { done <- sqltest.Run(b.Session, "INSERT INTO t VALUES (5)") }() // this row would fill the gap of a deleted row
			synctest.Wait()
			a.run("SELECT COUNT(*) FROM t WHERE a = 5", "\n0\n")
			a.run("DROP TABLE t", "a READ lock")
			a.run("UNLOCK TABLES", "")
			<-done
			a.run("DROP TABLE t", "")
		}
	})
}

// TestLockedNames checks that after LOCK TABLES, tables must be accessed by the aliases under which they were locked, and that
// locking a view also locks its tables.
func TestLockedNames(t *testing.T) {
	g := newHouse(t).guest("test")
	for _, statement := range []string{"CREATE TABLE t (a INT)", "CREATE TABLE u (a INT)", "CREATE VIEW v AS SELECT a FROM u", "INSERT INTO t VALUES (1)",
		"CREATE TRIGGER r AFTER INSERT ON t FOR EACH ROW INSERT INTO u VALUES (NEW.a)"} {
		g.run(statement, "")
	}
	for _, step := range [][2]string{
		{"LOCK TABLES t AS q READ, t AS q WRITE", "Not unique"}, {"LOCK TABLES t AS q READ", ""}, {"SELECT a FROM t Q", "1"}, {"SELECT a FROM t", "was not locked"},
		{"UPDATE t q SET a = 2", "a READ lock"}, {"SHOW COLUMNS FROM u", "a"}, {"DROP VIEW v", "active locked tables"},
		{"LOCK TABLES v READ", ""}, {"SELECT COUNT(*) FROM v", "0"}, {"SELECT a FROM t", "was not locked"},
		{"LOCK TABLES t WRITE", ""}, {"INSERT INTO t VALUES (3)", ""}, {"UNLOCK TABLES", ""}, {"SELECT a FROM u", "3"},
	} {
		g.run(step[0], step[1])
	}
}

// TestDDLOnMergeMembers checks that a member of a MERGE table can be altered and dropped, and that such DDL waits for the
// users of the MERGE table.
func TestDDLOnMergeMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse(t)
		a, b := h.guest("test"), h.guest("test")
		for _, statement := range []string{"CREATE TABLE m (a INT) ENGINE=MyISAM", "CREATE TABLE n LIKE m", "CREATE TABLE u (a INT) ENGINE=MERGE UNION=(m, n)", "INSERT INTO m VALUES (1)", "BEGIN"} {
			a.run(statement, "")
		}
		a.run("SELECT a FROM u", "1")
		done := make(chan string, 1)
		go func() { done <- sqltest.Run(b.Session, "ALTER TABLE m ADD b INT") }()
		synctest.Wait()
		a.run("SELECT a FROM u", "1")
		a.run("COMMIT", "")
		if said := <-done; strings.Contains(said, "ERROR") {
			t.Error(said)
		}
		a.run("SELECT a FROM u", "underlying table")
		a.run("ALTER TABLE m DROP b", "")
		a.run("SELECT a FROM u", "1")
		a.run("DROP TABLE m, n, u", "")
	})
}

// TestDropDatabaseWhileOthersCreate checks that DROP DATABASE drops all tables, including one that is created
// concurrently.
func TestDropDatabaseWhileOthersCreate(t *testing.T) {
	h := newHouse(t)
	a, b := h.guest("test"), h.guest("test")
	var creating sync.WaitGroup
	creating.Go(func() {
		for range 60 {
			sqltest.Run(b.Session, "CREATE TABLE x.t (a INT PRIMARY KEY) ENGINE=InnoDB")
			sqltest.Run(b.Session, "RENAME TABLE x.t TO x.u")
		}
	})
	for range 60 {
		for _, statement := range []string{"CREATE DATABASE x", "DROP DATABASE x"} {
			if answer := sqltest.Run(a.Session, statement); strings.Contains(answer, "ERROR") {
				t.Fatalf("%s: %s", statement, answer)
			}
		}
	}
	creating.Wait()
}

// TestLookupDuringFileReplacement checks that a lookup finds a table whose files are being replaced, once the new files are in
// place.
func TestLookupDuringFileReplacement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := sqltest.New()
		all := tablecache.New(dir, nil)
		table := &disk.Table{Schema: "test", Name: "t", Engine: "MyISAM"}
		dir.Create(table, nil)
		source, err := all.Open("test", "t")
		if err != nil {
			t.Fatal(err)
		}
		found := make(chan error, 1)
		err = all.Redefine(source, func() error {
			dir.Drop(table)
			go func() {
				_, err := all.ResolveName("test", "t")
				found <- err
			}()
			synctest.Wait()
			return dir.Create(table, nil)
		})
		if err != nil {
			t.Fatal(err)
		}
		if err := <-found; err != nil {
			t.Error(err)
		}
	})
}

// TestDerivedTableAfterLockWait checks that a query with a derived table sees what was committed while it waited for
// its last table.
func TestDerivedTableAfterLockWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse(t)
		a, b := h.guest("test"), h.guest("test")
		a.run("CREATE TABLE t (a INT) ENGINE=InnoDB", "")
		a.run("CREATE TABLE u (a INT) ENGINE=InnoDB", "")
		a.run("INSERT INTO t VALUES (1)", "")
		b.run("LOCK TABLES u WRITE", "")
		done := make(chan string, 1)
		go func() {
			done <- sqltest.Run(a.Session, "SELECT COUNT(*) FROM (SELECT a FROM t) AS d, u WHERE u.a = d.a")
		}()
		synctest.Wait()
		b.run("INSERT INTO u VALUES (1)", "")
		b.run("UNLOCK TABLES", "")
		if said := <-done; !strings.Contains(said, "\n1") {
			t.Error(said)
		}
	})
}

// TestRollbackToSavepointKeepsTablesWithRowLocks checks that a table stays locked for as long as its rows do.
func TestRollbackToSavepointKeepsTablesWithRowLocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse(t)
		a, b := h.guest("test"), h.guest("test")
		a.run("CREATE TABLE t (a INT PRIMARY KEY) ENGINE=InnoDB", "")
		b.run("SET lock_wait_timeout = 1", "")
		for _, locking := range []string{"SELECT * FROM t WHERE a = 1 FOR UPDATE", "INSERT INTO t VALUES (1)", "DELETE FROM t"} {
			for _, statement := range []string{"START TRANSACTION WITH CONSISTENT SNAPSHOT", "SAVEPOINT s", locking, "ROLLBACK TO s", "ROLLBACK TO s"} {
				a.run(statement, "")
			}
			b.run("LOCK TABLES t WRITE", "ERROR Lock wait timeout")
			a.run("COMMIT", "")
		}
	})
}

// A statement that ROLLBACK TO SAVEPOINT does not undo must reach the binary log before any DDL on its tables.
func TestRollbackToSavepointKeepsTablesOfLoggedStatements(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		folder, h := t.TempDir(), newHouse(t)
		files := logfiles.Options{Base: "./log", Index: "./log.index", Folder: logfiles.Folders(folder)}
		if err := h.server.OpenBinaryLog(sql.BinaryLogOptions{Files: files, Warn: func(string) {}}); err != nil {
			t.Fatal(err)
		}
		a, b := h.guest("test"), h.guest("test")
		for _, statement := range []string{"SET binlog_format = STATEMENT", "CREATE TABLE t (a INT)", "CREATE TABLE u (a INT)",
			"BEGIN", "SAVEPOINT s", "SELECT * FROM t", "ROLLBACK TO s"} {
			a.run(statement, "")
		}
		b.run("SET lock_wait_timeout = 1", "")
		b.run("ALTER TABLE t ADD b INT", "")
		for _, statement := range []string{"INSERT INTO u VALUES (1)", "SAVEPOINT s", "CREATE TEMPORARY TABLE copy LIKE t", "ROLLBACK TO s"} {
			a.run(statement, "")
		}
		b.run("DROP TABLE t", "ERROR Lock wait timeout")
		a.run("COMMIT", "")
	})
}
