package object

import (
	"encoding/binary"
	"slices"

	"github.com/pandabeardb/panda/slab"
)

// leafMax and leafMaxLong are the sizes in bytes at which a leaf is split. Searching such a leaf costs about as much as
// descending to it. Lists and streams use larger leaves, because they are read in ranges.
const (
	leafMax     = 1000
	leafMaxLong = 2000
)

func (q *sequence) leafMax() int {
	if q.order == byPlace || q.ids {
		return leafMaxLong
	}
	return leafMax
}

// insert inserts a record before the entry at p.
func (q *sequence) insert(p place, r *record) error { return q.edit(p, 0, r) }

// replace replaces the entry at p with a record that has the same key or order.
func (q *sequence) replace(p place, r *record) error { return q.edit(p, q.size(q.raw(p)), r) }

// edit replaces the entry at p with a record. The parameter `old` is the size of that entry. If it is 0, edit inserts
// the record before p.
func (q *sequence) edit(p place, old int, r *record) error {
	size := q.recordSize(r)
	if !q.inTree {
		switch fits, err := q.c.makeRoom(size-old, r); {
		case err != nil:
			return err
		case !fits:
			return q.c.editInTree(p, old > 0, r)
		}
		q.put(p, old, size, r)
		return nil
	}
	if q.root == 0 {
		return q.begin(r)
	}
	h := q.c.s.h
	b := h.Content(p.node)
	if !r.isLong() && h.References(p.node) == 0 && leafHead+leaf(b).used()-old+size <= len(b) {
		q.put(p, old, size, r)
		if old == 0 {
			q.recount(p.node, 1)
		}
		return nil
	}
	return q.rebuild(p, old, size, r)
}

// put writes a record into a leaf that has room.
func (q *sequence) put(p place, old, size int, r *record) {
	b, added := q.leafOf(p.node), 0
	if old == 0 {
		added = 1
	}
	b.splice(p.at, old, size, added)
	q.write(b[leafHead+p.at:], r, 0)
}

// recount adjusts the entry counts on the path to a leaf.
func (q *sequence) recount(n slab.Node, by int) {
	q.trace(n)
	q.count += by
	h := q.c.s.h
	for level := range h.Level(q.root) {
		s := q.path[level]
		inner(h.Content(s.node)).add(s.i, by)
	}
}

// handOver subtracts the entries that move to a new sibling from the entry count of the leaf on the cached path.
func (q *sequence) handOver(count int) {
	if h := q.c.s.h; h.Level(q.root) > 0 {
		inner(h.Content(q.path[0].node)).add(q.path[0].i, -count)
	}
}

// begin creates the tree's first leaf.
func (q *sequence) begin(r *record) error {
	n := q.alone(r)
	if n == 0 {
		return ErrMemory
	}
	q.root, q.count, q.leaf = n, 1, 0
	return nil
}

// The method `alone` creates a leaf with one record. It returns 0 if there is no memory.
func (q *sequence) alone(r *record) slab.Node {
	s := q.c.s
	if !q.gatherLongs(0, r) {
		return 0
	}
	size := q.recordSize(r)
	s.packed = slices.Grow(s.packed[:0], size)[:size]
	q.write(s.packed, r, 0)
	room := q.leafMax()
	if q.c.kind == TypeHash && q.root == 0 && q == &q.c.side { // most hashes have few expiry times
		room = 3 * size
	}
	n := q.makeLeaf(s.packed, 1, min(room, q.leafMax()))
	if n == 0 {
		q.dropFresh()
	}
	return n
}

