package tablespace

import (
	"errors"
	"fmt"

	"github.com/pandabeardb/panda/disk/innodb/page"
)

// An Allocator allocates pages by InnoDB's rules, so that MySQL can continue to use the segments. The first error is
// sticky.
type Allocator struct {
	W     *Writer
	Space *Space
	err   error
}

// addressOffsetMax leaves room in the page for an inode, the largest structure that an address refers to.
const addressOffsetMax = page.Size - page.TrailerSize - (page.InodeFragArray + 4*page.InodeFragSlots)

var errExtents = errors.New("the space's lists of free pages are broken")

// Err is the first error.
func (a *Allocator) Err() error { return a.err }

// The method `at` returns the bytes at an address in the mini-transaction's copy of the page.
func (a *Allocator) at(place page.Address) []byte {
	d, err := a.W.Modify(a.Space, place.Page)
	if err == nil {
		err = a.W.Misses.checkReservation(a.Space)
	}
	if err != nil || place.Offset < page.DataOffset || place.Offset > addressOffsetMax {
		a.fail(err)
		return make([]byte, page.Size)
	}
	return d.Data[place.Offset:]
}

func (a *Allocator) fail(err error) {
	if a.err == nil {
		a.err = fmt.Errorf("%s: %w", a.Space.Name(), errors.Join(errExtents, err))
	}
}

func (a *Allocator) header(offset int) []byte { return a.at(page.Address{Offset: offset}) }

func (a *Allocator) descriptor(no uint32) page.Address {
	return page.Descriptor(no, a.Space.Files.PageSize())
}

// move moves an extent from one list to another.
func (a *Allocator) move(extent page.Address, from, to []byte) {
	a.relink(extent.Node(), from, to)
}

func addUint32(b []byte, n int) { page.PutUint32(b, uint32(int(page.Uint32(b))+n)) }

// AllocPage allocates a page for a segment.
func (a *Allocator) AllocPage(segment page.Segment) (no uint32, err error) {
	inode := a.at(page.Address{Page: segment.Page, Offset: segment.Offset})
	for i := range page.InodeFragSlots {
		if slot := inode[page.InodeFragArray+4*i:]; page.Uint32(slot) == page.None && a.err == nil {
			no = a.allocFragment()
			page.PutUint32(slot, no)
			return no, a.err
		}
	}
	some := inode[page.InodeNotFull:]
	node := page.FirstNode(some)
	if node.Page == page.None {
		if node = page.FirstNode(inode[page.InodeFree:]); node.Page != page.None {
			a.move(node.OfNode(), inode[page.InodeFree:], some)
		} else {
			extent := a.allocExtent()
			page.SetExtent(a.at(extent), page.ExtentSegment, segmentID(inode))
			node = extent.Node()
			page.Link(some, node, a.at)
		}
	}
	no, full := a.take(node.OfNode())
	addUint32(inode[page.InodeUsed:], 1)
	if full {
		a.move(node.OfNode(), some, inode[page.InodeFull:])
		addUint32(inode[page.InodeUsed:], -page.ExtentPages)
	}
	return no, a.err
}

func segmentID(inode []byte) uint64 {
	return uint64(page.Uint32(inode))<<32 | uint64(page.Uint32(inode[4:]))
}

// take allocates an extent's first free page. The result `full` reports whether it was the last free page.
func (a *Allocator) take(extent page.Address) (no uint32, full bool) {
	i, taken := page.AllocPage(a.at(extent))
	if i < 0 {
		a.fail(nil)
		return 0, false
	}
	return page.FirstPage(extent) + uint32(i), taken == page.ExtentPages-1
}

// allocFragment allocates a page from an extent that belongs to no segment.
func (a *Allocator) allocFragment() uint32 {
	singles := a.header(page.SpaceFreeFrag)
	node := page.FirstNode(singles)
	if node.Page == page.None {
		extent := a.allocExtent()
		page.SetExtent(a.at(extent), page.ExtentFreeFrag, 0)
		node = extent.Node()
		page.Link(singles, node, a.at)
	}
	no, full := a.take(node.OfNode())
	addUint32(a.header(page.SpaceFragUsed), 1)
	if full {
		a.move(node.OfNode(), singles, a.header(page.SpaceFullFrag))
		page.SetExtent(a.at(node.OfNode()), page.ExtentFullFrag, 0)
		addUint32(a.header(page.SpaceFragUsed), -page.ExtentPages)
	}
	if no >= page.Uint32(a.header(page.SpacePages)) { // a small file grows page by page
		a.grow(no + 1)
	}
	return no
}

// allocExtent allocates a free extent.
func (a *Allocator) allocExtent() page.Address {
	free := a.header(page.SpaceFree)
	for tries := 0; tries < 2 && page.FirstNode(free).Page == page.None; tries++ { // the first try may add only an extent with descriptor pages
		a.fillFreeList()
	}
	node := page.FirstNode(free)
	if a.err != nil || node.Page == page.None {
		a.fail(nil)
		return page.Address{Page: 0, Offset: page.DataOffset + 112}
	}
	page.Unlink(free, node, a.at)
	return node.OfNode()
}

// A file grows by one extent at a time, and by several once it is large.
const (
	growPages      = page.ExtentPages
	growLargePages = 4 * page.ExtentPages
	largeFrom      = 32 * page.ExtentPages
	growShared     = 512 // pages of ibdata: 8 MB
)

// fillFreeList initializes extents beyond the free limit, and extends the file if necessary.
func (a *Allocator) fillFreeList() {
	limit, pages := page.Uint32(a.header(page.SpaceFreeLimit)), page.Uint32(a.header(page.SpacePages))
	if limit+page.ExtentPages > pages {
		more := uint32(growPages)
		switch {
		case a.Space.ID == 0:
			more = growShared
		case pages >= largeFrom:
			more = growLargePages
		}
		pages = max(pages, limit) + more
		a.grow(pages)
	}
	for n := 0; n < 4 && limit+page.ExtentPages <= pages && a.err == nil; n++ {
		extent := a.descriptor(limit)
		if extent.Page == limit { // its first pages are an extent descriptor page and a change buffer bitmap
			a.W.InitPage(a.Space, limit, page.TypeExtents)
			a.W.InitPage(a.Space, limit+1, page.TypeBitmap)
		}
		page.NewExtent(a.at(extent))
		if extent.Page == limit {
			page.AllocPage(a.at(extent))
			page.AllocPage(a.at(extent))
			page.SetExtent(a.at(extent), page.ExtentFreeFrag, 0)
			page.Link(a.header(page.SpaceFreeFrag), extent.Node(), a.at)
			addUint32(a.header(page.SpaceFragUsed), 2)
		} else {
			page.Link(a.header(page.SpaceFree), extent.Node(), a.at)
		}
		limit += page.ExtentPages
	}
	page.PutUint32(a.header(page.SpaceFreeLimit), limit)
}

// grow extends the file before the commit, because the log may only refer to pages that exist. A small file gets twice
// the requested size, since each extension costs a sync. Its header does not count the extra pages yet.
func (a *Allocator) grow(pages uint32) {
	if a.err == nil && pages > a.W.Misses.pagesOf(a.Space) {
		there := pages
		if pages < page.ExtentPages {
			there = min(2*pages, page.ExtentPages)
		}
		if err := a.W.Misses.extend(a.Space, there); err != nil {
			a.fail(err)
			return
		}
	}
	page.PutUint32(a.header(page.SpacePages), pages)
}
