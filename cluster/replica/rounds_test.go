package replica

import (
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/slab/effects/record"
)

func setOf(seq uint64, slot uint16, size int) []byte {
	return record.Append(nil, &record.Record{Kind: record.KindSet, Stamp: seq<<slotBits | uint64(slot), Key: []byte("a"), Value: make([]byte, size)})
}

// TestBacklogReturnsNothingAfterGap checks that the backlog returns either all the changes that a replica lacks, or none.
func TestBacklogReturnsNothingAfterGap(t *testing.T) {
	var c backlog
	var slots slotSet
	var from [route.Slots]uint64
	slots.add(7)
	for seq := range uint64(200) {
		c.add(setOf(seq+1, 7, backlogPiece))
	}
	if got := c.appendSince(nil, &slots, &from); len(got) != 0 {
		t.Errorf("got %d bytes of later changes, although the first change was dropped", len(got))
	}
	from[7] = 199
	if got := c.appendSince(nil, &slots, &from); len(got) < backlogPiece {
		t.Error("the last change is missing")
	}
}

// TestLongChangesAreNotKept checks that the backlog does not keep very large changes. A slot would stay closed while a
// 1 GB change was sent to the other replicas.
func TestLongChangesAreNotKept(t *testing.T) {
	var c backlog
	var slots slotSet
	var from [route.Slots]uint64
	slots.add(7)
	for seq, size := range []int{1, backlogBytes, 1} {
		c.add(setOf(uint64(seq+1), 7, size))
		if got := c.appendSince(nil, &slots, &from); seq > 0 && (len(got) != 0 || c.gone[7] != 2) {
			t.Errorf("%d bytes would be sent, and changes up to sequence %d were dropped", len(got), c.gone[7])
		}
	}
	from[7] = 2
	if got := c.appendSince(nil, &slots, &from); len(got) == 0 {
		t.Error("the changes after the long change are missing")
	}
}

// TestBacklogMemoryMatchesItsCount checks that the backlog uses no more memory than it counts. Large buffers must not be
// kept for small changes.
func TestBacklogMemoryMatchesItsCount(t *testing.T) {
	var c backlog
	for i := range uint64(1000) {
		size := backlogPiece
		if i%100 == 0 {
			size = backlogBytes / 2
		}
		c.add(setOf(i+1, 7, size))
	}
	memory := 0
	for _, piece := range c.pieces {
		memory += cap(piece)
	}
	if memory > 2*backlogBytes {
		t.Errorf("the backlog counts %d bytes, but uses %d", c.bytes, memory)
	}
}
