package jsondoc

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"math"
	"sort"

	"github.com/pandabeardb/panda/disk"
)

// DepthMax is the deepest nesting of a document, as in MySQL. A scalar counts as one level.
const DepthMax = 100

var (
	// ErrTooDeep means that a document has more than DepthMax levels.
	ErrTooDeep = errors.New("the JSON document is nested too deeply")
	// ErrKeyTooLong means that the name of a member does not fit the format.
	ErrKeyTooLong = errors.New("a key of the JSON document is too long")
	// ErrCorrupt means that stored bytes are not in the binary format.
	ErrCorrupt = errors.New("the stored JSON document is damaged")
	// ErrNoMemory means that the server has no room to build a document.
	ErrNoMemory = errors.New("there is no memory for the JSON document")
)

// The type bytes of the binary format.
const (
	tagSmallObject = iota
	tagLargeObject
	tagSmallArray
	tagLargeArray
	tagLiteral
	tagInt16
	tagUint16
	tagInt32
	tagUint32
	tagInt64
	tagUint64
	tagDouble
	tagString
	tagOpaque = 15
)

// scalarBytes holds the sizes of the fixed-size types.
var scalarBytes = [...]int{tagLiteral: 1, tagInt16: 2, tagUint16: 2, tagInt32: 4, tagUint32: 4, tagInt64: 8, tagUint64: 8, tagDouble: 8}

const (
	literalNull = iota
	literalTrue
	literalFalse
)

// MicrosBits is how many low bits of a packed date or time hold its microseconds.
const MicrosBits = 24

// A Kind is the type of a Value. Values of different kinds, other than numbers, are ordered like their kinds.
type Kind uint8

const (
	Null Kind = iota
	Int
	Uint
	Double
	Decimal
	String
	Object
	Array
	Bool
	Date
	Time
	DateTime
	Opaque
)

// A Value is a document or a part of one. The zero Value is null.
type Value struct {
	tag  byte
	data []byte
}

// Open validates a stored document and returns a view of it. An empty document, which is a column's implicit default,
// is null.
func Open(stored []byte) (Value, error) {
	if len(stored) == 0 {
		return Value{}, nil
	}
	v, ok := cut(stored[0], stored[1:])
	if !ok || !v.isWellFormed(DepthMax+1) {
		return Value{}, ErrCorrupt
	}
	return v, nil
}

// Trusted is Open for bytes that AppendBinary has just produced.
func Trusted(stored []byte) Value { return Value{stored[0], stored[1:]} }

// cut returns the value at the start of data.
func cut(tag byte, data []byte) (v Value, ok bool) {
	v.tag = tag
	size := uint64(0)
	switch {
	case tag <= tagLargeArray:
		if w := v.width(); len(data) >= 2*w {
			size = disk.FormRow.Uint(data[w : 2*w])
		}
	case tag < tagString:
		size = uint64(scalarBytes[tag])
	case tag == tagString || tag == tagOpaque && len(data) > 0:
		head := 0
		if tag == tagOpaque {
			head = 1
		}
		if length, n := binary.Uvarint(data[head:]); n > 0 && length <= math.MaxUint32 {
			size = uint64(head+n) + length
		}
	}
	if size == 0 || size > uint64(len(data)) {
		return Value{}, false
	}
	v.data = data[:size:size]
	return v, true
}

// isWellFormed checks a value's contents. The total size of a container's parts may not exceed the container's size,
// which bounds the work if parts overlap.
func (v Value) isWellFormed(depth int) bool {
	switch {
	case depth == 0:
		return false
	case v.tag == tagLiteral:
		return v.data[0] <= literalFalse
	case v.tag == tagDouble:
		return !math.IsNaN(v.Double()) && !math.IsInf(v.Double(), 0)
	case v.tag == tagOpaque:
		return v.isOpaqueWellFormed()
	case v.tag > tagLargeArray:
		return true
	case len(v.data) < 2*v.width() || v.entryAt(v.Len()) > len(v.data):
		return false
	}
	used := v.entryAt(v.Len())
	for i := range v.Len() {
		if v.Kind() == Object {
			at, n := v.keyRange(i)
			if used += n; at+n > len(v.data) {
				return false
			}
		}
		child, ok := v.child(i)
		if !isInline(child.tag, v.width()) {
			used += len(child.data)
		}
		if !ok || used > len(v.data) || !child.isWellFormed(depth-1) {
			return false
		}
	}
	return true
}

func (v Value) isOpaqueWellFormed() bool {
	switch b := v.Bytes(); v.Kind() {
	case Date, Time, DateTime:
		return len(b) == 8
	case Decimal:
		d := disk.SizedDecimal(b)
		return len(d) > 2 && d.Valid() && d.Size() == len(d)
	}
	return true
}

// Size returns the length of the stored document.
func (v Value) Size() int { return 1 + len(v.orNull().data) }

// AppendBinary appends the stored document.
func (v Value) AppendBinary(dst []byte) []byte {
	v = v.orNull()
	return append(append(dst, v.tag), v.data...)
}

var nullData = []byte{literalNull}

