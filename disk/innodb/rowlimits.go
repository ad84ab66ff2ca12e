package innodb

import (
	"fmt"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/undo"
)

// A change reaches the pages only at its commit or at a spill. An error there would end the transaction, even after XA
// PREPARE, or would go to another statement. So the statement that makes a change checks the limits of its records.

// A rowScratch holds the fields of two versions of a row.
type rowScratch struct {
	old, now [][]byte
	padding  []byte
}

var rowScratches = sync.Pool{New: func() any { return new(rowScratch) }}

func (s *rowScratch) release() {
	clear(s.old)
	clear(s.now)
	s.old, s.now, s.padding = s.old[:0], s.now[:0], s.padding[:0]
	rowScratches.Put(s)
}

var zeroSystemField [rollPointerBytes]byte

// fill sets `fields` to a row's record in an index, with zeros for the system columns.
func (s *rowScratch) fill(fields *[][]byte, o *indexState, values [][]byte) [][]byte {
	const rowIDBytes = 6
	row := rowImage{values, zeroSystemField[:rowIDBytes], zeroSystemField[:trxIDBytes], zeroSystemField[:]}
	clear(*fields)
	return o.fillFields(resized(fields, len(o.fields)), o.state.table, &row, &s.padding)
}

// MarkAsApplier declares that the transaction repeats changes that a server has already committed. That server may run
// release 1.0.0-rc1, so the transaction refuses no change that this release accepted.
func (t *Transaction) MarkAsApplier() { t.isApplier = true }

// checkRow returns an error if a row cannot be stored. `old` is the version that it replaces, or nil. A row may exceed
// MySQL's limit, up to rc1RecordMax, if an applier or ALTER TABLE copies it, or if its old version exceeds that limit.
func (ts *tableState) checkRow(old, now [][]byte, isApplier bool) error {
	for i := range ts.table.Columns {
		if now[i] == nil && !ts.table.Columns[i].Nullable() {
			return fmt.Errorf("%s: column %s cannot be NULL", ts.table, ts.table.Columns[i].Name)
		}
	}
	if x := ts.clustered; !x.compact && len(x.fields) > page.RedundantFieldsMax { // releases up to 1.0.0-rc1 created such tables
		return fmt.Errorf("%s: %w", ts.table, ErrTooManyColumns)
	}
	s := rowScratches.Get().(*rowScratch)
	defer s.release()
	fields := s.fill(&s.now, ts.indexStates[0], now)
	err := ts.clustered.checkPackedKey(ts.openTable, fields)
	if ts.exceedsRecordLimit(fields) {
		if !isApplier && !disk.IsAlterCopy(ts.table.Name) && (old == nil || !ts.exceedsRecordLimit(s.fill(&s.old, ts.indexStates[0], old))) {
			return ts.clustered.rowTooLongError(ts.openTable)
		}
		_, err = ts.clustered.chooseOffPage(ts.openTable, fields)
	}
	if ts.space.Compressed == 0 { // every key fits in an uncompressed page
		return err
	}
	for _, o := range ts.indexStates[1:] {
		if err == nil && (old == nil || !o.hasSameKey(old, now)) {
			_, err = o.chooseOffPage(ts.openTable, s.fill(&s.now, o, now))
		}
	}
	return err
}

// exceedsRecordLimit reports whether a clustered record exceeds MySQL's limit even with all possible values off-page.
func (ts *tableState) exceedsRecordLimit(fields [][]byte) bool {
	x, keep := ts.clustered, keptPrefix(ts.space)
	_, most := x.recordLimits(ts.space)
	size := x.recordSize(fields)
	for i := 0; i < len(fields) && size > most; i++ {
		if !x.mayStoreOffPage(i, fields[i], keep) {
			continue
		}
		if size -= len(fields[i]) - keep - page.ReferenceLen; x.compact && len(fields[i]) <= 0x7f { // its length took one byte
			size++
		}
	}
	return size > most
}

// An undoRisk says which changes of a table can have an undo record that does not fit in a page. For most tables none can.
type undoRisk struct {
	onChange bool
	onInsert bool // in the place of a delete-marked record, whose values the undo record keeps
}

