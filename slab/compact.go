package slab

import (
	"slices"
	"sync/atomic"
)

// Deleting most items of a size class leaves runs that are nearly empty, and a run cannot serve another class until it
// is completely free. Eviction empties the runs of cache items, and compaction empties the other runs. Compaction moves
// the items of a sparse run into the free chunks of other runs of the same class. Compaction happens only when an
// allocation would otherwise fail or evict.

const (
	compactCandidates = 16  // minimum number of runs compared in each class
	compactTries      = 8   // runs that one call tries to empty
	compactEvery      = 64  // number of searches that skip compaction after it has found no sparse run
	compactStuckMax   = 256 // runs that are remembered as impossible to empty

	// flushedRunsAtOnce is the number of fixed runs that one search scans for flushed items: about 20 ms.
	flushedRunsAtOnce = 1024
)

// compactor is guarded by Store.reclaiming, except for its atomic fields.
type compactor struct {
	held    *Held    // shards that the caller has locked; the caller holds no memory borrowed from those shards; may be nil
	stuck   []uint32 // runs with an immovable chunk, such as the head of a large item
	stuckMS int64    // the tick in which the list `stuck` was last shortened

	skip    atomic.Int32 // remaining searches that skip compaction
	blocked atomic.Bool  // the last attempt found a shard locked, so a retry may succeed
}

// noteFlush makes the next searches for memory scan all fixed runs, because any of them may hold flushed items.
func (s *Store) noteFlush() {
	s.arena.mu.Lock()
	runs := s.arena.queues[queueFixed].runs
	s.arena.mu.Unlock()
	s.flushedRuns.Store(int32(runs))
	s.searchAgain()
}

// noteSparseRun is called when half of a run has become free, which makes compaction worth another try.
func (s *Store) noteSparseRun(q queue) {
	if s.refusesWithoutSearching(q) {
		s.searchAgain()
	}
}

// compact frees one run of non-evictable items, and reports whether it did. The caller holds Store.reclaiming, and may
// hold shards.
func (s *Store) compact(v *victim) bool {
	c := &s.compactor
	if s.skipsCompaction() {
		return false
	}
	now := s.nowMS.Load()
	if now != c.stuckMS && len(c.stuck) == compactStuckMax {
		c.stuck, c.stuckMS = slices.Delete(c.stuck, 0, compactStuckMax/2), now
	}
	c.blocked.Store(false)
	var busy []uint32 // runs with an item of a locked shard
	defer func() {
		c.stuck = slices.DeleteFunc(c.stuck, func(id uint32) bool { return slices.Contains(busy, id) })
	}()
	for tries := 0; tries < compactTries && len(c.stuck) < compactStuckMax; tries++ {
		if !s.chooseSparseRun(v) {
			if c.skip.Store(compactEvery); now != c.stuckMS {
				c.stuck, c.stuckMS = c.stuck[:0], now
			}
			break
		}
		switch s.emptyRun(v) {
		case relocated:
			return true
		case shardLocked:
			busy = append(busy, v.run)
			c.blocked.Store(true)
		}
		c.stuck = append(c.stuck, v.run)
	}
	return false
}

// skipsCompaction reports whether this search goes straight to eviction. A cache evicts all the time, and seldom has
// anything to compact.
func (s *Store) skipsCompaction() bool {
	c := &s.compactor
	return c.skip.Load() > 0 && !s.isShortOfFixed() && c.skip.Add(-1) >= 0
}

// MakeRoomFor compacts memory to make room for a command with these arguments. MakeRoomFor is called between two
// commands that run under the same locks. A script that has deleted keys still holds their shards, so no other search
// can move items in those shards. MakeRoomFor is needed only in a store without a reserve (see admit.go). The caller
// must not hold memory borrowed from the store.
func (x *Held) MakeRoomFor(args [][]byte) {
	if x.h == nil || !x.h.s.arena.fixedNear.Load() || x.h.s.hasReserve() {
		return
	}
	s, size := x.h.s, 0
	for _, a := range args {
		size += len(a)
	}
	x.h.flushCache()
	s.reclaiming.Lock()
	defer s.reclaiming.Unlock()
	s.compactor.held = x
	for runs := 2*size/runSize + 2; runs > 0 && s.compact(&s.victim); runs-- {
		s.searchAgain()
	}
	s.compactor.held = nil
}

