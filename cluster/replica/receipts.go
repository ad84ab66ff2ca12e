package replica

import (
	"bytes"
	"context"
	"encoding/binary"
	"maps"
	"slices"
	"time"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
)

// The owner cannot see the socket of a client that is connected to another node. While such a client has unsettled
// deliveries, the owner asks that node at each review how many output bytes the client's host has acknowledged.
//
// A frameReceipts lists client IDs (u64). For each client, the reply has a byte count (u64) and a link.ClientState (u8).

const (
	receiptBytes = 8 + 1
	// receiptTimeout limits one query. The connection is closed after a timeout, or after receiptIdle without a query.
	receiptTimeout = 2 * time.Second
	receiptIdle    = time.Minute
)

// A receiptPoller queries one node for receipts. deliveries.mu guards the last answer received.
type receiptPoller struct {
	wanted   chan []uint64 // capacity 1
	askedAt  time.Time
	receipts map[uint64]link.Receipt
}

// receipt returns the last known receipt of a client, and the time at which that receipt was requested. mu is held.
func (x *deliveries) receipt(client uint64) (receipt link.Receipt, askedAt time.Time) {
	if p := x.pollers[route.NodeID(link.ClientNode(client))]; p != nil {
		if receipt, ok := p.receipts[client]; ok {
			return receipt, p.askedAt
		}
	}
	return link.Receipt{State: link.ClientOpen}, askedAt
}

// askReceipts requests receipts from the clients' nodes. It skips a node that still has a query pending. deliveries.mu
// is held.
func (r *Replicator) askReceipts(clients map[uint64]bool) {
	x, byNode := &r.deliveries, map[route.NodeID][]uint64{}
	for client := range maps.Keys(clients) {
		node := route.NodeID(link.ClientNode(client))
		byNode[node] = append(byNode[node], client)
	}
	for node, list := range byNode {
		p := x.pollers[node]
		if p == nil {
			if p = (&receiptPoller{wanted: make(chan []uint64, 1)}); x.pollers == nil {
				x.pollers = map[route.NodeID]*receiptPoller{}
			}
			x.pollers[node] = p
			r.running.Go(func() { r.pollReceipts(node, p) })
		}
		select {
		case p.wanted <- list:
		default:
		}
	}
}

// pollReceipts sends a poller's queries until one fails or the poller becomes idle. The next review starts another
// poller.
func (r *Replicator) pollReceipts(node route.NodeID, p *receiptPoller) {
	ctx, cancel := r.stopContext()
	defer cancel()
	conn := r.newClient(node)
	defer conn.Close()
	for ok := true; ok; {
		select {
		case clients := <-p.wanted:
			ok = r.queryReceipts(ctx, conn, p, clients)
		case <-time.After(receiptIdle):
			ok = false
		case <-ctx.Done():
			ok = false
		}
	}
	r.deliveries.mu.Lock()
	defer r.deliveries.mu.Unlock()
	delete(r.deliveries.pollers, node)
}

func (r *Replicator) queryReceipts(ctx context.Context, conn *link.Client, p *receiptPoller, clients []uint64) bool {
	ctx, cancel := context.WithTimeout(ctx, receiptTimeout)
	defer cancel()
	frame, askedAt := newFrame(frameReceipts), time.Now()
	for _, client := range clients {
		frame = binary.LittleEndian.AppendUint64(frame, client)
	}
	reply, err := exchange(ctx, conn, 0, frame)
	reply, ok := bytes.CutPrefix(reply, []byte(replyApplied))
	if err != nil || !ok || len(reply) != receiptBytes*len(clients) {
		return false
	}
	receipts := make(map[uint64]link.Receipt, len(clients))
	for i, client := range clients {
		b := reply[receiptBytes*i:]
		receipts[client] = link.Receipt{Bytes: binary.LittleEndian.Uint64(b), State: link.ClientState(b[8])}
	}
	r.deliveries.mu.Lock()
	defer r.deliveries.mu.Unlock()
	p.receipts, p.askedAt = receipts, askedAt
	return true
}

// appendReceipts answers a frameReceipts. The query's length is a multiple of 8.
func (r *Replicator) appendReceipts(dst, query []byte) []byte {
	dst = append(dst, replyApplied...)
	for id := range slices.Chunk(query, 8) {
		receipt := r.env.Receipt(binary.LittleEndian.Uint64(id))
		dst = append(binary.LittleEndian.AppendUint64(dst, receipt.Bytes), byte(receipt.State))
	}
	return dst
}
