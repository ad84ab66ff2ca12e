package recorder_test

import (
	"errors"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

// failCalls makes one kind of call fail for the files whose names end in a suffix.
func failCalls(folder *diotest.FS, call, suffix string, cause error) {
	folder.Before(func(e diotest.Event) error {
		if e.Call == call && strings.HasSuffix(e.Name, suffix) {
			return cause
		}
		return nil
	})
}

// expectNoEffect runs a statement that must fail without changing the results of some queries, or the binary log.
func (s *server) expectNoEffect(t *testing.T, c *sql.Session, statement string, queries ...string) {
	t.Helper()
	state := func() (all string) {
		for _, q := range queries {
			all += sqltest.Run(c, q)
		}
		return all
	}
	before, end := state(), s.BinaryLog().Files().End()
	if run(c, statement) == nil {
		t.Fatalf("%s: no error", statement)
	}
	if after := state(); after != before || s.BinaryLog().Files().End() != end {
		t.Errorf("%s: the log has gone from %v to %v; before:\n%s\nafter:\n%s", statement, end, s.BinaryLog().Files().End(), before, after)
	}
}

func TestCreateSelectThatCannotFlushIsNotLogged(t *testing.T) {
	for _, format := range []string{"ROW", "STATEMENT"} {
		folder := diotest.New()
		s := start(t, folder, "binlog_format", format)
		c := connect(t, s.Server, "test")
		must(t, c, "CREATE TABLE t (a INT, b INT); INSERT INTO t VALUES (1, 2)")
		isFilling := false
		folder.Before(func(e diotest.Event) error {
			isFilling = e.Call == "rename" || isFilling && e.Call != "remove"
			if isFilling && e.Call == "write" && (e.Name == "test/u.MYI" && e.Size == 1024 || e.Name == "test/u.ARZ" && e.Size > 1) {
				return syscall.ENOSPC
			}
			return nil
		})
		s.expectNoEffect(t, c, "CREATE TABLE u (KEY (b)) ENGINE=MyISAM SELECT * FROM t", "SHOW TABLES")
		s.expectNoEffect(t, c, "CREATE TABLE u ENGINE=ARCHIVE SELECT * FROM t", "SHOW TABLES")
	}
}

func TestCommitThatCannotFlushRollsBack(t *testing.T) {
	for _, setting := range []string{"binlog_format = ROW", "binlog_format = STATEMENT", "sql_log_bin = 0"} {
		folder := diotest.New()
		s := start(t, folder)
		c := connect(t, s.Server, "test")
		must(t, c, "CREATE TABLE t (a INT, b INT); CREATE TABLE m (a INT PRIMARY KEY, b INT) ENGINE=MyISAM; SET "+setting)
		must(t, c, "BEGIN; INSERT INTO t VALUES (1, 2); INSERT INTO m VALUES (1, 2)")
		failCalls(folder, "write", ".MYI", syscall.ENOSPC)
		err := run(c, "COMMIT")
		folder.Before(nil)
		if have := sqltest.Run(c, "SELECT COUNT(*) n FROM t"); err == nil || have != sqltest.Run(c, "SELECT 0 n") {
			t.Errorf("%s: %v\n%s", setting, err, have)
		}
		if strings.HasPrefix(setting, "binlog_format") {
			s.expectReplayable(t)
		}
	}
}

func TestTruncateThatFailsHalfway(t *testing.T) {
	folder := diotest.New()
	s := start(t, folder)
	c, other := connect(t, s.Server, "test"), connect(t, s.Server, "test")
	must(t, c, `CREATE TABLE m1 (a INT) ENGINE=MyISAM; CREATE TABLE m2 LIKE m1; CREATE TABLE m (a INT) ENGINE=MERGE UNION=(m1, m2);
		CREATE TABLE p (a INT) ENGINE=MyISAM PARTITION BY HASH (a) PARTITIONS 2;
		INSERT INTO m1 VALUES (1); INSERT INTO m2 VALUES (2); INSERT INTO p VALUES (1), (2); SET lock_wait_timeout = 1`)
	must(t, other, "LOCK TABLE m2 READ")
	s.expectNoEffect(t, c, "TRUNCATE m", "SELECT * FROM m")
	must(t, other, "UNLOCK TABLES")
	for i, table := range [][2]string{{"m", "m2.MYD"}, {"p", "p1.MYD"}} {
		failCalls(folder, "truncate", table[1], syscall.EIO)
		if run(c, "TRUNCATE "+table[0]) == nil {
			t.Fatal("no error")
		}
		s.expectIncidents(t, i+1)
	}
}

func TestIfNotExistsNeedsAnAnswer(t *testing.T) {
	folder := diotest.New()
	s := start(t, folder)
	c := connect(t, s.Server, "test")
	must(t, c, "SET sql_log_bin = 0; CREATE TABLE t (a INT); CREATE VIEW v AS SELECT 1; FLUSH TABLES")
	for statement, file := range map[string]string{"CREATE TABLE IF NOT EXISTS n (a INT)": "n.frm", "CREATE DATABASE IF NOT EXISTS d": "",
		"DROP TABLE IF EXISTS t": "t.frm", "RENAME TABLE v TO t": "t.frm"} {
		failCalls(folder, "open", file, syscall.EMFILE)
		if run(c, statement) == nil {
			t.Errorf("%s: no error", statement)
		}
	}
	folder.Before(nil)
	must(t, c, "SELECT a FROM t, v")
}

func startWithAccounts(t *testing.T, folder *diotest.FS) *server {
	s := start(t, folder, withGTIDs[:6]...)
	if err := s.OpenAccounts(true); err != nil {
		t.Fatal(err)
	}
	return s
}

func TestCatalogStatementsAndTableLocks(t *testing.T) {
	s := startWithAccounts(t, newerFolder(t))
	c, other := connect(t, s.Server, "test"), connect(t, s.Server, "test")
	must(t, c, "CREATE USER u; CREATE TABLE t (a INT); LOCK TABLES t WRITE; CREATE USER v; LOCK TABLES mysql.user READ; FLUSH PRIVILEGES")
	for _, logged := range []string{"0", "1"} {
		must(t, c, "UNLOCK TABLES; SET sql_log_bin = "+logged+"; LOCK TABLES mysql.user WRITE, mysql.proc READ")
		for _, statement := range []string{"FLUSH PRIVILEGES", "CREATE USER z", "SET PASSWORD FOR u = 'x'", "CREATE PROCEDURE p() DO 1"} {
			if run(c, statement) == nil {
				t.Errorf("%s: no error", statement)
			}
		}
		expectError(t, run(c, "DROP USER u"), errno.TableNotLocked)
	}
	must(t, other, "SET lock_wait_timeout = 1")
	expectError(t, run(other, "DROP USER u"), errno.LockWaitTimeout)
	must(t, c, "UNLOCK TABLES")
	must(t, other, "DROP USER u")
}

// mysqldump locks the tables of the mysql schema in alphabetical order.
func TestCatalogStatementsBesideADump(t *testing.T) {
	s := startWithAccounts(t, newerFolder(t))
	c, dump := connect(t, s.Server, "test"), connect(t, s.Server, "test")
	must(t, c, "CREATE USER u; CREATE DATABASE plain; CREATE TABLE plain.t (a INT)")
	const lock = "LOCK TABLES mysql.db READ, mysql.event READ, mysql.plugin READ, mysql.proc READ, mysql.tables_priv READ, mysql.user READ"
	must(t, dump, lock)
	must(t, c, "DROP DATABASE plain")
	var dumping sync.WaitGroup
	dumping.Go(func() {
		for range 300 {
			if err := errors.Join(run(dump, "UNLOCK TABLES"), run(dump, lock)); err != nil {
				t.Error(err)
			}
		}
		run(dump, "UNLOCK TABLES")
	})
	for range 30 {
		must(t, c, "CREATE PROCEDURE p() DO 1; GRANT SELECT ON test.* TO u; DROP PROCEDURE p; REVOKE SELECT ON test.* FROM u")
	}
	dumping.Wait()
}

func TestFailedAccountStatementIsUndone(t *testing.T) {
	folder := newerFolder(t)
	s := startWithAccounts(t, folder)
	c := connect(t, s.Server, "test")
	must(t, c, `CREATE TABLE t (a INT); CREATE USER u IDENTIFIED BY 'secret' COMMENT 'é'; CREATE USER v; CREATE ROLE r; GRANT r TO u;
		GRANT SELECT ON test.* TO u; GRANT INSERT (a) ON test.t TO u`)
	state := []string{"SELECT * FROM mysql.user", "SELECT * FROM mysql.db", "SELECT * FROM mysql.tables_priv", "SELECT * FROM mysql.role_edges", "SHOW GRANTS FOR u", "SHOW GRANTS FOR v"}
	for statement, file := range map[string]string{"DROP USER u": "columns_priv", "RENAME USER u TO w": "columns_priv",
		"CREATE USER w, x DEFAULT ROLE r": "default_roles", "GRANT UPDATE (a) ON test.t TO u, v": "tables_priv", "REVOKE ALL, GRANT OPTION FROM u": "columns_priv"} {
		must(t, c, "FLUSH LOCAL TABLES")
		hasFailed := false
		folder.Before(func(e diotest.Event) error {
			if !hasFailed && e.Call == "write" && e.Name == "mysql/"+file+".MYI" {
				hasFailed = true
				return syscall.ENOSPC
			}
			return nil
		})
		s.expectNoEffect(t, c, statement, state...)
	}
}

func TestRefusedRenameChangesNothing(t *testing.T) {
	s := start(t, diotest.New())
	c := connect(t, s.Server, "test")
	must(t, c, `SET foreign_key_checks = 0; CREATE TABLE child (a INT, FOREIGN KEY (a) REFERENCES p (id)); SET foreign_key_checks = 1;
		CREATE TABLE fits (id INT PRIMARY KEY); CREATE TABLE misfits (a INT); CREATE VIEW v AS SELECT 1; CREATE TEMPORARY TABLE v (a INT)`)
	for _, statement := range []string{"ALTER TABLE misfits ADD b INT, RENAME TO p", "RENAME TABLE fits TO p, absent TO z", "RENAME TABLE fits TO p, misfits TO child",
		"RENAME TABLE fits TO p, fits TO z", "RENAME TABLE fits TO p, misfits TO p", "RENAME TABLE fits TO p, misfits TO absent.z", "RENAME TABLE v TO w, absent TO z"} {
		s.expectNoEffect(t, c, statement, "SHOW TABLES", "SHOW CREATE TABLE child", "SHOW CREATE TABLE misfits")
	}
	must(t, c, "RENAME TABLE fits TO p, misfits TO fits, fits TO z; ALTER TABLE z ADD b INT, RENAME TO y")
}

func TestFailuresOfOptionalFiles(t *testing.T) {
	folder := diotest.New()
	s := start(t, folder)
	c := connect(t, s.Server, "test")
	must(t, c, "CREATE TABLE t (a INT, b INT) ENGINE=MyISAM")
	failCalls(folder, "write", ".TRN.new", syscall.ENOSPC)
	must(t, c, "CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.b = 1; INSERT INTO t VALUES (1, 0)")
	s.expectReplayable(t)
	failCalls(folder, "write", "#repaired.MYI", syscall.ENOSPC)
	expectError(t, run(c, "REPAIR TABLE t USE_FRM"), errno.GetErrno)
	must(t, c, "DROP DATABASE test")
}

func TestPartitionsAreDroppedOnFullDisk(t *testing.T) {
	for _, engine := range []string{"InnoDB", "MyISAM"} {
		folder := diotest.New()
		s := start(t, folder)
		c := connect(t, s.Server, "test")
		must(t, c, "CREATE TABLE p (a INT, b INT) ENGINE="+engine+" PARTITION BY LIST (a) (PARTITION x VALUES IN (1), PARTITION y VALUES IN (2)); INSERT INTO p VALUES (1, 1), (2, 2)")
		for _, statement := range []string{"ALTER TABLE p TRUNCATE PARTITION x", "ALTER TABLE p DROP PARTITION y", "DROP TABLE p"} {
			folder.SetSpace(0)
			free, total, _ := folder.Space()
			folder.SetSpace(total - free)
			must(t, c, statement)
		}
	}
}
