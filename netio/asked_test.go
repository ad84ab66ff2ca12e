package netio

import (
	"math"
	"testing"
	"time"
)

// TestAlarmWait checks that a distant deadline, such as that of BLPOP q 9999999999, does not fire the alarm at once.
func TestAlarmWait(t *testing.T) {
	const nowMS = 1_800_000_000_000
	for atMS, want := range map[int64]time.Duration{
		nowMS - 1: 0, nowMS + 20: 20 * time.Millisecond, nowMS + 9_999_999_999_000: time.Hour, math.MaxInt64: time.Hour,
	} {
		if got := alarmWait(atMS, nowMS); got != want {
			t.Errorf("a deadline in %d ms: the timer waits %v, want %v", atMS-nowMS, got, want)
		}
	}
}
