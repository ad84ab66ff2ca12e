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
