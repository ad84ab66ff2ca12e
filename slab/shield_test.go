package slab

import (
	"fmt"
	"testing"
)

// If the cache is already full when its shield is enabled, it makes room for Redis keys gradually, a little with each
// of its own writes.
func TestShieldedCacheLeavesItsExcessGradually(t *testing.T) {
	const limit, size = 32 << 20, 1000
	s := newStore(t, Config{LimitBytes: limit, Loops: 1, Evict: true})
	h, stored := s.Handle(0), 0
	store := func(count int) {
		for end := stored + count; stored < end; stored++ {
			if !tryPut(h, fmt.Sprint("item ", stored), size, true) {
				t.Fatalf("item %d was refused", stored)
			}
		}
	}
	store(2 * limit / size)
	s.SetShield(ShieldCache)
	if full := s.Stats().Items; h.Admit(1<<20) || s.Stats().Items != full {
		t.Errorf("a key was admitted, or has caused evictions: %d of %d items are left", s.Stats().Items, full)
	}
	for round := range 100 {
		before := s.Stats().Items
		if store(100); s.Stats().Items < before-300 {
			t.Fatalf("round %d: the cache has shrunk from %d to %d items", round, before, s.Stats().Items)
		}
		h.Tick(testStartMS)
	}
	if !h.Admit(limit/16) || s.Stats().Items < limit/size*3/4 {
		t.Errorf("the keys have no room, or the cache has only %d items", s.Stats().Items)
	}
}
