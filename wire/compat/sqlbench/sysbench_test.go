package sqlbench

import (
	"flag"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

var workloadPattern = flag.String("workloads", "", "TestSysbench runs only the workloads whose names, such as read_only/16, match this pattern")

// A workload is one of sysbench's OLTP scripts.
type workload struct {
	script string
	events int     // number of transactions per measurement
	goal   float64 // the target, as a fraction of MySQL's CPU time
}

var workloads = []workload{{"point_select", 20_000, 0.6}, {"read_only", 1000, 0.6}, {"read_write", 600, 0.8}, {"write_only", 2000, 0.85}}

const sysbenchRows = 100_000

func runSysbench(t *testing.T, s *mysqld.Server, script string, arguments ...string) {
	common := []string{"oltp_" + script, "--db-driver=mysql", "--mysql-socket=" + s.Socket(), "--mysql-user=root", "--mysql-db=sbtest",
		fmt.Sprint("--table-size=", sysbenchRows), "--rand-type=uniform", "--time=0"}
	if out, err := exec.Command("sysbench", append(common, arguments...)...).CombinedOutput(); err != nil {
		t.Fatalf("sysbench %s: %v\n%s", script, err, out)
	}
}

// TestSysbench reports the processor time per transaction. Both servers hold the table in memory and sync every commit.
func TestSysbench(t *testing.T) {
	testenv.BenchOnly(t)
	if _, err := exec.LookPath("sysbench"); err != nil {
		t.Skip("sysbench is not on PATH")
	}
	only := regexp.MustCompile(*workloadPattern)
	ours, theirs := mysqld.StartPanda(t, t.TempDir(), equalSettings...), mysqld.Start(t, mysqld.NewDir(t), equalSettings...)
	for _, s := range []*mysqld.Server{ours, theirs} {
		s.Must("CREATE DATABASE sbtest")
		runSysbench(t, s, "read_write", "prepare")
		s.Must("SELECT MAX(c) FROM sbtest.sbtest1")
	}
	for _, w := range workloads {
		for _, clients := range []int{1, 16} {
			name := fmt.Sprintf("%s/%d", w.script, clients)
			if !only.MatchString(name) {
				continue
			}
			measure := func(s *mysqld.Server) time.Duration {
				return mysqld.Spent(t, s.Pid(), func() {
					runSysbench(t, s, w.script, fmt.Sprint("--threads=", clients), fmt.Sprint("--events=", w.events), "run")
				}) / time.Duration(w.events)
			}
			var mine, other []time.Duration
			var ratios []float64
			for range *rounds {
				a, b := measure(ours), measure(theirs)
				mine, other, ratios = append(mine, a), append(other, b), append(ratios, a.Seconds()/b.Seconds())
			}
			t.Logf("%-16s %10v, MySQL %10v: %.2f (%.2f-%.2f), wanted %.2f", name, median(mine), median(other), median(ratios), slices.Min(ratios), slices.Max(ratios), w.goal)
		}
	}
}
