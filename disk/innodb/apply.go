package innodb

import (
	"bytes"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/undo"
)

// applyRow writes the newest version of a row to the pages. Before the call, the pages hold the row's last committed
// version, except in the indexes whose drafts the mini-transaction has adopted.
func (m *mtr) applyRow(c *mvcc.VersionChain, adopted *preparation) error {
	ts := c.EngineTable().(*tableState)
	if c.Logged = false; ts.dropped {
		return nil
	}
	var err error
	if c.Logged, err = m.needsUndo(ts, c); c.Logged {
		return m.applyWithUndo(ts, c)
	} else if err != nil {
		return err
	}
	exists := c.Newest().Values != nil
	if exists && ts.clustered.fields[0].column == columnRowID {
		if err = m.persistRowID(c.Key[0]); err != nil {
			return err
		}
	}
	for _, o := range ts.indexStates {
		if adopted.covers(o) {
			continue
		}
		if err = m.applyToIndex(o, c); err != nil {
			return err
		}
	}
	return m.countRow(ts, c.Committed().Values != nil, exists)
}

// applyWithUndo is applyRow for a row that needs a record in the shared undo log.
func (m *mtr) applyWithUndo(ts *tableState, c *mvcc.VersionChain) (err error) {
	if m.isShared {
		return errNeedsLeader
	}
	if m.loggedID == 0 {
		if m.loggedID, err = m.newTrxID(); err != nil {
			return err
		}
	}
	err = m.applyLogged(&loggedChange{table: ts, key: c.Key, old: c.Committed().Values, now: c.Newest().Values})
	if err == undo.ErrRecordTooLong { // the spill writes one record for each change of the row
		return errBatchTooLarge
	}
	return err
}

// applyToIndex writes the newest version of a row to one index, without an undo record.
func (m *mtr) applyToIndex(o *indexState, c *mvcc.VersionChain) error {
	r, x := o.state.openTable, o.index
	old, now := o.state.makeRow(c.Committed().Values, c.Key), o.state.makeRow(c.Newest().Values, c.Key)
	now.trx, now.rollPointer, m.padding = m.trx, m.rollPointer, m.padding[:0]
	switch {
	case old.values == nil && now.values == nil:
		return nil
	case old.values == nil:
		return m.insertRecord(r, x, m.fieldsOf(r.table, x, now))
	case now.values == nil:
		return m.deleteRecord(&btree{index: x, space: r.space}, m.oldFieldsOf(r.table, x, old, x.keyFieldCount))
	}
	return m.updateRecord(r, x, old, now)
}

// needsUndo reports whether committing a row must write an undo record, instead of keeping the old version in memory.
// That is necessary if memory is short, or if a reader follows the stored record to older versions.
func (m *mtr) needsUndo(ts *tableState, c *mvcc.VersionChain) (bool, error) {
	if m.horizon.HistoryFull || !c.Committed().InPages() || !ts.HasUndoAfter(m.horizon.Seq) {
		return m.horizon.HistoryFull, nil
	}
	v := m.probe.bind(ts, m.Writer)
	found, err := v.find(c.Key)
	return found && !m.isSeenByAll(v.trxID()), err
}

// persistRowID keeps the dictionary's DB_ROW_ID counter within rowMargin of id.
func (m *mtr) persistRowID(id []byte) error {
	n := disk.FormIndex.Uint(id)
	if n < m.store.rowIDLimit {
		return nil
	}
	if m.isShared {
		return errNeedsLeader
	}
	d, err := m.Modify(m.store.engine.system, dictionaryPage)
	if err == nil {
		m.store.rowIDLimit = n + rowMargin
		page.SetNextRow(d.Data, n)
	}
	return err
}

// insertRecord inserts a row's record into an index, or replaces the one with the same key. It may modify the slice
// `values`.
func (m *mtr) insertRecord(r *openTable, x *index, values [][]byte) error {
	apart, err := m.storeOffPage(r, x, values, nil)
	if err != nil {
		return err
	}
	return m.putRecord(r, x, values, apart)
}

// putRecord is insertRecord for values that fit in a record. The slice `apart` marks the references, and may be nil.
func (m *mtr) putRecord(r *openTable, x *index, values [][]byte, apart []bool) error {
	return m.insertTuple(&indexTuple{tree: btree{index: x, space: r.space}, layout: x.fieldLayout, record: m.encodeRecord(x, values, apart), key: values[:x.keyFieldCount]})
}

// storeOffPage moves the values that do not fit in a record off-page, and replaces them with references. The result
// marks those values. The slice `kept` marks the values that already are references, and may be nil.
func (m *mtr) storeOffPage(r *openTable, x *index, values [][]byte, kept []bool) (apart []bool, err error) {
	apart, err = x.chooseMoreOffPage(r, values, slices.Clone(kept))
	for i := 0; i < len(apart) && err == nil; i++ {
		if apart[i] && (kept == nil || !kept[i]) {
			values[i], err = m.storeBlob(&btree{index: x, space: r.space}, values[i])
		}
	}
	return apart, err
}

// encodeRecord builds a leaf record, which is valid until the next call.
func (m *mtr) encodeRecord(x *index, values [][]byte, apart []bool) (record page.Record) {
	m.record, record.Extra = x.fieldLayout.AppendRecord(m.record[:0], values, apart, x.compact)
	record.Bytes = m.record
	return record
}

// updateRecord replaces a row's old record with the new one.
func (m *mtr) updateRecord(r *openTable, x *index, old, now *rowImage) error {
	before, after := m.oldFieldsOf(r.table, x, old, x.keyFieldCount), m.fieldsOf(r.table, x, now)
	if !x.clustered {
		if slices.EqualFunc(before, after, equalValues) {
			return nil
		}
		if err := m.deleteRecord(&btree{index: x, space: r.space}, before); err != nil {
			return err
		}
	}
	return m.insertRecord(r, x, after)
}

func equalValues(a, b []byte) bool { return (a == nil) == (b == nil) && bytes.Equal(a, b) }

// findRecord returns the place of a record that must exist and not be delete-marked.
func (m *mtr) findRecord(t *btree, key [][]byte) (place, error) {
	at, err := m.locate(t, key)
	if err == nil && (!at.found || page.Deleted(at.page.Data, at.origin, t.compact)) {
		err = t.pageError(at.no, disk.ErrNoRow)
	}
	return at, err
}

// deleteRecord removes the record with the given key from an index.
func (m *mtr) deleteRecord(t *btree, key [][]byte) error {
	at, err := m.findRecord(t, key)
	if err != nil {
		return err
	}
	return m.remove(t, at)
}

// remove removes a record and frees its off-page columns. A B-tree has no empty pages, so a leaf's last record is
// either freed together with the leaf or only delete-marked. The place is invalid afterwards.
func (m *mtr) remove(t *btree, at place) error {
	p := at.page.Data
	if t.clustered {
		if err := m.freeBlobs(t, p, at.origin); err != nil {
			return t.pageError(at.no, err)
		}
	}
	if page.ParseIndex(p).Records > 1 {
		if err := at.page.Delete(t.fieldLayout, at.previous, at.origin); err != nil {
			return t.pageError(at.no, err)
		}
		if err := m.noteLeafChange(t, at.no, at.page); err != nil {
			return err
		}
		return m.mergeIfSparse(t, at.path, p)
	}
	if done, err := m.merge(t, at.path, p, 0); done || err != nil {
		return err
	}
	if page.MarkDeleted(p, at.origin); t.clustered { // no reader may look for an older version
		return m.setSystemFields(t, at, 0, undo.NoHistory)
	}
	return m.noteLeafChange(t, at.no, at.page)
}
