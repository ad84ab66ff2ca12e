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

// A Latch is the lock of a Store. It has four modes, and is not reentrant in any combination of them.
//
//	mode                       excludes            promises
//	exclusive (Lock)           all modes           nothing else happens
//	pages (LockPages)          pages, scan         no cursor is moving
//	scan (RLock, Guard)        exclusive, pages    no page changes
//	row (Guard)                exclusive           no page is split, merged or freed
type Latch struct {
	scans, rows gate
	common      int           // the stripe of holders without a Guard
	generation  atomic.Uint64 // the number of finished exclusive holds
	_           Padding

	watch stopwatch
	held  atomic.Int64
	_     Padding
}

func (l *Latch) init(stripes int) {
	l.common = stripes
	l.scans.init(stripes + 1)
	l.rows.init(stripes + 1)
}

// Lock takes the latch exclusively.
func (l *Latch) Lock() {
	l.LockNested()
	l.watch.start()
}

// LockNested is Lock for a caller that holds a TimedMutex, which already counts the time.
func (l *Latch) LockNested() {
	l.scans.close()
	l.rows.close()
}

// Unlock undoes Lock or LockNested.
func (l *Latch) Unlock() {
	l.watch.stop(&l.held)
	l.generation.Add(1)
	l.rows.open()
	l.scans.open()
}

// LockPages lets the caller replace single leaves, while other transactions go on changing rows.
func (l *Latch) LockPages() { l.scans.close() }

// UnlockPages undoes LockPages.
func (l *Latch) UnlockPages() { l.scans.open() }

// RLock takes the latch in scan mode, for a caller that needs no Guard because it reads only pages.
func (l *Latch) RLock() { l.scans.enter(l.common) }

// RUnlock undoes RLock.
func (l *Latch) RUnlock() { l.scans.leave(l.common) }

// A TimedMutex is a mutex that estimates for how long it is held.
type TimedMutex struct {
	mu    sync.Mutex
	watch stopwatch
	held  atomic.Int64
}

// Lock locks the mutex.
func (m *TimedMutex) Lock() {
	m.mu.Lock()
	m.watch.start()
}

// Unlock unlocks the mutex.
func (m *TimedMutex) Unlock() {
	m.watch.stop(&m.held)
	m.mu.Unlock()
}

// Held returns the estimate.
func (m *TimedMutex) Held() time.Duration { return time.Duration(m.held.Load()) }

// A stopwatch times a sample of the holds of the lock that guards it.
type stopwatch struct {
	holds uint32
	since time.Duration // 0: this hold is not timed
}

// holdsPerSample is a prime, so that the samples meet all steps of a repeated transaction.
const holdsPerSample = 61

var clockBase = time.Now()

func (w *stopwatch) start() {
	if w.holds++; w.holds == holdsPerSample {
		w.holds, w.since = 0, time.Since(clockBase)
	}
}

func (w *stopwatch) stop(total *atomic.Int64) {
	if w.since != 0 {
		total.Add(int64(time.Since(clockBase)-w.since) * holdsPerSample)
		w.since = 0
	}
}
