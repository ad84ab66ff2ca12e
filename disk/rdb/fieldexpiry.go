package rdb

import (
	"encoding/binary"
	"math"

	"github.com/pandabeardb/panda/slab/object"
)

// A hash whose fields expire has three encodings. Times are milliseconds since the epoch.
//
//	kindHashTimed        earliest time 8, count, then for each field: time - earliest + 1 or 0 for none, field, value
//	kindHashTimedPacked  earliest time 8, a listpack of field, value, time or 0
//	kindHashValkey       count, then for each field: field, value, time 8 or -1
//
// Expired fields are loaded too: an append-only file or a master may give them a later time.

// timedHash reads a hash in one of these encodings.
func (d *decoder) timedHash(k kind) {
	earliest := uint64(0)
	if k != kindHashValkey {
		earliest = d.uint64()
	}
	if k == kindHashTimedPacked {
		d.timedListpack()
		return
	}
	for n := d.count(); n > 0 && d.ok(); n-- {
		atMS := int64(0)
		if k == kindHashTimed {
			if after := d.count(); after != 0 {
				atMS = int64(earliest + after - 1)
			}
		}
		d.key = d.string(d.key[:0])
		d.value = d.string(d.value[:0])
		if k == kindHashValkey {
			if atMS = int64(d.uint64()); atMS == -1 {
				atMS = 0
			}
		}
		if d.ok() {
			d.check(d.timedField(d.key, d.value, atMS))
		}
	}
}

func (d *decoder) timedListpack() {
	d.value = d.string(d.value[:0])
	p := &d.parts
	p.listpack(d.value)
	for field, ok := p.next(); ok && d.ok(); field, ok = p.next() {
		d.key = append(d.key[:0], field...) // the text of an integer is overwritten two elements later
		if value, atMS := p.must(), p.integer(); !p.damaged {
			d.check(d.timedField(d.key, value, atMS))
		}
	}
	if p.damaged {
		d.fail(ErrDamaged)
	}
}

func (t *target) timedField(name, value []byte, atMS int64) error {
	if atMS < 0 {
		return ErrDamaged
	}
	if t.visitTimed != nil {
		t.visitTimed(name, value, atMS)
	}
	if err := t.field(name, value); err != nil || t.hash == nil || atMS == 0 {
		return err
	}
	return t.hash.Expire(name, atMS)
}

// appendTimedHash appends a hash with expiry times.
func (e *Encoder) appendTimedHash(dst []byte, h *object.Hash) []byte {
	earliest := h.EarliestExpiryMS()
	dst = e.appendTimedHead(dst, earliest, h.Len())
	for i := h.All(); i.Next(); {
		dst = e.appendTimedField(dst, i.Key(), i.Value(), h.ExpiresAtMS(i.Key()), earliest)
	}
	return dst
}

func (e *Encoder) appendTimedHead(dst []byte, earliest int64, fields int) []byte {
	if !e.Valkey {
		dst = binary.LittleEndian.AppendUint64(dst, uint64(earliest))
	}
	return appendLength(dst, uint64(fields))
}

func (e *Encoder) appendTimedField(dst, name, value []byte, atMS, earliest int64) []byte {
	after := atMS - earliest + 1
	if atMS == 0 {
		after, atMS = 0, -1
	}
	if !e.Valkey {
		dst = appendLength(dst, uint64(after))
	}
	dst = e.appendString(e.appendString(dst, name), value)
	if e.Valkey {
		dst = binary.LittleEndian.AppendUint64(dst, uint64(atMS))
	}
	return dst
}

// MapFieldExpiry returns a DUMP payload in which the expiry times of a hash's fields are mapped through f. It returns
// the original payload if no time changes, or if the payload is damaged.
func MapFieldExpiry(payload []byte, f func(atMS int64) int64) []byte {
	var x Dump
	if len(payload) == 0 || kind(payload[0]).version() == version || x.Open(payload) != nil {
		return payload
	}
	each := func(visit func(name, value []byte, atMS int64)) {
		x.d.target = target{visitTimed: visit}
		_ = x.read(payload[:len(payload)-footer]) // Open has checked it
	}
	var times []int64
	earliest, changed := int64(math.MaxInt64), false
	each(func(_, _ []byte, atMS int64) {
		if before := atMS; atMS != 0 {
			atMS = f(atMS)
			earliest, changed = min(earliest, atMS), changed || atMS != before
		}
		times = append(times, atMS)
	})
	if !changed {
		return payload
	}
	e, dst := Encoder{Valkey: kind(payload[0]) == kindHashValkey}, []byte{byte(kindHashTimed)}
	if e.Valkey {
		dst[0] = byte(kindHashValkey)
	}
	dst = e.appendTimedHead(dst, earliest, len(times))
	each(func(name, value []byte, _ int64) {
		dst, times = e.appendTimedField(dst, name, value, times[0], earliest), times[1:]
	})
	return appendFooter(dst, 0)
}

// kindOf returns the encoding in which a value is written.
func (e *Encoder) kindOf(v *object.View) kind {
	switch {
	case v.Type != object.TypeHash || v.Hash().EarliestExpiryMS() == 0:
		return kinds[v.Type]
	case e.Valkey:
		return kindHashValkey
	}
	return kindHashTimed
}

// version returns the format version for a payload of this kind.
func (k kind) version() uint16 {
	switch k {
	case kindHashValkey:
		return valkey
	case kindHashTimed, kindHashTimedPacked:
		return versionTimed
	}
	return version
}

// isKnownIn reports whether this package interprets the kind as the given format version does. Release candidates of
// Redis 7.4 used Valkey's number for another layout.
func (k kind) isKnownIn(version int) bool { return k != kindHashValkey || version == valkey }
