package innodb

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// An openTable implements disk.OpenTable.
type openTable struct {
	engine      *Engine
	table       *disk.Table
	id          uint64 // the table's ID in the dictionary; 0: the table is not in the dictionary
	file        string
	space       *tablespace.Space
	ownsFile    bool // the table has its own .ibd file
	clustered   *index
	indexes     []*index // one per index of the definition; nil: unreadable or FULLTEXT
	wordIndexes []*wordIndex
	canWrite    func() error
	cachedState atomic.Pointer[tableState] // the result of Engine.stateOf
}

func (r *openTable) Table() *disk.Table { return r.table }
func (r *openTable) Form() disk.Form    { return disk.FormIndex }

// Close releases the table's file.
func (r *openTable) Close() error {
	if !r.ownsFile {
		return nil
	}
	r.ownsFile = false
	return r.engine.release(r.file)
}

// open finds the roots of the table's trees.
func (r *openTable) open(entry *tableEntry) error {
	r.clustered = clusteredIndex(r.table)
	r.indexes = make([]*index, len(r.table.Indexes))
	r.canWrite = onceUnlessTransient(r.checkWritable)
	primary := ClusteredKey(r.table)
	for i := range r.table.Indexes {
		switch {
		case i == primary:
			r.indexes[i] = r.clustered
		case r.table.Indexes[i].Ordered():
			r.indexes[i] = secondaryIndex(r.table, i, r.clustered)
		}
	}
	if entry == nil {
		r.canWrite = func() error { return fmt.Errorf("%s: %w: %w", r.table, errCopied, disk.ErrReadOnly) }
		return r.findRoots()
	}
	r.id = entry.id
	if !r.clustered.findIn(entry) {
		return otherDefinitionError(r.table, "InnoDB's dictionary has no clustered index "+r.clustered.name)
	}
	for i, x := range r.indexes {
		if x == nil || x.findIn(entry) {
			continue
		}
		err := otherDefinitionError(r.table, "InnoDB's dictionary has no index "+x.name+", as after a crash of MySQL in DROP INDEX")
		if r.engine.onDamage == nil {
			return err
		}
		r.engine.onDamage(fmt.Errorf("%s: %w", r.table, err))
		r.indexes[i] = nil
	}
	return r.openWordIndexes(entry)
}

// findIn takes an index's ID and root from the dictionary, and reports whether the dictionary has the index.
func (x *index) findIn(entry *tableEntry) bool {
	for _, e := range entry.indexes {
		if e.name == x.name && x.clustered == (e.kind&(indexClustered|indexWords) != 0) {
			x.id, x.root = e.id, e.root
			return true
		}
	}
	return false
}

// findRoots searches the table's own file for root pages, when there is no dictionary. The first belongs to the
// clustered index, and the secondary indexes follow in creation order.
func (r *openTable) findRoots() error {
	const firstRoot = 3
	var found []*index
	for no, pages := uint32(firstRoot), r.space.Used(); no < pages && len(found) < 1+len(r.indexes); no++ {
		id, err := r.rootAt(no)
		if no == firstRoot && id == 0 {
			if err == nil {
				err = &buffer.PageError{File: r.space.Name(), Page: no, Err: fmt.Errorf("%w: the page is not the root of the clustered index", ErrCorruptIndex)}
			}
			if r.engine.onDamage == nil {
				return err
			}
			id = r.lowestIndexID()
		}
		if id == 0 {
			continue
		}
		if isFree, _ := isFreePage(r.space, no); no == firstRoot || !isFree { // the root of a dropped index keeps its contents
			found = append(found, &index{id: id, root: no})
		}
	}
	if len(found) == 0 {
		return fmt.Errorf("%s: %w: it has no root", r.space.Name(), ErrCorruptIndex)
	}
	slices.SortFunc(found, func(a, b *index) int { return cmp.Compare(a.id, b.id) })
	r.clustered.id, r.clustered.root = found[0].id, found[0].root
	next := 1
	for i, x := range r.indexes {
		if x == nil || x == r.clustered {
			continue
		}
		if next >= len(found) {
			r.indexes[i] = nil
			continue
		}
		x.id, x.root = found[next].id, found[next].root
		next++
	}
	return nil
}

