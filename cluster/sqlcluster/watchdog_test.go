package sqlcluster

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestWatchDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stop, answer := make(chan struct{}), make(chan struct{})
		var stalled atomic.Bool
		go watchDisk(stop, func() { <-answer }, stalled.Store)
		after := func(d time.Duration, want bool) {
			t.Helper()
			<-time.After(d) // the time is virtual
			if synctest.Wait(); stalled.Load() != want {
				t.Errorf("stalled: %t", !want)
			}
		}
		after(9*time.Second, false)
		answer <- struct{}{}
		after(probeInterval+9*time.Second, false)
		after(time.Second, true)
		after(time.Minute, true)
		close(answer)
		after(0, false)
		close(stop)
	})
}
