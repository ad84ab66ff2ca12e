package sql_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// TestLittleMemory checks that queries give the same results when they spill to disk.
func TestLittleMemory(t *testing.T) {
	h := newHouse(t)
	g := h.guest("test")
	g.run("CREATE TABLE t (id INT PRIMARY KEY, k INT, s VARCHAR(200), n DECIMAL(9,3)) ENGINE=InnoDB", "")
	var rows []string
	for i := range 4000 {
		s := fmt.Sprintf("'%s %d'", strings.Repeat("x", i%150), i*7919%3000)
		if i%97 == 0 {
			s = "NULL"
		}
		rows = append(rows, fmt.Sprintf("(%d, %d, %s, %d.125)", i, i*31%1777, s, i%500))
	}
	g.run("INSERT INTO t VALUES "+strings.Join(rows, ","), "")
	// The memory limit follows the server's free memory, so it can rise during a query.
	g.run("CREATE FUNCTION more_memory() RETURNS INT BEGIN SET sort_buffer_size = 1 << 30; RETURN 1; END", "")
	for _, query := range []string{
		"SELECT s, COUNT(*) FROM t WHERE id <> 2900 OR more_memory() GROUP BY s",
		"SELECT DISTINCT s FROM t WHERE id <> 2900 OR more_memory() ORDER BY s",
		"SELECT s FROM t UNION SELECT s FROM t WHERE id <> 2900 OR more_memory() ORDER BY s",
		"SELECT DISTINCT s, SUM(n) FROM t GROUP BY id DESC",
		"(SELECT s FROM t ORDER BY id DESC LIMIT 3000) UNION (SELECT 'last')",
		"SELECT (@n := @n + 1) DIV 2 pair FROM t, (SELECT @n := 0) v GROUP BY pair",
		"SELECT (@n := @n + 1) DIV 2 pair, SUM(n) FROM t, (SELECT @n := 0) v GROUP BY pair",
		"SELECT s, @n := @n + 1 FROM t, (SELECT @n := 0) v GROUP BY s",
		"SELECT s, id, n FROM t ORDER BY s, k DESC",
		"SELECT s, SUM(n) OVER (ORDER BY s, id ROWS 1500 PRECEDING), LAG(s, 2000) OVER (ORDER BY s, id) FROM t",
		"WITH d AS (SELECT id, s, RANK() OVER (PARTITION BY s ORDER BY k) r FROM t) SELECT * FROM d WHERE r = 1",
		"SELECT s FROM t EXCEPT ALL SELECT s FROM t WHERE k < 900",
		"WITH RECURSIVE c AS (SELECT s FROM t UNION SELECT LEFT(s, 100) FROM c) SELECT * FROM c",
		"WITH RECURSIVE c AS (SELECT id, 0e0 x FROM t UNION SELECT id, -x FROM c) SELECT COUNT(*) FROM c",
		"SELECT DISTINCT s, n FROM t ORDER BY 1, 2",
		"SELECT DISTINCT s FROM t ORDER BY CONCAT(s, 'a')",
		"SELECT DISTINCT s, id FROM t ORDER BY id DESC",
		"SELECT COUNT(*) FROM (SELECT DISTINCT s, n FROM t) d",
		"SELECT s, COUNT(*), SUM(n), MIN(id), AVG(k) FROM t GROUP BY s",
		"SELECT k, s, COUNT(*), SUM(n) FROM t GROUP BY k, s WITH ROLLUP",
		"SELECT COUNT(*), SUM(c) FROM (SELECT k, s, COUNT(*) c FROM t GROUP BY k, s ORDER BY NULL) d",
		"SELECT COUNT(DISTINCT s), COUNT(DISTINCT k, n), SUM(DISTINCT n), AVG(DISTINCT k), SUM(DISTINCT k / 7e0) FROM t",
		"SELECT id % 9, COUNT(DISTINCT s), SUM(DISTINCT n) FROM t GROUP BY 1 WITH ROLLUP",
		"SELECT id % 3, GROUP_CONCAT(k), GROUP_CONCAT(DISTINCT n ORDER BY k DESC), GROUP_CONCAT(id ORDER BY s), GROUP_CONCAT(DISTINCT k % 100) FROM t GROUP BY 1",
		"SELECT s FROM t UNION SELECT CONCAT(s, n) FROM t ORDER BY 1",
		"SELECT SUM(d.id + e.id), COUNT(d.s) FROM (SELECT id, s FROM t ORDER BY k) d JOIN (SELECT * FROM t WHERE id < 7) e",
		"SELECT COUNT(*) FROM t WHERE id < 100 AND s IN (SELECT s FROM t WHERE k > 9)",
		"SELECT a.id, b.id, b.s FROM t a LEFT JOIN t b ON b.s = a.s AND b.k > 9 ORDER BY a.id, b.id",
		"SELECT id, CONCAT(s, '') NOT IN (SELECT s FROM t WHERE id % 97 > 0 AND k > 900) FROM t",
	} {
		g.run("SET sort_buffer_size = 1 << 30", "")
		want := sqltest.Run(g.Session, query)
		g.run("SET sort_buffer_size = 32768", "")
		if have := sqltest.Run(g.Session, query); have != want || strings.Contains(want, "ERROR") {
			a, b := strings.Split(have, "\n"), strings.Split(want, "\n")
			for i := range min(len(a), len(b)) {
				if a[i] != b[i] {
					t.Fatalf("%s: line %d of %d is %s, want %s", query, i, len(b), a[i], b[i])
				}
			}
			t.Fatalf("%s: %d lines, want %d", query, len(a), len(b))
		}
	}
}

