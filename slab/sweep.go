package slab

import (
	"math/bits"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/slab/pages"
)

// A tick does sweepWork units of sweeping, and a unit takes about half a microsecond. Visiting a bucket and removing a
// dead item each count as one unit. At that rate, two loops visit 10 million items about every two minutes, at a cost
// of a few milliseconds per second. The work rises to sweepWorkMost during a crawl, or if one in every sweepRich items
// is dead.
// At that rate, two loops remove a million expired items in half a minute, and every tick takes less than a
// millisecond.
const (
	sweepWork     = 512
	sweepWorkMost = 2048
	sweepRich     = 8
	sweepLocked   = 64 // buckets at a time under the lock: about 30 us
	sweepDeads    = sweepLocked * bucketSlots

	// idleMax caps an item's idle time. The access clock wraps after three days, and the sweep visits every item well
	// within the remaining day.
	idleMax = 2 * 24 * 3600
	// An item stops being hot after hotS idle seconds, and stops being warm after warmS idle seconds.
	hotS      = 1
	warmS     = 60
	warmReads = 2 << freqShift
)

// crawler holds the settings and requests for the sweep.
type crawler struct {
	off     atomic.Bool
	prompt  atomic.Bool   // see ExpirePromptly
	mu      sync.Mutex    // serializes calls of Crawl
	groups  atomic.Uint64 // the groups of the requested pass
	passes  atomic.Uint32 // number of passes ever requested
	waiting atomic.Int32  // handles that have not finished the current pass
}

// SetCrawler sets whether ticks reclaim dead items in the background. Reclaiming is on by default.
func (s *Store) SetCrawler(on bool) { s.crawler.off.Store(!on) }

// Crawl requests one pass over the whole store, to reclaim the dead items of the given groups (bit 0 is group 1). The
// ticks of all handles perform the pass, regardless of SetCrawler. Crawl returns false if a pass is already in
// progress.
func (s *Store) Crawl(groups uint64) bool {
	c := &s.crawler
	c.mu.Lock()
	defer c.mu.Unlock()
	if s.Crawling() {
		return false
	}
	c.groups.Store(groups)
	c.waiting.Store(int32(min(len(s.handles), len(s.shards))))
	c.passes.Add(1)
	return true
}

// Crawling reports whether a pass that Crawl requested is in progress.
func (s *Store) Crawling() bool { return s.crawler.waiting.Load() > 0 }

// sweep is a Handle's progress through its shards. Shard i belongs to the Handle numbered i modulo the number of
// handles.
type sweep struct {
	shard  int
	passes uint32 // the value of crawler.passes when the last pass began
	left   int    // shards left in the current pass
	groups uint64 // the groups of the current pass

	purges    uint32 // the value of purges.asked when the last fast round began
	purgeLeft int    // shards left in the fast round

	// State of the current tick.
	due           []DueKey
	nowMS         int64
	reclaims      bool
	lost          bool // remove items whose values the tier has dropped
	checked, dead int
	awaiting      int // expired items that await their owners; they must not slow down the search for the others

	oldest [MaxGroups][Fixed]uint32 // collected in this round; see tally
	items  []Item                   // removed items that have yet to be freed
}

// Tick does a small step of background work. It reclaims expired and flushed items, continues index resizes, and
// enforces a lowered limit.
func (h *Handle) Tick(nowMS int64) {
	s := h.s
	s.nowMS.Store(nowMS)
	h.tickMS.Store(nowMS)
	s.searchAgain()
	h.freeSpare()
	if s.evicts {
		h.enforceLimit()
		if h.id == 0 {
			s.tickGhosts()
			s.tickTier()
		}
	} else {
		s.overLimit() // only deletions by clients reduce the excess
	}
	s.freeDead(deadBatchesTick)
	s.tickMemory(nowMS)
	h.removeDue(nowMS)
	h.sweepOn(nowMS)
	h.tally.publish()
}

// sweepOn continues the sweep until this tick's work is done.
func (h *Handle) sweepOn(nowMS int64) {
	w := &h.sweep
	clear(w.due)
	w.due = w.due[:0]
	if h.id >= len(h.s.shards) || !h.beginCrawl() {
		return
	}
	h.beginPurge()
	w.nowMS, w.reclaims, w.checked, w.dead = nowMS, w.purgeLeft > 0 || !h.s.crawler.off.Load(), 0, 0
	w.lost, w.awaiting = h.s.sweepsLost(), 0
	for work := 0; work < w.limit(); {
		sh := &h.s.shards[w.shard]
		before, from := w.dead, time.Now()
		done, buckets := h.sweepShard(sh, sweepLocked)
		h.NoteHold(time.Since(from))
		work += buckets + w.dead - before
		if buckets == 0 || done && h.nextShard() {
			return
		}
	}
}

