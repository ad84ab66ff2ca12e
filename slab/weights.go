package slab

import (
	"sort"
	"sync"
	"sync/atomic"
)

// Hash tags can put most keys into a few shards. Every key should still have the same chance of being sampled for
// eviction, so each shard is weighted by how many of its keys the policy covers. Commands do not maintain these
// weights: eviction reads them from the shards periodically, and at once when it draws a shard that has lost half of
// its keys.

// The weights are updated once there have been drawsPerShard draws per shard, so the cost of the updates per draw is
// constant.
const drawsPerShard = 2

// shardWeights is read without a lock. A draw during an update may be biased, but always yields a shard.
type shardWeights struct {
	sums      []atomic.Int64 // running totals of the weights, up to and including each shard
	drawsLeft atomic.Int64   // draws until the next update
	updating  sync.Mutex     // only try-locked
}

func (w *shardWeights) of(id int) int64 {
	if id == 0 {
		return w.sums[0].Load()
	}
	return w.sums[id].Load() - w.sums[id-1].Load()
}

// draw returns the number of a random shard. If all weights are 0, all shards are equally likely.
func (w *shardWeights) draw(r *random) int {
	last := len(w.sums) - 1
	total := w.sums[last].Load()
	if total <= 0 {
		return int(r.below(uint64(len(w.sums))))
	}
	at := int64(r.below(uint64(total)))
	return sort.Search(last, func(id int) bool { return w.sums[id].Load() > at })
}

// weight is the number of keys that the policy covers, or an upper bound. The shard is locked.
func (sh *shard) weight() int64 {
	if sh.uncounted || sh.store.covers(false) {
		return int64(sh.index.items)
	}
	return sh.keys.expiring()
}

// updateWeights recomputes the shards' weights if an update is due. A busy shard keeps its previous weight.
func (s *Store) updateWeights(v *victim) {
	w := &s.weights
	if w.drawsLeft.Add(-1) >= 0 || !w.updating.TryLock() {
		return
	}
	defer w.updating.Unlock()
	var sum, oldSum int64
	for id := range s.shards {
		weight := w.sums[id].Load() - oldSum
		oldSum += weight
		if sh := &s.shards[id]; v.lock(sh) {
			weight = sh.weight()
			sh.mu.Unlock()
		}
		sum += weight
		w.sums[id].Store(sum)
	}
	if sum > 0 && v.busy == nil {
		w.drawsLeft.Store(int64(len(s.shards) * drawsPerShard))
	}
}

// drawShard returns a shard with a chance in proportion to its weight.
func (s *Store) drawShard(v *victim) *shard {
	s.updateWeights(v)
	return &s.shards[s.weights.draw(&v.random)]
}

// checkWeight schedules an update if the shard has lost half of its weight. The shard is locked.
func (sh *shard) checkWeight() {
	if w := &sh.store.weights; 2*sh.weight() < w.of(int(sh.first)) {
		w.drawsLeft.Store(0)
	}
}

// EvictionCursor returns a random place among the keys that the policy covers. The caller holds no shard.
func (h *Handle) EvictionCursor() Cursor {
	sh := h.s.drawShard(&h.victim)
	if sh.tryLock() {
		sh.checkWeight()
		sh.mu.Unlock()
	}
	return Cursor{shard: int(sh.first), hash: h.victim.random.Uint64()}
}
