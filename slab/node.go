package slab

import (
	"encoding/binary"
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/pandabeardb/panda/slab/pages"
)

// A container that is too large for its item is stored in nodes: chunks that form one or two trees, whose roots are in
// the item's value. Nodes are read and changed only under the lock of the item's shard.
//
//	 0  word      8   11 in the highest bits, the owner's slot (14 bits), the first 48 bits of the owner's hash
//	 8  parent    8   the parent node, 0 for a root (40 bits); level (8); number of references (16)
//	16  id        4   the container's id, which is also in its item's value; 0 in the root of a dead tree
//	20  size      2   of the chunk, in bytes
//	22  content       defined by the container, except for the references
//
// The first word is used to look up the owner in the index, so an item can move without updating its nodes. In an
// inner node (level > 0), each reference is the first word of a ChildSize record, starting at ChildrenAt. A leaf
// stores its references backwards from the end of the chunk. Eviction can therefore move any node: it updates one
// reference, and the parent field of the node's children.
const (
	nodeMark    = 3 << 62 // the first word of an item or of a large value's piece never has both bits set
	nodeParent  = 8
	nodeLevel   = 13
	nodeRefs    = 14
	nodeID      = 16
	nodeSize    = 20
	nodeContent = 22

	// ChildrenAt is the offset of an inner node's records in its Content, and ChildSize is the size of a record.
	ChildrenAt = 4
	ChildSize  = 24

	// MaxContent is the content size of the largest node.
	MaxContent = maxChunk - nodeContent
)

// If an object's second byte has ObjectWide set, its value begins with these fields:
//
//	 4  id        4   also stored in its nodes
//	 8  roots     8   each of two; 0 if unused
//	24  bytes     8   memory in nodes, as last passed to Weigh
const (
	ObjectWide  = 1 << 7
	ObjectID    = 4
	ObjectRoots = 8
	ObjectBytes = 24
	ObjectHead  = 32
	rootCount   = 2
)

// Node is a reference to a node. 0 is the null reference.
type Node uint64

// node is a node's memory.
type node struct{ Item }

func (s *Store) node(r ref) node { return node{s.item(r)} }

func (n node) parent() ref        { return ref(*n.u64(nodeParent) & refMask) }
func (n node) setParent(p ref)    { w := n.u64(nodeParent); *w = *w&^refMask | uint64(p) }
func (n node) inner() bool        { return *(*uint8)(unsafe.Add(n.p, nodeLevel)) > 0 }
func (n node) refs() *uint16      { return (*uint16)(unsafe.Add(n.p, nodeRefs)) }
func (n node) id() uint32         { return *n.u32(nodeID) }
func (n node) size() int          { return int(*(*uint16)(unsafe.Add(n.p, nodeSize))) }
func (n node) word() uint64       { return n.loadStamp() }
func (n node) content() []byte    { return n.bytes(nodeContent, n.size()-nodeContent) }
func nodeWord(k *Key) uint64      { return nodeMark | uint64(k.Slot)<<48 | k.Hash>>16 }
func wordSlot(word uint64) uint16 { return uint16(word>>48) & (Slots - 1) }

// reference returns the bytes of reference i.
func (n node) reference(i int) []byte {
	if n.inner() {
		return n.bytes(nodeContent+ChildrenAt+i*ChildSize, 8)
	}
	return n.bytes(n.size()-8*(i+1), 8)
}

func (n node) child(i int) ref { return ref(binary.LittleEndian.Uint64(n.reference(i))) }

// NewNode allocates a node for the container of the locked key, evicting if necessary. The node has room for at least
// `content` bytes, which are not cleared. NewNode returns 0 if there is no memory.
func (l *Locked) NewNode(id uint32, level uint8, content int, evictable bool) Node {
	s := l.h.s
	class := s.classes.For(content + nodeContent)
	r, err := l.h.allocLocked(class, l.h.domainFor(&Spec{Evictable: evictable}))
	if err != nil {
		return 0
	}
	n := s.node(r)
	*n.u64(nodeParent) = uint64(level) << 40
	*n.u32(nodeID) = id
	*(*uint16)(unsafe.Add(n.p, nodeSize)) = uint16(s.classes.Size[class])
	n.setStamp(nodeWord(&l.k))
	return Node(r)
}

// allocLocked is like alloc, but is called while shards are locked. The search for memory only try-locks shards.
func (h *Handle) allocLocked(class uint8, d *domain) (ref, error) {
	h.spent = 0
	return h.alloc(class, d)
}

// Content returns a node's content, up to the end of its chunk.
func (h *Handle) Content(n Node) []byte { return h.s.node(ref(n)).content() }

// PrefetchNode prefetches the first KiB of a leaf that is about to be searched, so that its cache misses overlap.
func (h *Handle) PrefetchNode(n Node) {
	pages.PrefetchKiB(h.s.at(ref(n)))
}

// Level returns a node's level, which is 0 for a leaf.
func (h *Handle) Level(n Node) uint8 { return *(*uint8)(unsafe.Add(h.s.at(ref(n)), nodeLevel)) }

// Parent returns the parent of n, or 0 for a root.
func (h *Handle) Parent(n Node) Node { return Node(h.s.node(ref(n)).parent()) }

// SetParent sets the parent of n.
func (h *Handle) SetParent(n, parent Node) { h.s.node(ref(n)).setParent(ref(parent)) }

