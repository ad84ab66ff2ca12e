package netio

import (
	"testing"
	"time"
)

// TestShortConnectionsDoNotPostponeTicks connects and disconnects clients between two ticks.
func TestShortConnectionsDoNotPostponeTicks(t *testing.T) {
	p := pace{every: time.Second, quietTicks: restTicks}
	if got := p.next(false); got != idleTicks*time.Second {
		t.Errorf("a server without clients waits %v", got)
	}
	if !p.wake() {
		t.Error("the first client has to wait for a late tick")
	}
	if p.wake() {
		t.Error("the next client postpones the tick")
	}
	for range restTicks {
		if got := p.next(false); got != time.Second {
			t.Fatalf("the tick interval just after the last client is %v", got)
		}
	}
}
