package innodb

import (
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/undo"
)

// A loggedChange is a change of one row that leaves the old version readable, as in MySQL: it writes an undo record and
// only delete-marks records.
type loggedChange struct {
	table    *tableState
	key      [][]byte
	old, now [][]byte   // nil: the row does not exist
	logs     *undo.Logs // of the active transaction; nil: the change commits with the mini-transaction
	number   int        // the change's number within that transaction
	last     *lastLeaf  // shared by the changes of a spill's slice; may be nil
}

// applyLogged writes a change to the pages.
func (m *mtr) applyLogged(c *loggedChange) error {
	l := c.table
	if l.dropped || c.old == nil && c.now == nil {
		return nil
	}
	m.padding = m.padding[:0]
	old, now := rowImage{values: c.old}, rowImage{values: c.now}
	if l.clustered.fields[0].column == columnRowID {
		old.id, now.id = c.key[0], c.key[0]
		if err := m.persistRowID(c.key[0]); err != nil {
			return err
		}
	}
	if err := m.countRow(l, c.old != nil, c.now != nil); err != nil {
		return err
	}
	keepsKeys := c.old != nil && c.now != nil && l.hasSameKeys(c.old, c.now)
	if err := m.changeClustered(c, &now, keepsKeys); err != nil || keepsKeys {
		return err
	}
	for _, o := range l.indexStates[1:] {
		var before, after [][]byte
		if c.old != nil {
			before = m.oldFieldsOf(l.table, o.index, &old, o.keyFieldCount)
		}
		if c.now != nil {
			after = m.fieldsOf(l.table, o.index, &now)
		}
		if err := m.moveEntry(o, before, after); err != nil {
			return err
		}
	}
	return nil
}

// moveEntry delete-marks a row's entry in a secondary index and adds another. Either `from` or `to` may be nil.
func (m *mtr) moveEntry(o *indexState, from, to [][]byte) error {
	if slices.EqualFunc(from, to, equalValues) {
		return nil
	}
	if from != nil {
		t := &btree{index: o.index, space: o.state.space}
		at, err := m.findRecord(t, from)
		if err != nil {
			return err
		}
		page.MarkDeleted(at.page.Data, at.origin)
		if err = m.noteLeafChange(t, at.no, at.page); err != nil {
			return err
		}
	}
	if to == nil {
		return nil
	}
	return m.insertRecord(o.state.openTable, o.index, to)
}

// changeClustered writes the undo record and the clustered record of a change.
func (m *mtr) changeClustered(c *loggedChange, now *rowImage, keepsKeys bool) error {
	l := c.table
	t := &btree{index: l.clustered, space: l.space}
	at, err := m.locateAfter(c.last, t, c.key)
	stored := m.stored.bind(l, m.Writer)
	if err == nil && at.found {
		err = stored.load(at.page.Data, at.origin)
	}
	if err != nil {
		return err
	}
	if exists := at.found && !stored.deleted; exists != (c.old != nil) {
		return t.pageError(at.no, fmt.Errorf("%w: a row has appeared or disappeared since it was read", ErrCorruptIndex))
	}
	r := &m.undoRecord
	*r = undo.Record{Type: undo.Insert, TableID: l.id, Key: c.key, Changed: r.Changed[:0], Indexed: r.Indexed[:0]}
	if c.old != nil || at.found && !m.isSeenByAll(stored.trxID()) { // otherwise no transaction needs the delete-marked record
		r.Type, r.KeepsKeys, r.Deleted, r.TrxID, r.Previous = undo.Reinsert, keepsKeys, stored.deleted, stored.trxID(), stored.pointer()
		r.Key = stored.fields[:len(c.key)]
	}
	if c.old != nil {
		if r.Type = undo.Update; !keepsKeys {
			r.Indexed = l.appendIndexed(r.Indexed, stored, c.old)
		}
	}
	if c.now == nil {
		r.Type = undo.DeleteMark
		id, pointer, err := m.appendUndo(c, r)
		if err != nil {
			return err
		}
		page.MarkDeleted(at.page.Data, at.origin)
		return m.setSystemFields(t, at, id, pointer)
	}
	return m.writeClustered(c, now, at)
}

