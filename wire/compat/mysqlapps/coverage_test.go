package mysqlapps

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// coveredPackages are in disk/sql. The applications must reach coverageMin percent of the statements of each.
var coveredPackages = []string{"planner", "executor", "dml", "programs"}

const coverageMin = 85

// TestCoverage runs applications of both personalities on a panda that is built with coverage instrumentation. It leaves
// the profile in .cache/mysqlapps.cover, where go tool cover shows what the generator does not reach yet.
func TestCoverage(t *testing.T) {
	testenv.LongOnly(t)
	goTool := func(args ...string) string {
		cmd := exec.Command("go", args...)
		cmd.Dir = testenv.Root(t)
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("go %s: %v\n%s", args, err, out)
		}
		return string(out)
	}
	program, counters := filepath.Join(t.TempDir(), "panda"), t.TempDir()
	const main = "./appliance/cmd/panda" // must be instrumented, since it writes the counters
	goTool("build", "-cover", "-coverpkg="+main+",./disk/sql/"+strings.Join(coveredPackages, ",./disk/sql/"), "-ldflags=-s -w", "-o", program, main)
	t.Setenv("PANDA_TEST_BINARY", program)
	t.Setenv("GOCOVERDIR", counters)

	for _, b := range []*bench{newBench(t, false), newMySQL8Bench(t)} {
		paths := append(b.others, b.plain)
		for seed := range uint64(testenv.Scale(0, 150)) {
			paths[seed%uint64(len(paths))].run(b.generate(seed).script, 0, false)
		}
		b.plain.running.Stop()
	}

	goTool("tool", "covdata", "textfmt", "-i", counters, "-o", filepath.Join(".cache", "mysqlapps.cover"))
	report := goTool("tool", "covdata", "percent", "-i", counters)
	for _, name := range coveredPackages {
		found := regexp.MustCompile(`/sql/` + name + `\s+coverage: ([0-9.]+)%`).FindStringSubmatch(report)
		if found == nil {
			t.Fatalf("no coverage figure for %s:\n%s", name, report)
		}
		t.Logf("%s: %s %%", name, found[1])
		if percent, _ := strconv.ParseFloat(found[1], 64); percent < coverageMin {
			t.Errorf("the applications reach less than %d %% of %s", coverageMin, name)
		}
	}
}
