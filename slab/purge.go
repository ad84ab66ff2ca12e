package slab

import "sync/atomic"

// Flushing Redis databases only invalidates their keys. Operators expect the memory back soon, so the sweep then runs
// one fast round, and the populator releases the free runs (release.go).

// sweepWorkFlushed is the work of one tick during the fast round: about 10 ms, or 300,000 keys per second on each loop.
const sweepWorkFlushed = 32 << 10

// The type `purges` counts the requests for a fast round of the sweep.
type purges struct {
	asked atomic.Uint32
	done  atomic.Uint32 // the value of purges.asked when RemoveFlushed last ended
}

// Purge requests a fast sweep for dead items, after which free memory returns to the system.
func (s *Store) Purge() { s.purges.asked.Add(1) }

// beginPurge starts a fast round of the sweep if one was asked for. The current shard is visited twice, since the
// round begins in the middle of that shard.
func (h *Handle) beginPurge() {
	if w, asked := &h.sweep, h.s.purges.asked.Load(); asked != w.purges {
		w.purges, w.purgeLeft = asked, len(h.s.shards)/len(h.s.handles)+2
	}
}

// RemoveFlushed reports whether there was a flush since its last call, and if so removes all dead items at once. Dead
// items count in Stats until they are removed. The caller holds no lock.
func (h *Handle) RemoveFlushed(nowMS int64) bool {
	p, w := &h.s.purges, &h.sweep
	asked := p.asked.Load()
	if asked == p.done.Load() {
		return false
	}
	w.nowMS, w.reclaims = nowMS, true
	for i := range h.s.shards {
		sh := h.lockShard(&Key{Slot: uint16(i)})
		w.items = w.items[:0]
		for _, t := range [...]*table{&sh.index.cur, &sh.index.old} {
			for at := range t.n {
				h.sweepBucket(sh, sh.index.bucket(t, at))
			}
		}
		sh.mu.Unlock()
		h.dropSwept()
	}
	p.done.Store(asked)
	return true
}
