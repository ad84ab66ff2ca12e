package slab

import (
	"math/bits"
	"sync/atomic"

	"github.com/pandabeardb/panda/slab/pages"
)

const (
	// reclaimLaps limits the passes over all runs in one search for memory. Two passes find every evictable item,
	// because a search evicts whole runs once it has exceeded reclaimPatience.
	reclaimLaps = 2
	// A search begins to evict hot items after it has scanned reclaimPatience runs, or patienceChunks chunks, and found
	// only hot items. That takes about a millisecond.
	reclaimPatience = 16
	patienceChunks  = 4096
	// reservePatience is like patienceChunks, but applies to the total of all searches for one reservation. A large value
	// needs many searches. The limit corresponds to two milliseconds. Each run counts as at least runChunks chunks, because
	// copying large items also takes time.
	reservePatience = 16 << 10
	runChunks       = 256
	// The small queue gets 1/smallShare of the runs, plus one run per class, so that new items stay long enough even
	// with many classes and few runs.
	smallShare = 10
	// One in every fixedEvery victims is a fixed run, from which only dead items are removed. A search stops choosing fixed
	// runs once it has scanned fixedChunks chunks in them, which takes half a millisecond. The next search continues
	// from that point.
	fixedEvery  = 16
	fixedChunks = 4096
	// scanAhead is the number of items whose buckets a scan prefetches together.
	scanAhead = 16
	// reclaimDead is the number of runs that a non-evicting store scans for dead items before it refuses an allocation. The
	// scan takes about 0.1 ms.
	// The next request continues from that point.
	reclaimDead = 4
	// failedSearchesMax is the number of failed searches allowed per tick. Further allocations are refused without a
	// search.
	failedSearchesMax = 32
)

// refusesWithoutSearching reports whether too many recent searches for a queue's runs have failed.
func (s *Store) refusesWithoutSearching(q queue) bool {
	return s.failedSearches[q].Load() >= failedSearchesMax
}

// searchAgain resets the counts of failed searches. It is called when memory may have become reclaimable.
func (s *Store) searchAgain() {
	for q := range s.failedSearches {
		s.failedSearches[q].Store(0)
	}
}

// refuse counts a failed allocation and returns ErrNoMemory.
func (s *Store) refuse(q queue) error {
	s.outOfMemory.Add(1)
	if q != queueFixed || !s.compactor.blocked.Swap(false) {
		s.failedSearches[q].Add(1)
	}
	return ErrNoMemory
}

// reclaimLimit returns how many runs of items one search may scan, and how many runs of any kind it may visit.
func (s *Store) reclaimLimit() (items, runs int) {
	s.arena.mu.Lock()
	runs = reclaimLaps * int(s.arena.fresh)
	s.arena.mu.Unlock()
	if !s.evicts {
		return reclaimDead, runs
	}
	return runs, runs
}

// attempts returns the maximum number of searches for one allocation. A search may free memory that the allocation
// cannot use.
func (s *Store) attempts() int {
	_, runs := s.reclaimLimit()
	return runs
}

// reclaim is the event loop's version of Store.reclaim. It frees nothing if the caller holds all shards.
//
// Loops evict in parallel, each with its own victim, and hold Store.reclaiming in shared mode. Compaction, the tier
// and the last search before a refusal hold that lock exclusively.
func (h *Handle) reclaim(fixed bool) bool {
	if h.every {
		return false
	}
	if h.s.everyHeld.Load() { // no search can succeed now; this loop holds no shard, so it can wait
		for !h.await(&h.s.widening) {
		}
		h.spent = 0
		h.s.widening.Unlock()
	}
	h.flushCache()
	if s := h.s; !fixed && s.tiering.tier == nil && s.skipsCompaction() && h.evictAlongside() {
		return true
	}
	return h.s.reclaim(&h.victim, &h.spent, fixed)
}

// evictAlongside evicts while other loops may do the same, and reports whether it freed anything.
func (h *Handle) evictAlongside() bool {
	s := h.s
	s.reclaiming.RLock()
	defer s.reclaiming.RUnlock()
	defer h.evictTally.publish()
	before := s.runsInUse()
	return s.freeDead(deadBatches) || s.searchRuns(&h.victim, &h.spent, before, false)
}

