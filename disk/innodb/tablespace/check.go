package tablespace

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// ErrCorruptSpace means that the lists of free and used pages contradict each other.
var ErrCorruptSpace = errors.New("the space management is broken")

// Offsets in an extent descriptor, a list's base node and a list node.
const (
	extentBytes   = 40
	extentsAt     = 150
	extentStateAt = 20
	extentBitsAt  = 24
	listLastAt    = 10
	nodeNextAt    = 6
	inodeBytes    = 192
	inodesAt      = 50
)

// An Allocation says which segment owns each page of a tablespace.
type Allocation struct {
	space     *Space
	damaged   func(error)
	pageBytes uint32
	limit     uint32            // pages from here on were never used
	extents   []extentUse       // by extent number
	fragments map[uint32]uint64 // the segment of each page that is allocated singly
}

type extentUse struct {
	used    uint64 // a bit for each page
	segment uint64
	state   uint32
	listed  bool
}

// CheckAllocation verifies a tablespace's extent lists, inodes and fragment pages.
func (s *Space) CheckAllocation(damaged func(error)) (*Allocation, error) {
	a := &Allocation{space: s, damaged: damaged, pageBytes: page.Size, fragments: map[uint32]uint64{}}
	if s.Compressed > 0 {
		a.pageBytes = uint32(s.Compressed)
	}
	head, err := a.read(page.Address{}, extentsAt)
	if err != nil {
		return nil, err
	}
	header := page.ParseSpace(head)
	if header.Pages > s.Pages() {
		a.fail(0, "the header counts %d pages, and the file has %d", header.Pages, s.Pages())
	}
	a.limit = min(header.FreeLimit, header.Pages, s.Pages())
	for no := uint32(0); no < a.limit; no += page.ExtentPages {
		at := page.Address{Page: no / a.pageBytes * a.pageBytes, Offset: extentsAt + int(no%a.pageBytes/page.ExtentPages)*extentBytes}
		b, err := a.read(at, extentBytes)
		if err != nil {
			return nil, err
		}
		e := extentUse{segment: binary.BigEndian.Uint64(b), state: page.Uint32(b[extentStateAt:])}
		for i := range page.ExtentPages {
			e.used |= uint64(^b[extentBitsAt+i/4]>>(i%4*2)&1) << i
		}
		a.extents = append(a.extents, e)
	}
	a.checkExtents("free extents", head[page.SpaceFree:], page.ExtentFree, 0, 0, 0)
	a.checkExtents("full fragment extents", head[page.SpaceFullFrag:], page.ExtentFullFrag, 0, page.ExtentPages, page.ExtentPages)
	if used, says := a.checkExtents("fragment extents", head[page.SpaceFreeFrag:], page.ExtentFreeFrag, 0, 1, page.ExtentPages-1), page.Uint32(head[page.SpaceFragUsed:]); used != says {
		a.fail(0, "the fragment extents have %d pages in use, and the header says %d", used, says)
	}
	for _, list := range []int{page.SpaceInodesFull, page.SpaceInodesFree} {
		a.walkList("inode pages", head[list:], a.checkInodes)
	}
	for i, e := range a.extents {
		if !e.listed {
			a.fail(uint32(i)*page.ExtentPages, "its extent is in no list")
		}
	}
	return a, nil
}

func (a *Allocation) fail(no uint32, format string, args ...any) {
	a.damaged(&buffer.PageError{File: a.space.Name(), Page: no, Err: fmt.Errorf("%w: %s", ErrCorruptSpace, fmt.Sprintf(format, args...))})
}

// read returns a copy of n bytes at an address.
func (a *Allocation) read(at page.Address, n int) ([]byte, error) {
	if at.Offset+n > int(a.pageBytes) {
		return nil, &buffer.PageError{File: a.space.Name(), Page: at.Page, Err: fmt.Errorf("%w: a list leads to offset %d", ErrCorruptSpace, at.Offset)}
	}
	p, err := a.space.Get(at.Page)
	if err != nil {
		return nil, err
	}
	defer p.Release()
	return append([]byte(nil), p.Data[at.Offset:at.Offset+n]...), nil
}

func parseAddress(b []byte) page.Address {
	if no := page.Uint32(b); no != page.None {
		return page.Address{Page: no, Offset: int(binary.BigEndian.Uint16(b[4:]))}
	}
	return page.Address{Page: page.None}
}

