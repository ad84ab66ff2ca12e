package object

import (
	"encoding/binary"

	"github.com/pandabeardb/panda/slab"
)

// A leaf holds packed entries, preceded by their count and total size. A small container's only leaf is in its item's
// value. All other leaves are the content of nodes.
type leaf []byte

const leafHead = 4

func (b leaf) count() int      { return int(binary.LittleEndian.Uint16(b)) }
func (b leaf) used() int       { return int(binary.LittleEndian.Uint16(b[2:])) }
func (b leaf) entries() []byte { return b[leafHead:][:b.used()] }

func (b leaf) set(count, used int) {
	binary.LittleEndian.PutUint16(b, uint16(count))
	binary.LittleEndian.PutUint16(b[2:], uint16(used))
}

// splice resizes a range of the leaf from `old` bytes to `size` bytes, and adds `count` to the number of entries. The
// range begins at offset `at`. The leaf must have room.
func (b leaf) splice(at, old, size, count int) {
	used := b.used()
	copy(b[leafHead+at+size:], b[leafHead+at+old:leafHead+used])
	b.set(b.count()+count, used-old+size)
}

// An inner node has a record for each child. The record holds the child node, the number of entries below the child,
// and the order (64-bit sort key) of the child's first entry.
type inner []byte

const (
	childCount = 8
	childOrder = 16
)

func (b inner) record(i int) []byte { return b[slab.ChildrenAt+i*slab.ChildSize:][:slab.ChildSize] }
func (b inner) room() int           { return min((len(b)-slab.ChildrenAt)/slab.ChildSize, childrenMax) }
func (b inner) node(i int) slab.Node {
	return slab.Node(binary.LittleEndian.Uint64(b.record(i)))
}
func (b inner) count(i int) int    { return int(binary.LittleEndian.Uint64(b.record(i)[childCount:])) }
func (b inner) order(i int) uint64 { return binary.LittleEndian.Uint64(b.record(i)[childOrder:]) }

func (b inner) add(i, count int) {
	at := b.record(i)[childCount:]
	binary.LittleEndian.PutUint64(at, uint64(int(binary.LittleEndian.Uint64(at))+count))
}

func (b inner) set(i int, c child) {
	r := b.record(i)
	binary.LittleEndian.PutUint64(r, uint64(c.node))
	binary.LittleEndian.PutUint64(r[childCount:], uint64(c.count))
	binary.LittleEndian.PutUint64(r[childOrder:], c.order)
}

// open makes room for a record at index i in a node that has n records.
func (b inner) open(i, n int) {
	copy(b[slab.ChildrenAt+(i+1)*slab.ChildSize:], b[slab.ChildrenAt+i*slab.ChildSize:slab.ChildrenAt+n*slab.ChildSize])
}

// close removes the record at index i from a node that has n records.
func (b inner) close(i, n int) {
	copy(b[slab.ChildrenAt+i*slab.ChildSize:], b[slab.ChildrenAt+(i+1)*slab.ChildSize:slab.ChildrenAt+n*slab.ChildSize])
}

// child is a record of an inner node.
type child struct {
	node  slab.Node
	count int
	order uint64
}
