package object

import "github.com/pandabeardb/panda/slab"

// childrenMin and childrenMax bound the capacity of an inner node. The largest inner node takes 4 KB.
const (
	childrenMin = 8
	childrenMax = 168
)

// prepare allocates the inner nodes that may be needed to add one leaf, so that the link method cannot fail. `prepare`
// returns false if there is no memory.
func (q *sequence) prepare() bool {
	s := q.c.s
	s.spares = s.spares[:0]
	top := int(s.h.Level(q.root))
	for level := range top {
		n := q.path[level].node
		refs := s.h.References(n)
		if refs < inner(s.h.Content(n)).room() {
			return true
		}
		if refs < childrenMax {
			return q.spare(level+1, min(2*refs, childrenMax))
		}
		if !q.spare(level+1, childrenMax) {
			return false
		}
	}
	return q.spare(top+1, childrenMin)
}

func (q *sequence) spare(level, children int) bool {
	n := q.newNode(uint8(level), slab.ChildrenAt+children*slab.ChildSize)
	if n == 0 {
		q.giveSpares()
		return false
	}
	q.c.s.spares = append(q.c.s.spares, n)
	q.c.s.h.SetReferences(n, 0)
	return true
}

func (q *sequence) takeSpare() slab.Node {
	s := q.c.s
	n := s.spares[0]
	s.spares = s.spares[1:]
	return n
}

func (q *sequence) giveSpares() {
	for _, n := range q.c.s.spares {
		q.freeNode(n)
	}
	q.c.s.spares = q.c.s.spares[:0]
}

// link inserts c next to the child on the path: to the right of that child if `after` is 1, and to its left if `after`
// is 0.
// The counts at higher levels must already include c's entries, and the counts of c's siblings must not include them.
func (q *sequence) link(level, after int, c child) {
	h := q.c.s.h
	if level == int(h.Level(q.root)) {
		q.newRoot(after, c)
		q.leaf = 0
		return
	}
	s := q.path[level]
	b, refs, i := inner(h.Content(s.node)), h.References(s.node), s.i+after
	switch {
	case refs < b.room():
		q.adopt(s.node, i, c)
	case refs < childrenMax:
		q.adopt(q.enlarge(level), i, c)
	default:
		q.splitInner(level, i, c)
	}
	q.leaf = 0
}

// newRoot creates a new root whose children are the old root and c.
func (q *sequence) newRoot(after int, c child) {
	h, top := q.c.s.h, q.takeSpare()
	was := child{q.root, q.count - c.count, 0}
	if after == 0 { // the old root is no longer first, so it needs its real order
		was.order = q.orderAt(q.lowest(q.root))
	}
	q.adopt(top, 0, was)
	q.adopt(top, after, c)
	q.root = top
	h.SetParent(top, 0)
}

// adopt puts a child into an inner node that has room.
func (q *sequence) adopt(n slab.Node, i int, c child) {
	h := q.c.s.h
	b, refs := inner(h.Content(n)), h.References(n)
	b.open(i, refs)
	b.set(i, c)
	h.SetReferences(n, refs+1)
	h.SetParent(c.node, n)
}

// The method `hand` moves an inner node's children, starting at index `first`, to an empty node. It returns the number
// of entries below them.
func (q *sequence) hand(from, to slab.Node, first int) (count int) {
	h := q.c.s.h
	b, t, refs := inner(h.Content(from)), inner(h.Content(to)), h.References(from)
	copy(t[slab.ChildrenAt:], b[slab.ChildrenAt+first*slab.ChildSize:slab.ChildrenAt+refs*slab.ChildSize])
	h.SetReferences(to, refs-first)
	h.SetReferences(from, first)
	for i := range refs - first {
		h.SetParent(t.node(i), to)
		count += t.count(i)
	}
	return count
}

// enlarge replaces an inner node on the path with a larger one.
func (q *sequence) enlarge(level int) slab.Node {
	was, is := q.path[level].node, q.takeSpare()
	q.hand(was, is, 0)
	q.replaceNode(level+1, was, is)
	q.freeNode(was)
	return is
}

// splitInner splits a full inner node, and inserts c at index i.
func (q *sequence) splitInner(level, i int, c child) {
	h, n, right := q.c.s.h, q.path[level].node, q.takeSpare()
	half := childrenMax / 2
	if i == childrenMax { // an append does not divide the children, so the old node stays full
		half = childrenMax - 1
	}
	order := inner(h.Content(n)).order(half)
	count := q.hand(n, right, half)
	if i <= half {
		q.adopt(n, i, c)
	} else {
		q.adopt(right, i-half, c)
		count += c.count
	}
	if level+1 < int(h.Level(q.root)) {
		up := q.path[level+1]
		inner(h.Content(up.node)).add(up.i, -count)
	}
	q.link(level+1, 1, child{right, count, order})
}

