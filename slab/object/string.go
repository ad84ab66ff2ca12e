package object

import (
	"github.com/pandabeardb/panda/slab"
)

// String is a key's string value. The results of its methods are borrowed until the key changes or another String is
// read.
type String struct {
	s  *Space
	it slab.Item
}

// String returns a key's string, or false if the key does not exist.
func (s *Space) String(name []byte) (v String, ok bool, err error) {
	k := s.closed(name)
	l := s.h.Under(k)
	if it, found := l.Find(s.nowMS); found == slab.Hit && it.Plain() {
		if !s.noTouch {
			l.Accessed(it, s.nowMS)
		}
		return String{s, it}, true, nil
	}
	l.Settle() // Find has removed the item if it was dead
	return s.stringAside(k)
}

// PinString is like String, but pins the value. It returns false, without recording an access, unless the key holds a
// large string in memory whose length the callback accepts.
func (s *Space) PinString(name []byte, accepts func(length int) bool) (v slab.Pinned, ok bool) {
	l := s.h.Under(s.closed(name))
	defer l.Settle()
	it, found := l.Find(s.nowMS)
	if found != slab.Hit || !it.Plain() || !it.Large() || !accepts(it.ValueLen()) {
		return v, false
	}
	if !s.noTouch {
		l.Accessed(it, s.nowMS)
	}
	return l.Pin(it), true
}

// stringAside is the slow path of String, for keys that do not hold a plain string.
func (s *Space) stringAside(k *slab.Key) (v String, ok bool, err error) {
	l, it := s.look(k)
	defer l.Settle()
	switch {
	case it.IsNil():
		return v, false, nil
	case it.IsObject():
		return v, false, ErrWrongType
	case it.OnTier():
		return v, false, ErrElsewhere
	}
	l.Accessed(it, s.nowMS)
	return String{s, it}, true, nil
}

// ReadString returns a copy of a key's string, or false if the key holds no string. Unlike String, it reads a value that
// is on flash, and waits for the disk.
func (s *Space) ReadString(name []byte) (value []byte, ok bool, err error) {
	l, it := s.look(s.closed(name))
	defer l.Settle()
	if it.IsNil() || it.IsObject() {
		return nil, false, nil
	}
	if !s.noTouch {
		l.Accessed(it, s.nowMS)
	}
	if value, err = readString(it, nil); err == slab.ErrLost {
		return nil, false, nil
	}
	return value, err == nil, err
}

// Recall moves a key's string from flash back into memory, where it stays until Unlock. It waits for the disk. It does
// nothing for any other key, and does not count as an access.
func (s *Space) Recall(name []byte) error {
	k := s.h.Key(s.db, name)
	l := s.h.Under(&k)
	defer l.Settle()
	it, found := l.Find(s.nowMS)
	if found != slab.Hit || !it.OnTier() {
		return nil
	}
	value, err := it.ReadValue(s.scratch[:0])
	if err == slab.ErrLost {
		return nil
	} else if err != nil {
		return err
	}
	s.scratch = value
	full, err := s.h.Reserve(&k, it.RefillSpec())
	if err != nil {
		return ErrMemory
	}
	if full.WriteAt(value, 0); !l.Refill(it, full) {
		return ErrMemory
	}
	return nil
}

// Len returns the length in bytes.
func (v String) Len() int {
	if v.it.IsNil() {
		return 0
	}
	return v.it.ValueLen()
}

// Bytes returns the whole string.
func (v String) Bytes() []byte {
	if !v.it.IsNil() && !v.it.Large() {
		return v.it.Value()
	}
	return v.Range(0, v.Len())
}

// Piece returns the contiguous bytes that start at an offset, without copying them. The result is empty if the offset
// is at or past the end.
func (v String) Piece(offset int) []byte {
	if offset >= v.Len() {
		return nil
	}
	return v.it.Segment(offset)
}

// Range returns the bytes in [first, end).
func (v String) Range(first, end int) []byte {
	if first >= end {
		return nil
	}
	b := v.it.Segment(first)
	if len(b) >= end-first {
		return b[:end-first]
	}
	s := v.s
	s.scratch = s.scratch[:0]
	for {
		s.scratch = append(s.scratch, b[:min(len(b), end-first)]...)
		if first += len(b); first >= end {
			return s.scratch
		}
		b = v.it.Segment(first)
	}
}

// KeepTTL makes SetString keep the key's expiry.
const KeepTTL = -1

// SetString sets a key to a string, replacing a value of any type. expiresAtMS is in milliseconds since the epoch, or 0
// for no expiry.
func (s *Space) SetString(name, value []byte, expiresAtMS int64) error {
	k := s.find(name)
	if c := s.opened(k); c != nil {
		c.forget()
	}
	l, it := s.look(k)
	defer l.Settle()
	if expiresAtMS == 0 && fitsInPlace(it, value) {
		l.Accessed(it, s.nowMS)
		it.SetFetched(false)
		l.Overwrite(it, 0, value, nil)
		s.note(k, TypeString, Written)
		return nil
	}
	if expiresAtMS == KeepTTL {
		expiresAtMS = 0
		if !it.IsNil() {
			expiresAtMS = it.ExpiresAtMS()
		}
	}
	what := Written
	if it.IsNil() {
		what |= Made
	}
	spec := s.spec(slab.Item{}, expiresAtMS)
	spec.ValueLen = len(value)
	if err := s.put(&l, k, spec, value); err != nil {
		return err
	}
	s.note(k, TypeString, what)
	return nil
}

