package innodb

import (
	"slices"

	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// A page is merged into a sibling if it is less than sparsePercent full, and the result is at most mergedPercent full.
// The margins keep a few inserts and deletes from splitting and merging the same page in turn.
const sparsePercent, mergedPercent = 40, 87

// fillBytes returns a share of a page in bytes. Records of that size fit a compressed page even if they do not compress.
func (t *btree) fillBytes(percent int) int { return t.space.Files.PageSize() * percent / 100 }

// mergeIfSparse merges the last page of a path if it has few records left. Only the headers of p, that page, are read.
func (m *mtr) mergeIfSparse(t *btree, path []uint32, p []byte) (err error) {
	if used := page.RecordBytes(p); used > 0 && used < t.fillBytes(sparsePercent) {
		_, err = m.merge(t, path, p, used)
	}
	return err
}

// merge moves the records of p, the last page of a path, to a sibling with the same parent, and frees p. `used` is the
// size of the records; with 0, they are dropped. `done` is false if no such sibling has room.
func (m *mtr) merge(t *btree, path []uint32, p []byte, used int) (done bool, err error) {
	if len(path) < 2 {
		return false, nil
	}
	no, above := path[len(path)-1], path[:len(path)-1]
	previous, next := page.Prev(p), page.Next(p)
	fitsLeft, leftErr := m.hasRoom(t, previous, used)
	fitsRight, rightErr := m.hasRoom(t, next, used)
	if leftErr != nil || rightErr != nil { // a damaged sibling must not fail a rollback; its readers report it
		return false, nil
	}
	var parent *tablespace.PageCopy
	into := previous
	if fitsLeft {
		parent, err = m.joinPointers(t, above[len(above)-1], previous, no, into)
	}
	if fitsRight && parent == nil && err == nil {
		into = next
		parent, err = m.joinPointers(t, above[len(above)-1], no, next, into)
	}
	if parent == nil || err != nil {
		return false, err
	}
	if used > 0 {
		err = m.moveRecords(t, no, into)
	}
	if err == nil {
		err = m.linkSiblings(t, previous, next)
	}
	if err == nil {
		err = m.freeTreePage(t, no, page.Level(p))
	}
	switch {
	case err != nil:
		return false, err
	case len(above) == 1:
		return true, m.lowerRoot(t, parent)
	}
	return true, m.mergeIfSparse(t, above, parent.Data)
}

// hasRoom reports whether a page exists and may take over records of the given size.
func (m *mtr) hasRoom(t *btree, no uint32, bytes int) (bool, error) {
	if no == page.None {
		return false, nil
	}
	data, p, err := m.readPage(t, no)
	if err != nil {
		return false, err
	}
	defer releaseIfPinned(p)
	return bytes == 0 || page.RecordBytes(data)+bytes <= t.fillBytes(mergedPercent), nil
}

// joinPointers replaces the node pointers to two adjacent pages by one pointer to `into`. That pointer keeps the lower
// key, so the parent's own key never changes. The result is the changed parent, or nil if it lacks one of the pointers.
func (m *mtr) joinPointers(t *btree, parent, left, right, into uint32) (*tablespace.PageCopy, error) {
	data, p, err := m.readPage(t, parent)
	if err != nil {
		return nil, err
	}
	first, second, err := t.findPointers(data, left, right, m.keyBuffer(t))
	if releaseIfPinned(p); err != nil {
		return nil, t.pageError(parent, err)
	}
	if first == 0 {
		return nil, nil
	}
	d, err := m.Modify(t.space, parent)
	if err != nil {
		return nil, err
	}
	if err = t.keyLayout.SetChild(d.Data, first, into); err == nil {
		err = d.Delete(t.keyLayout, first, second)
	}
	if err != nil {
		return nil, t.pageError(parent, err)
	}
	return d, nil
}

// findPointers returns the origins of two consecutive node pointers to the given pages, or zeros.
func (t *btree) findPointers(p []byte, left, right uint32, scratch [][]byte) (first, second int, err error) {
	origin, more, err := page.First(p)
	for n := 0; more && err == nil && n < recordsMax; n++ {
		child, failed := t.keyLayout.Child(p, origin, t.compact, scratch)
		switch {
		case failed != nil:
			return 0, 0, failed
		case first != 0 && child == right:
			return first, origin, nil
		case first != 0:
			return 0, 0, ErrCorruptIndex // the sibling links contradict the parent
		case child == right:
			return 0, 0, nil
		case child == left:
			first = origin
		}
		origin, more, err = page.NextRecord(p, origin, t.compact)
	}
	return 0, 0, err
}

// recordsOf copies the records of a page at any level.
func (t *btree) recordsOf(p []byte) ([]page.Record, error) {
	layout := t.fieldLayout
	if page.Level(p) > 0 {
		layout = t.keyLayout
	}
	records, err := layout.Records(p)
	if err != nil {
		return nil, t.pageError(page.Number(p), err)
	}
	return records, nil
}

// moveRecords adds the records of a page to one of its siblings.
func (m *mtr) moveRecords(t *btree, no, into uint32) error {
	from, err := m.Modify(t.space, no)
	if err != nil {
		return err
	}
	d, err := m.Modify(t.space, into)
	if err != nil {
		return err
	}
	left, err := t.recordsOf(d.Data)
	if err != nil {
		return err
	}
	right, err := t.recordsOf(from.Data)
	if err != nil {
		return err
	}
	if into == page.Next(from.Data) {
		left, right = right, left
	}
	if !page.Rebuild(d.Data, append(left, right...)) {
		return t.pageError(into, ErrCorruptIndex)
	}
	return m.noteLeafChange(t, into, d)
}

// linkSiblings makes two pages adjacent. Either may be page.None.
func (m *mtr) linkSiblings(t *btree, left, right uint32) error {
	if left != page.None {
		d, err := m.Patch(t.space, left)
		if err != nil {
			return goOnAfterMiss(err)
		}
		page.SetNeighbours(d.Data, page.Prev(d.Data), right)
	}
	if right != page.None {
		d, err := m.Patch(t.space, right)
		if err != nil {
			return goOnAfterMiss(err)
		}
		page.SetNeighbours(d.Data, left, page.Next(d.Data))
	}
	return nil
}

// freeTreePage frees a page that the tree no longer refers to, and discards its changes.
func (m *mtr) freeTreePage(t *btree, no uint32, level int) error {
	root, p, err := m.readPage(t, t.root)
	if err != nil {
		return err
	}
	segment, upper := page.Segments(root)
	if releaseIfPinned(p); level > 0 {
		segment = upper
	}
	m.Discard(t.space, no)
	a := tablespace.Allocator{W: m.Writer, Space: t.space}
	a.FreePage(segment, no)
	if !slices.Contains(m.freedIn, t.space) {
		m.freedIn = append(m.freedIn, t.space)
	}
	return a.Err()
}

// lowerRoot is the reverse of raiseRoot: while the root has only one child, it takes over the records of that child.
func (m *mtr) lowerRoot(t *btree, root *tablespace.PageCopy) error {
	for page.Level(root.Data) > 0 && page.ParseIndex(root.Data).Records == 1 {
		child, err := t.child(root.Data, nil, m.keyBuffer(t))
		if err != nil {
			return t.pageError(t.root, err)
		}
		data, p, err := m.readPage(t, child)
		if err != nil {
			return err
		}
		level := page.Level(data)
		records, err := t.recordsOf(data)
		if releaseIfPinned(p); err != nil {
			return err
		}
		if level != page.Level(root.Data)-1 || !page.Rebuild(root.Data, records) {
			return t.pageError(child, ErrCorruptIndex)
		}
		page.SetLevel(root.Data, level)
		if err = m.freeTreePage(t, child, level); err != nil {
			return err
		}
	}
	return m.noteLeafChange(t, t.root, root)
}
