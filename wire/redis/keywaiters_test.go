package redis

import (
	"hash/maphash"
	"slices"
	"strconv"
	"testing"
)

// The keys outnumber the buckets, so some of them share one.
func TestWaitersAreFoundUntilRemoved(t *testing.T) {
	w := newKeyWaiters[int]()
	keysOf := func(i int) []waitKey { // one key is named twice, and one is shared with the next waiter
		return []waitKey{{0, strconv.Itoa(i)}, {0, strconv.Itoa(i)}, {0, strconv.Itoa(i + 1)}, {1, strconv.Itoa(i)}}
	}
	for i := range waitBuckets {
		w.Add(i, keysOf(i), nil)
	}
	for i := range waitBuckets {
		for _, k := range keysOf(i) {
			if got := w.Of(k.DB, []byte(k.Name)); !slices.Contains(got, i) {
				t.Fatalf("%v has the waiters %v, without %d", k, got, i)
			}
		}
		w.Remove(i, keysOf(i), nil)
	}
	for i := range w.buckets {
		if n := w.buckets[i].Load(); n != 0 {
			t.Fatalf("bucket %d still counts %d keys", i, n)
		}
	}
}

func TestLookupOfAnotherKeyTakesNoMutex(t *testing.T) {
	w, other := newKeyWaiters[int](), []byte("other")
	for maphash.Bytes(w.seed, other)%waitBuckets == maphash.String(w.seed, "k")%waitBuckets {
		other = append(other, '+')
	}
	w.Add(1, []waitKey{{0, "k"}}, nil)
	w.mu.Lock() // a lookup that locks would hang
	defer w.mu.Unlock()
	if n := testing.AllocsPerRun(10, func() { w.Of(0, other) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}
