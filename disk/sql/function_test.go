package sql_test

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

// TestFunctionIsPartOfItsStatement checks that a function's reads do not end the transaction, and that its changes are
// rolled back if the calling statement fails.
func TestFunctionIsPartOfItsStatement(t *testing.T) {
	s, err := sqltest.Connect()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range [][2]string{
		{"CREATE TABLE t (n INT PRIMARY KEY)", ""},
		{`CREATE FUNCTION f(n INT) RETURNS INT BEGIN
			DECLARE x INT;
			INSERT INTO t VALUES (n);
			SET x = (SELECT COUNT(*) FROM t);
			SELECT COUNT(*) INTO x FROM t;
			INSERT INTO t VALUES (n + 1);
			RETURN x;
		END`, ""},
		{"SELECT f(1)", "f(1)\n1\n"},
		{"SELECT f(0)", "Duplicate entry '1' for key 'PRIMARY'"},
		{"SELECT GROUP_CONCAT(n) FROM t", "\n1,2\n"},
	} {
		if have := sqltest.Run(s, c[0]); !strings.Contains(have, c[1]) {
			t.Errorf("%s:\n%swant %s", c[0], have, c[1])
		}
	}
}

func TestRecursion(t *testing.T) {
	s, err := sqltest.Connect()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range [][2]string{
		{"CREATE FUNCTION f(n INT) RETURNS INT RETURN IF(n > 0, f(n - 1), 7)", ""},
		{"SELECT f(0), f(f(0) - 7)", "\n7|7\n"},
		{"SELECT f(1)", "Recursive stored functions and triggers are not allowed."},
		{"CREATE PROCEDURE p(n INT) IF n > 0 THEN CALL p(n - 1); ELSE SELECT 'end'; END IF", ""},
		{"CALL p(0)", "\nend\n"},
		{"CALL p(1)", "Recursive limit 0 (as set by the max_sp_recursion_depth variable) was exceeded for routine p"},
		{"SET max_sp_recursion_depth = 2", ""},
		{"CALL p(2)", "\nend\n"},
		{"CALL p(3)", "Recursive limit 2 "},
	} {
		if have := sqltest.Run(s, c[0]); !strings.Contains(have, c[1]) {
			t.Errorf("%s:\n%swant %s", c[0], have, c[1])
		}
	}
}

func TestSavepointsOfFunctions(t *testing.T) {
	s, err := sqltest.Connect()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range [][2]string{
		{"CREATE TABLE t (n INT)", ""},
		{"CREATE FUNCTION f(n INT) RETURNS INT BEGIN INSERT INTO t VALUES (n); SAVEPOINT x; INSERT INTO t VALUES (n + 1); ROLLBACK TO x; RETURN n; END", ""},
		{"CREATE FUNCTION g() RETURNS INT BEGIN ROLLBACK TO x; RETURN 1; END", ""},
		{"SELECT f(1)", "\n1\n"},
		{"SET @a = f(3)", ""},
		{"ROLLBACK", ""},
		{"SELECT GROUP_CONCAT(n) FROM t", "\n1,3\n"},
		{"BEGIN", ""},
		{"SAVEPOINT x", ""},
		{"SELECT f(5)", "\n5\n"},
		{"SELECT g()", "SAVEPOINT x does not exist"},
		{"ROLLBACK TO x", ""},
		{"SELECT GROUP_CONCAT(n) FROM t", "\n1,3\n"},
		{"ROLLBACK", ""},
	} {
		have := sqltest.Run(s, c[0])
		if !strings.Contains(have, c[1]) || c[1] == "" && strings.Contains(have, "ERROR") {
			t.Errorf("%s:\n%swant %s", c[0], have, c[1])
		}
	}
}
