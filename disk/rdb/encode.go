package rdb

import (
	"encoding/binary"
	"math"

	"github.com/pandabeardb/panda/slab/object"
)

// An Encoder encodes values. It is not safe for concurrent use.
type Encoder struct {
	Plain  bool // do not compress strings, as with "rdbcompression no"
	Valkey bool // write hashes with field expiry in Valkey's format, which Redis cannot read

	lzf   lzf
	raw   []byte // buffer for a string
	text  []byte // buffer for its compressed form
	pack  listpack
	nodes []byte // buffer for a stream's listpacks
}

// Like Redis, the encoder compresses only strings of at least packedMin bytes, and only if that saves packedWin bytes.
const (
	packedMin = 21
	packedWin = 4
)

// rawKept is the largest string buffer that is kept for reuse.
const rawKept = 1 << 20

func appendLength(dst []byte, n uint64) []byte {
	switch {
	case n < 1<<6:
		return append(dst, byte(n))
	case n < 1<<14:
		return append(dst, lengthMore|byte(n>>8), byte(n))
	case n <= math.MaxUint32:
		return binary.BigEndian.AppendUint32(append(dst, length32), uint32(n))
	}
	return binary.BigEndian.AppendUint64(append(dst, length64), n)
}

// appendString appends a string. It uses the integer or compressed encoding if that is shorter.
func (e *Encoder) appendString(dst, b []byte) []byte {
	const longestInt = 11
	if len(b) <= longestInt {
		if v, ok := object.ParseInt(b); ok && v == int64(int32(v)) {
			return appendInt(dst, int32(v))
		}
	}
	if len(b) >= packedMin && !e.Plain {
		packed, ok := e.lzf.pack(e.text[:0], b)
		if e.text = packed; ok && len(packed) <= len(b)-packedWin { // the buffer is kept either way
			dst = append(dst, lengthSpecial|encodedLZF)
			dst = appendLength(appendLength(dst, uint64(len(packed))), uint64(len(b)))
			return append(dst, packed...)
		}
	}
	return append(appendLength(dst, uint64(len(b))), b...)
}

func appendInt(dst []byte, v int32) []byte {
	switch {
	case v == int32(int8(v)):
		return append(dst, lengthSpecial|encodedInt8, byte(v))
	case v == int32(int16(v)):
		return binary.LittleEndian.AppendUint16(append(dst, lengthSpecial|encodedInt16), uint16(v))
	}
	return binary.LittleEndian.AppendUint32(append(dst, lengthSpecial|encodedInt32), uint32(v))
}

var kinds = [...]kind{
	object.TypeString: kindString, object.TypeList: kindList, object.TypeSet: kindSet, object.TypeSortedSet: kindSortedSet,
	object.TypeHash: kindHash, object.TypeStream: kindStream2,
}

// appendValue appends a key's value without its kind. On loading, Redis converts the value according to its own settings.
func (e *Encoder) appendValue(dst []byte, v *object.View) []byte {
	switch v.Type {
	case object.TypeString:
		e.raw = v.AppendString(e.raw[:0])
		dst = e.appendString(dst, e.raw)
		if cap(e.raw) > rawKept {
			e.raw, e.text = nil, nil
		}
	case object.TypeList:
		l := v.List()
		dst = appendLength(dst, uint64(l.Len()))
		i := l.Range(0, l.Len(), false)
		for i.Next() {
			dst = e.appendString(dst, i.Key())
		}
	case object.TypeSet:
		s := v.Set()
		dst = appendLength(dst, uint64(s.Len()))
		i := s.All()
		for i.Next() {
			dst = e.appendString(dst, i.Key())
		}
	case object.TypeSortedSet:
		z := v.SortedSet()
		dst = appendLength(dst, uint64(z.Len()))
		i := z.Range(z.Len()-1, z.Len(), true)
		for i.Next() { // in descending order, like Redis, because that loads faster
			dst = e.appendString(dst, i.Key())
			dst = binary.LittleEndian.AppendUint64(dst, math.Float64bits(i.Score()))
		}
	case object.TypeHash:
		h := v.Hash()
		if h.EarliestExpiryMS() != 0 {
			return e.appendTimedHash(dst, h)
		}
		dst = appendLength(dst, uint64(h.Len()))
		i := h.All()
		for i.Next() {
			dst = e.appendString(dst, i.Key())
			dst = e.appendString(dst, i.Value())
		}
	case object.TypeStream:
		dst = e.appendStream(dst, v.Stream())
	}
	return dst
}
