package replication

import (
	"slices"
	"sync/atomic"
)

// A sentRequest is an AckRequest's number and the offset at which the request begins in a replica's stream.
type sentRequest struct {
	number uint64
	offset int64
}

// ackProgress maps the offsets that a replica reports to the requests that those offsets answer.
type ackProgress struct {
	last    atomic.Uint64 // the number of the last request that was answered
	pending []sentRequest // oldest first
}

// pendingRequestsMax bounds ackProgress.pending, because a replica without a log never reports a sync.
const pendingRequestsMax = 1024

// expect adds a request. If the list is full, q replaces the last entry, so the answer to q counts for both requests.
func (p *ackProgress) expect(q sentRequest) {
	p.pending = append(p.pending[:min(len(p.pending), pendingRequestsMax-1)], q)
}

// advance marks the requests up to an offset as answered.
func (p *ackProgress) advance(offset int64) {
	n := 0
	for ; n < len(p.pending) && p.pending[n].offset <= offset; n++ {
		p.last.Store(p.pending[n].number)
	}
	p.pending = slices.Delete(p.pending, 0, n)
}
