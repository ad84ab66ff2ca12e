package object

import (
	"encoding/binary"
	"math/bits"

	"github.com/pandabeardb/panda/slab"
)

// A sequence is a container's entries in order: in its item, or in a tree of nodes that counts them.
type sequence struct {
	shape
	c      *container
	inTree bool
	root   slab.Node // 0: there is nothing in the tree
	count  int       // entries in the tree
	bytes  int       // of its nodes

	// The way from the root to a leaf, for who comes to the same again.
	path [depthMax]step
	leaf slab.Node // 0: nowhere

	// Where the entries of a leaf begin, for who goes backwards.
	begins   []uint16
	beginsOf slab.Node
	begun    bool // begins is of beginsOf, which may be 0

	id [idSize]byte // of the entry that was asked for last
}

// step is a child of an inner node.
type step struct {
	node slab.Node
	i    int
}

// depthMax is enough for 2^32 entries in nodes that are nearly empty.
const depthMax = 9

// place is where an entry stands, or could: valid until the sequence changes.
type place struct {
	node slab.Node // 0: the item
	at   int       // its first byte
	i    int       // among the leaf's
}

func (q *sequence) len() int {
	if q.inTree {
		return q.count
	}
	return q.c.small().count()
}

// leafOf is the leaf of a node, or the item's.
func (q *sequence) leafOf(n slab.Node) leaf {
	if n == 0 {
		return q.c.small()
	}
	return leaf(q.c.s.h.Content(n))
}

func (q *sequence) raw(p place) []byte { return q.leafOf(p.node)[leafHead+p.at:] }

// key is an entry's first string, for who called the package.
func (q *sequence) key(p place) []byte { return q.keyIn(p, longKey) }

// keyIn is an entry's first string; a long one is read into that memory.
func (q *sequence) keyIn(p place, memory int) []byte {
	e := q.raw(p)
	n, size := length(e[q.fixed:])
	if n > inlineMax {
		return q.c.longAt(p.node, e[q.fixed+size:], n, memory)
	}
	return e[q.fixed+size:][:n]
}

// value is an entry's second string.
func (q *sequence) value(p place) []byte {
	e := q.raw(p)
	n, size := length(e[q.fixed:])
	e = e[q.fixed+size+stored(n):]
	n, size = length(e)
	if n > inlineMax {
		return q.c.longAt(p.node, e[size:], n, longValue)
	}
	return e[size:][:n]
}

// place finds the entry of a rank; len() is the end.
func (q *sequence) place(rank int) place {
	if !q.inTree {
		return q.within(0, rank)
	}
	if q.root == 0 {
		return place{}
	}
	h, n, last, below := q.c.s.h, q.root, rank >= q.count, q.count
	for level := h.Level(n); level > 0; level-- {
		b, i := inner(h.Content(n)), 0
		if last {
			i = h.References(n) - 1
		} else if rank >= below/2 { // the tail of a queue is found from the tail
			i = h.References(n) - 1
			for rank -= below - b.count(i); rank < 0; rank += b.count(i) {
				i--
			}
		} else {
			for c := b.count(0); rank >= c; c = b.count(i) {
				rank -= c
				i++
			}
		}
		q.path[level-1] = step{n, i}
		n, below = b.node(i), b.count(i)
	}
	q.leaf = n
	if last {
		b := q.leafOf(n)
		return place{n, b.used(), b.count()}
	}
	return q.within(n, rank)
}

// within is the entry i of a leaf.
func (q *sequence) within(n slab.Node, i int) place {
	b := q.leafOf(n)
	if i == b.count() {
		return place{n, b.used(), i}
	}
	return place{n, q.skip(b[leafHead:], i), i}
}

