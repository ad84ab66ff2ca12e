package innodb

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/words"
)

// A wordIndex is a FULLTEXT index: a hidden table with the primary key (word, disk.Row.ID) and no other column. The
// dictionary lists its tree as an index of the indexed table, whose file it shares. Its root counts that table's rows.
type wordIndex struct {
	*openTable
	definition *disk.Index
	splitter   *words.Splitter
}

// The columns of a wordIndex.
const wordColumn, rowIDColumn = 0, 1

// wordTableFlag turns the index ID of a wordIndex into the table ID of its undo records.
const wordTableFlag = 1 << 48

// wordTable returns the definition of the hidden table for a FULLTEXT index.
func wordTable(t *disk.Table, x *disk.Index) *disk.Table {
	const charBytesMax, rowIDBytesMax = 4, page.Size / 4
	return &disk.Table{Schema: t.Schema, Name: t.Name, Path: t.Path, Engine: t.Engine,
		Columns: []disk.Column{
			wordColumn:  {Name: "word", Type: disk.TypeVarChar, Length: words.LengthMax * charBytesMax, Collation: words.CollationOf(t, x)},
			rowIDColumn: {Name: "row", Type: disk.TypeVarChar, Length: rowIDBytesMax, Collation: collation.Binary}},
		Indexes: []disk.Index{{Name: x.Name, Unique: true, Parts: []disk.KeyPart{{Column: wordColumn}, {Column: rowIDColumn}}}}}
}

// openWordIndexes finds the table's FULLTEXT indexes. It ignores those of MySQL 5.6 and later, which leave the table
// read-only.
func (r *openTable) openWordIndexes(entry *tableEntry) error {
	for _, stored := range entry.indexes {
		at := r.table.Index(stored.name)
		if stored.kind&indexWords == 0 || at < 0 || !r.table.Indexes[at].Fulltext() {
			continue
		}
		x := &r.table.Indexes[at]
		hidden := &openTable{engine: r.engine, table: wordTable(r.table, x), file: r.file, space: r.space}
		if err := hidden.open(&tableEntry{id: wordTableFlag | stored.id, indexes: []indexEntry{stored}}); err != nil {
			return err
		}
		r.wordIndexes = append(r.wordIndexes, &wordIndex{hidden, x, words.NewSplitter(r.table, x)})
	}
	return nil
}

// wordIndexNamed returns nil if there is no such FULLTEXT index.
func (r *openTable) wordIndexNamed(name string) *wordIndex {
	for _, w := range r.wordIndexes {
		if w.definition.Name == name {
			return w
		}
	}
	return nil
}

// sharedWordIndex returns the FULLTEXT index at a position of the definition, with the row versions of all transactions.
func (r *openTable) sharedWordIndex(index int) (*wordIndex, error) {
	name := r.table.Indexes[index].Name
	if r.engine.store != nil {
		if err := r.canWrite(); err != nil {
			return nil, err
		}
		r = r.engine.stateOf(r).openTable
	}
	if w := r.wordIndexNamed(name); w != nil {
		return w, nil
	}
	return nil, fmt.Errorf("%s: key %s cannot be read", r.table, name)
}

// state returns the hidden table's state. Only the indexes of a tableState have one.
func (w *wordIndex) state() *tableState { return w.cachedState.Load() }

// withID returns the table or its hidden table with an ID, or nil. ts may be nil.
func (ts *tableState) withID(id uint64) *tableState {
	if ts == nil || ts.id == id {
		return ts
	}
	for _, w := range ts.wordIndexes {
		if w.id == id {
			return w.state()
		}
	}
	return nil
}

// owns reports whether the table of a row version is this table or one of its hidden tables.
func (ts *tableState) owns(table any) bool { return table == any(ts.withID(table.(*tableState).id)) }

// allTrees returns the table's indexes, including the FULLTEXT ones.
func (ts *tableState) allTrees() []*indexState {
	all := slices.Clip(ts.indexStates)
	for _, w := range ts.wordIndexes {
		all = append(all, w.state().indexStates[0])
	}
	return all
}

func (ts *tableState) wordVersions() (all []*mvcc.TableVersions) {
	for _, w := range ts.wordIndexes {
		all = append(all, &w.state().TableVersions)
	}
	return all
}

// markEvicted sets the flag `evicted` of the table and of its hidden tables.
func (ts *tableState) markEvicted() {
	ts.evicted.Store(true)
	for _, w := range ts.wordIndexes {
		w.state().evicted.Store(true)
	}
}

