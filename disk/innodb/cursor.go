package innodb

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// recordsMax exceeds the number of records in any page, since each record has a 5-byte header. A longer record list
// must contain a cycle.
const recordsMax = page.Size / 5

// singleLeaves is how many times a cursor moves to the next leaf before it starts to read whole extents.
const singleLeaves = 2

// A cursor scans an index's leaves from left to right.
type cursor struct {
	btree
	layout    *page.Layout
	rowLookup *clusteredLookup // reads the clustered index if this index does not cover the scan
	page      *buffer.Page
	compact   bool
	origin    int      // of the record returned last; 0: none on this page yet
	records   int      // records visited on this page
	pages     uint32   // leaves entered; a leaf counts again if the cursor returns to it
	links     uint32   // leaves entered since the last descent; more than the file has pages means a cycle
	low       [][]byte // the lower bound; nil once it has been reached
	lowOpen   bool
	high      [][]byte
	highOpen  bool
	record    [][]byte       // scratch for the key fields
	merged    []mergedRecord // the page's records, if the change buffer has entries for it
	at        int
	engine    *Engine // set if the index may have entries in the change buffer
	row       disk.Row
	extern    []int
	blobs     [][]byte // buffers for off-page values, by column
	done      bool
	salvage   *salvage  // set if the scan skips damaged pages
	owner     *mvccScan // the MVCC scan that drives this cursor; may be nil

	staysInLeaf bool   // the last seek ended in the same leaf as the previous seek, or in the next leaf
	freedLeaves uint64 // Space.FreedLeaves when the cursor reached the page
	startOpen   bool
	start       [][]byte // the lower bound of the last seek

	// store is set for a scan outside a transaction, which takes the latch itself when it leaves a leaf. Even if no
	// statement can change the table, the purge can merge its pages.
	store *store
}

// Next returns the next row that is not deleted. If the cursor has an owner, Next only moves to the next record within
// the bounds.
func (c *cursor) Next() (*disk.Row, error) {
	for !c.done {
		ok, err := c.step()
		if err != nil && c.skipDamaged(err) {
			continue
		}
		if err != nil {
			c.Close()
			return nil, err
		}
		if !ok {
			continue
		}
		if c.owner == nil && c.deleted() {
			continue
		}
		if len(c.low) > 0 || len(c.high) > 0 {
			if ok, err = c.withinBounds(); err != nil || !ok {
				if err != nil {
					err = c.pageError(c.page.No, err)
					c.Close()
					return nil, err
				}
				continue
			}
		}
		if c.owner != nil {
			return &c.row, nil
		}
		if err := c.read(); err != nil {
			if c.salvage != nil {
				c.salvage.damaged(err) // only this row is lost
				continue
			}
			c.Close()
			return nil, err
		}
		return &c.row, nil
	}
	return nil, nil
}

// step moves to the next record of the page, or to the next page. ok reports whether it is on a record.
func (c *cursor) step() (ok bool, err error) {
	p, last := c.page.Data, c.origin
	if c.merged != nil {
		c.at++
		ok = c.at < len(c.merged)
	} else if c.origin == 0 {
		c.compact, c.records = page.Compact(p), 0
		c.origin, ok, err = page.First(p)
	} else {
		c.origin, ok, err = page.NextRecord(p, c.origin, c.compact)
		if c.records++; c.records > recordsMax {
			err = page.ErrList
		}
	}
	if err != nil {
		return false, c.pageError(c.page.No, err)
	}
	if ok {
		return true, nil
	}
	return false, c.nextLeaf(last)
}

// endsInLeaf reports whether the next step needs no other leaf: it finds a record that is not delete-marked, or the end of
// the index. The cursor is on a record.
func (c *cursor) endsInLeaf() bool {
	p := c.page.Data
	next, more, _ := page.NextRecord(p, c.origin, c.compact)
	if more {
		return !page.Deleted(p, next, c.compact)
	}
	return page.Next(p) == page.None && c.freedLeaves == c.space.FreedLeaves.Load()
}

// nextLeaf leaves the current leaf. `last` is the origin of its last record, or 0.
func (c *cursor) nextLeaf(last int) (err error) {
	if c.store != nil {
		releaseIfPinned(c.prefetchLeaf())
		c.store.Latch.RLock()
		defer c.store.Latch.RUnlock()
	}
	if (c.owner != nil || c.store != nil) && last != 0 && c.freedLeaves != c.space.FreedLeaves.Load() {
		return c.restorePosition(last)
	}
	left, next := c.page, page.Next(c.page.Data)
	c.page, c.origin = nil, 0
	defer left.Release()
	if c.salvage != nil && c.salvage.broken {
		c.page = c.salvage.nextLeaf(&c.btree)
		c.done = c.page == nil
		return nil
	}
	if next == page.None {
		c.done = true
		return nil
	}
	c.pages++
	if c.links++; c.links > c.space.Pages() {
		return c.pageError(next, page.ErrList)
	}
	if c.page, err = c.btree.page(next, 0, c.pages > singleLeaves); err != nil {
		return err
	}
	if page.Prev(c.page.Data) != left.No && c.goesBack(left.Data, last) { // the link alone also differs after a split
		return c.pageError(left.No, page.ErrList)
	}
	if c.salvage != nil {
		c.salvage.visit(next)
	}
	return c.mergeChangeBuffer()
}

