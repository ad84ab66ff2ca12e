package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// event holds the relevant fields of one line of go test -json.
type event struct {
	Action, Package, Test, Output string
	Elapsed                       float64 // seconds
}

// report prints a readable summary of test events.
type report struct {
	to      io.Writer
	outputs map[testName][]string // output of the tests that have not ended
	passed  map[string][]string   // for each package, the output of its last test, if that test passed or was skipped
	slow    []event               // top-level tests that took at least slowSeconds
	tiers   map[string]int        // for each other tier, the number of tests that were skipped because they belong to it
}

const (
	slowSeconds = 3
	slowListed  = 15
)

// otherTier matches the skip reason that internal/testenv gives for a test of another tier.
var otherTier = regexp.MustCompile(`: runs in (make [a-z-]+)$`)

// resultLine matches the last line that a test writes.
var resultLine = regexp.MustCompile(`--- (PASS|SKIP): `)

// testName identifies a test, or the package itself if test is "".
type testName struct{ pkg, test string }

func newReport(to io.Writer) *report {
	return &report{to: to, outputs: map[testName][]string{}, passed: map[string][]string{}, tiers: map[string]int{}}
}

// read reports events until there are no more.
func (r *report) read(from io.Reader) {
	lines := bufio.NewReader(from)
	for {
		line, err := lines.ReadString('\n')
		if line != "" {
			r.line(line)
		}
		if err != nil {
			r.summarize()
			return
		}
	}
}

// summarize prints the slowest tests, and how many belong to other tiers.
func (r *report) summarize() {
	slices.SortFunc(r.slow, func(a, b event) int { return cmp.Compare(b.Elapsed, a.Elapsed) })
	for _, e := range r.slow[:min(len(r.slow), slowListed)] {
		fmt.Fprintf(r.to, "slow: %5.1fs %s %s\n", e.Elapsed, e.Package, e.Test)
	}
	for _, tier := range slices.Sorted(maps.Keys(r.tiers)) {
		fmt.Fprintf(r.to, "left to %s: %d\n", tier, r.tiers[tier])
	}
}

func (r *report) line(line string) {
	var e event
	if json.Unmarshal([]byte(line), &e) != nil {
		io.WriteString(r.to, line)
		return
	}
	name := testName{e.Package, e.Test}
	if e.Elapsed >= slowSeconds && e.Test != "" && !strings.Contains(e.Test, "/") {
		r.slow = append(r.slow, e)
	}
	switch e.Action {
	case "run":
		delete(r.passed, e.Package)
	case "output":
		r.output(name, e.Output)
	case "build-output":
		io.WriteString(r.to, e.Output)
	case "pass":
		if e.Test == "" {
			r.rest(e.Package)
		}
		r.setAside(name)
	case "skip":
		why := reason(r.outputs[name])
		if tier := otherTier.FindStringSubmatch(why); tier != nil {
			r.tiers[tier[1]]++
		} else if e.Test != "" {
			fmt.Fprintf(r.to, "SKIPPED: %s %s: %s\n", e.Package, e.Test, why)
		}
		r.setAside(name)
	case "fail":
		if e.Test == "" {
			r.afterResult(e.Package)
			r.rest(e.Package)
			return
		}
		io.WriteString(r.to, strings.Join(r.outputs[name], ""))
		delete(r.outputs, name)
	}
}

// The method `output` buffers a test's output, and prints the package's own output at once.
func (r *report) output(name testName, text string) {
	if name.test != "" {
		r.outputs[name] = append(r.outputs[name], text)
	} else if text != "PASS\n" {
		io.WriteString(r.to, text)
	}
}

// setAside removes the output of a test that did not fail, but keeps it until the package's next test begins.
func (r *report) setAside(name testName) {
	r.passed[name.pkg] = r.outputs[name]
	delete(r.outputs, name)
}

// afterResult prints the output of a package's last test if it goes on after the result line. If the process crashes
// between two tests, go test attributes the crash report to the test that has just passed.
func (r *report) afterResult(pkg string) {
	output := r.passed[pkg]
	if at := slices.IndexFunc(output, resultLine.MatchString); at >= 0 && at < len(output)-1 {
		io.WriteString(r.to, strings.Join(output, ""))
	}
}

// The method `rest` prints the output of tests that never ended.
func (r *report) rest(pkg string) {
	var names []testName
	for name := range r.outputs {
		if name.pkg == pkg {
			names = append(names, name)
		}
	}
	slices.SortFunc(names, func(a, b testName) int { return strings.Compare(a.test, b.test) })
	for _, name := range names {
		io.WriteString(r.to, strings.Join(r.outputs[name], ""))
		delete(r.outputs, name)
	}
}

// reason returns a skipped test's output as one line.
func reason(output []string) string {
	var words []string
	for _, line := range output {
		text := strings.TrimSpace(line)
		if text != "" && !strings.HasPrefix(text, "=== ") && !strings.HasPrefix(text, "--- ") {
			words = append(words, text)
		}
	}
	if len(words) == 0 {
		return "no reason given"
	}
	return strings.Join(words, " ")
}
