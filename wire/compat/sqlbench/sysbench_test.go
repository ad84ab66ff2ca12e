package sqlbench

import (
	"flag"
	"fmt"
	"os/exec"
	"regexp"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

var workloadPattern = flag.String("workloads", "", "sysbench runs only the workloads whose names, such as read_only/16, match this pattern")

// A workload is one of sysbench's OLTP scripts.
type workload struct {
	script string
	events int // number of transactions per measurement
}

func needSysbench(t *testing.T) {
	testenv.BenchOnly(t)
	if _, err := exec.LookPath("sysbench"); err != nil {
		t.Skip("sysbench is not on PATH")
	}
}

// compareSysbench fills a table on each server, and compares the workloads for each number of clients.
func (all contestants) compareSysbench(t *testing.T, rows int, clients []int, workloads []workload) {
	sysbench := func(s *mysqld.Server, script string, arguments ...string) {
		common := []string{"oltp_" + script, "--db-driver=mysql", "--mysql-socket=" + s.Socket(), "--mysql-user=root", "--mysql-db=sbtest",
			fmt.Sprint("--table-size=", rows), "--rand-type=uniform", "--time=0"}
		if out, err := exec.Command("sysbench", append(common, arguments...)...).CombinedOutput(); err != nil {
			t.Fatalf("sysbench %s: %v\n%s", script, err, out)
		}
	}
	for _, s := range all {
		s.Must("CREATE DATABASE sbtest")
		sysbench(s.Server, "read_write", "prepare")
		s.Must("SELECT MAX(c) FROM sbtest.sbtest1")
	}
	only := regexp.MustCompile(*workloadPattern)
	for _, w := range workloads {
		for _, n := range clients {
			if name := fmt.Sprintf("%s/%d", w.script, n); only.MatchString(name) {
				all.compare(t, name, *rounds, w.events, func(s *mysqld.Server, _ int) {
					sysbench(s, w.script, fmt.Sprint("--threads=", n), fmt.Sprint("--events=", w.events), "run")
				})
			}
		}
	}
}

// In TestSysbench, the servers hold the table in memory.
func TestSysbench(t *testing.T) {
	needSysbench(t)
	withAndWithoutLog(t, func(t *testing.T, servers contestants) {
		servers.compareSysbench(t, 100_000, []int{1, 16},
			[]workload{{"point_select", 20_000}, {"read_only", 1000}, {"read_write", 600}, {"write_only", 2000}, {"update_index", 4000}, {"insert", 4000}})
	})
}

// In TestColdTable, the table is about eight times as large as the buffer pool.
func TestColdTable(t *testing.T) {
	needSysbench(t)
	startContestants(t, "--innodb-buffer-pool-size=32M").compareSysbench(t, 1_000_000, []int{16}, []workload{{"update_index", 8000}, {"read_write", 1000}})
}
