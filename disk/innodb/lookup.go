package innodb

import (
	"fmt"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// A clusteredLookup reads the rows to which a secondary index's records point.
type clusteredLookup struct {
	cursor                // over the clustered index
	keyPositions []int    // of the clustered key in the secondary index's record
	key          [][]byte // the values at those positions
	table        *disk.Table
}

// read fills the row of c from the clustered record that c's current record points to.
func (l *clusteredLookup) read(c *cursor) (err error) {
	if err := c.readKey(); err != nil {
		return c.pageError(c.page.No, err)
	}
	for i, at := range l.keyPositions {
		l.key[i] = l.fields[i].truncate(l.table, c.record[at])
	}
	if c.store == nil {
		return l.readRow(c, c.misses)
	}
	l.prefetchSeek(l.key)
	c.store.readLatched(func(misses *tablespace.Misses) {
		err = l.readRow(c, misses)
		l.misses = nil
	})
	return err
}

// readRow fills the row of c from the clustered record with l.key. The latch is held, if there is one.
func (l *clusteredLookup) readRow(c *cursor, misses *tablespace.Misses) error {
	if c.owner == nil || c.owner.lock != disk.LockNone {
		l.releasePage()
	}
	l.misses = misses
	if err := l.seekAgain(l.key, l.key); err != nil {
		return err
	}
	row, err := l.Next()
	if err != nil {
		return err
	}
	if row == nil {
		return c.pageError(c.page.No, fmt.Errorf("%w: an index record refers to a missing row", ErrCorruptIndex))
	}
	c.row.Values = row.Values
	return nil
}

func (l *clusteredLookup) close() { l.Close() }

// seekInLeaf positions a cursor just before the first wanted record of its leaf.
func (c *cursor) seekInLeaf() error {
	p := c.page.Data
	c.records = 0
	if c.merged != nil {
		return nil // a merged page has few records
	}
	if _, ok, err := page.First(p); err != nil || !ok {
		return nil // Next reports the error
	}
	c.compact = page.Compact(p)
	origin, found, err := c.searchPage(p, c.low, c.record, c.compact)
	if err != nil {
		return c.pageError(c.page.No, err)
	}
	if found {
		c.origin = origin
	}
	if !c.lowOpen {
		c.low = nil // the next record is the first within the bound
	}
	return nil
}