// trace makes path the way to a leaf.
func (q *sequence) trace(n slab.Node) {
	if q.leaf == n {
		return
	}
	q.leaf = n
	h := q.c.s.h
	for level := 0; n != q.root; level++ {
		p := h.Parent(n)
		b, i := inner(h.Content(p)), 0
		for b.node(i) != n {
			i++
		}
		q.path[level] = step{p, i}
		n = p
	}
}

// rank is how many entries stand before p.
func (q *sequence) rank(p place) (rank int) {
	if p.node == 0 {
		return p.i
	}
	q.trace(p.node)
	h := q.c.s.h
	for level := range h.Level(q.root) {
		b := inner(h.Content(q.path[level].node))
		for i := range q.path[level].i {
			rank += b.count(i)
		}
	}
	return rank + p.i
}

// next is the entry after p, or the end.
func (q *sequence) next(p place) place {
	b := q.leafOf(p.node)
	after := place{p.node, p.at + q.size(b[leafHead+p.at:]), p.i + 1}
	if after.i < b.count() || p.node == 0 {
		return after
	}
	if n := q.beside(p.node, 1); n != 0 {
		return place{node: n}
	}
	return after
}

// previous is the entry before p, which is not the first.
func (q *sequence) previous(p place) place {
	n, i := p.node, p.i-1
	if i < 0 {
		n = q.beside(n, -1)
		i = q.leafOf(n).count() - 1
	}
	if !q.begun || q.beginsOf != n {
		q.begun, q.beginsOf, q.begins = true, n, q.begins[:0]
		e := q.leafOf(n).entries()
		for at := 0; at < len(e); at += q.size(e[at:]) {
			q.begins = append(q.begins, uint16(at))
		}
	}
	return place{n, int(q.begins[i]), i}
}

// beside is the leaf after a leaf (by 1) or before it (by -1), or 0.
func (q *sequence) beside(n slab.Node, by int) slab.Node {
	q.trace(n)
	h := q.c.s.h
	top := int(h.Level(q.root))
	for level := range top {
		s := &q.path[level]
		if i := s.i + by; i < 0 || i >= h.References(s.node) {
			continue
		}
		s.i += by
		n = inner(h.Content(s.node)).node(s.i)
		for level > 0 {
			level--
			i := 0
			if by < 0 {
				i = h.References(n) - 1
			}
			q.path[level] = step{n, i}
			n = inner(h.Content(n)).node(i)
		}
		q.leaf = n
		return n
	}
	return 0
}

// find looks for the entry with a key. If there is none, p is where one may be put of a sequence that is
// ordered by hash.
func (q *sequence) find(key []byte) (p place, ok bool) {
	if q.inTree {
		if q.root == 0 {
			return place{}, false
		}
		p.node = q.descend(q.c.s.h.HashOf(key))
	}
	b := q.leafOf(p.node)
	if len(key) < 0x80 {
		p.at, p.i, ok = q.findShort(b.entries(), b.count(), key)
		return p, ok
	}
	for count := b.count(); p.i < count; p.i++ {
		if string(q.keyIn(p, longOther)) == string(key) {
			return p, true
		}
		p.at += q.size(q.raw(p))
	}
	return p, false
}

// findShort looks for a key whose length takes one byte among packed entries: where it stands, or the end.
func (s *shape) findShort(e []byte, count int, key []byte) (at, i int, ok bool) {
	for {
		if s.strings == 1 {
			at, i = nextCandidate(e, at, i, s.fixed, key)
		} else {
			at, i = nextCandidatePair(e, at, i, key)
		}
		if i >= count {
			return at, i, false
		}
		if k := at + s.fixed + 1; int(e[k-1]) == len(key) && string(e[k:k+len(key)]) == string(key) {
			return at, i, true
		}
		at, i = at+s.size(e[at:]), i+1
	}
}

// lastBytes returns the last two bytes of a key as it is packed, after its length. Keys differ most often at their ends.
func lastBytes(key []byte) (last uint16, ok bool) {
	switch n := len(key); n {
	case 0:
		return 0, false
	case 1:
		return 1 | uint16(key[0])<<8, true
	default:
		return uint16(key[n-2]) | uint16(key[n-1])<<8, true
	}
}

