package mvcc

import (
	"slices"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk/memory"
)

// TableVersions holds a table's locks and the version chains of its recently changed rows.
type TableVersions struct {
	EngineTable any // the engine's state of the table

	versionIndexes []*Index // the clustered index first
	changed        atomic.Int64
	pending        atomic.Int64 // changes that are neither committed nor undone
	written        atomic.Int64 // rows between MarkWritten and MarkCommitted
	pins           int          // the sum of its rows' pins
	clears         int          // how often all rows were purged at once
	changedSeq     uint64       // the last commit of versions in memory
	tableLocks     []tableLock
	probe          Probe // for searches under the exclusive latch

	autoIncrementHolder *Trx // holds the AUTO-INC lock, unless that transaction has ended

	storedState
}

// An Index holds a table's changed rows and locks, in the order of one of the table's indexes.
type Index struct {
	UniqueFields int // leading fields that are unique; 0: none
	// BytewiseWidths are the lengths of the leading key fields that have a fixed length and sort by their bytes.
	BytewiseWidths []int

	versions    *TableVersions
	at          int // position in TableVersions.versionIndexes
	compare     func(a, b [][]byte) int
	key         func(values [][]byte, row *VersionChain) [][]byte
	changed     *memory.Tree[*indexEntry]
	recordLocks *memory.Tree[*recordLock]
	lockProbe   recordLock // the key of a search in recordLocks
	rangeLocks  []*RangeLock
	soleHolder  *Trx // the holder of all range locks; nil: there are several
}

// AddIndex adds an index. The clustered index must be added first. The parameter `distinct` is the number of leading
// key fields that are unique, or 0. The function `compare` orders two keys by their common fields. The function `key`
// builds the index key from a row's values, in the memory of the row's chain.
func (r *TableVersions) AddIndex(distinct int, compare func(a, b [][]byte) int, key func(values [][]byte, row *VersionChain) [][]byte) *Index {
	o := &Index{versions: r, at: len(r.versionIndexes), UniqueFields: distinct, compare: compare, key: key}
	o.changed = memory.NewTree(o.less)
	o.recordLocks = memory.NewTree(func(a, b *recordLock) bool {
		if a.differs(b.abbreviation) {
			return a.bits < b.bits
		}
		return compare(a.key, b.key) < 0
	})
	r.versionIndexes = append(r.versionIndexes, o)
	return o
}

// HasVersions reports whether any row has versions in memory. It needs no latch.
func (r *TableVersions) HasVersions() bool { return r.changed.Load() > 0 }

// HasUncommitted reports whether an active transaction has changed a row. It needs no latch.
func (r *TableVersions) HasUncommitted() bool { return r.pending.Load() > 0 }

// HasWritten reports whether the pages hold rows of a commit that is not visible yet. It needs no latch.
func (r *TableVersions) HasWritten() bool { return r.written.Load() > 0 }

// Chain returns a row's versions, or nil if its only version is the one in the pages. The latch is held exclusively.
func (r *TableVersions) Chain(key [][]byte) *VersionChain {
	if !r.HasVersions() || r.versionIndexes[0].endsBefore(key) {
		return nil
	}
	if s, ok := r.versionIndexes[0].changed.Get(r.probe.at(r.versionIndexes[0], key, 0)); ok {
		return s.row.share()
	}
	return nil
}

// A Probe is memory for a search key, which would otherwise be allocated for each search.
type Probe struct{ entry indexEntry }

func (p *Probe) at(x *Index, key [][]byte, edge int) *indexEntry {
	p.entry.abbreviation, p.entry.key, p.entry.edge = x.abbreviate(key), key, edge
	return &p.entry
}

// HasChain reports whether a row has versions.
func (r *TableVersions) HasChain(key [][]byte, p *Probe) bool {
	return r.HasVersions() && r.versionIndexes[0].changed.Has(p.at(r.versionIndexes[0], key, 0))
}

