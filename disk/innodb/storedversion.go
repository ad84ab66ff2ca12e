package innodb

import (
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
	"github.com/pandabeardb/panda/disk/innodb/undo"
)

// The sizes of DB_TRX_ID and DB_ROLL_PTR, which follow the key of a clustered record.
const trxIDBytes, rollPointerBytes = 6, 7

// A storedVersion is a copy of a row's clustered record. Applying undo records turns the copy into the row's older
// versions.
type storedVersion struct {
	table *tableState
	pages *tablespace.Writer // nil: pages are read from the buffer pool, under the latch

	fields  [][]byte // as they are stored
	offPage []bool
	deleted bool

	memory [][]byte // of each field
	blobs  [][]byte // of each off-page value
	extern []int
	key    [][]byte
	image  rowImage
	record undo.Record

	lastLeaf uint32
}

// bind prepares the version for rows of a table.
func (v *storedVersion) bind(ts *tableState, pages *tablespace.Writer) *storedVersion {
	if v.pages = pages; v.table != ts {
		n := len(ts.clustered.fields)
		v.table, v.fields, v.offPage, v.memory, v.blobs = ts, make([][]byte, n), make([]bool, n), make([][]byte, n), make([][]byte, n)
		v.key, v.image.values = make([][]byte, ts.clustered.keyFieldCount), make([][]byte, len(ts.table.Columns))
	}
	return v
}

func (v *storedVersion) misses() *tablespace.Misses {
	if v.pages == nil {
		return nil
	}
	return v.pages.Misses
}

func (v *storedVersion) trxID() uint64 {
	return disk.FormIndex.Uint(v.fields[v.table.clustered.keyFieldCount])
}

func (v *storedVersion) pointer() undo.Pointer {
	return undo.Pointer(disk.FormIndex.Uint(v.fields[v.table.clustered.keyFieldCount+1]))
}

// set copies a field's value.
func (v *storedVersion) set(i int, value []byte) {
	if value != nil {
		v.memory[i] = append(slices.Grow(v.memory[i][:0], len(value)+1), value...) // an empty value is not nil
		value = v.memory[i]
	}
	v.fields[i] = value
}

// load copies a record of the clustered index.
func (v *storedVersion) load(p []byte, origin int) (err error) {
	x := v.table.clustered
	if v.extern, _, err = x.fieldLayout.Parse(p, origin, x.compact, v.fields, v.extern[:0]); err != nil {
		return (&btree{index: x, space: v.table.space}).pageError(page.Number(p), err)
	}
	for i, value := range v.fields {
		v.set(i, value)
	}
	clear(v.offPage)
	for _, i := range v.extern {
		v.offPage[i] = true
	}
	v.deleted = page.Deleted(p, origin, x.compact)
	return nil
}

// find loads the record with the given clustered key, even if the record is delete-marked.
func (v *storedVersion) find(key [][]byte) (found bool, err error) {
	t := btree{index: v.table.clustered, space: v.table.space}
	for no, level := t.root, -1; ; {
		if level == 0 {
			v.readAhead(no)
		}
		data, p, err := v.pages.Read(t.space, no)
		if err != nil {
			return false, err
		}
		next, origin := uint32(0), 0
		if err = t.checkPage(data, level); err == nil {
			if level = page.Level(data) - 1; level >= 0 {
				next, err = t.childFor(data, key, v.key, true)
			} else if _, origin, found, err = t.searchExact(data, key, v.key); found {
				err = v.load(data, origin)
			}
		}
		if releaseIfPinned(p); err != nil {
			return false, t.pageError(no, err)
		}
		if level < 0 {
			return found, nil
		}
		no = next
	}
}

// readAhead starts read-ahead if the lookups visit the leaves in file order.
func (v *storedVersion) readAhead(leaf uint32) {
	if leaf == v.lastLeaf+1 {
		if p, err := v.misses().Scan(v.table.space, leaf); err == nil { // the lookup reports any error
			p.Release()
		}
	}
	v.lastLeaf = leaf
}

// toPrevious turns the version into the one before it. The result `exists` is false if the current version was created
// by an insert.
func (v *storedVersion) toPrevious() (exists bool, err error) {
	if v.pointer().IsInsert() {
		return false, nil
	}
	return true, v.withUndoRecord(v.undo)
}

// changeNumber returns the position of the version among the changes of its active transaction, counted from 0.
func (v *storedVersion) changeNumber() (n int, err error) {
	err = v.withUndoRecord(func(r *undo.Record) { n = int(r.Number) })
	return n, err
}

// withUndoRecord calls `do` with the undo record that the version points to.
func (v *storedVersion) withUndoRecord(do func(*undo.Record)) error {
	x, at := v.table.clustered, v.pointer()
	data, p, err := v.pages.Read(v.table.engine.system, at.Page())
	if err != nil {
		return err
	}
	defer releaseIfPinned(p)
	if v.record.Parse(data, at, x.keyFieldCount, len(x.fields)) != nil || v.record.TableID != v.table.id || x.compareKey(v.fields, v.record.Key) != 0 {
		return fmt.Errorf("%s: page %d of the system tablespace: %w", v.table.table, at.Page(), undo.ErrCorrupt)
	}
	do(&v.record)
	return nil
}

