package sql_test

import (
	"strings"
	"testing"
)

// A definition that its file or table cannot hold must be refused, since it would change at the next start.
func TestDefinitionsThatCannotBeStored(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE t (a ENUM('x', 'y'), b ENUM('p', 'q'))", "")
	g.run("INSERT INTO t VALUES ('x', 'q')", "")
	g.run(`ALTER TABLE t MODIFY a ENUM('x', 'y', '\0')`, "the members of column a cannot be stored: one begins with a zero byte, or they use every separator")
	g.run("SELECT b FROM t", "q")
	g.run("CREATE TABLE u SELECT MAX((SELECT a FROM t LIMIT 1)) m FROM t", "") // a string column that has inherited members
	g.run("CREATE PROCEDURE p(a INT"+strings.Repeat(" ", 1<<16)+", b INT) DO 1", "Routine body for 'p' is too long")
	g.run(`CREATE DEFINER = 'a\nb'@'h' VIEW v AS SELECT 1`, "Definer is not fully qualified")
}

// A function's result has the type that a column of the same declaration has.
func TestFunctionsReturnTheirDeclaredType(t *testing.T) {
	g := newHouse(t).guest("test")
	for _, kind := range []string{"TINYTEXT", "TEXT", "MEDIUMTEXT", "LONGTEXT", "TINYBLOB", "BLOB", "MEDIUMBLOB", "LONGBLOB", "TEXT(70000)", "LONG VARBINARY",
		"VARCHAR(300)", "BINARY(3)", "BIT(9)", "DECIMAL(12,4) UNSIGNED", "FLOAT(30)", "MEDIUMINT ZEROFILL", "YEAR", "SET('a','b')", "POINT", "TIME"} {
		g.run("CREATE FUNCTION f() RETURNS "+kind+" RETURN NULL", "")
		g.run("CREATE TABLE t (a "+kind+")", "")
		g.run("SELECT IF(BINARY dtd_identifier = column_type, 'equal', CONCAT(dtd_identifier, ' is not ', column_type)) FROM information_schema.routines, "+
			"information_schema.columns WHERE routine_schema = 'test' AND table_schema = 'test'", "equal")
		g.run("DROP FUNCTION f", "")
		g.run("DROP TABLE t", "")
	}
	g.run("CREATE FUNCTION f() RETURNS LONGBLOB RETURN REPEAT('a', 70000)", "")
	g.run("SELECT LENGTH(f())", "70000")
}