// walkList verifies the length and both directions of a list, and calls `visit` with each node.
func (a *Allocation) walkList(name string, base []byte, visit func(node page.Address)) {
	length, previous := page.Uint32(base), page.Address{Page: page.None}
	n := uint32(0)
	for node := parseAddress(base[4:]); node.Page != page.None; n++ {
		links, err := a.read(node, 2*nodeNextAt)
		if err != nil {
			a.damaged(err)
			return
		}
		if parseAddress(links) != previous { // this check also stops a cycle
			a.fail(node.Page, "the list of %s has a wrong backward link", name)
			return
		}
		visit(node)
		previous, node = node, parseAddress(links[nodeNextAt:])
	}
	if n != length || previous != parseAddress(base[listLastAt:]) {
		a.fail(0, "the list of %s does not match its header in its length (%d nodes; the header says %d) or in its last node", name, n, length)
	}
}

// checkExtents verifies a list of extents, and returns their total number of used pages. Each extent's count of used
// pages must be in the range [least, most].
func (a *Allocation) checkExtents(name string, base []byte, state uint32, segment uint64, least, most uint32) (total uint32) {
	a.walkList(name, base, func(node page.Address) {
		first := page.FirstPage(node.OfNode())
		if first >= a.limit {
			if first >= a.space.Pages() || state != page.ExtentFree {
				a.fail(first, "the list of %s has an extent beyond the end", name)
			}
			return
		}
		e, used := &a.extents[first/page.ExtentPages], uint32(0)
		for bits := e.used; bits != 0; bits &= bits - 1 {
			used++
		}
		if e.listed || e.state != state || state == page.ExtentSegment && e.segment != segment || used < least || used > most {
			a.fail(first, "its extent does not belong in the list of %s", name)
		}
		e.listed, total = true, total+used
	})
	return total
}

// checkInodes verifies the segments of an inode page.
func (a *Allocation) checkInodes(node page.Address) {
	p, err := a.read(page.Address{Page: node.Page}, int(a.pageBytes))
	if err != nil {
		a.damaged(err)
		return
	}
	for at := inodesAt; at+inodeBytes <= len(p)-10; at += inodeBytes {
		inode, ok := page.ParseInode(p, at)
		if !ok {
			if inode.ID != 0 {
				a.fail(node.Page, "the inode of segment %d is damaged", inode.ID)
			}
			continue
		}
		b, name := p[at:], fmt.Sprintf("extents of segment %d", inode.ID)
		a.checkExtents("free "+name, b[page.InodeFree:], page.ExtentSegment, inode.ID, 0, 0)
		a.checkExtents("full "+name, b[page.InodeFull:], page.ExtentSegment, inode.ID, page.ExtentPages, page.ExtentPages)
		if used, says := a.checkExtents(name, b[page.InodeNotFull:], page.ExtentSegment, inode.ID, 1, page.ExtentPages-1), page.Uint32(b[page.InodeUsed:]); used != says {
			a.fail(node.Page, "the %s have %d pages in use, and its inode says %d", name, used, says)
		}
		for i := range page.InodeFragSlots {
			no := page.Uint32(b[page.InodeFragArray+4*i:])
			if no == page.None {
				continue
			}
			if !a.IsUsed(no) || a.Owner(no) != 0 {
				a.fail(no, "the page is listed in segment %d, but is free or belongs to another segment", inode.ID)
			}
			a.fragments[no] = inode.ID
		}
	}
}

// IsUsed reports whether a page is allocated.
func (a *Allocation) IsUsed(no uint32) bool {
	return no < a.limit && a.extents[no/page.ExtentPages].used>>(no%page.ExtentPages)&1 != 0
}

// Owner returns the ID of the segment that a page is allocated to, or 0.
func (a *Allocation) Owner(no uint32) uint64 {
	if a.IsUsed(no) && a.extents[no/page.ExtentPages].state == page.ExtentSegment {
		return a.extents[no/page.ExtentPages].segment
	}
	return a.fragments[no]
}

// SegmentID returns the ID in the inode that a segment header points to.
func (a *Allocation) SegmentID(s page.Segment) (uint64, error) {
	b, err := a.read(page.Address{Page: s.Page, Offset: s.Offset}, 8)
	if err != nil {
		return 0, err
	}
	return binary.BigEndian.Uint64(b), nil
}
