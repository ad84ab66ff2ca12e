package innodb

import (
	"bytes"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/undo"
)

// applyRow writes the newest version of a row to the pages, which hold its last committed version.
func (w *mtr) applyRow(c *mvcc.VersionChain) error {
	l := c.EngineTable().(*tableState)
	if l.dropped {
		return nil
	}
	var err error
	if c.Logged, err = w.needsUndo(l, c); c.Logged {
		return w.applyLogged(&loggedChange{table: l, key: c.Key, old: c.Committed().Values, now: c.Newest().Values})
	} else if err != nil {
		return err
	}
	r := l.openTable
	w.padding = w.padding[:0]
	var old, now *rowImage
	if values := c.Committed().Values; values != nil {
		old = l.makeRow(values, c.Key)
	}
	if values := c.Newest().Values; values != nil {
		now = l.makeRow(values, c.Key)
		now.trx, now.rollPointer = w.trx, w.rollPointer
		if now.id != nil {
			if err := w.persistRowID(c.Key[0]); err != nil {
				return err
			}
		}
	}
	for _, o := range l.indexStates {
		x := o.index
		switch {
		case old == nil && now == nil:
		case old == nil:
			err = w.insertRecord(r, x, w.fieldsOf(r.table, x, now))
		case now == nil:
			err = w.deleteRecord(&btree{x, r.space}, w.oldFieldsOf(r.table, x, old, x.keyFieldCount))
		default:
			err = w.updateRecord(r, x, old, now)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// needsUndo reports whether the commit of a row must write an undo record, instead of leaving the old version in memory.
// It must if memory is short, or if a reader reaches older versions through the stored record.
func (w *mtr) needsUndo(l *tableState, c *mvcc.VersionChain) (bool, error) {
	if w.horizon.HistoryFull || !c.Committed().InPages() || !l.HasUndoAfter(w.horizon.Seq) {
		return w.horizon.HistoryFull, nil
	}
	v := w.probe.bind(l, w.Writer)
	found, err := v.find(c.Key)
	return found && !w.isSeenByAll(v.trxID()), err
}

// persistRowID keeps the dictionary's DB_ROW_ID counter within rowMargin of id.
func (w *mtr) persistRowID(id []byte) error {
	n := disk.FormIndex.Uint(id)
	if n < w.store.rowIDLimit {
		return nil
	}
	d, err := w.Modify(w.store.engine.system, dictionaryPage)
	if err == nil {
		w.store.rowIDLimit = n + rowMargin
		page.SetNextRow(d.Data, n)
	}
	return err
}

// insertRecord inserts a row's record into an index, or replaces the one with the same key. It may change values.
func (w *mtr) insertRecord(r *openTable, x *index, values [][]byte) error {
	apart, err := w.storeOffPage(r, x, values, nil)
	if err != nil {
		return err
	}
	return w.insertTuple(&indexTuple{tree: btree{x, r.space}, layout: x.fieldLayout, record: w.encodeRecord(x, values, apart), key: values[:x.keyFieldCount]})
}

// storeOffPage moves the values that do not fit in a record off-page, replaces them with references, and marks them in
// apart. kept marks the values that are references already, and may be nil.
func (w *mtr) storeOffPage(r *openTable, x *index, values [][]byte, kept []bool) (apart []bool, err error) {
	apart, err = x.chooseMoreOffPage(r, values, slices.Clone(kept))
	for i := 0; i < len(apart) && err == nil; i++ {
		if apart[i] && (kept == nil || !kept[i]) {
			values[i], err = w.storeBlob(&btree{x, r.space}, values[i])
		}
	}
	return apart, err
}

// encodeRecord builds a leaf record, which is valid until the next call.
func (w *mtr) encodeRecord(x *index, values [][]byte, apart []bool) (record page.Record) {
	w.record, record.Extra = x.fieldLayout.AppendRecord(w.record[:0], values, apart, x.compact)
	record.Bytes = w.record
	return record
}

// updateRecord replaces a row's old record with the new one.
func (w *mtr) updateRecord(r *openTable, x *index, old, now *rowImage) error {
	before, after := w.oldFieldsOf(r.table, x, old, x.keyFieldCount), w.fieldsOf(r.table, x, now)
	if !x.clustered {
		if slices.EqualFunc(before, after, equalValues) {
			return nil
		}
		if err := w.deleteRecord(&btree{x, r.space}, before); err != nil {
			return err
		}
	}
	return w.insertRecord(r, x, after)
}

func equalValues(a, b []byte) bool { return (a == nil) == (b == nil) && bytes.Equal(a, b) }

// findRecord returns the place of a record that must exist and not be delete-marked.
func (w *mtr) findRecord(t *btree, key [][]byte) (place, error) {
	at, err := w.locate(t, key)
	if err == nil && (!at.found || page.Deleted(at.page.Data, at.origin, t.compact)) {
		err = t.pageError(at.no, disk.ErrNoRow)
	}
	return at, err
}

// deleteRecord removes the record with a key from an index.
func (w *mtr) deleteRecord(t *btree, key [][]byte) error {
	at, err := w.findRecord(t, key)
	if err != nil {
		return err
	}
	return w.remove(t, at)
}

// remove removes a record and frees its off-page columns. A leaf's last record is freed with the leaf or only
// delete-marked, because a B-tree has no empty pages.
func (w *mtr) remove(t *btree, at place) error {
	p := at.page.Data
	if t.clustered {
		if err := w.freeBlobs(t, p, at.origin); err != nil {
			return t.pageError(at.no, err)
		}
	}
	if page.ParseIndex(p).Records > 1 {
		if err := t.fieldLayout.Delete(p, at.previous, at.origin); err != nil {
			return t.pageError(at.no, err)
		}
		return w.noteLeafChange(t, at.no, at.page)
	}
	if done, err := w.freeLeaf(t, at.path); done || err != nil {
		return err
	}
	if page.MarkDeleted(p, at.origin); t.clustered { // no reader may look for an older version
		return w.setSystemFields(t, at, 0, undo.NoHistory)
	}
	return w.noteLeafChange(t, at.no, at.page)
}
