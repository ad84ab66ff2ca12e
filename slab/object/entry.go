package object

import (
	"encoding/binary"

	"github.com/pandabeardb/panda/slab"
)

// A stream entry is stored as one string, which omits the data that is in the stream's head:
//
//	how     1   name list (3 bits), size code of seq (2), size code of ms (3)
//	ms          little-endian; relative to the stream's base, or to 1970 if it has 8 bytes
//	seq         little-endian
//	fields      if the names match one of the stream's lists, only the values, the last without its length;
//	            otherwise alternating names and values
//
// In memory, a stream's head has three more fields after its persisted part:
//
//	base    8   the milliseconds of the stream's first entry
//	size    2   of the lists
//	lists       the name lists, each preceded by its length
const (
	baseAt    = streamHeadAt + streamHeadSize
	listsAt   = baseAt + 8 + 2
	listsMax  = 7    // the largest number that fits in 3 bits
	listsSize = 1000 // longer lists would not save memory

	howSize    = 1
	entryExtra = howSize + 8 + 8
)

// The size in bytes of a number, for each size code.
var (
	msSizes  = [8]int{0, 1, 2, 3, 4, 5, 6, 8}
	seqSizes = [4]int{0, 1, 2, 8}
)

// sizeIn returns the index of the first size that can hold v.
func sizeIn(sizes []int, v uint64) (i int) {
	for i < len(sizes)-1 && v>>(8*sizes[i]) != 0 {
		i++
	}
	return i
}

func appendLow(dst []byte, v uint64, size int) []byte {
	for range size {
		dst = append(dst, byte(v))
		v >>= 8
	}
	return dst
}

func low(b []byte) (v uint64) {
	for i := len(b) - 1; i >= 0; i-- {
		v = v<<8 | uint64(b[i])
	}
	return v
}

func (c *container) base() uint64      { return binary.LittleEndian.Uint64(c.v[baseAt:]) }
func (c *container) listsLen() int     { return int(binary.LittleEndian.Uint16(c.v[baseAt+8:])) }
func (c *container) lists() []byte     { return c.v[listsAt:][:c.listsLen()] }
func (c *container) setListsLen(n int) { binary.LittleEndian.PutUint16(c.v[baseAt+8:], uint16(n)) }

// pack encodes an entry for storage, in a buffer of the Space.
func (c *container) pack(id ID, fields []byte) ([]byte, error) {
	if c.v == nil {
		if err := c.resize(listsAt + leafHead + min(len(fields), packedMax) + entryExtra); err != nil {
			return nil, err
		}
	}
	if c.main.len() == 0 {
		c.setListsLen(0)
		c.small().set(0, 0)
		binary.LittleEndian.PutUint64(c.v[baseAt:], id.MS)
	}
	list, ms := c.listOf(fields), id.MS-c.base()
	msSize, seqSize := sizeIn(msSizes[:], ms), sizeIn(seqSizes[:], id.Seq)
	if msSizes[msSize] == 8 {
		ms = id.MS
	}
	b := append(c.s.entry[:0], byte(list<<5|seqSize<<3|msSize))
	b = appendLow(appendLow(b, ms, msSizes[msSize]), id.Seq, seqSizes[seqSize])
	if list == 0 {
		b = append(b, fields...)
	} else {
		b = appendValues(b, fields)
	}
	if len(b) <= inlineMax {
		c.s.entry = b
	}
	return b, nil
}

// appendValues appends the values of fields. Each value except the last is preceded by its length.
func appendValues(dst, fields []byte) []byte {
	for {
		n, size := length(fields)
		fields = fields[size+n:]
		if n, size = length(fields); size+n == len(fields) {
			return append(dst, fields[size:]...)
		}
		dst = append(dst, fields[:size+n]...)
		fields = fields[size+n:]
	}
}

