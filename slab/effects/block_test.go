package effects

import (
	"bytes"
	"testing"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// TestBlocksDoNotOverlap checks that blocks from one allocation do not overlap, and that appending past the end of one does
// not overwrite the next.
func TestBlocksDoNotOverlap(t *testing.T) {
	list := takeBlocks(preparedBlocks(), blocksKept)
	for i, b := range list {
		if len(b.memory) != blockBytes || cap(b.memory) != blockBytes || cap(b.bytes) != blockBytes-record.HeadRoom || !b.kept {
			t.Fatalf("block %d: memory %d of %d, room %d, kept %v", i, len(b.memory), cap(b.memory), cap(b.bytes), b.kept)
		}
		_ = append(b.memory, 'x')
		fill := b.memory
		for j := range fill {
			fill[j] = byte(i + 1)
		}
	}
	for i, b := range list {
		if !bytes.Equal(b.memory, bytes.Repeat([]byte{byte(i + 1)}, blockBytes)) {
			t.Errorf("block %d was overwritten through another block", i)
		}
	}
}

// TestBlocksOfManyLoops alternates two groups of blocksKept blocks each. No block may be reallocated, and once all blocks
// have been returned, the pool keeps only the preallocated ones.
func TestBlocksOfManyLoops(t *testing.T) {
	p := preparedBlocks()
	written, open := takeBlocks(p, blocksKept), takeBlocks(p, blocksKept)
	known := map[*block]bool{}
	for _, b := range append(written[:blocksKept:blocksKept], open...) {
		known[b] = true
	}
	for range 10 {
		p.give(written)
		written, open = open, takeBlocks(p, blocksKept)
		for _, b := range open {
			if !known[b] {
				t.Fatal("a block was reallocated")
			}
		}
	}
	p.give(append(written, p.take(2*blockBytes)))
	p.give(open)
	if len(p.free) != blocksKept || len(p.more) != 0 {
		t.Errorf("the pool keeps %d preallocated and %d extra blocks", len(p.free), len(p.more))
	}
	for _, b := range p.free {
		if !b.kept {
			t.Error("the pool keeps a block that was not preallocated")
		}
	}
}

// TestBlocksOfALargeMachine lets each of many loops fill one block in each of two groups, with idle moments between.
func TestBlocksOfALargeMachine(t *testing.T) {
	const loops = 64
	store, err := slab.New(slab.Config{LimitBytes: slab.MinLimit, Loops: loops})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	allocated := 0
	p := &New(store, Config{Loops: loops, Memory: func(bytes int, _ bool) []byte {
		allocated += bytes / blockBytes
		return make([]byte, bytes)
	}}).blocks
	p.prepare()
	for range 3 {
		p.give(takeBlocks(p, 2*loops))
	}
	if allocated != 2*loops {
		t.Errorf("%d blocks were allocated for %d loops", allocated, loops)
	}
}

func preparedBlocks() *blocks {
	p := &blocks{memory: func(bytes int, _ bool) []byte { return make([]byte, bytes) }}
	p.prepare()
	return p
}

func takeBlocks(p *blocks, n int) (list []*block) {
	for range n {
		list = append(list, p.take(recordRoom))
	}
	return list
}
