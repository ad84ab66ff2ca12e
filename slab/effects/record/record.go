package record

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"slices"
)

var (
	// ErrDamaged means that the bytes are not a complete, valid record.
	ErrDamaged = errors.New("effectlog: damaged record")
	// ErrVersion means that a later version of this program wrote the record.
	ErrVersion = errors.New("effectlog: written by a later version")
)

// Kind identifies the type of an effect. The numbers are stored in files and must never change.
type Kind uint8

const (
	KindSet    Kind = 1 // the key now has this value
	KindTouch  Kind = 2 // the key's expiry changed
	KindDelete Kind = 3 // a client removed the key
	KindExpire Kind = 4 // the key expired
	KindEvict  Kind = 5 // the key was evicted to free memory
	KindFlush  Kind = 6 // an item that a flush had invalidated was removed
	// KindFlushAll invalidates the items up to the marks in Value (marks.go). A mark with sequence 0 means that the
	// slot's later records carry another store's sequences; earlier releases wrote such a mark instead of KindDiscard.
	KindFlushAll Kind = 7
	// KindState holds protocol state that is needed after a restart. Key names the protocol, and Value holds the state.
	KindState Kind = 8
	KindMark  Kind = 9 // the item's stamp, CAS token and bits changed; its value did not
	// KindChange describes changes to parts of the value. Its type is always TypePacked.
	KindChange Kind = 10
	// KindPart continues the value that a KindSet with the same stamp began. It has TypePacked.
	KindPart Kind = 11
	// KindDiscard removes all items and flush marks of some slots, whose later records carry another store's sequences.
	// Value has a mark with sequence 0 for each slot. Only the log of a replica has such records.
	KindDiscard Kind = 12
	kindEnd     Kind = 13 // the first number that this version does not know
)

// HasMarks reports whether a record of this kind applies to whole slots rather than to one key. The marks in its value
// identify the slots.
func (k Kind) HasMarks() bool { return k == KindFlushAll || k == KindDiscard }

// Type identifies the encoding of a value.
type Type uint8

const (
	TypeBytes  Type = 0 // a memcache value or a Redis string
	TypePacked Type = 1 // a Redis container or part of a string, as serialized by slab/object
	typeEnd    Type = 2
)

// Group is a number that identifies a set of effects that are logged and delivered together. The numbers only increase.
type Group uint64

// A Record is one effect. It holds the resulting state, never the client's request. Optional fields that are zero take
// no space.
type Record struct {
	Kind     Kind
	Type     Type
	Stamp    uint64 // slot sequence << 14 | slot
	DB       uint32
	ExpiryMS int64  // since 1970; 0: never
	CAS      uint64 // a token that the client chose; 0: the stamp is the token
	Flags    uint32 // the client's flags
	Bits     uint32 // the item's slab.Marks
	Key      []byte
	Value    []byte // for KindFlushAll, see AppendMark and Marks
}

const (
	// Head is the size of a record's fixed header.
	Head      = 24
	keyMax    = 512 << 20 // Redis's limit; memcache's is 250 bytes
	valueMax  = 3 << 30   // for a container; a string has at most 1 GiB
	fieldsMax = 28        // bytes of all the optional fields
	// Max is the size of the largest record. It fits in the 32-bit length field.
	Max = valueMax + keyMax + Head + fieldsMax
)

