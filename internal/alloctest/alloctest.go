package alloctest

import (
	"runtime"
	"testing"

	"github.com/pandabeardb/panda/internal/invariant"
)

// Runs is how many times each attempt calls the measured function.
const Runs = 200

// attempts is the number of measurements before a check fails. The runtime and exiting goroutines allocate
// occasionally, whereas an allocation in the measured code shows up in every attempt. A garbage collection between
// attempts gives those goroutines time to exit; the attempts alone may take less than a millisecond.
const attempts = 5

// Zero fails t unless f allocates nothing at all.
func Zero(t testing.TB, name string, f func()) {
	t.Helper()
	AtMost(t, name, 0, f)
}

// AtMost fails t if f exceeds the given number of allocations per call.
func AtMost(t testing.TB, name string, most int, f func()) {
	t.Helper()
	SkipUnderRace(t)
	var got uint64
	for range attempts {
		if got = count(f); got <= uint64(most*Runs) {
			return
		}
		runtime.GC()
	}
	t.Errorf("%s: %d allocations in %d calls, want at most %d per call", name, got, Runs, most)
}

// SkipUnderRace skips t in race builds, and says why.
func SkipUnderRace(t testing.TB) {
	t.Helper()
	if invariant.On {
		t.Skip("allocation gate skipped: the race detector itself allocates")
	}
}

// count returns the allocations of Runs calls of f.
func count(f func()) uint64 {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	f()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for range Runs {
		f()
	}
	runtime.ReadMemStats(&after)
	return after.Mallocs - before.Mallocs
}
