package object

import (
	"cmp"
	"encoding/binary"
	"math"
)

// ID identifies a stream entry.
type ID struct{ MS, Seq uint64 }

// MaxID is the largest ID.
var MaxID = ID{math.MaxUint64, math.MaxUint64}

const idSize = 16

// Less reports whether id sorts before other.
func (id ID) Less(other ID) bool {
	return id.MS < other.MS || id.MS == other.MS && id.Seq < other.Seq
}

func (id ID) compare(other ID) int {
	if c := cmp.Compare(id.MS, other.MS); c != 0 {
		return c
	}
	return cmp.Compare(id.Seq, other.Seq)
}

// Next returns the ID after id, or false if id is the largest.
func (id ID) Next() (ID, bool) {
	switch {
	case id.Seq != math.MaxUint64:
		return ID{id.MS, id.Seq + 1}, true
	case id.MS != math.MaxUint64:
		return ID{id.MS + 1, 0}, true
	}
	return id, false
}

// Previous returns the ID before id, or false if id is the smallest.
func (id ID) Previous() (ID, bool) {
	switch {
	case id.Seq != 0:
		return ID{id.MS, id.Seq - 1}, true
	case id.MS != 0:
		return ID{id.MS - 1, math.MaxUint64}, true
	}
	return id, false
}

func (id ID) bytes() (b [idSize]byte) {
	binary.BigEndian.PutUint64(b[:], id.MS)
	binary.BigEndian.PutUint64(b[8:], id.Seq)
	return b
}

func idOf(b []byte) ID { return ID{binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:])} }

// streamHead holds a stream's metadata.
type streamHead struct {
	last       ID // the highest ID ever assigned
	maxDeleted ID
	added      uint64 // entries that were ever added
	numbers    uint32 // the last number assigned to a group or consumer
}

const streamHeadSize = 2*idSize + 8 + 4

func (h *streamHead) write(b []byte) {
	last, deleted := h.last.bytes(), h.maxDeleted.bytes()
	copy(b, last[:])
	copy(b[idSize:], deleted[:])
	binary.LittleEndian.PutUint64(b[2*idSize:], h.added)
	binary.LittleEndian.PutUint32(b[2*idSize+8:], h.numbers)
}

func (h *streamHead) append(dst []byte) []byte {
	dst = append(dst, make([]byte, streamHeadSize)...)
	h.write(dst[len(dst)-streamHeadSize:])
	return dst
}

func (h *streamHead) read(b []byte) {
	h.last, h.maxDeleted = idOf(b), idOf(b[idSize:])
	h.added = binary.LittleEndian.Uint64(b[2*idSize:])
	h.numbers = binary.LittleEndian.Uint32(b[2*idSize+8:])
}

// Stream is an open stream. A stream continues to exist after its last entry is removed.
type Stream container

// Len returns the number of entries.
func (s *Stream) Len() int { return s.main.len() }

// LastID returns the highest ID ever assigned.
func (s *Stream) LastID() ID { return s.stream.last }

// MaxDeletedID returns the highest ID of a deleted entry.
func (s *Stream) MaxDeletedID() ID { return s.stream.maxDeleted }

// Added returns the number of entries ever added.
func (s *Stream) Added() uint64 { return s.stream.added }

// SetHead sets the values of LastID, MaxDeletedID and Added, for XSETID.
func (s *Stream) SetHead(last, maxDeleted ID, added uint64) {
	s.stream.last, s.stream.maxDeleted, s.stream.added = last, maxDeleted, added
	(*container)(s).headChanged()
}

func (c *container) headChanged() { c.changed = true }

// Add appends an entry, whose ID must be above LastID. `fields` holds alternating names and values, encoded by
// AppendField.
func (s *Stream) Add(id ID, fields []byte) error {
	c := (*container)(s)
	if !c.fits(fields) {
		return ErrTooLong
	}
	packed, err := c.pack(id, fields)
	if err != nil {
		return err
	}
	fixed := id.bytes()
	r := record{fixed: fixed[:], key: packed}
	if err := c.main.insert(c.main.place(c.main.len()), &r); err != nil {
		return err
	}
	c.stream.last = id
	c.stream.added++
	r.key = fields
	c.put(&c.main, &r)
	return nil
}

