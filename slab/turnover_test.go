package slab

import (
	"fmt"
	"testing"
)

// A scan does not evict items that are read repeatedly. Items that are no longer read are evicted once new items have
// taken most of the limit.
func TestHotItemsAreEvictedOnceIdle(t *testing.T) {
	s := newStore(t, Config{LimitBytes: 8 << 20, Loops: 1, Evict: true})
	h := s.Handle(0)
	const n, size = 5000, 800 // half of the limit
	now, next := int64(testStartMS), 0
	read := func() (found int) {
		for i := range n {
			if get(h, fmt.Sprint("hot", i), now) != nil {
				found++
			}
		}
		return found
	}
	// scan stores other items that fill half of the limit, over ten seconds.
	scan := func() {
		now += 10_000
		h.Tick(now)
		for range (4 << 20) / size {
			set(t, h, fmt.Sprint("cold", next), value(uint64(next), size), Spec{Evictable: true})
			next++
		}
	}
	for i := range n {
		set(t, h, fmt.Sprint("hot", i), value(uint64(i), size), Spec{Evictable: true})
	}
	for range 5 {
		read()
		read()
		scan()
	}
	if found := read(); found < n*9/10 {
		t.Errorf("%d of %d items survive the scans", found, n)
	}
	for range 8 {
		scan()
	}
	if found := read(); found > n/10 {
		t.Errorf("%d of %d items still exist long after their last read", found, n)
	}
}

func TestTurnover(t *testing.T) {
	var v turnover
	const limit = 8 * turnoverParts
	if v.idleMax(5) != accessMask {
		t.Error("an item counts as idle before memory has turned over once")
	}
	const each = 10 // seconds per part
	for part := range uint32(2 * turnoverParts) {
		for range limit / turnoverParts {
			v.take(limit, part*each)
		}
		// idleMax counts from the sixth-newest timestamp. The newest is this part's, so the result spans five intervals.
		if got := v.idleMax(part * each); part >= turnoverIdle-1 && got != (turnoverIdle-1)*each {
			t.Errorf("part %d: %d s", part, got)
		}
	}
	for range 2 * limit {
		v.take(limit, 1000)
	}
	if got := v.idleMax(1000); got != idleMin {
		t.Errorf("idleMax is %d s after a turnover within one second", got)
	}
}
