package replication

import (
	"slices"
	"sync/atomic"
)

// A sentRequest is an AckRequest's number and the offset at which it begins in a replica's stream.
type sentRequest struct {
	number uint64
	offset int64
}

// ackProgress maps the offsets that a replica reports to the requests that they answer.
type ackProgress struct {
	last    atomic.Uint64 // the number of the last request that was answered
	pending []sentRequest // oldest first
}

// pendingRequestsMax bounds ackProgress.pending, because a replica without a log never reports a sync.
const pendingRequestsMax = 1024

// expect adds a request. In a full list it replaces the newest one, which is then answered together with it.
func (p *ackProgress) expect(q sentRequest) {
	p.pending = append(p.pending[:min(len(p.pending), pendingRequestsMax-1)], q)
}

// advance answers the requests up to an offset.
func (p *ackProgress) advance(offset int64) {
	n := 0
	for ; n < len(p.pending) && p.pending[n].offset <= offset; n++ {
		p.last.Store(p.pending[n].number)
	}
	p.pending = slices.Delete(p.pending, 0, n)
}
