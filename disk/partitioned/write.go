package partitioned

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/pandabeardb/panda/disk"
)

// ErrDuplicateInMember means that a row violates a unique key which a MERGE table itself does not have.
var ErrDuplicateInMember = errors.New("an underlying table has a row with the same key")

// Insert passes a row to insert, with the part that it belongs in.
func (t *Table) Insert(insert func(disk.OpenTable, [][]byte) error, values [][]byte) error {
	part, err := t.partFor(values)
	if err != nil {
		return err
	}
	return t.ownError(insert(part, values))
}

// Update changes a row that ScanIn returned. The row may move to another partition.
func (t *Table) Update(tx disk.Transaction, row *disk.Row, values [][]byte) error {
	from, own := t.partOfRow(row)
	if t.union != nil { // a row stays in its member
		return t.ownError(tx.Update(from, own, values))
	}
	to, err := t.partFor(values)
	if err != nil {
		return err
	}
	if from == to {
		return tx.Update(from, own, values)
	}
	if err := tx.Insert(to, values); err != nil { // first, since it may be refused
		return err
	}
	return tx.Delete(from, own)
}

// Delete deletes a row that ScanIn returned.
func (t *Table) Delete(tx disk.Transaction, row *disk.Row) error { return tx.Delete(t.partOfRow(row)) }

// InSamePart implements disk.PartLocator.
func (t *Table) InSamePart(old, now [][]byte) bool {
	from, _ := t.partFor(old)
	to, _ := t.partFor(now)
	return t.union != nil || from == to
}

// partOfRow returns the part that a row came from, and the row with that part's own ID.
func (t *Table) partOfRow(row *disk.Row) (disk.OpenTable, *disk.Row) {
	own := *row
	at := len(row.ID) - tagBytes
	own.ID = row.ID[:at:at]
	return t.parts[binary.BigEndian.Uint16(row.ID[at:])], &own
}

// partFor returns the part that a row belongs in.
func (t *Table) partFor(values [][]byte) (disk.OpenTable, error) {
	if t.openErr != nil {
		return nil, t.openErr
	}
	if t.route == nil {
		return nil, fmt.Errorf("%s: tables of the engine %s: %w", t.table, t.table.Engine, disk.ErrReadOnly)
	}
	part, err := t.route(values)
	if err != nil {
		return nil, err
	}
	return t.parts[part], nil
}

// ownError hides the number of a key that only the member of a MERGE table has.
func (t *Table) ownError(err error) error {
	if duplicate, ok := errors.AsType[*disk.DuplicateError](err); ok && duplicate.Index >= len(t.table.Indexes) {
		return fmt.Errorf("%s: %w", t.table, ErrDuplicateInMember)
	}
	return err
}