// The optional fields, in the order in which they follow the head.
const (
	fieldExpiry = 1 << iota
	fieldCAS
	fieldFlags
	fieldBits
	fieldDB
	fieldEnd
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Append appends the encoding of r, with its checksum.
func Append(dst []byte, r *Record) []byte {
	from := len(dst)
	if need := Head + fieldsMax + len(r.Key) + len(r.Value); cap(dst)-from < need {
		dst = slices.Grow(dst, need)
	}
	dst = AppendHead(dst, r, len(r.Value))
	dst = append(dst, r.Value...)
	Seal(dst[from:])
	return dst
}

// AppendHead appends r without its value, which will have valueLen bytes. The caller must append the value and then
// call Seal. AppendHead panics for keys above 512 MB and values above 3 GiB, which could not be read back.
func AppendHead(dst []byte, r *Record, valueLen int) []byte {
	return append(AppendFields(dst, r, len(r.Key), valueLen), r.Key...)
}

// AppendFields is like AppendHead, but omits the key too. It is for callers that have the key and value in one slice.
func AppendFields(dst []byte, r *Record, keyLen, valueLen int) []byte {
	if keyLen > keyMax || valueLen > valueMax {
		panic("BUG: record: a record is too large")
	}
	from := len(dst)
	if cap(dst)-from < Head+fieldsMax+keyLen {
		dst = slices.Grow(dst, Head+fieldsMax+keyLen)
	}
	head := dst[from:][:Head+fieldsMax] // within the capacity
	fields, n := uint64(0), Head
	if r.ExpiryMS != 0 {
		fields |= fieldExpiry
		binary.LittleEndian.PutUint64(head[n:], uint64(r.ExpiryMS))
		n += 8
	}
	if r.CAS != 0 {
		fields |= fieldCAS
		binary.LittleEndian.PutUint64(head[n:], r.CAS)
		n += 8
	}
	if r.Flags != 0 {
		fields |= fieldFlags
		binary.LittleEndian.PutUint32(head[n:], r.Flags)
		n += 4
	}
	if r.Bits != 0 {
		fields |= fieldBits
		binary.LittleEndian.PutUint32(head[n:], r.Bits)
		n += 4
	}
	if r.DB != 0 {
		fields |= fieldDB
		binary.LittleEndian.PutUint32(head[n:], r.DB)
		n += 4
	}
	size := uint64(n + keyLen + valueLen)
	binary.LittleEndian.PutUint64(head, size<<32) // Seal fills in the checksum
	binary.LittleEndian.PutUint64(head[8:], uint64(r.Kind)|uint64(r.Type)<<8|fields<<16|uint64(keyLen)<<32)
	binary.LittleEndian.PutUint64(head[16:], r.Stamp)
	return dst[:from+n]
}

// Seal writes a record's checksum. `pieces` holds the value if the value is not part of `head`.
func Seal(head []byte, pieces ...[]byte) {
	sum := crc32.Checksum(head[4:], castagnoli)
	for _, piece := range pieces {
		sum = crc32.Update(sum, castagnoli, piece)
	}
	binary.LittleEndian.PutUint32(head, sum)
}

// Peek returns the kind, stamp and length of the record at the start of src. The record must be known to be valid.
func Peek(src []byte) (kind Kind, stamp uint64, n int) {
	_ = src[Head-1]
	return Kind(src[8]), binary.LittleEndian.Uint64(src[16:]), int(binary.LittleEndian.Uint32(src[4:]))
}

// Parse returns the record at the start of src, and its length. Key and Value point into src. The errors are ErrDamaged
// and ErrVersion.
func Parse(src []byte) (r Record, n int, err error) {
	if _, err := Check(src); err != nil {
		return Record{}, 0, err
	}
	r, n = ParseChecked(src)
	return r, n, nil
}

// ParseChecked is like Parse, but for a record that has already been checked.
func ParseChecked(src []byte) (r Record, n int) {
	n = int(binary.LittleEndian.Uint32(src[4:]))
	rest := src[Head:n]
	r.Kind, r.Type = Kind(src[8]), Type(src[9])
	r.Stamp = binary.LittleEndian.Uint64(src[16:])
	fields := binary.LittleEndian.Uint16(src[10:])
	if fields&fieldExpiry != 0 {
		r.ExpiryMS, rest = int64(binary.LittleEndian.Uint64(rest)), rest[8:]
	}
	if fields&fieldCAS != 0 {
		r.CAS, rest = binary.LittleEndian.Uint64(rest), rest[8:]
	}
	if fields&fieldFlags != 0 {
		r.Flags, rest = binary.LittleEndian.Uint32(rest), rest[4:]
	}
	if fields&fieldBits != 0 {
		r.Bits, rest = binary.LittleEndian.Uint32(rest), rest[4:]
	}
	if fields&fieldDB != 0 {
		r.DB, rest = binary.LittleEndian.Uint32(rest), rest[4:]
	}
	keyLen := int(binary.LittleEndian.Uint32(src[12:]))
	r.Key, r.Value = rest[:keyLen:keyLen], rest[keyLen:]
	return r, n
}

// Check validates the record at the start of src, and returns its length.
func Check(src []byte) (n int, err error) {
	if len(src) < Head {
		return 0, ErrDamaged
	}
	size := int64(binary.LittleEndian.Uint32(src[4:]))
	if size < Head || size > Max || size > int64(len(src)) {
		return 0, ErrDamaged
	}
	src = src[:size]
	if crc32.Checksum(src[4:], castagnoli) != binary.LittleEndian.Uint32(src) {
		return 0, ErrDamaged
	}
	kind, fields := Kind(src[8]), binary.LittleEndian.Uint16(src[10:])
	if kind == 0 || kind >= kindEnd || Type(src[9]) >= typeEnd || fields >= fieldEnd {
		return 0, ErrVersion
	}
	keyLen := int64(binary.LittleEndian.Uint32(src[12:]))
	value := Head + fieldsLen[fields] + keyLen
	if keyLen > keyMax || value > size {
		return 0, ErrDamaged
	}
	if kind.HasMarks() && !marksInOrder(src[value:]) {
		return 0, ErrDamaged
	}
	return int(size), nil
}

// fieldsLen is the size in bytes of each combination of optional fields.
var fieldsLen = func() (lengths [fieldEnd]int64) {
	for fields := range lengths {
		for i, size := range []int64{8, 8, 4, 4, 4} {
			lengths[fields] += int64(fields>>i&1) * size
		}
	}
	return lengths
}()

// The keys of the KindState records of persist.Journal.
const (
	Journal     = "journal"  // the value replaces the state
	JournalMore = "journal+" // the value is appended to the state
)
