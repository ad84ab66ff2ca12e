package tablespace

import "github.com/pandabeardb/panda/disk/innodb/page"

// FreeBelowRoot frees all pages of a B-tree's segments except the root. The root must not point to any of the freed
// pages.
func (a *Allocator) FreeBelowRoot(root uint32) error {
	d, err := a.W.Modify(a.Space, root)
	if err != nil {
		return err
	}
	leaves, upper := page.Segments(d.Data)
	a.freeSegmentPages(leaves, root)
	a.freeSegmentPages(upper, root)
	return a.err
}

// freeSegmentPages frees a segment's extents, and its fragment pages other than `keep`.
func (a *Allocator) freeSegmentPages(s page.Segment, keep uint32) {
	if a.postpones(s, func(a *Allocator) { a.freeSegmentPages(s, keep) }) {
		return
	}
	inode := a.at(page.Address{Page: s.Page, Offset: s.Offset})
	for i := range page.InodeFragSlots {
		slot := inode[page.InodeFragArray+4*i:]
		if no := page.Uint32(slot); no != page.None && no != keep && a.err == nil {
			page.PutUint32(slot, page.None)
			a.freeFragment(no)
		}
	}
	for _, at := range []int{page.InodeFree, page.InodeNotFull, page.InodeFull} {
		for list := inode[at:]; a.err == nil && page.FirstNode(list).Page != page.None; {
			a.freeExtent(page.FirstNode(list).OfNode(), list)
		}
	}
	page.PutUint32(inode[page.InodeUsed:], 0)
}