// reclaim frees memory, and reports whether it freed any. It scans runs in queue order regardless of class, and stops
// after the first run that yields memory. All classes therefore age at the same rate, and memory moves to the classes
// that need it. A non-evicting store frees only dead items.
//
// The caller may hold shards, since reclaim only try-locks them, but must not hold a free list. The parameter `spent`
// counts the chunks that searches for the same allocation have scanned without success. If `fixed` is true, only a few
// fixed runs are scanned.
func (s *Store) reclaim(v *victim, spent *int, fixed bool) bool {
	s.reclaiming.Lock()
	defer s.reclaiming.Unlock()
	defer v.tally.publish()
	before := s.runsInUse()
	if s.freeDead(deadBatches) {
		return true
	}
	if !v.forKeys {
		s.trimTierStubs(v)
	}
	return s.compact(v) || s.searchRuns(v, spent, before, fixed)
}

// searchRuns examines victims until one yields memory, or the number of runs in use falls below `before`.
func (s *Store) searchRuns(v *victim, spent *int, before int, fixed bool) bool {
	if s.shield() != NoShield {
		return s.searchShielded(v, spent, before, fixed)
	}
	return s.evictSampled(v) || s.searchQueues(v, spent, before, fixed)
}

// searchQueues is like searchRuns, but without the sampling that Redis's eviction policies use.
func (s *Store) searchQueues(v *victim, spent *int, before int, fixed bool) bool {
	s.evicting.Store(true)
	most, laps := s.reclaimLimit()
	if s.shield() == ShieldKeys {
		most = min(most, shieldedRunsMax)
	}
	if v.fixed, v.only = 0, fixed || s.allExempt(); v.only {
		most = max(reclaimDead, min(int(s.flushedRuns.Load()), flushedRunsAtOnce))
	}
	chunks := 0
	v.all = false
	for tried := 0; tried < most && laps > 0 && v.busy == nil; laps-- {
		if !s.nextVictim(v) {
			return false
		}
		v.all = tried >= reclaimPatience || chunks >= patienceChunks || *spent >= reservePatience
		n := 0
		if v.class < maxClasses {
			n = int(s.classes.Cap[v.class])
			chunks += n
			if v.queue == queueFixed {
				v.fixed += n
			}
			s.chunksScanned.Add(int64(n))
		}
		if v.queue == queueFixed && s.flushedRuns.Load() > 0 {
			s.flushedRuns.Add(-1)
		}
		yielded := s.reclaimVictim(v)
		if s.releaseVictim(v) < before || yielded {
			return true
		}
		*spent += max(n, runChunks)
		tried++
	}
	return false
}

// allExempt reports whether no live item may be evicted.
func (s *Store) allExempt() bool {
	s.arena.mu.Lock()
	defer s.arena.mu.Unlock()
	q := &s.arena.queues
	return s.evicts && q[queueSmall].runs+q[queueMain].runs == 0 && !s.queues(true)
}

func (s *Store) runsInUse() int {
	s.arena.mu.Lock()
	defer s.arena.mu.Unlock()
	return s.arena.inUse
}

// victim is the run that eviction is scanning, with the state of the search.
type victim struct {
	run    uint32
	class  uint8
	domain uint8
	queue  queue
	all    bool // evict hot items too
	aging  bool // only move old values to the tier
	heads  bool // evict tier stubs
	fixed  int  // chunks of fixed runs that the search has scanned
	only   bool // scan only fixed runs
	nowMS  int64
	tally  *tally

	waits bool   // the search holds no shard, so it may wait for busy shards; see victim.lock
	busy  *shard // the shard for which the wait timed out

	forKeys bool // the search makes room for keys while the cache is shielded
	metKeys bool // the search has found shielded keys outside the fixed runs

	sample sample
	random random

	gone  int // number of chunks that the scan freed; they are marked in victim.freed
	freed [runSize / minChunk / 64]uint64

	dice, low uint64 // see Store.spares

	now, idleMax uint32 // seconds; an item that is idle for longer than idleMax counts as unused, see turnover

	// The stamps and hashes of the items that the scan examines next.
	stamps [scanAhead]uint64
	hashes [scanAhead]uint64
}

