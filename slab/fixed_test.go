package slab

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

// tryPut stores a value of the given size, and reports whether it was accepted.
func tryPut(h *Handle, name string, size int, evictable bool) bool {
	k := h.Key(0, []byte(name))
	it, err := h.Reserve(&k, Spec{ValueLen: size, Evictable: evictable})
	if err != nil {
		return false
	}
	l := h.Lock(&k)
	l.Put(it, testStartMS)
	l.Unlock()
	return true
}

// TestCacheBesideFixed checks that non-evictable items can use up to seven eighths of memory, are never evicted, and
// are refused with little work once that share is full. The cache must keep accepting items, with no more work than in
// a store where all items are evictable.
func TestCacheBesideFixed(t *testing.T) {
	const limit, sets = 32 << 20, 50_000
	for _, percent := range []int{0, 50, 120} {
		s := newStore(t, Config{LimitBytes: limit, Loops: 1, Evict: true})
		h := s.Handle(0)
		fixed := 0
		for bytes := 0; bytes < limit/100*percent; fixed++ {
			size := 200 + fixed%1000
			if bytes += size + 40; !tryPut(h, fmt.Sprint("fixed ", fixed), size, false) {
				break
			}
		}
		if percent > 90 {
			refuseMore(t, s)
		}
		r, refused := rand.New(rand.NewPCG(1, 2)), 0
		_, chunks := looks(s, func() {
			for range sets {
				if !tryPut(h, fmt.Sprint("cache ", r.IntN(1_000_000)), 50+r.IntN(450), true) {
					refused++
				}
			}
		})
		if refused > 0 || chunks > 20*sets {
			t.Errorf("%d %%: %d of %d sets were refused; %d chunks were scanned", percent, refused, sets, chunks)
		}
		for i := range fixed {
			if get(h, fmt.Sprint("fixed ", i), testStartMS) == nil {
				t.Fatalf("%d %%: item %d of %d is missing", percent, i, fixed)
			}
		}
		if n, least := s.Stats().Items-int64(fixed), max(limit/100*(60-percent)/500, 3000); n < int64(least) {
			t.Errorf("%d %%: the cache has %d items", percent, n)
		}
	}
}

// refuseMore tries to store non-evictable items after their share is full. After a few failed searches, the rest must
// be refused without a search until the next tick.
func refuseMore(t *testing.T, s *Store) {
	t.Helper()
	h := s.Handle(0)
	if st := s.Stats(); st.UsedBytes < st.LimitBytes/100*80 {
		t.Errorf("refused while %d bytes are used", st.UsedBytes)
	}
	for range failedSearchesMax {
		tryPut(h, "more", 30_000, false)
	}
	if _, chunks := looks(s, func() {
		for range 1000 {
			tryPut(h, "again", 30_000, false)
		}
	}); chunks > 0 {
		t.Errorf("1000 refusals scanned %d chunks", chunks)
	}
}

// TestFixedItemsFillMemory checks that without a cache, non-evictable items can use all memory, and can reuse it after
// a flush.
func TestFixedItemsFillMemory(t *testing.T) {
	for _, noCache := range []bool{true, false} {
		s := newStore(t, Config{LimitBytes: 8 << 20, Loops: 1, Evict: true, NoCache: noCache})
		h := s.Handle(0)
		fill := func(prefix string) (n int) {
			for tryPut(h, fmt.Sprint(prefix, n), 1000, false) {
				n++
			}
			return n
		}
		n := fill("a")
		if used := s.Stats().UsedBytes; noCache && used < 8<<20*95/100 {
			t.Errorf("refused while %d bytes are used", used)
		}
		s.FlushAll()
		if again := fill("b"); again < n*9/10 {
			t.Errorf("no cache %v: %d items, after a flush %d", noCache, n, again)
		}
	}
}
