package sql_test

import (
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

func TestKilledWaitChangesNoRow(t *testing.T) {
	const interrupted = "1317 Query execution was interrupted"
	synctest.Test(t, func(t *testing.T) {
		server, err := sql.Open(sqltest.New())
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		var sessions [2]*sql.Session
		for i := range sessions {
			if sessions[i], err = connected(server, "root", uint64(i+1)); err != nil {
				t.Fatal(err)
			}
			expectAnswers(t, sessions[i], "USE test", "ok")
		}
		victim, killer := sessions[0], sessions[1]
		expectAnswers(t, killer, "CREATE TABLE t (a INT PRIMARY KEY, b INT)", "ok", "INSERT INTO t VALUES (1, 0), (2, 0)", "ok",
			"CREATE FUNCTION nap() RETURNS INT RETURN SLEEP(9)", "ok", "SELECT GET_LOCK('held', 0)", "ok 1",
			"CREATE TRIGGER naps BEFORE INSERT ON t FOR EACH ROW IF NEW.b IS NULL THEN SET NEW.b = SLEEP(9); END IF", "ok")
		for _, c := range [][2]string{
			{"SELECT SLEEP(9)", "ok 1"},
			{"SELECT GET_LOCK('held', 9)", "ok NULL"},
			{"SELECT a, SLEEP(9) FROM t", interrupted},
			{"SELECT a FROM t, (SELECT SLEEP(9) s) d WHERE a = s", interrupted},
			{"DELETE t FROM t, (SELECT SLEEP(9) s) d WHERE a = s", interrupted},
			{"DELETE FROM t WHERE SLEEP(9)", interrupted},
			{"DELETE FROM t WHERE a = SLEEP(9)", interrupted},
			{"DELETE FROM t WHERE a = (SELECT SLEEP(9))", interrupted},
			{"UPDATE t SET b = (SELECT SLEEP(9))", interrupted},
			{"UPDATE t SET b = SLEEP(9)", interrupted},
			{"UPDATE t SET b = SLEEP(9) WHERE a = 1", interrupted},
			{"UPDATE t SET b = GET_LOCK('held', 9)", interrupted},
			{"UPDATE t SET b = nap() WHERE a = 1", interrupted},
			{"INSERT INTO t VALUES (3, NULL)", interrupted},
			{"INSERT INTO t SELECT a + 2, SLEEP(9) FROM t", interrupted},
		} {
			go expectAnswers(t, victim, c[0], c[1])
			synctest.Wait()
			expectAnswers(t, killer, "KILL QUERY 1", "ok")
			synctest.Wait()
			expectAnswers(t, killer, "SELECT * FROM t", "ok 1|0; 2|0")
		}
	})
}

// A statement that gives up its wait for a lock must not call a table corrupt, or a view invalid.
func TestInterruptedWaitIsNoDamage(t *testing.T) {
	const interrupted, timedOut = "Query execution was interrupted", "Lock wait timeout exceeded; try restarting transaction"
	failed := func(table, why string) string {
		return "ok test." + table + "|check|Error|" + why + "; test." + table + "|check|status|Operation failed"
	}
	synctest.Test(t, func(t *testing.T) {
		h := newHouse(t)
		victim, holder := h.guest("test"), h.guest("test")
		killQuery := func(statement, want string) {
			go expectAnswers(t, victim.Session, statement, want)
			synctest.Wait()
			victim.Interrupt()
			synctest.Wait()
		}
		expectAnswers(t, holder.Session, "CREATE TABLE t (a INT) ENGINE=MyISAM", "ok", "INSERT INTO t VALUES (1)", "ok",
			"CREATE TABLE other (a INT)", "ok", "CREATE VIEW v AS SELECT a FROM t", "ok")
		victim.run("SET lock_wait_timeout = 1", "")

		go holder.run("UPDATE t SET a = SLEEP(99)", interrupted)
		synctest.Wait()
		killQuery("CHECK TABLE t, other", failed("t", interrupted)+";"+failed("other", interrupted)[len("ok"):])
		expectAnswers(t, victim.Session, "CHECK TABLE t", failed("t", timedOut))
		holder.Interrupt()
		synctest.Wait()

		holder.run("LOCK TABLE t WRITE", "")
		killQuery("CHECK TABLE v", failed("v", interrupted))
		killQuery("CHECKSUM TABLE t", "1317 "+interrupted)
		killQuery("SELECT column_name FROM information_schema.columns WHERE table_name = 'v'", "1317 "+interrupted)

		listed := make(chan error)
		go func() { listed <- victim.Fields("t", "", results.Discard{}) }()
		synctest.Wait()
		victim.Interrupt()
		if err := <-listed; err == nil || !strings.Contains(err.Error(), interrupted) {
			t.Errorf("COM_FIELD_LIST: %v", err)
		}
	})
}

// A slowDirectory pauses before it rewrites a MyISAM table.
type slowDirectory struct {
	*datadir.Dir
	resume chan struct{}
}

func (d slowDirectory) Optimize(t *disk.Table, killed <-chan struct{}) error {
	<-d.resume
	return d.Dir.Optimize(t, killed)
}

func (d slowDirectory) Rebuild(t *disk.Table) ([]string, error) {
	<-d.resume
	return d.Dir.Rebuild(t)
}

func TestKillDuringARewrite(t *testing.T) {
	const interrupted = "Query execution was interrupted"
	synctest.Test(t, func(t *testing.T) {
		dir, err := datadir.Open(t.TempDir(), datadir.Options{Write: true})
		if err != nil {
			t.Fatal(err)
		}
		defer dir.Close()
		slow := slowDirectory{dir, make(chan struct{})}
		server, err := sql.Open(slow)
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		var sessions [2]*sql.Session
		for i := range sessions {
			if sessions[i], err = connected(server, "root", uint64(i+1)); err != nil {
				t.Fatal(err)
			}
			defer sessions[i].Close()
		}
		rewriter, waiter := sessions[0], sessions[1]
		expectAnswers(t, waiter, "CREATE DATABASE k", "ok", "CREATE TABLE k.t (a INT PRIMARY KEY) ENGINE=MyISAM", "ok",
			"INSERT INTO k.t VALUES (1), (2), (3)", "ok", "DELETE FROM k.t WHERE a = 1", "ok")
		for _, c := range [][2]string{{"OPTIMIZE TABLE k.t", interrupted}, {"REPAIR TABLE k.t USE_FRM", "OK"}} {
			result := make(chan string)
			go func() { result <- sqltest.Run(rewriter, c[0]) }()
			synctest.Wait()
			for _, statement := range []string{"SELECT * FROM k.t", "INSERT INTO k.t VALUES (4)", "DROP TABLE k.t"} {
				go expectAnswers(t, waiter, statement, "1317 "+interrupted)
				synctest.Wait()
				waiter.Interrupt()
				synctest.Wait()
				expectAnswers(t, waiter, "SET lock_wait_timeout = 1", "ok", statement, "1205 Lock wait timeout exceeded; try restarting transaction")
			}
			rewriter.Interrupt()
			slow.resume <- struct{}{}
			if got := <-result; !strings.Contains(got, c[1]) {
				t.Errorf("%s: %s", c[0], got)
			}
			expectAnswers(t, waiter, "SELECT * FROM k.t", "ok 2; 3", "CHECK TABLE k.t", "ok k.t|check|status|OK")
		}
	})
}

// A hookedDirectory calls a function whenever a transaction begins.
type hookedDirectory struct {
	*datadir.Dir
	onBegin func()
}

func (d *hookedDirectory) Begin(o disk.TransactionOptions) (disk.Transaction, error) {
	d.onBegin()
	return d.Dir.Begin(o)
}

// Many statements write their rows after the search has ended, or without any search. The table is too small for its scan
// to notice the kill.
func TestKillStopsTheWritePhase(t *testing.T) {
	dir, err := datadir.Open(t.TempDir(), datadir.Options{Write: true})
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	hooked := &hookedDirectory{dir, func() {}}
	server, err := sql.Open(hooked)
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	s, err := connected(server, "root", 1)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	file := "'" + filepath.Join(t.TempDir(), "rows") + "'"
	expectAnswers(t, s, "CREATE DATABASE k", "ok", "USE k", "ok", "CREATE TABLE t (a INT PRIMARY KEY, b INT) ENGINE=InnoDB", "ok",
		"INSERT INTO t VALUES (1, 0), (2, 0)", "ok", "SELECT a + 2, b FROM t INTO OUTFILE "+file, "ok")
	for _, statement := range []string{
		"DELETE FROM t",
		"DELETE IGNORE t FROM t JOIN t u USING (a)",
		"UPDATE t SET b = 1",
		"UPDATE IGNORE t SET a = a + 2",
		"UPDATE t JOIN t u USING (a) SET t.b = 1",
		"INSERT IGNORE INTO t SELECT a + 2, b FROM t",
		"REPLACE INTO t VALUES (1, 1), (3, 1)",
		"LOAD DATA INFILE " + file + " INTO TABLE t",
		"ALTER TABLE t MODIFY b DECIMAL(2,1), ORDER BY a",
	} {
		hooked.onBegin = s.Interrupt
		expectAnswers(t, s, statement, "1317 Query execution was interrupted")
		hooked.onBegin = func() {}
		expectAnswers(t, s, "SELECT * FROM t", "ok 1|0; 2|0")
	}

	t.Log("a shutdown spares the server's own statements")
	hooked.onBegin = server.Interrupt
	if err := server.RunInternal("UPDATE k.t SET b = 0"); err != nil {
		t.Error(err)
	}
	hooked.onBegin = func() {}

	t.Log("writes that cannot be rolled back run to their end")
	expectAnswers(t, s, "ALTER TABLE t ENGINE=MyISAM", "ok")
	hooked.onBegin = s.Interrupt
	expectAnswers(t, s, "REPLACE INTO t VALUES (1, 1), (3, 1)", "ok")
	hooked.onBegin = func() {}
	expectAnswers(t, s, "SELECT * FROM t ORDER BY a", "ok 1|1; 2|0; 3|1")
}
