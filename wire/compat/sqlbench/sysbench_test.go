package sqlbench

import (
	"flag"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

var workloadPattern = flag.String("workloads", "", "sysbench runs only the workloads whose names, such as read_only/16, match this pattern")

// A workload is one of sysbench's OLTP scripts.
type workload struct {
	script           string
	events           int     // number of transactions per measurement
	costMax, rateMin float64 // limits against the best original; 0 for none
}

func needSysbench(t *testing.T) {
	testenv.BenchOnly(t)
	if _, err := exec.LookPath("sysbench"); err != nil {
		t.Skip("sysbench is not on PATH")
	}
}

// sysbenchOf returns a function that runs sysbench on a table with the given number of rows.
func sysbenchOf(t *testing.T, rows int) func(s *mysqld.Server, script string, arguments ...string) {
	return func(s *mysqld.Server, script string, arguments ...string) {
		common := []string{"oltp_" + script, "--db-driver=mysql", "--mysql-socket=" + s.Socket(), "--mysql-user=root", "--mysql-db=sbtest",
			fmt.Sprint("--table-size=", rows), "--rand-type=uniform", "--time=0"}
		if out, err := exec.Command("sysbench", append(common, arguments...)...).CombinedOutput(); err != nil {
			t.Fatalf("sysbench %s: %v\n%s", script, err, out)
		}
	}
}

// compareSysbench fills a table on each server, and compares the workloads for each number of clients.
func (all contestants) compareSysbench(t *testing.T, rows int, clients []int, workloads []workload) {
	sysbench := sysbenchOf(t, rows)
	for _, s := range all {
		s.Must("CREATE DATABASE sbtest")
		sysbench(s.Server, "read_write", "prepare")
		s.Must("SELECT MAX(c) FROM sbtest.sbtest1")
	}
	only := regexp.MustCompile(*workloadPattern)
	for _, w := range workloads {
		for _, n := range clients {
			if name := fmt.Sprintf("%s/%d", w.script, n); only.MatchString(name) {
				result := all.compare(t, name, *rounds, w.events, func(s *mysqld.Server, _ int) {
					sysbench(s, w.script, fmt.Sprint("--threads=", n), fmt.Sprint("--events=", w.events), "run")
				})
				if result.wantRate(w.rateMin); w.costMax > 0 {
					result.wantCost(w.costMax)
				}
			}
		}
	}
}

// In TestSysbench, the servers hold the table in memory.
func TestSysbench(t *testing.T) {
	needSysbench(t)
	withAndWithoutLog(t, func(t *testing.T, servers contestants) {
		servers.compareSysbench(t, 100_000, []int{1, 16}, []workload{
			{script: "point_select", events: 20_000},
			{script: "read_only", events: 1000},
			{script: "read_write", events: 600, costMax: 0.6},
			{script: "write_only", events: 2000, costMax: 0.7},
			{script: "update_index", events: 4000, costMax: 0.7},
			{script: "insert", events: 4000, costMax: 0.7},
		})
	})
}

// In TestColdTable, the table is about eight times as large as the buffer pool.
func TestColdTable(t *testing.T) {
	needSysbench(t)
	startContestants(t, "--innodb-buffer-pool-size=32M").compareSysbench(t, 1_000_000, []int{16}, []workload{
		{script: "update_index", events: 8000, rateMin: 1.2},
		{script: "read_write", events: 1000, rateMin: 1.2},
	})
}

// TestSerialShare measures which part of a write's processor time is spent under InnoDB's locks that all writers share.
// The server estimates that time by the clock, so one client runs, and the median ignores rounds with a preemption.
func TestSerialShare(t *testing.T) {
	needSysbench(t)
	sysbench, line := sysbenchOf(t, 100_000), regexp.MustCompile(`Serial write time ([0-9.]+)`)
	for _, log := range []string{"--skip-log-bin", logBin} {
		s := mysqld.StartPanda(t, t.TempDir(), slices.Concat(equalSettings, []string{log, "--server-id=1", "--binlog-format=ROW", "--sync-binlog=1"})...)
		serial := func() float64 {
			seconds, _ := strconv.ParseFloat(line.FindStringSubmatch(string(s.Query("SHOW ENGINE INNODB STATUS")[0][2]))[1], 64)
			return seconds
		}
		s.Must("CREATE DATABASE sbtest")
		sysbench(s, "read_write", "prepare")
		sysbench(s, "update_index", "--threads=8", "--events=5000", "run") // only several writers make the server partition an index
		for _, script := range []string{"write_only", "update_index", "insert"} {
			var shares []float64
			for range *rounds {
				before := serial()
				spent := mysqld.Spent(t, s.Pid(), func() { sysbench(s, script, "--events=3000", "run") })
				shares = append(shares, 100*(serial()-before)/spent.Seconds())
			}
			if t.Logf("%s %s: %.1f %% %.1f", log, script, median(shares), shares); median(shares) > 10 {
				t.Error("want at most 10 %")
			}
		}
	}
}
