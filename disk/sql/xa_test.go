package sql_test

import (
	"testing"
	"testing/synctest"

	"github.com/pandabeardb/panda/disk/binlog/logfiles"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql"
)

const noBranches = "formatID|gtrid_length|bqual_length|data\n"

// prepareBranch creates the table t, and returns a session that has inserted a row in the prepared branch 'x'.
func (h *house) prepareBranch() *guest {
	h.t.Helper()
	g := h.guest("test")
	for _, statement := range []string{"CREATE TABLE IF NOT EXISTS t (id INT PRIMARY KEY) ENGINE=InnoDB", "DO GET_LOCK('job', 0)",
		"XA START 'x'", "INSERT t VALUES (1)", "XA END 'x'", "XA PREPARE 'x'"} {
		g.run(statement, "")
	}
	return g
}

func TestPreparedBranchCommitsUnderReadOnly(t *testing.T) {
	h := newHouse84(t)
	a, b := h.prepareBranch(), h.guest("test")
	b.run("SET GLOBAL super_read_only = ON", "")
	a.run("XA COMMIT 'x'", "")
	b.run("SELECT id FROM t", "id\n1\n")

	b.run("SET GLOBAL super_read_only = OFF", "")
	for _, statement := range []string{"XA START 'x'", "DELETE FROM t", "XA END 'x'"} {
		a.run(statement, "")
	}
	b.run("SET GLOBAL super_read_only = ON", "")
	a.run("XA COMMIT 'x' ONE PHASE", "--super-read-only")
}

func TestPreparedBranchSurvivesAFailedWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, h := range []*house{newHouse(t), newHouse84(t)} {
			a, b := h.prepareBranch(), h.guest("test")
			b.run("FLUSH TABLES WITH READ LOCK", "")
			a.run("SET lock_wait_timeout = 1", "")
			a.run("XA COMMIT 'x'", "Lock wait timeout")
			killed := a.start("XA COMMIT 'x'")
			a.Interrupt()
			killed("interrupted")
			b.run("UNLOCK TABLES", "")
			a.run("XA COMMIT 'x'", "")
			b.run("SELECT id FROM t", "id\n1\n")
		}
	})
}

func TestPreparedBranchSurvivesADeadlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse84(t)
		a, b := h.prepareBranch(), h.guest("test")
		b.run("FLUSH TABLES WITH READ LOCK", "")
		b.run("SET lock_wait_timeout = 1", "")
		locked := b.start("LOCK TABLES t READ")
		a.run("XA COMMIT 'x'", "Deadlock")
		locked("Lock wait timeout")
		b.run("UNLOCK TABLES", "")
		a.run("XA COMMIT 'x'", "")
		b.run("SELECT id FROM t", "id\n1\n")
	})
}

func TestPreparedBranchOutlivesItsConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse84(t)
		files := logfiles.Options{Base: "./log", Index: "./log.index", Folder: logfiles.Folders(t.TempDir())}
		if err := h.server.OpenBinaryLog(sql.BinaryLogOptions{Files: files, Warn: func(string) {}}); err != nil {
			t.Fatal(err)
		}
		b, c := h.guest("test"), h.guest("test")
		h.prepareBranch().Close()
		b.run("XA ROLLBACK 'x'", "")
		b.repeat("XA RECOVER", noBranches)

		h.prepareBranch().Close()
		b.repeat("XA RECOVER", noBranches+"1|1|0|x\n")
		b.run("SELECT IS_FREE_LOCK('job') AS free, COUNT(*) AS n FROM information_schema.innodb_trx", "1|1\n")
		b.run("SET lock_wait_timeout = 1", "")
		b.run("INSERT t VALUES (1)", "Lock wait timeout")
		b.run("DROP TABLE t", "Lock wait timeout")
		b.run("XA START 'x'", "XAER_DUPID")
		b.run("BEGIN", "")
		b.run("XA COMMIT 'x'", "XAER_RMFAIL")
		b.run("COMMIT", "")

		c.run("FLUSH TABLES WITH READ LOCK", "")
		b.run("XA COMMIT 'x'", "Lock wait timeout")
		late := b.start("XA COMMIT 'x'")
		c.run("XA COMMIT 'x'", "")
		c.run("UNLOCK TABLES", "")
		late("XAER_NOTA")
		b.run("SELECT id FROM t", "id\n1\n")
		b.run("SHOW BINLOG EVENTS", "Write_rows")
		b.run("DROP TABLE t", "")
	})
}

func TestPreparedBranchEndsWithItsConnectionIn55(t *testing.T) {
	h := newHouse(t)
	h.prepareBranch().Close()
	h.guest("test").repeat("XA RECOVER", noBranches)
}

func TestPreparedBranchOutlivesTheServer(t *testing.T) {
	path := t.TempDir()
	t.Run("prepare", func(t *testing.T) { openHouseOf(t, path, personality.MySQL84).prepareBranch().Close() })
	h := openHouseOf(t, path, personality.MySQL84)
	if count, err := h.server.RecoverXA(); count != 1 || err != nil {
		t.Fatal(count, err)
	}
	g := h.guest("test")
	g.repeat("SELECT id FROM t", "id\n")
	g.run("SELECT COUNT(*) AS n FROM information_schema.innodb_trx", "n\n1\n")
	g.run("XA COMMIT 'x'", "")
	g.repeat("SELECT id FROM t", "id\n1\n")
}

func TestEventCannotEmptyTheTableOfABranchAtShutdown(t *testing.T) {
	path := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		h := openHouseOf(t, path, personality.MySQL84)
		h.prepareBranch().Close()
		h.server.RunEvents(func(string) {})
		g := h.guest("test")
		g.run("SET GLOBAL event_scheduler = ON", "")
		g.run("CREATE EVENT e ON SCHEDULE AT NOW() DO TRUNCATE t", "")
		synctest.Wait()
		g.run("SHOW PROCESSLIST", "metadata lock")
	})
	h := openHouseOf(t, path, personality.MySQL84)
	if count, err := h.server.RecoverXA(); count != 1 || err != nil {
		t.Fatal(count, err)
	}
	g := h.guest("test")
	g.run("XA COMMIT 'x'", "")
	g.repeat("SELECT id FROM t", "id\n1\n")
}

func TestPreparedBranchCannotChangeIn55(t *testing.T) {
	g := openHouseOf(t, t.TempDir(), personality.MySQL55).guest("test")
	for _, statement := range []string{"CREATE TABLE t (id INT PRIMARY KEY) ENGINE=InnoDB", "XA START 'x'", "SAVEPOINT s", "INSERT t VALUES (1)", "XA END 'x'", "XA PREPARE 'x'"} {
		g.run(statement, "")
	}
	for _, statement := range []string{"ROLLBACK TO s", "INSERT t VALUES (2)", "SELECT id FROM t LOCK IN SHARE MODE"} {
		g.run(statement, "XAER_RMFAIL")
	}
	g.run("XA COMMIT 'x'", "")
	g.repeat("SELECT id FROM t", "id\n1\n")
}

func TestPreparedBranchSurvivesADeadlockInAFunction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse84(t)
		a, b := h.prepareBranch(), h.guest("test")
		b.run("CREATE TABLE other (id INT)", "")
		b.run("CREATE FUNCTION f() RETURNS INT READS SQL DATA RETURN (SELECT COUNT(*) FROM other)", "")
		dropped := b.start("DROP TABLE other, t")
		a.run("SELECT f() FROM t", "Deadlock")
		a.run("XA COMMIT 'x'", "")
		dropped("")
	})
}