func (ts *tableState) findUndoRisk() undoRisk {
	x := ts.clustered
	key, data, indexed := 0, 0, 0
	for i := range x.fields {
		if data += ts.fieldBytesMax(i); i < x.keyFieldCount {
			key += undo.FieldHeadMax + ts.fieldBytesMax(i)
		}
	}
	for _, f := range ts.indexedFields {
		indexed += undo.FieldHeadMax + min(ts.fieldBytesMax(f.position), f.length)
	}
	whole := key + undo.FieldHeadMax*len(x.fields) + min(data, x.storedBytesMax())
	return undoRisk{onChange: whole+indexed > undo.ValuesMax, onInsert: whole > undo.ValuesMax}
}

// fieldBytesMax returns the maximum length of a field of the clustered index. For a BLOB it is only a length that no
// record can hold.
func (ts *tableState) fieldBytesMax(i int) int {
	switch f := &ts.clustered.fields[i]; {
	case f.Fixed > 0:
		return f.Fixed
	case f.prefix > 0:
		return f.prefix
	case ts.table.Columns[f.column].Type.IsBlob():
		return page.Size
	default:
		return ts.table.Columns[f.column].Length
	}
}

// storedBytesMax returns an upper bound of the size of a stored record. Releases up to 1.0.0-rc1 could exceed recordMax
// by a byte for each field.
func (x *index) storedBytesMax() int { return recordMax + len(x.fields) }

// checkUndoSize examines an update or, if `now` is nil, a delete. The size of its undo record depends on which values
// happen to be stored off-page. If the record may be too long, the caller must spill right after the change, which gives
// the exact answer. A transaction that cannot spill gets an error instead. That error depends only on the values, so all
// replicas agree on it. An applier is not examined, because most commits write no undo record.
func (t *Transaction) checkUndoSize(ts *tableState, old, now [][]byte) (mustSpill bool, err error) {
	switch {
	case !ts.undoRisk.onChange || t.isApplier:
		return false, nil
	case ts.undoBytesMax(old, now) <= undo.ValuesMax:
		return ts.undoRisk.onInsert && now != nil && t.maySpill(ts.table) && ts.changesPrimaryKey(old, now), nil
	case t.maySpill(ts.table):
		return true, nil
	}
	return false, fmt.Errorf("%s: %w", ts.table, ErrUndoTooLong)
}

// undoBytesMax returns an upper bound of the key and the fields in the undo record of an update or a delete; see
// changeClustered.
func (ts *tableState) undoBytesMax(old, now [][]byte) (size int) {
	s, x := rowScratches.Get().(*rowScratch), ts.clustered
	defer s.release()
	before := s.fill(&s.old, ts.indexStates[0], old)
	for _, value := range before[:x.keyFieldCount] {
		size += undo.FieldHeadSize(value) + len(value)
	}
	if now == nil || !ts.hasSameKeys(old, now) {
		for _, f := range ts.indexedFields {
			size += undo.FieldHeadSize(before[f.position]) + min(len(before[f.position]), f.length)
		}
	}
	if now == nil {
		return size
	}
	after := s.fill(&s.now, ts.indexStates[0], now)
	if x.compareKey(before, after[:x.keyFieldCount]) != 0 { // a delete and an insert
		return size
	}
	return size + ts.changedBytesMax(before, after)
}

// changedBytesMax returns an upper bound of undo.Record.Changed for an update of a clustered record.
func (ts *tableState) changedBytesMax(before, after [][]byte) int {
	x, keep := ts.clustered, keptPrefix(ts.space)
	goal, _ := x.recordLimits(ts.space)
	movesValues := x.recordSize(after) > goal
	heads, data := 0, 0
	for i, value := range before {
		isMovable, changes := x.mayStoreOffPage(i, value, keep), !equalValues(value, after[i])
		switch isOffPage := len(value) > x.storedBytesMax(); {
		case changes && isOffPage:
			heads, data = heads+undo.FieldHeadMax, data+keep+page.ReferenceLen
		case changes && isMovable:
			heads, data = heads+undo.FieldHeadMax, data+len(value)
		case changes || isMovable && movesValues && !isOffPage: // a value that leaves the record counts as changed
			heads, data = heads+undo.FieldHeadSize(value), data+len(value)
		}
	}
	return heads + min(data, x.storedBytesMax())
}