// A document is what a wordIndex needs from a version of a row. It is zero if the row does not exist.
type document struct {
	id    []byte
	texts [][]byte
}

func (w *wordIndex) documentOf(r *openTable, values, key [][]byte) (d document) {
	if values == nil {
		return d
	}
	for _, p := range w.definition.Parts {
		d.texts = append(d.texts, values[p.Column])
	}
	d.id = r.documentID(values, key)
	return d
}

// documentID returns the ID of a row as this version spells it. The key matters only if it is DB_ROW_ID.
func (r *openTable) documentID(values, key [][]byte) []byte {
	return appendRowID(nil, r.clustered.keyOf(r.table, &rowImage{values: values, id: key[0]}))
}

// indexWords applies the transaction's changes since a savepoint to the FULLTEXT indexes. The changes all belong to one
// table, and are still in memory.
func (t *Transaction) indexWords(ts *tableState, since disk.Savepoint) error {
	if ts.wordIndexes == nil {
		return nil
	}
	type change struct{ key, old, now [][]byte }
	var changes []change
	t.Guard.EnterLookup()
	for _, c := range t.Unspilled()[int(since)-t.Spilled():] {
		changes = append(changes, change{c.Row.Key, c.Version.Older().Values, c.Version.Values})
	}
	t.Guard.Leave()
	for _, c := range changes {
		for _, w := range ts.wordIndexes {
			if err := t.replaceDocument(w, w.documentOf(ts.openTable, c.old, c.key), w.documentOf(ts.openTable, c.now, c.key)); err != nil {
				return err
			}
		}
	}
	return nil
}

// replaceDocument changes the entries in which two versions of a row differ.
func (t *Transaction) replaceDocument(w *wordIndex, old, now document) (err error) {
	sameID := bytes.Equal(old.id, now.id)
	if sameID && slices.EqualFunc(old.texts, now.texts, bytes.Equal) {
		return nil
	}
	removed, added := w.splitter.Distinct(old.texts), w.splitter.Distinct(now.texts)
	for len(removed)+len(added) > 0 && err == nil {
		order := len(added) - len(removed)
		if len(removed) > 0 && len(added) > 0 {
			order = w.splitter.Compare(removed[0], added[0])
		}
		switch {
		case order == 0 && sameID:
			removed, added = removed[1:], added[1:]
		case order <= 0:
			err, removed = t.setEntry(w.state(), removed[0], old.id, false), removed[1:]
		default:
			err, added = t.setEntry(w.state(), added[0], now.id, true), added[1:]
		}
	}
	return err
}

// setEntry adds or removes an entry. It takes no lock, since the transaction has locked the entry's row.
func (t *Transaction) setEntry(hidden *tableState, word, id []byte, exists bool) (err error) {
	key := mvcc.Clone([][]byte{wordColumn: word, rowIDColumn: id})
	var now [][]byte
	if exists {
		now, err = key, hidden.checkRow(nil, key, t.isApplier)
	}
	if err == nil {
		(&btree{index: hidden.clustered, space: hidden.space}).prefetchSeek(key)
		err = t.pushEntry(hidden, key, now)
	}
	if err != nil {
		return err
	}
	return t.spillIfLarge(hidden)
}

func (t *Transaction) pushEntry(hidden *tableState, key, now [][]byte) error {
	t.Guard.Enter()
	defer t.Guard.Leave()
	c, old, err := t.newestValues(hidden, key)
	if err != nil {
		return err
	}
	if t.Ended != nil || (old == nil) == (now == nil) { // a newer version of Unicode may find a word that was not indexed
		return t.Ended
	}
	return t.PushVersion(hidden.Track(&t.Guard, c, mvcc.SpareChain(), key, old), now)
}

// countRow updates the row counts in the FULLTEXT indexes, after a change to the pages of a table.
func (m *mtr) countRow(ts *tableState, existed, exists bool) error {
	for i := 0; i < len(ts.wordIndexes) && existed != exists; i++ {
		root, err := m.modifyRoot(ts.wordIndexes[i].openTable)
		if err != nil {
			return err
		}
		if n := page.RootCounter(root); exists {
			page.SetRootCounter(root, n+1)
		} else {
			page.SetRootCounter(root, n-1)
		}
	}
	return nil
}
