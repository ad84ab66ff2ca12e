package replica

import (
	"testing"
	"time"
)

func TestSyncPausesAfterEachBurst(t *testing.T) {
	var p syncThrottle
	f, now := &follower{sealed: 100, acked: 100}, time.Now()
	for range 3 {
		if p.isPaused(f, now) {
			t.Fatal("the sync paused before it had sent anything")
		}
		f.sealed += burstBytes / copyBytes
		p.endBurstIfFull(f)
		now = now.Add(time.Millisecond)
		if !p.isPaused(f, now) {
			t.Error("the sync continued before the node had applied the burst")
		}
		f.acked = f.sealed
		if !p.isPaused(f, now) || !p.isPaused(f, now.Add(time.Millisecond)) {
			t.Error("the sync did not pause after the burst")
		}
		now = now.Add(2 * time.Millisecond)
	}
}

func TestLargeValueEndsABurst(t *testing.T) {
	var p syncThrottle
	f := &follower{}
	p.isPaused(f, time.Now())
	f.enqueueAs(0, append(newFrame(frameItems), make([]byte, flightMax)...))
	if p.endBurstIfFull(f); !p.isPaused(f, time.Now()) {
		t.Error("the sync continued after a large value")
	}
}
