package innodb

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
)

var _ disk.TurningScanner = (*openTable)(nil)

// ScansWithTurns marks the table as a disk.TurningScanner.
func (r *openTable) ScansWithTurns() bool { return r.engine.store != nil && r.canWrite() == nil }

// A turningScan implements disk.Scan.Turns. It finds each value of the fields before the first turn, and scans the rows with
// that value in the opposite direction.
type turningScan struct {
	t     *Transaction
	table *openTable
	rest  disk.Scan // the groups that have not been read
	lock  disk.LockMode
	group disk.Cursor
}

// Next returns the next row.
func (c *turningScan) Next() (*disk.Row, error) {
	for {
		if row, err := c.group.Next(); row != nil || err != nil {
			return row, err
		}
		key, err := c.nextGroup()
		if key == nil || err != nil {
			return nil, err
		}
		s := c.rest
		s.Low, s.High, s.LowOpen, s.HighOpen, s.Reverse, s.Turns = key, key, false, false, !s.Reverse, s.Turns[1:]
		group, err := c.t.Scan(c.table, &s, c.lock)
		if err != nil {
			return nil, err
		}
		c.group.Close()
		if c.group = group; c.rest.Reverse {
			c.rest.High, c.rest.HighOpen = key, true
		} else {
			c.rest.Low, c.rest.LowOpen = key, true
		}
	}
}

// nextGroup returns the key of the next group, or nil. It makes a dirty read, which misses only rows that are locked.
func (c *turningScan) nextGroup() (key [][]byte, err error) {
	s, fields := c.rest, c.table.indexes[c.rest.Index].fields[:c.rest.Turns[0]]
	s.Turns, s.Columns = nil, make([]bool, len(c.table.table.Columns))
	for _, f := range fields {
		s.Columns[f.column] = true
	}
	err = c.t.engine.withReader(disk.ReadUncommitted, nil, func(reader *Transaction) error {
		rows, err := reader.Scan(c.table, &s, disk.LockNone)
		if err != nil {
			return err
		}
		defer rows.Close()
		row, err := rows.Next()
		if row != nil {
			for _, f := range fields {
				key = append(key, row.Values[f.column])
			}
			key = mvcc.Clone(key)
		}
		return err
	})
	return key, err
}

// UnlockRow implements disk.RowUnlocker.
func (c *turningScan) UnlockRow() { c.group.(disk.RowUnlocker).UnlockRow() }

// RereadLocked is never needed, because no row comes from a semi-consistent read.
func (c *turningScan) RereadLocked() {}

func (c *turningScan) Bytes() int64 { return 0 }
func (c *turningScan) Close()       { c.group.Close() }
