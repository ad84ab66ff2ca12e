package slab

import (
	"fmt"
	"testing"
)

// A tierReplay restores cache items into a recovering store that has a tier.
type tierReplay struct {
	t    *testing.T
	s    *Store
	tier *shelf
	seq  uint64
}

func newTierReplay(t *testing.T) *tierReplay {
	s, tier := tierStore(t, 8<<20, 1<<30, quietRules)
	s.SetRecovering(true)
	return &tierReplay{t: t, s: s, tier: tier}
}

// apply restores one change for each of `count` keys with a prefix.
func (r *tierReplay) apply(kind Kind, prefix string, count, size int, expiresAtMS int64) {
	r.t.Helper()
	h, value := r.s.Handle(0), make([]byte, size)
	for i := range count {
		r.seq++
		k := h.Key(0, fmt.Append(nil, prefix, i))
		past := &Past{Stamp: r.seq<<slotBits | uint64(k.Slot), Marks: MarkEvictable, Value: value, Spec: Spec{ExpiresAtMS: expiresAtMS}}
		if err := restore(h, &k, kind, past); err != nil {
			r.t.Fatalf("%s: %v", k.Bytes, err)
		}
	}
}

// live returns how many of `count` keys with a prefix exist.
func (r *tierReplay) live(prefix string, count int) (n int) {
	h := r.s.Handle(0)
	for i := range count {
		k := h.Key(0, fmt.Append(nil, prefix, i))
		h.Look(&k, testStartMS, func(Item) { n++ })
	}
	return n
}

func TestRecoveryWithTierAwaitsLaterTouches(t *testing.T) {
	r := newTierReplay(t)
	sizes := map[string]int{"small": 10, "medium": 4000, "large": 150_000}
	const count = 100
	for prefix, size := range sizes {
		r.apply(KindSet, prefix, count, size, testStartMS-1)
	}
	r.apply(KindSet, "other", 4000, 4000, 0)
	for ref, v := range r.tier.values {
		if holds, _ := r.s.TierHolds(v.head, v.key, ref); !holds {
			t.Fatalf("compaction would drop %s", v.key)
		}
	}
	for prefix := range sizes {
		r.apply(KindTouch, prefix, count, 0, 0)
		if n := r.live(prefix, count); n != count {
			t.Errorf("%s: %d of %d items are left", prefix, n, count)
		}
	}
	if n := r.tier.kinds[TierShort]; n > 0 {
		t.Errorf("%d values are in pages that are never compacted", n)
	}
}

func TestRecoveryWithTierKeepsSmallItems(t *testing.T) {
	r := newTierReplay(t)
	const count = 30_000 // a third of the memory
	r.apply(KindSet, "small", count, 50, 0)
	r.apply(KindSet, "medium", 4000, 4000, 0)
	r.apply(KindSet, "large", 100, 150_000, 0)
	if n := r.live("small", count); n != count || r.s.Stats().Evictions > 0 {
		t.Errorf("%d of %d items are left, and %d were evicted", n, count, r.s.Stats().Evictions)
	}
	r.apply(KindSet, "more", 4*count, 50, 0)
	if r.s.Stats().Evictions == 0 || !r.s.recovers.Load() {
		t.Errorf("with too many small items: %d evictions, recovering %t", r.s.Stats().Evictions, r.s.recovers.Load())
	}
}

func TestRecoveryWithSmallerTierDropsExpiredValuesFirst(t *testing.T) {
	r := newTierReplay(t)
	const count = 1000
	r.tier.most = 4 * count
	r.apply(KindSet, "live", count, 4000, 0)
	r.apply(KindSet, "expired", 10*count, 4000, testStartMS-1)
	r.apply(KindSet, "later", 2*count, 4000, 0)
	if n := r.live("live", count); n != count || r.tier.dropped > 0 {
		t.Errorf("%d of %d items are left, and the tier has dropped %d values", n, count, r.tier.dropped)
	}
}