// Overrides reports whether a read view must use a row's version chain instead of the pages. The chain may also hide
// the row.
func (r *TableVersions) Overrides(view *ReadView, key [][]byte, p *Probe) bool {
	if !r.HasVersions() {
		return false
	}
	s, ok := r.versionIndexes[0].changed.Get(p.at(r.versionIndexes[0], key, 0))
	if !ok {
		return false
	}
	v, _ := s.row.visible(view)
	return v == nil || !v.inPages
}

// Track prepares a row for a change, and returns its chain. `row` is the existing chain, or nil. `spare` is the SpareChain
// that has the change's memory. The parameter `stored` holds the row's values in the pages, or nil, which are used
// unless the chain has newer ones. The latch is held.
func (r *TableVersions) Track(row, spare *VersionChain, key, stored [][]byte) *VersionChain {
	if row != nil || spare.table != nil { // another chain is going to refer to the memory
		spare.share()
	}
	if row == nil {
		if row = spare; spare.table != nil {
			row = SpareChain()
		}
		first := &row.memory.versions.take(1)[0]
		row.Key, row.table, row.clears, first.Values, first.inPages = key, r, r.clears, stored, true
		r.changed.Add(1)
		row.push(first, len(r.versionIndexes), nil)
		return row
	}
	if row.newest.inPages {
		row.setStored(stored)
	}
	return row
}

// purgeAll drops all chains at once. Each chain must have a single version that all readers see. It returns false if a
// row is being changed.
func (r *TableVersions) purgeAll() bool {
	if r.pins > 0 || r.HasUncommitted() {
		return false
	}
	for _, o := range r.versionIndexes {
		o.changed.Clear(true)
	}
	r.changed.Store(0)
	r.clears++
	return true
}

// endsBefore reports whether all changed rows sort before `key`, as they do for ascending inserts.
func (x *Index) endsBefore(key [][]byte) bool {
	last, ok := x.changed.Max()
	return !ok || x.compare(last.key, key) < 0
}

// implicitLockHolder returns the other transaction with an uncommitted change of a row, or nil.
func (r *TableVersions) implicitLockHolder(of *Trx, key [][]byte) *Trx {
	if row := r.Chain(key); row != nil && row.newest.trx != nil {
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
func (x *Index) NextVisible(view *ReadView, from [][]byte, open bool, until [][]byte, p *Probe) (key [][]byte, v *Version) {
	found := false
	step := func(s *indexEntry) bool {
		if until != nil && x.compare(s.key, until) > 0 {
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
	switch {
	case from == nil:
		x.changed.Ascend(step)
	case open:
		x.changed.AscendGreaterOrEqual(p.at(x, from, edgeAfter), step)
	default:
		x.changed.AscendGreaterOrEqual(p.at(x, from, edgeBefore), step)
	}
	return key, v
}

// FirstChanged returns the key of the first changed row, visible or not, at or after the key `from`. If `open` is set,
// that key itself is excluded. It returns nil if there is no such row.
func (x *Index) FirstChanged(from [][]byte, open bool, p *Probe) (key [][]byte) {
	edge := edgeBefore
	if open && len(from) > 0 {
		edge = edgeAfter
	}
	x.changed.AscendGreaterOrEqual(p.at(x, from, edge), func(s *indexEntry) bool {
		key = s.key
		s.row.share()
		return false
	})
	return key
}

// Preceding returns the key of the last changed row before `key`, or at `key` if `open` is set. It returns nil if there
// is none.
func (x *Index) Preceding(key [][]byte, open bool) (last [][]byte) {
	edge := edgeBefore
	if open {
		edge = edgeAfter
	}
	x.changed.DescendLessOrEqual(&indexEntry{key: key, edge: edge}, func(s *indexEntry) bool {
		last = s.key
		s.row.share()
		return false
	})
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
	s, ok := x.changed.Get(x.versions.probe.at(x, key, 0))
	if ok && s.row.newest.trx != nil && s.row.newest.trx != of {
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
	if !x.versions.HasVersions() || x.endsBefore(prefix) {
		return nil, nil
	}
	x.changed.AscendGreaterOrEqual(x.versions.probe.at(x, prefix, edgeBefore), func(s *indexEntry) bool {
		if x.compare(s.key, prefix) != 0 {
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
