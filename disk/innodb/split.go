package innodb

import (
	"cmp"

	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// splitPage moves some of a page's records to a new right sibling and inserts a node pointer into the parent.
// `records` holds the page's full contents, with the new record at the index `at`.
func (m *mtr) splitPage(t *btree, path []uint32, records []page.Record, at int) error {
	return m.splitPageAt(t, path, records, at, splitPoint(records, at))
}

// splitPageAt is splitPage for a caller that chooses the first record to move.
func (m *mtr) splitPageAt(t *btree, path []uint32, records []page.Record, at, first int) error {
	if len(path) == 1 {
		child, err := m.raiseRoot(t)
		if err != nil {
			return err
		}
		path = append(path, child)
	}
	no := path[len(path)-1]
	left, err := m.Modify(t.space, no)
	if err != nil {
		return err
	}
	right, rightNo, err := m.newPage(t, left.Data, page.Level(left.Data))
	if err != nil {
		return err
	}
	next := page.Next(left.Data)
	if err = cmp.Or(m.linkSiblings(t, no, rightNo), m.linkSiblings(t, rightNo, next)); err != nil {
		return err
	}
	places := [...]int{first, at, at + 1} // very long records may only allow a split next to the new one
	done := at > 0 && at == len(records)-1 && at == page.ParseIndex(left.Data).Records && page.Rebuild(right.Data, records[at:])
	for i := 0; !done && i < len(places); i++ { // an append leaves the left page unchanged
		split := places[i]
		done = split > 0 && split < len(records) && page.Rebuild(left.Data, records[:split]) && page.Rebuild(right.Data, records[split:])
	}
	var alone [][]byte // the key of a new record that fits in neither page
	if !done {
		if alone, err = t.splitAround(left.Data, right.Data, records, at); err != nil {
			return t.pageError(no, err)
		}
	}
	if err = m.noteLeafChange(t, no, left); err == nil {
		err = m.noteLeafChange(t, rightNo, right)
	}
	if err != nil {
		return err
	}
	key, err := t.firstKey(right.Data)
	if err != nil {
		return t.pageError(rightNo, err)
	}
	err = m.insertAt(t, path[:len(path)-1], t.keyLayout, t.keyLayout.NewNodePointer(key, rightNo, false, t.compact), key)
	if err != nil || alone == nil {
		return err
	}
	end, err := m.locate(t, alone) // of the left page, which is split again
	if err != nil {
		return err
	}
	return m.put(t, end, t.fieldLayout, records[at])
}

// splitAround fills two leaves with the records before and after the new one, and returns the key of the new one. That
// is necessary only for a record of more than half a page, which releases up to 1.0.0-rc1 could store; see
// rc1RecordMax.
func (t *btree) splitAround(left, right []byte, records []page.Record, at int) ([][]byte, error) {
	if page.Level(left) > 0 || at == 0 || at == len(records)-1 || !page.Rebuild(right, records[at:at+1]) {
		return nil, ErrCorruptIndex
	}
	key, err := t.firstKey(right)
	if err == nil && !(page.Rebuild(left, records[:at]) && page.Rebuild(right, records[at+1:])) {
		err = ErrCorruptIndex
	}
	return key, err
}

// splitPoint returns the first record that moves. For ascending inserts only the new record moves, so that pages
// fill up; otherwise the second half of the records moves.
func splitPoint(records []page.Record, at int) int {
	if at == len(records)-1 {
		return at
	}
	total := 0
	for _, r := range records {
		total += len(r.Bytes)
	}
	half := 0
	for i, r := range records {
		if half += len(r.Bytes); 2*half >= total {
			return max(min(i+1, len(records)-1), 1)
		}
	}
	return len(records) / 2
}

// newPage allocates an empty page for an index.
func (m *mtr) newPage(t *btree, like []byte, level int) (d *tablespace.PageCopy, no uint32, err error) {
	m.noteTree(t)
	root, err := m.Patch(t.space, t.root)
	if err != nil {
		return nil, 0, err
	}
	leaves, upper := page.Segments(root.Data)
	a := tablespace.Allocator{W: m.Writer, Space: t.space}
	if level == 0 {
		no, err = a.AllocPage(leaves)
	} else {
		no, err = a.AllocPage(upper)
	}
	if err != nil {
		return nil, 0, err
	}
	d = m.InitPage(t.space, no, page.TypeIndex)
	page.NewIndex(d.Data, t.space.ID, no, page.IndexID(like), level, t.compact)
	page.SetMaxTransaction(d.Data, page.ParseIndex(like).MaxTrx)
	return d, no, nil
}

// raiseRoot adds a level to the B-tree by inserting a page below the root, because the root's page number never
// changes. The caller writes the child's records.
func (m *mtr) raiseRoot(t *btree) (child uint32, err error) {
	root, err := m.Modify(t.space, t.root)
	if err != nil {
		return 0, err
	}
	level := page.Level(root.Data)
	_, child, err = m.newPage(t, root.Data, level)
	if err != nil {
		return 0, err
	}
	key, err := t.firstKey(root.Data)
	if err != nil {
		return 0, t.pageError(t.root, err)
	}
	page.SetLevel(root.Data, level+1)
	if !page.Rebuild(root.Data, []page.Record{t.keyLayout.NewNodePointer(key, child, true, t.compact)}) {
		return 0, t.pageError(t.root, ErrCorruptIndex)
	}
	return child, nil
}

// firstKey returns a copy of the key of a page's first record.
func (t *btree) firstKey(p []byte) ([][]byte, error) {
	origin, ok, err := page.First(p)
	if err != nil || !ok {
		return nil, page.ErrList
	}
	key := make([][]byte, t.keyFieldCount)
	if _, _, err = t.keyLayout.Parse(p, origin, t.compact, key, nil); err != nil {
		return nil, err
	}
	for i, value := range key {
		if value != nil {
			key[i] = append([]byte{}, value...)
		}
	}
	return key, nil
}