// IsKeyDisabled implements disk.KeyDisabler. Only the dictionary can tell several secondary indexes apart, because
// ALTER TABLE may give them another order in the definition than in the file.
func (r *openTable) IsKeyDisabled(i int) bool {
	x := r.indexes[i]
	return r.id == 0 && x != nil && x != r.clustered &&
		slices.ContainsFunc(r.indexes, func(other *index) bool { return other != x && other != r.clustered })
}

// rootAt returns the index ID if a page is the root of an index, and otherwise 0.
func (r *openTable) rootAt(no uint32) (id uint64, err error) {
	p, err := r.space.Scan(no)
	if err != nil {
		return 0, err
	}
	defer p.Release()
	if page.Root(p.Data) {
		id = page.IndexID(p.Data)
	}
	return id, nil
}

// lowestIndexID returns the ID of the index created first, which is the clustered one.
func (r *openTable) lowestIndexID() (least uint64) {
	for no := range r.space.Used() {
		if p, err := r.space.Scan(no); err == nil {
			if id := page.IndexID(p.Data); page.TypeOf(p.Data) == page.TypeIndex && (least == 0 || id < least) {
				least = id
			}
			p.Release()
		}
	}
	return least
}

// latchShared keeps commits from splitting, merging and freeing pages until unlatch is called.
func (e *Engine) latchShared() (unlatch func()) {
	if e.store == nil {
		return func() {}
	}
	e.store.Latch.RLock()
	return e.store.Latch.RUnlock
}

var spareMisses = sync.Pool{New: func() any { return new(tablespace.Misses) }}

// readLatched is store.readLatched, also for a read-only directory, which has no latch.
func (e *Engine) readLatched(read func(*tablespace.Misses)) {
	if e.store == nil {
		read(nil)
		return
	}
	e.store.readLatched(read)
}

// readLatched runs a function under the shared latch, and repeats it after any reads that it has deferred.
func (s *store) readLatched(read func(*tablespace.Misses)) {
	misses := spareMisses.Get().(*tablespace.Misses)
	try := func() {
		s.Latch.RLock()
		defer s.Latch.RUnlock()
		read(misses)
	}
	misses.Left = deferredReadsMax
	for try(); misses.Deferred(); try() {
		misses.Fetch()
	}
	spareMisses.Put(misses)
}

// Count returns -1, because InnoDB stores no row count.
func (r *openTable) Count() int64 { return -1 }

// Estimate multiplies the rows in the fuller of the first two leaves by the number of leaves.
func (r *openTable) Estimate() (rows int64) {
	r.engine.readLatched(func(misses *tablespace.Misses) { rows = r.estimate(misses) })
	return rows * r.Bytes() / page.Size
}

func (r *openTable) estimate(misses *tablespace.Misses) (rowsPerLeaf int64) {
	t := btree{r.clustered, r.space, misses}
	leaf, err := t.seek(nil, make([][]byte, len(r.clustered.fields)))
	if err != nil {
		return 0 // a scan reports the error
	}
	records, next := page.ParseIndex(leaf.Data).Records, page.Next(leaf.Data)
	leaf.Release()
	if next < r.space.Pages() {
		if second, err := t.page(next, 0, false); err == nil {
			records = max(records, page.ParseIndex(second.Data).Records)
			second.Release()
		}
	}
	return int64(records)
}

// Bytes returns the size of the clustered index's leaves.
func (r *openTable) Bytes() int64 { return r.leafBytes(r.clustered) }

// IndexBytes returns the size of the secondary indexes' leaves.
func (r *openTable) IndexBytes() (total int64) {
	for _, x := range r.indexes {
		if x != nil && x != r.clustered {
			total += r.leafBytes(x)
		}
	}
	for _, w := range r.wordIndexes {
		total += w.Bytes()
	}
	return total
}

