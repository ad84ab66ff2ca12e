package effects

import (
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/slab/effects/record"
)

// Source buffers the effects of one producer until Cut takes them. Each loop has its own Source, and one additional
// Source serves all other goroutines. Effects are appended under the shard lock. A loop that calls BeginTurn and
// EndTurn holds the source's lock from its first effect to the end of the turn, which saves 13 of the 60 ns that an
// effect takes. The holder of a shard lock must never wait for another loop's source.
type Source struct {
	mu     sync.Mutex    // released by `unlock`, which serves a waiting Cut
	turn   bool          // used only by the loop: keep mu locked until the turn ends
	kept   bool          // used only by the loop: mu is held
	wanted atomic.Uint64 // the group that Cut is waiting for, or 0
	given  chan struct{} // signals that Source.taken is ready
	halves [2]Batch      // the open group, and the previous one until Cut takes it
	taken  Batch         // owned by Cut until Done; otherwise empty

	// Source.appended and Source.read are byte counts. A source's own loop may read Source.appended without the lock.
	appended int64
	read     atomic.Int64 // bytes that all readers have consumed
	seen     atomic.Int64 // the last result of pending

	touched record.Group // used only by the loop: the group of the turn's last effect, or 0

	atomic bool         // the current effects belong to one command
	widens bool         // no group may close between that command's first effect and its end
	pinned record.Group // the group of that command's effects; 0 until its first effect
	_      [64]byte
}

func (b *Source) open(s *Stream) {
	b.given = make(chan struct{}, 1)
	b.halves[0].s, b.halves[1].s, b.taken.s = s, s, s
}

// BeginTurn starts a loop iteration. The loop must call EndTurn before it waits for anything. If `keeps` is true, the
// turn's effects are held back until EndTurn, which is cheaper.
func (b *Source) BeginTurn(keeps bool) {
	if keeps {
		b.turn = true
	} else {
		b.touched = 0
	}
}

// EndTurn returns the group of the turn's last effect, or 0 if there was none.
func (b *Source) EndTurn() (touched record.Group) {
	touched = b.touched
	b.touched, b.turn = 0, false
	if b.kept {
		b.release()
	}
	return touched
}

// release unlocks the source, which the first effect of a turn or command has locked.
func (b *Source) release() {
	b.kept = false
	b.unlock()
}

func (b *Source) unlock() {
	b.mu.Unlock()
	if b.wanted.Load() != 0 {
		b.handOver()
	}
}

// Pending returns the number of bytes that some reader has yet to consume. Only the source's own loop may call it.
func (b *Source) Pending() int64 { return b.appended - b.read.Load() }

// pending is like Pending, but any goroutine may call it. During the loop's turn it returns the last known value.
func (b *Source) pending() int64 {
	if b.mu.TryLock() {
		b.seen.Store(b.appended - b.read.Load())
		b.unlock()
	}
	return b.seen.Load()
}

// idle reports whether the source has no unread records. Only the goroutine that calls Cut may call it.
func (b *Source) idle() bool {
	if !b.mu.TryLock() {
		return false
	}
	defer b.unlock()
	return b.appended == b.read.Load()
}

// take returns the records that this source added to a closed group. If the loop is in a turn, the loop hands the
// records over when the turn ends. `take` never blocks on the lock, because the Mutex could then pass to Cut, and the
// loop would stall until Cut is scheduled.
func (b *Source) take(group record.Group) *Batch {
	b.wanted.Store(uint64(group))
	b.handOver()
	<-b.given
	return &b.taken
}

// handOver passes the closed group to a waiting call of `take`. It does nothing if another goroutine holds the lock or is
// about to get it, because that goroutine looks at Source.wanted after it has unlocked. Mutex.TryLock begins with a
// plain read, so the atomic load must come first: on arm64 that read could otherwise overtake the store in `take`.
func (b *Source) handOver() {
	for b.wanted.Load() != 0 && b.mu.TryLock() {
		if group := b.wanted.Swap(0); group != 0 {
			b.taken, b.halves[group&1] = b.halves[group&1], b.taken
			b.seen.Store(b.appended - b.read.Load())
			b.given <- struct{}{} // never blocks
		}
		b.mu.Unlock()
	}
}

// The method `done` clears the taken batch, and returns its size.
func (b *Source) done() (size int64) {
	size = b.taken.Size()
	b.taken.Clear()
	b.read.Add(size)
	return size
}