// appendNames appends the names of fields, each preceded by its length.
func appendNames(dst, fields []byte) []byte {
	for len(fields) > 0 {
		n, size := length(fields)
		dst = append(dst, fields[:size+n]...)
		fields = fields[size+n:]
		n, size = length(fields)
		fields = fields[size+n:]
	}
	return dst
}

// listOf returns the number (from 1) of the stream's list that matches the names in `fields`. If none matches, listOf
// adds a list, or returns 0 if there is no room.
func (c *container) listOf(fields []byte) (list int) {
	for lists := c.lists(); len(lists) > 0; {
		list++
		n, size := length(lists)
		if haveNames(fields, lists[size:][:n]) {
			return list
		}
		lists = lists[size+n:]
	}
	if list == listsMax || len(fields) == 0 || len(fields) > inlineMax {
		return 0
	}
	names := appendNames(c.s.entry[:0], fields)
	c.s.entry = names
	at, size := c.leafAt(), lengthSize(len(names))+len(names)
	if c.listsLen()+size > listsSize {
		return 0
	}
	used := leafHead + c.small().used()
	if at+used+size > len(c.v) && c.resize(at+used+size) != nil {
		return 0
	}
	copy(c.v[at+size:], c.v[at:at+used])
	copy(c.v[at+binary.PutUvarint(c.v[at:], uint64(len(names))):], names)
	c.setListsLen(c.listsLen() + size)
	return list + 1
}

func haveNames(fields, names []byte) bool {
	for len(fields) > 0 && len(names) > 0 {
		n, size := length(names)
		if size += n; size > len(fields) || string(fields[:size]) != string(names[:size]) {
			return false
		}
		fields, names = fields[size:], names[size:]
		n, size = length(fields)
		fields = fields[size+n:]
	}
	return len(fields) == 0 && len(names) == 0
}

// areFields reports whether bytes from a file are well-formed pairs of names and values.
func areFields(b []byte) bool {
	r, count := reader{rest: b}, 0
	for ; len(r.rest) > 0 && !r.damaged; count++ {
		r.string()
	}
	return !r.damaged && count%2 == 0
}

// idIn returns the ID of a packed entry, and the offset of its fields.
func (c *container) idIn(b []byte) (id ID, size int) {
	how := b[0]
	ms, seq := msSizes[how&7], seqSizes[how>>3&3]
	if id.MS = low(b[howSize:][:ms]); ms != 8 {
		id.MS += c.base()
	}
	id.Seq = low(b[howSize+ms:][:seq])
	return id, howSize + ms + seq
}

// fieldsIn returns the fields of a packed entry.
func (c *container) fieldsIn(b []byte) Fields {
	_, at := c.idIn(b)
	f := Fields{rest: b[at:]}
	lists := c.lists()
	for list := int(b[0] >> 5); list > 0; list-- {
		n, size := length(lists)
		f.names, f.named = lists[size:][:n], true
		lists = lists[size+n:]
	}
	return f
}

// idAt returns the ID of entry e in leaf n. If n is 0, e is in the item's leaf or in a buffer of the Space. idAt reads
// only the first piece of a long string.
func (q *sequence) idAt(n slab.Node, e []byte) ID {
	size, at := length(e)
	if e = e[at:]; size > inlineMax {
		i, s := int(binary.LittleEndian.Uint16(e)), q.c.s
		long := slab.Node(0)
		if n == 0 {
			long = s.longs[i]
		} else {
			long = s.h.Reference(n, i)
		}
		e = s.h.Content(q.lowest(long))
	}
	id, _ := q.c.idIn(e)
	return id
}

// fixedOf returns the fixed part of the sort key of entry e in leaf n. The result is borrowed until the next call.
func (q *sequence) fixedOf(n slab.Node, e []byte) []byte {
	switch {
	case q.ids:
		q.id = q.idAt(n, e).bytes()
		return q.id[:]
	case q.fixed == shortScore:
		binary.BigEndian.PutUint64(q.id[:], q.scoreBits(e))
		return q.id[:scoreSize]
	}
	return e[:q.fixed]
}
