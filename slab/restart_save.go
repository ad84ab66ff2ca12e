package slab

import (
	"encoding/binary"
	"hash/crc32"
	"runtime"
	"sync"
	"sync/atomic"
)

// Save writes the metadata that New needs to restore the store from the same file, as of nowMS. No Handle may be used
// afterwards, and only Close may follow. The next process gets the given state back from Restart. If the callback
// `progress` is not nil, it is called periodically with the number of bytes checksummed.
func (s *Store) Save(nowMS int64, state []Field, progress func(done, of int64)) error {
	if s.file == nil {
		panic("BUG: slab: Save of a store without a file")
	}
	if err := checkFields(state); err != nil {
		return err
	}
	m := s.summary(nowMS, state, progress)
	if err := s.memory.WriteTo(s.file.File, len(m.runs)<<runShift); err != nil {
		return err
	}
	return s.file.writeMetadata(m.append(nil))
}

// summary cleans up the store and builds its metadata.
func (s *Store) summary(nowMS int64, state []Field, progress func(done, of int64)) *metadata {
	s.stopPopulator()
	s.settle()
	m := &metadata{
		settings: s.fileSettings, state: state, layout: layoutOf(s.classes, s.withTier), groups: s.groups.name(),
		arenaBytes: int64(len(s.arena.runs)) << runShift, seed: s.seed, startMS: s.startMS.Load(), stopMS: nowMS,
		shards: make([]savedShard, len(s.shards)), runs: make([]savedRun, s.arena.fresh),
		seqs: s.Sequences(), marks: s.bySlot(false, func(sh *shard) []uint64 { return sh.marks }),
	}
	s.sumRuns(m, progress)
	if s.hasObjects.Load() {
		m.layout += objectsLayout
	}
	s.saveRuns(m)
	s.saveShards(m)
	s.saveSums(m)
	return m
}

// settle frees the memory that only a running store needs.
func (s *Store) settle() {
	for s.freeDead(1 << 20) {
	}
	for i := range s.handles {
		h := &s.handles[i]
		h.freeSpare()
		h.tally.publish()
	}
	s.evictTally.publish()
	s.fitGhosts(0)
	s.freeGhosts()
	for id := range s.arena.fresh {
		r := &s.arena.runs[id]
		if r.class == classPiece && !s.ownerLives(r.owner) {
			s.freeRun(runRef(id))
		}
	}
}

// ownerLives reports whether a piece's owner is in the index.
func (s *Store) ownerLives(owner uint64) bool {
	if owner == 0 {
		return false
	}
	stamp := s.item(ref(owner)).loadStamp()
	return stamp != 0 && stamp&pieceMark == 0
}

// sumRuns computes the checksums of all runs in use, on all cores. It first frees chunks whose owner no longer exists,
// and afterwards frees the runs that have become empty.
func (s *Store) sumRuns(m *metadata, progress func(done, of int64)) {
	const step = 64 // runs per unit of work: 4 MB
	var next, done atomic.Int64
	var progressMu sync.Mutex
	var unsettled unsettledRuns
	of := int64(len(m.runs)) << runShift
	var all sync.WaitGroup
	for range runtime.NumCPU() {
		all.Go(func() {
			for {
				from := next.Add(step) - step
				if from >= int64(len(m.runs)) {
					return
				}
				to := min(from+step, int64(len(m.runs)))
				for id := from; id < to; id++ {
					m.runs[id].sum = s.sumRun(uint32(id), &unsettled)
				}
				if n := done.Add((to - from) << runShift); progress != nil {
					progressMu.Lock()
					progress(n, of)
					progressMu.Unlock()
				}
			}
		})
	}
	all.Wait()
	for _, id := range unsettled.runs {
		s.rechain(id, unsettled.keyPieces)
		m.runs[id].sum = s.runSum(id)
	}
	s.collect()
	for id := range m.runs { // runs that are in no list, because all their chunks were allocated
		if r := &s.arena.runs[id]; r.class < maxClasses && r.free == s.classes.Cap[r.class] {
			s.giveRun(uint32(id))
		}
	}
}

// unsettledRuns lists the runs that have allocated chunks without a stamp. Such a chunk is either leaked or a piece of a
// long key, and which it is can be decided only when all items have been seen.
type unsettledRuns struct {
	mu        sync.Mutex
	runs      []uint32
	keyPieces map[ref]bool
}

func (u *unsettledRuns) add(id uint32) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.runs = append(u.runs, id)
}

