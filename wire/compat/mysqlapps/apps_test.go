package mysqlapps

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
)

var (
	rewrite        = flag.Bool("rewrite", false, "ask MySQL 5.7 about the fixed applications, and rewrite "+disputedFile)
	statementCount = flag.Int("statements", 0, "the statements that a search compares")
	timeMax        = flag.Duration("for", 0, "start no application after this time")
	effort         = flag.Int("effort", 8000, "how many statements the shrinker may run per finding; 0 prints only the finding's last statement")
	pathCount      = flag.Int("paths", 4, "on how many of panda's paths each application runs; the uncached one always does, and the others take turns")
	only           = flag.String("only", "", "shrink these findings or disputed statements, as in \"12:340 17:25\", and run nothing else")
)

const (
	fixedApplications = 16
	// gateApplications is how many of them run outside the long tier.
	gateApplications = 2
	// disputedFile lists the statements of the fixed applications on which the originals disagree.
	disputedFile = "testdata/disputed.txt"
	// shownMax bounds the findings of one kind that are printed for an application. They usually have one cause.
	shownMax = 1
	// progressStep is the number of statements after which a search logs its progress, which -v shows at once.
	progressStep = 25_000
)

func findingName(seed uint64, step int) string { return fmt.Sprint(seed, ":", step) }

// report shrinks each finding and prints a script for it. It fails the test unless the shrunk script shows a known
// difference, and returns the reasons for the known ones.
func (b *bench) report(t *testing.T, seed uint64, findings []*finding) (reasons []string) {
	shown := map[difference]int{}
	for _, f := range findings {
		name := findingName(seed, f.step)
		if shown[f.difference] == shownMax {
			fmt.Printf("-- %s likewise: %.100s\n", name, f.last())
			continue
		}
		if *effort == 0 || !f.shrink(*effort) {
			f.script = f.script[len(f.script)-1:]
		} else if reason := b.explainShrunk(f); reason != "" {
			reasons = append(reasons, reason)
			fmt.Printf("-- %s is known: %s\n%s", name, reason, f)
			continue
		}
		t.Fail()
		shown[f.difference]++
		fmt.Printf("-- %s %s", name, f)
	}
	return reasons
}

// TestFixedApplications needs only MySQL 5.5.9, because the differences that 5.7 explains are recorded in a file.
func TestFixedApplications(t *testing.T) {
	b := newBench(t, *rewrite)
	listed, err := os.ReadFile(disputedFile)
	if err != nil && !*rewrite {
		t.Fatal(err)
	}
	list := "# MySQL 5.7 or a named rule explains these differences from 5.5.9: SEED:STEP, a digest of the statement and of panda's outcome, the difference, and the statement's start.\n"
	for seed := range uint64(fixedApplications) {
		if seed == gateApplications && !testenv.Long() && !*rewrite {
			break
		}
		v := b.judge(generate(seed, false))
		for _, f := range slices.Concat(v.disputed, v.findings) { // a finding fails the test unless its shrunk script is known
			list += disputedLine(seed, f)
		}
		b.report(t, seed, slices.DeleteFunc(v.findings, func(f *finding) bool {
			known := strings.Contains(string(listed), "\n"+disputedLine(seed, f))
			return !*rewrite && f.reference == b.original && known
		}))
	}
	if *rewrite && !t.Failed() {
		if err := os.WriteFile(disputedFile, []byte(list), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// disputedLine identifies a statement, together with all compared parts of panda's outcome.
func disputedLine(seed uint64, f *finding) string {
	s := f.last()
	text := fmt.Append(nil, s, f.got.code)
	if !s.advisory {
		text = fmt.Append(text, " ", f.got.digest)
	}
	if s.counted {
		text = fmt.Append(text, " ", f.got.affected, f.got.insertID)
	}
	for _, r := range f.got.state {
		text = fmt.Append(text, " ", r.digest)
	}
	return fmt.Sprintf("%s %08x %s: %.70s\n", findingName(seed, f.step), digest(text)>>32, f.difference, s)
}

func TestNewApplications(t *testing.T) {
	testenv.LongOnly(t)
	search(t, newBench(t, true), testenv.PinnedSeed(t, 39332397), 1_000_000)
}

// generate returns an application that the bench can judge.
func (b *bench) generate(seed uint64) application {
	if b.mysql8 {
		return generateForMySQL8(seed)
	}
	return generate(seed, true)
}

// search compares applications from consecutive seeds.
func search(t *testing.T, b *bench, first uint64, statements int) {
	if *only != "" {
		for _, name := range strings.Fields(*only) {
			shrinkNamed(t, b, name)
		}
		return
	}
	count := *statementCount
	if count == 0 {
		count = testenv.Scale(0, statements)
	}
	var judged, failed, findings int
	explained := map[string]int{}
	start, seed := time.Now(), first
	for ; judged < count && (*timeMax == 0 || time.Since(start) < *timeMax); seed++ {
		v := b.judge(b.generate(seed))
		for _, reason := range b.report(t, seed, v.findings) {
			explained[reason]++
			findings--
		}
		judged, failed, findings = judged+v.judged, failed+v.failed, findings+len(v.findings)
		for reason, n := range v.explained {
			explained[reason] += n
		}
		if judged/progressStep > (judged-v.judged)/progressStep {
			t.Logf("%d statements compared; to continue from here, set PANDA_TEST_SEED=%d", judged, seed+1)
		}
	}
	for _, reason := range slices.Sorted(maps.Keys(explained)) {
		fmt.Printf("%6d %s\n", explained[reason], reason)
	}
	fmt.Printf("seeds %d to %d: %d statements compared, of which %d fail; %d findings\n", first, seed-1, judged, failed, findings)
}

func shrinkNamed(t *testing.T, b *bench, name string) {
	var seed uint64
	var step int
	if _, err := fmt.Sscanf(name, "%d:%d", &seed, &step); err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	app := b.generate(seed)
	app.script = history(app.script, step)
	v := b.judge(app)
	for _, f := range v.disputed {
		f.witness = nil
	}
	b.report(t, seed, slices.DeleteFunc(append(v.findings, v.disputed...), func(f *finding) bool { return f.step != step }))
}

// The binary protocol sends only as many bytes as the reported type has. MySQL's types are too narrow here.
func TestPreparedChoicesKeepUnsignedValues(t *testing.T) {
	b := newBench(t, false)
	script := []*statement{{node: seq("CREATE TABLE side (a TINYINT UNSIGNED, b SMALLINT UNSIGNED, c INT UNSIGNED, n TINYINT) SELECT 255 a, 65535 b, 4294967295 c, 1 n")},
		{node: seq("SELECT GREATEST(a, n), LEAST(b, b), GREATEST(c, b), IF(n, a, n), COALESCE(c, n) FROM side"), readOnly: true}}
	for _, p := range b.others {
		if got := p.run(script, 1, true)[0]; !slices.Contains(got.text, "255|65535|4294967295|255|4294967295|") {
			t.Errorf("%s: %q", p, got.text)
		}
	}
}
