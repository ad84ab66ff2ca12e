package mvcc

import (
	"sync"
	"sync/atomic"
	"time"
)

// A Latch is a lock that estimates for how long it is held exclusively. That time bounds the rate of writes on any number
// of cores.
type Latch struct {
	sync.RWMutex
	holds uint32
	since time.Duration // 0: this hold is not timed
	held  atomic.Int64
}

// holdsPerSample is a prime, so that the samples meet all steps of a repeated transaction.
const holdsPerSample = 61

var clockBase = time.Now()

// Lock takes the latch exclusively.
func (l *Latch) Lock() {
	l.RWMutex.Lock()
	if l.holds++; l.holds == holdsPerSample {
		l.holds, l.since = 0, time.Since(clockBase)
	}
}

// LockNested is Lock for a caller that holds another Latch, which already counts the time.
func (l *Latch) LockNested() { l.RWMutex.Lock() }

// Unlock undoes Lock or LockNested.
func (l *Latch) Unlock() {
	if l.since != 0 {
		l.held.Add(int64(time.Since(clockBase)-l.since) * holdsPerSample)
		l.since = 0
	}
	l.RWMutex.Unlock()
}

// Held returns the estimate.
func (l *Latch) Held() time.Duration { return time.Duration(l.held.Load()) }
