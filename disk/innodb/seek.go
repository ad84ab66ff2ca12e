package innodb

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// Seek restarts the scan between new bounds, for repeated lookups. ok is false for a locking scan, which must be
// opened again.
func (c *mvccScan) Seek(low, high [][]byte) (ok bool, err error) {
	if c.lock != disk.LockNone || c.pages == nil {
		return false, nil
	}
	c.low, c.high = c.index.truncateBound(c.index.state.table, low), c.index.truncateBound(c.index.state.table, high)
	c.lowOpen, c.highOpen = false, false
	c.pending, c.pendingKey, c.last, c.onPage, c.done, c.failed = nil, nil, nil, false, false, nil
	c.rowsAhead, c.rowsWindow = 0, 0
	(&btree{index: c.index.index, space: c.pages.space}).prefetchSeek(c.low)
	c.enter()
	defer c.guard.Leave()
	if err := c.t.Ended; err != nil {
		return false, err
	}
	err = c.repeat(func() error {
		if c.isStale() {
			c.dropPages()
		}
		return c.pages.seekAgain(c.low, c.high)
	})
	if err != nil {
		c.run.open = false
		return true, err
	}
	c.done = c.t.predatesLoad(c.index.state)
	c.beginUnchanged()
	return true, nil
}

// seekAgain positions the cursor of a consistent read before another range. Any leaf that was pinned while the read
// view was open is valid for that view, so a range that begins in the current leaf needs no descent.
func (c *cursor) seekAgain(low, high [][]byte) error {
	c.low, c.lowOpen, c.high, c.highOpen = low, false, high, false
	c.done, c.pages, c.start, c.startOpen = false, 0, low, false
	if c.staysInLeaf && c.page != nil && len(low) > 0 && c.engine == nil {
		p := c.page.Data
		origin, found, err := c.searchPage(p, low, c.record, c.compact)
		if found && err == nil {
			if _, more, _ := page.NextRecord(p, origin, c.compact); more {
				c.origin, c.records, c.low = origin, 0, nil
				return nil
			}
		}
	}
	before := uint32(page.None)
	if c.page != nil {
		before = c.page.No
	}
	c.releasePage()
	c.merged = nil
	if err := c.begin(); err != nil {
		return err
	}
	c.staysInLeaf = c.page.No == before || page.Prev(c.page.Data) == before
	return nil
}
