package slab

import (
	"math/bits"
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/slab/pages"
)

// wasUnknown is the run.was of a run whose chunks may begin with arbitrary bytes.
const wasUnknown = 255

// openMapped maps the arena's file. The file's size is the limit or the saved size, whichever is larger. The file is
// emptied unless the saved data is valid.
func (s *Store) openMapped(limit int64) error {
	size := (limit + runSize - 1) &^ (runSize - 1)
	if s.saved != nil {
		size = max(size, s.saved.arenaBytes)
		if info, err := s.file.Stat(); err != nil || info.Size() < int64(len(s.saved.runs))<<runShift {
			s.refuseSaved("the memory file is shorter than it was")
			size = (limit + runSize - 1) &^ (runSize - 1)
		}
	}
	if err := s.file.CheckSpace(limit); err != nil {
		return err
	}
	if s.saved == nil { // otherwise nothing changes until openShards
		if err := s.file.consume(); err != nil {
			return err
		}
	}
	if err := s.file.Resize(size, s.saved == nil); err != nil {
		return err
	}
	m, err := pages.ReserveFile(s.file.File, int(size))
	if err != nil {
		return err
	}
	s.setMemory(m)
	s.system = s.file.system(m)
	if s.saved == nil {
		return nil
	}
	if err := s.fillHoles(s.saved); err != nil || s.checksumsMatch(s.saved) {
		return err
	}
	s.refuseSaved(reasonMemory)
	s.setMemory(pages.Mapping{})
	if err := m.Release(); err != nil {
		return err
	}
	return s.openMapped(limit)
}

// fillHoles allocates file space for all runs in use. A copied file may be sparse, and running out of space later would
// raise SIGBUS.
func (s *Store) fillHoles(m *metadata) error {
	inUse := int64(0)
	for id := range m.runs {
		if m.runs[id].class != classBare {
			inUse++
		}
	}
	if _, have, ok := s.file.Space(); ok && have >= inUse<<runShift {
		return nil
	}
	return s.eachMoved(m, func(part []byte, _ int64) error { return s.system.open(part) })
}

// checksumsMatch verifies all saved runs and segments, on all cores.
func (s *Store) checksumsMatch(m *metadata) bool {
	const step = 64 // runs or shards per unit of work
	var next atomic.Int64
	var damaged atomic.Bool
	var all sync.WaitGroup
	for range runtime.NumCPU() {
		all.Go(func() {
			for !damaged.Load() {
				from := int(next.Add(step) - step)
				if from >= len(m.runs)+len(m.shards) {
					return
				}
				for id := from; id < min(from+step, len(m.runs)); id++ {
					if m.runs[id].holdsItems() && s.runSum(uint32(id)) != m.runs[id].sum {
						damaged.Store(true)
					}
				}
				for i := max(from-len(m.runs), 0); i < min(from+step-len(m.runs), len(m.shards)); i++ {
					if !s.segmentChecksumsMatch(&m.shards[i]) {
						damaged.Store(true)
					}
				}
			}
		})
	}
	all.Wait()
	return !damaged.Load()
}

func (s *Store) segmentChecksumsMatch(h *savedShard) bool {
	for _, list := range [...][]savedSegment{h.cur, h.old} {
		for _, seg := range list {
			if seg.segment != zeroSegment && s.segmentSum(seg.segment) != seg.sum {
				return false
			}
		}
	}
	return true
}

// restoreRuns rebuilds the arena's lists from the metadata.
func (s *Store) restoreRuns(m *metadata) error {
	a := &s.arena
	a.fresh, a.open, a.reach, a.to = uint32(len(m.runs)), len(m.runs), reachAll, len(m.runs)
	s.dirty = true
	loops := len(s.domains) - domainLoops
	for id := len(m.runs) - 1; id > 0; id-- { // lower runs come first in the lists
		r, from := &a.runs[id], &m.runs[id]
		*r = run{class: from.class, queue: queueNone, was: wasUnknown}
		switch {
		case from.class == classFree:
			a.pushFree(uint32(id))
			continue
		case from.class == classBare:
			a.pushBare(uint32(id))
			continue
		case from.class == classIndex:
			a.index++
		default:
			if r.domain = from.domain; r.domain >= domainLoops {
				r.domain = uint8(domainLoops + (int(r.domain)-domainLoops)%loops)
			}
			r.free, r.fresh, r.head, r.owner = from.free, from.fresh, from.head, from.owner
			if r.class < maxClasses && r.free > 0 {
				s.link(&s.domains[r.domain].classes[r.class], uint32(id))
			}
		}
		a.inUse++
	}
	for q, list := range m.queues {
		for _, id := range list {
			a.enqueue(id, queue(q))
		}
	}
	a.ceiling = max(a.limit, a.inUse+a.kept())
	a.notePressure()
	return s.reopenRestored()
}

// reopenRestored makes memory up to the limit accessible.
func (s *Store) reopenRestored() error {
	if s.file == nil {
		return s.takeOver()
	}
	a := &s.arena
	if a.open < len(a.runs) && a.open < a.limit {
		_ = s.opened(s.openFrom(a.open, a.limit)) // on failure, the store is limited to its current memory
	}
	return nil
}

// restoreShards rebuilds the shards' indexes from their segments in the arena.
func (s *Store) restoreShards(m *metadata) {
	clear(s.segment(zeroSegment))
	s.restoreSegments(m)
	for i := range s.shards {
		s.restoreShard(i, &m.shards[i], m)
		s.restart.Items += int64(s.shards[i].index.items)
	}
	for i, sum := range m.sums {
		copy(s.restoredTally.totals[i][:], sum[:])
		if sum != (groupSums{}) {
			s.restoredTally.used |= 1 << i
		}
	}
}

// restoreSegments marks a segment as free if no index uses it.
func (s *Store) restoreSegments(m *metadata) {
	g := &s.segments
	at := make(map[uint32]int)
	for id := range m.runs {
		if m.runs[id].class == classIndex {
			at[uint32(id)] = len(g.runs)
			g.runs = append(g.runs, uint32(id))
			g.free = append(g.free, ^uint64(0))
		}
	}
	take := func(seg uint32) {
		if seg != zeroSegment {
			g.free[at[seg/segsPerRun]] &^= 1 << (seg % segsPerRun)
		}
	}
	for i := range m.shards {
		h := &m.shards[i]
		for _, list := range [...][]savedSegment{h.cur, h.old} {
			for _, seg := range list {
				take(seg.segment)
			}
		}
		for _, seg := range h.spare {
			take(seg)
		}
	}
	for _, free := range g.free {
		g.count += bits.OnesCount64(free)
	}
}

func (s *Store) restoreShard(i int, h *savedShard, m *metadata) {
	sh := &s.shards[i]
	x := &sh.index
	x.cur, x.old = table{segmentsOf(h.cur), h.n}, table{segmentsOf(h.old), h.oldN}
	x.moved, x.spare, x.items = h.moved, h.spare, int(h.items)
	x.hint.Store(&table{x.cur.segs, x.cur.n})
	x.phase = uint32(i)
	x.setGrow()
	sh.flushed, sh.counts.bytes, sh.counts.totalItems = h.flushed, h.bytes, h.items
	for j := range sh.seqs {
		slot := j<<sh.bits | i
		sh.seqs[j], sh.marks[j] = m.seqs[slot], m.marks[slot]
	}
	sh.full.Store(!s.evicts && x.full())
}

func segmentsOf(list []savedSegment) []uint32 {
	if len(list) == 0 {
		return nil
	}
	segs := make([]uint32, len(list))
	for i := range list {
		segs[i] = list[i].segment
	}
	return segs
}
