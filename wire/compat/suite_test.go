package compat

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
)

const (
	suiteLimit = 5 * time.Minute  // for one file; the slowest takes 25 s on an idle machine
	suiteTrial = 20 * time.Second // time limit for a file that need not pass; some of those wait for a reply that never comes
)

// A suiteFile is a line of testdata/suite.txt.
type suiteFile struct {
	name     string
	standing string // pass or never
	reason   string // for "never", the reason; for "pass", a skip that the file is allowed to report
}

// readSuiteList reads testdata/suite.txt.
func readSuiteList(t *testing.T) (files []suiteFile) {
	t.Helper()
	f, err := os.Open("testdata/suite.txt")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for lines := bufio.NewScanner(f); lines.Scan(); {
		line := strings.TrimSpace(lines.Text())
		if line == "" || line[0] == '#' {
			continue
		}
		name, rest, _ := strings.Cut(line, " ")
		standing, reason, _ := strings.Cut(strings.TrimSpace(rest), " ")
		if !slices.Contains([]string{"pass", "never"}, standing) || standing != "pass" && reason == "" {
			t.Fatalf("testdata/suite.txt: %q needs a status, and a reason unless it passes", line)
		}
		files = append(files, suiteFile{name, standing, strings.TrimSpace(reason)})
	}
	return files
}

// slowSuiteFiles are left to the long tier: they load the machine for seconds, or depend on its speed.
var slowSuiteFiles = strings.Fields(`00-startup binary binary-extstore chunked-extstore chunked-items extstore extstore-buckets extstore-jbod
	getset idle-timeout issue_163 item_size_max lru-crawler lru-maintainer maxconns restart watcher`)

// TestSuite runs memcached's own tests, unchanged, against panda. A file passes if it runs all its planned assertions,
// and none of them fails or is skipped. The long tier also runs the files that need not pass, and prints their results.
func TestSuite(t *testing.T) {
	t.Parallel()
	perl := tool(t, "perl")
	source := peer(t, "memcached-1.6.18", "t")
	work := suiteWork(t, source)
	all := testenv.Long()

	listed := map[string]bool{}
	for _, file := range readSuiteList(t) {
		listed[file.name] = true
		if file.standing != "pass" && !all {
			continue
		}
		t.Run(file.name, func(t *testing.T) {
			if slices.Contains(slowSuiteFiles, file.name) {
				testenv.LongOnly(t)
			}
			t.Parallel()
			result := runSuiteFile(t, perl, work, file)
			if result.racedWithFlush() {
				t.Logf("first attempt: %s", result.tail())
				result = runSuiteFile(t, perl, work, file)
			}
			switch {
			case file.standing != "pass":
				t.Logf("%s (%s): %s", file.standing, file.reason, result.summary())
			case !result.passed():
				t.Errorf("%s\n%s", result.summary(), result.tail())
			}
		})
	}
	present, err := filepath.Glob(filepath.Join(source, "*.t"))
	if err != nil || len(present) == 0 {
		t.Fatalf("no tests in %s (%v)", source, err)
	}
	for _, path := range present {
		if name := strings.TrimSuffix(filepath.Base(path), ".t"); !listed[name] {
			t.Errorf("testdata/suite.txt does not name %s", name)
		}
	}
}