// writeClustered completes m.undoRecord for an insert or update, and then writes both the undo record and the new
// clustered record.
func (m *mtr) writeClustered(c *loggedChange, now *rowImage, at place) error {
	l, r, stored := c.table, &m.undoRecord, &m.stored
	t := &btree{index: l.clustered, space: l.space}
	now.trx, now.rollPointer = m.systemFields[:trxIDBytes], m.systemFields[trxIDBytes:]
	fields := m.fieldsOf(l.table, t.index, now)
	var kept []bool
	if r.Type == undo.Update && len(stored.extern) > 0 { // both versions share an unchanged off-page value
		kept = make([]bool, len(fields))
		for _, i := range stored.extern {
			if column := t.fields[i].column; equalValues(c.old[column], c.now[column]) {
				fields[i], kept[i] = stored.fields[i], true
			}
		}
	}
	apart, err := m.storeOffPage(l.openTable, t.index, fields, kept)
	if err != nil {
		return err
	}
	for i := 0; r.Type != undo.Insert && i < len(fields); i++ {
		if t.fields[i].column >= 0 && (stored.offPage[i] != (apart != nil && apart[i]) || !equalValues(stored.fields[i], fields[i])) {
			r.Changed = append(r.Changed, undo.Field{Position: i, Value: stored.fields[i], OffPage: stored.offPage[i]})
		}
	}
	id, pointer, err := m.appendUndo(c, r)
	if err == nil && r.Type == undo.Insert && at.found {
		err = m.freeBlobs(t, at.page.Data, at.origin)
	}
	if err != nil {
		return err
	}
	putSystemFields(now.trx, now.rollPointer, id, pointer)
	return m.put(t, at, t.fieldLayout, m.encodeRecord(t.index, fields, apart))
}

// indexedBytesMax is the longest part of a column that an index can have.
const indexedBytesMax = 3072

// appendIndexed appends the indexed parts of a row's columns. Whole values might not fit in an undo page.
func (ts *tableState) appendIndexed(dst []undo.Field, stored *storedVersion, values [][]byte) []undo.Field {
	for _, f := range ts.indexedFields {
		i := f.position
		value := stored.fields[i]
		if stored.offPage[i] {
			value = values[ts.clustered.fields[i].column]
		}
		dst = append(dst, undo.Field{Position: i, Value: value[:min(len(value), f.length)]})
	}
	return dst
}

// appendUndo adds the undo record of a change to the right log, and returns the system fields of the row's new version.
func (m *mtr) appendUndo(c *loggedChange, r *undo.Record) (trxID uint64, pointer undo.Pointer, err error) {
	if c.logs == nil {
		if r.Type == undo.Insert { // a committed insert is never rolled back, and readers need only its transaction ID
			return m.loggedID, undo.NoHistory, nil
		}
		pointer, err = m.appendShared(r)
		return m.loggedID, pointer, err
	}
	log := &c.logs.Update
	if r.Number = uint64(c.number); r.Type == undo.Insert {
		log = &c.logs.Insert
	}
	if !log.Exists() {
		*log, err = m.undo.Create(c.logs.TrxID, r.Type == undo.Insert)
	}
	if err == nil {
		pointer, err = m.undo.Append(log, r)
	}
	return c.logs.TrxID, pointer, err
}

// setSystemFields overwrites DB_TRX_ID and DB_ROLL_PTR of a clustered record.
func (m *mtr) setSystemFields(t *btree, at place, id uint64, pointer undo.Pointer) error {
	fields, err := t.systemFields(at.page.Data, at.origin, m.keyBuffer(t))
	if err == nil {
		putSystemFields(fields, fields[trxIDBytes:], id, pointer)
	}
	return err
}

// systemFields returns the bytes of a clustered record's DB_TRX_ID and DB_ROLL_PTR.
func (t *btree) systemFields(p []byte, origin int, key [][]byte) ([]byte, error) {
	_, end, err := t.keyLayout.Parse(p, origin, t.compact, key, nil)
	if err != nil || end+trxIDBytes+rollPointerBytes > len(p) {
		return nil, t.pageError(page.Number(p), page.ErrRecord)
	}
	return p[end : end+trxIDBytes+rollPointerBytes], nil
}

// writerOf returns a clustered record's DB_TRX_ID.
func (t *btree) writerOf(p []byte, origin int, key [][]byte) (uint64, error) {
	fields, err := t.systemFields(p, origin, key)
	if err != nil {
		return 0, err
	}
	return disk.FormIndex.Uint(fields[:trxIDBytes]), nil
}

// isSeenByAll reports whether every read view sees a transaction's changes, so that no view needs the older versions.
func (m *mtr) isSeenByAll(trxID uint64) bool {
	return m.horizon.Sees(trxID) && (trxID != m.rollsBack || trxID == 0)
}
