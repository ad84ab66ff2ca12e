package innodb

import (
	"bytes"
	"fmt"
	"hash/maphash"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// A Checker verifies the files of an Engine that has no writers.
type Checker struct {
	engine   *Engine
	progress func(bytes int64)
	system   *checkedSpace
}

// A checkedSpace is a tablespace, together with the set of pages that the tree walks have reached so far.
type checkedSpace struct {
	*tablespace.Allocation // nil: its descriptors are unreadable
	reached                []bool
}

// NewChecker returns a Checker that calls `progress` with the number of bytes that it has verified.
func (e *Engine) NewChecker(progress func(bytes int64)) *Checker {
	return &Checker{engine: e, progress: progress}
}

func newCheckedSpace(s *tablespace.Space, damaged func(error)) *checkedSpace {
	a, err := s.CheckAllocation(damaged)
	if err != nil {
		damaged(err)
	}
	return &checkedSpace{a, make([]bool, s.Pages())}
}

// CheckSystem verifies the system tablespace's lists and dictionary, and the checksums of the pages that belong to no
// checked table. Call it after checking the tables.
func (c *Checker) CheckSystem(damaged func(error)) {
	s := c.engine.system
	if s == nil {
		return
	}
	space := newCheckedSpace(s, damaged)
	if c.system != nil {
		space.reached = c.system.reached
	}
	if head, err := s.Get(dictionaryPage); err == nil {
		roots := page.ParseDictionary(head.Data)
		head.Release()
		for _, t := range []*btree{systemTables.tree(s, roots.Tables), systemIndexes.tree(s, roots.Indexes)} {
			c.checkTree(*t, space, 0, damaged)
		}
	}
	var trx []byte
	if p, err := s.Get(tablespace.TrxSystemPage); err == nil {
		trx = slices.Clone(p.Data)
		p.Release()
	}
	c.checkOtherPages(s, space, damaged, func(no uint32) bool { return trx != nil && page.InDoublewrite(trx, no) })
}

func (c *Checker) checkOtherPages(s *tablespace.Space, space *checkedSpace, damaged func(error), skip func(no uint32) bool) {
	for no := range s.Pages() {
		if space.reached[no] {
			continue
		}
		c.progress(pageBytes(s))
		if space.Allocation != nil && !space.IsUsed(no) || skip(no) {
			continue
		}
		if p, err := s.Scan(no); err != nil {
			damaged(err)
		} else {
			p.Release()
		}
	}
}

func pageBytes(s *tablespace.Space) int64 {
	if s.Compressed > 0 {
		return int64(s.Compressed)
	}
	return page.Size
}

// CheckTable verifies every tree of a table and the table's own file. It also checks that the secondary indexes match
// the rows.
func (c *Checker) CheckTable(t *disk.Table, damaged func(error)) (rows int64, err error) {
	opened, err := c.engine.Open(t)
	if err != nil {
		return 0, err
	}
	defer opened.Close()
	r, intact := opened.(*openTable), true
	report := func(err error) {
		intact = false
		damaged(err)
	}
	space := c.system
	switch {
	case r.space != c.engine.system:
		space = newCheckedSpace(r.space, damaged)
		defer c.checkOtherPages(r.space, space, damaged, func(uint32) bool { return false })
	case space == nil:
		c.system = newCheckedSpace(r.space, func(error) {}) // CheckSystem reports this damage
		space = c.system
	}
	if err := c.engine.CheckDefinition(t); err != nil && r.id != 0 {
		damaged(err)
	}
	rows = c.checkTree(btree{index: r.clustered, space: r.space}, space, 0, report)
	var secondary []*index
	for i, x := range r.indexes {
		if x == nil && t.Indexes[i].Ordered() {
			report(fmt.Errorf("%s: index %s: %w: it has no root", t, t.Indexes[i].Name, ErrCorruptIndex))
		}
		if x == nil || x == r.clustered {
			continue
		}
		unique := 0
		if t.Indexes[i].Unique && !c.engine.hasIbuf {
			unique = len(t.Indexes[i].Parts)
		}
		c.checkTree(btree{index: x, space: r.space}, space, unique, report)
		secondary = append(secondary, x)
	}
	for _, w := range r.wordIndexes {
		c.checkTree(btree{index: w.clustered, space: r.space}, space, 0, report)
	}
	if intact {
		if err := r.CheckWords(); err != nil {
			damaged(err)
		}
		if err := r.compareIndexes(secondary, damaged); err != nil {
			damaged(err)
		}
	}
	return rows, nil
}

// CheckDefinition fails if the dictionary has an index that a table's definition lacks. No change maintains such an index.
// MySQL leaves one behind if ALTER TABLE fails or crashes after it has built the index.
func (e *Engine) CheckDefinition(t *disk.Table) error {
	entry := e.dictionaryEntry(t.Path)
	if entry == nil {
		return nil
	}
	for _, x := range entry.indexes {
		if t.Index(x.name) < 0 && x.kind&indexClustered == 0 && x.name != "FTS_DOC_ID_INDEX" { // later MySQL versions add it for a fulltext index
			return fmt.Errorf("%s: InnoDB's dictionary has an index %s that the .frm file lacks, so the index is not maintained; put back the latest "+
				"version of that file if it is an older copy, and rebuild the table with ALTER TABLE … ENGINE=InnoDB", t, x.name)
		}
	}
	return nil
}

// A treeCheck walks a B-tree depth first.
type treeCheck struct {
	btree
	checker       *Checker
	pages         *checkedSpace
	damaged       func(error)
	leaves, upper uint64 // segment IDs
	unique        int    // leading fields that no two live records share; 0: none
	levels        [levelMax + 1]levelCheck
	lastLive      [][]byte
	rows          int64
}

// A levelCheck remembers the last page and key of a level.
type levelCheck struct {
	known      bool // false before the first page, and after a damaged one
	gap        bool
	page, next uint32
	key        [][]byte
}

func cloneKey(into, key [][]byte) [][]byte {
	into = slices.Grow(into[:0], len(key))[:len(key)]
	for i, v := range key {
		if into[i] = append(into[i][:0:cap(into[i])], v...); v == nil {
			into[i] = nil
		} else if into[i] == nil {
			into[i] = []byte{}
		}
	}
	return into
}

// checkTree returns the number of records that are not delete-marked.
func (c *Checker) checkTree(t btree, space *checkedSpace, unique int, damaged func(error)) int64 {
	w := &treeCheck{btree: t, checker: c, pages: space, unique: unique, damaged: damaged}
	w.walk(t.root, -1, nil)
	for _, l := range w.levels {
		if l.known && l.next != page.None {
			w.fail(l.page, "the last page of its level has a successor")
		}
	}
	return w.rows
}

func (w *treeCheck) fail(no uint32, format string, args ...any) {
	w.damaged(w.pageError(no, fmt.Errorf("%w: %s", ErrCorruptIndex, fmt.Sprintf(format, args...))))
}

// reach marks a page as part of a segment, and reports false if it was reached before.
func (w *treeCheck) reach(no uint32, segment uint64) bool {
	if int(no) >= len(w.pages.reached) || w.pages.reached[no] {
		w.fail(no, "the page is reached twice, or is beyond the end of the file")
		return false
	}
	w.pages.reached[no] = true
	w.checker.progress(pageBytes(w.space))
	if segment != 0 && w.pages.Owner(no) != segment {
		w.fail(no, "the page is free, or allocated to another segment")
	}
	return true
}

// walk checks a subtree. `level` is -1 for the root. The parameter `least` is the key of the subtree's node pointer, if
// any.
func (w *treeCheck) walk(no uint32, level int, least [][]byte) {
	segment := w.upper
	if level == 0 {
		segment = w.leaves
	}
	if !w.reach(no, segment) {
		w.skip(level)
		return
	}
	p, err := w.page(no, level, true)
	if err != nil {
		w.damaged(err)
		w.skip(level)
		return
	}
	defer p.Release()
	if err := page.Check(p.Data); err != nil {
		w.damaged(w.pageError(no, err))
		w.skip(level)
		return
	}
	if level < 0 && w.pages.Allocation != nil {
		leaves, upper := page.Segments(p.Data)
		w.leaves, _ = w.pages.SegmentID(leaves)
		if w.upper, _ = w.pages.SegmentID(upper); w.leaves == 0 || w.upper == 0 || w.pages.Owner(no) != w.upper {
			w.fail(no, "the root's segments are not allocated")
		}
	}
	l := &w.levels[page.Level(p.Data)]
	if previous := page.Prev(p.Data); l.known && (l.next != no || previous != l.page) || !l.known && !l.gap && previous != page.None {
		w.fail(no, "its sibling links do not match the level above")
	}
	l.known, l.page, l.next = true, no, page.Next(p.Data)
	if err := w.checkRecords(p.Data, no, least); err != nil {
		w.damaged(w.pageError(no, err))
		w.skip(page.Level(p.Data) - 1)
	}
}

// skip notes that the pages at or below a level were not checked.
func (w *treeCheck) skip(level int) {
	for i := range level + 1 {
		w.levels[i].known, w.levels[i].gap = false, true
	}
}

func (w *treeCheck) checkRecords(p []byte, no uint32, least [][]byte) error {
	level, compact := page.Level(p), page.Compact(p)
	l, values := &w.levels[level], make([][]byte, len(w.fields))
	key := values[:w.keyFieldCount]
	var extern []int
	origin, ok, err := page.First(p)
	for ; ok && err == nil; origin, ok, err = page.NextRecord(p, origin, compact) {
		child := uint32(0)
		if level > 0 {
			child, err = w.keyLayout.Child(p, origin, compact, key)
		} else {
			extern, _, err = w.fieldLayout.Parse(p, origin, compact, values, extern[:0])
		}
		if err != nil {
			return err
		}
		if level > 0 && page.IsMinRecord(p, origin, compact) {
			w.walk(child, level-1, nil)
			continue
		}
		if l.key != nil && w.compareKey(l.key, key) >= 0 || least != nil && w.compareKey(least, key) > 0 ||
			level > 0 && w.levels[0].key != nil && w.compareKey(w.levels[0].key, key) >= 0 {
			return fmt.Errorf("%w: its keys are out of order", ErrCorruptIndex)
		}
		if l.key, least = cloneKey(l.key, key), nil; level > 0 {
			w.walk(child, level-1, key)
		} else if !page.Deleted(p, origin, compact) {
			w.checkLive(no, values, extern)
		}
	}
	return err
}

// checkLive checks a leaf record that is not delete-marked.
func (w *treeCheck) checkLive(no uint32, values [][]byte, extern []int) {
	w.rows++
	if key := values[:w.unique]; w.unique > 0 && !slices.ContainsFunc(key, func(v []byte) bool { return v == nil }) {
		if w.lastLive != nil && w.compareKey(w.lastLive, key) == 0 {
			w.fail(no, "two rows have the same unique key")
		}
		w.lastLive = cloneKey(w.lastLive, key)
	}
	for _, i := range extern {
		if len(values[i]) < page.ReferenceLen {
			w.fail(no, "the reference to an off-page value is truncated")
			continue
		}
		r := page.ParseReference(values[i][len(values[i])-page.ReferenceLen:])
		for next, offset := r.Page, r.Offset; r.Length > 0 && next != page.None && w.reach(next, w.leaves); {
			p, err := w.space.Scan(next)
			if err != nil {
				w.damaged(err)
				break
			}
			if w.space.Compressed > 0 {
				_, next, err = page.DeflatedBlob(p.Data[:w.space.Compressed], offset)
				offset = page.DeflatedOffset
			} else {
				_, next, err = page.Blob(p.Data, offset)
				offset = page.DataOffset
			}
			if p.Release(); err != nil {
				w.damaged(w.pageError(no, err))
				break
			}
		}
	}
}

// An entrySum is an order-independent checksum of a set of index entries.
type entrySum struct {
	count int64
	sum   uint64
}

var entrySeed = maphash.MakeSeed()

func (s *entrySum) add(fields int, value func(field int) []byte) {
	var h maphash.Hash
	h.SetSeed(entrySeed)
	for i := range fields {
		v := value(i)
		trimmed := bytes.TrimRight(v, " ") // a CHAR's prefix may be padded differently from the column
		h.Write(trimmed)
		maphash.WriteComparable(&h, struct {
			n    int
			null bool
		}{len(trimmed), v == nil})
	}
	s.count, s.sum = s.count+1, s.sum+h.Sum64()
}

// eachRecord calls f with the fields of each live record. Long values are read whole.
func (r *openTable) eachRecord(x *index, f func(values [][]byte)) error {
	c := newCursor(btree{index: x, space: r.space}, x.fieldLayout, len(x.fields))
	defer c.Close()
	if !x.clustered && r.engine.hasIbuf {
		c.engine = r.engine
	}
	if err := c.begin(); err != nil {
		return err
	}
	for {
		row, err := c.Next()
		if row == nil || err != nil {
			return err
		}
		f(row.Values)
	}
}

// compareIndexes checks that the entries of each secondary index match the rows exactly.
func (r *openTable) compareIndexes(indexes []*index, damaged func(error)) error {
	want, positions := make([]entrySum, len(indexes)), make([][]int, len(indexes))
	for i, x := range indexes {
		for _, f := range x.fields {
			positions[i] = append(positions[i], slices.IndexFunc(r.clustered.fields, func(g field) bool { return g.column == f.column && g.prefix == 0 }))
		}
	}
	err := r.eachRecord(r.clustered, func(row [][]byte) {
		for i, x := range indexes {
			want[i].add(len(x.fields), func(j int) []byte { return x.fields[j].truncate(r.table, row[positions[i][j]]) })
		}
	})
	for i, x := range indexes {
		var have entrySum
		if err == nil {
			err = r.eachRecord(x, func(entry [][]byte) { have.add(len(entry), func(j int) []byte { return entry[j] }) })
		}
		if err == nil && have != want[i] {
			damaged(fmt.Errorf("%s: index %s: %w: its %d entries do not match the %d rows", r.space.Name(), x.name, ErrCorruptIndex, have.count, want[i].count))
		}
	}
	return err
}
