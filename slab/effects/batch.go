package effects

import (
	"encoding/binary"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// A Batch collects records. It keeps large values pinned until Clear.
type Batch struct {
	s      *Stream
	blocks []*block
	stamps []uint64 // the stamps of its effects, if slots are tracked
	record record.Record
}

// NewBatch returns an empty Batch, for use by one goroutine.
func (s *Stream) NewBatch() *Batch { return &Batch{s: s} }

// room returns a block with space for a record of `need` bytes and a pinned value of `large` bytes.
func (b *Batch) room(need, large int) *block {
	if n := len(b.blocks); n > 0 {
		last := b.blocks[n-1]
		alone := last.valueBytes > blockValuesMax // a Chunk of this size holds only one record
		if !alone && cap(last.bytes)-len(last.bytes) >= need && (large == 0 || last.valueBytes+int64(large) <= blockValuesMax) {
			return last
		}
	}
	last := b.s.blocks.take(need)
	b.blocks = append(b.blocks, last)
	return last
}

// Put adds a record unchanged, and returns its encoded size.
func (b *Batch) Put(r *record.Record) (size int) {
	to := b.room(recordRoom+len(r.Key)+len(r.Value), 0)
	from := len(to.bytes)
	to.bytes = record.Append(to.bytes, r)
	to.records++
	return len(to.bytes) - from
}

// Add adds a whole item as a KindSet, and returns the record's size. The item must be a string in memory, and its shard
// must be locked.
func (b *Batch) Add(it slab.Item) (size int) {
	r := &b.record
	Describe(r, slab.KindSet, it.Stamp(), it)
	return b.set(r, it)
}

// AddPacked adds one part of a container. The part begins at the position `from`, and its size is about `most` bytes.
// The first part is a KindSet, and later parts carry the same stamp. The result `next` is the position of the following
// part, or nil after the last. If slab.Item.MayChangeBetweenParts, the lock may be released between parts, provided
// that all changes since the first part are replayed after the last part. The shard is locked.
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

// setLarge is like set, but pins a large value instead of copying it. block.chunk computes the checksum later.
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

// effect adds the record for an effect.
func (b *Batch) effect(e *slab.Effect) (size int) {
	r, it := &b.record, e.Item
	if e.Kind == slab.KindGone {
		*r = record.Record{Kind: record.KindDelete, Stamp: e.Stamp(), DB: uint32(e.DB), Key: e.Change}
		return b.Put(r)
	}
	Describe(r, e.Kind, e.Stamp(), it)
	switch {
	case e.Kind == slab.KindSet && it.IsObject() && (e.Change == nil || len(e.Change) > b.s.packedMost):
		return b.AddWhole(it, e.Stamp()) // changes were not being logged when the command began, or they do not fit in one record
	case len(e.Change) > changePartsMax*b.s.packedMost && it.IsObject():
		return b.AddWhole(it, e.Stamp()) // a change cannot be split, but its result can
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

// AddWhole adds a whole container, in as many parts as necessary. The shard is locked.
func (b *Batch) AddWhole(it slab.Item, stamp uint64) (size int) {
	for from, first := []byte(nil), true; first || from != nil; first = false {
		next, n := b.AddPacked(it, stamp, from, b.s.packedMost)
		from, size = next, size+n
	}
	return size
}

// packedMost is the maximum size of one part of a container.
const packedMost = 256 << 20

// changePartsMax is the maximum size of a container's change, in units of packedMost.
const changePartsMax = slab.ChangeBytesMax / packedMost

// Size returns the total size of the records in bytes.
func (b *Batch) Size() (n int64) {
	for _, to := range b.blocks {
		n += int64(len(to.bytes)) + to.valueBytes
	}
	return n
}

// Full reports whether the batch should be written, because it has a complete Chunk or a pinned value.
func (b *Batch) Full() bool {
	return len(b.blocks) > 1 || len(b.blocks) == 1 && len(b.blocks[0].values) > 0
}

// AppendChunks appends the batch's chunks to dst. They are borrowed until Clear.
func (b *Batch) AppendChunks(dst []record.Chunk) []record.Chunk {
	for _, to := range b.blocks {
		dst = append(dst, to.chunk())
	}
	return dst
}

// Clear empties the batch and releases its pins.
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

// Describe fills r with an effect on an item, except for the value.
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

// kinds maps the store's kinds to record kinds.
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

// Evicted holds the extra fields of an eviction record. They are present only while a reader requests EvictedItems.
type Evicted struct {
	ValueLen int
	IdleMS   int64
}

func (s *Stream) describeEvicted(r *record.Record, it slab.Item) {
	r.ExpiryMS, r.Flags, r.Bits = it.ExpiresAtMS(), it.Flags(), uint32(it.Marks())
	r.Value = binary.AppendUvarint(binary.AppendUvarint(nil, uint64(it.ValueLen())), uint64(it.IdleMS(s.store.NowMS())))
}

// ParseEvicted returns the extra fields of a KindEvict record. ok is false if the record has none.
func ParseEvicted(r *record.Record) (e Evicted, ok bool) {
	length, n := binary.Uvarint(r.Value)
	if n <= 0 {
		return e, false
	}
	idle, m := binary.Uvarint(r.Value[n:])
	return Evicted{int(length), int64(idle)}, m > 0
}
