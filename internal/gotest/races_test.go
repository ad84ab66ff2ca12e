package main

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

func TestRaceInAChildProcessFailsTheRun(t *testing.T) {
	testenv.Slow(t)
	if _, err := exec.LookPath("cc"); err != nil {
		t.Skip("the race detector needs a C compiler")
	}
	t.Setenv("CGO_ENABLED", "1")
	out, err := exec.Command("go", "run", ".", "-race", "-count", "1", "./testdata/childrace").CombinedOutput()
	if err == nil || !strings.Contains(string(out), "ok  \t") || !strings.Contains(string(out), "WARNING: DATA RACE") {
		t.Errorf("%v, %s", err, out)
	}
}
