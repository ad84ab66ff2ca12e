package innodb

import (
	"cmp"
	"fmt"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// An insertion adds a row version with new keys, and finds the stored rows that have the same unique key.
type insertion struct {
	mvcc.Insertion
	t       *Transaction
	table   *tableState
	scratch [][]byte
	misses  tablespace.Misses

	absent []absentKey // by index; empty without searchAhead
	last   beyondEnd   // outlives the insertion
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
	c.t, c.table, c.misses.Left = t, ts, deferredReadsMax
	return c
}

func (c *insertion) end() {
	clear(c.Keys)
	clear(c.absent)
	*c = insertion{Insertion: mvcc.Insertion{Keys: c.Keys}, scratch: c.scratch, absent: c.absent[:0], last: c.last}
	insertions.Put(c)
}

// searchAhead searches the unique indexes without the latch. Usually that saves FindStored the search.
func (c *insertion) searchAhead() {
	for i, o := range c.table.indexStates {
		var absent absentKey
		if prefix := o.UniquePrefix(c.Keys[i]); prefix != nil {
			absent.since = c.t.store.Stamp(o.Index, prefix)
			absent.known = c.isAbsent(o, prefix, absent.since)
		}
		c.absent = append(c.absent, absent)
	}
}

// A beyondEnd is a key that a search has found to be above all records of a clustered index. That search also stands for
// every higher key with the same stamp, so ascending inserts need no other.
type beyondEnd struct {
	key    [][]byte
	memory []byte
	since  mvcc.Stamp
}

func (c *insertion) isAbsent(o *indexState, prefix [][]byte, since mvcc.Stamp) bool {
	last := &c.last
	if last.since == since && o.compareKey(last.key, prefix) <= 0 {
		return true
	}
	key, atEnd, err := c.search(o, prefix, nil, func(bool) bool { return false })
	if atEnd && o.clustered && c.t.Changes() > 0 { // a commit of one row would outdate the stamp
		last.key, last.memory = mvcc.CloneInto(last.key, last.memory, prefix)
		last.since = since
	}
	return key == nil && err == nil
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
	from, err := o.gapStart(&c.t.Guard, key, false, c.deferrable())
	if err = c.fetch(err); err == nil {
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
	key, _, err := c.search(o, prefix, c.deferrable(), func(deleted bool) bool {
		row := c.table.Chain(g, o.rowKey(c.scratch, nil))
		return (deleted || row != nil && !row.Newest().InPages()) && o.StoredHolder(&c.t.Trx, c.scratch) == nil
	})
	return key, c.fetch(err)
}

// deferrable returns nil after a lock wait, since the transaction that grants the lock calls LockDuplicate.
func (c *insertion) deferrable() *tablespace.Misses {
	if !c.t.Guard.IsShared() {
		return nil
	}
	return &c.misses
}

// fetch passes on the result of a search. If the search has deferred reads, fetch makes them and returns mvcc.ErrRetry.
func (c *insertion) fetch(err error) error {
	if !c.misses.Deferred() {
		return err
	}
	c.t.Guard.Without(c.misses.Fetch)
	c.t.Guard.LatchKey(c.table.indexStates[0].Index, c.Keys[0])
	return mvcc.ErrRetry
}

// search returns the first stored key that begins with `prefix`, or nil. It skips the key in c.scratch if the callback
// returns true. `atEnd` means that the index has no later key either.
func (c *insertion) search(o *indexState, prefix [][]byte, misses *tablespace.Misses, pass func(deleted bool) bool) (_ [][]byte, atEnd bool, _ error) {
	t, scratch := btree{o.index, c.table.space, misses}, resized(&c.scratch, o.keyFieldCount)
	p, err := c.firstLeaf(&t, prefix, scratch)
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
			return nil, false, t.pageError(no, cmp.Or(failed, page.ErrList))
		case found || !more || next == page.None:
			return key, more, nil
		}
		p, err = t.page(next, 0, false)
	}
	return nil, false, err
}

// firstLeaf is like btree.seek, but pins no page above the leaf.
func (c *insertion) firstLeaf(t *btree, prefix, scratch [][]byte) (*buffer.Page, error) {
	var few [8]uint32
	path, err := t.pathToLeaf(few[:0], c.t.Options.Connection, prefix, scratch, false)
	if err != nil {
		return nil, err
	}
	return t.page(path[len(path)-1], 0, false)
}
