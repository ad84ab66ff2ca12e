package object

import (
	"encoding/binary"
	"math/bits"

	"github.com/pandabeardb/panda/slab"
)

// A sequence holds a container's entries in order, either in its item or in a counted tree of nodes.
type sequence struct {
	shape
	c      *container
	inTree bool
	root   slab.Node // 0 if the tree is empty
	count  int       // entries in the tree
	bytes  int       // memory of its nodes

	// The cached path from the root to the leaf that was used last.
	path [depthMax]step
	leaf slab.Node // 0 if path is invalid

	// The cached entry offsets of one leaf, for backward iteration.
	begins   []uint16
	beginsOf slab.Node
	begun    bool // sequence.begins is valid for the leaf in beginsOf, where 0 means the item's leaf

	id [idSize]byte // the buffer that fixedOf returns
}

// step is a child of an inner node.
type step struct {
	node slab.Node
	i    int
}

// depthMax is enough for 2^32 entries in nodes that are nearly empty.
const depthMax = 9

// place is the position of an entry or an insertion point. It is valid until the sequence changes.
type place struct {
	node slab.Node // 0 means the item's leaf
	at   int       // byte offset in the leaf
	i    int       // index in the leaf
}

func (q *sequence) len() int {
	if q.inTree {
		return q.count
	}
	return q.c.small().count()
}

// leafOf returns the leaf of a node, or the item's leaf if n is 0.
func (q *sequence) leafOf(n slab.Node) leaf {
	if n == 0 {
		return q.c.small()
	}
	return leaf(q.c.s.h.Content(n))
}

func (q *sequence) raw(p place) []byte { return q.leafOf(p.node)[leafHead+p.at:] }

// key returns an entry's first string, in the buffer meant for results.
func (q *sequence) key(p place) []byte { return q.keyIn(p, longKey) }

// keyIn returns an entry's first string. It reads a long string into the given buffer of Space.long.
func (q *sequence) keyIn(p place, memory int) []byte {
	e := q.raw(p)
	n, size := length(e[q.fixed:])
	if n > inlineMax {
		return q.c.longAt(p.node, e[q.fixed+size:], n, memory)
	}
	return e[q.fixed+size:][:n]
}

// value returns an entry's second string.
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

