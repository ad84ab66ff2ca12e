package mvcc

import (
	"sync"
	"sync/atomic"
	"time"
)

// Padding keeps the fields around it in different cache lines. Processors also prefetch the adjacent line.
type Padding [128]byte

// A gate is a reader-writer lock whose readers write only to the counter of their own stripe.
type gate struct {
	holds []holdCount // by stripe
	_     Padding

	closed  atomic.Bool
	mu      sync.RWMutex // held while the gate is closed
	drainMu sync.Mutex
	drained sync.Cond
	_       Padding
}

type holdCount struct {
	atomic.Int32
	_ [len(Padding{}) - 4]byte
}

func (g *gate) init(stripes int) { g.holds, g.drained.L = make([]holdCount, stripes), &g.drainMu }

func (g *gate) enter(stripe int) {
	if g.holds[stripe].Add(1); g.closed.Load() {
		g.leave(stripe)
		g.mu.RLock()
		g.holds[stripe].Add(1)
		g.mu.RUnlock()
	}
}

func (g *gate) leave(stripe int) {
	if g.holds[stripe].Add(-1) == 0 && g.closed.Load() {
		g.drainMu.Lock()
		g.drained.Signal()
		g.drainMu.Unlock()
	}
}

// close keeps new readers out, and waits for the others.
func (g *gate) close() {
	g.mu.Lock()
	g.closed.Store(true)
	holds := g.holds
	for i := range holds {
		if holds[i].Load() != 0 {
			g.drain(&holds[i])
		}
	}
}

// drainSpins is about a microsecond, in which most readers finish.
const drainSpins = 2000

func (g *gate) drain(holds *holdCount) {
	for range drainSpins {
		if holds.Load() == 0 {
			return
		}
	}
	g.drainMu.Lock()
	defer g.drainMu.Unlock()
	for holds.Load() != 0 {
		g.drained.Wait()
	}
}

func (g *gate) open() {
	g.closed.Store(false)
	g.mu.Unlock()
}

// A Latch is the lock of a Store. It is not reentrant. While it is held exclusively, nothing else happens. While it is
// shared, commits can change the records of a leaf, but no page is split, merged or freed.
type Latch struct {
	holders    gate
	common     int           // the stripe of holders without a Guard
	generation atomic.Uint64 // the number of finished exclusive holds
	_          Padding

	watch Stopwatch
	held  atomic.Int64
	_     Padding
}

func (l *Latch) init(stripes int) {
	l.common = stripes
	l.holders.init(stripes + 1)
}

// Lock takes the latch exclusively.
func (l *Latch) Lock() {
	l.LockNested()
	l.watch.Start()
}

// LockNested is Lock for a caller that holds a StripedMutex exclusively, which already counts the time.
func (l *Latch) LockNested() { l.holders.close() }

// Unlock undoes Lock or LockNested.
func (l *Latch) Unlock() {
	l.watch.Stop(&l.held)
	l.generation.Add(1)
	l.holders.open()
}

// RLock takes the latch shared, for a caller that needs no Guard because it reads only pages.
func (l *Latch) RLock() { l.holders.enter(l.common) }

// RUnlock undoes RLock.
func (l *Latch) RUnlock() { l.holders.leave(l.common) }

// A StripedMutex is a reader-writer lock whose shared holders write only to their own stripe; see Guard.Stripe. It
// estimates for how long it is held exclusively.
type StripedMutex struct {
	holders gate
	watch   Stopwatch
	held    atomic.Int64
}

// Init prepares the mutex for the stripes of a Store.
func (m *StripedMutex) Init(s *Store) { m.holders.init(len(s.stripes)) }

// Lock locks the mutex exclusively.
func (m *StripedMutex) Lock() {
	m.holders.close()
	m.watch.Start()
}

// Unlock undoes Lock.
func (m *StripedMutex) Unlock() {
	m.watch.Stop(&m.held)
	m.holders.open()
}

// RLock locks the mutex shared.
func (m *StripedMutex) RLock(stripe int) { m.holders.enter(stripe) }

// RUnlock undoes RLock.
func (m *StripedMutex) RUnlock(stripe int) { m.holders.leave(stripe) }

// Held returns the estimate.
func (m *StripedMutex) Held() time.Duration { return time.Duration(m.held.Load()) }

// A Stopwatch times a sample of the holds of a lock. One goroutine at a time uses it.
type Stopwatch struct {
	holds uint32
	since time.Duration // 0: this hold is not timed
}

// holdsPerSample is a prime, so that the samples meet all steps of a repeated transaction.
const holdsPerSample = 61

var clockBase = time.Now()

// Start begins a hold.
func (w *Stopwatch) Start() {
	if w.holds++; w.holds == holdsPerSample {
		w.holds, w.since = 0, time.Since(clockBase)
	}
}

// Stop ends a hold, and adds to the estimate of all holds.
func (w *Stopwatch) Stop(total *atomic.Int64) {
	if w.since != 0 {
		total.Add(int64(time.Since(clockBase)-w.since) * holdsPerSample)
		w.since = 0
	}
}
