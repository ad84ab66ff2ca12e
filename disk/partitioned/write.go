package partitioned

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/disk"
)

// ErrDuplicateInMember means that a row violates a unique key which a MERGE table itself does not have.
var ErrDuplicateInMember = errors.New("an underlying table has a row with the same key")

// Insert finds the part that a row belongs in, and calls `insert` with that part and the row.
func (t *Table) Insert(tx disk.Transaction, insert func(disk.OpenTable, [][]byte) error, values [][]byte) error {
	part, err := t.partFor(values)
	if err == nil {
		err = t.checkMisplaced(tx, part, values, nil, nil)
	}
	if err != nil {
		return err
	}
	return t.ownError(part, insert(part, values))
}

// Update changes a row that ScanIn returned. The row may move to another partition.
func (t *Table) Update(tx disk.Transaction, row *disk.Row, values [][]byte) error {
	from, own := t.partOfRow(row)
	if t.union != nil { // a row stays in its member
		return t.ownError(from, tx.Update(from, own, values))
	}
	to, err := t.partFor(values)
	if err == nil {
		err = t.checkMisplaced(tx, to, values, from, own)
	}
	if err != nil {
		return err
	}
	if from == to {
		return tx.Update(from, own, values)
	}
	if err := tx.Insert(to, values); err != nil { // insert first, because the insert may fail
		return err
	}
	return tx.Delete(from, own)
}

// checkMisplaced looks for a duplicate of a row in the parts where the row does not belong. It does so if another
// server may have misplaced a row. For an update, `old` is the row's current version, and `own` is its current part.
func (t *Table) checkMisplaced(tx disk.Transaction, target disk.OpenTable, values [][]byte, own disk.OpenTable, old *disk.Row) error {
	if t.routeFinds == nil || t.routeFinds(values) {
		return nil
	}
	for i := range t.table.Indexes {
		x := &t.table.Indexes[i]
		key, changed := make([][]byte, len(x.Parts)), old == nil
		for j, p := range x.Parts {
			key[j] = values[p.Column]
			changed = changed || old.Values[p.Column] == nil || !bytes.Equal(key[j], old.Values[p.Column])
		}
		if !x.Unique || !changed || slices.ContainsFunc(key, func(value []byte) bool { return value == nil }) {
			continue
		}
		for _, part := range t.parts {
			if part == target {
				continue
			}
			// A misplaced row is older than every transaction, so a non-locking read finds it. Such a read takes no gap
			// lock if there is no row.
			id, err := firstID(part.Scan(&disk.Scan{Index: i, Low: key, High: key}))
			if id != nil {
				id, err = firstID(tx.Scan(part, &disk.Scan{Index: i, Low: key, High: key}, disk.LockShared))
			}
			if err != nil {
				return err
			}
			if id != nil && (part != own || !bytes.Equal(id, old.ID)) {
				return &disk.DuplicateError{Index: i}
			}
		}
	}
	return nil
}

// firstID returns the ID of a cursor's first row, and closes the cursor. The ID may be empty; it is nil only if there
// is no row.
func firstID(c disk.Cursor, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	defer c.Close()
	row, err := c.Next()
	if row == nil {
		return nil, err
	}
	return append([]byte{}, row.ID...), err
}

// Delete deletes a row that ScanIn returned.
func (t *Table) Delete(tx disk.Transaction, row *disk.Row) error { return tx.Delete(t.partOfRow(row)) }

// InSamePart implements disk.PartLocator.
func (t *Table) InSamePart(old, now [][]byte) bool {
	from, _ := t.partFor(old)
	to, _ := t.partFor(now)
	return t.union != nil || from == to
}

// BelongsIn implements disk.PartLocator.
func (t *Table) BelongsIn(parts []int, values [][]byte) (bool, error) {
	own, err := t.partFor(values)
	return slices.ContainsFunc(parts, func(i int) bool { return t.parts[i] == own }), err
}

// partOfRow returns the part that a row came from, and the row with the ID that it has within that part.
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

// ownError annotates a duplicate key error with the MERGE table member in which it occurred. It returns
// ErrDuplicateInMember if the key exists in the member but not in the MERGE table.
func (t *Table) ownError(part disk.OpenTable, err error) error {
	duplicate, ok := errors.AsType[*disk.DuplicateError](err)
	switch {
	case !ok || t.union == nil:
		return err
	case duplicate.Index >= len(t.table.Indexes):
		return fmt.Errorf("%s: %w", t.table, ErrDuplicateInMember)
	}
	return &disk.DuplicateError{Index: duplicate.Index, Parts: []int{slices.Index(t.parts, part)}}
}

// ResetRowOrder implements disk.RowOrderResetter.
func (t *Table) ResetRowOrder() (err error) {
	for _, p := range t.parts {
		if r, ok := p.(disk.RowOrderResetter); ok && err == nil {
			err = r.ResetRowOrder()
		}
	}
	return err
}