// Delete removes an entry, and reports whether it was there.
func (s *Stream) Delete(id ID) bool {
	c, fixed := (*container)(s), id.bytes()
	p, ok := c.main.seek(fixed[:], nil)
	if !ok {
		return false
	}
	c.drop(&c.main, p, 1)
	if c.stream.maxDeleted.Less(id) {
		c.stream.maxDeleted = id
	}
	c.headChanged()
	return true
}

// Trim removes the first `count` entries. They do not count as deleted for MaxDeletedID.
func (s *Stream) Trim(count int) {
	if count <= 0 {
		return
	}
	c := (*container)(s)
	at := c.main.place(count - 1)
	last := c.main.idAt(at.node, c.main.raw(at))
	c.main.remove(c.main.place(0), count)
	c.trimmed(last)
}

// RankOf returns the number of entries with a lower ID.
func (s *Stream) RankOf(id ID) int {
	fixed := id.bytes()
	p, _ := s.main.seek(fixed[:], nil)
	return s.main.rank(p)
}

// Range iterates over `count` entries, starting at a rank. It moves backwards if `back` is true.
func (s *Stream) Range(rank, count int, back bool) Entries {
	return Entries{s.main.iterate(rank, count, back)}
}

// From iterates over `count` entries, starting with the first entry whose ID is at least id.
func (s *Stream) From(id ID, count int) Entries { return s.Range(s.RankOf(id), count, false) }

// Entry returns the fields of the entry with the given ID.
func (s *Stream) Entry(id ID) (fields Fields, ok bool) {
	fixed := id.bytes()
	p, ok := s.main.seek(fixed[:], nil)
	if !ok {
		return Fields{}, false
	}
	return (*container)(s).fieldsIn(s.main.key(p)), true
}

// Entries iterates over a stream's entries, like an Iter.
type Entries struct{ i Iter }

// Next advances to the next entry, and reports whether there is one. It must be called before the first entry is read.
func (e *Entries) Next() bool { return e.i.Next() }

// ID returns the entry's ID.
func (e *Entries) ID() ID { return e.i.q.idAt(e.i.p.node, e.i.raw) }

// Fields returns the entry's names and values.
func (e *Entries) Fields() Fields { return e.i.q.c.fieldsIn(e.i.Key()) }

// Fields iterates over alternating names and values. They are borrowed like the results of an Iter.
type Fields struct {
	rest  []byte
	names []byte // the remaining names, if they are not in Fields.rest
	named bool
	value bool // the next element is a value; used only if the field `named` is set
}

// FieldsOf returns the Fields of bytes that AppendField has encoded.
func FieldsOf(packed []byte) Fields { return Fields{rest: packed} }

// Next returns the next name or value, or false at the end.
func (f *Fields) Next() (b []byte, ok bool) {
	from := &f.rest
	if f.named {
		if f.value = !f.value; f.value {
			from = &f.names
		} else if len(f.names) == 0 { // the last value is stored without a length
			b, f.rest = f.rest, nil
			return b, true
		}
	}
	if len(*from) == 0 {
		return nil, false
	}
	n, size := length(*from)
	b, *from = (*from)[size:][:n], (*from)[size+n:]
	return b, true
}

// Count returns the number of remaining names and values.
func (f Fields) Count() (n int) {
	for _, ok := f.Next(); ok; _, ok = f.Next() {
		n++
	}
	return n
}

// AppendField appends a field's name, or its value, for Add.
func AppendField(dst, b []byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(b)))
	return append(dst, b...)
}

// The method `all` returns the fields in the encoding of AppendField. It may use and grow the given buffer.
func (f Fields) all(memory *[]byte) []byte {
	if !f.named {
		return f.rest
	}
	b := (*memory)[:0]
	for s, ok := f.Next(); ok; s, ok = f.Next() {
		b = AppendField(b, s)
	}
	*memory = b
	return b
}
