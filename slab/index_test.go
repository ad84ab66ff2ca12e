package slab

import (
	"math/rand/v2"
	"testing"
)

// TestIndexThatStarvesLosesNothing checks that a resize that runs out of memory stops between home buckets, and that
// all items can still be found.
func TestIndexThatStarvesLosesNothing(t *testing.T) {
	s := newStore(t, Config{LimitBytes: 8 << 20, Loops: 1, Shards: 4})
	starved := 0
	for seed := range uint64(20) {
		r := rand.New(rand.NewPCG(seed, 5))
		x := &index{store: s, cur: s.newTable(256)}
		give := func(n int) (segs []uint32) {
			for range n {
				segs = append(segs, s.takeSegment())
			}
			return segs
		}
		x.spare = give(256 / segBuckets)
		var hashes []uint64
		for len(hashes) < 256*bucketSlots*loadNum/loadDen {
			if h := r.Uint64(); x.insert(h, uint64(1000+len(hashes))) {
				hashes = append(hashes, h)
			}
		}
		for x.start(x.nextSize(), nil); x.old.n != 0; x.move(1) {
			if !x.starved {
				continue
			}
			starved++
			for i, h := range hashes {
				if x.locate(h, ref(1000+i)) == nil {
					t.Fatalf("seed %d: one of %d items is lost", seed, len(hashes))
				}
			}
			x.start(0, give(1))
		}
		for i, h := range hashes {
			x.remove(h, x.locate(h, ref(1000+i)))
		}
		x.shrink()
		for _, seg := range x.spare {
			s.freeSegment(seg)
		}
	}
	if starved == 0 {
		t.Error("no index ran out of segments")
	}
}

// TestIndexIsNotGrownTwice checks that if two loops try to grow the same index, the second does not grow it again at
// once.
func TestIndexIsNotGrownTwice(t *testing.T) {
	s := newStore(t, Config{LimitBytes: 8 << 20, Loops: 1, Shards: 4})
	x := &s.shards[0].index
	x.items = x.grow
	x.start(x.nextSize(), []uint32{s.takeSegment(), s.takeSegment()})
	want := x.grow
	if x.growLater(); x.grow != want {
		t.Errorf("the index grows at %d items, not at %d", x.grow, want)
	}
	x.items = 0
}
