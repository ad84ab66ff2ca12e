package mvcc

import "sync/atomic"

// A VersionChain holds a row's versions, newest first. The oldest is the version that is in the pages, or that was
// there when the chain was created. Its methods require that the Guard holds `home`.
type VersionChain struct {
	Key    [][]byte // the clustered key
	table  *TableVersions
	home   *partition // the partition of Key, whose latch guards the chain
	newest *Version
	pins   int // writers that may be waiting for a lock; a pinned chain is not purged

	// spiller is the active transaction that has changed the row in the pages, and spillNo is the number of its first
	// such change. That transaction's read views must read the row from the pages, no matter how old the views are. Both
	// fields are set only if the chain is kept for old views.
	spiller *Trx
	spillNo int

	// Logged says that the commit in progress has written an undo record for the row, so that no version needs to stay.
	Logged  bool
	written bool // see MarkWritten

	shared atomic.Bool // see share
	memory rowMemory
}

// A Version is a row as one transaction wrote it.
type Version struct {
	Values     [][]byte // nil: the row does not exist in this version
	trx        *Trx     // the uncommitted writer; nil: committed
	seq        uint64   // commit sequence number; 0: all read views see it
	changeNo   int      // its position among its transaction's changes, from 1
	older      *Version
	bytes      int32          // approximate memory charged to its transaction
	inPages    bool           // see InPages
	entries    []*indexEntry  // one per index; nil: not in that index
	fewEntries [2]*indexEntry // inline storage for entries
}

// InPages reports whether the version stands for the record in the pages and its undo records. Readers must then use
// the pages. The version's Values match the stored record only while an uncommitted version follows it.
func (v *Version) InPages() bool { return v.inPages }

// Older returns the version that an uncommitted one replaces.
func (v *Version) Older() *Version { return v.older }

// The method `has` reports whether the row exists in this version and has the given index entry.
func (v *Version) has(x *Index, s *indexEntry) bool { return v.Values != nil && v.entries[x.at] == s }

// An indexEntry is a key that a changed row has or had in an index.
type indexEntry struct {
	abbreviation
	key      [][]byte
	row      *VersionChain
	versions int
	edge     int // search keys only: sorts before or after all entries that begin with `key`
}

const edgeBefore, edgeAfter = -1, 1

// less orders index entries. The tree treats two entries as equal if neither is less.
func (x *Index) less(a, b *indexEntry) bool {
	if a.differs(b.abbreviation) {
		return a.bits < b.bits
	}
	c := x.compare(a.key, b.key)
	return c < 0 || c == 0 && a.edge < b.edge
}

// EngineTable returns TableVersions.EngineTable.
func (r *VersionChain) EngineTable() any { return r.table.EngineTable }

// Newest returns the newest version, committed or not.
func (r *VersionChain) Newest() *Version { return r.newest }

// Committed returns the newest committed version.
func (r *VersionChain) Committed() *Version {
	v := r.newest
	for v.trx != nil {
		v = v.older
	}
	return v
}

// visible returns the version that a read view sees. The result `blocked` reports that another transaction has a version
// that still locks the row.
func (r *VersionChain) visible(view *ReadView) (v *Version, blocked bool) {
	for v = r.newest; v != nil; v = v.older {
		switch {
		case v.trx != nil && v.trx == view.trx && v.changeNo > view.changeLimit:
		case v.trx != nil && v.trx == view.trx || view.dirty:
			return v, blocked
		case v.trx != nil:
			blocked = true
			if seq := v.trx.publishedSeq(); seq != 0 && v == r.newest && (view.latest || seq <= view.seq) {
				return v, blocked
			}
		case view.latest || v.seq <= view.seq || r.spiller == view.trx && r.spillNo <= view.changeLimit:
			return v, blocked
		}
	}
	return nil, blocked
}

// push adds a version at the head of the chain, and enters it into the first `orders` indexes. The slice `keys` holds
// its key in each index, if known.
func (r *VersionChain) push(g *Guard, v *Version, orders int, keys [][][]byte) {
	v.older, r.newest = r.newest, v
	if n := len(r.table.versionIndexes); n <= len(v.fewEntries) {
		v.entries = v.fewEntries[:n:n]
	} else {
		v.entries = r.memory.lists.take(n)
	}
	r.addEntries(g, v, orders, keys)
}

// addEntries enters a version into the first `orders` indexes.
func (r *VersionChain) addEntries(g *Guard, v *Version, orders int, keys [][][]byte) {
	for i, o := range r.table.versionIndexes[:orders] {
		if v.entries[i] != nil {
			continue
		}
		key := r.Key
		if i > 0 {
			if v.Values == nil {
				continue
			}
			if keys != nil {
				key = keys[i]
			} else {
				key = o.key(v.Values, r)
			}
		}
		v.entries[i] = r.entryFor(g, o, key, v.older)
		v.entries[i].versions++
	}
}

// entryFor finds or creates the row's entry for a key. Usually it is the older version's entry or a new one.
func (r *VersionChain) entryFor(g *Guard, x *Index, key [][]byte, older *Version) *indexEntry {
	if older != nil && older.entries[x.at] != nil && (x.at == 0 || x.compare(older.entries[x.at].key, key) == 0) {
		return older.entries[x.at]
	}
	s := &r.memory.entries.take(1)[0]
	s.abbreviation, s.key, s.row = x.abbreviate(key), key, r
	p := r.partitionOf(x, s)
	if g.visit(p) {
		defer g.unlock(p)
	}
	if there, ok := p.changed.ReplaceOrInsert(s); ok {
		p.changed.ReplaceOrInsert(there)
		return there
	}
	p.added.Add(1)
	x.noteWriter(g, p, key)
	return s
}