// keepKey records the pieces of an item's key.
func (u *unsettledRuns) keepKey(it Item) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.keyPieces == nil {
		u.keyPieces = map[ref]bool{}
	}
	for _, r := it.keyStub(); r != 0; r = ref(*it.s.item(r).u64(keyPieceNext)) {
		u.keyPieces[r] = true
	}
}

// sumRun cleans up a run in use, and returns its checksum.
func (s *Store) sumRun(id uint32, unsettled *unsettledRuns) uint32 {
	switch r := &s.arena.runs[id]; {
	case r.class < maxClasses:
		s.settleRun(id, unsettled)
	case r.class != classPiece:
		return 0
	}
	return s.runSum(id)
}

// runSum returns the checksum of a run. It also covers the run's number and the store's seed.
func (s *Store) runSum(id uint32) uint32 { return s.sum(uint64(id)<<16, s.runBytes(id)) }

// segmentSum returns the checksum of an index segment.
func (s *Store) segmentSum(seg uint32) uint32 { return s.sum(uint64(seg)<<16|1, s.segment(seg)) }

func (s *Store) sum(name uint64, b []byte) uint32 {
	var head [16]byte
	binary.LittleEndian.PutUint64(head[:], name)
	binary.LittleEndian.PutUint64(head[8:], s.seed)
	return crc32.Update(crc32.Checksum(head[:], castagnoli), castagnoli, b)
}

// settleRun looks for the unused chunks of a run, because an interrupted loop may have leaked some.
func (s *Store) settleRun(id uint32, unsettled *unsettledRuns) {
	r := &s.arena.runs[id]
	free := uint16(0)
	for at := range s.classes.Cap[r.class] {
		c := s.chunk(id, at, r.class)
		it := s.item(c)
		switch stamp := it.loadStamp(); {
		case stamp == 0:
			free++
		case stamp&nodeMark == nodeMark:
		case stamp&pieceMark != 0:
			if !s.ownerLives(stamp &^ pieceMark) {
				it.setStamp(0)
				free++
			}
		default:
			if it.Large() {
				*it.references() = 1 // no pins remain
			} else if it.has(bitObject) {
				s.hasObjects.Store(true)
			}
			if it.hasExternalKey() {
				unsettled.keepKey(it)
			}
		}
	}
	if free != r.free {
		unsettled.add(id)
	}
}

// rechain rebuilds a run's chain of free chunks.
func (s *Store) rechain(id uint32, keyPieces map[ref]bool) {
	r := &s.arena.runs[id]
	r.head, r.fresh, r.free = 0, s.classes.Cap[r.class], 0
	for at := range r.fresh {
		if c := s.chunk(id, at, r.class); s.item(c).loadStamp() == 0 && !keyPieces[c] {
			*s.chunkNext(id, at, r.class) = r.head
			r.head, r.free = at+1, r.free+1
		}
	}
}

func (s *Store) saveRuns(m *metadata) {
	for id := range m.runs {
		r, to := &s.arena.runs[id], &m.runs[id]
		to.class = r.class
		if to.holdsItems() {
			to.domain, to.queue, to.free, to.fresh, to.head, to.owner = r.domain, r.queue, r.free, r.fresh, r.head, r.owner
		}
	}
	for q := range m.queues {
		for id := s.arena.queues[q].oldest; id != 0; id = s.arena.runs[id].newer {
			m.queues[q] = append(m.queues[q], id)
		}
	}
}

func (s *Store) saveShards(m *metadata) {
	for i := range s.shards {
		sh := &s.shards[i]
		sh.lock() // also applies a pending FlushAll
		x, to := &sh.index, &m.shards[i]
		*to = savedShard{
			n: x.cur.n, oldN: x.old.n, moved: x.moved, flushed: sh.flushed,
			items: int64(x.items), bytes: sh.counts.bytes,
			cur: s.saveSegments(x.cur.segs), old: s.saveSegments(x.old.segs), spare: x.spare,
		}
		sh.mu.Unlock()
	}
}

func (s *Store) saveSegments(segs []uint32) []savedSegment {
	list := make([]savedSegment, len(segs))
	for i, seg := range segs {
		list[i] = savedSegment{seg, s.segmentSum(seg)}
	}
	return list
}

// saveSums saves the gauges of each group. Cumulative counters restart at zero.
func (s *Store) saveSums(m *metadata) {
	m.sums = make([]groupSums, len(s.groups.bounds))
	s.eachTally(func(t *tally) {
		for i := range m.sums {
			for j := range m.sums[i] {
				m.sums[i][j] += t.totals[i][j]
			}
		}
	})
}
