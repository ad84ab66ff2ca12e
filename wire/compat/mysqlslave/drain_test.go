package mysqlslave

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// TestBacklogDrainsFaster alternates between the two slaves, which fetch and apply the same small transactions with
// durable settings.
func TestBacklogDrainsFaster(t *testing.T) {
	testenv.BenchOnly(t)
	const rounds, transactions = 3, 6000
	for _, format := range []string{"STATEMENT", "ROW"} {
		for _, logs := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s,log_slave_updates=%v", format, logs), func(t *testing.T) {
				master := start(t, mysqld.Start, 1, "--log-bin=master-bin", "--binlog-format="+format)
				options := []string{"--innodb-flush-log-at-trx-commit=1", "--sync-binlog=1", "--log-bin=slave-bin", "--binlog-format=" + format, fmt.Sprint("--log-slave-updates=", logs)}
				slaves := []*node{start(t, mysqld.Start, 2, options...), start(t, mysqld.StartPanda, 3, options...)}
				master.Must("CREATE DATABASE d; USE d; CREATE TABLE t (id INT PRIMARY KEY, k INT, c CHAR(60), KEY (k)) ENGINE=InnoDB")
				for _, slave := range slaves {
					slave.follow(master, "")
					slave.catchUp(master)
					slave.Must("STOP SLAVE")
				}
				var ratios []float64
				for round := range rounds {
					var script strings.Builder
					for i := range transactions / 2 {
						id := round*transactions + i
						fmt.Fprintf(&script, "INSERT INTO t VALUES (%d, %d, 'row %[1]d'); UPDATE t SET k = k + 1 WHERE id = %[3]d;", id, id*7919%10007, id-i/2)
					}
					master.Must("%s", script.String())
					var took [2]time.Duration
					for i, slave := range slaves {
						began := time.Now()
						slave.Must("START SLAVE")
						slave.catchUp(master)
						slave.Must("STOP SLAVE") // STOP SLAVE syncs the applied transactions
						took[i] = time.Since(began)
					}
					ratios = append(ratios, took[0].Seconds()/took[1].Seconds())
					t.Logf("MySQL %v, panda %v: %.1f times as fast", took[0], took[1], ratios[round])
				}
				slaves[1].compare(master, "d")
				if slices.Sort(ratios); ratios[rounds/2] < 2 {
					t.Errorf("the median ratio is %.2f", ratios[rounds/2])
				}
			})
		}
	}
}