// TestSpilledRecursionComparesDocuments expects 1 and 1.0 to be one JSON value, also among the rows that are not in memory.
func TestSpilledRecursionComparesDocuments(t *testing.T) {
	g := newHouse84(t).guest("test")
	g.run("SET sort_buffer_size = 32768, cte_max_recursion_depth = 5000", "")
	g.run("CREATE TABLE t WITH RECURSIVE c AS (SELECT 1 n UNION ALL SELECT n + 1 FROM c WHERE n < 5000) SELECT n FROM c", "")
	g.run("WITH RECURSIVE c AS (SELECT n, CAST(n AS JSON) j FROM t UNION SELECT n, CAST(n * 1e0 AS JSON) FROM c) SELECT COUNT(*) FROM c", "\n5000\n")
}

// TestChangesWithLittleMemory changes more rows than a statement keeps in memory, in each kind of table.
func TestChangesWithLittleMemory(t *testing.T) {
	testenv.Slow(t)
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE d (n INT)", "")
	g.run("INSERT INTO d VALUES (0), (1), (2), (3), (4), (5), (6), (7), (8), (9)", "")
	g.run("SET sort_buffer_size = 32768", "")
	for _, kind := range []string{"TABLE t (%s) ENGINE=InnoDB", "TEMPORARY TABLE t (%s) ENGINE=InnoDB", "TEMPORARY TABLE t (%s) ENGINE=MyISAM"} {
		for _, step := range [][2]string{
			{"CREATE " + fmt.Sprintf(kind, "id INT PRIMARY KEY, k INT, s VARCHAR(20), KEY (k)"), "0 NULL NULL"},
			{"INSERT INTO t SELECT a.n + 10 * b.n + 100 * c.n + 1000 * e.n, 0, NULL FROM d a, d b, d c, d e WHERE e.n < 7", "7000 0 NULL"},
			{"UPDATE t SET s = 'ab', s = CONCAT(s, 'c')", "7000 0 21000"},
			{"UPDATE t SET k = k + 1 WHERE k < 5 ORDER BY id DESC", "7000 7000 21000"},
			{"UPDATE d STRAIGHT_JOIN t SET k = k + 1 WHERE n < 2", "7000 14000 21000"},
			{"DELETE t FROM d STRAIGHT_JOIN t WHERE n < 2 AND id >= 1000", "1000 2000 3000"},
			{"ALTER TABLE t MODIFY k BIGINT, ORDER BY k", "1000 2000 3000"},
			{"TRUNCATE t", "0 NULL NULL"},
		} {
			if have := sqltest.Run(g.Session, step[0]); strings.Contains(have, "ERROR") {
				t.Fatalf("%s: %s: %s", kind, step[0], have)
			}
			if have := sqltest.Run(g.Session, "SELECT CONCAT_WS(' ', COUNT(*), IFNULL(SUM(k), 'NULL'), IFNULL(SUM(LENGTH(s)), 'NULL')) x FROM t"); !strings.Contains(have, step[1]) {
				t.Fatalf("%s: after %s: %s, want %s", kind, step[0], have, step[1])
			}
		}
		g.run("DROP TABLE t", "")
	}
}
