package replica

import (
	"log/slog"
	"testing"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// TestLongCommandNeedsNoFullCopy checks that one command's changes may exceed the limits of both queues.
func TestLongCommandNeedsNoFullCopy(t *testing.T) {
	n := newStepped(t, 1, 3)
	piece := set(n.store, 5, "a", string(make([]byte, 1<<20)))
	var group record.Chunk
	for range max(queueMax, waitingMax)>>20 + 2 {
		group.Pieces = append(group.Pieces, piece)
	}
	n.queue.Take(1, []record.Chunk{group})
	n.sender.drain()
	if f := n.sender.follower(3); f.failed || int64(f.bytes) < group.Size() {
		t.Errorf("the follower has failed: %v; %d of %d bytes wait for it", f.failed, f.bytes, group.Size())
	}
}

// TestFrameAboveTheLinksLimit checks that a frame is not queued if the other node would refuse it each time.
func TestFrameAboveTheLinksLimit(t *testing.T) {
	f := &follower{sender: &sender{ownership: &ownership{}, env: &Env{Log: slog.New(slog.DiscardHandler)}}}
	if f.enqueue(make([]byte, link.LengthMax+1)); !f.failed { // only the header is touched
		t.Error("the frame is queued")
	}
}
