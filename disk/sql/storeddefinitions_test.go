package sql_test

import (
	"fmt"
	"os"
	"path/filepath"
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
	g.run("CREATE PROCEDURE p() DO 1", "")
	g.run("ALTER PROCEDURE p COMMENT '"+strings.Repeat("x", 1<<16)+"'", "Routine body for 'p' is too long")
	g.run("CREATE VIEW v AS SELECT "+strings.Repeat("- ", 3000)+"b n FROM t", "memory exhausted") // the stored text adds parentheses
	g.run("CREATE EVENT e ON SCHEDULE EVERY 1 DAY COMMENT '"+strings.Repeat("x", 63)+"éé' DO DO 1", "")
	g.run("SHOW WARNINGS", "Data truncated for column 'comment'")
}

// A generated name must be one that the reload of a dump accepts.
func TestGeneratedNamesFit(t *testing.T) {
	g, long := newHouse84(t).guest("test"), strings.Repeat("n", 64)
	g.run("CREATE TABLE t ("+long+" INT, KEY ("+long+"), KEY ("+long+"), CHECK ("+long+" > 0))", "")
	g.run("ALTER TABLE t DROP KEY "+long[:61]+"_2", "")
	g.run("CREATE TABLE "+long+" LIKE t", "Identifier name '"+long+"_chk_1' is too long")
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

// A program's literals keep their bytes, also those that do not survive a conversion to UTF-8 and back.
func TestProgramsKeepTheirBytes(t *testing.T) {
	for _, c := range []struct{ client, name, literal, want string }{
		{"sjis", "\x95\x5c", "'\x82\xa0\\'\\n\x81\x5f'", "82A0270A815F"},
		{"sjis", "f", "'\x87\x40'", "8740"},
		{"cp932", "f", "'\xed\x40\x87\x90'", "ED408790"},
		{"cp1251", "\xe6", "_utf8'\xd0\x98'", "D098"},
		{"gbk", "\xd6\xd0", "'\xd6\xd0'", "D6D0"},
	} {
		h := newHouse(t)
		if err := h.server.OpenAccounts(true); err != nil {
			t.Fatal(err)
		}
		g := h.guest("test")
		g.run("SET NAMES "+c.client, "")
		g.run("CREATE TABLE t (a VARCHAR(20))", "")
		g.run("CREATE FUNCTION `"+c.name+"`() RETURNS TEXT RETURN HEX("+c.literal+")", "")
		g.run("CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.a = HEX("+c.literal+")", "")
		g.run("CREATE EVENT e ON SCHEDULE EVERY 1 DAY DISABLE DO DO HEX("+c.literal+")", "")
		g.run("DELETE FROM mysql.proc WHERE name = ''", "") // reloads the programs
		g.run("ALTER FUNCTION `"+c.name+"` NO SQL", "")
		g.run("ALTER EVENT e COMMENT 'changed'", "")
		g.run("INSERT INTO t VALUES ('')", "")
		g.run("SELECT a, `"+c.name+"`() b FROM t", c.want+"|"+c.want)
		for _, table := range []string{"proc", "event"} {
			g.run("SELECT HEX(body) FROM mysql."+table, fmt.Sprintf("%X", c.literal))
		}
		g.run("SET character_set_results = binary", "") // as mysqldump does
		for _, program := range []string{"FUNCTION `" + c.name + "`", "TRIGGER g", "EVENT e"} {
			g.run("SHOW CREATE "+program, c.literal)
		}
	}
}

// MySQL reads the names in a view's file in the character set of the view's creator.
func TestViewNamesAreStoredInTheClientCharset(t *testing.T) {
	path := t.TempDir()
	g := openHouse(t, path).guest("test")
	g.run("CREATE TABLE t (größe INT, ж INT) SELECT 1 größe, 2 ж", "")
	g.run("SET NAMES latin1", "")
	g.run("CREATE VIEW v AS SELECT gr\xf6\xdfe, '\xe9' a FROM t", "")
	g.run("CREATE VIEW w AS SELECT * FROM t", "") // latin1 lacks one of the names
	g.run("SET NAMES utf8", "")
	g.run("SELECT größe, HEX(a) FROM v", "1|E9")
	g.run("SELECT größe, ж FROM w", "1|2")
	g.run("SELECT view_definition FROM information_schema.views WHERE table_name = 'v'", "`größe`,'é'")
	if file, err := os.ReadFile(filepath.Join(path, "test", "v.frm")); !strings.Contains(string(file), "query=select `test`.`t`.`gr\xf6\xdfe`") {
		t.Errorf("%q, %v", file, err)
	}
}

// A function's return type is stored as 0.3.0 and 1.0.0-rc1 stored it, so that each release can run the other's functions.
func TestStoredReturnType(t *testing.T) {
	for _, c := range []struct{ client, member, charset, stored, want string }{
		{"latin1", "\xe9", "utf8", "\xe9", "C3A9"},
		{"latin1", "я", "utf8mb4", "я", "C391C28F"}, // the client really sends UTF-8
		{"gbk", "\x81\x5c", "utf8", "\x81\x5c", "E4B997"},
		{"latin1", "\xe9", "binary", "\xe9", "E9"},
		{"latin1", "\xe9", "latin1", "é", "E9"},
	} {
		h := newHouse(t)
		if err := h.server.OpenAccounts(true); err != nil {
			t.Fatal(err)
		}
		g := h.guest("test")
		g.run("SET NAMES "+c.client, "")
		g.run("CREATE FUNCTION f() RETURNS ENUM('"+c.member+"') CHARSET "+c.charset+" RETURN 1", "")
		g.run("SELECT HEX(f())", c.want)
		stored := fmt.Sprintf("%X", "enum('"+c.stored+"') CHARSET "+c.charset)
		g.run("SELECT HEX(returns) FROM mysql.proc", stored)
		g.run("UPDATE mysql.proc SET comment = 'old', returns = 0x"+stored, "") // reloads the programs
		g.run("SELECT HEX(f())", c.want)
		g.run("ALTER FUNCTION f NO SQL", "")
		g.run("SELECT HEX(returns) FROM mysql.proc", stored)
	}
}
