package mysql8

import (
	"strings"
	"testing"
)

// IS NULL and COUNT are folded by an expression's type, so the type must admit every NULL that can occur.
func TestNullFromColumnsThatAreNotNull(t *testing.T) {
	p := newPair(t)
	p.must(`SET sql_mode = ''; CREATE TABLE s (a INT NOT NULL, n INT); INSERT INTO s VALUES (1, NULL), (2, 0), (3, 1);
		CREATE TABLE none (a INT NOT NULL); CREATE VIEW merged AS SELECT a FROM none; CREATE VIEW computed AS SELECT a + 1 a FROM none`)
	p.must("CREATE VIEW next AS SELECT a + 1 x, a FROM s WHERE a = 2")
	for _, query := range []string{
		"SELECT x, COUNT(*) c FROM next HAVING next.x > 0", "SELECT a z, COUNT(*) c FROM next HAVING a > 0",
		"SELECT a FROM s WHERE (a > ALL (SELECT n FROM s)) IS NULL", "SELECT COUNT(a < ANY (SELECT n FROM s)) c FROM s",
		"SELECT ISNULL(a > ALL (SELECT MAX(a) FROM none)) x FROM s", "SELECT ISNULL(a + 9 > ALL (SELECT a FROM s GROUP BY a WITH ROLLUP)) x FROM s",
	} {
		p.query(query, false)
	}
	for _, test := range []string{"a IS NULL", "ISNULL(a + 1)", "CONCAT(a) IS NOT NULL"} {
		for _, query := range []string{"SELECT $ x, COUNT(*) c FROM none", "SELECT $ x, COUNT(*) c FROM merged", "SELECT $ x, MAX(n) m FROM s WHERE n > 9",
			"SELECT $ x, COUNT(*) c FROM computed", "SELECT SUM(a) m, $ x FROM (SELECT a FROM none) d", "SELECT a, COUNT(*) c FROM none HAVING $", "SELECT $ x FROM none HAVING COUNT(*) = 0"} {
			p.query(strings.ReplaceAll(query, "$", test), false)
		}
	}
}

func TestIndexOfAPaddedColumn(t *testing.T) {
	p := newPair(t)
	p.must("CREATE TABLE padded (k CHAR(3) PRIMARY KEY); INSERT INTO padded VALUES ('a'), ('b'); SET sql_mode = 'PAD_CHAR_TO_FULL_LENGTH'")
	for _, condition := range []string{"> 'a'", "= 'a'", "= 'a'", "= 'a  '", "<= 'b'"} {
		p.query("SELECT k FROM padded WHERE k "+condition, false)
	}
}
