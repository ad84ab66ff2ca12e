package innodb

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// skipsPerLatch is how many invisible records a scan skips before it briefly releases the latch.
const skipsPerLatch = 256

// notePages records that the page cursor has just been positioned. The latch is held.
func (c *mvccScan) notePages() {
	c.epoch, c.readsUndo, c.isLost = c.index.state.Epoch(), c.index.state.NeedsUndo(&c.view), false
}

// isStale reports whether the page cursor must be positioned again. The latch is held.
func (c *mvccScan) isStale() bool { return c.isLost || c.epoch != c.index.state.Epoch() }

// fetch makes the deferred reads without the latch.
func (c *mvccScan) fetch() error {
	c.isLost = c.pages != nil && c.pages.page == nil
	return c.withoutLatch(c.misses.Fetch)
}

// repeat runs a step until it defers no read. It may release the latch meanwhile.
func (c *mvccScan) repeat(step func() error) error {
	for {
		if err := step(); !c.misses.Deferred() {
			return err
		}
		if err := c.fetch(); err != nil {
			return err
		}
	}
}

// refresh reads the pages again if a spill, a rollback or a commit with undo records has changed them, since no version
// in memory shows those changes. It also continues after a deferred read. The latch is held.
func (c *mvccScan) refresh() error {
	if !c.isStale() {
		return nil
	}
	pages := c.pages
	if c.last == nil && c.onPage {
		if err := pages.readKey(); err != nil {
			return err
		}
		c.savePosition(pages.record)
	}
	c.dropPages()
	c.pending, c.onPage, pages.done = nil, false, false
	if pages.low, pages.lowOpen = c.low, c.lowOpen; c.last != nil {
		c.resume.set(c.last)
		pages.low, pages.lowOpen = c.resume.key, true
	}
	return pages.begin()
}

// dropPages releases the pages of an earlier epoch.
func (c *mvccScan) dropPages() {
	if c.pages.releasePage(); c.pages.rowLookup != nil {
		c.pages.rowLookup.releasePage()
	}
	c.notePages()
}

// yield releases the latch for a moment, after the scan has passed the records up to c.skipped.
func (c *mvccScan) yield() error {
	if c.lock != disk.LockNone && c.usesGapLocks() { // the scan would miss rows that other transactions insert here
		if err := c.lockUpTo(c.skipped.key, false); err != nil {
			return err
		}
	}
	c.savePosition(c.skipped.key)
	c.misses.Left = deferredReadsMax
	return c.withoutLatch(func() {})
}

// withoutLatch releases the scan's latch while a function runs.
func (c *mvccScan) withoutLatch(do func()) error {
	c.guard.Without(do)
	return c.t.Ended
}

// readStored reads the row of the record under the page cursor. It returns nil if the scan does not see the row.
func (c *mvccScan) readStored() (*candidate, error) {
	pages := c.pages
	c.found = candidate{key: c.pendingKey}
	direct := !c.readsUndo
	if !direct && c.index.position == 0 {
		id, err := pages.writerOf(pages.page.Data, pages.origin, pages.record)
		if err != nil {
			return nil, err
		}
		direct = !c.isOwn(id) && c.index.state.Sees(&c.view, id)
	}
	if !direct {
		return c.readThroughUndo()
	}
	if page.Deleted(pages.page.Data, pages.origin, pages.compact) {
		return nil, nil
	}
	err := pages.read()
	if err != nil && pages.salvage != nil {
		pages.salvage.damaged(err) // only this row is lost
		return nil, nil
	}
	return &c.found, err
}

func (c *mvccScan) isOwn(trxID uint64) bool { return trxID != 0 && trxID == c.t.ID }

// readThroughUndo is readStored for a record whose row may be visible only in an older version. A secondary index
// record, even a delete-marked one, counts if the visible version has the record's key.
func (c *mvccScan) readThroughUndo() (*candidate, error) {
	if c.stored == nil {
		c.stored = new(storedVersion).bind(c.index.state, &tablespace.Writer{Misses: &c.misses})
	}
	v, exists, err := c.stored, true, error(nil)
	if c.index.position == 0 {
		err = v.load(c.pages.page.Data, c.pages.origin)
	} else {
		c.scratch = c.index.rowKey(c.pendingKey, c.scratch)
		exists, err = v.find(c.scratch)
	}
	visible, awaited := false, false
	for ; exists && err == nil; exists, err = v.toPrevious() {
		if visible, err = c.seesStored(); visible || err != nil {
			break
		}
		if c.lock != disk.LockNone && !awaited && !c.isOwn(v.trxID()) {
			if awaited, err = v.hasEntry(c.index, c.pendingKey); err != nil {
				break
			}
		}
	}
	if visible && err == nil {
		visible, err = v.hasEntry(c.index, c.pendingKey)
	}
	if err != nil || !visible && !awaited {
		return nil, err
	}
	if c.found.absent = !visible; visible {
		wanted := c.pages.layout
		if c.pages.rowLookup != nil {
			wanted = c.pages.rowLookup.layout
		}
		err = v.read(wanted, c.pages.row.Values)
	}
	return &c.found, err
}

// seesStored reports whether the scan sees the version in c.stored.
func (c *mvccScan) seesStored() (bool, error) {
	if id := c.stored.trxID(); !c.isOwn(id) {
		return c.index.state.Sees(&c.view, id), nil
	}
	if c.t.Spilled() <= c.view.ChangeLimit() {
		return true, nil
	}
	n, err := c.stored.changeNumber()
	return n < c.view.ChangeLimit(), err
}
