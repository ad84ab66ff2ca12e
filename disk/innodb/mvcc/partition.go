package mvcc

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk/memory"
)

// An Index is divided into key ranges, each with its own latch. It begins as one, and a range in which the writers keep
// alternating is split at a key that they use. That works for any key type, and keeps an ordered search to the ranges that it
// crosses. Keys with the same unique prefix are never separated.

// A partition holds the changed rows and the locks of one key range. A partition of the clustered index also guards the
// VersionChains of its rows.
type partition struct {
	mu     sync.RWMutex
	rank   int  // the order of latching: by index, and then by key
	isTail bool // the last one of the clustered index, which all ascending inserts share
	watch  Stopwatch

	changed        memory.Tree[*indexEntry]
	added, removed atomic.Uint64 // entries
	recordLocks    memory.Tree[*recordLock]
	lockProbe      recordLock // the key of a search in recordLocks
	rangeLocks     rangeLockSet

	lastWriter *stripe
	handovers  int // how often lastWriter has changed
	_          Padding
}

// A keyRange is a partition with its lowest key, which is nil for the first one.
type keyRange struct {
	abbreviation
	low [][]byte
	*partition
}

const (
	defaultSplitHandovers = 64
	// rebalanceFactor makes splits rarer once each needs a merge, since the handovers of random rows never end.
	rebalanceFactor = 64
	// movedItemsMax is the size above which a partition is left as it is. It bounds the exclusive hold.
	movedItemsMax = 1024
	// partitionsLimit bounds the memory of an index, at about a kilobyte for each partition.
	partitionsLimit = 64
)

func (s *Store) partitionsMax() int { return min(2*len(s.stripes), partitionsLimit) }

func (x *Index) newPartition() *partition {
	return &partition{changed: *memory.NewTree(x.less), recordLocks: *memory.NewTree(func(a, b *recordLock) bool {
		if a.differs(b.abbreviation) {
			return a.bits < b.bits
		}
		return x.compare(a.key, b.key) < 0
	})}
}

// deleteItem removes an item that the tree has. The only one needs no comparison.
func deleteItem[T any](tree *memory.Tree[T], item T) {
	if tree.Len() == 1 {
		tree.DeleteMin()
	} else {
		tree.Delete(item)
	}
}

// isEmpty reports whether the partition has no changed rows. It needs no latch.
func (p *partition) isEmpty() bool { return p.removed.Load() == p.added.Load() }

func (p *partition) lockCount() int { return p.recordLocks.Len() + p.rangeLocks.count() }

// ranges returns the partitions in ascending order. The list is immutable.
func (x *Index) ranges() []keyRange { return *x.keyRanges.Load() }

// Partitions returns the number of partitions.
func (x *Index) Partitions() int { return len(x.ranges()) }

// sortsBefore reports whether a search key lies before a range.
func (x *Index) sortsBefore(s *indexEntry, r *keyRange) bool {
	if s.differs(r.abbreviation) {
		return s.bits < r.bits
	}
	order := x.compare(s.key, r.low)
	return order < 0 || order == 0 && s.edge != edgeAfter && len(s.key) < len(r.low)
}

// search returns the position of the range that contains a search key.
func (x *Index) search(ranges []keyRange, s *indexEntry) int {
	low, high := 0, len(ranges)
	for high-low > 1 {
		if middle := (low + high) / 2; x.sortsBefore(s, &ranges[middle]) {
			high = middle
		} else {
			low = middle
		}
	}
	return low
}

// searchKey is like search, for a key without an entry.
func (x *Index) searchKey(ranges []keyRange, key [][]byte, edge int) int {
	if len(ranges) == 1 {
		return 0
	}
	return x.search(ranges, &indexEntry{abbreviation: x.abbreviate(key), key: key, edge: edge})
}

// partitionOf returns the partition of a complete key or a unique prefix.
func (x *Index) partitionOf(key [][]byte) *partition {
	ranges := x.ranges()
	if len(ranges) == 1 {
		return ranges[0].partition
	}
	return ranges[x.searchKey(ranges, key, edgeBefore)].partition
}

func (x *Index) partitionOfEntry(s *indexEntry) *partition {
	ranges := x.ranges()
	return ranges[x.search(ranges, s)].partition
}

// span returns the positions from `first` to before `end` of the ranges that overlap an interval. A nil bound means unbounded.
func (x *Index) span(from, to [][]byte) (first, end int) {
	ranges := x.ranges()
	if end = len(ranges); to != nil {
		end = x.searchKey(ranges, to, edgeAfter) + 1
	}
	return min(x.searchKey(ranges, from, edgeBefore), end), end
}

