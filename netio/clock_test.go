package netio

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unsafe"
)

// TestSystemClockIgnoresWallClock steps the wall clock by an hour in either direction, and checks that only monotonic
// time counts.
func TestSystemClockIgnoresWallClock(t *testing.T) {
	if start := NewSystemClock().(*systemClock).start; !strings.Contains(start.String(), " m=") {
		t.Fatalf("the start has no monotonic reading: %v", start)
	}
	for _, step := range []time.Duration{time.Hour, -time.Hour} {
		c := clockFrom(withWall(t, time.Now(), step))
		if passed := c.NowMS() - c.startMS; passed < 0 || passed > time.Minute.Milliseconds() {
			t.Errorf("with the wall clock off by %v, %d ms have passed", step, passed)
		}
	}
}

// withWall returns `now` with its wall time moved and its monotonic reading unchanged. The time package offers no way
// to do that.
func withWall(t *testing.T, now time.Time, step time.Duration) time.Time {
	const wallSecondShift = 30 // in a Time's first word, if it has a monotonic reading
	moved := now
	*(*uint64)(unsafe.Pointer(&moved)) += uint64(int64(step/time.Second) << wallSecondShift)
	if moved.Sub(now) != 0 || moved.Round(0).Sub(now.Round(0)) != step {
		t.Fatalf("the layout of time.Time has changed: %v became %v", now, moved)
	}
	return moved
}

// TestSystemClockCounts checks that the clock starts at the Unix time and advances with elapsed time.
func TestSystemClockCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now().UnixMilli()
		c := NewSystemClock()
		for passed := int64(0); passed < 5000; passed += 17 {
			if got := c.NowMS(); got != start+passed {
				t.Fatalf("after %d ms the clock has advanced by %d", passed, got-start)
			}
			<-time.After(17 * time.Millisecond) // fake time inside the synctest bubble
		}
	})
}
