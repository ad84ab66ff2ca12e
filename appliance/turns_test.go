package appliance

import (
	"sync/atomic"
	"testing"
	"time"
)

// TestTurnsEnd checks that the wait covers busy loops, but not idle ones.
func TestTurnsEnd(t *testing.T) {
	turns := &turns{busy: make([]atomic.Uint64, 2)}
	turns.ended()
	turns.busy[1].Store(1)
	ended := make(chan struct{})
	go func() {
		turns.ended()
		close(ended)
	}()
	select {
	case <-ended:
		t.Error("ended did not wait for a busy loop")
	case <-time.After(10 * time.Millisecond): // `ended` is still waiting, as expected
	}
	turns.busy[1].Store(3) // the next turn
	<-ended
	n := startMember(t, "host")
	before := n.turns.busy[0].Load()
	if n.turns.woken(); n.turns.busy[0].Load() == before {
		t.Error("a woken loop has not acknowledged its wakeup")
	}
}
