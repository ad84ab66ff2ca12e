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

	rangeLocked bool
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

// nextGroup returns the key of the next group, or nil. A dirty read proposes it. That misses only rows that are locked, so a
// scan that waits for locks then reads the range that it would pass over.
func (c *turningScan) nextGroup() (key [][]byte, err error) {
	waits := c.rest.Wait != disk.SkipLocked
	if waits && !c.rangeLocked && c.t.Options.Isolation >= disk.RepeatableRead {
		if err := c.lockRange(); err != nil {
			return nil, err
		}
	}
	err = c.t.engine.withReader(disk.ReadUncommitted, nil, func(reader *Transaction) error {
		key, err = c.firstKey(reader, c.rest, disk.LockNone)
		return err
	})
	for err == nil && waits && !c.rangeLocked {
		passed := c.rest
		if passed.Reverse = false; key != nil && c.rest.Reverse {
			passed.Low, passed.LowOpen = key, true
		} else if key != nil {
			passed.High, passed.HighOpen = key, true
		}
		var missed [][]byte
		if missed, err = c.firstKey(c.t, passed, c.lock); missed == nil {
			break
		}
		key = missed
	}
	return key, err
}

// lockRange locks all rows and gaps in ascending order. If each group locked its own gaps, the workers of a queue would
// deadlock: one would hold the gap into which another moves its row.
func (c *turningScan) lockRange() error {
	s := c.rest
	s.Turns, s.Reverse, c.rangeLocked = nil, false, true
	rows, err := c.t.Scan(c.table, &s, c.lock)
	if err != nil {
		return err
	}
	defer rows.Close()
	for {
		if row, err := rows.Next(); row == nil || err != nil {
			return err
		}
	}
}

// firstKey returns the group of a scan's first row, or nil.
func (c *turningScan) firstKey(t *Transaction, s disk.Scan, lock disk.LockMode) (key [][]byte, err error) {
	fields := c.table.indexes[s.Index].fields[:s.Turns[0]]
	s.Turns, s.Columns = nil, make([]bool, len(c.table.table.Columns))
	for _, f := range fields {
		s.Columns[f.column] = true
	}
	rows, err := t.Scan(c.table, &s, lock)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	row, err := rows.Next()
	if row == nil {
		return nil, err
	}
	for _, f := range fields {
		key = append(key, row.Values[f.column])
	}
	if key = mvcc.Clone(key); lock != disk.LockNone {
		rows.(disk.RowUnlocker).UnlockRow()
	}
	return key, err
}

// UnlockRow implements disk.RowUnlocker.
func (c *turningScan) UnlockRow() { c.group.(disk.RowUnlocker).UnlockRow() }

// RereadLocked implements disk.RowUnlocker.
func (c *turningScan) RereadLocked() { c.group.(disk.RowUnlocker).RereadLocked() }

func (c *turningScan) Bytes() int64 { return 0 }
func (c *turningScan) Close()       { c.group.Close() }
