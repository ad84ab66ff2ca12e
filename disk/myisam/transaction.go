package myisam

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/pandabeardb/panda/disk"
)

// A transaction applies each change immediately, because MyISAM cannot roll back.
type transaction struct {
	engine  *Engine
	changes int
	tables  map[*store]bool // stores with unwritten changes
}

// Begin begins a transaction.
func (e *Engine) Begin(disk.TransactionOptions) (disk.Transaction, error) {
	if !e.write {
		return nil, fmt.Errorf("MyISAM's tables: %w", disk.ErrReadOnly)
	}
	return &transaction{engine: e, tables: map[*store]bool{}}, nil
}

func (t *transaction) BeginStatement() {}

// EndStatement writes the digests of the changed tables. Their key pages and state wait for the commit.
func (t *transaction) EndStatement() {
	for s := range t.tables {
		s.writeDigest()
	}
}

func (t *transaction) Scan(r disk.OpenTable, s *disk.Scan, _ disk.LockMode) (disk.Cursor, error) {
	return r.Scan(s)
}

// open returns r as a writable table, or an error if it is read-only.
func (t *transaction) open(r disk.OpenTable) (*table, error) {
	o, ok := r.(*table)
	if !ok {
		return nil, fmt.Errorf("%s: %w", r.Table(), disk.ErrReadOnly)
	}
	return o, nil
}

func (t *transaction) Insert(r disk.OpenTable, values [][]byte) error {
	o, err := t.open(r)
	if err != nil {
		return err
	}
	if err := disk.CheckPackedRow(values); err != nil {
		return err
	}
	return t.noteChange(o, o.store.insert(o.record(values)))
}

// noteChange records and returns the result of a change.
func (t *transaction) noteChange(o *table, err error) error {
	if err == nil {
		t.changes++
	}
	if err == nil || isUndone(err) { // the undo may have moved free blocks
		t.tables[o.store] = true
	}
	return err
}

func (t *transaction) Update(r disk.OpenTable, row *disk.Row, values [][]byte) error {
	o, err := t.open(r)
	if err != nil {
		return err
	}
	if err := disk.CheckPackedRow(values); err != nil {
		return err
	}
	return t.noteChange(o, o.change(row, o.record(values)))
}

func (t *transaction) Delete(r disk.OpenTable, row *disk.Row) error {
	o, err := t.open(r)
	if err != nil {
		return err
	}
	return t.noteChange(o, o.change(row, nil))
}

// change replaces a row, or deletes it if `to` is nil.
func (t *table) change(row *disk.Row, to *record) error {
	if len(row.ID) != 8 {
		return fmt.Errorf("%s: %w: the row has no ID", t.table, ErrDamaged)
	}
	offset := int64(binary.BigEndian.Uint64(row.ID))
	s := t.store
	s.mu.Lock()
	defer s.mu.Unlock()
	c := t.newCursor(&disk.Scan{Columns: make([]bool, len(t.table.Columns))}, chunkLookup)
	c.window.size = s.header.State.DataBytes
	old, err := c.recordAt(offset) // another session may have changed the row
	if err != nil {
		return err
	}
	if to == nil {
		return s.remove(offset, old)
	}
	return s.update(offset, old, to)
}

func (t *transaction) Savepoint() disk.Savepoint { return disk.Savepoint(t.changes) }

func (t *transaction) Undo(to disk.Savepoint) error {
	if int(to) < t.changes {
		return disk.ErrNotUndone
	}
	return nil
}

// Commit writes the changed tables' key pages and state.
func (t *transaction) Commit() (err error) {
	for s := range t.tables {
		s.mu.Lock()
		if !s.closed {
			err = errors.Join(err, s.flush())
		}
		s.mu.Unlock()
	}
	clear(t.tables)
	t.changes = 0
	return err
}

func (t *transaction) Rollback() error {
	changed := t.changes > 0
	err := t.Commit()
	if changed {
		err = errors.Join(err, disk.ErrNotUndone)
	}
	return err
}