func (r *VersionChain) partitionOf(x *Index, s *indexEntry) *partition {
	if x.at == 0 {
		return r.home
	}
	return x.partitionOfEntry(s)
}

// removeEntries removes a version from the indexes, starting at position `first`.
func (r *VersionChain) removeEntries(g *Guard, v *Version, first int) {
	for i := first; i < len(v.entries); i++ {
		s := v.entries[i]
		if s == nil {
			continue
		}
		v.entries[i] = nil
		if s.versions--; s.versions == 0 {
			p := r.partitionOf(r.table.versionIndexes[i], s)
			visited := g.visit(p)
			deleteItem(&p.changed, s)
			if p.removed.Add(1); visited {
				g.unlock(p)
			}
		}
	}
}

// setStored replaces the values of the newest version, which represents the pages.
func (r *VersionChain) setStored(g *Guard, values [][]byte) {
	r.removeEntries(g, r.newest, 1)
	r.newest.Values = values
	r.addEntries(g, r.newest, len(r.table.versionIndexes), nil)
}

// entryUse reports whether any version has the given index entry, and whether all versions have it. It examines the
// versions from the newest back to the committed one, because a rollback to a savepoint can restore any of them.
func (r *VersionChain) entryUse(x *Index, s *indexEntry) (some, all bool) {
	all = true
	for v := r.newest; ; v = v.older {
		some, all = some || v.has(x, s), all && v.has(x, s)
		if v.trx == nil {
			return some, all
		}
	}
}

// Sizes on the Go heap, in bytes. TestBytesMatchTheHeap compares their sum with the runtime's figures.
const (
	sliceBytes   = 24
	versionBytes = 112 + 56 // with its entries in Trx.changes, commitRequest.rows and Store.history
	rowBytes     = 352      // a VersionChain with its first Version
	entryBytes   = 64 + 16  // with its share of the tree
	lockBytes    = 112 + 64 // a record lock or a RangeLock, with its entries in Trx.locks and in its Index
)

// size returns the memory of a version and its index entries, excluding entries that it shares with the older version.
func (v *Version) size() int64 {
	size := versionBytes + valuesSize(v.Values)
	if len(v.entries) > len(v.fewEntries) {
		size += int64(8 * len(v.entries))
	}
	for i, s := range v.entries {
		if s != nil && (v.older == nil || v.older.entries[i] != s) {
			size += entryBytes + int64(sliceBytes*len(s.key))
		}
	}
	return size
}

// valuesSize is the memory of a Clone. The allocator rounds sizes up by a sixteenth on average.
func valuesSize(values [][]byte) int64 {
	size := sliceBytes * len(values)
	for _, v := range values {
		size += len(v)
	}
	return int64(size + size/16)
}

// pop undoes the newest change.
func (r *VersionChain) pop(g *Guard) {
	v := r.newest
	r.newest = v.older
	r.removeEntries(g, v, 0)
}

// commit marks the newest version as committed and drops the transaction's intermediate ones.
func (r *VersionChain) commit(g *Guard, seq uint64) {
	v, base := r.newest, r.Committed()
	for between := v.older; between != base; between = between.older {
		r.removeEntries(g, between, 0)
	}
	v.older = base
	if r.Logged {
		r.Logged = false
		r.moveToPages(g, v)
		return
	}
	v.trx, v.seq, base.inPages = nil, seq, false
}

// moveToPages drops the committed version below v, after v was written to the pages with an undo record.
func (r *VersionChain) moveToPages(g *Guard, v *Version) {
	base := v.older
	v.trx, v.seq, v.older, v.inPages = nil, base.seq, base.older, true
	r.removeEntries(g, base, 0)
}

// purge drops the versions that no read view can see. `oldest` is the commit of the oldest view. The Guard holds only r.home.
func (r *VersionChain) purge(g *Guard, oldest uint64) {
	v := r.newest
	for v != nil && (v.trx != nil || v.seq > oldest) {
		v = v.older
	}
	if v != nil {
		v.seq = 0 // a later purge may have read its `oldest` earlier
	}
	if r.newest == nil || r.pins > 0 { // unpinning the chain schedules another purge
		return
	}
	if v != r.newest && r.newest.inPages { // the chain stays only for older versions
		r.setStored(g, nil)
	}
	if v == nil {
		return
	}
	for older := v.older; older != nil; older = older.older {
		r.removeEntries(g, older, 0)
	}
	v.older = nil
	if v == r.newest {
		r.removeEntries(g, v, 0)
		r.newest = nil
	}
}

// Clone returns a deep copy of a row's values.
func Clone(values [][]byte) [][]byte {
	clone, _ := CloneInto(nil, nil, values)
	return clone
}

// CloneInto is like Clone, but reuses the memory of an earlier copy. It allocates new memory if the earlier copy is too
// small.
func CloneInto(clone [][]byte, memory []byte, values [][]byte) ([][]byte, []byte) {
	total := 0
	for _, v := range values {
		total += len(v)
	}
	if memory = memory[:0]; memory == nil || cap(memory) < total {
		memory = make([]byte, 0, total)
	}
	if clone = clone[:0]; clone == nil || cap(clone) < len(values) {
		clone = make([][]byte, 0, len(values))
	}
	for _, v := range values {
		if v != nil {
			memory = append(memory, v...)
			v = memory[len(memory)-len(v) : len(memory) : len(memory)]
		}
		clone = append(clone, v)
	}
	return clone, memory
}