// nextCandidate skips entries of one string that cannot have the key. It stops at a long one. After an entry with the
// key's length the next offset does not depend on a load, so the processor reads many entries at once.
func nextCandidate(e []byte, at, i, fixed int, key []byte) (int, int) {
	last, ok := lastBytes(key)
	for n, stride := len(key), fixed+1+len(key); ok && at < len(e); i++ {
		size := e[at+fixed]
		if int(size) == n {
			if end := at + stride; uint16(e[end-2])|uint16(e[end-1])<<8 == last {
				break
			}
			at += stride
		} else if size < 0x80 {
			at += fixed + 1 + int(size)
		} else {
			break
		}
	}
	return at, i
}

// nextCandidatePair is nextCandidate for entries of a key and a value.
func nextCandidatePair(e []byte, at, i int, key []byte) (int, int) {
	last, ok := lastBytes(key)
	for n := len(key); ok && at < len(e); i++ {
		end := at + 1 + n
		if size := e[at]; size >= 0x80 {
			break
		} else if int(size) != n {
			end = at + 1 + int(size)
		} else if uint16(e[end-2])|uint16(e[end-1])<<8 == last {
			break
		}
		size := e[end]
		if size >= 0x80 {
			break
		}
		at = end + 1 + int(size)
	}
	return at, i
}

// descend is the leaf to which an order leads.
func (q *sequence) descend(order uint64) slab.Node {
	h, n := q.c.s.h, q.root
	for level := h.Level(n); level > 0; level-- {
		b := inner(h.Content(n))
		i := b.pick(h.References(n), order)
		q.path[level-1] = step{n, i}
		n = b.node(i)
	}
	q.leaf = n
	h.PrefetchNode(n)
	return n
}

// pick is the last of n children that begins at order or before; the first one begins anywhere.
func (b inner) pick(n int, order uint64) int {
	first := 0
	for n > 1 { // without a branch that depends on the order: half of them would be mispredicted
		half := n / 2
		_, above := bits.Sub64(order, binary.LittleEndian.Uint64(b[slab.ChildrenAt+(first+half)*slab.ChildSize+childOrder:]), 0)
		first += half & (int(above) - 1)
		n -= half
	}
	return first
}

// seek finds the first entry that does not stand before fixed and key, in a sequence ordered by these,
// and says whether it is that one. At the end of a leaf it may stand for the next one's first.
func (q *sequence) seek(fixed, key []byte) (p place, same bool) {
	if q.inTree {
		if q.root == 0 {
			return place{}, false
		}
		p.node = q.descendTo(fixed, key)
	}
	b := q.leafOf(p.node)
	if q.fixed > 0 {
		q.passScores(b, &p, binary.BigEndian.Uint64(fixed))
	}
	for count := b.count(); p.i < count; p.i++ {
		if c := q.compare(p, fixed, key); c >= 0 {
			return p, c == 0
		}
		p.at += q.size(b[leafHead+p.at:])
	}
	return p, false
}

// passScores goes on to the first entry of a leaf that has this score or a higher one.
func (s *shape) passScores(b leaf, p *place, score uint64) {
	e, at, i := b.entries(), p.at, p.i
	for count, head := b.count(), s.fixed; i < count && s.scoreBits(e[at:]) < score; i++ {
		if n := e[at+head]; n < 0x80 { // as in skip; entries with a score have one string
			at += head + 1 + int(n)
		} else {
			at += s.sizeOfAny(e[at:])
		}
	}
	p.at, p.i = at, i
}

