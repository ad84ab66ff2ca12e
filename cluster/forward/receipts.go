package forward

import (
	"math/rand/v2"
	"sync"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/wire"
)

// The owner asks how much of a tunnel's output has reached the client, before it forgets the elements that the client has
// popped (cluster/replica/receipts.go).

// closedReceiptsMin closed tunnels are remembered, or up to twice as many. The owner asks within milliseconds.
const closedReceiptsMin = 16 << 10

// receipts knows this node's tunnels by their IDs. Its mutex is locked before a tunnel's.
type receipts struct {
	mu                   sync.Mutex
	serial               uint64
	open                 map[uint64]*tunnel
	closed, closedBefore map[uint64]link.Receipt
}

func (x *receipts) add(t *tunnel, self route.NodeID) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.open == nil { // the IDs differ from those of an earlier process
		x.open, x.closed, x.serial = map[uint64]*tunnel{}, map[uint64]link.Receipt{}, rand.Uint64()
	}
	x.serial++
	t.id = link.TunnelID(uint16(self), x.serial)
	t.ackedBefore, _ = link.BytesAcked(t.fd)
	x.open[t.id] = t
}

// close keeps the last receipt of a tunnel. The client's socket is still open.
func (x *receipts) close(t *tunnel, why wire.Reason) {
	x.mu.Lock()
	defer x.mu.Unlock()
	last := t.receipt()
	if why == wire.ByError && last.State == link.ClientOpen {
		if written, ok := link.BytesWritten(t.fd); ok {
			last = link.Receipt{Bytes: written - t.ackedBefore, State: link.ClientReset}
		}
	}
	if last.State != link.ClientReset {
		last.State = link.ClientClosed
	}
	if len(x.closed) == closedReceiptsMin {
		x.closedBefore, x.closed = x.closed, map[uint64]link.Receipt{}
	}
	x.closed[t.id] = last
	delete(x.open, t.id)
}

// Receipt returns the receipt of one of this node's tunnels.
func (c *Cluster) Receipt(id uint64) link.Receipt {
	x := &c.receipts
	x.mu.Lock()
	defer x.mu.Unlock()
	if t := x.open[id]; t != nil {
		return t.receipt()
	}
	if last, ok := x.closed[id]; ok {
		return last
	}
	return x.closedBefore[id]
}

// receipt counts the bytes that the loop has been given if the socket cannot tell more, as on the same host.
func (t *tunnel) receipt() link.Receipt {
	t.mu.Lock()
	r := link.Receipt{Bytes: t.passedBytes, State: link.ClientOpen}
	if t.inputEnded {
		r.State = link.ClientFinished
	}
	t.mu.Unlock()
	if acked, ok := link.BytesAcked(t.fd); ok {
		r.Bytes = acked - t.ackedBefore
	}
	return r
}
