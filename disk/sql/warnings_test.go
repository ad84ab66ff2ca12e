package sql_test

import "testing"

// TestWarningsPersist checks that warnings are kept until a statement names a table, as in 5.5.
func TestWarningsPersist(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE t (a INT) ENGINE=InnoDB", "")
	g.run("CREATE FUNCTION f() RETURNS INT RETURN (SELECT COUNT(*) FROM t)", "")
	g.run("HANDLER t OPEN", "")
	for statement, stay := range map[string]bool{
		"SHOW PROCESSLIST": true, "SHOW MASTER STATUS": true, "SELECT f()": true, "SET @a=1": true, "FLUSH TABLES": true,
		"FLUSH TABLES t": false, "SHOW OPEN TABLES": false, "SHOW VARIABLES": false,
		"SELECT * FROM (SELECT 1) d": false, "HANDLER t CLOSE": false, "SELECT a FROM t": false, "DO (SELECT a FROM t)": false,
	} {
		g.run("SELECT CAST('12x' AS SIGNED)", "12")
		g.run(statement, "")
		if hasWarnings := answered(g.Session, "SHOW WARNINGS") != "ok"; hasWarnings != stay {
			t.Errorf("after %s: has warnings = %v", statement, hasWarnings)
		}
	}
}

// TestStrictWarnings checks that in strict mode an expression's warning becomes the error of a write statement, even if
// no row matches. Warnings raised by triggers do not become errors.
func TestStrictWarnings(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE t (n INT, s VARCHAR(5)) ENGINE=InnoDB", "")
	g.run("INSERT INTO t VALUES (1, 'a')", "")
	g.run("SET sql_mode='STRICT_ALL_TABLES'", "")
	for _, statement := range []string{"UPDATE t SET n='a'+1", "UPDATE t SET n=2 WHERE s=5", "INSERT INTO t SELECT n, s FROM t WHERE s=5", "INSERT INTO t VALUES ('a'+1, '')"} {
		g.run(statement, "Truncated incorrect DOUBLE value: 'a'")
		if have, want := answered(g.Session, "SHOW WARNINGS"), "ok Error|1292|Truncated incorrect DOUBLE value: 'a'"; have != want {
			t.Errorf("after %s: %s", statement, have)
		}
	}
	g.run("CREATE TRIGGER r BEFORE UPDATE ON t FOR EACH ROW SET NEW.n='z'+1", "")
	g.run("UPDATE t SET s='b'", "1 affected")
	g.run("CREATE PROCEDURE p() BEGIN DECLARE CONTINUE HANDLER FOR SQLEXCEPTION SET @told=1; UPDATE t SET n='a'+1; INSERT INTO t VALUES (7, 'c'); END", "")
	g.run("CALL p()", "1 affected")
	g.run("SELECT @told, MAX(n) FROM t", "1|7")
}
