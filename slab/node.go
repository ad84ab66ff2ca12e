package slab

import (
	"encoding/binary"
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/pandabeardb/panda/slab/pages"
)

// A container too large for its item has nodes: chunks that name each other, from one or two roots
// that the item's value names. They are read and changed under the lock of the item's shard only.
//
//	 0  word    8   11 in the highest bits, the owner's slot 14, the first 48 bits of its hash
//	 8  parent  8   the node that names this one, 0: the item does (40 bits); level (8); references (16)
//	16  id      4   the container's, as its item's value has it
//	20  size    2   of the chunk, in bytes
//	22  content     the container's business, but for the references
//
// The word is all that the index looks at, so that an item and its nodes move without telling each
// other. The references of an inner node, whose level is above 0, are the first words of records
// of ChildSize bytes that begin at ChildrenAt; a leaf has its own at the end of the chunk, the first
// one last. So eviction can move a node: it changes one reference, and the parent of those below.
const (
	nodeMark    = 3 << 62 // no stamp has both bits, nor has a piece of a large value
	nodeParent  = 8
	nodeLevel   = 13
	nodeRefs    = 14
	nodeID      = 16
	nodeSize    = 20
	nodeContent = 22

	// ChildrenAt is where an inner node's records begin in its Content, ChildSize the size of one.
	ChildrenAt = 4
	ChildSize  = 24

	// MaxContent is what the largest node holds.
	MaxContent = maxChunk - nodeContent
)

// The value of an object whose second byte has ObjectWide begins with
//
//	 4  id     4   its nodes have the same
//	 8  roots  8   two; 0: there is none
//	24  bytes  8   of memory in nodes, as Weigh was told
const (
	ObjectWide  = 1 << 7
	ObjectID    = 4
	ObjectRoots = 8
	ObjectBytes = 24
	ObjectHead  = 32
	rootCount   = 2
)

// Node names a node; 0: none.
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

// reference is the bytes of reference i.
func (n node) reference(i int) []byte {
	if n.inner() {
		return n.bytes(nodeContent+ChildrenAt+i*ChildSize, 8)
	}
	return n.bytes(n.size()-8*(i+1), 8)
}

func (n node) child(i int) ref { return ref(binary.LittleEndian.Uint64(n.reference(i))) }

// NewNode allocates a node with room for so much content, evicting if it must. The container's item
// is, or will be, the key's that is locked. 0: there is no memory. Its content is not cleared.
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

// allocLocked is alloc while shards are locked. The search for memory only tries their locks.
func (h *Handle) allocLocked(class uint8, d *domain) (ref, error) {
	h.spent = 0
	return h.alloc(class, d)
}

// Content is a node's content, all that the chunk has room for.
func (h *Handle) Content(n Node) []byte { return h.s.node(ref(n)).content() }

// PrefetchNode asks for the first KiB of a leaf that is about to be searched, so that its cache misses overlap.
func (h *Handle) PrefetchNode(n Node) {
	pages.PrefetchKiB(h.s.at(ref(n)))
}

// Level is a node's level, 0 for a leaf.
func (h *Handle) Level(n Node) uint8 { return *(*uint8)(unsafe.Add(h.s.at(ref(n)), nodeLevel)) }

// Parent is the node that names n, or 0.
func (h *Handle) Parent(n Node) Node { return Node(h.s.node(ref(n)).parent()) }

// SetParent says which node names n.
func (h *Handle) SetParent(n, parent Node) { h.s.node(ref(n)).setParent(ref(parent)) }

// References is how many references a node has, and SetReferences changes that.
func (h *Handle) References(n Node) int          { return int(*h.s.node(ref(n)).refs()) }
func (h *Handle) SetReferences(n Node, refs int) { *h.s.node(ref(n)).refs() = uint16(refs) }

// Reference is reference i of a node, and SetReference changes it.
func (h *Handle) Reference(n Node, i int) Node { return Node(h.s.node(ref(n)).child(i)) }
func (h *Handle) SetReference(n Node, i int, to Node) {
	binary.LittleEndian.PutUint64(h.s.node(ref(n)).reference(i), uint64(to))
}

// NodeBytes is the memory that a node takes.
func (h *Handle) NodeBytes(n Node) int { return h.s.node(ref(n)).size() }

// FreeNode gives a node's memory back, not that of what it names.
func (h *Handle) FreeNode(n Node) {
	h.s.item(ref(n)).setStamp(0)
	h.free(ref(n))
}

func (s *Store) freeNode(r ref) {
	s.item(r).setStamp(0)
	s.freeChunk(r)
}

// freeAtOnce is how many nodes are freed under a shard's lock at a time: 30 us.
const freeAtOnce = 256

// deadBatches is how many such steps a search for memory makes: a quarter of a millisecond. A tick makes
// deadBatchesTick, which frees about 80 MB a second.
const (
	deadBatches     = 8
	deadBatchesTick = 32
)

// FreeTree gives back a node and all that it names: a few at once, ticks and searches for memory do
// the rest. The shard is locked.
func (h *Handle) FreeTree(n Node) { h.s.freeTree(ref(n)) }

func (s *Store) freeTree(r ref) {
	budget := freeAtOnce
	if s.freeSome(r, &budget) {
		return
	}
	d := &s.deadTrees
	d.mu.Lock()
	d.roots = append(d.roots, r)
	d.waiting.Store(int64(len(d.roots)))
	d.mu.Unlock()
}

// freeSome frees nodes of a tree from its end, and reports whether that was all. What is left is
// whole.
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

// deadTrees are those that are freed in steps. No item names them.
type deadTrees struct {
	mu      sync.Mutex
	roots   []ref
	waiting atomic.Int64
}

// freeDead frees some nodes of dead trees, and reports whether there were any whose shard is not
// locked. Shards are only tried, so the caller may have some.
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

// wide is the value of an object that has nodes; nil: it has none.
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

// releaseNodes gives back the nodes of an item that goes.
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

// nodeBytes is the memory of an item's nodes.
func (it Item) nodeBytes() int {
	if v := it.wide(); v != nil {
		return int(binary.LittleEndian.Uint64(v[ObjectBytes:]))
	}
	return 0
}

// Weigh notes how much memory the nodes of an object take, which Find returned.
func (l *Locked) Weigh(it Item, nodeBytes int) {
	at := it.wide()[ObjectBytes:]
	l.sh.counts.bytes += int64(nodeBytes) - int64(binary.LittleEndian.Uint64(at))
	binary.LittleEndian.PutUint64(at, uint64(nodeBytes))
}

// Rehome makes a tree that of the key that is locked, as is the one that it belonged to until now: a walk
// over all its nodes.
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
