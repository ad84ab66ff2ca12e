package mysql8

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// timedLabels are a part of Django's suite with its mix of DDL, introspection and queries.
var timedLabels = []string{"schema", "migrations.test_operations", "migrations.test_executor", "introspection", "queries", "aggregation", "expressions", "lookup"}

const timedTestsMin = 1000 // catches a suite that does not start

// TestDjangoTime runs the same tests on each server in turn, with a sync for each commit. Panda must not take longer.
func TestDjangoTime(t *testing.T) {
	testenv.BenchOnly(t)
	mysqld.Home(t, "apps-suites") // a skip inside the namespaces would look like a pass
	if !isSealed(t) {
		return
	}
	options := []string{"--skip-log-bin", "--innodb-buffer-pool-size=128M", "--innodb-log-file-size=128M", "--innodb-flush-log-at-trx-commit=1"}
	panda := mysqld.StartPanda(t, t.TempDir(), append(options, "--panda-mysql-version=8.4")...)
	mysql := mysqld.StartMySQL84(t, t.TempDir(), options...)
	timeDjango(t, mysql, "lookup") // Python compiles Django in its first run
	var ratios []float64
	for range 3 {
		ours, got := timeDjango(t, panda, timedLabels...)
		theirs, want := timeDjango(t, mysql, timedLabels...)
		t.Logf("panda passes %d tests in %.1f s, MySQL %d in %.1f s", len(got), ours.Seconds(), len(want), theirs.Seconds())
		if missed := slices.DeleteFunc(want, func(name string) bool { return slices.Contains(got, name) }); len(missed) > 0 || len(got) < timedTestsMin {
			t.Fatalf("the times are not comparable; passed only on MySQL: %q", missed)
		}
		ratios = append(ratios, ours.Seconds()/theirs.Seconds())
	}
	slices.Sort(ratios)
	if t.Logf("time relative to MySQL: %.2f (%.2f-%.2f)", ratios[1], ratios[0], ratios[2]); ratios[1] > 1 {
		t.Error("want at most 1.0")
	}
}

func timeDjango(t *testing.T, s *mysqld.Server, labels ...string) (took time.Duration, passed []string) {
	file := filepath.Join(t.TempDir(), "passed")
	if err := os.WriteFile(file, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	start := time.Now()
	passed, output := suite{name: "django"}.run(t, file, s, labels...)
	if len(passed) == 0 {
		t.Fatalf("no test has passed:\n%s", output)
	}
	return time.Since(start), passed
}
