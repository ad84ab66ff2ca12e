package sql_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/alloctest"
)

const dumpTable = "CREATE TABLE t (id INT PRIMARY KEY, k INT, s VARCHAR(500), KEY (k)) ENGINE=InnoDB"

// dumpInsert returns an INSERT as mysqldump writes it. id maps a row's number, from 1 on, to its key.
func dumpInsert(rows int, id func(n int) int) string {
	list := make([]string, rows)
	for i := range list {
		list[i] = fmt.Sprintf("(%d,%d,'%s')", id(i+1), i%7, strings.Repeat("x", 400))
	}
	return "INSERT INTO t VALUES " + strings.Join(list, ",")
}

// A large INSERT spills from its start, together with the transaction's earlier changes. Its failure must keep those.
func TestLargeInsertFailsAlone(t *testing.T) {
	h := newHouse(t)
	g, other := h.guest("test"), h.guest("test")
	g.run(dumpTable, "")
	g.run("BEGIN", "")
	g.run("INSERT INTO t VALUES (0, 5, 'earlier')", "1 affected")
	g.run(dumpInsert(8000, func(n int) int { return min(n, 150) }), "Duplicate entry '150'")
	other.run("SELECT COUNT(*) FROM t", "\n0\n")
	g.run("COMMIT", "")
	other.run("SELECT COUNT(*), SUM(id), MAX(s) FROM t FORCE INDEX (k)", "\n1|0|earlier\n")
}

// The plain path compiles each value, which takes an allocation.
func TestDumpValuesAreNotCompiled(t *testing.T) {
	alloctest.SkipUnderRace(t)
	const rows, columns = 200, 3
	g, insert := newHouse(t).guest("test"), dumpInsert(rows, func(n int) int { return n })
	g.run(dumpTable, "")
	allocations := func(optimizer string) float64 {
		g.run("SET panda_optimizer = "+optimizer, "")
		return testing.AllocsPerRun(3, func() {
			g.run("BEGIN", "")
			g.run(insert, fmt.Sprint(rows, " affected"))
			g.run("ROLLBACK", "")
		})
	}
	if short, plain := allocations("ON"), allocations("OFF"); short > plain-rows*columns {
		t.Errorf("%v allocations, and %v on the plain path", short, plain)
	}
}
