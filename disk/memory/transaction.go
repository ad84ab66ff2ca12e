package memory

import (
	"github.com/pandabeardb/panda/disk"
)

// A Transaction changes in-memory tables immediately. Other sessions see the changes before Commit.
type Transaction struct {
	undoLog      []undoRecord
	irreversible bool // a table that is not undoable was changed
}

// An undoRecord records that the record `now` replaced `old`. Either may be nil.
type undoRecord struct {
	table    *Table
	old, now *record
}

func (x *Transaction) BeginStatement() {}

func (x *Transaction) Scan(r disk.OpenTable, s *disk.Scan, _ disk.LockMode) (disk.Cursor, error) {
	return r.Scan(s)
}

func (x *Transaction) logUndo(m *Table, old, now *record) {
	if m.undoable {
		x.undoLog = append(x.undoLog, undoRecord{m, old, now})
	} else {
		x.irreversible = true
	}
}

func (x *Transaction) Insert(r disk.OpenTable, values [][]byte) error {
	m := r.(*Table)
	if err := m.reserveMemory(values); err != nil {
		return err
	}
	now, err := m.insert(values)
	if err == nil {
		x.logUndo(m, nil, now)
	}
	return err
}

func (x *Transaction) Update(r disk.OpenTable, row *disk.Row, values [][]byte) error {
	m := r.(*Table)
	if values != nil {
		if err := m.reserveMemory(values); err != nil {
			return err
		}
	}
	old, now, err := m.replaceRow(row.ID, values)
	if err == nil && old != nil {
		x.logUndo(m, old, now)
	}
	return err
}

func (x *Transaction) Delete(r disk.OpenTable, row *disk.Row) error {
	return x.Update(r, row, nil)
}

func (x *Transaction) Savepoint() disk.Savepoint { return disk.Savepoint(len(x.undoLog)) }

func (x *Transaction) Undo(to disk.Savepoint) error {
	for len(x.undoLog) > int(to) {
		c := x.undoLog[len(x.undoLog)-1]
		c.table.restore(c.old, c.now)
		x.undoLog = x.undoLog[:len(x.undoLog)-1]
	}
	if x.irreversible {
		return disk.ErrNotUndone
	}
	return nil
}

func (x *Transaction) Commit() error {
	x.undoLog, x.irreversible = nil, false
	return nil
}

func (x *Transaction) Rollback() error {
	err := x.Undo(0)
	x.irreversible = false
	return err
}
