package effects

import (
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/slab"
)

// TestFlushWithoutReaders checks that flushing a database buffers nothing if there is no reader.
func TestFlushWithoutReaders(t *testing.T) {
	store := newStore(t, 1)
	s, h := New(store, Config{Loops: 1}), store.Handle(0)
	set(t, h, "key", []byte("value"), slab.Spec{})
	var x slab.Held
	h.LockEvery(&x)
	if err := x.FlushDatabases(testNowMS, 0); err != nil {
		t.Error(err)
	}
	x.Unlock()
	if n := s.Pending(); n != 0 {
		t.Errorf("%d bytes are pending without a reader", n)
	}
}

// TestFlushSoonDoesNotWait checks that FlushSoon does not wait for a command that keeps its group open.
func TestFlushSoonDoesNotWait(t *testing.T) {
	store := newStore(t, 1)
	s, h := New(store, Config{Loops: 1}), store.Handle(0)
	q := NewQueue(1<<20, nil)
	s.Follow(q)
	var x slab.Held
	h.LockEvery(&x)
	if err := x.FlushDatabases(testNowMS, 0); err != nil {
		t.Error(err)
	}
	if s.FlushSoon() {
		t.Error("half of a command was delivered")
	}
	x.Unlock()
	if _, records, _ := q.Next(); !s.FlushSoon() || records != nil {
		t.Error("the group is not closed")
	}
	if _, records, _ := q.Next(); records == nil {
		t.Error("nothing was delivered")
	}
}

// TestFlushEventuallyWithOverlappingCommands lets each of two loops begin a command before the other one's has ended.
func TestFlushEventuallyWithOverlappingCommands(t *testing.T) {
	store := newStore(t, 2)
	s := New(store, Config{Loops: 2})
	s.Follow(NewQueue(1<<20, nil))
	begin := func(loop uint16) {
		s.BeginAtomic(loop, false)
		set(t, store.Handle(int(loop)), "key", []byte("value"), slab.Spec{})
	}
	group, running := s.Open(), uint16(0)
	begin(running)
	defer func() { s.EndAtomic(running) }()
	testenv.Await(t, "the group to be delivered", func() bool {
		s.FlushEventually()
		begin(1 - running)
		s.EndAtomic(running)
		running = 1 - running
		return s.Given() >= group
	})
}