// goesBack reports whether the current leaf's first key is not above the record `last` of the previous leaf.
func (c *cursor) goesBack(previous []byte, last int) bool {
	first, ok, err := page.First(c.page.Data)
	if last == 0 || !ok || err != nil {
		return false
	}
	a, b := make([][]byte, c.keyFieldCount), make([][]byte, c.keyFieldCount)
	_, _, err = c.keyLayout.Parse(previous, last, c.compact, a, nil)
	_, _, failed := c.keyLayout.Parse(c.page.Data, first, c.compact, b, nil)
	return err == nil && failed == nil && c.compareKey(b, a) <= 0
}

// restorePosition searches for the cursor's last key again after a merge, because the following records may have moved
// to another page. If the whole leaf precedes the range, it searches for the lower bound instead.
func (c *cursor) restorePosition(last int) error {
	if _, _, err := c.keyLayout.Parse(c.page.Data, last, c.compact, c.record, nil); err != nil {
		return c.pageError(c.page.No, err)
	}
	c.low, c.lowOpen = c.start, c.startOpen
	if order := c.compareKey(c.record, c.low); len(c.low) == 0 || order > 0 || order == 0 && !c.lowOpen {
		c.low, c.lowOpen = mvcc.Clone(c.record), true
	}
	c.releasePage()
	return c.begin()
}

// releasePage unpins the current page.
func (c *cursor) releasePage() {
	if c.page != nil {
		c.page.Release()
		c.page = nil
	}
	c.origin = 0
}

// mergeChangeBuffer merges the page's change buffer entries with its records, in memory.
func (c *cursor) mergeChangeBuffer() error {
	c.merged = nil
	if c.engine == nil {
		return nil
	}
	changes, err := c.engine.bufferedChanges(c.space.ID, c.page.No, c.keyFieldCount)
	if err != nil || len(changes) == 0 {
		return err
	}
	c.at = -1
	if c.merged, err = c.applyBuffered(c.page.Data, changes); err != nil {
		return c.pageError(c.page.No, err)
	}
	return nil
}

func (c *cursor) deleted() bool {
	if c.merged != nil {
		return c.merged[c.at].deleted
	}
	return page.Deleted(c.page.Data, c.origin, c.compact)
}

// readKey fills c.record with the key's values.
func (c *cursor) readKey() error {
	if c.merged != nil {
		copy(c.record, c.merged[c.at].values)
		return nil
	}
	_, _, err := c.keyLayout.Parse(c.page.Data, c.origin, c.compact, c.record, nil)
	return err
}

// withinBounds reports whether the record is within the bounds. Past the upper bound it ends the cursor.
func (c *cursor) withinBounds() (bool, error) {
	if err := c.readKey(); err != nil {
		return false, err
	}
	if len(c.low) > 0 {
		if d := c.compareKey(c.record, c.low); d < 0 || d == 0 && c.lowOpen {
			return false, nil
		} else if d > 0 {
			c.low = nil // all later records are above the bound
		}
	}
	if len(c.high) > 0 {
		if d := c.compareKey(c.record, c.high); d > 0 || d == 0 && c.highOpen {
			c.done = true
			return false, nil
		}
	}
	return true, nil
}

// read fills the row.
func (c *cursor) read() (err error) {
	if c.rowLookup != nil {
		return c.rowLookup.read(c)
	}
	if c.merged != nil {
		for i, f := range c.layout.Fields {
			if f.Target >= 0 {
				c.row.Values[f.Target] = c.merged[c.at].values[i]
			}
		}
		return nil
	}
	c.extern, _, err = c.layout.Parse(c.page.Data, c.origin, c.compact, c.row.Values, c.extern[:0])
	if err != nil {
		return c.pageError(c.page.No, err)
	}
	if len(c.extern) > 0 {
		return c.readBlobs()
	}
	return nil
}

// readBlobs reads the off-page columns, of which the record holds only a prefix.
func (c *cursor) readBlobs() (err error) {
	for _, f := range c.extern {
		column := c.layout.Fields[f].Target
		if column < 0 {
			continue
		}
		for len(c.blobs) <= column {
			c.blobs = append(c.blobs, nil)
		}
		if c.blobs[column], err = c.space.AppendBlob(c.blobs[column][:0], c.row.Values[column], c.misses); err != nil {
			return err
		}
		c.row.Values[column] = c.blobs[column]
	}
	c.misses.DropBlobs()
	return nil
}

// Bytes returns the size of the leaves read so far.
func (c *cursor) Bytes() int64 { return int64(c.pages) * page.Size }

// Close releases the page.
func (c *cursor) Close() {
	c.done = true
	c.releasePage()
	if c.rowLookup != nil {
		c.rowLookup.close()
	}
}
