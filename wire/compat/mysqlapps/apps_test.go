package mysqlapps

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
)

var (
	rewrite        = flag.Bool("rewrite", false, "ask MySQL 5.7 about the fixed applications, and rewrite "+disputedFile)
	statementCount = flag.Int("statements", 0, "the statements that TestNewApplications compares")
	timeMax        = flag.Duration("for", 0, "start no application after this time")
	unshrunk       = flag.Bool("unshrunk", false, "print only the last statement of each finding")
	only           = flag.String("only", "", "shrink these findings or disputed statements, as in \"12:340 17:25\", and run nothing else")
)

const (
	fixedApplications = 16
	// disputedFile lists the statements of the fixed applications on which the originals disagree.
	disputedFile = "testdata/disputed.txt"
	// shownMax bounds the findings of one kind that are printed for an application. They usually have one cause.
	shownMax = 2
)

func findingName(seed uint64, step int) string { return fmt.Sprint(seed, ":", step) }

// report fails the test for each finding, and prints a script for it.
func report(t *testing.T, seed uint64, findings []*finding) {
	shown := map[difference]int{}
	for _, f := range findings {
		t.Fail()
		if shown[f.difference]++; shown[f.difference] > shownMax {
			continue
		}
		if *unshrunk || !f.shrink() {
			f.script = f.script[len(f.script)-1:]
		}
		fmt.Printf("-- %s %s", findingName(seed, f.step), f)
	}
}

// TestFixedApplications needs only MySQL 5.5.9, because 5.7's part is on file.
func TestFixedApplications(t *testing.T) {
	b := newBench(t, *rewrite)
	listed, err := os.ReadFile(disputedFile)
	if err != nil && !*rewrite {
		t.Fatal(err)
	}
	list := "# MySQL 5.7 contradicts 5.5.9 on these statements: SEED:STEP, how panda differs from 5.5.9, and the statement's start.\n"
	for seed := range uint64(fixedApplications) {
		v := b.judge(generate(seed, false))
		for _, f := range v.disputed {
			list += fmt.Sprintf("%s %s: %.70s\n", findingName(seed, f.step), f.difference, f.script[len(f.script)-1])
		}
		report(t, seed, slices.DeleteFunc(v.findings, func(f *finding) bool {
			return !*rewrite && f.reference == b.original && strings.Contains(string(listed), "\n"+findingName(seed, f.step)+" ")
		}))
	}
	if *rewrite {
		if err := os.WriteFile(disputedFile, []byte(list), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func TestNewApplications(t *testing.T) {
	testenv.LongOnly(t)
	b := newBench(t, true)
	if *only != "" {
		for _, name := range strings.Fields(*only) {
			shrinkNamed(t, b, name)
		}
		return
	}
	count := *statementCount
	if count == 0 {
		count = testenv.Scale(0, 1_000_000)
	}
	var judged, failed, known, disputed, findings int
	start, first := time.Now(), testenv.Seed(t)
	seed := first
	for ; judged < count && (*timeMax == 0 || time.Since(start) < *timeMax); seed++ {
		v := b.judge(generate(seed, true))
		report(t, seed, v.findings)
		judged, failed, known, disputed, findings = judged+v.judged, failed+v.failed, known+v.known, disputed+len(v.disputed), findings+len(v.findings)
	}
	fmt.Printf("seeds %d to %d: %d statements compared, of which %d fail; %d known differences, %d disputed, %d findings\n",
		first, seed-1, judged, failed, known, disputed, findings)
}

func shrinkNamed(t *testing.T, b *bench, name string) {
	var seed uint64
	var step int
	if _, err := fmt.Sscanf(name, "%d:%d", &seed, &step); err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	app := generate(seed, true)
	app.script = history(app.script, step)
	v := b.judge(app)
	for _, f := range v.disputed {
		f.witness = nil
	}
	report(t, seed, slices.DeleteFunc(append(v.findings, v.disputed...), func(f *finding) bool { return f.step != step }))
}