// place returns the position of a rank. Rank len() is the end.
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
		} else if rank >= below/2 { // search from the right, which is fast for the tail of a queue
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

// The method `within` returns the position of entry i in a leaf.
func (q *sequence) within(n slab.Node, i int) place {
	b := q.leafOf(n)
	if i == b.count() {
		return place{n, b.used(), i}
	}
	return place{n, q.skip(b[leafHead:], i), i}
}

// The method `trace` caches the path from the root to leaf n.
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

// rank returns the number of entries before p.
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

// next returns the position after p.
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

// previous returns the position before p. p must not be the first position.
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

// The method `beside` returns the next leaf if `by` is 1, or the previous leaf if it is -1. It returns 0 if there is no
// such leaf.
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

// find looks up the entry with the given key. If there is none, p is a valid insertion point in a hash-ordered sequence.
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

// findShort searches packed entries for a key whose length takes one byte. It returns the key's position, or the end.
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

// lastBytes returns the last two bytes of a key's packed form, which is the length followed by the key. Keys differ most
// often at their ends.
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

// nextCandidate skips single-string entries that cannot match the key. It stops at an entry with a long string. When an
// entry's length equals the key's, the next offset is computed from the key's length instead of from a memory load, so
// the processor can read many entries at once.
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

// nextCandidatePair is like nextCandidate, but for entries that have a key and a value.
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

// descend returns the leaf whose range includes the given order (see orderOf).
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

// pick returns the last of n children that begins at or before `order`. The first child has no lower bound.
func (b inner) pick(n int, order uint64) int {
	first := 0
	for n > 1 { // branch-free, because half of the branches would be mispredicted
		half := n / 2
		_, above := bits.Sub64(order, binary.LittleEndian.Uint64(b[slab.ChildrenAt+(first+half)*slab.ChildSize+childOrder:]), 0)
		first += half & (int(above) - 1)
		n -= half
	}
	return first
}

// seek searches a sorted sequence for the first entry that is not less than the given fixed part and key. It reports
// whether that entry is an exact match. It may return the end of a leaf instead of the start of the next leaf.
func (q *sequence) seek(fixed, key []byte) (p place, same bool) {
	if q.inTree {
		if q.root == 0 {
			return place{}, false
		}
		p.node = q.descendTo(fixed, key)
	}
	b := q.leafOf(p.node)
	switch {
	case q.fixed > 0:
		q.passScores(b, &p, binary.BigEndian.Uint64(fixed))
	case q.ids:
		p.at, p.i = q.c.passIDs(b.entries(), idOf(fixed))
	case q.strings == 2:
		p.at, p.i = passKeys(b.entries(), key)
	}
	for count := b.count(); p.i < count; p.i++ {
		if c := q.compare(p, fixed, key); c >= 0 {
			return p, c == 0
		}
		p.at += q.size(b[leafHead+p.at:])
	}
	return p, false
}

// passKeys skips the entries of two strings whose keys are less than `key`. It stops early at a string of 128 bytes or more.
func passKeys(e, key []byte) (at, i int) {
	for ; at < len(e); i++ {
		k, v, ok := shortPair(e[at:])
		if !ok || string(k) >= string(key) {
			break
		}
		at += 2 + len(k) + len(v)
	}
	return at, i
}

// passIDs skips stream entries whose IDs are less than id. It decodes only every eighth ID, so it may stop early.
func (c *container) passIDs(e []byte, id ID) (at, i int) {
	for next, n := 0, 1; next < len(e) && e[next] < 0x80; n++ {
		entry := e[next+1:]
		if next += 1 + int(e[next]); n%8 == 0 {
			if found, _ := c.idIn(entry); !found.Less(id) {
				break
			}
			at, i = next, n
		}
	}
	return at, i
}

// passScores advances p within a leaf, to the first entry that has at least the given score.
func (s *shape) passScores(b leaf, p *place, score uint64) {
	e, at, i := b.entries(), p.at, p.i
	for count, head := b.count(), s.fixed; i < count && s.scoreBits(e[at:]) < score; i++ {
		if n := e[at+head]; n < 0x80 { // the same fast path as in skip; entries with a score have only one string
			at += head + 1 + int(n)
		} else {
			at += s.sizeOfAny(e[at:])
		}
	}
	p.at, p.i = at, i
}

// descendTo returns the leaf that holds a key, or into which the key would be inserted. If several children begin at
// the same order, it compares their first entries.
func (q *sequence) descendTo(fixed, key []byte) slab.Node {
	h, n, order := q.c.s.h, q.root, q.orderOf(fixed, key)
	for level := h.Level(n); level > 0; level-- {
		b := inner(h.Content(n))
		end := b.pick(h.References(n), order)
		first := end + 1
		switch {
		case end == 0 || b.order(end) != order: // the common case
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

// lowest returns the first leaf below a node.
func (q *sequence) lowest(n slab.Node) slab.Node {
	h := q.c.s.h
	for h.Level(n) > 0 {
		n = inner(h.Content(n)).node(0)
	}
	return n
}

// An Iter iterates over entries. The container must not change during the iteration. The results of the Iter's methods
// are borrowed until the container changes or the keys are unlocked.
//
// In a hot loop, declare the Iter before the loop. Go copies a variable of the for clause in every iteration.
//
//	e := h.All()
//	for e.Next() {
//		e.Key(), e.Value()
//	}
type Iter struct {
	q       *sequence
	p       place
	rank    int
	left    int
	back    bool
	started bool

	hidesExpired bool // skip expired hash fields; if set, the field `more` stays 0

	raw  []byte // the leaf's bytes from the current entry on
	more int    // number of entries in the leaf after the current one
}

// iterate returns an Iter over `count` entries, starting at a rank. It iterates backwards if `back` is true.
func (q *sequence) iterate(rank, count int, back bool) Iter {
	n := q.len()
	if rank < 0 || rank >= n {
		return Iter{}
	}
	if back {
		q.begun = false // the cached offsets may be stale
		count = min(count, rank+1)
	} else {
		count = min(count, n-rank)
	}
	return Iter{q: q, p: q.place(rank), rank: rank, left: count, back: back}
}

// Next advances to the next entry, and reports whether there is one. It must be called before the first entry is read.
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

// skipExpired is like goOn, but advances to the next field that has not expired.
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

// goOn is the slow path of Next, for the first entry, leaf boundaries and backward iteration.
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

// Left returns the number of remaining entries.
func (i *Iter) Left() int { return i.left }

// Rank returns the entry's zero-based position in its container.
func (i *Iter) Rank() int { return i.rank }

// Key returns the hash field, set member or list element.
func (i *Iter) Key() []byte {
	e := i.raw[i.q.fixed:]
	if n := int(e[0]); n < 0x80 {
		return e[1 : 1+n]
	}
	return i.q.key(i.p)
}

// Value returns the value of a hash field.
func (i *Iter) Value() []byte {
	if _, value, ok := shortPair(i.raw); ok {
		return value
	}
	return i.q.value(i.p)
}

// Score returns the score of a sorted set member.
func (i *Iter) Score() float64 { return scoreOf(i.q.scoreBits(i.raw)) }
