package innodb

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// A KeyReader reads single rows by their clustered key, without a cursor, a latch or a pin. It belongs to one
// goroutine.
//
// Unless the table has changes with undo records that a read view must not see, a stored record is what that view sees, or
// else the row has versions in memory. The reader therefore checks for versions after it has read the record. It also checks
// store.publishing, to make sure that no page was split or merged during its descent, and that no such change has appeared.
type KeyReader struct {
	tree    btree
	state   *tableState
	store   *store
	layout  *page.Layout
	pages   buffer.Reader
	scratch [][]byte
	guard   mvcc.Guard
	extern  []int
	row     disk.Row
	memory  []byte   // of the row's values
	locked  disk.Row // the result of Lock
}

// NewKeyReader returns a reader of some columns, or nil if the table is not InnoDB's or is read-only. Readers that run at
// the same time should be given different values of `number`.
func NewKeyReader(opened disk.OpenTable, columns []bool, number uint64) *KeyReader {
	r, ok := opened.(*openTable)
	if !ok || r.engine.store == nil || r.canWrite() != nil {
		return nil
	}
	return &KeyReader{tree: btree{index: r.clustered, space: r.space}, state: r.engine.stateOf(r), store: r.engine.store, layout: r.clustered.makeLayout(columns),
		guard: r.engine.store.NewGuard(number), pages: r.space.NewReader(number), scratch: newOwnLines(r.clustered.keyFieldCount), memory: make([]byte, 0, 512),
		row: disk.Row{Form: disk.FormIndex, Values: newOwnLines(len(r.table.Columns))}}
}

// newOwnLines returns n values that fill whole cache lines, to prevent false sharing with other readers.
func newOwnLines(n int) [][]byte { return make([][]byte, n, (n+7)&^7) }

// Read looks up a row by its complete key. It returns the version that a consistent read of t would see, or nil. Without a
// transaction it returns the latest committed row. The row is valid until the next call. If ok is false, the caller must
// use a cursor, which also reports any error.
func (k *KeyReader) Read(t *Transaction, key [][]byte) (row *disk.Row, ok bool) {
	seq := uint64(mvcc.Latest)
	if t != nil {
		if t.Ended == nil && t.Options.Isolation == disk.RepeatableRead && !t.HasView() {
			t.TakeSnapshot()
		}
		seq = t.ViewSeq()
	}
	before := k.store.publishing.Load()
	if before%2 != 0 || k.state.loading.Load() || k.state.HasUndoAfter(seq) || t != nil && !k.servesView(t) {
		return nil, false
	}
	row, ok = k.find(key, false)
	k.pages.Release()
	if ok && (t != nil || k.state.HasWritten()) && k.state.HasChain(&k.guard, key) {
		// At READ COMMITTED, the transaction may still have the view of an earlier statement.
		ok = t != nil && t.Options.Isolation == disk.RepeatableRead && k.state.ReadVisible(&k.guard, &t.Trx, key, func(values [][]byte) (fits bool) {
			row, fits = k.copyVersion(values)
			return fits
		})
	}
	if !ok || k.store.publishing.Load() != before {
		return nil, false
	}
	return row, true
}

// copyVersion makes a version's values the reader's row, unless they are too long for an idle session to keep.
func (k *KeyReader) copyVersion(values [][]byte) (row *disk.Row, fits bool) {
	if values == nil {
		return nil, true
	}
	if version := (disk.Row{Values: values}); version.Size() > page.Size {
		return nil, false
	}
	for i := range k.layout.Fields {
		if at := k.layout.Fields[i].Target; at >= 0 {
			k.row.Values[at] = values[at]
		}
	}
	return k.ownRow(), true
}

