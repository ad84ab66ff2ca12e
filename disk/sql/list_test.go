package sql_test

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

// TestLongLists checks that the cost of IN is proportional to the length of its list, and that comparing rows with the
// list creates no garbage.
func TestLongLists(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE t (d DATE, i INT) ENGINE=InnoDB", "")
	const rows, items, each = 200, 1000, 40
	g.run("INSERT INTO t VALUES (NULL, 1)"+strings.Repeat(", ('2001-01-01', 2)", rows), "")
	for query, most := range map[string]float64{
		"SELECT COUNT(*) FROM t WHERE d IN ('2003-01-01'" + strings.Repeat(", '2002-02-02'", items) + ")": items * each,
		"SELECT COUNT(*) FROM t WHERE (i, i) IN ((1, 2), (2, 1), (3, 3), (4, 4))":                         rows,
	} {
		if n := testing.AllocsPerRun(1, func() { sqltest.Run(g.Session, query) }); n > most {
			t.Errorf("%.60s: %.0f allocations, want at most %.0f", query, n, most)
		}
	}
}

// TestSortedList checks that a long IN list matches the same rows as the OR of its two halves.
func TestSortedList(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE t (i BIGINT, u BIGINT UNSIGNED, v VARCHAR(9), b BINARY(2), e ENUM('a','B','c'), y YEAR, n BIT(3)) ENGINE=InnoDB", "")
	g.run("INSERT INTO t VALUES (-1, 1, 'a', 'a', 'a', 2001, 1), (0, 18446744073709551615, 'B ', 'B', 'B', 1999, 2), (7, 7, '', '', 'c', 2007, 7), (9, 9, NULL, 'xx', NULL, NULL, NULL)", "")
	for _, column := range []string{"i", "u", "v", "b", "e", "y", "n", "i+1", "-u", "CONCAT(v)"} {
		for _, half := range [][2]string{{"7, -1, 18446744073709551615, 3", "2, 1999, -5, 0"}, {"'c', 'b', 'x', 'A  '", "'xx', 'q', '', 'z'"}, {"1, 2, NULL, 3", "4, 5, 6, -1"}, {"'7', '1', 'a', '8'", "'9', '3', '2', '4'"}} {
			for _, not := range []string{"", "NOT "} {
				query := "SELECT " + column + " %sIN (" + half[0] + ", " + half[1] + ") FROM t"
				have := answered(g.Session, strings.Replace(query, "%s", not, 1))
				joined := "SELECT " + not + "(" + column + " IN (" + half[0] + ") OR " + column + " IN (" + half[1] + ")) FROM t"
				if want := answered(g.Session, joined); have != want {
					t.Errorf("%s: %s, want %s", query, have, want)
				}
			}
		}
	}
}

// TestManyTables runs generated statements with a subquery or a UNION member for each of many items.
func TestManyTables(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE t (id INT PRIMARY KEY, next INT) ENGINE=InnoDB", "")
	g.run("CREATE TABLE u (id INT) ENGINE=InnoDB", "")
	g.run("INSERT INTO t VALUES (1, 2), (2, 3), (3, 4)", "")
	g.run("INSERT INTO u VALUES (0)"+strings.Repeat(", ((SELECT id FROM t WHERE next = 3))", 300), "")
	const last = " UNION ALL SELECT a.id FROM t a LEFT JOIN t b ON b.id = a.next WHERE NOT EXISTS (SELECT 1 FROM t c WHERE c.id = b.id)"
	if got, want := answered(g.Session, "SELECT SUM(id) n FROM (SELECT id FROM u"+strings.Repeat(last, 300)+") d"), answered(g.Session, "SELECT 1500 n"); got != want {
		t.Errorf("the sum is %s, want %s", got, want)
	}
}