// fitsInPlace reports whether a value without an expiry can be written over an item's, which cannot fail.
func fitsInPlace(it slab.Item, value []byte) bool {
	return !it.IsNil() && it.Bare() && it.ValueLen() == len(value)
}

// BuildString sets a key to a string of n bytes without an expiry. The fill callback writes the string piece by piece.
// All String values, including one for the same key, stay valid until BuildString returns.
func (s *Space) BuildString(name []byte, n int, fill func(piece []byte, offset int)) error {
	k := s.closed(name)
	it, err := s.reserve(k, slab.Spec{ValueLen: n})
	if err != nil {
		return s.refused(err)
	}
	for offset := 0; offset < n; {
		piece := it.Segment(offset)
		fill(piece, offset)
		offset += len(piece)
	}
	if !s.putPending(&pendingString{key: *k, item: it}, false) {
		return ErrMemory
	}
	return nil
}

// Overwrite replaces the bytes of v with b in place. v must come from Space.String. Overwrite returns false if the
// lengths differ or the value is pinned. Use SetString in that case.
func (s *Space) Overwrite(name []byte, v String, b []byte) bool {
	if v.it.IsNil() || v.Len() != len(b) {
		return false
	}
	k := s.find(name)
	l := s.h.Under(k)
	if !l.Overwrite(v.it, 0, b, s.writeChange(len(b), []Patch{{Bytes: b}})) {
		return false
	}
	v.it.SetEdited(false)
	s.note(k, TypeString, Written)
	return true
}

// Append appends bytes to a key's string, creating it if necessary, and returns the new length.
func (s *Space) Append(name, value []byte) (n int, err error) {
	v, _, err := s.String(name)
	if err != nil {
		return 0, err
	}
	if v.it.IsNil() {
		return len(value), s.SetString(name, value, 0)
	}
	if len(value) == 0 {
		return v.Len(), nil
	}
	return s.SetRange(name, v.Len(), value)
}

// SetRange writes bytes into a key's string, creating it or padding it with zeros if necessary, and returns the new
// length.
func (s *Space) SetRange(name []byte, offset int, value []byte) (n int, err error) {
	return s.PatchString(name, []Patch{{Offset: offset, Bytes: value}})
}

// A Patch holds new bytes for a part of a string.
type Patch = slab.Patch

// PatchString is like SetRange, but writes one or more parts as a single change. The patches must not borrow the
// string's own bytes.
func (s *Space) PatchString(name []byte, patches []Patch) (n int, err error) {
	v, _, err := s.String(name)
	if err != nil {
		return 0, err
	}
	old := v.Len()
	if slab.PatchedLen(0, patches) > maxString {
		return old, ErrTooLong
	}
	k := s.find(name)
	l, it := s.look(k)
	defer l.Settle()
	n = slab.PatchedLen(old, patches)
	spec, what, change := slab.Spec{ValueLen: n}, Written|Made, s.writeChange(old, patches)
	if !it.IsNil() {
		if l.EditInPlace(it, patches, change) {
			s.note(k, TypeString, Written)
			return n, nil
		}
		if it.Marks()&^(slab.MarkEvictable|slab.MarkFetched) != 0 { // the new item has none, which a change cannot express
			change = nil
		}
		spec, what = l.SpecForEdit(it, n), Written
	}
	to, err := s.reserve(k, spec)
	if err != nil {
		return old, s.refused(err)
	}
	to.Edit(it, patches)
	if !l.PutEdited(to, s.nowMS, change) {
		return old, ErrMemory
	}
	s.note(k, TypeString, what)
	return n, nil
}

// spec returns the Spec for an item that replaces the given item, with the same expiry, flags and evictability. If the
// given item is nil, the Spec has only expiresAtMS.
func (s *Space) spec(it slab.Item, expiresAtMS int64) slab.Spec {
	if it.IsNil() {
		return slab.Spec{ExpiresAtMS: expiresAtMS}
	}
	return slab.Spec{ExpiresAtMS: it.ExpiresAtMS(), Flags: it.Flags(), Evictable: it.Evictable()}
}

// The method `put` stores `value` in a new item. l is the key's lock.
func (s *Space) put(l *slab.Locked, k *slab.Key, spec slab.Spec, value []byte) error {
	to, err := s.reserve(k, spec)
	if err != nil {
		return s.refused(err)
	}
	to.WriteAt(value, 0)
	if !l.PutObject(to, s.nowMS, s.packAll(to)) {
		return ErrMemory
	}
	return nil
}

// reserve calls slab.Handle.Reserve for a client's key.
func (s *Space) reserve(k *slab.Key, spec slab.Spec) (slab.Item, error) {
	if len(k.Bytes) > slab.InlineKeyMax && s.store.HasOldPeers() && !s.restores {
		return slab.Item{}, ErrOldPeers
	}
	return s.h.Reserve(k, spec)
}

func (s *Space) refused(err error) error {
	switch err {
	case slab.ErrTooLarge:
		return ErrTooLong
	case ErrOldPeers:
		return err
	}
	return ErrMemory
}
