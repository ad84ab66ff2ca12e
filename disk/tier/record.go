package tier

import (
	"encoding/binary"
	"hash/crc32"
)

// A Ref locates a value by its page, the page's version and the offset in the page. The zero Ref refers to no value.
type Ref struct{ Page, Version, Offset uint32 }

const (
	recordHead = 4 + 4 + 2 + 2
	recordStep = 8 // alignment of records
	keyLenMax  = 1<<16 - 1
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// RecordSize returns how many bytes of a page a value takes, including the owner's head and key.
func RecordSize(headLen, keyLen, valueLen int) int {
	return (recordHead + headLen + keyLen + valueLen + recordStep - 1) &^ (recordStep - 1)
}

// A Record is one entry of a page. Its slices are borrowed.
type Record struct {
	Head, Key, Value []byte
	Size             int // bytes taken in the page
}

// checksum seeds the CRC with the record's location, so that a record from another location or another version of the
// page is rejected. At a given location, each version has a different seed, and so produces a different checksum for
// the same bytes.
func checksum(ref Ref, b []byte) uint32 {
	return crc32.Update(ref.Version^ref.Page*0x9e3779b1^ref.Offset*0x85ebca6b, castagnoli, b)
}

// putRecord encodes a record for the location ref into dst, which must have the record's size.
func putRecord(dst []byte, ref Ref, head, key []byte, pieces [][]byte) {
	n := recordHead
	n += copy(dst[n:], head)
	n += copy(dst[n:], key)
	from := n
	for _, p := range pieces {
		n += copy(dst[n:], p)
	}
	binary.LittleEndian.PutUint32(dst[4:], uint32(n-from))
	binary.LittleEndian.PutUint16(dst[8:], uint16(len(key)))
	binary.LittleEndian.PutUint16(dst[10:], uint16(len(head)))
	binary.LittleEndian.PutUint32(dst, checksum(ref, dst[4:n]))
	clear(dst[n:])
}

// ParseRecord parses the record at the start of src, which was read from ref. It returns ErrRecord if the record is
// incomplete or its checksum is wrong.
func ParseRecord(src []byte, ref Ref) (r Record, err error) {
	n := recordLen(src)
	if n == 0 || n > len(src) || binary.LittleEndian.Uint32(src) != checksum(ref, src[4:n]) {
		return Record{}, ErrRecord
	}
	headEnd := recordHead + int(binary.LittleEndian.Uint16(src[10:]))
	keyEnd := headEnd + int(binary.LittleEndian.Uint16(src[8:]))
	return Record{
		Head: src[recordHead:headEnd:headEnd], Key: src[headEnd:keyEnd:keyEnd], Value: src[keyEnd:n:n],
		Size: (n + recordStep - 1) &^ (recordStep - 1),
	}, nil
}

// recordLen returns the length in a record's header, excluding padding, or 0 if there is no record. A key has at least
// one byte, so zeros are never a record.
func recordLen(src []byte) int {
	if len(src) < recordHead {
		return 0
	}
	keyLen := int(binary.LittleEndian.Uint16(src[8:]))
	if keyLen == 0 {
		return 0
	}
	return recordHead + int(binary.LittleEndian.Uint16(src[10:])) + keyLen + int(binary.LittleEndian.Uint32(src[4:]))
}
