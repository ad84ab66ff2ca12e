package innodb

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// idleAfter is how long an engine must have had no commit before it gives up its dirty pages for others.
const idleAfter = time.Second

// A Budget lets the engines that share a buffer pool also share its room for dirty pages, and Options.ChangesBytes.
type Budget struct {
	changes atomic.Int64 // memory of the active transactions of all engines

	mu        sync.Mutex
	stores    atomic.Pointer[[]*store]
	lastCheck time.Time
	seen      map[*store]uint64 // each store's LSN at lastCheck
}

func (b *Budget) all() []*store {
	if stores := b.stores.Load(); stores != nil {
		return *stores
	}
	return nil
}

func (b *Budget) join(s *store) {
	b.mu.Lock()
	defer b.mu.Unlock()
	s.budget, s.SharedBytes = b, &b.changes
	b.stores.Store(new(append(slices.Clone(b.all()), s)))
}

func (b *Budget) leave(s *store) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.seen, s)
	b.stores.Store(new(slices.DeleteFunc(slices.Clone(b.all()), func(other *store) bool { return other == s })))
}

// share returns how many of most dirty pages a store may have: what the others leave, but at least an equal part of
// half. So all together stay below one and a half times most.
func (b *Budget) share(s *store, most int) int {
	stores, left := b.all(), most
	for _, other := range stores {
		if other != s {
			left -= int(other.cleaner.pinned.Load())
		}
	}
	return max(left, most/2/max(len(stores), 1), 1)
}

// reclaim is called when a store is short of dirty pages. It has the idle ones write all of theirs, and the others what
// exceeds their shares.
func (b *Budget) reclaim() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if time.Since(b.lastCheck) < idleAfter {
		return
	}
	seen := map[*store]uint64{}
	for _, s := range b.all() {
		if seen[s] = s.publishedLSN.Load(); s.cleaner.pinned.Load() > 0 {
			s.cleaner.idle.Store(seen[s] == b.seen[s])
			s.cleaner.wake()
		}
	}
	b.seen, b.lastCheck = seen, time.Now()
}

// AllowSpilling lets a replicated engine move large transactions to the pages, as any other does. A follower does, so
// that it can apply whatever a leader with more memory has committed.
func (e *Engine) AllowSpilling(allowed bool) { e.store.keepsChangesInMemory.Store(!allowed) }

// releaseAll unpins the dirty pages of an engine that is closed.
func (c *cleaner) releaseAll() {
	for _, p := range c.pages {
		p.Release()
	}
	for _, p := range c.taken {
		p.page.Release()
	}
	c.pages, c.queue, c.taken = nil, nil, nil
	c.pinned.Store(0)
}
