package sqlbench

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// contestants are panda and then the originals.
type contestants []struct {
	name string
	*mysqld.Server
}

// startContestants starts all servers with equalSettings and further options.
func startContestants(t *testing.T, options ...string) contestants {
	options = slices.Concat(equalSettings, []string{"--innodb-flush-method=O_DIRECT", "--character-set-server=latin1", "--collation-server=latin1_swedish_ci"}, options)
	if !slices.Contains(options, logBin) {
		options = append(options, "--skip-log-bin")
	}
	return contestants{
		{"panda", mysqld.StartPanda(t, t.TempDir(), options...)},
		{"5.5.9", mysqld.Start(t, mysqld.NewDir(t), options...)},
		{"8.4", mysqld.StartMySQL84(t, t.TempDir(), options...)},
		{"MariaDB", mysqld.StartMariaDB(t, t.TempDir(), options...)},
	}
}

const logBin = "--log-bin=binlog"

// withAndWithoutLog runs a comparison without a binary log, and with one that each commit syncs.
func withAndWithoutLog(t *testing.T, test func(*testing.T, contestants)) {
	t.Run("plain", func(t *testing.T) { test(t, startContestants(t)) })
	t.Run("binlog", func(t *testing.T) {
		test(t, startContestants(t, logBin, "--server-id=1", "--binlog-format=ROW", "--sync-binlog=1"))
	})
}

// compare runs a workload on each server in turn. For each original, it logs the median and the range of panda's processor
// time and rate, as ratios. It returns the medians against the best original.
func (all contestants) compare(t *testing.T, name string, rounds, events int, run func(s *mysqld.Server, round int)) standing {
	spent, took := make([][]time.Duration, len(all)), make([][]time.Duration, len(all))
	for round := range rounds {
		for i, s := range all {
			spent[i] = append(spent[i], mysqld.Spent(t, s.Pid(), func() {
				start := time.Now()
				run(s.Server, round)
				took[i] = append(took[i], time.Since(start))
			}))
		}
	}
	result := standing{t: t, name: name}
	for i := 1; i < len(all); i++ {
		cost := ratiosOf(spent[0], spent[i])
		t.Logf("%-16s %12v each; against %-7s processor time %s, rate %s", name, median(spent[0])/time.Duration(events), all[i].name, cost, ratiosOf(took[i], took[0]))
		result.cost, result.time = max(result.cost, median(cost)), max(result.time, median(ratiosOf(took[0], took[i])))
	}
	t.Logf("%-16s against the best: processor time %.2f, time %.2f, rate %.2f", name, result.cost, result.time, 1/result.time)
	return result
}

// ratios has one ratio for each round.
type ratios []float64

func ratiosOf(a, b []time.Duration) (all ratios) {
	for i := range a {
		all = append(all, a[i].Seconds()/b[i].Seconds())
	}
	return all
}

func (r ratios) String() string {
	return fmt.Sprintf("%.2f (%.2f-%.2f)", median(r), slices.Min(r), slices.Max(r))
}

// A standing holds panda's processor time and elapsed time, each divided by that of the original that needs the least.
type standing struct {
	t          *testing.T
	name       string
	cost, time float64
}

func (s standing) wantCost(most float64) {
	s.want(s.cost <= most, "processor time %.2f, want at most %.1f", s.cost, most)
}

func (s standing) wantTime(most float64) {
	s.want(s.time <= most, "time %.2f, want at most %.1f", s.time, most)
}

func (s standing) wantRate(least float64) {
	s.want(1/s.time >= least, "rate %.2f, want at least %.1f", 1/s.time, least)
}

// want reports a miss when the test ends, so that the remaining workloads are still measured.
func (s standing) want(met bool, format string, ratio, limit float64) {
	if !met {
		s.t.Cleanup(func() { s.t.Errorf("%s: %s", s.name, fmt.Sprintf(format, ratio, limit)) })
	}
}
