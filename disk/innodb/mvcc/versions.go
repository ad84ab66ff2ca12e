package mvcc

import (
	"slices"
	"sync/atomic"
)

// TableVersions holds a table's locks and the version chains of its recently changed rows.
type TableVersions struct {
	EngineTable any // the engine's state of the table

	// These fields change only under the exclusive latch.
	versionIndexes      []*Index    // the clustered index first
	tableLocks          []tableLock // without the intention locks
	autoIncrementHolder *Trx        // holds the AUTO-INC lock, unless that transaction has ended
	storedState
	_ Padding

	written    atomic.Int64 // rows between MarkWritten and Publish
	changedSeq uint64       // the last commit of versions in memory
	_          Padding
}

// An Index holds a table's changed rows and locks, in the order of one of the table's indexes.
type Index struct {
	UniqueFields int // leading fields that are unique; 0: none
	// BytewiseWidths are the lengths of the leading key fields that have a fixed length and sort by their bytes.
	BytewiseWidths []int

	versions  *TableVersions
	at        int // position in TableVersions.versionIndexes
	compare   func(a, b [][]byte) int
	key       func(values [][]byte, row *VersionChain) [][]byte
	keyRanges atomic.Pointer[[]keyRange] // replaced under the exclusive latch
}

// AddIndex adds an index. The clustered index must be added first. The parameter `distinct` is the number of leading
// key fields that are unique, or 0. The function `compare` orders two keys by their common fields. The function `key`
// builds the index key from a row's values, in the memory of the row's chain.
func (r *TableVersions) AddIndex(distinct int, compare func(a, b [][]byte) int, key func(values [][]byte, row *VersionChain) [][]byte) *Index {
	o := &Index{versions: r, at: len(r.versionIndexes), UniqueFields: distinct, compare: compare, key: key}
	o.setRanges([]keyRange{{partition: o.newPartition()}})
	r.versionIndexes = append(r.versionIndexes, o)
	return o
}

// HasVersions reports whether any row has had versions in memory throughout the call. It needs no latch.
func (r *TableVersions) HasVersions() bool {
	ranges := r.versionIndexes[0].ranges()
	for i := range ranges {
		if !ranges[i].isEmpty() {
			return true
		}
	}
	return false
}

// chainCount is exact only while the caller holds all partitions of the clustered index.
func (r *TableVersions) chainCount() (n int) {
	for _, p := range r.versionIndexes[0].ranges() {
		n += int(p.added.Load() - p.removed.Load())
	}
	return n
}

// eachChain visits all rows with versions. The latch is held exclusively.
func (r *TableVersions) eachChain(each func(*VersionChain)) {
	for _, p := range r.versionIndexes[0].ranges() {
		p.changed.Ascend(func(s *indexEntry) bool {
			each(s.row)
			return true
		})
	}
}

// HasWritten reports whether the pages hold rows of a commit that is not visible yet. It needs no latch.
func (r *TableVersions) HasWritten() bool { return r.written.Load() > 0 }

// entry returns the entry with a key, or nil. The Guard then also holds the entry's chain.
func (x *Index) entry(g *Guard, key [][]byte) *indexEntry {
	p := x.partitionOf(key)
	if g.snapshot && p.isEmpty() || !g.latch(p) || p.changed.Len() == 0 {
		return nil
	}
	if s, ok := p.changed.Get(g.searchKey(x, key, 0)); ok && g.latch(s.row.home) {
		return s
	}
	return nil
}

// Chain returns a row's versions, or nil if its only version is the one in the pages.
func (r *TableVersions) Chain(g *Guard, key [][]byte) *VersionChain {
	x := r.versionIndexes[0]
	p := x.partitionOf(key)
	if !g.latch(p) || x.endsBefore(p, key) {
		return nil
	}
	if s, ok := p.changed.Get(g.searchKey(x, key, 0)); ok {
		return s.row.share()
	}
	return nil
}

// HasChain reports whether a row has versions. The latch is not held, and is taken only if the row's partition has any.
func (r *TableVersions) HasChain(g *Guard, key [][]byte) bool {
	x, generation := r.versionIndexes[0], g.store.Latch.generation.Load()
	if x.partitionOf(key).isEmpty() && !g.store.Latch.holders.closed.Load() && generation == g.store.Latch.generation.Load() {
		return false
	}
	g.EnterLookup()
	defer g.Leave()
	return x.entry(g, key) != nil
}