// References returns the number of references in a node, and SetReferences changes it.
func (h *Handle) References(n Node) int          { return int(*h.s.node(ref(n)).refs()) }
func (h *Handle) SetReferences(n Node, refs int) { *h.s.node(ref(n)).refs() = uint16(refs) }

// Reference returns reference i of a node, and SetReference changes it.
func (h *Handle) Reference(n Node, i int) Node { return Node(h.s.node(ref(n)).child(i)) }
func (h *Handle) SetReference(n Node, i int, to Node) {
	binary.LittleEndian.PutUint64(h.s.node(ref(n)).reference(i), uint64(to))
}

// NodeBytes returns the size of a node's chunk.
func (h *Handle) NodeBytes(n Node) int { return h.s.node(ref(n)).size() }

// FreeNode frees a node, but not its children.
func (h *Handle) FreeNode(n Node) {
	h.s.item(ref(n)).setStamp(0)
	h.free(ref(n))
}

func (s *Store) freeNode(r ref) {
	s.item(r).setStamp(0)
	s.freeChunk(r)
}

// freeAtOnce is how many nodes are freed at a time under a shard's lock. One such batch takes 30 us.
const freeAtOnce = 256

// deadBatches is the number of batches freed by one search for memory, which takes a quarter of a millisecond. Each
// batch has freeAtOnce nodes. A tick frees deadBatchesTick batches, which is about 80 MB a second.
const (
	deadBatches     = 8
	deadBatchesTick = 32
)

// FreeTree frees a node and all its descendants. It frees one batch immediately, and leaves the rest to ticks and
// searches for memory. The shard is locked.
func (h *Handle) FreeTree(n Node) { h.s.freeTree(ref(n)) }

func (s *Store) freeTree(r ref) {
	budget := freeAtOnce
	if s.freeSome(r, &budget) {
		return
	}
	*s.node(r).u32(nodeID) = 0 // the container may live on, but it no longer owns this root, which must not move
	d := &s.deadTrees
	d.mu.Lock()
	d.roots = append(d.roots, r)
	d.waiting.Store(int64(len(d.roots)))
	d.mu.Unlock()
}

// freeSome frees up to `budget` nodes from the end of a tree, and reports whether it freed the whole tree. The
// remainder is a valid tree.
func (s *Store) freeSome(r ref, budget *int) bool {
	n := s.node(r)
	for refs := n.refs(); *refs > 0; *refs-- {
		if c := n.child(int(*refs) - 1); *budget <= 0 || c != 0 && !s.freeSome(c, budget) {
			return false
		}
	}
	*budget--
	s.freeNode(r)
	return true
}

// deadTrees lists the trees that are being freed in batches. No item refers to them.
type deadTrees struct {
	mu      sync.Mutex
	roots   []ref
	waiting atomic.Int64
}

// freeDead frees some nodes of dead trees, and reports whether it freed any. It only try-locks shards, so the caller
// may hold shard locks.
func (s *Store) freeDead(batches int) (freed bool) {
	d := &s.deadTrees
	if d.waiting.Load() == 0 {
		return false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for i := len(d.roots) - 1; i >= 0 && batches > 0; i-- {
		sh := &s.shards[wordSlot(s.node(d.roots[i]).word())&s.shardMask]
		if !sh.tryLock() {
			continue
		}
		for all := false; !all && batches > 0; batches-- {
			budget := freeAtOnce
			if all = s.freeSome(d.roots[i], &budget); all {
				d.roots = slices.Delete(d.roots, i, i+1)
			}
			freed = true
		}
		sh.mu.Unlock()
	}
	d.waiting.Store(int64(len(d.roots)))
	return freed
}

// The method `wide` returns the value of an object that has nodes, or nil for any other item.
func (it Item) wide() []byte {
	if !it.has(bitObject) || it.has(bitLarge) {
		return nil
	}
	if v := it.stored(); len(v) >= ObjectHead && v[1]&ObjectWide != 0 {
		return v
	}
	return nil
}

func rootOf(v []byte, i int) []byte { return v[ObjectRoots+8*i:][:8] }

// releaseNodes frees the nodes of an item that is being removed.
func (s *Store) releaseNodes(it Item) {
	v := it.wide()
	if v == nil {
		return
	}
	for i := range rootCount {
		if r := ref(binary.LittleEndian.Uint64(rootOf(v, i))); r != 0 {
			s.freeTree(r)
		}
	}
}

// nodeBytes returns the memory used by an item's nodes.
func (it Item) nodeBytes() int {
	if v := it.wide(); v != nil {
		return int(binary.LittleEndian.Uint64(v[ObjectBytes:]))
	}
	return 0
}

// Weigh records the memory used by the nodes of the object that Find returned.
func (l *Locked) Weigh(it Item, nodeBytes int) {
	at := it.wide()[ObjectBytes:]
	l.sh.counts.bytes += int64(nodeBytes) - int64(binary.LittleEndian.Uint64(at))
	binary.LittleEndian.PutUint64(at, uint64(nodeBytes))
}

// Rehome transfers a tree to the locked key, visiting all its nodes. The previous owner must be locked too.
func (l *Locked) Rehome(n Node) {
	if n != 0 {
		l.h.s.rehome(ref(n), nodeWord(&l.k))
	}
}

func (s *Store) rehome(r ref, word uint64) {
	n := s.node(r)
	n.setStamp(word)
	for i := range int(*n.refs()) {
		if c := n.child(i); c != 0 {
			s.rehome(c, word)
		}
	}
}
