package object

import (
	"bytes"
	"cmp"
	"encoding/binary"
)

// shape describes the entries of a sequence. An entry has a fixed-size part followed by strings, each preceded by its
// length as a varint. A string longer than inlineMax is replaced by an index into its leaf's list of references.
type shape struct {
	fixed   int // bytes
	strings int
	keyed   bool // the first string is part of the lookup key
	order   order
	ids     bool // a stream's entries, whose IDs are packed: see entry.go
}

// order defines how a sequence sorts its entries.
type order uint8

const (
	byPlace order = iota // by insertion position
	byHash               // by the key's hash; in insertion order within a leaf
	byKey                // by the fixed part, then the key
)

var (
	hashShape   = shape{0, 2, true, byHash, false}   // field, value
	setShape    = shape{0, 1, true, byHash, false}   // member
	scoreShape  = shape{8, 1, true, byKey, false}    // score, member: see score.go
	memberShape = shape{8, 1, true, byHash, false}   // the same, to find a member's score
	listShape   = shape{0, 1, false, byPlace, false} // element
	streamShape = shape{0, 1, false, byKey, true}    // ID, fields
	groupShape  = shape{0, 2, true, byKey, false}    // see group.go
)

const (
	// inlineMax is the longest string stored in a leaf. It ensures that both halves of a split leaf fit in a node.
	inlineMax = 8000
	// longSize is the size of the reference number that replaces a longer string.
	longSize = 2
	// maxString is Redis's proto-max-bulk-len, the longest string that a client can send.
	maxString = 512 << 20
)

// length decodes a string's length, and returns it with the size of its encoding.
func length(b []byte) (n, size int) {
	if b[0] < 0x80 {
		return int(b[0]), 1
	}
	if b[1] < 0x80 {
		return int(b[0]&0x7f) | int(b[1])<<7, 2
	}
	v, size := binary.Uvarint(b)
	return int(v), size
}

func lengthSize(n int) (size int) {
	for size = 1; n >= 0x80; size++ {
		n >>= 7
	}
	return size
}

// `stored` returns the number of bytes that a string of length n takes in an entry.
func stored(n int) int {
	if n > inlineMax {
		return longSize
	}
	return n
}

// size returns the size of the entry at the start of b.
func (s *shape) size(b []byte) int {
	if n := b[s.fixed]; n < 0x80 && s.strings == 1 {
		return s.fixed + 1 + int(n)
	}
	return s.sizeOfAny(b)
}

// shortPair returns the strings of an entry that has two and no fixed part. ok is false unless each length takes one byte.
func shortPair(e []byte) (key, value []byte, ok bool) {
	n := int(e[0])
	if n >= 0x80 || e[1+n] >= 0x80 {
		return nil, nil, false
	}
	return e[1 : 1+n], e[2+n:][:e[1+n]], true
}

func (s *shape) sizeOfAny(b []byte) int {
	if s.strings == 2 {
		if key, value, ok := shortPair(b); ok {
			return 2 + len(key) + len(value)
		}
	}
	n, size := length(b[s.fixed:])
	at := s.fixed + size + stored(n)
	if s.strings == 2 {
		n, size = length(b[at:])
		at += size + stored(n)
	}
	return at
}

// skip returns the total size of the next `count` entries. It is used to find the tail of a queue, so it has a fast
// path for short strings.
func (s *shape) skip(b []byte, count int) (at int) {
	head, single := s.fixed, s.strings == 1
	if count > 1 && single && b[head] < 0x80 {
		// While the lengths are equal, the next offset does not depend on a load, so the processor reads many entries at once.
		for n, stride := b[head], head+1+int(b[head]); count > 0 && b[at+head] == n; count-- {
			at += stride
		}
	}
	for range count {
		if n := b[at+head]; n < 0x80 && single { // this duplicates shape.size, which is too large to be inlined
			at += head + 1 + int(n)
		} else {
			at += s.sizeOfAny(b[at:])
		}
	}
	return at
}

// A record is an entry before it is packed.
type record struct {
	fixed      []byte // a score, or a stream entry's ID
	key, value []byte // value is used only by shapes with two strings
}

func (s *shape) recordSize(r *record) int {
	n := s.fixed + lengthSize(len(r.key)) + stored(len(r.key))
	if s.strings == 2 {
		n += lengthSize(len(r.value)) + stored(len(r.value))
	}
	return n
}

func (r *record) isLong() bool { return len(r.key) > inlineMax || len(r.value) > inlineMax }

// write packs a record into b, which must have room. The record's long strings get the reference numbers `first` and
// `first+1`.
func (s *shape) write(b []byte, r *record, first int) {
	at := copy(b[:s.fixed], r.fixed)
	at, first = writeString(b, at, r.key, first)
	if s.strings == 2 {
		writeString(b, at, r.value, first)
	}
}

func writeString(b []byte, at int, v []byte, reference int) (end, next int) {
	if len(v) < 0x80 {
		b[at] = byte(len(v))
		at++
	} else {
		at += binary.PutUvarint(b[at:], uint64(len(v)))
	}
	if len(v) > inlineMax {
		binary.LittleEndian.PutUint16(b[at:], uint16(reference))
		return at + longSize, reference + 1
	}
	return at + copy(b[at:], v), reference
}

// orderOf returns a key's order: the 64-bit sort key that represents it in inner nodes.
func (q *sequence) orderOf(fixed, key []byte) uint64 {
	switch {
	case q.order == byHash:
		return q.c.s.h.HashOf(key)
	case q.order == byPlace:
		return 0
	case len(fixed) > 0:
		return binary.BigEndian.Uint64(fixed)
	case len(key) >= 8:
		return binary.BigEndian.Uint64(key)
	}
	var b [8]byte
	copy(b[:], key)
	return binary.BigEndian.Uint64(b[:])
}

// compare compares the entry at p with the given fixed part and key.
func (q *sequence) compare(p place, fixed, key []byte) int {
	e := q.raw(p)
	if q.ids {
		return q.idAt(p.node, e).compare(idOf(fixed))
	}
	if q.fixed > 0 {
		if c := cmp.Compare(q.scoreBits(e), binary.BigEndian.Uint64(fixed)); c != 0 {
			return c
		}
	}
	if !q.keyed {
		return 0
	}
	return bytes.Compare(q.keyIn(p, longOther), key)
}
