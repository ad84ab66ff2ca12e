package slab

import (
	"strconv"
	"testing"
)

func flushDatabase(t *testing.T, h *Handle) {
	var x Held
	h.LockEvery(&x)
	defer x.Unlock()
	if err := x.FlushDatabases(testStartMS, 0); err != nil {
		t.Fatal(err)
	}
}

func TestMemoryGoesBackAfterAFlush(t *testing.T) {
	s := newStore(t, Config{LimitBytes: 64 << 20, Loops: 1, Evict: true})
	h, v := s.Handle(0), value(1, 1000)
	for range 2 { // released memory is used again
		for i := range 40_000 {
			set(t, h, strconv.Itoa(i), v, Spec{})
		}
		flushDatabase(t, h)
		from := s.NowMS()
		for ms := int64(0); ms < 3*unusedMS; ms += 100 {
			h.Tick(from + ms)
		}
		if items := s.Stats().Items; items != 0 {
			t.Fatalf("%d flushed items are left", items)
		}
		await(t, s, "free memory is released", func(a *arena) bool { return a.backed()<<runShift < 16<<20 })
	}
}

// If the limit is lowered sharply after a flush, the index alone may exceed the limit until ticks have shrunk it.
func TestLowerLimitAfterAFlush(t *testing.T) {
	s := newStore(t, Config{LimitBytes: 64 << 20, Loops: 1, Shards: 4, Evict: true, NoCache: true})
	s.SetPolicy(EveryOther, UnusedFirst)
	h := s.Handle(0)
	for i := range 150_000 {
		set(t, h, strconv.Itoa(i), nil, Spec{})
	}
	flushDatabase(t, h)
	if err := s.SetLimit(MinLimit); err != nil {
		t.Fatal(err)
	}
	for i := range 100 {
		h.Tick(testStartMS + int64(i))
		set(t, h, strconv.Itoa(i), value(1, 10*i), Spec{})
	}
}