// remove removes `count` entries, starting at p.
func (q *sequence) remove(p place, count int) {
	if !q.inTree {
		q.cutLeaf(q.c.small(), p, count)
		return
	}
	if c := q.c; count == q.count && count > 1 && (c.main.root == 0 || c.side.root == 0) { // two trees share one byte count
		q.clear()
		c.main.bytes, c.side.bytes = 0, 0
		return
	}
	rank := 0
	if p.i+count > q.leafOf(p.node).count() { // the range continues in the next leaf
		rank = q.rank(p)
	}
	for ; ; p = q.place(rank) {
		b := q.leafOf(p.node)
		if p.i == b.count() {
			continue // the end of a leaf is the start of the next
		}
		n := min(count, b.count()-p.i)
		if q.c.s.h.References(p.node) > 0 {
			for at := (place{p.node, p.at, p.i}); at.i < p.i+n; at.i++ {
				q.dropLongs(at)
				at.at += q.size(q.raw(at))
			}
		}
		q.cutLeaf(b, p, n)
		q.recount(p.node, -n)
		q.tidy(p.node)
		if count -= n; count == 0 {
			return
		}
	}
}

func (q *sequence) cutLeaf(b leaf, p place, count int) {
	end := p.at + q.skip(b[leafHead+p.at:], count)
	b.splice(p.at, end-p.at, 0, -count)
}

// clear removes all entries. Their memory is freed in batches.
func (q *sequence) clear() {
	if q.root != 0 {
		q.c.s.h.FreeTree(q.root)
	}
	q.root, q.count, q.bytes, q.leaf = 0, 0, 0, 0
}

// tidy removes an empty leaf, and merges or shrinks an underfull one. If there is no memory, the leaf stays as it is.
func (q *sequence) tidy(n slab.Node) {
	h, b := q.c.s.h, q.leafOf(n)
	switch {
	case b.count() == 0:
		q.unlink(0)
		q.freeNode(n)
	case h.References(n) > 0:
	case b.used() < q.leafMax()/4:
		if !q.join(n) {
			q.trim(n)
		}
	case b.used() < len(b)/2:
		q.trim(n)
	}
}

// trim moves a half-empty leaf to a smaller node.
func (q *sequence) trim(n slab.Node) {
	b := q.leafOf(n)
	if b.used()+leafHead > len(b)/2 {
		return
	}
	q.trace(n)
	if to := q.newNode(0, leafHead+b.used()+b.used()/16); to != 0 {
		q.c.s.h.SetReferences(to, 0)
		copy(q.leafOf(to), b[:leafHead+b.used()])
		q.replaceNode(0, n, to)
		q.freeNode(n)
		q.leaf = to
	}
}

// join merges a leaf with a neighbour under the same parent, and reports whether it did.
func (q *sequence) join(n slab.Node) bool {
	h := q.c.s.h
	q.trace(n)
	if n == q.root {
		return false
	}
	s := &q.path[0]
	p := inner(h.Content(s.node))
	if s.i+1 == h.References(s.node) {
		if s.i == 0 {
			return false
		}
		s.i--
	}
	left, right := p.node(s.i), p.node(s.i+1)
	a, b := q.leafOf(left), q.leafOf(right)
	used := a.used() + b.used()
	if used > q.leafMax()*3/4 || h.References(left)+h.References(right) > 0 {
		q.leaf = 0
		return false
	}
	to := q.newNode(0, leafHead+used+used/16)
	if to == 0 {
		q.leaf = 0
		return false
	}
	h.SetReferences(to, 0)
	t := q.leafOf(to)
	copy(t[leafHead:], a.entries())
	copy(t[leafHead+a.used():], b.entries())
	t.set(a.count()+b.count(), used)
	p.add(s.i, b.count())
	q.replaceNode(0, left, to)
	q.freeNode(left)
	p.add(s.i+1, -b.count())
	s.i++
	q.unlink(0)
	q.freeNode(right)
	q.leaf = 0
	return true
}

// unlink removes the child at the given level of the cached path. That child must have no entries. unlink also frees
// inner nodes that become empty, and a root with only one child.
func (q *sequence) unlink(level int) {
	h := q.c.s.h
	q.leaf = 0
	if level == int(h.Level(q.root)) {
		q.root = 0
		return
	}
	s := q.path[level]
	refs := h.References(s.node)
	inner(h.Content(s.node)).close(s.i, refs)
	h.SetReferences(s.node, refs-1)
	if refs == 1 {
		q.unlink(level + 1)
		q.freeNode(s.node)
		return
	}
	for h.Level(q.root) > 0 && h.References(q.root) == 1 {
		was := q.root
		q.root = inner(h.Content(was)).node(0)
		h.SetParent(q.root, 0)
		q.freeNode(was)
	}
}
