package slab

import (
	"fmt"
	"slices"
	"testing"
)

// A scan of one bucket at a time never uses scanSmallest.
func TestScanInOneStepEqualsScanByBucket(t *testing.T) {
	h := newStore(t, Config{LimitBytes: 8 << 20, Shards: 4, Loops: 1}).Handle(0)
	scan := func(buckets int) (keys []string) {
		for cursor, done := uint64(0), false; !done; done = cursor == 0 {
			cursor = h.Scan(0, cursor, testStartMS+10, buckets, false, func(it Item) { keys = append(keys, string(it.Key())) })
		}
		slices.Sort(keys)
		return keys
	}
	for i := range 250 { // enough for the indexes to grow
		set(t, h, fmt.Sprint("live", i), nil, Spec{})
		set(t, h, fmt.Sprint("expired", i), nil, Spec{ExpiresAtMS: testStartMS + 1})
		if got, want := scan(1<<20), scan(1); !slices.Equal(got, want) || len(got) != i+1 {
			t.Fatalf("%d keys: got %q, want %q", i+1, got, want)
		}
	}
}
