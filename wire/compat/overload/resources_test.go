package overload

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// TestMemoryRunsOut tests the structures that grow with the data. Each must spill to disk or cause an error before the
// process exceeds its memory cap, and the server must keep running.
func TestMemoryRunsOut(t *testing.T) {
	testenv.LongOnly(t)
	capMB := 256
	capMemory(t, capMB)
	s := mysqld.StartPanda(t, t.TempDir(), "--innodb-buffer-pool-size=24M")
	s.Must(`CREATE DATABASE d; USE d; SET GLOBAL innodb_flush_log_at_trx_commit = 2;
		CREATE TABLE n (i INT PRIMARY KEY); INSERT INTO n VALUES %s;
		CREATE TABLE t (id INT PRIMARY KEY, k INT, s VARCHAR(1000), KEY (k));
		CREATE TABLE empty LIKE t`, numbered(1000, "(#)", ","))
	thousands := capMB / 3 // thousands of rows, each of 1 KB
	for i := range thousands {
		s.Must("INSERT INTO t (id, k, s) SELECT %d + i, i, REPEAT('x', 1000) FROM n", 1000*i)
	}
	for _, c := range []struct {
		name, statements string
		code             int
	}{
		{"insert", "BEGIN; INSERT INTO empty SELECT * FROM t; ROLLBACK", 0},
		{"update", "BEGIN; UPDATE t SET k = k + 1; ROLLBACK", 0},
		{"count distinct", "SELECT COUNT(DISTINCT CONCAT(s, id)) FROM t", 0},
		{"prepared statements", numbered(10000, "PREPARE s# FROM @text", ";"), 1041},
		{"sort", "SET sort_buffer_size = 4000000000; DO (SELECT COUNT(*) FROM (SELECT * FROM t ORDER BY s, -id) x)", 0},
		{"a part", fmt.Sprint("UPDATE t SET s = REPEAT('y', 1000) WHERE id < ", capMB*25), 0},
		{"temporary table", "CREATE TEMPORARY TABLE x SELECT * FROM t", 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			measure(t, s.Pid(), capMB, func() {
				if code, err := runAlone(t, s, "SET @text = CONCAT('DO 1', REPEAT(',1', 400));"+c.statements); code != c.code {
					t.Errorf("got %v, want the code %d", err, c.code)
				}
			})
		})
	}
	if got := fmt.Sprintf("%s", s.Query("SELECT COUNT(*), SUM(k = id % 1000), (SELECT COUNT(*) FROM empty) FROM t")); got != fmt.Sprintf("[[%d %[1]d 0]]", 1000*thousands) {
		t.Errorf("statements that were rolled back have changed rows: %s", got)
	}
}

func TestMoreTablesThanDescriptors(t *testing.T) {
	const tables, openMax = 30, 4
	dir := t.TempDir()
	start := func() *mysqld.Server {
		return mysqld.StartPanda(t, dir, fmt.Sprint("--innodb-open-files=", openMax), fmt.Sprint("--table-open-cache=", openMax))
	}
	s := start()
	s.Must("CREATE DATABASE d; USE d; %s", numbered(tables, `CREATE TABLE i# (a INT) ENGINE=InnoDB; INSERT INTO i# VALUES (#);
		CREATE TABLE m# (a INT, KEY (a)) ENGINE=MyISAM; INSERT INTO m# VALUES (#)`, ";"))
	s.Must("%s", numbered(tables, "RENAME TABLE i# TO j#; UPDATE j#, m# SET j#.a = j#.a + 1, m#.a = m#.a + 1", ";"))
	links, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", s.Pid()))
	if err != nil {
		t.Skip("needs Linux")
	}
	open := map[string]int{}
	for _, link := range links {
		name, _ := os.Readlink(fmt.Sprintf("/proc/%d/fd/%s", s.Pid(), link.Name()))
		open[name[strings.LastIndexByte(name, '.')+1:]]++
	}
	if open["ibd"] == 0 || open["ibd"] > openMax || open["MYD"]+open["MYI"] > 2*openMax {
		t.Errorf("open files: %v", open)
	}
	sum := fmt.Sprint("SELECT SUM(a) FROM (", numbered(tables, "SELECT a FROM d.j# UNION ALL SELECT a FROM d.m#", " UNION ALL "), ") x")
	for _, end := range []func(*mysqld.Server){(*mysqld.Server).Kill, (*mysqld.Server).Stop} {
		end(s)
		s = start()
		if got := string(s.Query(sum)[0][0]); got != fmt.Sprint(tables*(tables+1)) {
			t.Errorf("the sum is %s", got)
		}
	}
}