func (w *sweep) limit() int {
	if w.purgeLeft > 0 && w.dead > w.checked/sweepRich {
		return sweepWorkFlushed
	}
	if w.left > 0 || w.purgeLeft > 0 || w.dead+w.awaiting > w.checked/sweepRich {
		return sweepWorkMost
	}
	return sweepWork
}

// beginCrawl starts the most recently requested pass, if it is new. It returns false if the shard is busy.
func (h *Handle) beginCrawl() bool {
	c, w := &h.s.crawler, &h.sweep
	if passes := c.passes.Load(); passes != w.passes {
		sh := &h.s.shards[w.shard]
		if !sh.tryLockAgain() {
			return false
		}
		sh.sweepAt = 0
		sh.mu.Unlock()
		w.passes, w.groups = passes, c.groups.Load()
		w.left = h.ownShards()
	}
	return true
}

// nextShard advances to the Handle's next shard, and reports whether the round is complete.
func (h *Handle) nextShard() bool {
	w := &h.sweep
	w.purgeLeft = max(0, w.purgeLeft-1)
	if w.left > 0 {
		if w.left--; w.left == 0 {
			h.tally.publish()
			h.s.crawler.waiting.Add(-1)
		}
	}
	if w.shard += len(h.s.handles); w.shard < len(h.s.shards) {
		return false
	}
	w.shard = h.id
	h.tally.mu.Lock()
	h.tally.oldest = w.oldest
	h.tally.mu.Unlock()
	w.oldest = [MaxGroups][Fixed]uint32{}
	return true
}

// To enforce a lowered limit, a tick scans at most enforceRuns runs or enforceChunks chunks. That frees 6 MB per loop,
// or 1 MB with small items, in about two milliseconds.
const (
	enforceRuns   = 100
	enforceChunks = 8192
)

// enforceLimit evicts some of the memory that exceeds the limit.
func (h *Handle) enforceLimit() {
	s := h.s
	from, spent := s.chunksScanned.Load(), 0
	defer func() { h.victim.forKeys = false }()
	for range enforceRuns {
		over, byKeys := s.overLimit()
		v := &s.victim
		if byKeys { // a shielded cache is not evicted to repay an overdraft by keys
			v, h.victim.forKeys = &h.victim, true
		}
		if s.chunksScanned.Load()-from > enforceChunks || !over || !s.reclaim(v, &spent, byKeys) {
			return
		}
	}
}

// tickGhosts resizes the ghost table to the number of items, if the store has been evicting.
func (s *Store) tickGhosts() {
	if !s.evicting.Swap(false) {
		return
	}
	var items int64
	for i := range s.shards {
		sh := &s.shards[i]
		if !sh.tryLockAgain() {
			s.evicting.Store(true) // the next tick tries again
			return
		}
		items += int64(sh.index.items)
		sh.mu.Unlock()
	}
	s.reclaiming.Lock()
	s.freeGhosts() // every shard has been locked since the table was replaced, so the old table has no readers
	s.fitGhosts(items)
	s.reclaiming.Unlock()
}

// overLimit reports whether usage exceeds the limit, and lowers the ceiling to the current usage. byKeys reports that
// the cause is an overdraft by keys while the cache is shielded.
func (s *Store) overLimit() (over, byKeys bool) {
	a := &s.arena
	a.mu.Lock()
	defer a.mu.Unlock()
	a.ceiling = max(a.limit, min(a.ceiling, a.inUse+a.kept()))
	if a.inUse+a.kept() < a.limit {
		a.shrunkFrom, a.overdraft = 0, 0
	}
	a.noteCacheExcess()
	a.notePressure()
	return a.inUse > a.limit, a.shieldsCache && a.ceiling == a.limit
}

