package object

import (
	"encoding/binary"

	"github.com/pandabeardb/panda/slab"
)

// A change describes the modifications of a container for the log, replicas and snapshots. It consists of the type and
// the flags, one byte each, followed by steps. For a new container and in a snapshot, the steps build the container
// from scratch.
//
//	stepPut        entry                      adds or replaces an entry of container.main, by key or sorted set member
//	stepDrop       key                        removes such an entry
//	stepPutSide, stepDropSide                 the same for a stream's groups
//	stepSplice     index, removed, added, elements    replaces a range of a list
//	stepDropTo     ID                         removes a stream's entries up to ID
//	stepHead       a stream's head
//	stepWrite      offset, bytes              overwrites part of a string
//	stepExpire     field, time                a hash field's expiry time; 0: none. stepPut keeps it, and stepDrop removes it
//	stepLength     a string's old length      must come first if the writes lengthen the string, or if there are several
//
// Numbers are varints, and each string is preceded by its length. All steps except stepSplice and those of strings are
// idempotent, so a container other than a list may change while a snapshot copies it in parts.
//
// A stepSplice with no removed and no added elements is read as the insertion of an empty element: release 0.3.0 wrote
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
	stepLength
)

const changeHead = 2

func appendString(dst, b []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(b))), b...)
}

// appendRecord appends an entry in the format of a change.
func (s *shape) appendRecord(dst []byte, r *record) []byte {
	dst = appendString(append(dst, r.fixed...), r.key)
	if s.strings == 2 {
		dst = appendString(dst, r.value)
	}
	return dst
}

// appendKey appends the key that identifies an entry. For a sorted set that is the member without its score.
func (q *sequence) appendKey(dst []byte, p place) []byte {
	if q.keyed {
		return appendString(dst, q.keyIn(p, longOther))
	}
	return append(dst, q.fixedOf(p.node, q.raw(p))...)
}

// countElements records that entries of a sequence have changed. Only those of the main sequence are elements.
func (c *container) countElements(q *sequence, n int) {
	if c.changed = true; q == &c.main {
		c.elements += n
	}
}

// The method `put` records the insertion or replacement of an entry as a step.
func (c *container) put(q *sequence, r *record) {
	c.countElements(q, 1)
	if c.logsSteps {
		step := byte(stepPut)
		if q == &c.side {
			step = stepPutSide
		}
		c.steps = q.appendRecord(append(c.steps, step), r)
	}
}

// drop removes entries, and records the steps.
func (c *container) drop(q *sequence, p place, count int) {
	c.countElements(q, count)
	if c.logsSteps {
		c.logDrop(q, p, count)
	}
	q.remove(p, count)
}

func (c *container) logDrop(q *sequence, p place, count int) {
	if q.order == byPlace {
		c.steps = appendSplice(c.steps, q.rank(p), count, 0)
		return
	}
	step := byte(stepDrop)
	if q == &c.side {
		step = stepDropSide
	}
	most := c.s.shared.changeMax
	if max(count, c.elements) > q.len()-count { // fewer entries remain than the command has changed, so they are cheaper to log
		most /= 4
	}
	for i := q.iterate(q.rank(p), count, false); i.Next(); {
		if c.steps = q.appendKey(append(c.steps, step), i.p); len(c.steps) > most {
			c.logsSteps, c.steps = false, nil // a short request can remove gigabytes, which must not be copied to the heap
			return
		}
	}
}

// The method `spliced` records that an element was inserted into a list. The parameter `removed` is the number of
// elements that the new element replaced.
func (c *container) spliced(index, removed int, element []byte) {
	c.countElements(&c.main, 1)
	if c.logsSteps {
		c.steps = appendString(appendSplice(c.steps, index, removed, 1), element)
	}
}

// appendSplice appends a stepSplice without its elements.
func appendSplice(dst []byte, index, removed, added int) []byte {
	dst = binary.AppendUvarint(append(dst, stepSplice), uint64(index))
	return binary.AppendUvarint(binary.AppendUvarint(dst, uint64(removed)), uint64(added))
}

// The method `trimmed` records that a stream's entries up to an ID were removed.
func (c *container) trimmed(last ID) {
	c.changed = true
	if c.logsSteps {
		id := last.bytes()
		c.steps = append(append(c.steps, stepDropTo), id[:]...)
	}
}

// change returns the container's recorded change, or nil if changes are not logged or the change was too large.
func (c *container) change() []byte {
	if !c.logsSteps {
		return nil
	}
	if c.kind == TypeStream {
		c.steps = c.stream.append(append(c.steps, stepHead))
	}
	c.steps[0], c.steps[1] = byte(c.kind), c.flags&flagTable
	return c.steps
}

// writeChange returns the change for writes into a long string, or nil if the whole value should be logged instead.
func (s *Space) writeChange(length int, patches []slab.Patch) []byte {
	const short = 1024
	if length < short || !s.store.LogsChanges() {
		return nil
	}
	s.packed = append(s.packed[:0], byte(TypeString), 0)
	if len(patches) > 1 || slab.PatchedLen(0, patches) > length {
		if s.store.PeersNeedWholeStrings() {
			return nil
		}
		s.packed = binary.AppendUvarint(append(s.packed, stepLength), uint64(length))
	}
	for _, p := range patches {
		if len(p.Bytes) > length {
			return nil
		}
		s.packed = appendString(binary.AppendUvarint(append(s.packed, stepWrite), uint64(p.Offset)), p.Bytes)
	}
	return s.packed
}

// packAll serializes a whole object. It returns nil for a string, or if changes are not logged.
func (s *Space) packAll(it slab.Item) []byte {
	if !it.IsObject() || !s.store.LogsChanges() {
		return nil
	}
	b, _ := it.AppendPacked(nil, nil, maxPacked)
	return b
}

// maxPacked exceeds the size of any container.
const maxPacked = 1 << 50
