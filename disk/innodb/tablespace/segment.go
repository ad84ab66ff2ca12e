package tablespace

import "github.com/pandabeardb/panda/disk/innodb/page"

// NewSpace initializes the first pages of a tablespace of the given size, and extends a file that is shorter.
func (w *Writer) NewSpace(s *Space, pages, flags uint32) error {
	first := w.InitPage(s, 0, page.TypeSpace)
	page.NewSpace(first.Data, s.ID, pages, flags)
	w.InitPage(s, 1, page.TypeBitmap)
	a := Allocator{W: w, Space: s}
	extent := a.descriptor(0)
	page.NewExtent(a.at(extent))
	page.SetExtent(a.at(extent), page.ExtentFreeFrag, 0)
	page.AllocPage(a.at(extent))
	page.AllocPage(a.at(extent))
	page.Link(a.header(page.SpaceFreeFrag), extent.Node(), a.at)
	page.PutUint32(a.header(page.SpaceFragUsed), 2)
	page.PutUint32(a.header(page.SpaceFreeLimit), page.ExtentPages)
	a.grow(pages)
	return a.err
}

// CreateSegment creates an empty segment.
func (a *Allocator) CreateSegment() page.Segment {
	free := a.header(page.SpaceInodesFree)
	node := page.FirstNode(free)
	if node.Page == page.None {
		node = page.InodesNode(a.allocFragment())
		if a.err != nil {
			return page.Segment{}
		}
		a.W.InitPage(a.Space, node.Page, page.TypeInode)
		page.Link(free, node, a.at)
	}
	d, err := a.W.Modify(a.Space, node.Page)
	if err != nil {
		a.fail(err)
		return page.Segment{}
	}
	next := a.header(page.SpaceSegment)
	id := segmentID(next)
	offset, used := page.AllocInode(d.Data[:a.Space.Files.PageSize()], id)
	if offset == 0 {
		a.fail(nil)
		return page.Segment{}
	}
	id++
	page.PutUint32(next, uint32(id>>32))
	page.PutUint32(next[4:], uint32(id))
	if used == page.InodesPerPage(a.Space.Files.PageSize())-1 {
		a.relink(node, free, a.header(page.SpaceInodesFull))
	}
	return page.Segment{Space: a.Space.ID, Page: node.Page, Offset: offset}
}

// relink moves a node from one list to another.
func (a *Allocator) relink(node page.Address, from, to []byte) {
	page.Unlink(from, node, a.at)
	page.Link(to, node, a.at)
}

// CreateTree creates an empty B-tree.
func (a *Allocator) CreateTree(id uint64, compact bool) (root uint32, err error) {
	upper := a.CreateSegment()
	if a.err == nil {
		root, _ = a.AllocPage(upper)
	}
	leaves := a.CreateSegment()
	if a.err != nil {
		return 0, a.err
	}
	d := a.W.InitPage(a.Space, root, page.TypeIndex)
	page.NewIndex(d.Data, a.Space.ID, root, id, 0, compact)
	page.SetSegments(d.Data, leaves, upper)
	return root, nil
}

// DropTree frees all pages of a B-tree.
func (a *Allocator) DropTree(root uint32) error {
	d, err := a.W.Modify(a.Space, root)
	if err != nil {
		return err
	}
	leaves, upper := page.Segments(d.Data)
	a.dropSegment(leaves)
	a.dropSegment(upper)
	return a.err
}

// dropSegment frees a segment and its pages.
func (a *Allocator) dropSegment(s page.Segment) {
	if a.W.Freed = true; a.postpones(s, func(a *Allocator) { a.dropSegment(s) }) {
		return
	}
	inode := a.at(page.Address{Page: s.Page, Offset: s.Offset})
	for i := range page.InodeFragSlots {
		if no := page.Uint32(inode[page.InodeFragArray+4*i:]); no != page.None && a.err == nil {
			a.freeFragment(no)
		}
	}
	for _, at := range []int{page.InodeFree, page.InodeNotFull, page.InodeFull} {
		for list, freed := inode[at:], uint32(0); a.err == nil && page.FirstNode(list).Page != page.None; freed++ {
			if a.freeExtent(page.FirstNode(list).OfNode(), list); freed > page.Uint32(a.header(page.SpacePages)) { // the list has a cycle
				a.fail(nil)
			}
		}
	}
	d, err := a.W.Modify(a.Space, s.Page)
	if err != nil || a.err != nil {
		a.fail(err)
		return
	}
	if used := page.FreeInode(d.Data[:a.Space.Files.PageSize()], s.Offset); used == page.InodesPerPage(a.Space.Files.PageSize())-1 {
		a.relink(page.InodesNode(s.Page), a.header(page.SpaceInodesFull), a.header(page.SpaceInodesFree))
	}
}

// freeExtent moves an extent from a list to the free list.
func (a *Allocator) freeExtent(extent page.Address, from []byte) {
	page.Unlink(from, extent.Node(), a.at)
	page.NewExtent(a.at(extent))
	page.Link(a.header(page.SpaceFree), extent.Node(), a.at)
}

// freeFragment frees a fragment page.
func (a *Allocator) freeFragment(no uint32) {
	extent := a.descriptor(no)
	singles := a.header(page.SpaceFreeFrag)
	taken := page.FreePage(a.at(extent), no)
	if taken == page.ExtentPages-1 { // the extent was full
		a.move(extent, a.header(page.SpaceFullFrag), singles)
		page.SetExtent(a.at(extent), page.ExtentFreeFrag, 0)
		addUint32(a.header(page.SpaceFragUsed), page.ExtentPages)
	}
	addUint32(a.header(page.SpaceFragUsed), -1)
	if taken == 0 {
		a.freeExtent(extent, singles)
	}
}

// FreePage frees a page of a segment.
func (a *Allocator) FreePage(s page.Segment, no uint32) {
	a.W.Freed = true
	inode := a.at(page.Address{Page: s.Page, Offset: s.Offset})
	for i := range page.InodeFragSlots {
		if slot := inode[page.InodeFragArray+4*i:]; page.Uint32(slot) == no {
			page.PutUint32(slot, page.None)
			a.freeFragment(no)
			return
		}
	}
	extent := a.descriptor(no)
	some := inode[page.InodeNotFull:]
	taken := page.FreePage(a.at(extent), no)
	if taken == page.ExtentPages-1 { // the extent was full
		a.move(extent, inode[page.InodeFull:], some)
		addUint32(inode[page.InodeUsed:], page.ExtentPages)
	}
	addUint32(inode[page.InodeUsed:], -1)
	if taken == 0 {
		a.freeExtent(extent, some)
	}
}
