package page

import "encoding/binary"

// An Address is a position in a tablespace (FIL_ADDR). In the null address, Page is None.
type Address struct {
	Page   uint32
	Offset int
}

const addressSize = 6

func address(b []byte) Address { return Address{u32(b, 0), u16(b, 4)} }

func putAddress(b []byte, a Address) {
	binary.BigEndian.PutUint32(b, a.Page)
	put16(b, 4, a.Offset)
}

// A tablespace's extent lists have their base nodes in its first page, and a segment's lists have theirs in the
// segment's inode. A base node holds the length and the first and last nodes. Each node links to the previous and next
// ones.
const (
	listFirst = 4
	listLast  = listFirst + addressSize
	nodeNext  = addressSize

	SpaceFree      = DataOffset + 24 // list of free extents (FSP_FREE)
	SpaceFreeFrag  = DataOffset + 40 // list of fragment extents with free pages (FSP_FREE_FRAG)
	SpaceFullFrag  = DataOffset + 56 // list of full fragment extents (FSP_FULL_FRAG)
	SpacePages     = DataOffset + 8
	SpaceFreeLimit = DataOffset + 12 // extents from here on are not initialized
	SpaceFragUsed  = DataOffset + 20 // pages in use in SpaceFreeFrag

	InodeUsed      = 8 // pages in use in InodeNotFull
	InodeFree      = 12
	InodeNotFull   = 28
	InodeFull      = 44
	InodeFragArray = inodeFragArray

	extentNode   = 8
	extentState  = 20
	extentBitmap = 24
)

// States of an extent.
const (
	ExtentFree     = 1
	ExtentFreeFrag = 2
	ExtentFullFrag = 3
	ExtentSegment  = 4
	ExtentPages    = extentPages
	InodeFragSlots = inodeFragSlots
)

// Descriptor returns the address of the extent descriptor that covers a page. `size` is the page size on disk, which is
// also the number of pages that one descriptor page covers.
func Descriptor(no uint32, size int) Address {
	covered := uint32(size)
	return Address{no / covered * covered, extentsOffset + int(no%covered/extentPages)*extentSize}
}

// FirstPage returns the first page of the extent whose descriptor is at the address `a`.
func FirstPage(a Address) uint32 {
	return a.Page + uint32((a.Offset-extentsOffset)/extentSize*extentPages)
}

// Node returns the address of an extent descriptor's list node. OfNode is the inverse.
func (a Address) Node() Address   { return Address{a.Page, a.Offset + extentNode} }
func (a Address) OfNode() Address { return Address{a.Page, a.Offset - extentNode} }

// FirstNode is the first node of a list.
func FirstNode(list []byte) Address { return address(list[listFirst:]) }

// Uint32 and PutUint32 read and write big-endian 4-byte integers.
func Uint32(b []byte) uint32       { return u32(b, 0) }
func PutUint32(b []byte, n uint32) { binary.BigEndian.PutUint32(b, n) }

// Link appends a node to a list. The callback `at` returns the bytes at an address.
func Link(list []byte, node Address, at func(Address) []byte) {
	last := address(list[listLast:])
	putAddress(at(node), last)
	putAddress(at(node)[nodeNext:], Address{None, 0})
	if last.Page == None {
		putAddress(list[listFirst:], node)
	} else {
		putAddress(at(last)[nodeNext:], node)
	}
	putAddress(list[listLast:], node)
	PutUint32(list, u32(list, 0)+1)
}

// LinkFirst inserts a node at the head of a list.
func LinkFirst(list []byte, node Address, at func(Address) []byte) {
	first := FirstNode(list)
	putAddress(at(node), Address{None, 0})
	putAddress(at(node)[nodeNext:], first)
	if first.Page == None {
		putAddress(list[listLast:], node)
	} else {
		putAddress(at(first), node)
	}
	putAddress(list[listFirst:], node)
	PutUint32(list, u32(list, 0)+1)
}

// LastNode is the last node of a list.
func LastNode(list []byte) Address { return address(list[listLast:]) }

// NextNode is the successor of a node.
func NextNode(node []byte) Address { return address(node[nodeNext:]) }

// Unlink removes a node from its list.
func Unlink(list []byte, node Address, at func(Address) []byte) {
	previous, next := address(at(node)), address(at(node)[nodeNext:])
	if previous.Page == None {
		putAddress(list[listFirst:], next)
	} else {
		putAddress(at(previous)[nodeNext:], next)
	}
	if next.Page == None {
		putAddress(list[listLast:], previous)
	} else {
		putAddress(at(next), previous)
	}
	PutUint32(list, u32(list, 0)-1)
}

// SetExtent sets an extent's state. `segment` is 0 except for ExtentSegment.
func SetExtent(extent []byte, state int, segment uint64) {
	binary.BigEndian.PutUint64(extent, segment)
	PutUint32(extent[extentState:], uint32(state))
}

// NewExtent initializes the descriptor of a free extent.
func NewExtent(extent []byte) {
	clear(extent[:extentSize])
	SetExtent(extent, ExtentFree, 0)
	for i := range extentPages / 4 {
		extent[extentBitmap+i] = 0xff
	}
}

// AllocPage allocates an extent's first free page and returns how many were in use before. i is -1 if the extent is
// full.
func AllocPage(extent []byte) (i, taken int) {
	i = -1
	for n := range extentPages {
		bit := byte(1) << (n % 4 * 2)
		if extent[extentBitmap+n/4]&bit == 0 {
			taken++
		} else if i < 0 {
			i = n
		}
	}
	if i >= 0 {
		extent[extentBitmap+i/4] &^= 1 << (i % 4 * 2)
	}
	return i, taken
}

// FreePage frees a page of an extent and returns how many remain in use.
func FreePage(extent []byte, no uint32) (taken int) {
	i := int(no % extentPages)
	extent[extentBitmap+i/4] |= 1 << (i % 4 * 2)
	for n := range extentPages {
		if extent[extentBitmap+n/4]&(1<<(n%4*2)) == 0 {
			taken++
		}
	}
	return taken
}