// suiteWork creates the folder in which memcached's tests run. It holds the folders t and doc of memcached's source,
// and stand-ins for the two programs that the tests start.
func suiteWork(t *testing.T, source string) string {
	t.Helper()
	work := t.TempDir()
	for _, name := range []string{"t", "doc"} {
		if err := os.Symlink(filepath.Join(filepath.Dir(source), name), filepath.Join(work, name)); err != nil {
			t.Fatal(err)
		}
	}
	// The real timedrun kills its child after a timeout. Here the function `run` does that instead.
	if err := os.WriteFile(filepath.Join(work, "timedrun"), []byte("#!/bin/sh\nshift\nexec \"$@\"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	extra := ""
	p := subject(t, v1618)
	if p.original { // a release build of the original refuses -o relaxed_privileges
		extra = "set -- $(echo \"$*\" | sed 's/-o relaxed_privileges//')\n"
	}
	standIn(t, work, "memcached-debug", p, extra)
	return work
}

// A suiteResult holds the results that a test file reported in the Test Anything Protocol.
type suiteResult struct {
	output    string
	err       error
	planned   int // -1: no plan
	succeeded int
	failed    int
	skipped   []string
	took      time.Duration
}

var (
	tapPlan = regexp.MustCompile(`^1\.\.(\d+)(.*)$`)
	tapLine = regexp.MustCompile(`^(not )?ok\b(.*)$`)
	tapSkip = regexp.MustCompile(`(?i)# *skip`)
	tapTODO = regexp.MustCompile(`(?i)# *todo`)
)

// parseTAP reads a test file's output.
func parseTAP(text string) suiteResult {
	r := suiteResult{output: text, planned: -1}
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\r\n")
		if m := tapPlan.FindStringSubmatch(line); m != nil {
			r.planned, _ = strconv.Atoi(m[1])
			if tapSkip.MatchString(m[2]) {
				r.skipped = append(r.skipped, line)
			}
		}
		m := tapLine.FindStringSubmatch(line)
		switch {
		case m == nil:
		case tapSkip.MatchString(m[2]):
			r.skipped = append(r.skipped, line)
			r.succeeded++
		case m[1] == "" || tapTODO.MatchString(m[2]):
			r.succeeded++
		default:
			r.failed++
		}
	}
	return r
}

// suiteEnvironment returns this process's environment, plus the suite's variables that a file needs. It skips the test
// if the file's requirements are not met.
func suiteEnvironment(t *testing.T, name string) (variables []string) {
	t.Helper()
	for _, v := range os.Environ() {
		name, _, _ := strings.Cut(v, "=")
		if !strings.HasPrefix(name, "T_MEMD_") && !slices.Contains([]string{"SSL_TEST", "RUN_SASL_TESTS", "VALGRIND_TEST", "PARALLEL"}, name) {
			variables = append(variables, v)
		}
	}
	switch {
	case strings.HasPrefix(name, "ssl_"): // for other files, this variable would make the whole test use TLS
		if exec.Command(tool(t, "perl"), "-e", "use IO::Socket::SSL").Run() != nil {
			t.Skip("not installed (wire/compat/install-peers.sh says why): perl's IO::Socket::SSL")
		}
		return append(variables, "SSL_TEST=1")
	case strings.Contains(name, "sasl"):
		tool(t, "saslpasswd2")
		return append(variables, "RUN_SASL_TESTS=1")
	}
	return variables
}

// fixedPorts is the file that needs the ports 11211 to 11272, even if they are in use.
const fixedPorts = "issue_67"

func runSuiteFile(t *testing.T, perl, work string, file suiteFile) suiteResult {
	t.Helper()
	began := time.Now()
	words := []string{perl, filepath.Join("t", file.name+".t")}
	if file.name == fixedPorts {
		network, err := ownNetwork(perl)
		if err != nil {
			t.Skipf("the ports 11211 to 11272 need their own network namespace: %v", err)
		}
		words = append(network, words...)
	}
	command := exec.Command(words[0], words[1:]...)
	command.Dir = work
	command.Env = suiteEnvironment(t, file.name)
	limit := suiteLimit
	if file.standing != "pass" {
		limit = suiteTrial
	}
	text, err := run(t, command, limit)
	r := parseTAP(text)
	r.err, r.took = err, time.Since(began)
	if file.standing == "pass" && file.reason != "" {
		r.skipped = slices.DeleteFunc(r.skipped, func(s string) bool { return strings.Contains(s, file.reason) })
	}
	return r
}

func (r suiteResult) passed() bool {
	return r.err == nil && r.planned > 0 && r.succeeded == r.planned && r.failed == 0 && len(r.skipped) == 0
}

// racedWithFlush reports whether the only failure is the one that flush-all.t can have by chance. That file schedules a
// flush that takes effect when the next second begins, and expects to read an item before then.
func (r suiteResult) racedWithFlush() bool {
	exit, exited := errors.AsType[*exec.ExitError](r.err)
	return exited && exit.ExitCode() == 1 && confession(r.output) == "" &&
		r.failed == 1 && r.succeeded == r.planned-1 && len(r.skipped) == 0 &&
		strings.Contains(r.output, "not ok 13 - foo == '1234'\n") && strings.Contains(r.output, "got: 'END")
}

func (r suiteResult) summary() string {
	return fmt.Sprintf("planned %d, passed %d, failed %d, skipped %q, error %v, %.1f s",
		r.planned, r.succeeded, r.failed, r.skipped, r.err, r.took.Seconds())
}

// tail returns the part of the output that describes the failure.
func (r suiteResult) tail() string {
	var kept []string
	for line := range strings.Lines(r.output) {
		if line = strings.TrimSpace(line); !tapLine.MatchString(line) || strings.HasPrefix(line, "not ") {
			kept = append(kept, fmt.Sprintf("%.160s\n", line))
		}
	}
	const most = 60
	return strings.Join(kept[max(0, len(kept)-most):], "")
}

// TestSuiteParser checks that the parser detects every way in which a file can fail.
func TestSuiteParser(t *testing.T) {
	check := func(text string, want bool) {
		t.Helper()
		if got := parseTAP(text); got.passed() != want {
			t.Errorf("%q: passed is %v: %s", text, !want, got.summary())
		}
	}
	check("1..2\nok 1\nok 2 - b\n", true)
	check("ok 1\n1..1\n", true)
	check("1..1\nnot ok 1 - x # TODO later\n", true)
	check("1..2\nok 1\n", false)
	check("1..1\nok 1\nok 2\n", false)
	check("1..2\nok 1\nnot ok 2\n", false)
	check("ok 1\n", false)
	check("", false)
	check("1..0 # SKIP no such thing\n", false)
	check("1..2\nok 1\nok 2 # skip not here\n", false)
}
