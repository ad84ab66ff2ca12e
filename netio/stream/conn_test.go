package stream

import (
	"testing"
	"time"
	"unsafe"
)

// afterStep returns `now` as it would be read after a step of the system clock: with the same monotonic reading.
func afterStep(t *testing.T, now time.Time, step time.Duration) time.Time {
	const wallSecondShift = 30 // in a Time's first word
	moved := now
	*(*uint64)(unsafe.Pointer(&moved)) += uint64(int64(step/time.Second) << wallSecondShift)
	if !moved.Equal(now) || moved.UnixNano()-now.UnixNano() != int64(step) {
		t.Fatalf("the layout of time.Time has changed: %v became %v", now, moved)
	}
	return moved
}

func TestIdleTimeoutIgnoresClockSteps(t *testing.T) {
	var c Conn
	since := time.Now()
	c.idleSince.Store(monotonicNS(since))
	c.IdleTimeout(10 * time.Minute)
	for _, step := range []time.Duration{0, 2 * time.Hour, -2 * time.Hour} {
		for idle, want := range map[time.Duration]bool{time.Second: false, 10 * time.Minute: true} {
			if got := c.overdue(afterStep(t, since.Add(idle), step)); got != want {
				t.Errorf("idle for %v, with a step of %v: overdue is %v", idle, step, got)
			}
		}
	}
}
