package slab

import "time"

// Stats holds a Store's statistics, summed over its shards.
type Stats struct {
	Items            int64 // items in the index, including dead ones not yet reclaimed
	TotalItems       int64 // items ever stored
	Bytes            int64 // headers, keys and values of the items in the index
	LimitBytes       int64
	UsedBytes        int64 // allocated runs, including the index
	IndexBytes       int64
	Evictions        int64
	Reclaimed        int64 // expired or flushed items removed, except by Crawl
	LateTouches      int64 // TTL extensions for which Restore found no item, after it had removed expired ones to make room
	ExpiredUnfetched int64
	EvictedUnfetched int64
	EvictedActive    int64
	OutOfMemory      int64
	LongestHold      time.Duration // longest hold of a shard lock; see NoteHold
}

// readCounts copies the shard's counts and returns its number of items. It takes the lock only if the shard is being
// changed.
func (sh *shard) readCounts(c *shardCounts) (items int) {
	if sh.store.lockFree {
		if version, ok := sh.mu.beginRead(); ok {
			if *c, items = sh.counts, sh.index.items; sh.mu.isUnchanged(version) {
				return items
			}
		}
	}
	sh.lock()
	defer sh.mu.Unlock()
	*c = sh.counts
	return sh.index.items
}

// Stats sums the statistics of the shards, reading one shard at a time.
func (s *Store) Stats() Stats {
	var t Stats
	for i := range s.shards {
		var c shardCounts
		t.Items += int64(s.shards[i].readCounts(&c))
		t.TotalItems += c.totalItems
		t.Bytes += c.bytes
		t.Evictions += c.evictions
		t.Reclaimed += c.reclaimed
		t.LateTouches += c.lateTouches
		t.ExpiredUnfetched += c.expiredUnfetched
		t.EvictedUnfetched += c.evictedUnfetched
		t.EvictedActive += c.evictedActive
	}
	t.OutOfMemory, t.LongestHold = s.outOfMemory.Load(), s.LongestHold()
	a := &s.arena
	a.mu.Lock()
	t.LimitBytes = int64(a.limit) << runShift
	t.UsedBytes = int64(a.inUse) << runShift
	t.IndexBytes = int64(a.index) << runShift
	a.mu.Unlock()
	return t
}

// ResetStats clears the cumulative counters and keeps the gauges.
func (s *Store) ResetStats() {
	for i := range s.shards {
		sh := &s.shards[i]
		sh.lock()
		sh.counts = shardCounts{bytes: sh.counts.bytes}
		sh.mu.Unlock()
	}
	s.outOfMemory.Store(0)
	s.ForgetHolds()
	s.resetGroups()
}

// MemoryBytes returns the memory that the store uses and its limit, without locking a shard.
func (s *Store) MemoryBytes() (used, limit int64) {
	a := &s.arena
	a.mu.Lock()
	defer a.mu.Unlock()
	return int64(a.inUse) << runShift, int64(a.limit) << runShift
}