func (r *openTable) leafBytes(x *index) int64 {
	root, err := r.space.Get(x.root)
	if err != nil {
		return 0 // a scan reports the error
	}
	leaves, _ := page.Segments(root.Data)
	root.Release()
	p, err := r.space.Get(leaves.Page)
	if err != nil {
		return 0
	}
	defer p.Release()
	inode, _ := page.ParseInode(p.Data, leaves.Offset)
	return int64(max(1, min(inode.Pages, int(r.space.Pages())))) * page.Size // in a small tree the root is the only leaf
}

// Scan opens a cursor.
func (r *openTable) Scan(s *disk.Scan) (disk.Cursor, error) {
	if s.Reverse {
		return r.newReverseScan(s, false, r.Scan), nil
	}
	var c *cursor
	var err error
	r.engine.readLatched(func(misses *tablespace.Misses) { c, err = r.openCursor(s, misses) })
	if err != nil {
		return nil, err
	}
	c.store, c.misses = r.engine.store, nil
	return c, nil
}

// openCursor opens an ascending cursor. The latch is held.
func (r *openTable) openCursor(s *disk.Scan, misses *tablespace.Misses) (*cursor, error) {
	x := r.clustered
	if s.Index >= 0 {
		if x = r.indexes[s.Index]; x == nil {
			return nil, fmt.Errorf("%s: key %s cannot be read", r.table, r.table.Indexes[s.Index].Name)
		}
	}
	c := newCursor(btree{index: x, space: r.space}, x.layout(s.Columns), len(r.table.Columns))
	c.low, c.lowOpen, c.high, c.highOpen = x.truncateBound(r.table, s.Low), s.LowOpen, x.truncateBound(r.table, s.High), s.HighOpen
	if !x.clustered && r.engine.hasIbuf {
		c.engine = r.engine
	}
	if !x.clustered && !x.covers(r.table, s.Columns) {
		c.rowLookup = r.newLookup(x, s.Columns)
	}
	if r.engine.onDamage != nil && s.Index < 0 {
		c.salvage = newSalvage(r.engine.onDamage, r.space.Pages())
	} else {
		c.misses = misses
	}
	err := c.begin()
	switch {
	case err != nil && !c.skipDamaged(err):
		return nil, err
	case err == nil && c.salvage != nil:
		c.salvage.visit(c.page.No)
	}
	return c, nil
}

// covers reports whether a secondary index has all wanted columns.
func (x *index) covers(t *disk.Table, wanted []bool) bool {
	for i := range t.Columns {
		if (wanted == nil || wanted[i]) && !x.hasColumn(i) {
			return false
		}
	}
	return true
}

func (r *openTable) newLookup(x *index, wanted []bool) *clusteredLookup {
	t := btree{index: r.clustered, space: r.space}
	l := &clusteredLookup{table: r.table, cursor: *newCursor(t, t.layout(wanted), len(r.table.Columns)), keyPositions: x.clusteredPositions(r.clustered)}
	l.key = make([][]byte, len(l.keyPositions))
	return l
}

func newCursor(t btree, layout *page.Layout, columns int) *cursor {
	values := make([][]byte, t.keyFieldCount+columns)
	c := &cursor{btree: t, layout: layout, record: values[:t.keyFieldCount:t.keyFieldCount]}
	c.row = disk.Row{Form: disk.FormIndex, Values: values[t.keyFieldCount:]}
	return c
}

// begin positions the cursor before the first record in range.
func (c *cursor) begin() (err error) {
	c.links, c.freedLeaves, c.start, c.startOpen = 0, c.space.FreedLeaves.Load(), c.low, c.lowOpen
	if c.lowOpen && len(c.low) > 0 && len(c.low) < c.keyFieldCount { // records equal to the bound may fill many leaves
		c.page, err = c.seekAfter(c.low, c.record)
	} else {
		c.page, err = c.seek(c.low, c.record)
	}
	if err == nil {
		err = c.mergeChangeBuffer()
	}
	if err == nil && len(c.low) > 0 {
		err = c.seekInLeaf()
	}
	if err != nil {
		c.Close()
	}
	return err
}
