package object

import (
	"encoding/binary"
	"slices"

	"github.com/pandabeardb/panda/slab"
)

// A long string is stored in its own tree of nodes, all of which are full except the last. The tree's leaves have no
// header, and its inner nodes count bytes instead of entries. The parent of the tree's root is the leaf that holds the
// string's entry, and that leaf refers to the root.

// piecesMax is the maximum number of children in an inner node of a long string.
const piecesMax = (slab.MaxContent - slab.ChildrenAt) / slab.ChildSize

// storeLong stores a string in nodes, and returns the root, or 0 if there is no memory.
func (q *sequence) storeLong(b []byte) slab.Node {
	span, level := slab.MaxContent, uint8(0)
	for len(b) > span {
		span *= piecesMax
		level++
	}
	n := q.storePiece(b, level, span)
	if n != 0 {
		q.bytes += len(b)
	}
	return n
}

// storePiece stores b in a subtree that has room for `span` bytes.
func (q *sequence) storePiece(b []byte, level uint8, span int) slab.Node {
	l, h := &q.c.l, q.c.s.h
	if level == 0 {
		n := l.NewNode(q.c.id, 0, len(b), q.c.evictable)
		if n != 0 {
			h.SetReferences(n, 0)
			copy(h.Content(n), b)
		}
		return n
	}
	span /= piecesMax
	pieces := (len(b) + span - 1) / span
	n := l.NewNode(q.c.id, level, slab.ChildrenAt+pieces*slab.ChildSize, q.c.evictable)
	if n == 0 {
		return 0
	}
	h.SetReferences(n, 0)
	for i := range pieces {
		piece := b[i*span : min(len(b), (i+1)*span)]
		c := q.storePiece(piece, level-1, span)
		if c == 0 {
			h.FreeTree(n)
			return 0
		}
		h.SetReferences(n, i+1)
		inner(h.Content(n)).set(i, child{c, len(piece), 0})
		h.SetParent(c, n)
	}
	return n
}

// The Space's buffers for long strings: two for results, and one for comparisons.
const (
	longKey = iota
	longValue
	longOther
	longMemories
)

func (s *Space) readLong(n slab.Node, size, memory int) []byte {
	s.long[memory] = s.appendLong(slices.Grow(s.long[memory][:0], size), n, size)
	return s.long[memory]
}

func (s *Space) appendLong(dst []byte, n slab.Node, size int) []byte {
	if s.h.Level(n) == 0 {
		return append(dst, s.h.Content(n)[:size]...)
	}
	b := inner(s.h.Content(n))
	for i := range s.h.References(n) {
		dst = s.appendLong(dst, b.node(i), b.count(i))
	}
	return dst
}

// longAt reads a long string of an entry in leaf n. b starts with the string's reference number.
func (c *container) longAt(n slab.Node, b []byte, size, memory int) []byte {
	return c.s.readLong(c.s.h.Reference(n, int(binary.LittleEndian.Uint16(b))), size, memory)
}

// gatherLongs collects long strings in Space.longs. It first adds those of leaf n, unless n is 0. It then stores the
// long strings of r in new nodes, and adds them too. It returns false if there is no memory.
func (q *sequence) gatherLongs(n slab.Node, r *record) bool {
	s := q.c.s
	s.longs = s.longs[:0]
	if n != 0 {
		for i := range s.h.References(n) {
			s.longs = append(s.longs, s.h.Reference(n, i))
		}
	}
	s.fresh = len(s.longs)
	s.freshBytes = 0
	for _, b := range [...][]byte{r.key, r.value} {
		if len(b) <= inlineMax {
			continue
		}
		long := q.storeLong(b)
		if long == 0 {
			q.dropFresh()
			return false
		}
		s.longs = append(s.longs, long)
		s.freshBytes += len(b)
	}
	return true
}

// dropFresh frees the long strings of a record that could not be inserted.
func (q *sequence) dropFresh() {
	s := q.c.s
	for _, n := range s.longs[s.fresh:] {
		s.h.FreeTree(n)
	}
	q.bytes -= s.freshBytes
	s.longs, s.freshBytes = s.longs[:s.fresh], 0
}

// keepLongs makes a leaf the parent of its long strings again.
func (q *sequence) keepLongs(n slab.Node) {
	h := q.c.s.h
	for i := range h.References(n) {
		if long := h.Reference(n, i); long != 0 {
			h.SetParent(long, n)
		}
	}
}

// dropLongs frees the long strings of the entry at p.
func (q *sequence) dropLongs(p place) {
	h, e := q.c.s.h, q.raw(p)
	at := q.fixed
	for range q.strings {
		n, size := length(e[at:])
		at += size
		if n > inlineMax {
			i := int(binary.LittleEndian.Uint16(e[at:]))
			h.FreeTree(h.Reference(p.node, i))
			h.SetReference(p.node, i, 0)
			q.bytes -= n
		}
		at += stored(n)
	}
}

// makeLeaf creates a leaf of at least `room` bytes from packed entries. The entries refer to their long strings by
// index into Space.longs. makeLeaf returns 0 if there is no memory.
func (q *sequence) makeLeaf(entries []byte, count, room int) slab.Node {
	s, longs := q.c.s, 0
	if len(s.longs) > 0 {
		longs = q.eachLong(entries, func([]byte) {})
	}
	least := leafHead + len(entries) + 8*longs
	if least > slab.MaxContent { // possible only if the hashes of the entries collide
		return 0
	}
	n := q.newNode(0, min(least+max(room-len(entries), 0), slab.MaxContent))
	if n == 0 {
		return 0
	}
	b := leaf(s.h.Content(n))
	b.set(count, len(entries))
	copy(b[leafHead:], entries)
	s.h.SetReferences(n, longs)
	if longs > 0 {
		i := 0
		q.eachLong(b.entries(), func(at []byte) {
			long := s.longs[binary.LittleEndian.Uint16(at)]
			binary.LittleEndian.PutUint16(at, uint16(i))
			s.h.SetReference(n, i, long)
			s.h.SetParent(long, n)
			i++
		})
	}
	return n
}

// eachLong calls f with the reference number of each long string, and returns the number of long strings.
func (q *sequence) eachLong(b []byte, f func(at []byte)) (count int) {
	for at := 0; at < len(b); {
		at += q.fixed
		for range q.strings {
			n, size := length(b[at:])
			at += size
			if n > inlineMax {
				f(b[at:])
				count++
			}
			at += stored(n)
		}
	}
	return count
}

// newNode allocates a node for the container, or returns 0 if there is no memory.
func (q *sequence) newNode(level uint8, content int) slab.Node {
	n := q.c.l.NewNode(q.c.id, level, content, q.c.evictable)
	if n != 0 {
		q.bytes += q.c.s.h.NodeBytes(n)
	}
	return n
}

func (q *sequence) freeNode(n slab.Node) {
	if n != 0 {
		q.bytes -= q.c.s.h.NodeBytes(n)
		q.c.s.h.FreeNode(n)
	}
}