// rebuild applies an edit that does not fit in its leaf. It replaces the leaf with one or two new ones.
func (q *sequence) rebuild(p place, old, size int, r *record) error {
	q.trace(p.node)
	b, s := q.leafOf(p.node), q.c.s
	count, e := b.count(), b.entries()
	if old == 0 && q.order != byHash && leafHead+len(e)+size > q.leafMax() {
		if p.i == count && q.isEdge(1) {
			return q.extend(r, 1)
		}
		if p.i == 0 && q.isEdge(0) {
			return q.extend(r, 0)
		}
	}
	if !q.gatherLongs(p.node, r) {
		return ErrMemory
	}
	s.packed = append(s.packed[:0], e[:p.at]...)
	s.packed = slices.Grow(s.packed, size)[:p.at+size]
	q.write(s.packed[p.at:], r, s.fresh)
	s.packed = append(s.packed, e[p.at+old:]...)
	if old == 0 {
		count++
	}
	if !q.swap(p, old, count) {
		q.keepLongs(p.node)
		q.dropFresh()
		return ErrMemory
	}
	return nil
}

// isEdge reports whether the path leads to the first leaf (if `end` is 0) or to the last leaf (if `end` is 1).
func (q *sequence) isEdge(end int) bool {
	h := q.c.s.h
	for level := range h.Level(q.root) {
		s := q.path[level]
		if end == 0 && s.i != 0 || end == 1 && s.i != h.References(s.node)-1 {
			return false
		}
	}
	return true
}

// extend puts a record into a new first leaf (if `end` is 0) or a new last leaf (if `end` is 1). A container that grows
// at its ends therefore has full leaves.
func (q *sequence) extend(r *record, end int) error {
	if !q.prepare() {
		return ErrMemory
	}
	n := q.alone(r)
	if n == 0 {
		q.giveSpares()
		return ErrMemory
	}
	if end == 0 {
		q.setOrder(q.orderAt(q.leaf))
	}
	q.recount(q.leaf, 1)
	q.handOver(1)
	q.link(0, end, child{n, 1, q.orderOf(r.fixed, r.key)})
	return nil
}

// orderAt returns the order of a leaf's first entry.
func (q *sequence) orderAt(n slab.Node) uint64 {
	if q.order != byKey {
		return 0
	}
	p, key := place{node: n}, []byte(nil)
	if q.keyed {
		key = q.keyIn(p, longOther)
	}
	return q.orderOf(q.fixedOf(n, q.raw(p)), key)
}

// setOrder updates the starting order of the first leaf along the path. That is necessary because a node's first child
// may hold entries below its recorded order.
func (q *sequence) setOrder(order uint64) {
	h := q.c.s.h
	for level := range h.Level(q.root) {
		s := q.path[level]
		binary.LittleEndian.PutUint64(inner(h.Content(s.node)).record(s.i)[childOrder:], order)
	}
}

// swap replaces p's leaf with new leaves built from Space.packed. It returns false if there is no memory. In that case
// nothing has changed except the parent references of long strings.
func (q *sequence) swap(p place, old, count int) bool {
	s, b := q.c.s, q.c.s.packed
	cut, at, order := 0, 0, uint64(0)
	if len(b)+leafHead > q.leafMax() && count > 1 {
		cut, at, order = q.split(count)
	}
	if cut == 0 {
		n := q.makeLeaf(b, count, q.slack(len(b)))
		if n == 0 {
			return false
		}
		q.leave(p, old, n)
		return true
	}
	if !q.prepare() {
		return false
	}
	left := q.makeLeaf(b[:at], cut, q.slack(at))
	right := slab.Node(0)
	if left != 0 {
		right = q.makeLeaf(b[at:], count-cut, q.slack(len(b)-at))
	}
	if right == 0 {
		q.freeNode(left)
		q.giveSpares()
		return false
	}
	q.leave(p, old, left)
	q.handOver(count - cut)
	q.link(0, 1, child{right, count - cut, order})
	s.hashes = s.hashes[:0]
	return true
}

// slack returns the size of a leaf whose entries take the given number of bytes, with some room for later inserts.
func (q *sequence) slack(used int) int {
	if q.order == byPlace {
		return max(used, q.leafMax())
	}
	return used + used/16
}

// The method `leave` replaces p's leaf with n, and frees the old leaf. If the parameter `old` is 0, n has one more
// entry than the old leaf. Otherwise the entry at p has been replaced in n, and the old entry's long strings are freed.
func (q *sequence) leave(p place, old int, n slab.Node) {
	if old > 0 {
		q.dropLongs(p)
	}
	q.replaceNode(0, p.node, n)
	q.freeNode(p.node)
	q.leaf = n
	if old == 0 {
		q.recount(n, 1)
	}
}

