package overload

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/invariant"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// hangAfter is a timeout whose only purpose is to catch hangs.
const hangAfter = 3 * time.Minute

// capMemory limits the heap of the servers that the test starts, as a cgroup of capMB megabytes would.
func capMemory(t *testing.T, capMB int) {
	if _, err := os.Stat("/proc/self/status"); err != nil || invariant.On {
		t.Skip("needs Linux, and a build without the race detector, which uses extra memory")
	}
	const programMB = 30
	t.Setenv("GOMEMLIMIT", fmt.Sprint((capMB-programMB)*9/10, "MiB"))
}

// timeLimit is the processor time that a request may take in the long tier. If the cost is linear, a full packet
// takes up to 30 s on a busy machine, much of it for garbage collection near the memory limit. If the cost is quadratic,
// it takes many minutes.
const timeLimit = time.Minute

// measure runs a request, and checks the process's peak memory. The long tier also checks the request's processor time.
func measure(t *testing.T, pid, capMB int, request func()) {
	t.Helper()
	os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", pid), []byte("5"), 0) // resets the peak, if the kernel supports that
	done := make(chan struct{})
	defer close(done)
	go endRunaway(pid, done)
	spent := mysqld.Spent(t, pid, request)
	peak := peakMB(t, pid)
	t.Logf("%.2f s, %d MB", spent.Seconds(), peak)
	if peak > capMB {
		t.Errorf("the process took %d MB of %d", peak, capMB)
	}
	if testenv.Long() && spent > timeLimit {
		t.Errorf("the request took %v of processor time", spent)
	}
}

// endRunaway makes a process print its stacks and exit if it uses far too much CPU time before the channel `done` is
// closed.
func endRunaway(pid int, done <-chan struct{}) {
	ticksMax := testenv.Scale(700, 7000) // clock ticks of 10 ms
	ticks := func() (user int) {
		stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		if fields := strings.Fields(string(stat)); len(fields) > 13 {
			fmt.Sscan(fields[13], &user)
		}
		return user
	}
	for start := ticks(); ticks()-start < ticksMax; {
		select {
		case <-done:
			return
		case <-time.After(200 * time.Millisecond):
		}
	}
	syscall.Kill(pid, syscall.SIGQUIT)
}

func peakMB(t *testing.T, pid int) int {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	var kb int
	if _, err := fmt.Sscan(rest, &kb); err != nil {
		t.Fatal("the process has ended")
	}
	return kb >> 10
}

// codeOf returns the server's error code: 0 for no error, -1 for a broken connection.
func codeOf(err error) int {
	var refused *mysqld.Error
	switch {
	case err == nil:
		return 0
	case errors.As(err, &refused):
		return refused.Code
	}
	return -1
}

// The function `numbered` joins n copies of a text, each with its number in place of #.
func numbered(n int, text, separator string) string {
	var b strings.Builder
	for i := range n {
		if i > 0 {
			b.WriteString(separator)
		}
		b.WriteString(strings.ReplaceAll(text, "#", fmt.Sprint(i)))
	}
	return b.String()
}
