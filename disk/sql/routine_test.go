package sql_test

import (
	"testing"

	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

// TestRoutinesAreKept checks that routines survive a restart.
func TestRoutinesAreKept(t *testing.T) {
	dir := sqltest.New()
	connect := func() *sql.Session {
		server, err := sql.Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		if err := server.OpenAccounts(true); err != nil {
			t.Fatal(err)
		}
		s, err := server.Connect(&sql.Client{ID: 1, User: "root", Host: "localhost", AccountUser: "root", AccountHost: "localhost", Schema: "test", Collation: 33}, nil)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	s := connect()
	for _, statement := range []string{"CREATE FUNCTION twice(n INT) RETURNS INT DETERMINISTIC COMMENT 'it''s' RETURN 2 * n", "CREATE PROCEDURE gone() SELECT 1",
		"ALTER FUNCTION twice SQL SECURITY INVOKER", "DROP PROCEDURE gone"} {
		if said := sqltest.Run(s, statement); said != "" && said != "0 affected\n" {
			t.Fatalf("%s: %s", statement, said)
		}
	}
	before := sqltest.Run(s, "SHOW CREATE FUNCTION twice")
	s = connect()
	if have := sqltest.Run(s, "SELECT twice(21)"); have != "twice(21)\n42\n" {
		t.Errorf("the function: %s", have)
	}
	if have := sqltest.Run(s, "SHOW CREATE FUNCTION twice"); have != before {
		t.Errorf("have\n%s\nwanted\n%s", have, before)
	}
	if have := sqltest.Run(s, "CALL gone()"); have != "ERROR PROCEDURE test.gone does not exist\n" {
		t.Errorf("the procedure: %s", have)
	}
}

// A program is compiled once, so no value of a session or of the clock may be folded into it.
func TestProgramsReadTheirCallersSession(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE t (a INT)", "")
	g.run("CREATE FUNCTION lacks_database() RETURNS INT RETURN DATABASE() IS NULL", "")
	g.run("CREATE FUNCTION is_current(v CHAR(20)) RETURNS INT RETURN v REGEXP CONCAT('^INV-', YEAR(NOW()))", "")
	g.run("CREATE PROCEDURE p() BEGIN INSERT INTO t VALUES (1), (2); IF NULLIF(ROW_COUNT(), 0) IS NULL THEN DELETE FROM t; END IF; END", "")
	g.run("CALL p()", "")
	g.run("SET timestamp = 1000000000", "")
	g.run("SELECT lacks_database(), is_current('INV-2001-7'), COUNT(*) FROM t", "0|1|2")
}
