package sql_test

import (
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"
)

func TestExplainEndsItsTransaction(t *testing.T) {
	h := newHouse(t)
	g, other := h.guest("test"), h.guest("test")
	g.run("CREATE TABLE t (id INT PRIMARY KEY, n INT) ENGINE=InnoDB", "")
	g.run("INSERT INTO t VALUES (1, 100)", "")
	other.run("SET innodb_lock_wait_timeout = 1", "")
	for _, query := range []string{
		"SELECT n FROM t WHERE id = 1",
		"SELECT n FROM t WHERE id = 1 FOR UPDATE",
		"SELECT * FROM (SELECT n FROM t) d",
		"SELECT * FROM (SELECT n FROM t FOR UPDATE) d",
	} {
		g.run("EXPLAIN "+query, "")
		other.run("UPDATE t SET n = 200", "1 affected")
		g.run("SELECT SUM(n) FROM t", "200")
		g.run("UPDATE t SET n = 100", "1 affected")
	}
	g.run("EXPLAIN SELECT n FROM t WHERE id = 1 AND n + 9223372036854775807", "out of range")
}

func TestFailedPlanningClosesSpillFiles(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // a finalizer would close the files
	spillFiles := func() (n int) {
		descriptors, _ := filepath.Glob("/proc/self/fd/*")
		for _, fd := range descriptors {
			if path, _ := os.Readlink(fd); strings.HasPrefix(filepath.Base(path), "#sql-") {
				n++
			}
		}
		return n
	}
	_, g := newHouseWithDigits(t)
	g.run("CREATE TABLE t (id INT PRIMARY KEY, s TEXT)", "")
	g.run("SET sort_buffer_size = 32768", "")
	const large = "(SELECT a.n, REPEAT('x', 4000) s FROM d a, d b LIMIT 99) large"
	for _, c := range [][2]string{
		{"INSERT INTO t SELECT n FROM " + large, "Column count"},
		{"UPDATE t, " + large + " SET t.missing = 1", "Unknown column"},
		{"DELETE t FROM t, " + large + " WHERE missing", "Unknown column"},
		{"CREATE TABLE u (KEY (missing)) SELECT * FROM " + large, "doesn't exist"},
		{"CREATE TABLE u (KEY (s)) SELECT * FROM " + large, "key length"},
		{"SET sql_safe_updates = 1", ""},
		{"UPDATE t, " + large + " SET t.s = large.s", "safe update"},
		{"DELETE t FROM t, " + large, "safe update"},
	} {
		before := spillFiles()
		if g.run(c[0], c[1]); spillFiles() > before {
			t.Errorf("%s has left a file open", c[0])
		}
	}
}
