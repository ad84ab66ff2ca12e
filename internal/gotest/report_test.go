package main

import (
	"bytes"
	"os/exec"
	"strings"
	"testing"
)

// wantReport feeds events to a report, and compares its whole output.
func wantReport(t *testing.T, events, want string) {
	t.Helper()
	var got bytes.Buffer
	newReport(&got).read(strings.NewReader(events))
	if got.String() != want {
		t.Errorf("printed %q, want %q", got.String(), want)
	}
}

func TestSkipsAreNamed(t *testing.T) {
	wantReport(t, `{"Action":"start","Package":"p"}
{"Action":"run","Package":"p","Test":"TestA"}
{"Action":"output","Package":"p","Test":"TestA","Output":"=== RUN   TestA\n"}
{"Action":"output","Package":"p","Test":"TestA","Output":"    a_test.go:5: no such program\n"}
{"Action":"output","Package":"p","Test":"TestA","Output":"--- SKIP: TestA (0.00s)\n"}
{"Action":"skip","Package":"p","Test":"TestA","Elapsed":0}
{"Action":"output","Package":"p","Test":"TestB","Output":"=== RUN   TestB\n"}
{"Action":"skip","Package":"p","Test":"TestB"}
{"Action":"output","Package":"p","Output":"PASS\n"}
{"Action":"output","Package":"p","Output":"ok  \tp\t0.1s\n"}
{"Action":"pass","Package":"p","Elapsed":0.1}
`, "SKIPPED: p TestA: a_test.go:5: no such program\nSKIPPED: p TestB: no reason given\nok  \tp\t0.1s\n")
}

func TestSummary(t *testing.T) {
	wantReport(t, `{"Action":"pass","Package":"p","Test":"TestA/part","Elapsed":4}
{"Action":"pass","Package":"p","Test":"TestA","Elapsed":4}
{"Action":"pass","Package":"p","Test":"TestB","Elapsed":12.5}
{"Action":"output","Package":"p","Test":"TestC","Output":"    c_test.go:5: runs in make test-long\n"}
{"Action":"skip","Package":"p","Test":"TestC"}
`, "slow:  12.5s p TestB\nslow:   4.0s p TestA\nleft to make test-long: 1\n")
}

func TestPassesAreQuiet(t *testing.T) {
	wantReport(t, `{"Action":"output","Package":"p","Test":"TestA","Output":"    a_test.go:5: a log\n"}
{"Action":"pass","Package":"p","Test":"TestA"}
{"Action":"output","Package":"p","Output":"ok  \tp\t(cached)\n"}
{"Action":"pass","Package":"p"}
{"Action":"output","Package":"q","Output":"?   \tq\t[no test files]\n"}
{"Action":"skip","Package":"q"}
`, "ok  \tp\t(cached)\n?   \tq\t[no test files]\n")
}

func TestCrashBetweenTestsIsPrinted(t *testing.T) {
	wantReport(t, `{"Action":"output","Package":"p","Test":"TestA","Output":"--- PASS: TestA (0.00s)\n"}
{"Action":"output","Package":"p","Test":"TestA","Output":"fatal error: fault\n"}
{"Action":"pass","Package":"p","Test":"TestA"}
{"Action":"output","Package":"q","Test":"TestB","Output":"--- PASS: TestB (0.00s)\n"}
{"Action":"pass","Package":"q","Test":"TestB"}
{"Action":"output","Package":"p","Output":"FAIL\tp\t0.1s\n"}
{"Action":"fail","Package":"p"}
{"Action":"output","Package":"q","Output":"FAIL\tq\t0.1s\n"}
{"Action":"fail","Package":"q"}
`, "FAIL\tp\t0.1s\n--- PASS: TestA (0.00s)\nfatal error: fault\nFAIL\tq\t0.1s\n")
}

func TestFailuresArePrinted(t *testing.T) {
	wantReport(t, `{"ImportPath":"q","Action":"build-output","Output":"q/q.go:3: undefined: x\n"}
{"ImportPath":"q","Action":"build-fail"}
{"Action":"output","Package":"p","Test":"TestA","Output":"    a_test.go:5: wrong\n"}
{"Action":"output","Package":"p","Test":"TestA","Output":"--- FAIL: TestA (0.00s)\n"}
{"Action":"fail","Package":"p","Test":"TestA"}
{"Action":"output","Package":"p","Test":"TestHangs","Output":"panic: test timed out\n"}
{"Action":"output","Package":"p","Output":"FAIL\tp\t0.1s\n"}
{"Action":"fail","Package":"p"}
no event at all
`, "q/q.go:3: undefined: x\n    a_test.go:5: wrong\n--- FAIL: TestA (0.00s)\nFAIL\tp\t0.1s\npanic: test timed out\nno event at all\n")
}

// TestExitCode checks that failures reach the exit code, so that `make` stops.
func TestExitCode(t *testing.T) {
	if out, err := exec.Command("go", "run", ".", "-run", "TestReason", ".").CombinedOutput(); err != nil || !strings.Contains(string(out), "ok  \t") {
		t.Errorf("a test that passes: %v, %s", err, out)
	}
	if out, err := exec.Command("go", "run", ".", "./nowhere").CombinedOutput(); err == nil {
		t.Errorf("a package that does not exist: no error, %s", out)
	}
}

func TestReason(t *testing.T) {
	if got := reason([]string{"=== RUN   TestA\n", "    one\n", "    two\n", "--- SKIP\n"}); got != "one two" {
		t.Errorf("%q", got)
	}
}
