package memory

import (
	"encoding/binary"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/internal/memlimit"
)

// A Table holds its rows and indexes in memory. It is safe for concurrent use.
type Table struct {
	definition *disk.Table
	undoable   bool

	mu            sync.Mutex
	rows          TreeRef[*record]
	keys          []*indexKey
	indexes       []TreeRef[indexEntry] // nil for an unordered index
	lastRowNumber uint64                // number of the last row
	freed         []uint64              // numbers of deleted rows, which new rows reuse in LIFO order
	autoIncrement uint64                // the last value generated
	bytes         int64
	meter         memlimit.Meter
	limit         uint64 // on the bytes of values; 0 means none
}

// A record is an immutable row.
type record struct {
	number uint64
	values [][]byte
}

// New returns an empty table. Changes to an undoable table can be rolled back.
func New(t *disk.Table, undoable bool) *Table {
	m := &Table{definition: t, undoable: undoable}
	for i := range t.Indexes {
		m.keys = append(m.keys, newIndexKey(t, &t.Indexes[i]))
	}
	m.clear()
	return m
}

func (m *Table) clear() {
	m.rows = NewTreeRef(func(a, b *record) bool { return a.number < b.number })
	m.indexes = make([]TreeRef[indexEntry], len(m.keys))
	for i, k := range m.keys {
		if m.definition.Indexes[i].Ordered() {
			m.indexes[i] = NewTreeRef(func(a, b indexEntry) bool { return k.compare(a, b) < 0 })
		}
	}
	m.bytes = 0
}

// Truncate makes the table empty.
func (m *Table) Truncate() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.clear()
	m.autoIncrement, m.freed, m.limit = 0, nil, 0
}

// ResetRowOrder implements disk.RowOrderResetter.
func (m *Table) ResetRowOrder() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if Deref(m.rows).Len() == 0 {
		m.freed = nil
	}
	return nil
}

func (m *Table) Table() *disk.Table { return m.definition }
func (m *Table) Form() disk.Form    { return disk.FormIndex }
func (m *Table) Close() error       { return nil }

func (m *Table) Count() int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return int64(Deref(m.rows).Len())
}

func (m *Table) Bytes() int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.bytes
}

// Add appends a row to a table that is not yet shared, without checking unique keys. It retains the slice `values`.
func (m *Table) Add(values [][]byte) {
	m.lastRowNumber++
	m.put(&record{m.lastRowNumber, values})
}

func (m *Table) put(r *record) {
	Deref(m.rows).ReplaceOrInsert(r)
	for _, x := range m.indexes {
		if !x.IsNil() {
			Deref(x).ReplaceOrInsert(indexEntry{record: r})
		}
	}
	m.bytes += r.size()
}

func (m *Table) remove(r *record) {
	Deref(m.rows).Delete(r)
	for _, x := range m.indexes {
		if !x.IsNil() {
			Deref(x).Delete(indexEntry{record: r})
		}
	}
	m.bytes -= r.size()
}

const rowBytes = 48 // memory of a row, without its values

func (r *record) size() int64 {
	n := rowBytes
	for _, v := range r.values {
		n += len(v)
	}
	return int64(n)
}

// findDuplicate returns the unique index in which r conflicts with another row, or -1. The row `but` is ignored.
func (m *Table) findDuplicate(r, but *record) int {
	for i, k := range m.keys {
		if !k.unique || m.indexes[i].IsNil() || k.hasNull(r) {
			continue
		}
		found := false
		Deref(m.indexes[i]).AscendGreaterOrEqual(indexEntry{record: r, parts: len(k.columns)}, func(e indexEntry) bool {
			if k.compare(indexEntry{record: r, parts: len(k.columns)}, indexEntry{record: e.record, parts: len(k.columns)}) != 0 {
				return false
			}
			found = e.record != but
			return !found
		})
		if found {
			return i
		}
	}
	return -1
}

// reserveMemory rejects a row for which the server has no memory.
func (m *Table) reserveMemory(values [][]byte) error {
	const sliceBytes, entryBytes = 24, 32
	m.mu.Lock()
	defer m.mu.Unlock()
	r := record{values: values}
	if !m.meter.Add(int(r.size()) + sliceBytes*len(values) + entryBytes*len(m.indexes)) {
		return &disk.FullError{Table: m.definition.Name, Err: disk.ErrFull}
	}
	return nil
}

// insert adds a row.
func (m *Table) insert(values [][]byte) (*record, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.checkSizeLimit(); err != nil {
		return nil, err
	}
	r, free := &record{m.lastRowNumber + 1, cloneAll(values)}, len(m.freed)-1
	if free >= 0 {
		r.number = m.freed[free]
	}
	if i := m.findDuplicate(r, nil); i >= 0 {
		return nil, &disk.DuplicateError{Index: i}
	}
	if free >= 0 {
		m.freed = m.freed[:free]
	} else {
		m.lastRowNumber++
	}
	m.put(r)
	return r, nil
}

// replaceRow replaces a row with new values, or deletes it if `to` is nil.
func (m *Table) replaceRow(id []byte, to [][]byte) (old, now *record, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	old, ok := Deref(m.rows).Get(&record{number: binary.BigEndian.Uint64(id)})
	if !ok {
		return nil, nil, nil
	}
	if to != nil {
		now = &record{old.number, cloneAll(to)}
		if i := m.findDuplicate(now, old); i >= 0 {
			return nil, nil, &disk.DuplicateError{Index: i}
		}
	}
	m.remove(old)
	if now != nil {
		m.put(now)
		m.autoIncrement = max(m.autoIncrement, m.updatedAutoIncrement(now))
	} else if !m.undoable {
		m.freed = append(m.freed, old.number)
	}
	return old, now, nil
}

// updatedAutoIncrement returns the AUTO_INCREMENT value of an updated row, or 0 if updates do not advance the counter.
// In InnoDB tables only INSERT does.
func (m *Table) updatedAutoIncrement(r *record) uint64 {
	if m.definition.Kind() == disk.InnoDB {
		return 0
	}
	for i := range m.definition.Columns {
		if c := &m.definition.Columns[i]; c.Check == disk.CheckAutoIncrement {
			return c.CounterValue(r.values[i], m.Form())
		}
	}
	return 0
}

// restore undoes a change by removing the record `now` and putting back `old`. Either may be nil.
func (m *Table) restore(old, now *record) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if now != nil {
		m.remove(now)
	}
	if old != nil {
		m.put(old)
	}
}

func cloneAll(values [][]byte) [][]byte {
	total := 0
	for _, v := range values {
		total += len(v)
	}
	room := make([]byte, 0, total)
	clones := make([][]byte, len(values))
	for i, v := range values {
		if v != nil {
			at := len(room)
			room = append(room, v...)
			clones[i] = slices.Clip(room[at:])
		}
	}
	return clones
}

// Reserve reserves values for an AUTO_INCREMENT column.
func (m *Table) Reserve(n int, offset, step uint64) (uint64, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	first := disk.NextAutoIncrement(m.autoIncrement, offset, step)
	m.autoIncrement = disk.AutoIncrementAfter(first, n, offset, step) - 1
	return first, nil
}

// AdvancePast raises the AUTO_INCREMENT counter to a value that a row supplied.
func (m *Table) AdvancePast(number uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.autoIncrement = max(m.autoIncrement, number)
}

// Details returns the state that SHOW CREATE TABLE needs.
func (m *Table) Details() (*disk.Details, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return &disk.Details{AutoIncrement: m.autoIncrement + 1}, nil
}

// Rename gives the table another definition with the same columns.
func (m *Table) Rename(t *disk.Table) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.definition = t
}
