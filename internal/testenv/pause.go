package testenv

import (
	"os"
	"syscall"
	"testing"
)

// Pause sends SIGSTOP to a running child process, and waits until all its threads have stopped. The threads keep running
// until one of them handles the signal, so on a busy machine a server can answer requests for several more milliseconds.
func Pause(t testing.TB, child *os.Process) {
	t.Helper()
	var status syscall.WaitStatus
	err := child.Signal(syscall.SIGSTOP)
	for err == nil && !status.Stopped() || err == syscall.EINTR {
		_, err = syscall.Wait4(child.Pid, &status, syscall.WUNTRACED, nil)
	}
	if err != nil {
		t.Fatalf("pausing process %d: %v", child.Pid, err)
	}
}