// noteWriter counts a new entry. If the partition is crowded, it asks the Guard for a split at the entry's key.
func (x *Index) noteWriter(g *Guard, p *partition, key [][]byte) {
	if !g.shared || p.lastWriter == g.stripe {
		return
	}
	enough := g.store.SplitHandovers
	if x.Partitions() >= g.store.partitionsMax() {
		enough *= rebalanceFactor
	}
	if p.lastWriter, p.handovers = g.stripe, p.handovers+1; p.handovers < enough || g.crowded != nil {
		return
	}
	if prefix := x.UniquePrefix(key); prefix != nil {
		key = prefix
	}
	ranges := x.ranges()
	if low := ranges[x.searchKey(ranges, key, edgeBefore)].low; low == nil || x.compare(low, key) != 0 {
		p.handovers, g.crowded, g.splitAt = 0, x, Clone(key)
	}
}

// split begins a new partition at a key. If there are too many, it first merges the two neighbours with the fewest handovers.
// The latch is held exclusively.
func (x *Index) split(key [][]byte, most int) {
	if ranges := x.ranges(); len(ranges) >= most {
		hot, cold := x.searchKey(ranges, key, edgeBefore), -1
		heat := func(i int) int { return ranges[i].handovers + ranges[i+1].handovers }
		for i := range len(ranges) - 1 {
			if i != hot && i+1 != hot && (cold < 0 || heat(i) < heat(cold)) {
				cold = i
			}
		}
		for _, r := range ranges {
			r.handovers /= 2
		}
		if !x.repartition(cold, cold+2, ranges[cold].low) {
			return
		}
	}
	ranges := x.ranges()
	at := x.searchKey(ranges, key, edgeBefore)
	if low := ranges[at].low; low == nil || x.compare(low, key) != 0 {
		x.repartition(at, at+1, low, key)
	}
}

// repartition replaces the partitions from position `first` to before `end` with ones that begin at the given keys. It returns
// false if they are too large.
func (x *Index) repartition(first, end int, lows ...[][]byte) bool {
	old, items := x.ranges(), 0
	for _, r := range old[first:end] {
		items += r.changed.Len() + r.lockCount()
	}
	if items > movedItemsMax {
		return false
	}
	made := make([]keyRange, len(lows))
	for i, low := range lows {
		made[i] = keyRange{x.abbreviate(low), low, x.newPartition()}
	}
	x.setRanges(slices.Concat(old[:first], made, old[end:]))
	for _, r := range old[first:end] {
		x.moveItems(r.partition, made, first)
	}
	return true
}

func (x *Index) setRanges(ranges []keyRange) {
	for i, r := range ranges {
		r.rank, r.isTail = x.at*partitionsLimit+i, x.at == 0 && i == len(ranges)-1
	}
	x.keyRanges.Store(&ranges)
}

// moveItems enters the rows and locks of a replaced partition into the new ones, of which the first is at position `offset`.
func (x *Index) moveItems(old *partition, made []keyRange, offset int) {
	old.changed.Ascend(func(s *indexEntry) bool {
		p := x.partitionOfEntry(s)
		p.changed.ReplaceOrInsert(s)
		if p.added.Add(1); x.at == 0 {
			s.row.home = p
		}
		return true
	})
	old.recordLocks.Ascend(func(l *recordLock) bool {
		x.partitionOf(l.key).recordLocks.ReplaceOrInsert(l)
		return true
	})
	for _, l := range old.rangeLocks.all() {
		s := l.lock
		first, end := s.span()
		for i, r := range made {
			if first <= offset+i && offset+i < end && !r.rangeLocks.contains(s) {
				r.addRangeLock(s)
			}
		}
	}
}

// A Stamp lets a search of the pages run without any latch. A commit keeps a row's versions until the pages have them, so what
// the search found is still true for a key without versions, unless the key's partition has lost an entry since.
type Stamp struct {
	partition           *partition
	removed, generation uint64
}

// Stamp precedes a search for a complete key or a unique prefix. It needs no latch.
func (s *Store) Stamp(x *Index, key [][]byte) Stamp {
	generation := s.Latch.generation.Load()
	p := x.partitionOf(key)
	return Stamp{p, p.removed.Load(), generation}
}

// IsCurrent takes the partition of a Stamp, and reports whether the search is still valid.
func (g *Guard) IsCurrent(s Stamp) bool {
	return s.generation == g.store.Latch.generation.Load() && g.latch(s.partition) && s.partition.removed.Load() == s.removed
}
