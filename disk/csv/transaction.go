package csv

import (
	"errors"
	"fmt"

	"github.com/pandabeardb/panda/disk"
)

// A transaction applies each change immediately and cannot roll back.
type transaction struct {
	changes int
	tables  map[*table]bool // tables of the current statement; true if the statement has updated or deleted rows there
}

// BeginStatement finishes the previous statement, which may not have been followed by a Commit.
func (x *transaction) BeginStatement() {
	for t, hasChanged := range x.tables {
		if t.endStatement(hasChanged) == nil { // on failure, Commit retries and reports the error
			delete(x.tables, t)
		}
	}
}

func (x *transaction) Scan(r disk.OpenTable, s *disk.Scan, _ disk.LockMode) (disk.Cursor, error) {
	return r.Scan(s)
}

func (x *transaction) Insert(r disk.OpenTable, values [][]byte) error {
	t, ok := r.(*table)
	if !ok {
		return fmt.Errorf("%s: %w", r.Table(), disk.ErrReadOnly)
	}
	err := t.insert(values)
	if err == nil {
		x.changes++
		if _, known := x.tables[t]; !known {
			x.tables[t] = false
		}
	}
	return err
}

func (x *transaction) Update(r disk.OpenTable, row *disk.Row, values [][]byte) error {
	t, ok := r.(*table)
	if !ok {
		return fmt.Errorf("%s: %w", r.Table(), disk.ErrReadOnly)
	}
	err := t.change(row.ID, values)
	if err == nil {
		x.changes++
		x.tables[t] = true
	}
	return err
}

func (x *transaction) Delete(r disk.OpenTable, row *disk.Row) error { return x.Update(r, row, nil) }

func (x *transaction) Savepoint() disk.Savepoint { return disk.Savepoint(x.changes) }

func (x *transaction) Undo(to disk.Savepoint) error {
	if int(to) < x.changes {
		return disk.ErrNotUndone
	}
	return nil
}

// Commit writes the files of tables whose rows were changed.
func (x *transaction) Commit() (err error) {
	for t, hasChanged := range x.tables {
		err = errors.Join(err, t.endStatement(hasChanged))
	}
	x.changes = 0
	clear(x.tables)
	return err
}

func (x *transaction) Rollback() error {
	undone := x.Undo(0)
	return errors.Join(x.Commit(), undone)
}
