package innodb

import (
	"cmp"
	"sort"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// A pageBatch is the memory of an mvccScan that returns batches.
type pageBatch struct {
	disk.Batch
	locator page.Locator
}

// NextBatch returns the next rows of the current leaf, up to the first row that has versions in memory. For a row
// without such versions, every read view sees the record in the page.
func (c *mvccScan) NextBatch() (*disk.Batch, error) {
	if c.done || c.failed != nil || c.lock != disk.LockNone || c.pending != nil || c.pages.rowLookup != nil || c.pages.engine != nil || c.pages.salvage != nil || !c.index.compact {
		return nil, nil
	}
	if c.pages.space.IsCold() {
		c.prefetchNext()
	}
	c.enter()
	defer c.guard.Leave()
	if c.run.open = false; c.batch == nil {
		c.batch = &pageBatch{Batch: disk.Batch{Columns: make([]disk.BatchColumn, len(c.pages.row.Values))}}
	}
	found := false
	err := c.repeat(func() (err error) {
		found, err = c.collectBatch()
		return err
	})
	if err != nil || !found {
		c.failed = err
		return nil, err
	}
	b, pages := c.batch, c.pages
	if !b.locator.Locate(pages.layout, pages.page.Data, func(column int, at page.FieldLocation) { b.Columns[column] = disk.BatchColumn(at) }) {
		return nil, nil // Next reads the off-page value, or reports the damage
	}
	b.Data, b.Rows = pages.page.Data, b.locator.Count
	pages.origin, pages.compact, pages.records = int(b.locator.Origins[b.Rows-1]), true, pages.records+b.Rows
	c.last, c.onPage = nil, true
	return &b.Batch, nil
}

// collectBatch lists the records of the next batch, moving on to the next leaf if necessary. The latch is held.
func (c *mvccScan) collectBatch() (found bool, err error) {
	pages, records := c.pages, &c.batch.locator
	if err = cmp.Or(c.t.Ended, c.refresh()); err != nil || c.readsUndo {
		return false, err
	}
	if c.last == nil && c.onPage {
		if err = pages.readKey(); err == nil {
			c.savePosition(pages.record)
		}
	}
	for err == nil && !pages.done && len(pages.low) == 0 && pages.records <= recordsMax {
		if err = records.Collect(pages.page.Data, pages.origin); err != nil {
			return false, pages.pageError(pages.page.No, err)
		}
		if records.Count > 0 {
			c.trimBatch()
			return records.Count > 0, nil
		}
		if pages.origin == 0 {
			return false, nil
		}
		if _, more, _ := page.NextRecord(pages.page.Data, pages.origin, true); more { // delete-marked records
			return false, nil
		}
		c.onPage = false
		_, err = pages.step()
		pages.records = 0
	}
	return false, err
}

// trimBatch truncates the batch at the first record that is past the upper bound or belongs to a changed row.
func (c *mvccScan) trimBatch() {
	changed := c.nextChanged()
	if changed == nil && len(c.high) == 0 {
		return
	}
	pages, records := c.pages, &c.batch.locator
	excluded := func(row int) bool {
		_, _, err := pages.keyLayout.Parse(pages.page.Data, int(records.Origins[row]), true, pages.record, nil)
		return err != nil || c.pastEnd(pages.record) || changed != nil && c.index.compareKeys(pages.record, changed) >= 0
	}
	if excluded(records.Count - 1) {
		records.Count = sort.Search(records.Count-1, excluded)
	}
}

// Split ends a consistent read after approximately the given number of leaves, and returns a scan of the rest.
func (c *mvccScan) Split(leaves int) (disk.Cursor, error) {
	pages := c.pages
	if c.done || c.failed != nil || c.lock != disk.LockNone || pages.done || pages.engine != nil || pages.salvage != nil {
		return nil, nil
	}
	c.enter()
	defer c.guard.Leave()
	if err := c.t.Ended; err != nil {
		return nil, err
	}
	var rest *mvccScan
	err := c.repeat(func() error {
		boundary, err := pages.keyAhead(leaves)
		if rest = nil; err != nil || boundary == nil || c.pastEnd(boundary) || c.hasPassed(boundary) {
			return err
		}
		rest = &mvccScan{t: c.t, index: c.index, low: boundary, high: c.high, highOpen: c.highOpen, pages: pages.sibling()}
		rest.pages.low, rest.pages.high, rest.pages.highOpen, rest.pages.owner = boundary, c.high, c.highOpen, rest
		return rest.pages.begin()
	})
	if err != nil || rest == nil {
		return nil, err
	}
	boundary := rest.low
	rest.pages.misses = &rest.misses
	rest.chooseGuard()
	mvcc.CopyView(&rest.view, &c.view)
	rest.notePages()
	c.high, c.highOpen, pages.high, pages.highOpen = boundary, true, boundary, true
	return rest, nil
}

// hasPassed reports whether the scan is already past a key. Just after a seek, that can be true even if the page cursor
// has not reached the key's leaf yet.
func (c *mvccScan) hasPassed(key [][]byte) bool {
	if c.last != nil {
		return c.index.compareKeys(key, c.last) <= 0
	}
	return c.lowOpen && len(c.low) > 0 && c.index.compareKeys(key, c.low) <= 0
}

// sibling returns an unpositioned cursor that reads the same columns of the same index.
func (c *cursor) sibling() *cursor {
	made := newCursor(c.btree, c.layout, len(c.row.Values))
	if l := c.rowLookup; l != nil {
		made.rowLookup = &clusteredLookup{cursor: *l.sibling(), keyPositions: l.keyPositions, key: make([][]byte, len(l.key)), table: l.table}
	}
	return made
}

// keyAhead skips the given number of leaves after the cursor's leaf, and returns a key from there. It returns nil if
// the index ends first. The latch is held.
func (c *cursor) keyAhead(leaves int) ([][]byte, error) {
	last, key := page.Slot(c.page.Data, page.Slots(c.page.Data)-2), make([][]byte, c.keyFieldCount)
	compact := page.Compact(c.page.Data)
	for range recordsMax { // from the last directory slot to the leaf's last record
		next, more, err := page.NextRecord(c.page.Data, max(last, page.Infimum(c.page.Data)), compact)
		if err != nil || !more {
			break
		}
		last = next
	}
	if last <= page.Infimum(c.page.Data) {
		return nil, nil
	}
	if _, _, err := c.keyLayout.Parse(c.page.Data, last, compact, key, nil); err != nil {
		return nil, c.pageError(c.page.No, err)
	}
	return c.btree.keyAfter(key, leaves)
}

// keyAfter examines the node pointers to leaves, and returns the key of the nth pointer after `key`, or nil.
func (t *btree) keyAfter(key [][]byte, n int) ([][]byte, error) {
	scratch := make([][]byte, t.keyFieldCount)
	p, err := t.descend(key, scratch, 1)
	for err == nil {
		if page.Level(p.Data) == 0 { // the root is a leaf
			p.Release()
			return nil, nil
		}
		var found [][]byte
		compact := page.Compact(p.Data)
		origin, more, failed := page.First(p.Data)
		for visited := 0; more && failed == nil && found == nil && visited < recordsMax; visited++ {
			if _, _, failed = t.keyLayout.Parse(p.Data, origin, compact, scratch, nil); failed != nil {
				break
			}
			if !page.IsMinRecord(p.Data, origin, compact) && t.compareKey(scratch, key) > 0 {
				if n--; n <= 0 {
					found = mvcc.Clone(scratch)
				}
			}
			origin, more, failed = page.NextRecord(p.Data, origin, compact)
		}
		no, next := p.No, page.Next(p.Data)
		p.Release()
		switch n--; { // the countdown also ends the loop if the pages form a cycle
		case failed != nil:
			return nil, t.pageError(no, failed)
		case found != nil || next == page.None || n < -1:
			return found, nil
		}
		p, err = t.page(next, 1, false)
	}
	return nil, err
}