// Lock is like Read, but locks the row exclusively and returns its latest version, with its ID. The reader must have all
// columns. If the row is missing or cannot be locked at once, the result is nil, and the caller must use a cursor.
func (k *KeyReader) Lock(t *Transaction, key [][]byte) (*disk.Row, error) {
	ts, rows, g := k.state, k.state.indexStates[0].Index, &t.Guard
	stamp := k.store.Stamp(rows, key)
	stored, ok := k.find(key, false)
	k.pages.Release()
	g.Enter()
	defer g.Leave()
	if !g.IsCurrent(stamp) {
		g.LatchKey(rows, key)
		stored, ok = k.find(key, true)
		k.pages.Release()
	}
	if !ok || t.Ended != nil || ts.loading.Load() || ts.HasUndoAfter(mvcc.Latest) {
		return nil, nil
	}
	row := &k.locked
	if stored != nil {
		if key = ts.clustered.fillFields(k.scratch, ts.table, &rowImage{values: stored.Values}, nil); t.TryLockRow(rows, key) {
			row.Form, row.Values, row.ID = disk.FormIndex, stored.Values, appendRowID(row.ID[:0], key)
			return row, t.CheckLockMemory()
		}
	}
	if !t.CanLock(rows, key, key, true) {
		return nil, nil
	}
	if c := ts.Chain(g, key); c != nil && !c.Newest().InPages() {
		row.Values, key = c.Newest().Values, c.Key
	} else if row.Values = nil; stored != nil {
		row.Values = stored.Values
	}
	if row.Values == nil || row.Size() > page.Size { // an idle session must not keep a long row alive
		row.Values = nil
		return nil, nil
	}
	t.LockRecord(rows, key, true)
	row.Form, row.ID = disk.FormIndex, appendRowID(row.ID[:0], key)
	return row, t.CheckLockMemory()
}

// servesView reports whether a transaction sees the stored records of the rows without versions.
func (k *KeyReader) servesView(t *Transaction) bool {
	level := t.Options.Isolation
	return t.Ended == nil && !t.predatesLoad(k.state) && !t.SnapshotPredates(k.state.indexStates[0].completeFrom) &&
		(level == disk.ReadCommitted || level == disk.RepeatableRead && t.HasView())
}

// find looks up a stored row. Under the latch, it gives up at a page that is not cached.
func (k *KeyReader) find(key [][]byte, isLatched bool) (row *disk.Row, ok bool) {
	t, no, level := &k.tree, k.tree.root, -1
	for {
		var p []byte
		var err error
		if isLatched {
			p = k.pages.ReadCached(no)
		} else {
			p, err = k.pages.Read(no)
		}
		if p == nil || err != nil || t.checkPage(p, level) != nil {
			return nil, false
		}
		if level = page.Level(p) - 1; level < 0 {
			return k.findInLeaf(p, key)
		}
		if no, err = t.childFor(p, key, k.scratch, true); err != nil {
			return nil, false
		}
	}
}

func (k *KeyReader) findInLeaf(p []byte, key [][]byte) (row *disk.Row, ok bool) {
	t := &k.tree
	previous, err := t.previous(p, key, k.scratch)
	if err != nil {
		return nil, false
	}
	origin, more, err := page.NextRecord(p, previous, t.compact)
	if more {
		_, _, err = t.keyLayout.Parse(p, origin, t.compact, k.scratch, nil)
	}
	if err != nil || !more || t.compareKey(k.scratch, key) != 0 || page.Deleted(p, origin, t.compact) {
		return nil, err == nil
	}
	if k.extern, _, err = k.layout.Parse(p, origin, t.compact, k.row.Values, k.extern[:0]); err != nil {
		return nil, false
	}
	for _, field := range k.extern {
		if k.layout.Fields[field].Target >= 0 {
			return nil, false
		}
	}
	return k.ownRow(), true
}

// ownRow copies the row's values to the reader's memory.
func (k *KeyReader) ownRow() *disk.Row {
	k.memory = k.memory[:0]
	for i, value := range k.row.Values {
		if value != nil {
			k.memory = append(k.memory, value...)
			k.row.Values[i] = k.memory[len(k.memory)-len(value) : len(k.memory) : len(k.memory)]
		}
	}
	return &k.row
}
