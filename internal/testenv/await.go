package testenv

import "time"

// awaitMax is long enough for a failover of a cluster on a busy machine, in a race build.
const awaitMax = 3 * time.Minute

// A Failer is a testing.TB, or a script of package testscript.
type Failer interface {
	Fatalf(format string, args ...any)
}

// Await calls `done` until it returns true, and fails the test if that takes three minutes. The pauses between calls
// grow longer over time, so a short wait ends promptly and a long one costs little. The failure message includes the
// results of the `details` functions.
func Await(t Failer, what string, done func() bool, details ...func() string) {
	if h, ok := t.(interface{ Helper() }); ok {
		h.Helper()
	}
	for start := time.Now(); !done(); {
		waited := time.Since(start)
		if waited > awaitMax {
			for _, describe := range details {
				what += "\n" + describe()
			}
			t.Fatalf("timed out waiting for %s", what)
		}
		time.Sleep(min(100*time.Microsecond+waited/10, 100*time.Millisecond+waited/50))
	}
}
