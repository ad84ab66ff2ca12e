package jsondoc

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"

	"github.com/pandabeardb/panda/disk"
)

// OfBool returns the JSON literal true or false.
func OfBool(b bool) Value {
	if b {
		return Value{tagLiteral, trueData}
	}
	return Value{tagLiteral, falseData}
}

var trueData, falseData = []byte{literalTrue}, []byte{literalFalse}

// OfInteger returns an integer in the smallest type that holds it.
func OfInteger(n uint64, unsigned bool) Value {
	tag := byte(tagInt64)
	switch signed := int64(n); {
	case unsigned && n <= math.MaxUint16, !unsigned && signed == int64(int16(n)):
		tag = tagInt16
	case unsigned && n <= math.MaxUint32, !unsigned && signed == int64(int32(n)):
		tag = tagInt32
	}
	if unsigned {
		tag++
	}
	return Value{tag, binary.LittleEndian.AppendUint64(nil, n)[:scalarBytes[tag]]}
}

// OfDouble returns a floating-point number.
func OfDouble(x float64) Value {
	if math.IsNaN(x) || math.IsInf(x, 0) { // a client can bind these, but a document with one counts as damaged
		x = 0
	}
	return Value{tagDouble, binary.LittleEndian.AppendUint64(nil, math.Float64bits(x))}
}

// OfString returns a copy of a string in utf8mb4.
func OfString(text []byte) Value {
	return Value{tagString, appendCounted(make([]byte, 0, len(text)+2), text)}
}

// OfOpaque returns a copy of a value of a SQL type that JSON lacks.
func OfOpaque(t disk.Type, data []byte) Value {
	return Value{tagOpaque, appendCounted([]byte{byte(t)}, data)}
}

func appendCounted(dst, data []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(data))), data...)
}

// KeyBytesMax is the longest name of a member.
const KeyBytesMax = math.MaxUint16

// A Member is a member of an object, or an element of an array. An element has no Key.
type Member struct {
	Key   []byte // at most KeyBytesMax bytes
	Value Value
}

// OfArray returns an array of the members' values.
func OfArray(elements []Member) Value { return build(tagSmallArray, elements) }

// OfObject returns an object. It reorders the slice `members`. If several members have the same key, the first wins, as
// in MySQL 5.7.
func OfObject(members []Member) Value {
	slices.SortStableFunc(members, func(a, b Member) int { return compareKeys(a.Key, b.Key) })
	return build(tagSmallObject, slices.CompactFunc(members, func(a, b Member) bool { return bytes.Equal(a.Key, b.Key) }))
}

// Members returns the members or elements of a container, in a new slice.
func (v Value) Members() []Member {
	members, named := make([]Member, v.Len(), v.Len()+1), v.Kind() == Object
	for i := range members {
		if members[i].Value = v.At(i); named {
			members[i].Key = v.Key(i)
		}
	}
	return members
}

// Elements returns the elements of an array. Any other value is returned as a single element.
func (v Value) Elements() []Member {
	if v.Kind() == Array {
		return v.Members()
	}
	return []Member{{Value: v}}
}

// The method `with` returns a container of the same kind as v, with the given members. An object's members must be
// sorted and distinct.
func (v Value) with(members []Member) Value { return build(v.tag&^1, members) }

// containerBytes returns the size of a container's entries with their header, and the size of the whole container.
func containerBytes(tag byte, members []Member) (header, size int) {
	w := Value{tag: tag}.width()
	header = 2*w + len(members)*(1+w)
	if tag <= tagLargeObject {
		header += len(members) * (w + 2)
	}
	for _, m := range members {
		if tag <= tagLargeObject {
			size += len(m.Key)
		}
		if v := m.Value.orNull(); !isInline(v.tag, w) {
			size += len(v.data)
		}
	}
	return header, header + size
}

// build returns a container of the given small type, or of the corresponding large type if the members do not fit.
func build(tag byte, members []Member) Value {
	header, size := containerBytes(tag, members)
	if size > math.MaxUint16 {
		tag++
		header, size = containerBytes(tag, members)
	}
	w := Value{tag: tag}.width()
	data := make([]byte, header, size)
	entries := data[:0:header]
	put := func(n int64, width int) { entries = disk.FormRow.AppendInt(entries, n, width, false) }
	put(int64(len(members)), w)
	put(int64(size), w)
	for i := 0; tag <= tagLargeObject && i < len(members); i++ {
		put(int64(len(data)), w)
		put(int64(len(members[i].Key)), 2)
		data = append(data, members[i].Key...)
	}
	for _, m := range members {
		v := m.Value.orNull()
		if entries = append(entries, v.tag); isInline(v.tag, w) {
			put(v.Int(), w)
		} else {
			put(int64(len(data)), w)
			data = append(data, v.data...)
		}
	}
	return Value{tag, data}
}

// OfObjectKeeping is like OfObject. If lastKey is set, the last member with a key wins, as in MySQL 8.
func OfObjectKeeping(members []Member, lastKey bool) Value {
	if lastKey {
		slices.Reverse(members)
	}
	return OfObject(members)
}
