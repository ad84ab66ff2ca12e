package slab

import (
	"math/bits"
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"
)

// The type `segments` allocates index memory from runs that are divided into segments. It uses the lowest run with a
// free segment, and returns a run to the arena when all its segments are free.
type segments struct {
	mu    sync.Mutex
	runs  []uint32 // sorted
	free  []uint64 // for each run, a bit for each free segment
	count int      // free segments
	first int      // no earlier run has a free segment
}

// segsPerRun is 64, so one word holds a run's free bits.
const segsPerRun = runSize / segSize

// zeroSegment is a segment that always stays empty. It is in the unused run 0.
const zeroSegment = segsPerRun / 2

// takeSegment allocates a segment without clearing it, or returns 0.
func (s *Store) takeSegment() uint32 {
	g := &s.segments
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.count == 0 {
		id := s.takeRun(classIndex, 0, queueNone, 0, true)
		if id == 0 {
			return 0
		}
		at, _ := slices.BinarySearch(g.runs, id)
		g.runs = slices.Insert(g.runs, at, id)
		g.free = slices.Insert(g.free, at, ^uint64(0))
		g.count, g.first = segsPerRun, at
	}
	return g.take()
}

// take allocates the lowest free segment. There must be one.
func (g *segments) take() uint32 {
	for g.free[g.first] == 0 {
		g.first++
	}
	i := uint32(bits.TrailingZeros64(g.free[g.first]))
	g.free[g.first] &^= 1 << i
	g.count--
	return g.runs[g.first]*segsPerRun + i
}

func (s *Store) freeSegment(seg uint32) {
	g := &s.segments
	g.mu.Lock()
	defer g.mu.Unlock()
	at, _ := slices.BinarySearch(g.runs, seg/segsPerRun)
	g.free[at] |= 1 << (seg % segsPerRun)
	g.count++
	g.first = min(g.first, at)
	if g.free[at] == ^uint64(0) {
		s.giveRun(g.runs[at])
		g.runs, g.free = slices.Delete(g.runs, at, at+1), slices.Delete(g.free, at, at+1)
		g.count -= segsPerRun
	}
}

// lowerSegment allocates a segment in a lower run than seg's, or returns 0.
func (s *Store) lowerSegment(seg uint32) uint32 {
	g := &s.segments
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.count < segsPerRun {
		return 0 // moving segments could not free a run
	}
	for g.free[g.first] == 0 {
		g.first++
	}
	if g.runs[g.first] >= seg/segsPerRun {
		return 0
	}
	return g.take()
}

// The method `gather` moves a shard's index segments into lower runs that have room, so that higher runs become free.
// The shard is locked.
func (s *Store) gather(sh *shard) {
	for i, seg := range sh.index.cur.segs {
		if seg == s.zeroSeg {
			continue
		}
		lower := s.lowerSegment(seg)
		if lower == 0 {
			continue
		}
		copy(s.segment(lower), s.segment(seg))
		atomic.StoreUint32(&sh.index.cur.segs[i], lower)
		s.freeSegment(seg)
	}
}

func (s *Store) segment(seg uint32) []byte {
	return unsafe.Slice((*byte)(unsafe.Add(s.base, uintptr(seg)<<segShift)), segSize)
}

func (s *Store) clearSegment(seg uint32) {
	clear(s.segment(seg))
}

// grow allocates memory for a shard's index and starts to resize it. If there is no memory, the index keeps its size
// and tries again later.
func (h *Handle) grow(sh *shard) {
	sh.lock()
	if sh.index.wantsGrow() || sh.index.wantsShrink() {
		h.growLocked(sh)
	}
	sh.mu.Unlock()
}
