package forward

import (
	"sync/atomic"

	"github.com/pandabeardb/panda/cluster/link"
)

// publishBytesMax limits the total size of the messages that one loop has sent and other nodes have not confirmed yet.
// It is twice Redis's default output buffer limit for a subscriber.
const publishBytesMax = 64 << 20

// publication is a message on its way to the other nodes. No session waits for it.
type publication struct {
	batch   link.Batch
	bytes   int64
	pending *atomic.Int64
}

// Wake implements link.Waker: every node has answered or failed.
func (p *publication) Wake(int) { p.pending.Add(-p.bytes) }

// Publish sends a message from a script or transaction to the subscribers on the other nodes, and does not wait for
// delivery. `command` is PUBLISH or SPUBLISH. Publish must be called on the given loop. If too many bytes are already
// in flight, it sends nothing and returns false.
func (c *Cluster) Publish(loop int, command string, channel, message []byte) bool {
	l, others := c.loops[loop], c.env.Others()
	if l.publishing.Load() > publishBytesMax {
		return false
	}
	text := c.appendOwnRequest(nil, command, channel, message)
	p := &publication{bytes: int64(len(text) * len(others)), pending: &l.publishing}
	l.publishing.Add(p.bytes)
	p.batch.Waker = p
	p.batch.Begin()
	for _, id := range others {
		client := l.client(id)
		client.Send(&link.Call{Batch: &p.batch}, link.Target{Protocol: uint8(Redis2), Stream: uint32(Redis2) * streamsOf, Anywhere: true}, text)
		client.Flush()
	}
	if p.batch.End() {
		p.Wake(0)
	}
	return true
}