// sweepShard sweeps up to `budget` buckets of a shard, and reports whether it reached the end. It returns 0 buckets if
// the shard is busy, because a script may hold the shard for a long time and the loop must serve its clients.
func (h *Handle) sweepShard(sh *shard, budget int) (done bool, buckets int) {
	w := &h.sweep
	w.items = w.items[:0]
	if !sh.tryLockAgain() {
		return false, 0
	}
	x := &sh.index
	switch {
	case x.old.n != 0:
		moved := x.moved
		x.move(budget)
		done = x.old.n != 0 && x.moved == moved // the resize lacks memory; retry in the next round
		buckets, sh.sweepAt = budget, 0
	case x.items == 0:
		x.shrink()
		done, buckets, sh.sweepAt = true, 1, 0
	default:
		end := min(sh.sweepAt+uint32(budget), x.cur.n)
		buckets = int(end - sh.sweepAt)
		for ; sh.sweepAt < end; sh.sweepAt++ {
			if sh.sweepAt+1 < end {
				h.s.prefetchItems(x.bucket(&x.cur, sh.sweepAt+1))
			}
			h.sweepBucket(sh, x.bucket(&x.cur, sh.sweepAt))
		}
		if done = end == x.cur.n; done {
			sh.sweepAt = 0
			h.s.gather(sh)
		}
	}
	if done && x.wantsShrink() {
		h.growLocked(sh)
	}
	sh.mu.Unlock()
	h.dropSwept()
	return done, max(buckets, 1)
}

func (s *Store) prefetchItems(b bucket) {
	for m := *meta(b) & tagHighs; m != 0; m &= m - 1 {
		pages.Prefetch(s.at(refOf(slot(b, bits.TrailingZeros64(m)>>3))))
	}
}

// dropSwept frees the items that sweepBucket has removed.
func (h *Handle) dropSwept() {
	for _, it := range h.sweep.items {
		h.s.drop(it)
	}
	clear(h.sweep.items)
}

// sweepBucket removes the dead items of a bucket, and updates the age of the others. The caller frees the removed
// items.
func (h *Handle) sweepBucket(sh *shard, b bucket) {
	w := &h.sweep
	for m := *meta(b) & tagHighs; m != 0; m &= m - 1 {
		p := slot(b, bits.TrailingZeros64(m)>>3)
		it := h.s.item(ref(*p & refMask))
		group := it.Group() - 1
		w.checked++
		crawled := w.left > 0 && w.groups>>group&1 != 0
		if crawled {
			h.tally.count(group, countCrawlerChecked)
		}
		switch kind := sh.deadKind(it, w.nowMS); {
		case kind == 0 && w.lost && h.s.isLost(it):
			h.sweepRemove(sh, p, it, KindEvict)
		case kind == KindExpire && h.s.isExpiryInDoubt(it, w.nowMS):
			w.awaiting++
			h.age(it, *p&freqMask, group)
		case kind == 0 || kind == KindExpire && h.s.keepsEnded.Load():
			h.age(it, *p&freqMask, group)
			if it.IsObject() {
				w.noteIfDue(it)
			}
		case crawled:
			h.tally.reclaim(it, countCrawlerReclaimed)
			h.sweepRemove(sh, p, it, kind)
		case w.reclaims:
			sh.countDead(&h.tally, it)
			h.sweepRemove(sh, p, it, kind)
		}
	}
}

// deadKind returns KindFlush or KindExpire for a dead item, and 0 for a live one. KindFlush takes precedence.
func (sh *shard) deadKind(it Item, nowMS int64) Kind {
	switch {
	case sh.flushed && sh.isFlushed(it):
		return KindFlush
	case it.has(bitExpiry) && it.expired(nowMS):
		return KindExpire
	}
	return 0
}

// sweepRemove removes a dead item.
func (h *Handle) sweepRemove(sh *shard, p *uint64, it Item, kind Kind) {
	sh.unlink(&h.tally, hash(h.s.seed, it.DB(), it.Key()), p, it, kind)
	h.sweep.items = append(h.sweep.items, it)
	h.sweep.dead++
}

// The method `age` caps an item's idle time and updates its Heat.
func (h *Handle) age(it Item, reads uint64, group int) {
	now := h.s.seconds(h.sweep.nowMS)
	idle := idleSeconds(now, it.accessed())
	if idle > idleMax {
		idle = idleMax
		it.setAccessed((now - idleMax) & accessMask)
	}
	heat := it.Heat()
	switch {
	case heat == Fixed:
		return
	case heat != Warm && reads >= warmReads:
		heat = Warm
		h.tally.count(group, countMovesToWarm)
	case heat == Warm && reads == 0 && idle >= warmS, heat == Hot && idle >= hotS:
		heat = Cold
		h.tally.count(group, countMovesToCold)
	}
	if heat != it.Heat() {
		h.tally.reheat(it, heat)
	}
	oldest := &h.sweep.oldest[group][heat]
	*oldest = max(*oldest, idle)
}

// idleSeconds returns the time since an access, allowing for the clock to wrap. Each loop reads the time separately, so
// an access may be slightly in the future.
func idleSeconds(now, accessed uint32) uint32 {
	const future = 3600
	if idle := (now - accessed) & accessMask; idle <= accessMask-future {
		return idle
	}
	return 0
}
