package innodb

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// idleAfter is how long an engine must go without a commit before it flushes its dirty pages to make room for other
// engines.
const idleAfter = time.Second

// A Budget divides two limits among the engines of one buffer pool: the pool's limit on dirty pages, and
// Options.ChangesBytes.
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

// share returns how many dirty pages a store may have, given the pool's limit `most`. A store may use whatever the
// others leave, and is guaranteed an equal share of half the limit. The total therefore stays below 1.5 times the
// limit.
func (b *Budget) share(s *store, most int) int {
	stores, left := b.all(), most
	for _, other := range stores {
		if other != s {
			left -= int(other.cleaner.pinned.Load())
		}
	}
	return max(left, most/2/max(len(stores), 1), 1)
}

// reclaim is called when a store nears its limit of dirty pages. It makes idle stores flush all their dirty pages, and
// makes the other stores flush the pages that exceed their shares.
func (b *Budget) reclaim() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if time.Since(b.lastCheck) < idleAfter {
		return
	}
	seen := map[*store]uint64{}
	for _, s := range b.all() {
		if seen[s] = s.log.LSN(); s.cleaner.pinned.Load() > 0 {
			s.cleaner.idle.Store(seen[s] == b.seen[s])
			s.cleaner.wake()
		}
	}
	b.seen, b.lastCheck = seen, time.Now()
}

// AllowSpilling lets a replicated engine spill large transactions to the pages, as a standalone engine does. A follower
// enables spilling, so that it can apply whatever a leader with more memory has committed.
func (e *Engine) AllowSpilling(allowed bool) { e.store.keepsChangesInMemory.Store(!allowed) }

// releaseAll unpins the dirty pages of an engine that is closed.
func (c *cleaner) releaseAll() {
	for _, q := range c.queue {
		c.pages.take(q.at).Release()
	}
	for _, p := range c.taken {
		p.page.Release()
	}
	c.queue, c.taken = nil, nil
	c.pinned.Store(0)
}
