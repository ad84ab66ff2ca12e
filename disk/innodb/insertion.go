package innodb

import (
	"cmp"
	"fmt"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// An insertion adds a row version with new keys, and finds the stored rows that have the same unique key.
type insertion struct {
	mvcc.Insertion
	t       *Transaction
	table   *tableState
	scratch [][]byte

	absent []absentKey // by index; empty without searchAhead
}

// An absentKey says whether the pages of an index lack the new key.
type absentKey struct {
	known bool
	since mvcc.Stamp
}

var insertions = sync.Pool{New: func() any { return new(insertion) }}

// beginInsertion computes the keys of a row. It needs no latch.
func (t *Transaction) beginInsertion(ts *tableState, row *rowImage, spare *mvcc.VersionChain) *insertion {
	c := insertions.Get().(*insertion)
	keys := c.Keys[:0]
	for _, o := range ts.indexStates {
		keys = append(keys, o.keyInChain(ts.table, row, spare))
	}
	c.Insertion = mvcc.Insertion{Values: row.values, Keys: keys, Spare: spare, Replacing: t.replacing, Duplicates: c}
	c.t, c.table = t, ts
	return c
}

func (c *insertion) end() {
	clear(c.Keys)
	clear(c.absent)
	*c = insertion{Insertion: mvcc.Insertion{Keys: c.Keys}, scratch: c.scratch, absent: c.absent[:0]}
	insertions.Put(c)
}

// searchAhead searches the unique indexes without the latch. Usually that saves FindStored the search.
func (c *insertion) searchAhead() {
	for i, o := range c.table.indexStates {
		var absent absentKey
		if prefix := o.UniquePrefix(c.Keys[i]); prefix != nil {
			absent.since = c.t.store.Stamp(o.Index, prefix)
			key, err := c.search(o, prefix, func(bool) bool { return false })
			absent.known = key == nil && err == nil
		}
		c.absent = append(c.absent, absent)
	}
}

// run adds the version, waiting for conflicting locks. `old` is the row's version chain if its clustered key is unchanged.
// The latch is held.
func (c *insertion) run(old *mvcc.VersionChain) error {
	defer c.t.EndWait()
	c.Old = old
	order, taken, err := c.t.InsertVersion(&c.table.TableVersions, &c.Insertion)
	if !taken {
		return err
	}
	c.t.CompactLocks()
	if number := c.table.indexStates[order].number; number >= 0 {
		return &disk.DuplicateError{Index: number}
	}
	return fmt.Errorf("%s: %w", c.table.table, errRowIDTaken)
}

// LockDuplicate implements mvcc.Duplicates. In a secondary index, it also locks the gap before the existing row.
func (c *insertion) LockDuplicate(order int, key [][]byte) error {
	o := c.table.indexStates[order]
	if order == 0 {
		return c.t.LockKey(o.Index, key, c.Replacing)
	}
	from, err := o.gapStart(&c.t.Guard, key, false)
	if err == nil {
		_, err = c.t.LockRange(o.Index, from, key, false, c.Replacing)
	}
	return err
}

// FindStored implements mvcc.Duplicates.
func (c *insertion) FindStored(order int, prefix [][]byte) ([][]byte, error) {
	g := &c.t.Guard
	if order < len(c.absent) && c.absent[order].known && g.IsCurrent(c.absent[order].since) {
		return nil, nil
	}
	if order == 0 && !c.table.HasUndoAfter(mvcc.Latest) {
		if row := c.table.Chain(g, prefix); row != nil && !row.Newest().InPages() { // the versions replace the only possible record
			return nil, nil
		}
	}
	o := c.table.indexStates[order]
	return c.search(o, prefix, func(deleted bool) bool {
		row := c.table.Chain(g, o.rowKey(c.scratch, nil))
		return (deleted || row != nil && !row.Newest().InPages()) && o.StoredHolder(&c.t.Trx, c.scratch) == nil
	})
}

// search returns the first stored key that begins with `prefix`, or nil. It skips the key in c.scratch if the callback
// returns true.
func (c *insertion) search(o *indexState, prefix [][]byte, pass func(deleted bool) bool) ([][]byte, error) {
	t, scratch := btree{o.index, c.table.space}, resized(&c.scratch, o.keyFieldCount)
	var few [8]uint32
	path, err := t.pathToLeaf(few[:0], c.t.Options.Connection, prefix, scratch, false)
	if err != nil {
		return nil, err
	}
	p, err := t.page(path[len(path)-1], 0, false)
	for left := t.space.Pages(); err == nil; left-- {
		found, more, failed := t.containsPrefix(p.Data, prefix, scratch, pass)
		var key [][]byte
		if found {
			key = mvcc.Clone(scratch)
		}
		no, next := p.No, page.Next(p.Data)
		p.Release()
		switch {
		case failed != nil || left == 0:
			return nil, t.pageError(no, cmp.Or(failed, page.ErrList))
		case found || !more || next == page.None:
			return key, nil
		}
		p, err = t.page(next, 0, false)
	}
	return nil, err
}