// isShortOfFixed reports whether memory is so tight that an allocation could fail unless compaction frees a run.
func (s *Store) isShortOfFixed() bool { return !s.evicts || s.arena.fixedNear.Load() }

// chooseSparseRun selects the run with the fewest used bytes as the victim. It considers only classes whose free chunks
// add up to a whole run.
func (s *Store) chooseSparseRun(v *victim) bool {
	domains := s.domains
	if s.evicts && !s.covers(true) {
		domains = domains[domainFixed : domainFixed+1]
	}
	best, bestBytes := uint32(0), runSize
	for d := range domains {
		for class := range uint8(s.classes.Count) {
			if id, used := s.sparsestRun(&domains[d].classes[class], class); id != 0 && used < bestBytes {
				best, bestBytes = id, used
				v.class, v.domain, v.queue = class, domains[d].id, domains[d].queue
			}
		}
	}
	v.run, v.aging = best, false
	return best != 0
}

// sparsestRun returns a run whose items fit into the other runs of the list, and the size of those items. It returns 0
// if there is no such run.
func (s *Store) sparsestRun(l *freeList, class uint8) (best uint32, usedBytes int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	chunks := int(s.classes.Cap[class])
	free, bestFree := 0, 0
	for id, seen := l.head, 0; id != 0 && (best == 0 || free < chunks || seen < compactCandidates); id = s.arena.runs[id].next {
		n := int(s.arena.runs[id].free)
		if free += n; slices.Contains(s.compactor.stuck, id) {
			continue
		}
		if seen++; n > bestFree {
			best, bestFree = id, n
		}
	}
	if free < chunks {
		return 0, 0
	}
	return best, (chunks - bestFree) * int(s.classes.Size[class])
}

// relocation is the outcome of moving a chunk, or all chunks of a run.
type relocation uint8

const (
	relocated   relocation = iota
	unmoved                // the chunk is free, or cannot move
	shardLocked            // the chunk's shard is locked
)

// emptyRun moves the victim's chunks to other runs of its class.
func (s *Store) emptyRun(v *victim) relocation {
	l, chunks := &s.domains[v.domain].classes[v.class], s.classes.Cap[v.class]
	if _, ok := s.beginScan(l, v); !ok {
		return unmoved
	}
	for at := range chunks {
		switch s.relocate(v, s.chunk(v.run, at, v.class)) {
		case relocated:
			v.free(at)
		case shardLocked:
			s.endScan(l, v)
			return shardLocked
		}
	}
	if s.endScan(l, v) < chunks {
		return unmoved
	}
	return relocated
}

// relocate moves the item, node or piece in chunk c.
func (s *Store) relocate(v *victim, c ref) relocation {
	chunk := s.item(c)
	word := chunk.loadStamp()
	stamp, owner := word, chunk
	switch {
	case word == 0:
		return unmoved
	case word&nodeMark == nodeMark:
		stamp = uint64(wordSlot(word))
	case word&pieceMark != 0:
		owner = s.item(ref(word &^ pieceMark))
		if stamp = owner.loadStamp(); stamp == 0 || stamp&pieceMark != 0 {
			return unmoved
		}
	}
	sh := &s.shards[stamp&uint64(s.shardMask)]
	if x := s.compactor.held; x == nil || !x.has(sh) {
		if !sh.tryLockAgain() && !v.lock(sh) {
			return shardLocked
		}
		defer sh.mu.Unlock()
	}
	var slot *uint64
	switch {
	case chunk.loadStamp() != word:
		return unmoved
	case word&nodeMark == nodeMark:
		if slot, owner = sh.ownerOf(word, s.node(c).id()); slot == nil {
			return unmoved
		}
	case word&pieceMark != 0:
		if owner.loadStamp() != stamp || atomic.LoadUint32(owner.references()) > 1 {
			return unmoved
		}
	case chunk.Large(): // pins and pieces refer to a large item's head by address
		return unmoved
	default:
		slot = sh.index.locate(hash(s.seed, chunk.DB(), chunk.Key()), c)
	}
	target := s.takeListed(v.class, &s.domains[v.domain])
	switch {
	case target == 0:
		return unmoved
	case word&nodeMark == nodeMark:
		s.moveNodeTo(owner, s.node(c), target)
	case word&pieceMark != 0:
		s.movePieceTo(owner, c, target, v.class)
	default:
		s.moveItemTo(slot, chunk, target)
	}
	return relocated
}
