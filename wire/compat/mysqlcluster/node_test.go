package mysqlcluster

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A node that still ran after Pause could begin the next statement, whose outcome would then be unknown.
func TestPauseWaitsForAllThreads(t *testing.T) {
	n := New(t, Options{}).Add()
	n.Start()
	for range 200 {
		n.Pause()
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", n.Pid()))
		if len(threads) == 0 {
			t.Fatal("the node has no threads")
		}
		for _, thread := range threads {
			if status, err := os.ReadFile(thread); err == nil && !strings.Contains(string(status), "T (stopped)") {
				t.Fatalf("a thread has not stopped:\n%.100s", status)
			}
		}
		n.Resume()
	}
}
