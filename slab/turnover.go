package slab

import "sync/atomic"

const (
	// The access clock is recorded each time new items have taken 1/turnoverParts of the limit.
	turnoverParts = 8
	// An item in a main run counts as unused if it stayed idle while new items took turnoverIdle parts of the limit. A
	// plain LRU queue would evict the item after turnoverParts parts, so any lower value of turnoverIdle adapts to a
	// changing load at least as fast. If turnoverIdle is more than half of turnoverParts, a stable load loses less than 1
	// % of its hits (measured with perf/hits: zipf-0.8 and the per-minute workload).
	turnoverIdle = 6
	// An item that was used within idleMin seconds counts as active, however fast new items arrive.
	idleMin = 8
	// turnoverSample is the number of items sampled from the oldest main run.
	turnoverSample = 8
)

// turnover records how fast new items consume memory.
type turnover struct {
	taken int // runs allocated since the last entry in turnover.notes
	at    int
	notes [turnoverParts]uint32 // recorded access clock values, in seconds; the oldest is overwritten next
	full  bool                  // at least turnoverIdle notes exist
}

// The method `take` counts the allocation of one run.
func (t *turnover) take(limit int, now uint32) {
	if t.taken++; t.taken < limit/turnoverParts {
		return
	}
	t.taken = 0
	t.notes[t.at] = now
	t.at = (t.at + 1) % turnoverParts
	t.full = t.full || t.at == turnoverIdle
}

// idleMax returns the time, in seconds, in which new items filled the last turnoverIdle parts of the limit. The result
// is at least idleMin.
func (t *turnover) idleMax(now uint32) uint32 {
	if !t.full {
		return accessMask
	}
	return max(idleMin, idleSeconds(now, t.notes[(t.at+turnoverParts-turnoverIdle)%turnoverParts]))
}

// mainIsIdle reports whether all sampled items of the oldest main run are unused (see isUsed). If so, the load has
// changed, and those items should be evicted before new items. The arena is locked, so the run keeps its class. Shards
// are only try-locked.
func (s *Store) mainIsIdle(v *victim, id uint32) bool {
	r := &s.arena.runs[id]
	if r.class == classPiece {
		owner := atomic.LoadUint64(&r.owner)
		return owner != 0 && !s.isUsed(v, s.item(ref(owner)), &r.owner, owner)
	}
	chunks := s.classes.Cap[r.class]
	step := max(1, chunks/turnoverSample)
	for at := uint16(0); at < chunks; at += step {
		c := s.chunk(id, at, r.class)
		word := (*uint64)(s.at(c))
		it, stamp := s.item(c), atomic.LoadUint64(word)
		if stamp&nodeMark == nodeMark {
			continue // the decision for a container is made at its first root
		}
		if stamp&pieceMark != 0 {
			it = s.item(ref(stamp &^ pieceMark))
		}
		if stamp != 0 && s.isUsed(v, it, word, stamp) {
			return false
		}
	}
	return true
}

// isUsed reports whether an item has been used both recently and since eviction last examined it. An item in a busy
// shard counts as used. word points to the stamp or owner reference that led to the item, and `was` is the value that
// was read there.
func (s *Store) isUsed(v *victim, it Item, word *uint64, was uint64) bool {
	stamp := it.loadStamp()
	if stamp == 0 || stamp&pieceMark != 0 {
		return false
	}
	sh := &s.shards[stamp&uint64(s.shardMask)]
	if !sh.tryLock() {
		return true
	}
	defer sh.mu.Unlock()
	if atomic.LoadUint64(word) != was || it.loadStamp() != stamp || s.outlived(v, it) {
		return false
	}
	if it.Large() && s.arena.runs[it.pieces().ref(0).run()].queue != queueMain {
		return true // the first piece determines the item's eviction, and it is not in a main run yet
	}
	slot := sh.index.locate(hash(s.seed, it.DB(), it.Key()), it.ref())
	return slot != nil && *slot&freqMask != 0
}
