package effects

import (
	"encoding/binary"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// A Batch is a number of records. The memory of large values is pinned until Clear.
type Batch struct {
	s      *Stream
	blocks []*block
	stamps []uint64 // of effects; only where slots are tracked
	record record.Record
}

// NewBatch makes an empty one, for one goroutine.
func (s *Stream) NewBatch() *Batch { return &Batch{s: s} }

// room is the block in which the next record goes, of need bytes and a large value.
func (b *Batch) room(need, large int) *block {
	if n := len(b.blocks); n > 0 {
		last := b.blocks[n-1]
		alone := last.valueBytes > blockValuesMax // a Chunk that large has one record
		if !alone && cap(last.bytes)-len(last.bytes) >= need && (large == 0 || last.valueBytes+int64(large) <= blockValuesMax) {
			return last
		}
	}
	last := b.s.blocks.take(need)
	b.blocks = append(b.blocks, last)
	return last
}

// Put adds a record as it is, and returns how many bytes it has.
func (b *Batch) Put(r *record.Record) (size int) {
	to := b.room(recordRoom+len(r.Key)+len(r.Value), 0)
	from := len(to.bytes)
	to.bytes = record.Append(to.bytes, r)
	to.records++
	return len(to.bytes) - from
}

// Add adds an item as a KindSet of all that it is, and returns how many bytes that takes. It is no container,
// and its value is in memory. The shard is locked.
func (b *Batch) Add(it slab.Item) (size int) {
	r := &b.record
	Describe(r, slab.KindSet, it.Stamp(), it)
	return b.set(r, it)
}

// AddPacked adds a container, or what it has from a place on: the first part, of about most bytes, is a
// KindSet, and the others bear its stamp. next is where the rest begins; nil: that was all. The parts may be
// of different moments, if all that changes from the first on is played after them. The shard is locked.
func (b *Batch) AddPacked(it slab.Item, stamp uint64, from []byte, most int) (next []byte, size int) {
	r := &b.record
	Describe(r, slab.KindSet, stamp, it)
	if from != nil {
		r.Kind = record.KindPart
	}
	r.Type = record.TypePacked
	r.Value, next = it.AppendPacked(nil, from, most)
	size = b.Put(r)
	r.Type, r.Value = 0, nil
	return next, size
}

// All is for AddPacked: more than any container has.
const All = 1 << 50

// set adds a record with the item's value.
func (b *Batch) set(r *record.Record, it slab.Item) (size int) {
	if it.Large() {
		return b.setLarge(r, it)
	}
	both, keyLen := it.KeyValue()
	to := b.room(recordRoom+len(both), 0)
	from := len(to.bytes)
	to.bytes = append(record.AppendFields(to.bytes, r, keyLen, len(both)-keyLen), both...)
	record.Seal(to.bytes[from:])
	to.records++
	return len(to.bytes) - from
}

// setLarge is set for a value that stays where it is, pinned. Who reads the record seals it.
func (b *Batch) setLarge(r *record.Record, it slab.Item) (size int) {
	n := it.ValueLen()
	to := b.room(recordRoom+len(r.Key), n)
	from := len(to.bytes)
	to.bytes = record.AppendHead(to.bytes, r, n)
	to.values = append(to.values, largeValue{from, len(to.bytes), it.Pin()})
	to.valueBytes += int64(n)
	to.records++
	return len(to.bytes) - from + n
}

// effect adds what a change did.
func (b *Batch) effect(e *slab.Effect) (size int) {
	r, it := &b.record, e.Item
	if e.Kind == slab.KindGone {
		*r = record.Record{Kind: record.KindDelete, Stamp: e.Stamp(), DB: uint32(e.DB), Key: e.Change}
		return b.Put(r)
	}
	Describe(r, e.Kind, e.Stamp(), it)
	switch {
	case e.Kind == slab.KindSet && it.IsObject() && (e.Change == nil || len(e.Change) > b.s.packedMost):
		return b.wholeObject(e) // nobody asked when the command began, or it is too much for a record
	case e.Change != nil:
		r.Type, r.Value = record.TypePacked, e.Change
	case e.Kind == slab.KindSet:
		return b.set(r, it)
	case e.Kind == slab.KindEvict && b.s.evicted.Load():
		b.s.describeEvicted(r, it)
	default:
		return b.Put(r)
	}
	size = b.Put(r)
	r.Type, r.Value = 0, nil
	return size
}

// wholeObject adds all of a container, in parts.
func (b *Batch) wholeObject(e *slab.Effect) (size int) {
	for from, first := []byte(nil), true; first || from != nil; first = false {
		next, n := b.AddPacked(e.Item, e.Stamp(), from, b.s.packedMost)
		from, size = next, size+n
	}
	return size
}

// packedMost is how much of a container a record has. A list is not cut: it may have 3 GB.
const packedMost = 256 << 20

// Size is how many bytes the records have.
func (b *Batch) Size() (n int64) {
	for _, to := range b.blocks {
		n += int64(len(to.bytes)) + to.valueBytes
	}
	return n
}

// Full reports whether it is time to write: there is a Chunk, or a large value that is pinned.
func (b *Batch) Full() bool {
	return len(b.blocks) > 1 || len(b.blocks) == 1 && len(b.blocks[0].values) > 0
}

// AppendChunks appends what there is. It is borrowed until Clear.
func (b *Batch) AppendChunks(dst []record.Chunk) []record.Chunk {
	for _, to := range b.blocks {
		dst = append(dst, to.chunk())
	}
	return dst
}

// Clear forgets all, and gives back what was pinned for it.
func (b *Batch) Clear() {
	for _, from := range b.blocks {
		for i := range from.values {
			b.s.store.Release(from.values[i].pinned.Token())
		}
	}
	b.s.blocks.give(b.blocks)
	clear(b.blocks)
	b.blocks, b.stamps = b.blocks[:0], b.stamps[:0]
}

// Describe makes r what an effect says of an item, without its value.
func Describe(r *record.Record, kind slab.Kind, stamp uint64, it slab.Item) {
	r.Kind, r.Stamp, r.DB, r.Key = kinds[kind], stamp, uint32(it.DB()), it.Key()
	r.ExpiryMS, r.CAS, r.Flags, r.Bits = 0, 0, 0, 0
	switch kind {
	case slab.KindSet:
		r.ExpiryMS, r.CAS, r.Flags, r.Bits = it.ExpiresAtMS(), it.ChosenCAS(), it.Flags(), uint32(it.Marks())
	case slab.KindTouch:
		r.ExpiryMS = it.ExpiresAtMS()
	case slab.KindMark:
		r.CAS, r.Bits = it.ChosenCAS(), uint32(it.Marks())
	}
}

// kinds are the records' numbers of the store's kinds.
var kinds = [...]record.Kind{
	slab.KindSet:    record.KindSet,
	slab.KindTouch:  record.KindTouch,
	slab.KindDelete: record.KindDelete,
	slab.KindExpire: record.KindExpire,
	slab.KindEvict:  record.KindEvict,
	slab.KindFlush:  record.KindFlush,
	slab.KindMark:   record.KindMark,
	slab.KindChange: record.KindChange,
	slab.KindPart:   record.KindPart,
}

// Evicted is what the record of an eviction says besides, while somebody wants EvictedItems.
type Evicted struct {
	ValueLen int
	IdleMS   int64
}

func (s *Stream) describeEvicted(r *record.Record, it slab.Item) {
	r.ExpiryMS, r.Flags, r.Bits = it.ExpiresAtMS(), it.Flags(), uint32(it.Marks())
	r.Value = binary.AppendUvarint(binary.AppendUvarint(nil, uint64(it.ValueLen())), uint64(it.IdleMS(s.store.NowMS())))
}

// ParseEvicted is what describes the item of a KindEvict. ok: somebody wanted it then.
func ParseEvicted(r *record.Record) (e Evicted, ok bool) {
	length, n := binary.Uvarint(r.Value)
	if n <= 0 {
		return e, false
	}
	idle, m := binary.Uvarint(r.Value[n:])
	return Evicted{int(length), int64(idle)}, m > 0
}
