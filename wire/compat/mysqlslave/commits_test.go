package mysqlslave

import (
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
)

// TestLoggedCommitsAreFaster lets 16 writers commit, with all sync options that both servers support turned on.
func TestLoggedCommitsAreFaster(t *testing.T) {
	testenv.BenchOnly(t)
	const writers, rounds, period = 16, 3, 2 * time.Second
	nodes := map[string]*node{}
	for name, p := range programs {
		nodes[name] = start(t, p, 1, "--log-bin=log", "--sync-binlog=1", "--innodb-flush-log-at-trx-commit=1")
		nodes[name].Must("CREATE TABLE test.t (id INT AUTO_INCREMENT PRIMARY KEY, k INT, v VARCHAR(60), KEY (k)) ENGINE=InnoDB")
	}
	var statements []string
	for i := range writers {
		statements = append(statements, fmt.Sprintf("INSERT INTO test.t (k, v) VALUES (%d, 'a row of about the size that applications write')", i))
	}
	for _, format := range []string{"STATEMENT", "ROW"} {
		var ratios []float64
		for range rounds {
			rates := map[string]float64{}
			for _, name := range []string{"mysql", "panda"} {
				n := nodes[name]
				n.Must("TRUNCATE test.t; SET GLOBAL binlog_format = %s", format)
				began, stop := time.Now(), n.keepWriting(statements...)
				<-time.After(period) // the length of the measurement
				stop()
				took := time.Since(began)
				rows, _ := strconv.ParseFloat(n.text("SELECT COUNT(*) FROM test.t"), 64)
				rates[name] = rows / took.Seconds()
			}
			t.Logf("%s: MySQL %.0f, panda %.0f commits a second", format, rates["mysql"], rates["panda"])
			ratios = append(ratios, rates["panda"]/rates["mysql"])
		}
		slices.Sort(ratios)
		if median := ratios[rounds/2]; median < 2 {
			t.Errorf("%s: panda commits %.2f times as fast as MySQL", format, median)
		}
	}
}
