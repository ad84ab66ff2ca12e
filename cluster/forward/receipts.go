package forward

import (
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/wire"
)

// Before the owner discards the elements that a client has popped, it asks how much of the session's output has reached
// the client (cluster/replica/receipts.go). The client's node answers from the state of the client's socket.

const (
	// The node remembers at least closedReceiptsMin closed connections, and at most twice that number. This is enough,
	// because the owner asks for a receipt within milliseconds.
	closedReceiptsMin = 16 << 10
	// silentMax is how long a client's host may be unresponsive while the owner asks for receipts. After that, the client
	// is disconnected. A client that merely does not read is still responsive, because its host answers window probes.
	silentMax = 10 * time.Second
)

// receipts holds the socket watches of this node's clients, by client ID.
type receipts struct {
	mu                   sync.Mutex
	serial               uint64
	open                 map[uint64]*socketWatch
	closed, closedBefore map[uint64]link.Receipt
}

// A socketWatch tracks the delivery of output to one client.
type socketWatch struct {
	receipts *receipts
	id       uint64
	fd       int
	isTCP    bool   // if false, the client is on this host
	before   uint64 // link.BytesWritten when the watch began
	pending  uint64 // earlier output that was still unwritten when the watch began

	framing       *wire.Framing      // nil: no TLS
	framingBefore wire.FramingOffset // the framing offset that corresponds to socketWatch.before
	passedBytes   atomic.Uint64      // output bytes handed to the loop; for a client on this host, this count serves as the receipt

	mu          sync.Mutex // while mu is held, the socket cannot be closed; but if the last receipt is final, the socket may be closed already
	last        link.Receipt
	silentSince time.Time
}

// watch starts tracking a socket. pendingBytes is the amount of earlier output that has not been written to it yet.
func (x *receipts) watch(self route.NodeID, client wire.Peer, pendingBytes int) *socketWatch {
	w := &socketWatch{receipts: x, fd: client.FD, framing: client.Framing, last: link.Receipt{State: link.ClientOpen}}
	w.before, w.isTCP = link.BytesWritten(w.fd)
	if w.pending = uint64(pendingBytes); w.framing != nil {
		w.framingBefore = w.framing.Begin()
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.open == nil { // start the IDs at a value that an earlier process has not used
		x.open, x.closed, x.serial = map[uint64]*socketWatch{}, map[uint64]link.Receipt{}, rand.Uint64()
	}
	x.serial++
	w.id = link.ClientID(uint16(self), x.serial)
	x.open[w.id] = w
	return w
}

// Receipt returns the receipt of one of this node's clients.
func (c *Cluster) Receipt(client uint64) link.Receipt {
	x := &c.receipts
	x.mu.Lock()
	w := x.open[client]
	last, ok := x.closed[client]
	if !ok {
		last = x.closedBefore[client]
	}
	x.mu.Unlock()
	if w == nil {
		return last
	}
	return w.receipt()
}

func (w *socketWatch) receipt() link.Receipt {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.update()
	return w.last
}

// update reads the socket's state. It aborts a silent connection, so that a reply cannot arrive after its element has
// been put back.
func (w *socketWatch) update() {
	if w.last.IsFinal() {
		return
	}
	peer, ok := link.ReadPeerState(w.fd)
	if peer.HasFinished {
		w.last.State = link.ClientFinished
	}
	switch w.advance(peer.AckedBytes); {
	case !ok:
		w.last.Bytes = w.passedBytes.Load()
	case peer.IsBroken:
		w.end(wire.ByError)
	case peer.HasEnded: // a reset after a silence means that the client has timed out
	case !peer.IsSilent:
		w.silentSince = time.Time{}
	case w.silentSince.IsZero():
		w.silentSince = time.Now()
	case time.Since(w.silentSince) > silentMax:
		link.Abort(w.fd)
		w.last.State = link.ClientClosed
	}
}

// advance records how many of the socket's bytes the client's host has received.
func (w *socketWatch) advance(socketBytes uint64) {
	beyond := func(n, start uint64) uint64 { return max(n, start) - start }
	output := beyond(socketBytes, w.before)
	if w.framing != nil {
		output = beyond(w.framing.Readable(w.framingBefore.Sealed+output), w.framingBefore.Output)
	}
	w.last.Bytes = max(w.last.Bytes, beyond(output, w.pending))
}

// endInput records that the client has closed its side. It may have done so before a reply arrived, so from now on only
// acknowledged bytes count as received.
func (w *socketWatch) endInput() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.last.IsFinal() {
		w.last.State = link.ClientFinished
	}
}

// end computes the final receipt. Normally only acknowledged bytes count. If the client has reset the connection, all
// sent bytes count, because a reset acknowledges nothing and some clients end every connection with a reset.
func (w *socketWatch) end(why wire.Reason) {
	switch {
	case !w.isTCP && why == wire.ByError: // a write has failed, or the client has left output unread
		w.last = link.Receipt{}
	case why == wire.ByError && w.silentSince.IsZero() && w.last.State != link.ClientFinished:
		written, _ := link.BytesWritten(w.fd)
		w.advance(written - min(written, link.BytesUnsent(w.fd)))
		w.last.State = link.ClientReset
	default:
		w.last.State = link.ClientClosed
	}
}

// close is called while the socket is still open.
func (w *socketWatch) close(why wire.Reason) {
	w.mu.Lock()
	if w.update(); !w.last.IsFinal() {
		w.end(why)
	}
	last := w.last
	w.mu.Unlock()

	x := w.receipts
	x.mu.Lock()
	defer x.mu.Unlock()
	if len(x.closed) == closedReceiptsMin {
		x.closedBefore, x.closed = x.closed, map[uint64]link.Receipt{}
	}
	x.closed[w.id] = last
	delete(x.open, w.id)
}