// orNull gives the zero Value the representation of null.
func (v Value) orNull() Value {
	if v.data == nil {
		return Value{tagLiteral, nullData}
	}
	return v
}

// Kind returns the value's type.
func (v Value) Kind() Kind {
	switch v = v.orNull(); v.tag {
	case tagSmallObject, tagLargeObject:
		return Object
	case tagSmallArray, tagLargeArray:
		return Array
	case tagLiteral:
		if v.data[0] == literalNull {
			return Null
		}
		return Bool
	case tagInt16, tagInt32, tagInt64:
		return Int
	case tagUint16, tagUint32, tagUint64:
		return Uint
	case tagDouble:
		return Double
	case tagString:
		return String
	}
	switch disk.Type(v.data[0]) {
	case disk.TypeDecimal:
		return Decimal
	case disk.TypeOldDate:
		return Date
	case disk.TypeTime:
		return Time
	case disk.TypeDateTime, disk.TypeTimestamp:
		return DateTime
	}
	return Opaque
}

var kindNames = [...]string{"NULL", "INTEGER", "UNSIGNED INTEGER", "DOUBLE", "DECIMAL", "STRING", "OBJECT", "ARRAY", "BOOLEAN", "DATE", "TIME", "DATETIME", "OPAQUE"}

// TypeName returns the name that JSON_TYPE reports for the value.
func (v Value) TypeName() string {
	if v.Kind() == Opaque {
		if t := disk.Type(v.data[0]); t == disk.TypeBit {
			return "BIT"
		} else if t.IsString() && t != disk.TypeGeometry {
			return "BLOB"
		}
	}
	return kindNames[v.Kind()]
}

// IsTimestamp reports whether the value is a DateTime that was made from a TIMESTAMP.
func (v Value) IsTimestamp() bool {
	return v.Kind() == DateTime && disk.Type(v.data[0]) == disk.TypeTimestamp
}

// IsContainer reports whether the value is an array or an object.
func (v Value) IsContainer() bool { return v.data != nil && v.tag <= tagLargeArray }

// Bool returns the value of a Bool.
func (v Value) Bool() bool { return v.data[0] == literalTrue }

// Int returns the value of an Int, or the bits of a Uint.
func (v Value) Int() int64 {
	if v.Kind() == Uint {
		return int64(disk.FormRow.Uint(v.data))
	}
	return disk.FormRow.Int(v.data)
}

// Double returns the value of a Double.
func (v Value) Double() float64 { return math.Float64frombits(binary.LittleEndian.Uint64(v.data)) }

// Bytes returns the contents of a String or of an opaque value.
func (v Value) Bytes() []byte {
	data := v.data
	if v.tag == tagOpaque {
		data = data[1:]
	}
	_, n := binary.Uvarint(data)
	return data[n:]
}

// Packed returns a Date, Time or DateTime as bit fields: 13 × year + month, day, hour, minute, second, microseconds.
func (v Value) Packed() int64 { return disk.FormRow.Int(v.Bytes()) }

// width returns the size of a container's counts and offsets.
func (v Value) width() int { return 2 + 2*int(v.tag&1) }

// Len returns the number of elements or members of a container.
func (v Value) Len() int { return int(disk.FormRow.Uint(v.data[:v.width()])) }

// entryAt returns the position of the i-th value's type and offset.
func (v Value) entryAt(i int) int {
	w := v.width()
	at := 2*w + i*(1+w)
	if v.tag <= tagLargeObject {
		at += v.Len() * (w + 2)
	}
	return at
}

func isInline(tag byte, width int) bool {
	return tag >= tagLiteral && tag <= tagUint32 && scalarBytes[tag] <= width
}

func (v Value) child(i int) (child Value, ok bool) {
	at, w := v.entryAt(i), v.width()
	tag, field := v.data[at], v.data[at+1:at+1+w]
	if isInline(tag, w) {
		return cut(tag, field)
	}
	return cut(tag, v.data[min(disk.FormRow.Uint(field), uint64(len(v.data))):])
}

// At returns an element of an array, or the value of an object's i-th member.
func (v Value) At(i int) Value {
	child, _ := v.child(i)
	return child
}

func (v Value) keyRange(i int) (at, length int) {
	w := v.width()
	entry := v.data[2*w+i*(w+2):]
	return int(disk.FormRow.Uint(entry[:w])), int(binary.LittleEndian.Uint16(entry[w:]))
}

// Key returns the name of an object's i-th member.
func (v Value) Key(i int) []byte {
	at, n := v.keyRange(i)
	return v.data[at : at+n : at+n]
}

func compareKeys(a, b []byte) int { return cmp.Or(len(a)-len(b), bytes.Compare(a, b)) }

// Find returns the position of an object's member.
func (v Value) Find(key []byte) (i int, found bool) {
	return sort.Find(v.Len(), func(i int) int { return compareKeys(key, v.Key(i)) })
}

// Depth returns the number of levels. A scalar and an empty container each have one level.
func (v Value) Depth() (depth int) {
	for i := 0; v.IsContainer() && i < v.Len(); i++ {
		depth = max(depth, v.At(i).Depth())
	}
	return depth + 1
}
