package innodb

import (
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// Searches and commits get their pages under locks that all transactions share. While a tablespace is cold, a statement
// therefore first reads those pages into the buffer pool, without any lock. A prefetch can race with a commit and read
// the wrong page, and it ignores errors; no result depends on it. Whatever it has missed is deferred (tablespace.Misses).

// prefetchWindow is the number of reads after which a transaction or a cursor waits for them.
const prefetchWindow = 32

// deferredReadsMax is how often one row of a scan, or one mini-transaction, is repeated for disk accesses that no prefetch
// can predict.
const deferredReadsMax = 32

// A prefetcher is the scratch memory of a prefetch.
type prefetcher struct {
	record, key, rowKey [][]byte
	reads               buffer.Prefetches
}

var prefetchers = sync.Pool{New: func() any { return new(prefetcher) }}

func resized(values *[][]byte, n int) [][]byte {
	*values = slices.Grow((*values)[:0], n)[:n]
	return *values
}

// leaves prefetches the leaf in which a seek of `key` ends, and the next one if that begins with the key. For `started`,
// see buffer.File.Prefetch.
func (f *prefetcher) leaves(t *btree, key [][]byte, started *buffer.Prefetches) {
	record := resized(&f.record, t.keyFieldCount)
	parent, err := t.descend(key, record, 1)
	if err != nil {
		return
	}
	defer parent.Release()
	leaf, exact := parent.No, parent.No
	if page.Level(parent.Data) > 0 {
		leaf, err = t.child(parent.Data, key, record)
		if exact = leaf; err == nil && len(key) > 0 {
			exact, err = t.childFor(parent.Data, key, record, true)
		}
	}
	if err == nil {
		if t.space.Prefetch(leaf, started); exact != leaf {
			t.space.Prefetch(exact, started)
		}
	}
}

// prefetchSeek reads the pages that a seek of `key` needs.
func (t *btree) prefetchSeek(key [][]byte) {
	if t.space.IsCold() {
		f := prefetchers.Get().(*prefetcher)
		f.leaves(t, key, nil)
		prefetchers.Put(f)
	}
}

// prefetchChange starts to read the leaves that the change of a row will modify. `old` or `now` may be nil. It waits
// only if a duplicate check needs one of the leaves; the commit waits for the others.
func (t *Transaction) prefetchChange(ts *tableState, old *disk.Row, now [][]byte) {
	if !ts.space.IsCold() {
		return
	}
	f := prefetchers.Get().(*prefetcher)
	defer prefetchers.Put(f)
	id, waits := highestRowID, t.reads.Len() >= prefetchWindow
	if old != nil {
		id = old.ID[max(len(old.ID)-len(id), 0):] // only used if it is a DB_ROW_ID
	}
	for _, o := range ts.indexStates {
		if old != nil && now != nil && o.hasSameKey(old.Values, now) {
			continue
		}
		tree, key, before := btree{index: o.index, space: ts.space}, resized(&f.key, o.keyFieldCount), t.reads.Len()
		if now != nil {
			f.leaves(&tree, o.fillFields(key, ts.table, &rowImage{values: now, id: id}, nil), &t.reads)
			waits = waits || o.UniqueFields > 0 && t.reads.Len() > before
		}
		if old != nil && o.position > 0 {
			f.leaves(&tree, o.fillFields(key, ts.table, &rowImage{values: old.Values, id: id}, nil), &t.reads)
		}
	}
	if waits {
		t.reads.Wait()
	}
	for _, o := range ts.indexStates { // an insert searches ahead by itself
		if old != nil && now != nil && o.UniqueFields > 0 && !o.hasSameKey(old.Values, now) {
			f.duplicates(&btree{index: o.index, space: ts.space}, o.fillFields(resized(&f.key, o.UniqueFields), ts.table, &rowImage{values: now, id: id}, nil))
		}
	}
}

// duplicates reads the leaves that the search for a unique key visits. The search may go on in the next leaf.
func (f *prefetcher) duplicates(t *btree, prefix [][]byte) {
	record := resized(&f.record, t.keyFieldCount)
	leaf, err := t.seek(prefix, record)
	if err != nil {
		return
	}
	defer leaf.Release()
	if _, more, _ := t.containsPrefix(leaf.Data, prefix, record, func(bool) bool { return true }); more {
		t.space.Prefetch(page.Next(leaf.Data), nil) // ignores page.None
	}
}

// prefetchLeaves reads the leaves that a commit changes, in parallel.
func (c *commitRequest) prefetchLeaves() {
	f := prefetchers.Get().(*prefetcher)
	defer prefetchers.Put(f)
	for _, row := range c.rows {
		ts := row.EngineTable().(*tableState)
		ts.space.WhileOpen(func() error {
			f.rowLeaves(ts, row.Key, row.Committed().Values)
			f.rowLeaves(ts, row.Key, row.Newest().Values)
			return nil
		})
		if f.reads.Len() >= prefetchWindow {
			f.reads.Wait()
		}
	}
	f.reads.Wait()
}

// rowLeaves prefetches the leaves of a row's version in all indexes. `values` may be nil.
func (f *prefetcher) rowLeaves(ts *tableState, key, values [][]byte) {
	for i := 0; i < len(ts.indexStates) && values != nil; i++ {
		o := ts.indexStates[i]
		f.leaves(&btree{index: o.index, space: ts.space}, o.fillFields(resized(&f.key, o.keyFieldCount), ts.table, ts.makeRow(values, key), nil), &f.reads)
	}
}

// highestRowID stands for the DB_ROW_ID of a row that has none yet.
var highestRowID = encodeUint(1<<48-1, 6)

// prefetchLeaf reads the leaf after the current one, and returns it pinned, or nil.
func (c *cursor) prefetchLeaf() *buffer.Page {
	next := page.Next(c.page.Data)
	if next == page.None {
		return nil
	}
	if c.pages < singleLeaves {
		c.space.Prefetch(next, nil)
	}
	p, _ := c.direct().page(next, 0, true)
	return p
}

// prefetchNext reads the pages that the scan's next row needs: the next leaf, and the rows that the following records of
// a secondary index point to.
func (c *mvccScan) prefetchNext() {
	pages := c.pages
	if pages.page == nil || pages.done || c.pending != nil || c.complete || c.uniqueLookup && c.emitted {
		return
	}
	p := pages.page.Data
	origin, more, err := page.NextRecord(p, max(pages.origin, page.Infimum(p)), c.index.compact)
	if !more && err == nil {
		next := pages.prefetchLeaf()
		if next == nil {
			return
		}
		defer next.Release()
		p, c.rowsAhead = next.Data, 0
		origin, more, _ = page.First(p)
	}
	if more && pages.rowLookup != nil {
		if c.rowsAhead == 0 {
			c.prefetchRows(p, origin)
		}
		c.rowsAhead--
	}
}

// prefetchRows reads the rows of some records of a secondary index in parallel. Their number doubles with each call, so
// that a LIMIT wastes little.
func (c *mvccScan) prefetchRows(p []byte, origin int) {
	f := prefetchers.Get().(*prefetcher)
	defer prefetchers.Put(f)
	x, started := c.index, &f.reads
	if c.rowsWindow = min(max(2*c.rowsWindow, 1), prefetchWindow); c.rowsWindow == 1 {
		started = nil
	}
	for key, more := resized(&f.key, x.keyFieldCount), true; more && c.rowsAhead < c.rowsWindow; {
		c.rowsAhead++
		_, _, err := x.keyLayout.Parse(p, origin, x.compact, key, nil)
		last := err != nil || c.pastEnd(key)
		if err == nil && (!last || c.lock != disk.LockNone) { // a locking scan also reads the row after its range
			f.rowKey = x.rowKey(key, f.rowKey)
			f.leaves(c.pages.rowLookup.direct(), f.rowKey, started)
		}
		if last {
			break
		}
		origin, more, _ = page.NextRecord(p, origin, x.compact)
	}
	f.reads.Wait()
}
