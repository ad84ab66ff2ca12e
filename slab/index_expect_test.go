package slab

import (
	"fmt"
	"testing"
)

// restoreItems restores the items in a range of numbers, and checks that all exist.
func restoreItems(t *testing.T, s *Store, from, to int) {
	t.Helper()
	h := s.Handle(0)
	for i := from; i < to; i++ {
		k := h.Key(0, fmt.Append(nil, i))
		if err := restore(h, &k, KindSet, &Past{Stamp: 1<<slotBits | uint64(k.Slot), Value: []byte("v")}); err != nil {
			t.Fatal(err)
		}
	}
	for i := range to {
		k := h.Key(0, fmt.Append(nil, i))
		found := false
		if h.Look(&k, testStartMS, func(Item) { found = true }); !found {
			t.Fatalf("item %d of %d is lost", i, to)
		}
	}
}

func expecting(t *testing.T) *Store {
	t.Helper()
	return newStore(t, Config{LimitBytes: 16 << 20, Shards: 4, Loops: 1, Evict: true})
}

// checkFits checks that no index is much too large, or is left in the middle of a resize.
func checkFits(t *testing.T, s *Store) {
	t.Helper()
	s.Fit()
	for i := range s.shards {
		x := &s.shards[i].index
		if n := bucketsFor(int64(x.items)); x.old.n != 0 || x.cur.n > n+n/fitMargin {
			t.Errorf("shard %d: %d buckets, %d old buckets, for %d items", i, x.cur.n, x.old.n, x.items)
		}
		if n := x.hint.Load().n; n != x.cur.n {
			t.Errorf("shard %d: the hint has %d buckets of %d", i, n, x.cur.n)
		}
	}
	if free := s.segments.count; free >= 2*segsPerRun {
		t.Errorf("%d segments are kept", free)
	}
}

// TestExpect checks that indexes do not grow after a correct estimate, and shrink after one that was too high.
func TestExpect(t *testing.T) {
	const items = 20_000
	for _, estimate := range []int64{-1 << 40, 0, 100, items, 1 << 40} {
		s := expecting(t)
		s.Expect(estimate)
		before := s.shards[0].index.cur.n
		if estimate <= 0 && s.shards[0].index.expected != segBuckets {
			t.Errorf("estimate %d: %d buckets are expected", estimate, s.shards[0].index.expected)
		}
		restoreItems(t, s, 0, items)
		if after := s.shards[0].index.cur.n; estimate == items && after != before {
			t.Errorf("%d items: %d buckets became %d", estimate, before, after)
		}
		checkFits(t, s)
		restoreItems(t, s, items, items+1)
	}
}

// TestExpectLater checks that a non-empty index grows to the expected size in one step, but never to more than twice
// its current size.
func TestExpectLater(t *testing.T) {
	const items = 20_000
	for _, first := range []int{items * 3 / 5, items / 3} {
		s := expecting(t)
		s.Expect(1)
		restoreItems(t, s, 0, first)
		before := s.shards[0].index.cur.n
		s.Expect(items)
		restoreItems(t, s, first, items)
		x := &s.shards[0].index
		want := bucketsFor(items / 4)
		if first > items/2 && want > 2*before {
			t.Fatalf("the index has %d buckets, and must still grow to %d", before, want)
		}
		if x.cur.n != want {
			t.Errorf("estimate after %d items: %d buckets, want %d", first, x.cur.n, want)
		}
		checkFits(t, s)
	}
}

// TestExpectTooMuch checks that an overestimate makes an index at most twice as large as it needs to be.
func TestExpectTooMuch(t *testing.T) {
	const items = 20_000
	s := expecting(t)
	s.Expect(1)
	restoreItems(t, s, 0, items/2)
	s.Expect(1 << 40)
	restoreItems(t, s, items/2, items)
	if n, most := s.shards[0].index.cur.n, 2*bucketsFor(items/4); n > most {
		t.Errorf("%d buckets, want %d at most", n, most)
	}
}

// TestExpectLittleMemory checks that an estimate never takes memory that items need.
func TestExpectLittleMemory(t *testing.T) {
	s := newStore(t, Config{LimitBytes: 8 << 20, Shards: 4, Loops: 1, Evict: true})
	h := s.Handle(0)
	for i := range 100_000 {
		k := h.Key(0, fmt.Append(nil, i))
		if err := restore(h, &k, KindSet, &Past{Stamp: 1<<slotBits | uint64(k.Slot), Marks: MarkEvictable, Value: make([]byte, 100)}); err != nil {
			t.Fatal(err)
		}
		if i%1000 == 0 {
			s.Expect(1 << 30)
		}
	}
	st := s.Stats()
	const most = 9 // allows a fifth more than the index needs
	if st.Evictions == 0 || st.IndexBytes > st.LimitBytes/most {
		t.Errorf("%d evictions, %d bytes of index", st.Evictions, st.IndexBytes)
	}
	checkFits(t, s)
}

// TestExpectOfEmptyShards checks that empty indexes take only a bounded share of memory at once, and reach the expected
// size by growing.
func TestExpectOfEmptyShards(t *testing.T) {
	s := newStore(t, Config{LimitBytes: 64 << 20, Shards: 4, Loops: 1})
	s.Expect(1 << 40)
	if st := s.Stats(); st.IndexBytes > st.LimitBytes/expectShare+runSize || st.IndexBytes < st.LimitBytes/expectShare/2 {
		t.Errorf("%d bytes of index, the limit is %d", st.IndexBytes, st.LimitBytes)
	}
	if x := &s.shards[0].index; x.expected <= x.cur.n {
		t.Errorf("%d buckets are expected, %d exist", x.expected, x.cur.n)
	}
}

// TestResizeFreesSpare checks that a fully allocated index keeps no spare segments.
func TestResizeFreesSpare(t *testing.T) {
	s := expecting(t)
	for i := range s.shards {
		x := &s.shards[i].index
		x.spare = append(x.spare, s.takeSegment())
	}
	s.Expect(20_000)
	used := 0
	for i := range s.shards {
		x := &s.shards[i].index
		if used += len(x.cur.segs); len(x.spare) != 0 {
			t.Errorf("shard %d: %d segments are spare", i, len(x.spare))
		}
	}
	if all := len(s.segments.runs) * segsPerRun; used+s.segments.count != all {
		t.Errorf("%d segments are used, %d are free, of %d", used, s.segments.count, all)
	}
}
