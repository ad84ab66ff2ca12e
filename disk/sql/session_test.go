package sql_test

import (
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/disk/sql/values"
)

func TestClockAdvancesInProceduresOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newHouse(t).guest("test")
		for _, read := range []string{"SET b = NOW()", "SET b = CURRENT_TIMESTAMP", "SET b = FROM_UNIXTIME(UNIX_TIMESTAMP())",
			"SET b = (SELECT NOW())", "SELECT NOW() INTO b", "OPEN c; FETCH c INTO b"} {
			body := "BEGIN DECLARE a, b DATETIME DEFAULT NOW(); DECLARE c CURSOR FOR SELECT NOW(); DO SLEEP(2); " + read + "; SET @took = TIMESTAMPDIFF(SECOND, a, b); END"
			g.run("CREATE PROCEDURE p() "+body, "")
			g.run("CREATE FUNCTION f() RETURNS INT BEGIN "+body+"; SET @own = @took; CALL p(); RETURN @own + @took; END", "")
			g.run("CALL p()", "")
			g.run("SELECT @took", "\n2\n")
			g.run("SELECT f()", "\n0\n")
			g.run("DROP PROCEDURE p", "")
			g.run("DROP FUNCTION f", "")
		}
	})
}

func TestLockWaitTimeoutChangesWithinTransaction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse(t)
		a, b := h.guest("test"), h.guest("test")
		a.run("CREATE TABLE t (n INT PRIMARY KEY) ENGINE=InnoDB", "")
		a.run("BEGIN", "")
		a.run("INSERT INTO t VALUES (1)", "")
		b.run("BEGIN", "")
		b.run("INSERT INTO t VALUES (2)", "")
		b.run("SET innodb_lock_wait_timeout = 2", "")
		began := time.Now()
		b.run("INSERT INTO t VALUES (1)", "Lock wait timeout")
		if waited := time.Since(began); waited != 2*time.Second {
			t.Errorf("waited for %v", waited)
		}
	})
}

func TestKillEndsMultiStatementQuery(t *testing.T) {
	s, err := newHouse(t).server.Connect(&sql.Client{ID: 99, AllPrivileges: true, MultiStatements: true, Collation: 33}, func() {})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if err := s.Run([]byte("KILL QUERY 99; SET @ran = 1"), results.Discard{}); err == nil || !strings.Contains(err.Error(), "interrupted") {
		t.Errorf("the query ended with %v", err)
	}
	if have := sqltest.Run(s, "DO 1; SELECT @ran"); !strings.Contains(have, "NULL") {
		t.Error(have)
	}
}

func TestNaNParameterIsNotStored(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE t (d DOUBLE, f FLOAT, n INT)", "")
	p, err := g.Prepare([]byte("INSERT INTO t VALUES (?, ?, ?)"))
	if err != nil {
		t.Fatal(err)
	}
	nan := values.OfDouble(math.NaN())
	if err := p.Execute([]values.Value{nan, nan, nan}, results.Discard{}); err != nil {
		t.Fatal(err)
	}
	g.run("SELECT d IS NULL AND f IS NULL AND n = 0 FROM t", "\n1\n")
}