// nextVictim chooses the next run to evict from.
func (s *Store) nextVictim(v *victim) bool {
	a := &s.arena
	a.mu.Lock()
	defer a.mu.Unlock()
	a.victims++
	v.nowMS = s.nowMS.Load()
	v.now = s.seconds(v.nowMS)
	v.idleMax = s.turnover.idleMax(v.now)
	small, main, fixed := &a.queues[queueSmall], &a.queues[queueMain], &a.queues[queueFixed]
	total := small.runs + main.runs
	target := min(total/smallShare+small.classes, total/2)
	var id uint32
	every := uint32(fixedEvery)
	if fixed.runs > total && s.queues(true) {
		every = 2
	}
	switch {
	case v.only || fixed.runs > 0 && v.fixed < fixedChunks && (total == 0 || a.victims%every == 0):
		id = fixed.oldest
	case main.runs == 0 || small.runs > target && (v.all || s.refillsTier() || !s.mainIsIdle(v, main.oldest)): // a held shard lock may prevent an idle run from being freed
		id = small.oldest
	default:
		id = main.oldest
	}
	for id != 0 && a.runs[id].claimed {
		id = a.runs[id].newer
	}
	if id == 0 {
		return false
	}
	a.runs[id].claimed = true
	s.selectVictim(v, id)
	return true
}

// releaseVictim lets other loops choose the run again, and returns how many runs are in use.
func (s *Store) releaseVictim(v *victim) (inUse int) {
	a := &s.arena
	a.mu.Lock()
	defer a.mu.Unlock()
	a.runs[v.run].claimed = false
	return a.inUse
}

// selectVictim makes a run the victim. The arena is locked.
func (s *Store) selectVictim(v *victim, id uint32) {
	r := &s.arena.runs[id]
	v.nowMS = s.nowMS.Load()
	v.now = s.seconds(v.nowMS)
	v.run, v.class, v.domain, v.queue = id, r.class, r.domain, r.queue
}

// reclaimVictim evicts the cold items of a run and moves the others to main runs, which frees the run. If the search
// removes only dead items, reclaimVictim reports whether the run gained free chunks.
func (s *Store) reclaimVictim(v *victim) bool {
	if v.class == classPiece {
		s.reclaimPiece(v)
		return false
	}
	l := &s.domains[v.domain].classes[v.class]
	before, ok := s.beginScan(l, v)
	if !ok {
		return false
	}
	s.scan(v)
	free := s.endScan(l, v)
	return (!s.evicts || v.only) && free > before
}

// reclaimPiece is like reclaimVictim, but for a run that is one piece of a large value. The decision for the whole
// value is made at its first piece.
func (s *Store) reclaimPiece(v *victim) {
	if s.evictOwner(v, &s.arena.runs[v.run].owner, 0, runRef(v.run)) == gone || v.aging {
		return
	}
	q := v.queue
	if q == queueSmall {
		q = queueMain
	}
	s.requeue(v, q)
}

// beginScan removes the run from its free list and prevents its reuse during the scan. It fails if the run's class or
// domain has changed.
func (s *Store) beginScan(l *freeList, v *victim) (free uint16, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s.arena.mu.Lock()
	r := &s.arena.runs[v.run]
	ok = r.class == v.class && r.domain == v.domain
	s.arena.mu.Unlock()
	if !ok {
		return 0, false
	}
	r.scanned = true
	if r.listed {
		s.unlink(l, v.run)
	}
	v.gone = 0
	clear(v.freed[:])
	return r.free, true
}

// scan examines all chunks of a run in small batches, and prefetches the buckets of each batch first.
func (s *Store) scan(v *victim) {
	chunks := s.classes.Cap[v.class]
	for from := uint16(0); from < chunks; from += scanAhead {
		n := min(scanAhead, chunks-from)
		for i := range n {
			s.scanForesee(v, i, s.chunk(v.run, from+i, v.class))
		}
		for i := range n {
			s.scanChunk(v, i, from+i)
		}
	}
}

// scanForesee records the stamp and hash of the item in chunk c, and prefetches its bucket.
func (s *Store) scanForesee(v *victim, i uint16, c ref) {
	stamp := atomic.LoadUint64((*uint64)(s.at(c)))
	v.stamps[i] = stamp
	if stamp == 0 || stamp&pieceMark != 0 {
		return
	}
	sh := &s.shards[stamp&uint64(s.shardMask)]
	if !v.lock(sh) {
		v.stamps[i] = 0
		return
	}
	it := s.item(c)
	if it.loadStamp() != stamp {
		v.stamps[i] = 0
	} else {
		v.hashes[i] = hash(s.seed, it.DB(), it.Key())
	}
	sh.mu.Unlock()
	if v.stamps[i] != 0 {
		pages.Prefetch(sh.index.foresee(v.hashes[i]))
		s.ghosts.foresee(v.hashes[i])
	}
}

