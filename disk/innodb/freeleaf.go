package innodb

import (
	"slices"

	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// freeLeaf unlinks a leaf that is losing its last record, and frees the page. `path` leads to the leaf. A parent's
// first child is kept, because the parent's own key comes from that child. In that case `done` is false.
func (m *mtr) freeLeaf(t *btree, path []uint32) (done bool, err error) {
	if len(path) < 2 || m.isDDL {
		return false, nil
	}
	above, no := path[len(path)-2], path[len(path)-1]
	data, p, err := m.readPage(t, above)
	if err != nil {
		return false, err
	}
	at, records, err := t.findNodePointer(data, no)
	releaseIfPinned(p)
	if err != nil || at == 0 {
		return false, err
	}
	parent, err := m.Modify(t.space, above)
	if err != nil {
		return false, err
	}
	if !page.Rebuild(parent.Data, slices.Delete(records, at, at+1)) {
		return false, t.pageError(above, ErrCorruptIndex)
	}
	leaf, err := m.Modify(t.space, no)
	if err != nil {
		return false, err
	}
	previous, next := page.Prev(leaf.Data), page.Next(leaf.Data)
	for _, beside := range []uint32{previous, next} {
		if beside == page.None {
			continue
		}
		d, err := m.Modify(t.space, beside)
		if err != nil {
			return false, err
		}
		if beside == previous {
			page.SetNeighbours(d.Data, page.Prev(d.Data), next)
		} else {
			page.SetNeighbours(d.Data, previous, page.Next(d.Data))
		}
	}
	root, err := m.Modify(t.space, t.root)
	if err != nil {
		return false, err
	}
	leaves, _ := page.Segments(root.Data)
	a := tablespace.Allocator{W: m.Writer, Space: t.space}
	a.FreePage(leaves, no)
	m.freedIn = append(m.freedIn, t.space)
	return true, a.Err()
}

// findNodePointer returns the records of a non-leaf page and the position of the record that points to `child`.
func (t *btree) findNodePointer(p []byte, child uint32) (at int, records []page.Record, err error) {
	if records, err = t.keyLayout.Records(p); err != nil {
		return 0, nil, err
	}
	at = slices.IndexFunc(records, func(r page.Record) bool {
		return page.Uint32(r.Bytes[len(r.Bytes)-4:]) == child
	})
	if at < 0 {
		return 0, nil, ErrCorruptIndex
	}
	return at, records, nil
}

// restorePosition searches for the cursor's last key again after leaves were freed, because the old next page may
// have been reused. If the whole leaf precedes the range, it searches for the lower bound instead.
func (c *cursor) restorePosition(last int) error {
	if _, _, err := c.keyLayout.Parse(c.page.Data, last, c.compact, c.record, nil); err != nil {
		return c.pageError(c.page.No, err)
	}
	if len(c.low) == 0 {
		c.low, c.lowOpen = c.owner.low, c.owner.lowOpen
	}
	if order := c.compareKey(c.record, c.low); len(c.low) == 0 || order > 0 || order == 0 && !c.lowOpen {
		c.low, c.lowOpen = mvcc.Clone(c.record), true
	}
	c.releasePage()
	return c.begin()
}
