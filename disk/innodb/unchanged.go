package innodb

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// An unchangedRun is the rest of a consistent read's current leaf, up to the first row that had versions when the run
// began. The leaf is pinned and later versions are invisible, so these rows need neither the latch nor a search.
type unchangedRun struct {
	open  bool
	until [][]byte // the key of the next changed row; nil: there is none
}

// prefetchAfterRecords is how many records of a leaf a scan reads before it starts prefetching. Short lookups read
// fewer.
const prefetchAfterRecords = 4

// beginUnchanged starts a run after the scan's position, if the page cursor is there. The latch is held.
func (c *mvccScan) beginUnchanged() {
	pages := c.pages
	c.run.open = c.lock == disk.LockNone && !c.readsUndo && !c.withIDs && c.pending == nil && !pages.done && len(pages.low) == 0 && pages.rowLookup == nil && pages.engine == nil && pages.salvage == nil
	if !c.run.open {
		return
	}
	pages.compact = page.Compact(pages.page.Data)
	if c.last == nil && c.onPage && !c.isClean() {
		if c.run.open = pages.readKey() == nil; c.run.open {
			c.run.until = c.index.FirstChanged(c.guard, pages.record, true)
		}
		return
	}
	c.run.until = c.nextChanged()
}

// nextChanged returns the key of the first changed row after the saved position, or nil. The latch is held.
func (c *mvccScan) nextChanged() [][]byte {
	switch {
	case c.isClean():
		return nil
	case c.last != nil:
		return c.index.FirstChanged(c.guard, c.last, true)
	}
	return c.index.FirstChanged(c.guard, c.low, c.lowOpen)
}

// nextUnchanged returns the next row of the run. At the end of the run it returns nil, and sets `done` if the scan has
// ended too.
func (c *mvccScan) nextUnchanged() *disk.Row {
	pages, p := c.pages, c.pages.page.Data
	c.run.open = false
	origin := pages.origin
	if origin == 0 {
		origin, pages.records = page.Infimum(p), 0
	}
	origin, more, _ := page.NextRecord(p, origin, pages.compact)
	if !more || page.Deleted(p, origin, pages.compact) || pages.records > recordsMax {
		return nil
	}
	if c.run.until != nil || len(c.high) > 0 {
		if _, _, err := pages.keyLayout.Parse(p, origin, pages.compact, pages.record, nil); err != nil {
			return nil
		}
		if c.run.until != nil && c.index.compareKey(pages.record, c.run.until) >= 0 {
			return nil
		}
		if c.done = c.pastEnd(pages.record); c.done {
			return nil
		}
	}
	var err error
	if pages.extern, _, err = pages.layout.Parse(p, origin, pages.compact, pages.row.Values, pages.extern[:0]); err != nil || len(pages.extern) > 0 {
		return nil
	}
	if pages.records >= prefetchAfterRecords {
		page.PrefetchAhead(p, pages.origin, origin)
	}
	pages.origin, pages.records = origin, pages.records+1
	c.last, c.onPage, c.run.open = nil, true, true
	return &pages.row
}
