package buffer

import "sync/atomic"

// Stats are a pool's gauges and counters.
type Stats struct {
	Cached    int    // pages that the pool holds
	Requests  uint64 // page requests, both hits and misses
	Misses    uint64 // reads from disk, each of one page or of a run
	PagesRead uint64
}

// A requestCount counts the requests for some pages, in a cache line of its own.
type requestCount struct {
	atomic.Uint64
	_ [120]byte
}

// Stats sums over the shards.
func (p *Pool) Stats() (s Stats) {
	for i := range hazardCount {
		s.Requests += p.requests[i].Load() + p.hazards.slots[i].countRequests()
	}
	for i := range p.shards {
		t := &p.shards[i]
		t.mu.Lock()
		s.Cached += len(t.pages)
		s.Misses += t.misses
		s.PagesRead += t.pagesRead
		t.mu.Unlock()
	}
	return s
}
