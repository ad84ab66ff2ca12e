package tablespace

import "github.com/pandabeardb/panda/disk/innodb/page"

// A Postponed is the remaining work of freeing a segment that is too large for one mini-transaction. Nothing refers to
// the segment's pages any more, so a crash before the work runs only leaves those pages allocated.
type Postponed struct {
	space      *Space
	generation uint64 // of the space
	segment    page.Segment
	id         uint64 // of the segment
	finish     func(a *Allocator)
}

// Run continues the work in another mini-transaction, which may postpone part of it again. It does nothing if DDL has
// removed the tablespace or the segment in the meantime.
func (p Postponed) Run(w *Writer) error {
	a := Allocator{W: w, Space: p.space}
	if p.space.generation == p.generation && segmentID(a.at(page.Address{Page: p.segment.Page, Offset: p.segment.Offset})) == p.id {
		p.finish(&a)
	}
	return a.err
}

// The method `postpones` frees the full extents of a segment, as far as Writer.ExtentsMax allows. If some remain, it
// postpones the callback `finish` and returns true.
func (a *Allocator) postpones(s page.Segment, finish func(a *Allocator)) bool {
	inode := a.at(page.Address{Page: s.Page, Offset: s.Offset})
	full := inode[page.InodeFull:]
	for w := a.W; a.err == nil && page.FirstNode(full).Page != page.None; w.extentsFreed++ {
		if w.ExtentsMax > 0 && w.extentsFreed >= w.ExtentsMax {
			w.Postponed = append(w.Postponed, Postponed{a.Space, a.Space.generation, s, segmentID(inode), finish})
			return true
		}
		a.freeExtent(page.FirstNode(full).OfNode(), full)
	}
	return false
}
