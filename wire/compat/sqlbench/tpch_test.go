package sqlbench

import (
	"cmp"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

var (
	scale        = flag.Float64("scale", 0.1, "scale factor for TestTPCH and TestReports; 1 gives six million line items")
	queryPattern = flag.String("queries", "", "run only the queries whose names (Q01 and so on) match this pattern")
	keptData     = flag.String("data", "", "keep the loaded data directories below this directory, and use them again")
	rounds       = flag.Int("rounds", 3, "number of measurements of each query or workload")
)

// meanMax and queryMax limit the ratio of panda's CPU time to the other server's, for the geometric mean and for a single query.
const meanMax, queryMax = 0.5, 1.5

// equalSettings are the options of both servers in a comparison.
var equalSettings = []string{"--innodb-buffer-pool-size=1G", "--innodb-log-file-size=128M", "--innodb-file-per-table", "--innodb-flush-log-at-trx-commit=1"}

// startLoaded starts a server, and loads the data unless an earlier run has loaded it.
func startLoaded(t *testing.T, name, charset string, start func(testing.TB, string, ...string) *mysqld.Server, options ...string) *mysqld.Server {
	dir := filepath.Join(cmp.Or(*keptData, t.TempDir()), fmt.Sprintf("%s-%g", name, *scale))
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	s := start(t, dir, append(options, equalSettings...)...)
	t.Cleanup(s.Stop)
	if s.Each("USE tpch", nil) == nil && s.Each("SELECT * FROM loaded", nil) == nil {
		return s
	}
	s.Must("DROP DATABASE IF EXISTS tpch")
	s.Must("CREATE DATABASE tpch CHARSET %s", charset)
	s.Must("USE tpch")
	if err := Load(*scale, func(statement string) error { return s.Each(statement, nil) }); err != nil {
		t.Fatal(err)
	}
	s.Must("CREATE TABLE loaded (n INT) ENGINE=InnoDB")
	return s
}

func median[T cmp.Ordered](all []T) T { return slices.Sorted(slices.Values(all))[len(all)/2] }

func TestTPCH(t *testing.T) {
	testenv.BenchOnly(t)
	compareQueries(t, Queries, startLoaded(t, "panda", "latin1", mysqld.StartPanda), startLoaded(t, "mariadb", "latin1", mysqld.StartMariaDB), "MariaDB")
}

func TestReports(t *testing.T) {
	testenv.BenchOnly(t)
	ours := startLoaded(t, "panda-8.4", "utf8mb4", mysqld.StartPanda, "--panda-mysql-version=8.4", "--skip-log-bin")
	theirs := startLoaded(t, "mysql-8.4", "utf8mb4", mysqld.StartMySQL84, "--skip-log-bin")
	ours.Must("SET NAMES utf8mb4")
	theirs.Must("SET NAMES utf8mb4")
	compareQueries(t, Reports, ours, theirs, "MySQL")
}

func compareQueries(t *testing.T, queries []string, ours, theirs *mysqld.Server, original string) {
	only := regexp.MustCompile(*queryPattern)
	logSum, count := 0.0, 0.0
	for i, query := range queries {
		name := fmt.Sprintf("Q%02d", i+1)
		if !only.MatchString(name) {
			continue
		}
		got, want := ours.Query(query), theirs.Query(query) // this also fills the buffer pools
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: the result differs from %s's:\n%.300s\n%.300s", name, original, fmt.Sprintf("%s", got), fmt.Sprintf("%s", want))
		}
		var mine, other []time.Duration
		for range *rounds {
			mine = append(mine, mysqld.Spent(t, ours.Pid(), func() { ours.Query(query) }))
			other = append(other, mysqld.Spent(t, theirs.Pid(), func() { theirs.Query(query) }))
		}
		ratio := median(mine).Seconds() / median(other).Seconds()
		t.Logf("%s %8.1f ms, %s %8.1f ms: %.2f (%d rows)", name, median(mine).Seconds()*1e3, original, median(other).Seconds()*1e3, ratio, len(want))
		if ratio > queryMax {
			t.Errorf("%s takes more than %.1f times %s's processor time", name, queryMax, original)
		}
		logSum, count = logSum+math.Log(ratio), count+1
	}
	mean := math.Exp(logSum / count)
	t.Logf("geometric mean: %.2f", mean)
	if mean > meanMax {
		t.Errorf("the geometric mean is above %.1f", meanMax)
	}
}
