package page

import "encoding/binary"

// A Segment is a segment header: the address of the segment's inode (FSEG_HEADER).
type Segment struct {
	Space, Page uint32
	Offset      int
}

// ParseSegment parses a 10-byte segment header.
func ParseSegment(b []byte) Segment { return Segment{u32(b, 0), u32(b, 4), u16(b, 8)} }

// A SpaceHeader is the tablespace header (FSP_HEADER).
type SpaceHeader struct {
	Space     uint32
	Pages     uint32 // size of the tablespace
	FreeLimit uint32 // pages from here on were never used
	Flags     uint32
}

// CompressedSize returns the on-disk page size for table or tablespace flags, or 0 if pages are not compressed.
func CompressedSize(flags uint32) int {
	if shift := flags >> 1 & 15; shift > 0 && shift <= 5 {
		return 512 << shift
	}
	return 0
}

// ParseSpace reads the header from a space's first page.
func ParseSpace(p []byte) SpaceHeader {
	b := p[DataOffset:]
	return SpaceHeader{u32(b, 0), u32(b, 8), u32(b, 12), u32(b, 16)}
}

// An Inode describes a segment: either the leaves of a B-tree, or all its other pages.
type Inode struct {
	ID    uint64
	Pages int // pages in use
}

const (
	inodeSize      = 192
	inodeMagicAt   = 60
	inodeMagic     = 97937874
	inodeFragArray = 64 // offset of the fragment page numbers
	inodeFragSlots = 32
	extentPages    = 64
	inodesOffset   = DataOffset + 12
	inodesPerPage  = 85
)

// ParseInode parses the inode at an offset of a page. ok reports whether it is in use.
func ParseInode(p []byte, offset int) (n Inode, ok bool) {
	if offset < DataOffset || offset+inodeSize > len(p) {
		return n, false
	}
	b := p[offset:]
	n = Inode{ID: u64(b, 0), Pages: int(u32(b, 8)) + extentPages*int(u32(b, 44))}
	for i := range inodeFragSlots {
		if u32(b, inodeFragArray+4*i) != None {
			n.Pages++
		}
	}
	return n, n.ID != 0 && u32(b, inodeMagicAt) == inodeMagic
}

// Offsets of the inode page lists and the next segment ID in the tablespace header.
const (
	SpaceSegment    = DataOffset + 72
	SpaceInodesFull = DataOffset + 80
	SpaceInodesFree = DataOffset + 96

	inodeGone = 0xfa051ce3 // magic number of a freed inode
)

// SpaceLists are the offsets of the list base nodes in the tablespace header.
var SpaceLists = []int{SpaceFree, SpaceFreeFrag, SpaceFullFrag, SpaceInodesFull, SpaceInodesFree}

// InodesNode returns the address of an inode page's list node.
func InodesNode(no uint32) Address { return Address{no, DataOffset} }

// NewList initializes an empty list.
func NewList(b []byte) {
	PutUint32(b, 0)
	putAddress(b[listFirst:], Address{None, 0})
	putAddress(b[listLast:], Address{None, 0})
}

// NewSpace initializes a tablespace's first page, except for its extent descriptors.
func NewSpace(p []byte, space, pages, flags uint32) {
	InitHeader(p, space, 0, TypeSpace)
	PutUint32(p[DataOffset:], space)
	PutUint32(p[SpacePages:], pages)
	PutUint32(p[DataOffset+16:], flags)
	binary.BigEndian.PutUint64(p[SpaceSegment:], 1)
	for _, at := range SpaceLists {
		NewList(p[at:])
	}
}

// AllocInode assigns a page's first free inode to a segment. The result `used` is how many were in use before; offset
// is 0 if the page is full. len(p) must be the page size on disk.
func AllocInode(p []byte, segment uint64) (offset, used int) {
	for i := range InodesPerPage(len(p)) {
		at := inodesOffset + i*inodeSize
		if u64(p, at) != 0 {
			used++
		} else if offset == 0 {
			offset = at
		}
	}
	if offset == 0 {
		return 0, used
	}
	b := p[offset : offset+inodeSize]
	clear(b)
	binary.BigEndian.PutUint64(b, segment)
	for _, at := range []int{InodeFree, InodeNotFull, InodeFull} {
		NewList(b[at:])
	}
	PutUint32(b[inodeMagicAt:], inodeMagic)
	for i := range inodeFragSlots {
		PutUint32(b[inodeFragArray+4*i:], None)
	}
	return offset, used
}

// InodesPerPage returns the number of inodes in a page. `size` is the page size on disk.
func InodesPerPage(size int) int {
	const unusedEnd = 10
	return (size - inodesOffset - unusedEnd) / inodeSize
}

// FreeInode frees an inode, and returns how many of the page's inodes remain in use.
func FreeInode(p []byte, offset int) (used int) {
	binary.BigEndian.PutUint64(p[offset:], 0)
	PutUint32(p[offset+inodeMagicAt:], inodeGone)
	for i := range InodesPerPage(len(p)) {
		if u64(p, inodesOffset+i*inodeSize) != 0 {
			used++
		}
	}
	return used
}

// Inodes calls the function `each` for every inode of a page, with the inode's offset.
func Inodes(p []byte, each func(offset int, n Inode)) {
	for i := range inodesPerPage {
		offset := inodesOffset + i*inodeSize
		if n, ok := ParseInode(p, offset); ok {
			each(offset, n)
		}
	}
}

// ExtentsPages is how many pages one extent descriptor page covers, starting with itself.
const ExtentsPages = extentsPerPage * extentPages

// IsFree reports whether a page is unallocated. p is its extent descriptor page.
func IsFree(p []byte, no uint32) bool {
	no %= ExtentsPages
	extent := p[extentsOffset+int(no/extentPages)*extentSize:]
	const bitmap = 24 // two bits per page; the first means free
	return extent[bitmap+no%extentPages/4]>>(no%4*2)&1 != 0
}