// replaceNode updates the parent or root reference to a node on the path.
func (q *sequence) replaceNode(level int, was, is slab.Node) {
	h := q.c.s.h
	if was == q.root {
		q.root = is
		h.SetParent(is, 0)
		return
	}
	s := q.path[level]
	h.SetReference(s.node, s.i, is)
	h.SetParent(is, s.node)
}

// split divides the entries in Space.packed between two leaves. It returns the number and size of the first leaf's
// entries, and the order at which the second leaf begins. The result `cut` is 0 if the entries cannot be divided.
func (q *sequence) split(count int) (cut, at int, order uint64) {
	b := q.c.s.packed
	if q.order == byHash {
		return q.splitByHash(count)
	}
	for left, total := 0, q.weight(b); cut < count-1; cut++ {
		size := q.size(b[at:])
		weight := q.weight(b[at : at+size])
		if cut > 0 && isPastTheMiddle(left, weight, total) {
			break
		}
		at, left = at+size, left+weight
	}
	if q.order == byKey {
		order = q.orderOf(q.fixedOf(0, b[at:]), q.packedKey(b[at:]))
	}
	return cut, at, order
}

// weight returns the room that entries from Space.packed need in a leaf, including the references to their long strings.
func (q *sequence) weight(entries []byte) int {
	if len(q.c.s.longs) == 0 {
		return len(entries)
	}
	return len(entries) + 8*q.eachLong(entries, func([]byte) {})
}

// isPastTheMiddle reports whether the next entry belongs to the second half, given the weight of the entries before it.
// Each half then exceeds the average by at most half an entry, and so fits in a node.
func isPastTheMiddle(before, next, total int) bool { return 2*before+next > total }

// packedKey returns the key of an entry in Space.packed.
func (q *sequence) packedKey(e []byte) []byte {
	if !q.keyed {
		return nil
	}
	n, size := length(e[q.fixed:])
	if n <= inlineMax {
		return e[q.fixed+size:][:n]
	}
	s := q.c.s
	return s.readLong(s.longs[binary.LittleEndian.Uint16(e[q.fixed+size:])], n, longOther)
}

// The starting order of a hash-ordered leaf has no bits set outside orderMask. This keeps SCAN cursors small enough for
// every client.
const orderMask = ^uint64(1<<cursorShift - 1)

const cursorShift = 16

// splitByHash partitions the entries in Space.packed by hash, into two halves of about the same weight.
func (q *sequence) splitByHash(count int) (cut, at int, order uint64) {
	s := q.c.s
	s.hashes, s.sorted = s.hashes[:0], s.sorted[:0]
	for rest := s.packed; len(rest) > 0; {
		e := rest[:q.size(rest)]
		hash := s.h.HashOf(q.packedKey(e))
		s.hashes, s.sorted = append(s.hashes, hash), append(s.sorted, hash&orderMask|uint64(q.weight(e)))
		rest = rest[len(e):]
	}
	slices.Sort(s.sorted)
	weightOf := func(i int) int { return int(s.sorted[i] &^ orderMask) }
	i := 1
	for left, total := weightOf(0), q.weight(s.packed); i < count-1 && !isPastTheMiddle(left, weightOf(i), total); i++ {
		left += weightOf(i)
	}
	for i < count && s.sorted[i]&orderMask == s.sorted[0]&orderMask {
		i++
	}
	if i == count {
		return 0, 0, 0
	}
	order = s.sorted[i] & orderMask
	s.other = s.other[:0]
	from := 0
	for _, hash := range s.hashes {
		size := q.size(s.packed[from:])
		if e := s.packed[from : from+size]; hash < order {
			at += copy(s.packed[at:], e)
			cut++
		} else {
			s.other = append(s.other, e...)
		}
		from += size
	}
	copy(s.packed[at:], s.other)
	return cut, at, order
}
