package sql_test

import (
	"fmt"
	"strings"
	"testing"
)

// TestNestedDerivedTables would need 2^40 steps if every level were merged.
func TestNestedDerivedTables(t *testing.T) {
	for _, h := range []*house{newHouse(t), newHouse84(t)} {
		g := h.guest("test")
		g.run("CREATE TABLE t (a BIGINT) ENGINE=MyISAM", "")
		g.run("INSERT INTO t VALUES (1)"+strings.Repeat(", (0)", 4000), "") // a smaller table is not worth merging
		nested := func(item string, depth int) string {
			return strings.Repeat("SELECT "+item+" a FROM (", depth) + "SELECT a FROM t WHERE a > 0" + strings.Repeat(") d", depth)
		}
		g.run(nested("a + a", 40), fmt.Sprint(int64(1)<<40))
		g.run("EXPLAIN "+nested("a + a", 4), "SIMPLE")
		g.run("EXPLAIN "+nested("a + 1", 40), "SIMPLE")
	}
}

// TestNestedLeastOfDates would need 2^40 steps if LEAST evaluated the chosen argument again.
func TestNestedLeastOfDates(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE t (a DATE, b DATE) SELECT '2001-02-03' a, '2004-05-06' b", "")
	g.run("SELECT "+strings.Repeat("LEAST(", 40)+"a"+strings.Repeat(", b)", 40)+" FROM t", "2001-02-03")
}

func TestLockMergeTablesThatIncludeEachOther(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE m (a INT) ENGINE=MERGE UNION=(n)", "")
	g.run("CREATE TABLE n (a INT) ENGINE=MERGE UNION=(m, n)", "")
	for _, lock := range []string{"LOCK TABLES m WRITE", "FLUSH TABLES m WITH READ LOCK"} {
		g.run(lock, "")
		g.run("SELECT a FROM m", "Unable to open underlying table")
		g.run("UNLOCK TABLES", "")
	}
}