// ReadVisible passes the values that a transaction's view sees of a row to `read`, which must not keep them. They are nil if
// the view sees no row. It returns false if the view must read the pages, or else what `read` returns. The latch is not held.
func (r *TableVersions) ReadVisible(g *Guard, t *Trx, key [][]byte, read func(values [][]byte) bool) bool {
	g.EnterLookup()
	defer g.Leave()
	s := r.versionIndexes[0].entry(g, key)
	if s == nil {
		return false
	}
	v, _ := s.row.visible(&ReadView{seq: t.view.seq, trx: t, changeLimit: t.Changes()})
	return v != nil && !v.inPages && read(v.Values)
}

// Overrides reports whether a read view must use a row's version chain instead of the pages. The chain may also hide
// the row.
func (r *TableVersions) Overrides(g *Guard, view *ReadView, key [][]byte) bool {
	s := r.versionIndexes[0].entry(g, key)
	if s == nil {
		return false
	}
	v, _ := s.row.visible(view)
	return v == nil || !v.inPages
}

// Track prepares a row for a change, and returns its chain. `row` is the existing chain, or nil. `spare` is the SpareChain
// that has the change's memory. The parameter `stored` holds the row's values in the pages, or nil, which are used
// unless the chain has newer ones. If they are used, the Guard must not hold a partition of a secondary index.
func (r *TableVersions) Track(g *Guard, row, spare *VersionChain, key, stored [][]byte) *VersionChain {
	if row != nil || spare.table != nil { // another chain is going to refer to the memory
		spare.share()
	}
	if row == nil {
		if row = spare; spare.table != nil {
			row = SpareChain()
		}
		first := &row.memory.versions.take(1)[0]
		row.Key, row.table, row.home, first.Values, first.inPages = key, r, r.versionIndexes[0].partitionOf(key), stored, true
		g.require(row.home)
		row.push(g, first, len(r.versionIndexes), nil)
		return row
	}
	if row.newest.inPages {
		row.setStored(g, stored)
	}
	return row
}

// endsBefore reports whether all changed rows of a partition sort before `key`, as they do for ascending inserts.
func (x *Index) endsBefore(p *partition, key [][]byte) bool {
	last, ok := p.changed.Max()
	return !ok || x.compare(last.key, key) < 0
}

// implicitLockHolder returns the other transaction with an uncommitted change of a row, or nil.
func (r *TableVersions) implicitLockHolder(of *Trx, key [][]byte) *Trx {
	if row := r.Chain(&of.Guard, key); row != nil && row.newest.trx != nil {
		if row.newest.trx == of {
			return nil
		}
		return row.newest.trx
	}
	return r.versionIndexes[0].StoredHolder(of, key)
}

// NextVisible returns the first changed row that a read view sees in a key range. The range starts at `from`, exclusive
// if `open` is set, and ends at `until` unless that is nil. Rows that the view reads from the pages are omitted. A
// locking read also gets rows that another transaction has not committed yet; v is then the committed version, or nil.
// The Guard of a locking read takes all partitions up to the result, or else up to `until`.
func (x *Index) NextVisible(g *Guard, view *ReadView, from [][]byte, open bool, until [][]byte) (key [][]byte, v *Version) {
	found := false
	step := func(s *indexEntry) bool {
		if until != nil && x.compare(s.key, until) > 0 || !g.latch(s.row.home) {
			return false
		}
		blocked := false
		v, blocked = s.row.visible(view)
		if v != nil && v.has(x, s) {
			found = !v.inPages
		} else {
			if v, found = nil, blocked && view.locking; found {
				found, _ = s.row.entryUse(x, s)
			}
		}
		if found {
			key = s.key
			s.row.share()
		}
		return !found
	}
	ranges, edge := x.ranges(), edgeBefore
	if open && from != nil {
		edge = edgeAfter
	}
	last := len(ranges) - 1
	if until != nil {
		last = x.searchKey(ranges, until, edgeAfter)
	}
	for i := min(x.searchKey(ranges, from, edge), last); i <= last && !found && g.missed == nil; i++ {
		if p := ranges[i].partition; !(g.snapshot && p.isEmpty()) && g.latch(p) && p.changed.Len() > 0 {
			p.changed.AscendGreaterOrEqual(g.searchKey(x, from, edge), step)
		}
	}
	return key, v
}

