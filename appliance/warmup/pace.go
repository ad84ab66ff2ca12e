package warmup

import (
	"context"
	"sync"
	"time"
)

// A pace spreads items evenly over time.
type pace struct {
	mu        sync.Mutex
	perSecond int // 0: no limit
	next      time.Time
}

// reserve reserves time for n items, and returns the time at which they may be sent.
func (p *pace) reserve(now time.Time, n int) time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	turn := p.next
	if turn.Before(now) {
		turn = now
	}
	p.next = turn.Add(time.Duration(n) * time.Second / time.Duration(p.perSecond))
	return turn
}

// wait returns when n more items may be asked for.
func (p *pace) wait(ctx context.Context, n int) {
	if p.perSecond == 0 {
		return
	}
	now := time.Now()
	pause(ctx, p.reserve(now, n).Sub(now))
}

// pause waits for d, or for the end of ctx.
func pause(ctx context.Context, d time.Duration) {
	if d <= 0 {
		return
	}
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
	case <-ctx.Done():
	}
}

// batchLen returns the number of requests in a batch. It is large enough for pipelining, but at most a twentieth of a
// second's worth, to keep the rate even.
func (p *pace) batchLen() int {
	if p.perSecond == 0 {
		return batchMax
	}
	return min(batchMax, max(1, p.perSecond/20))
}
