package partitioned

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/pandabeardb/panda/disk"
)

// An openFunc opens a cursor on one part.
type openFunc func(part int, s *disk.Scan) (disk.Cursor, error)

// Scan reads the committed rows.
func (t *Table) Scan(scan *disk.Scan) (disk.Cursor, error) {
	return t.scan(scan, t.partsOf(scan), func(part int, s *disk.Scan) (disk.Cursor, error) { return t.parts[part].Scan(s) })
}

// ScanIn reads the rows that a transaction sees, and locks them as requested.
func (t *Table) ScanIn(tx disk.Transaction, scan *disk.Scan, lock disk.LockMode) (disk.Cursor, error) {
	parts := t.partsOf(scan)
	if scan.Parts == nil && lock != disk.LockNone {
		parts = t.partsForKey(scan)
	}
	if lock == disk.LockUpdate && merges(scan, parts) { // the merge reads ahead in all parts, so no part can reread a row
		lock = disk.LockExclusive
	}
	hasIDs := lock != disk.LockNone || scan.WithIDs || !t.table.Transactional()
	return t.scan(scan, parts, func(part int, s *disk.Scan) (disk.Cursor, error) {
		c, err := tx.Scan(t.parts[part], s, lock)
		if err != nil || !hasIDs {
			return c, err
		}
		return &taggingCursor{Cursor: c, part: part}, nil
	})
}

func (t *Table) scan(scan *disk.Scan, parts []int, open openFunc) (disk.Cursor, error) {
	switch {
	case t.openErr != nil:
		return nil, t.openErr
	case len(parts) == 1:
		return open(parts[0], scan)
	case merges(scan, parts):
		return t.newMergeCursor(scan, parts, open)
	}
	return &concatCursor{pending: parts, scan: scan, open: open}, nil
}

// merges reports whether a scan must merge the rows of its parts to get their order.
func merges(scan *disk.Scan, parts []int) bool {
	return scan.Index >= 0 && !scan.AnyOrder && len(parts) > 1
}

// partsOf returns the numbers of the parts that a scan reads.
func (t *Table) partsOf(scan *disk.Scan) []int {
	if scan.Parts != nil {
		return scan.Parts
	}
	return t.all
}

// partsForKey returns the only partition that can contain the row for a unique key lookup, or all parts for any other
// scan. It serves upserts and replication, which have no plan to prune partitions, and would otherwise take needless
// gap locks in the other partitions.
func (t *Table) partsForKey(scan *disk.Scan) []int {
	if scan.Index < 0 || scan.LowOpen || scan.HighOpen || t.routeFinds == nil {
		return t.all
	}
	x := &t.table.Indexes[scan.Index] // a unique key includes all partitioning columns
	if !x.Unique || len(scan.Low) != len(x.Parts) || !slices.EqualFunc(scan.Low, scan.High, bytes.Equal) {
		return t.all
	}
	row := make([][]byte, len(t.table.Columns))
	for i, p := range x.Parts {
		kind := t.table.Columns[p.Column].Type
		if row[p.Column] = scan.Low[i]; scan.Low[i] == nil || !kind.IsInteger() && kind != disk.TypeDate && kind.WholeSeconds() != disk.TypeDateTime {
			return t.all
		}
	}
	part, err := t.route(row)
	if err != nil || !t.routeFinds(row) {
		return t.all
	}
	return t.all[part : part+1]
}

// A taggingCursor appends the number of its part to each row's ID.
type taggingCursor struct {
	disk.Cursor
	part int
	row  disk.Row
	id   []byte
}

const tagBytes = 2

func (c *taggingCursor) Next() (*disk.Row, error) {
	row, err := c.Cursor.Next()
	if row == nil || err != nil {
		return nil, err
	}
	c.row = *row
	c.id = binary.BigEndian.AppendUint16(append(c.id[:0], row.ID...), uint16(c.part))
	c.row.ID = c.id
	return &c.row, nil
}

func (c *taggingCursor) UnlockRow()    { unlockRow(c.Cursor) }
func (c *taggingCursor) RereadLocked() { rereadLocked(c.Cursor) }

func unlockRow(c disk.Cursor) {
	if u, ok := c.(disk.RowUnlocker); ok {
		u.UnlockRow()
	}
}

func rereadLocked(c disk.Cursor) {
	if u, ok := c.(disk.RowUnlocker); ok {
		u.RereadLocked()
	}
}
