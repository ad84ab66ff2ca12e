package childrace

import (
	"os"
	"os/exec"
	"sync"
	"testing"
)

// TestChild passes, although the process that it starts has a race.
func TestChild(t *testing.T) {
	if os.Getenv("CHILD") == "" {
		t.Setenv("CHILD", "1")
		exec.Command(os.Args[0]).Run()
		return
	}
	var n int
	var other sync.WaitGroup
	other.Go(func() { n++ })
	n++
	other.Wait()
}
