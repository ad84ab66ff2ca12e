package sql_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

// TestIndexMergeMatchesScan checks that an index merge for an OR finds the same rows as a scan, in table order.
func TestIndexMergeMatchesScan(t *testing.T) {
	h := newHouse(t)
	g := h.guest("test")
	random := rand.New(rand.NewPCG(3, 3))
	for _, engine := range []string{"InnoDB", "MyISAM"} {
		g.run("DROP TABLE IF EXISTS t", "")
		g.run("CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT, s VARCHAR(20), KEY (a), KEY (b, a), KEY (s)) ENGINE="+engine, "")
		var rows []string
		for id := range 6000 {
			rows = append(rows, fmt.Sprintf("(%d, %d, NULLIF(%d, 7), 's%d')", id*3, random.IntN(900), random.IntN(700), random.IntN(2000)))
		}
		g.run("INSERT INTO t VALUES "+strings.Join(rows, ","), "")
		merged := 0
		for range 60 {
			sides := []string{"a = %d", "b = %d", "id = %d", "s = 's%d'", "b = %d AND a > 5", "id BETWEEN %[1]d AND %[1]d + 9", "a IN (%[1]d, 5)", "b IS NULL AND a < %d"}
			var where []string
			for range 2 + random.IntN(2) {
				where = append(where, "("+fmt.Sprintf(sides[random.IntN(len(sides))], random.IntN(900))+")")
			}
			by := strings.Join(where, " OR ")
			if strings.Contains(sqltest.Run(g.Session, "EXPLAIN SELECT * FROM t WHERE "+by), "index_merge") {
				merged++
			}
			have, want := sqltest.Run(g.Session, "SELECT * FROM t WHERE "+by+" ORDER BY id"), sqltest.Run(g.Session, "SELECT * FROM t IGNORE INDEX (PRIMARY, a, b, s) WHERE "+by+" ORDER BY id")
			if have != want {
				t.Fatalf("%s: %s\n%s\nwant\n%s", engine, by, have, want)
			}
		}
		if merged < 20 {
			t.Errorf("%s: only %d used several indexes", engine, merged)
		}
		g.run("DROP TABLE IF EXISTS u", "")
		g.run("CREATE TABLE u SELECT 1 x UNION SELECT 2", "")
		join := "SELECT STRAIGHT_JOIN id, x FROM t %s JOIN u WHERE a = 5 AND x = 1 OR b = 8 AND x = 2 ORDER BY id, x" // u has no current row yet when t is read
		have, want := sqltest.Run(g.Session, fmt.Sprintf(join, "")), sqltest.Run(g.Session, fmt.Sprintf(join, "IGNORE INDEX (a, b)"))
		if have != want || len(want) < 9 {
			t.Errorf("%s: a join has\n%s\nwant\n%s", engine, have, want)
		}
	}
}

// TestIndexMergeWaitsForLock checks that an UPDATE through an index merge waits for a row that another transaction has
// changed, and then updates the latest version.
func TestIndexMergeWaitsForLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHouse(t)
		a, b := h.guest("test"), h.guest("test")
		a.run("CREATE TABLE t (id INT PRIMARY KEY, a INT, n INT, KEY (a)) ENGINE=InnoDB", "")
		var rows []string
		for id := range 2000 {
			rows = append(rows, fmt.Sprintf("(%d, %d, 0)", id, id))
		}
		a.run("INSERT INTO t VALUES "+strings.Join(rows, ","), "")
		b.run("SET tx_isolation = 'READ-COMMITTED'", "")
		b.run("EXPLAIN SELECT * FROM t WHERE id < 9 OR a = 1500", "index_merge")
		a.run("BEGIN", "")
		a.run("UPDATE t SET n = n + 1 WHERE id = 5", "1 affected")
		done := make(chan string, 1)
		go func() { done <- sqltest.Run(b.Session, "UPDATE t SET n = n + 1 WHERE id < 9 OR a = 1500") }()
		synctest.Wait()
		a.run("COMMIT", "")
		if said := <-done; !strings.HasPrefix(said, "10 affected") {
			t.Error(said)
		}
		a.run("SELECT n FROM t WHERE id = 5", "\n2\n")
	})
}

// TestTruncateMergeKeepsTemporaryTable checks that a temporary table is not mistaken for the underlying table of the
// same name.
func TestTruncateMergeKeepsTemporaryTable(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE part (a INT) ENGINE=MyISAM", "")
	g.run("CREATE TABLE whole (a INT) ENGINE=MERGE UNION=(part)", "")
	g.run("CREATE TEMPORARY TABLE part SELECT 42 a", "")
	g.run("TRUNCATE whole", "a temporary table hides")
	g.run("SELECT a FROM part", "42")
}
