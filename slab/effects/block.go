package effects

import (
	"sync"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects/record"
)

const (
	// blockBytes is the size of a block: large enough that a burst needs few blocks, and small enough to fit in a
	// core's cache.
	blockBytes = 256 << 10
	// blockValuesMax bounds the pinned values of a block, and so the size of a Chunk. A single value may exceed it.
	blockValuesMax = 1 << 20
	// blocksKept is the number of preallocated blocks: 2 MiB, or one huge page.
	blocksKept = 8
	// recordRoom is an upper bound on a record's size without its key and value.
	recordRoom = 64
)

// block holds complete records. Large values stay pinned in the store.
type block struct {
	memory     []byte // the I/O buffer, with room for a header; nil if block.bytes was allocated separately
	kept       bool   // the block is one of the preallocated blocks
	bytes      []byte
	values     []largeValue
	valueBytes int64
	records    int
	pieces     [][]byte // the records and their large values in order, for readers
}

// largeValue is a value that stays pinned until all readers have read it.
type largeValue struct {
	record int // offset of its record in block.bytes
	at     int // offset in block.bytes at which the value belongs
	pinned slab.Pinned
}

// blocks is the pool of unused blocks. The first blocksKept blocks share one allocation, and always return to
// blocks.free. More blocks are needed during bursts. With many loops they are needed all the time, since each loop has
// one block in the open group and one in the group being read. The pool keeps such extra blocks while it has room;
// otherwise every group would allocate them under a shard lock.
type blocks struct {
	memory func(bytes int, stays bool) []byte
	loops  int
	mu     sync.Mutex
	free   []*block
	more   []*block // extra blocks; this list and blocks.free together hold at most blocksKept, or two per loop
}

// prepare preallocates the first blocks, so that no loop has to allocate them under a shard lock.
func (p *blocks) prepare() {
	memory := p.memory(blocksKept*blockBytes, true)
	clear(memory)
	for ; len(memory) > 0; memory = memory[blockBytes:] {
		b := newBlock(memory[:blockBytes:blockBytes])
		b.kept = true
		p.free = append(p.free, b)
	}
}

// take returns an empty block with room for at least the given number of bytes.
func (p *blocks) take(need int) *block {
	if need > blockBytes-record.HeadRoom { // only a protocol's state or a container can be this large
		return &block{bytes: make([]byte, 0, need)}
	}
	if b := p.kept(); b != nil {
		return b
	}
	return newBlock(p.memory(blockBytes, false)) // allocate without the lock, which other loops need too
}

// The method `kept` returns a block from the pool, or nil if the pool is empty.
func (p *blocks) kept() *block {
	p.mu.Lock()
	defer p.mu.Unlock()
	list := &p.free
	if len(*list) == 0 {
		list = &p.more
	}
	n := len(*list) - 1
	if n < 0 {
		return nil
	}
	b := (*list)[n]
	(*list)[n] = nil
	*list = (*list)[:n]
	return b
}

func newBlock(memory []byte) *block {
	return &block{memory: memory, bytes: memory[record.HeadRoom:record.HeadRoom]}
}

// give returns blocks to the pool.
func (p *blocks) give(list []*block) {
	for _, b := range list {
		clear(b.values)
		clear(b.pieces)
		*b = block{memory: b.memory, kept: b.kept, bytes: b.bytes[:0], values: b.values[:0], pieces: b.pieces[:0]}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, b := range list {
		switch {
		case b.kept:
			p.free = append(p.free, b)
		case b.memory != nil:
			p.more = append(p.more, b)
		}
	}
	if room := max(blocksKept, 2*p.loops) - len(p.free); room < len(p.more) {
		clear(p.more[room:])
		p.more = p.more[:room]
	}
}

// chunk returns the block as a Chunk. It computes the checksums of the records with pinned values.
func (b *block) chunk() record.Chunk {
	at := 0
	for i := range b.values {
		v := &b.values[i]
		b.pieces = append(b.pieces, b.bytes[at:v.at])
		first := len(b.pieces)
		for from := 0; from < v.pinned.Len(); {
			piece := v.pinned.Segment(from)
			b.pieces = append(b.pieces, piece)
			from += len(piece)
		}
		record.Seal(b.bytes[v.record:v.at], b.pieces[first:]...)
		at = v.at
	}
	if at < len(b.bytes) {
		b.pieces = append(b.pieces, b.bytes[at:])
	}
	return record.Chunk{Pieces: b.pieces, Records: b.records, Block: b.memory}
}
