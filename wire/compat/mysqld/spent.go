package mysqld

import (
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// Spent returns the CPU time that a process uses while the given function runs.
func Spent(t testing.TB, pid int, do func()) time.Duration {
	t.Helper()
	before := processorTime(t, pid)
	do()
	return processorTime(t, pid) - before
}

// processorTime reads the CPU clock of a process. The clock includes the time of threads that have ended.
func processorTime(t testing.TB, pid int) time.Duration {
	const schedulerClock = 2 // CPUCLOCK_SCHED, in the encoding of Linux's clock_getcpuclockid
	var now unix.Timespec
	if err := unix.ClockGettime(int32(^pid<<3|schedulerClock), &now); err != nil {
		t.Fatal(err)
	}
	return time.Duration(now.Nano())
}
