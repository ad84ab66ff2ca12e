package mysqlclients

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// A speedRow is a kind of request. Each request is built from a random number below the table's row count.
type speedRow struct {
	name    string
	bar     float64 // the maximum ratio of panda's CPU time to MySQL's
	rounds  int     // number of requests per measurement
	request func(n int) []string
}

const speedMeasurements = 7

func one(format string) func(int) []string {
	return func(n int) []string { return []string{fmt.Sprintf(format, n)} }
}

// speedRows returns the requests to measure. They use a table t(id, k, c, pad) as sysbench creates it, and two small
// tables.
func speedRows() []speedRow {
	return []speedRow{
		{"select 1", 0.8, 20000, func(int) []string { return []string{"SELECT 1"} }},
		{"point", 0.8, 20000, one("SELECT c FROM t WHERE id=%d")},
		{"secondary", 0.8, 10000, one("SELECT id, c FROM t WHERE k=%d")},
		{"range of 100", 0.8, 3000, func(n int) []string {
			return []string{fmt.Sprintf("SELECT c FROM t WHERE id BETWEEN %d AND %d", n, n+99)}
		}},
		{"sum of 100", 0.8, 3000, func(n int) []string {
			return []string{fmt.Sprintf("SELECT SUM(k) FROM t WHERE id BETWEEN %d AND %d", n, n+99)}
		}},
		{"sorted 100", 0.8, 3000, func(n int) []string {
			return []string{fmt.Sprintf("SELECT DISTINCT c FROM t WHERE id BETWEEN %d AND %d ORDER BY c", n, n+99)}
		}},
		{"join", 1.2, 1, func(int) []string {
			return []string{"SELECT g.name, COUNT(*) FROM t JOIN g ON g.id = t.k % 1000 JOIN h ON h.id = g.h WHERE h.name <> 'x' GROUP BY g.name ORDER BY NULL"}
		}},
		{"group", 1.2, 1, func(int) []string {
			return []string{"SELECT k % 100 AS m, COUNT(*), SUM(id), MAX(c) FROM t GROUP BY m"}
		}},
		{"scan", 1.2, 1, func(int) []string { return []string{"SELECT COUNT(*) FROM t WHERE pad LIKE '%zz9%'"} }},
		{"transaction", 1, 500, transaction},
	}
}

// transaction is sysbench's oltp_read_write.
func transaction(n int) []string {
	q := []string{"BEGIN"}
	for i := range 10 {
		q = append(q, fmt.Sprintf("SELECT c FROM t WHERE id=%d", max(n-i*7, 1)))
	}
	between := fmt.Sprintf("WHERE id BETWEEN %d AND %d", n, n+99)
	q = append(q, "SELECT c FROM t "+between, "SELECT SUM(k) FROM t "+between, "SELECT c FROM t "+between+" ORDER BY c", "SELECT DISTINCT c FROM t "+between+" ORDER BY c")
	text := fmt.Sprintf("%0119d", n)
	return append(q, fmt.Sprintf("UPDATE t SET k=k+1 WHERE id=%d", n), fmt.Sprintf("UPDATE t SET c='%s' WHERE id=%d", text, n+1),
		fmt.Sprintf("DELETE FROM t WHERE id=%d", n+2), fmt.Sprintf("INSERT INTO t (id, k, c, pad) VALUES (%d, %d, '%s', '%s')", n+2, n, text, text[:59]), "COMMIT")
}

var rowPattern = flag.String("rows", "", "TestSpeed measures only the requests whose names match this pattern")

// TestSpeed compares the CPU time of requests on panda and on MySQL, alternating between the two. Both servers have the
// tables in memory.
func TestSpeed(t *testing.T) {
	testenv.BenchOnly(t)
	rows := testenv.Scale(1024, 131_072)
	only := regexp.MustCompile(*rowPattern)
	options := []string{"--innodb-buffer-pool-size=1G", "--innodb-flush-log-at-trx-commit=2", "--innodb-file-per-table"}
	original := mysqld.Start(t, mysqld.NewDir(t), options...)
	socket, pid := startOn(t, t.TempDir(), options...)
	ours, err := mysqld.Dial(socket, "root")
	if err != nil {
		t.Fatal(err)
	}
	defer ours.Close()
	ask := func(c *mysqld.Conn, statements ...string) {
		for _, q := range statements {
			if err := c.Each(q, nil); err != nil {
				t.Fatalf("%s: %v", q, err)
			}
		}
	}
	for _, c := range []*mysqld.Conn{original.Conn, ours} {
		ask(c, "CREATE DATABASE speed", "USE speed", "CREATE TABLE t (id INT NOT NULL AUTO_INCREMENT PRIMARY KEY, k INT NOT NULL DEFAULT 0, c CHAR(120) NOT NULL DEFAULT '', pad CHAR(60) NOT NULL DEFAULT '', KEY k (k)) ENGINE=InnoDB",
			"CREATE TABLE g (id INT PRIMARY KEY, h INT, name VARCHAR(30)) ENGINE=InnoDB", "CREATE TABLE h (id INT PRIMARY KEY, name VARCHAR(30)) ENGINE=InnoDB",
			"INSERT INTO t VALUES (1, 1, REPEAT('ab', 40), REPEAT('cd', 25))")
		for n := 1; n < rows; n *= 2 {
			ask(c, fmt.Sprintf("INSERT INTO t SELECT id + %d, (id + %d) * 7919 %% %d, CONCAT(SHA1(id + %d), '-', SHA1(id)), SHA1(id * 3) FROM t", n, n, rows, n))
		}
		ask(c, "INSERT INTO g SELECT id - 1, id % 50, CONCAT('name ', id) FROM t WHERE id <= 1000", "INSERT INTO h SELECT id - 1, CONCAT('h', id) FROM t WHERE id <= 50", "SELECT COUNT(*) FROM t")
	}
	for _, r := range speedRows() {
		if !only.MatchString(r.name) {
			continue
		}
		random := rand.New(rand.NewPCG(1, 1))
		var ratios []float64
		var mine, other time.Duration
		for range speedMeasurements {
			requests := make([][]string, r.rounds)
			for i := range requests {
				requests[i] = r.request(1 + random.IntN(rows-200))
			}
			run := func(c *mysqld.Conn) func() {
				return func() {
					for _, q := range requests {
						ask(c, q...)
					}
				}
			}
			a, b := mysqld.Spent(t, pid, run(ours)), mysqld.Spent(t, original.Pid(), run(original.Conn))
			mine, other, ratios = mine+a, other+b, append(ratios, a.Seconds()/b.Seconds())
		}
		slices.Sort(ratios)
		n := time.Duration(r.rounds * speedMeasurements)
		t.Logf("%-14s %10v, the server %10v: %.2f (%.2f-%.2f), wanted %.1f", r.name, mine/n, other/n, ratios[len(ratios)/2], ratios[0], ratios[len(ratios)-1], r.bar)
	}
}