// undo applies an undo record other than an insert.
func (v *storedVersion) undo(r *undo.Record) {
	for _, f := range r.Changed {
		v.set(f.Position, f.Value)
		v.offPage[f.Position] = f.OffPage
	}
	at := v.table.clustered.keyFieldCount
	putSystemFields(v.fields[at], v.fields[at+1], r.TrxID, r.Previous)
	v.deleted = r.Deleted
}

func putSystemFields(trx, rollPointer []byte, id uint64, pointer undo.Pointer) {
	disk.FormIndex.AppendInt(trx[:0], int64(id), trxIDBytes, false)
	disk.FormIndex.AppendInt(rollPointer[:0], int64(pointer), rollPointerBytes, false)
}

// value returns a field's whole value, which is valid until the version changes.
func (v *storedVersion) value(field int) (_ []byte, err error) {
	if !v.offPage[field] {
		return v.fields[field], nil
	}
	v.blobs[field], err = v.table.space.AppendBlob(v.blobs[field][:0], v.fields[field], v.misses())
	return v.blobs[field], err
}

// read fills `values` with the columns that the layout `wanted` selects. The layout may belong to any of the table's
// indexes.
func (v *storedVersion) read(wanted *page.Layout, values [][]byte) (err error) {
	for _, f := range wanted.Fields[:wanted.Last] {
		if f.Target >= 0 && err == nil {
			values[f.Target], err = v.value(v.table.fieldOf[f.Target])
		}
	}
	if err == nil {
		v.misses().DropBlobs()
	}
	return err
}

// keyIn returns the version's key in a secondary index, or nil if the version is delete-marked. The values are valid
// until the version changes.
func (v *storedVersion) keyIn(o *indexState) (key [][]byte, err error) {
	if v.deleted {
		return nil, nil
	}
	for _, f := range o.fields {
		if f.column < 0 {
			v.image.id = v.fields[0]
		} else if v.image.values[f.column], err = v.value(v.table.fieldOf[f.column]); err != nil {
			return nil, err
		}
	}
	return o.keyOf(v.table.table, &v.image), nil
}

// hasEntry reports whether the row exists in this version, and has the given key in an index.
func (v *storedVersion) hasEntry(o *indexState, key [][]byte) (bool, error) {
	if o.position == 0 {
		return !v.deleted, nil
	}
	own, err := v.keyIn(o)
	return own != nil && o.compareKey(own, key) == 0, err
}

// secondaryKeys returns copies of the version's keys, by the position of their index.
func (v *storedVersion) secondaryKeys() ([][][]byte, error) {
	keys := make([][][]byte, len(v.table.indexStates))
	for _, o := range v.table.indexStates[1:] {
		key, err := v.keyIn(o)
		if err != nil {
			return nil, err
		}
		if key != nil {
			keys[o.position] = mvcc.Clone(key)
		}
	}
	return keys, nil
}

// storedWriter implements mvcc's StoredWriter. If the page cannot be read, it reports no lock, since any access to the
// row fails on the same page.
func (ts *tableState) storedWriter(order int, key [][]byte) uint64 {
	ts.probeMu.Lock()
	defer ts.probeMu.Unlock()
	o, v, row := ts.indexStates[order], ts.probe.bind(ts, nil), key
	if order > 0 {
		if len(key) < o.keyFieldCount {
			return 0
		}
		row = o.rowKey(key, nil)
	}
	if found, err := v.find(row); !found || err != nil || !ts.IsActive(v.trxID()) {
		return 0
	}
	id := v.trxID()
	if order == 0 {
		return id
	}
	first, err := v.hasEntry(o, key)
	for exists := true; exists && err == nil && v.trxID() == id; {
		has := false
		if exists, err = v.toPrevious(); exists && err == nil {
			has, err = v.hasEntry(o, key)
		}
		if has != first {
			return id
		}
	}
	return 0
}

// newestValues returns the chain of a row that no other transaction can change, and its newest values. The chain is nil if
// the row has no versions, and the values are nil if it does not exist. The latch is held, but is released for a read.
func (t *Transaction) newestValues(ts *tableState, key [][]byte) (c *mvcc.VersionChain, values [][]byte, err error) {
	misses := spareMisses.Get().(*tablespace.Misses)
	defer spareMisses.Put(misses)
	defer misses.DropBlobs()
	for misses.Left = deferredReadsMax; ; {
		if c = ts.Chain(&t.Guard, key); c != nil && !c.Newest().InPages() {
			return c, c.Newest().Values, nil
		}
		if values, err = ts.storedValues(key, misses); !misses.Deferred() {
			return c, values, err
		}
		if t.Guard.Without(misses.Fetch); t.Ended != nil {
			return nil, nil, t.Ended
		}
	}
}

// storedValues returns the values of a row in the pages, or nil if it does not exist. The latch is held.
func (ts *tableState) storedValues(key [][]byte, misses *tablespace.Misses) ([][]byte, error) {
	ts.probeMu.Lock()
	defer ts.probeMu.Unlock()
	v := ts.probe.bind(ts, &tablespace.Writer{Misses: misses})
	if found, err := v.find(key); !found || v.deleted {
		return nil, err
	}
	err := v.read(ts.clustered.columnLayout, v.image.values)
	values := mvcc.Clone(v.image.values)
	clear(v.blobs) // the values may be large
	clear(v.image.values)
	return values, err
}