// descendTo is the leaf that has a key, or where it belongs. Where children begin at the same order
// their first entries decide.
func (q *sequence) descendTo(fixed, key []byte) slab.Node {
	h, n, order := q.c.s.h, q.root, q.orderOf(fixed, key)
	for level := h.Level(n); level > 0; level-- {
		b := inner(h.Content(n))
		end := b.pick(h.References(n), order)
		first := end + 1
		switch {
		case end == 0 || b.order(end) != order: // as most often
		case order == 0:
			first = 1
		default:
			first = b.pick(end+1, order-1) + 1
		}
		for first <= end {
			if m := int(uint(first+end) / 2); q.compare(place{node: q.lowest(b.node(m))}, fixed, key) <= 0 {
				first = m + 1
			} else {
				end = m - 1
			}
		}
		q.path[level-1] = step{n, end}
		n = b.node(end)
	}
	q.leaf = n
	h.PrefetchNode(n)
	return n
}

// lowest is the first leaf below a node.
func (q *sequence) lowest(n slab.Node) slab.Node {
	h := q.c.s.h
	for h.Level(n) > 0 {
		n = inner(h.Content(n)).node(0)
	}
	return n
}

// An Iter goes over entries. Nothing of the container may change meanwhile. What its methods return is
// borrowed until the container changes or the keys are unlocked.
//
//	for e := h.All(); e.Next(); {
//		e.Key(), e.Value()
//	}
type Iter struct {
	q       *sequence
	p       place
	rank    int
	left    int
	back    bool
	started bool

	hidesExpired bool // fields of a hash; more stays 0 then

	raw  []byte // the entry, and what stands behind it in its leaf
	more int    // entries behind it in its leaf
}

// iterate is over count entries from a rank on, backwards if back.
func (q *sequence) iterate(rank, count int, back bool) Iter {
	n := q.len()
	if rank < 0 || rank >= n {
		return Iter{}
	}
	if back {
		q.begun = false // it may have changed
		count = min(count, rank+1)
	} else {
		count = min(count, n-rank)
	}
	return Iter{q: q, p: q.place(rank), rank: rank, left: count, back: back}
}

// Next goes to the next entry, at first to the first one, and reports whether there is one.
func (i *Iter) Next() bool {
	if i.left <= 0 {
		return false
	}
	i.left--
	if i.more > 0 && !i.back {
		size := i.q.size(i.raw)
		i.raw = i.raw[size:]
		i.more--
		i.p.at += size
		i.p.i++
		i.rank++
		return true
	}
	if i.hidesExpired {
		return i.skipExpired()
	}
	return i.goOn()
}

// skipExpired is goOn to the next field that has not expired.
func (i *Iter) skipExpired() bool {
	for i.goOn() {
		if i.more = 0; !i.q.c.isExpired(i.Key()) {
			return true
		}
		if i.left == 0 {
			break
		}
		i.left--
	}
	return false
}

// goOn is Next for the first entry, and where another leaf may begin.
func (i *Iter) goOn() bool {
	switch {
	case !i.started:
		i.started = true
	case i.back:
		i.p = i.q.previous(i.p)
		i.rank--
	default:
		i.p = i.q.next(i.p)
		i.rank++
	}
	b := i.q.leafOf(i.p.node)
	i.raw, i.more = b[leafHead+i.p.at:], b.count()-i.p.i-1
	return true
}

// Left is how many entries Next will still go to.
func (i *Iter) Left() int { return i.left }

// Rank is where the entry stands among all of its container, from 0.
func (i *Iter) Rank() int { return i.rank }

// Key is a hash's field, a set's or sorted set's member, a list's element.
func (i *Iter) Key() []byte {
	e := i.raw[i.q.fixed:]
	if n := int(e[0]); n < 0x80 {
		return e[1 : 1+n]
	}
	return i.q.key(i.p)
}

// Value is the value of a hash's field.
func (i *Iter) Value() []byte { return i.q.value(i.p) }

// Score is a sorted set's score.
func (i *Iter) Score() float64 { return scoreOf(i.q.scoreBits(i.raw)) }
