package eval

import (
	"testing"
	"time"
)

func TestNamedLockDeadlock(t *testing.T) {
	var l UserLocks
	for id, name := range []string{"a", "b", "c"} {
		l.TryAcquire(name, uint64(id), time.Time{})
	}
	if l.Await("b", 0) || l.Await("c", 1) {
		t.Error("a chain counts as a deadlock")
	}
	if !l.Await("A", 2) {
		t.Error("a cycle does not count as a deadlock")
	}
	if l.Await("", 1); l.Await("a", 2) {
		t.Error("a wait that has ended still counts")
	}
}
