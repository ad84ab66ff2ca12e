package innodb

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
)

// skipLocked moves the scan past a row that it cannot lock. The current range lock ends before that row, and the next
// one begins after it.
func (c *mvccScan) skipLocked(key [][]byte) {
	c.lockedKey, c.rangeLock = mvcc.Clone(key), nil
	c.passKey(c.lockedKey)
}

// scanOfLockedTable is the result of a scan that may not wait, while another transaction has locked all rows.
func scanOfLockedTable(wait disk.WaitPolicy) (disk.Cursor, error) {
	if wait == disk.NoWait {
		return nil, disk.ErrRowLocked
	}
	return noRows{}, nil
}

type noRows struct{}

func (noRows) Next() (*disk.Row, error) { return nil, nil }
func (noRows) Bytes() int64             { return 0 }
func (noRows) Close()                   {}
