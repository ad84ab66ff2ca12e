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
// time and rate, as ratios.
func (all contestants) compare(t *testing.T, name string, rounds, events int, run func(s *mysqld.Server, round int)) {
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
	for i := 1; i < len(all); i++ {
		t.Logf("%-16s %12v each; against %-7s processor time %s, rate %s", name, median(spent[0])/time.Duration(events), all[i].name, ratios(spent[0], spent[i]), ratios(took[i], took[0]))
	}
}

func ratios(a, b []time.Duration) string {
	var all []float64
	for i := range a {
		all = append(all, a[i].Seconds()/b[i].Seconds())
	}
	return fmt.Sprintf("%.2f (%.2f-%.2f)", median(all), slices.Min(all), slices.Max(all))
}