// scanChunk evicts, moves or keeps the chunk that scanForesee recorded at index i.
func (s *Store) scanChunk(v *victim, i, at uint16) {
	stamp := v.stamps[i]
	c := s.chunk(v.run, at, v.class)
	switch {
	case stamp == 0:
	case stamp&nodeMark == nodeMark:
		if s.evictNode(v, stamp, c) == moved {
			v.free(at)
		}
	case stamp&pieceMark != 0:
		if s.evictOwner(v, (*uint64)(s.at(c)), pieceMark, c) == moved {
			v.free(at)
		}
	case s.evict(v, s.item(c), stamp, v.hashes[i]) != kept:
		v.free(at)
	}
}

func (v *victim) free(at uint16) {
	v.gone++
	v.freed[at/64] |= 1 << (at % 64)
}

// endScan returns the run to the arena if it is completely free, and otherwise adds the freed chunks to its free chain.
// It returns the number of free chunks.
func (s *Store) endScan(l *freeList, v *victim) (free uint16) {
	l.mu.Lock()
	defer l.mu.Unlock()
	r := &s.arena.runs[v.run]
	r.scanned = false
	r.free += uint16(v.gone)
	if r.free == s.classes.Cap[v.class] {
		free = r.free
		s.dropRun(l, v.run)
		return free
	}
	for i, word := range v.freed {
		for ; word != 0; word &= word - 1 {
			at := uint16(i*64 + bits.TrailingZeros64(word))
			*s.chunkNext(v.run, at, v.class) = r.head
			r.head = at + 1
		}
	}
	if r.free > 0 {
		s.linkBehind(l, v.run)
	}
	if !v.aging {
		s.requeue(v, v.queue)
	}
	return r.free
}

// evictResult is what eviction did with an item.
type evictResult uint8

const (
	kept    evictResult = iota
	gone                // the item was removed from the index
	moved               // the item was moved to another chunk, and the old chunk is free
	spilled             // the item's value must be written to the tier
)

// evict evicts, moves or keeps the item with the recorded stamp and hash. It skips busy shards. It also skips the heads
// of large items, because such an item is evicted when the scan reaches its pieces.
func (s *Store) evict(v *victim, it Item, stamp, hash uint64) evictResult {
	sh := &s.shards[stamp&uint64(s.shardMask)]
	if !v.lock(sh) {
		return kept
	}
	defer sh.mu.Unlock()
	if it.loadStamp() != stamp || it.Large() {
		return kept
	}
	slot := sh.index.locate(hash, it.ref())
	if v.keeps(sh, it) {
		if s.evicts && slot != nil && !it.Evictable() && !v.aging && v.queue != queueFixed && !s.arena.fixedFull.Load() {
			return s.move(v, slot, it, domainFixed) // when the item was stored, the policy allowed its eviction
		}
		return kept
	}
	switch sh.decideEviction(v, slot, it, hash) {
	case gone:
		return gone
	case moved:
		if !v.leavesInPlace(it) {
			return s.move(v, slot, it, domainMain)
		}
	case spilled:
		return s.spill(v, sh, slot, it, hash)
	}
	return kept
}

// isExempt reports whether an item is live and may not be evicted.
func (sh *shard) isExempt(it Item, nowMS int64) bool {
	return !sh.store.mayEvict(it) && sh.reclaimableKind(it, nowMS) == 0
}

// decideEviction handles an item that is not exempt. It either evicts the item (gone), or returns what the caller
// should do: move it to a main run (moved), write it to the tier (spilled), or nothing (kept). The shard is locked.
func (sh *shard) decideEviction(v *victim, slot *uint64, it Item, hash uint64) evictResult {
	if slot == nil {
		panic("BUG: slab: an item with a stamp is not in the index")
	}
	s, t := sh.store, v.tally
	switch kind := sh.reclaimableKind(it, v.nowMS); {
	case kind != 0:
		sh.countDead(t, it)
		v.sample.bytes += it.Size()
		sh.unlink(t, hash, slot, it, kind)
		return gone
	case !s.mayEvict(it):
		return kept // the slot's owner has changed since isExempt
	case it.Large() && atomic.LoadUint32(it.references()) > 1:
		return kept // a pinned value is in use, and evicting it would free no memory
	case it.OnTier():
		return sh.evictTierStub(v, slot, it, hash)
	case v.aging && s.isAged(v, it):
		return spilled
	case v.aging:
		return kept
	case !v.all && s.spares(v, slot, it):
		t.spare(it)
		return moved
	case s.mayMoveToTier(it):
		return spilled
	case v.queue == queueSmall && s.refillsTier(): // the reads that kept the item in memory are not in the log
		return moved
	}
	sh.evictItem(v, slot, it, hash)
	return gone
}

