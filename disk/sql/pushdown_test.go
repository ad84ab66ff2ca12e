package sql_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

var scannedRows = regexp.MustCompile(` on t\b.*actual rows=(\d+)`)

// TestPushdown compares results with those of the plain plan, and checks whether the whole table is read.
func TestPushdown(t *testing.T) {
	g := newDerivedGuest(t)
	check := func(narrows bool, derived, outer string) {
		t.Helper()
		query := "WITH d AS (" + derived + ") " + outer
		rows := func(optimizer string) []string {
			g.run("SET panda_optimizer = "+optimizer, "")
			return slices.Sorted(strings.Lines(sqltest.Run(g.Session, query)))
		}
		if want, have := rows("OFF"), rows("ON"); !slices.Equal(have, want) || strings.Contains(want[0], "ERROR") {
			t.Errorf("%s\nhave %.300s\nwant %.300s", query, fmt.Sprint(have), fmt.Sprint(want))
		}
		if !narrows {
			return
		}
		plan := sqltest.Run(g.Session, "EXPLAIN ANALYZE "+query)
		if m := scannedRows.FindStringSubmatch(plan); (m == nil || len(m[1]) > 2) && !strings.Contains(plan, "up to rank") {
			t.Errorf("%s reads too much:\n%s", query, plan)
		}
	}
	const grouped, ranked = "SELECT k, SUM(n) total FROM t GROUP BY k", "SELECT *, RANK() OVER (PARTITION BY k ORDER BY n) r FROM t"
	check(true, grouped, "SELECT * FROM d WHERE k IN (7, 8)")
	check(true, grouped, "SELECT * FROM o LEFT JOIN d USING (k) WHERE o.k = 7")
	check(false, grouped, "SELECT * FROM o LEFT JOIN d USING (k) WHERE d.k <=> NULL")
	check(false, grouped, "SELECT *, (SELECT COUNT(*) FROM d) FROM d WHERE k = 7")
	check(false, grouped+" ORDER BY k LIMIT 3", "SELECT * FROM d WHERE k > 0")
	check(true, "SELECT DISTINCT k, r FROM ("+ranked+") e", "SELECT r FROM d WHERE k = 7 OR 99 < k")
	check(false, ranked, "SELECT r FROM d WHERE id < 9")
	check(true, ranked, "SELECT id, r FROM d WHERE r <= 2")
	check(true, "SELECT id, ROW_NUMBER() OVER (PARTITION BY s ORDER BY n DESC, id) r FROM t", "SELECT * FROM d WHERE r BETWEEN 2 AND 4")
	check(true, "SELECT DENSE_RANK() OVER (ORDER BY k) r FROM t", "SELECT * FROM d WHERE r = 3")
	check(true, "SELECT ROW_NUMBER() OVER w r, LEAD(id, 9) OVER w FROM t WINDOW w AS (ORDER BY id)", "SELECT * FROM d WHERE r < 3")
	check(false, "SELECT RANK() OVER (ORDER BY id) r, COUNT(*) OVER () FROM t", "SELECT * FROM d WHERE r = 1")
	for _, test := range []string{"LIKE 'a'", "= _latin1'a' COLLATE latin1_bin", "= 'A'"} {
		check(false, "SELECT s, COUNT(*) OVER (PARTITION BY s) c FROM t", "SELECT COUNT(*), MAX(c) FROM d WHERE s "+test)
	}
	check(true, "SELECT id FROM t EXCEPT SELECT k FROM o", "SELECT * FROM d WHERE id BETWEEN 6 AND 8")
	check(true, "SELECT * FROM t ORDER BY id DESC", "SELECT s FROM d LIMIT 3")
	check(true, "SELECT id, ROW_NUMBER() OVER () FROM t ORDER BY id DESC LIMIT 2, 3", "SELECT * FROM d")
	check(true, "SELECT id, n FROM t", "SELECT COUNT(d.id), SUM(n IS NULL) FROM o LEFT JOIN d USING (id)")
	check(true, "SELECT id, n FROM t", "SELECT (SELECT n FROM d WHERE d.id = o.id) FROM o")
	check(false, "SELECT id, 1 one FROM t", "SELECT one FROM o LEFT JOIN d USING (id)")
	g.run("INSERT INTO o WITH d AS ("+ranked+") SELECT id, r FROM d WHERE id = 2 ON DUPLICATE KEY UPDATE k = d.k", "")
	g.run("SELECT CONCAT('k=', k) FROM o WHERE id = 2", "k=2")
}
