package netio

// The Go runtime tries to preempt a goroutine that has run for 10 ms without being rescheduled. A busy loop's thread is
// often in a system call at that moment. The runtime's monitor then takes its processor away, and scans for other such
// goroutines every 20 µs for at least 1 ms. With two loops that causes 2,000 to 3,400 wake-ups per second, or 3 to 5%
// of the process's CPU time. A loop that yields before its 10 ms are up is never preempted, so the monitor can sleep.
// See docs/decisions/event-loops.md.
const (
	yieldMS = 5 // half of what the runtime allows
	// yieldCheckEvents is the number of events between two clock readings, which cost 30 ns each. A loop that has fewer
	// events than this in 10 ms is idle, so it does not matter if it loses its processor. Events are counted rather
	// than batches, because one batch can take several milliseconds, as when 200 connections send 16 requests each.
	yieldCheckEvents = 8
)

// The type `yielding` decides when a loop yields to the scheduler.
type yielding struct {
	clock  Clock
	lastMS int64
	wait   int // events until the next clock reading
}

// The method `due` counts the events of a batch, and reports whether to yield now.
func (y *yielding) due(events int) bool {
	if y.wait -= events; y.wait > 0 {
		return false
	}
	y.wait = yieldCheckEvents
	now := y.clock.NowMS()
	if now-y.lastMS < yieldMS {
		return false
	}
	y.lastMS = now
	return true
}