// evictItem evicts an item and counts the eviction. The shard is locked.
func (sh *shard) evictItem(v *victim, slot *uint64, it Item, hash uint64) {
	s, t := sh.store, v.tally
	if v.queue == queueSmall {
		s.ghosts.add(hash)
	}
	sh.counts.evictions++
	v.sample.bytes += it.Size()
	if !it.Fetched() {
		sh.counts.evictedUnfetched++
	} else if *slot&freqMask != 0 {
		sh.counts.evictedActive++
	}
	t.evict(it, *slot&freqMask != 0, v.nowMS)
	sh.unlink(t, hash, slot, it, KindEvict)
}

// move moves a small item to a run of another domain. The shard is locked.
func (s *Store) move(v *victim, slot *uint64, it Item, domain int) evictResult {
	r := s.take(v.class, &s.domains[domain], true)
	if r == 0 {
		return kept
	}
	s.moveItemTo(slot, it, r)
	return moved
}

// moveItemTo moves a small item to the free chunk r. The shard is locked.
func (s *Store) moveItemTo(slot *uint64, it Item, r ref) {
	to, stamp := s.item(r), it.stamp()
	n := it.headSize()
	copy(to.bytes(8, n-8), it.bytes(8, n-8))
	it.setStamp(0)
	*slot = *slot&^refMask | uint64(r)
	to.setStamp(stamp)
}

// evictOwner evicts or keeps the large item that owns the piece at c. The value at `word` is the owner's reference
// combined with `mark`. The result is `moved` if the piece was copied to another chunk.
func (s *Store) evictOwner(v *victim, word *uint64, mark uint64, c ref) evictResult {
	owner := atomic.LoadUint64(word)
	if owner&^mark == 0 {
		return kept
	}
	it := s.item(ref(owner &^ mark))
	stamp := it.loadStamp()
	if stamp == 0 || stamp&pieceMark != 0 {
		return kept
	}
	sh := &s.shards[stamp&uint64(s.shardMask)]
	if !v.lock(sh) {
		return kept
	}
	f := kept
	if atomic.LoadUint64(word) == owner && it.loadStamp() == stamp {
		f = sh.decidePieceEviction(v, it, c)
		if f == moved && mark != 0 {
			f = s.movePiece(v, it, c)
		}
	}
	if f == spilled {
		s.pack(it, v.nowMS)
		it.Pin()
	}
	sh.mu.Unlock()
	if f == spilled {
		f = s.spillLarge(v, sh, it, stamp)
		s.dropLarge(it) // release the pin
	}
	if f == gone {
		s.dropLarge(it)
	}
	return f
}

// decidePieceEviction is like decideEviction, but for a large item's piece in chunk c. The decision is made at the first
// piece. Other pieces move to main runs, unless the item is dead.
func (sh *shard) decidePieceEviction(v *victim, it Item, c ref) evictResult {
	if v.keeps(sh, it) {
		return kept
	}
	if *it.pieces().ref(0) != c && !v.all && !v.aging && sh.reclaimableKind(it, v.nowMS) == 0 {
		return moved
	}
	h := hash(sh.store.seed, it.DB(), it.Key())
	return sh.decideEviction(v, sh.index.locate(h, it.ref()), it, h)
}

// movePiece moves the piece in chunk c to a main run, unless its item is pinned. The shard is locked.
func (s *Store) movePiece(v *victim, it Item, c ref) evictResult {
	if atomic.LoadUint32(it.references()) > 1 || v.leavesInPlace(it) {
		return kept
	}
	r := s.take(v.class, &s.domains[domainMain], true)
	if r == 0 {
		return kept
	}
	s.movePieceTo(it, c, r, v.class)
	return moved
}

// movePieceTo moves a large item's piece from chunk c to the free chunk r. The shard is locked.
func (s *Store) movePieceTo(it Item, c, r ref, class uint8) {
	p := it.pieces()
	_, all := pieceCount(p.n)
	for i := all - 1; i >= 0; i-- {
		if *p.ref(i) != c {
			continue
		}
		n := int(s.classes.Size[class])
		from, to := Item{s.at(c), s}, Item{s.at(r), s}
		copy(to.bytes(markSize, n-markSize), from.bytes(markSize, n-markSize))
		to.setStamp(from.stamp())
		from.setStamp(0)
		*p.ref(i) = r
		return
	}
	panic("BUG: slab: a piece is missing from its owner's table")
}