// FirstChanged returns the key of the first changed row, visible or not, at or after the key `from`. If `open` is set,
// that key itself is excluded. It returns nil if there is no such row. The Guard first releases its partitions.
func (x *Index) FirstChanged(g *Guard, from [][]byte, open bool) (key [][]byte) {
	ranges, edge := x.ranges(), edgeBefore
	if open && len(from) > 0 {
		edge = edgeAfter
	}
	for i := x.searchKey(ranges, from, edge); i < len(ranges) && key == nil; i++ {
		if p := ranges[i].partition; !p.isEmpty() {
			g.latchOnly(p)
			p.changed.AscendGreaterOrEqual(g.searchKey(x, from, edge), func(s *indexEntry) bool {
				key = s.key
				s.row.share()
				return false
			})
		}
	}
	return key
}

// Preceding returns the key of the last changed row before `key`, or at `key` if `open` is set. If there is none after
// `floor`, it returns `floor`, which may be nil.
func (x *Index) Preceding(g *Guard, key [][]byte, open bool, floor [][]byte) (last [][]byte) {
	ranges, edge := x.ranges(), edgeBefore
	if open {
		edge = edgeAfter
	}
	first := x.searchKey(ranges, floor, edgeBefore)
	for i := x.searchKey(ranges, key, edge); i >= first && last == nil && g.latch(ranges[i].partition); i-- {
		ranges[i].changed.DescendLessOrEqual(g.searchKey(x, key, edge), func(s *indexEntry) bool {
			last = s.key
			s.row.share()
			return false
		})
	}
	if last == nil || floor != nil && x.compare(last, floor) <= 0 {
		return floor
	}
	return last
}

// hasSameKey reports whether a row already has this key in the index.
func (x *Index) hasSameKey(r *VersionChain, key [][]byte) bool {
	s := r.newest.entries[x.at]
	return s != nil && x.compare(s.key, key) == 0
}

// UniquePrefix returns the part of a key that must be unique, or nil if duplicates are allowed.
func (x *Index) UniquePrefix(key [][]byte) [][]byte {
	prefix := key[:x.UniqueFields]
	if x.UniqueFields == 0 || slices.ContainsFunc(prefix, func(v []byte) bool { return v == nil }) {
		return nil
	}
	return prefix
}

// implicitEntryHolder returns the other transaction whose uncommitted change adds, removes or moves the index entry at
// `key`.
func (x *Index) implicitEntryHolder(of *Trx, key [][]byte) *Trx {
	if s := x.entry(&of.Guard, key); s != nil && s.row.newest.trx != nil && s.row.newest.trx != of {
		if _, all := s.row.entryUse(x, s); !all {
			return s.row.newest.trx
		}
	}
	return x.StoredHolder(of, key)
}

// findDuplicate finds a changed row, other than c.Old, whose key begins with `prefix`. It returns another active
// transaction instead if the answer depends on that transaction, or if the insertion must lock a row that the other
// transaction has changed.
func (x *Index) findDuplicate(of *Trx, prefix [][]byte, c *Insertion) (by *Trx, found *indexEntry) {
	g, p := &of.Guard, x.partitionOf(prefix)
	if !g.latch(p) || x.endsBefore(p, prefix) {
		return nil, nil
	}
	p.changed.AscendGreaterOrEqual(g.searchKey(x, prefix, edgeBefore), func(s *indexEntry) bool {
		if x.compare(s.key, prefix) != 0 || !g.latch(s.row.home) {
			return false
		}
		if s.row == c.Old {
			return true
		}
		if now := s.row.newest; now.trx != nil && now.trx != of {
			if some, all := s.row.entryUse(x, s); all && x.at > 0 && !c.Replacing {
				found = s
			} else if some {
				by = now.trx
			}
		} else if !now.inPages && now.has(x, s) {
			found = s
		}
		return by == nil && found == nil
	})
	if found != nil {
		found.row.share()
	}
	return by, found
}
