package object

import (
	"encoding/binary"

	"github.com/pandabeardb/panda/slab"
)

// What changed in a container, for the log, replicas and snapshots: its type and flags, a byte each, then
// steps. Of a new container, and in a snapshot, the steps make all of it from nothing.
//
//	stepPut      entry           of main: by its key, or of a sorted set its member, whatever was there
//	stepDrop     key             the same
//	stepPutSide, stepDropSide    of a stream's groups
//	stepSplice   index, removed, added, elements      a list: so many elements there, in the place of others
//	stepDropTo   ID              a stream's entries up to there
//	stepHead     a stream's head
//	stepWrite    offset, bytes   a string
//	stepExpire   field, time     a hash field's expiry time; 0: none. stepPut keeps it, and stepDrop removes it
//
// Numbers are varints; strings stand after their length, whole. All but stepSplice and stepWrite may be
// made twice: so a snapshot can have a container in parts while it changes.
//
// A stepSplice that neither removes nor adds is read as the insertion of an empty element: release 0.3.0 wrote
// it that way for some moves between lists.
const (
	stepPut = iota + 1
	stepDrop
	stepPutSide
	stepDropSide
	stepSplice
	stepDropTo
	stepHead
	stepWrite
	stepExpire
)

const changeHead = 2

func appendString(dst, b []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(b))), b...)
}

// appendRecord appends an entry as it is in changes.
func (s *shape) appendRecord(dst []byte, r *record) []byte {
	dst = appendString(append(dst, r.fixed...), r.key)
	if s.strings == 2 {
		dst = appendString(dst, r.value)
	}
	return dst
}

// appendKey appends what an entry is found by: a sorted set's member, without its score.
func (q *sequence) appendKey(dst []byte, p place) []byte {
	if q.keyed {
		return appendString(dst, q.keyIn(p, longOther))
	}
	return append(dst, q.fixedOf(p.node, q.raw(p))...)
}

// put notes a record that was put into a sequence.
func (c *container) put(q *sequence, r *record) {
	c.changed = true
	if c.tells {
		step := byte(stepPut)
		if q == &c.side {
			step = stepPutSide
		}
		c.steps = q.appendRecord(append(c.steps, step), r)
	}
}

// drop removes entries.
func (c *container) drop(q *sequence, p place, count int) {
	c.changed = true
	if c.tells {
		c.tellDrop(q, p, count)
	}
	q.remove(p, count)
}

func (c *container) tellDrop(q *sequence, p place, count int) {
	if q.order == byPlace {
		c.steps = appendSplice(c.steps, q.rank(p), count, 0)
		return
	}
	step := byte(stepDrop)
	if q == &c.side {
		step = stepDropSide
	}
	for i := q.iterate(q.rank(p), count, false); i.Next(); {
		c.steps = q.appendKey(append(c.steps, step), i.p)
	}
}

// spliced records that an element was put into a list, in the place of so many others.
func (c *container) spliced(index, removed int, element []byte) {
	c.changed = true
	if c.tells {
		c.steps = appendString(appendSplice(c.steps, index, removed, 1), element)
	}
}

// appendSplice appends a stepSplice up to its elements.
func appendSplice(dst []byte, index, removed, added int) []byte {
	dst = binary.AppendUvarint(append(dst, stepSplice), uint64(index))
	return binary.AppendUvarint(binary.AppendUvarint(dst, uint64(removed)), uint64(added))
}

// trimmed notes that a stream's entries up to an ID are gone.
func (c *container) trimmed(last ID) {
	c.changed = true
	if c.tells {
		id := last.bytes()
		c.steps = append(append(c.steps, stepDropTo), id[:]...)
	}
}

// change is what to tell of the container; nil: nobody asks.
func (c *container) change() []byte {
	if !c.tells {
		return nil
	}
	if c.kind == TypeStream {
		c.steps = c.stream.append(append(c.steps, stepHead))
	}
	c.steps[0], c.steps[1] = byte(c.kind), c.flags&flagTable
	return c.steps
}

// writeChange is what to tell of bytes that are written into a long string; nil: its value says it all.
func (s *Space) writeChange(length, offset int, b []byte) []byte {
	const short = 1024
	if length < short || !s.store.TellsChanges() {
		return nil
	}
	s.packed = append(s.packed[:0], byte(TypeString), 0, stepWrite)
	s.packed = appendString(binary.AppendUvarint(s.packed, uint64(offset)), b)
	return s.packed
}

// packAll is all of an object; nil: nobody asks.
func (s *Space) packAll(it slab.Item) []byte {
	if !it.IsObject() || !s.store.TellsChanges() {
		return nil
	}
	b, _ := it.AppendPacked(nil, nil, maxPacked)
	return b
}

// maxPacked is more than any container has.
const maxPacked = 1 << 50
