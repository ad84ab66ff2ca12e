package sql_test

import (
	"strings"
	"testing"
)

// A name that does not fit a file name is refused before anything changes. The cases are not a recorded script,
// because MySQL 5.5.9 accepts some of them and crashes on others.
func TestNamesTooLong(t *testing.T) {
	const tooLong = "the name of the table or of a partition: file name too long"
	const partitions = " PARTITION BY HASH (a) (PARTITION p, PARTITION a_longer_partition)"
	name := func(bytes int) string { // "?" takes five bytes in a file name
		return "`" + strings.Repeat("?", bytes/5) + strings.Repeat("x", bytes%5) + "`"
	}
	huge := strings.Repeat("x", 1<<16)
	for _, engine := range []string{"InnoDB", "MyISAM"} {
		g := newHouse(t).guest("test")
		for _, c := range []struct{ statement, want string }{
			{"CREATE TABLE t (a INT) ENGINE=" + engine, ""},
			{"INSERT INTO t VALUES (1)", ""},
			{"RENAME TABLE t TO " + name(252), tooLong},
			{"ALTER TABLE t ADD b INT, RENAME " + name(252), tooLong},
			{"RENAME TABLE t TO " + name(251), ""},
			{"ALTER TABLE " + name(251) + " ADD b INT", ""},
			{"ALTER TABLE " + name(251) + partitions, tooLong},
			{"RENAME TABLE " + name(251) + " TO t", ""},
			{"CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.b = 2", ""},
			{"RENAME TABLE t TO " + name(248), tooLong},
			{"ALTER TABLE t ADD c INT, RENAME " + name(248), tooLong},
			{"ALTER TABLE t" + partitions, ""},
			{"RENAME TABLE t TO " + name(245), tooLong},
			{"CREATE TABLE " + name(245) + " (a INT) ENGINE=" + engine + partitions, tooLong},
			{"ALTER TABLE t CONNECTION='" + huge + "'", "String '" + huge[:70] + "' is too long for CONNECTION (should be no longer than 65535)"},
			{"CREATE TABLE f (a INT, FOREIGN KEY (a) REFERENCES t (" + huge + ")) ENGINE=InnoDB", "Identifier name '" + huge[:100] + "' is too long"},
			{"CREATE TABLE " + name(245) + " (a INT) ENGINE=" + engine + " PARTITION BY LIST (a) (PARTITION p VALUES IN (1))", ""},
			{"ALTER TABLE " + name(245) + " ADD PARTITION (PARTITION q VALUES IN (2))", tooLong},
			{"DROP TABLE " + name(245), ""},
			{"INSERT INTO t (a) VALUES (2)", ""},
			{"SELECT CONCAT(SUM(a), ',', SUM(b)) FROM t", "3,2"},
			{"SELECT GROUP_CONCAT(table_name) FROM information_schema.tables WHERE table_schema = 'test'", "t"},
			{"DROP DATABASE test", ""},
		} {
			g.run(c.statement, c.want)
		}
	}
}
