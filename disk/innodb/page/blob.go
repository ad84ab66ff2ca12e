package page

import "encoding/binary"

// A Reference points to the off-page part of a value (BTR_EXTERN_…).
type Reference struct {
	Space, Page uint32
	Offset      int
	Length      int64
}

// ParseReference parses the 20 bytes that end an off-page value in its record.
func ParseReference(b []byte) Reference {
	const ownerBits = 0xc0 << 56
	return Reference{u32(b, 0), u32(b, 4), int(u32(b, 8)), int64(u64(b, 12) &^ uint64(ownerBits))}
}

const blobHead = 8 // length and next page

// Blob returns one part of an off-page value, and the page number of the next part.
func Blob(p []byte, offset int) (part []byte, next uint32, err error) {
	if offset < DataOffset || offset+blobHead > len(p)-TrailerSize {
		return nil, 0, ErrRecord
	}
	n := int(u32(p, offset))
	if n > len(p)-TrailerSize-offset-blobHead {
		return nil, 0, ErrRecord
	}
	return p[offset+blobHead : offset+blobHead+n], u32(p, offset+4), nil
}

// DeflatedOffset is the offset that a Reference holds if its value is compressed and starts on its own page.
const DeflatedOffset = nextOffset

// DeflatedBlob returns one page's part of an off-page value in a compressed table. p has the compressed page
// size.
func DeflatedBlob(p []byte, offset int) (part []byte, next uint32, err error) {
	if offset == DeflatedOffset {
		return p[DataOffset:], Next(p), nil
	}
	if offset < DataOffset || offset+4 > len(p) {
		return nil, 0, ErrRecord
	}
	return p[offset+4:], u32(p, offset), nil
}

// BlobHead is the size of a BLOB part's header: its length and the next page.
const BlobHead = blobHead

// AppendReference appends a reference to an off-page value.
func AppendReference(dst []byte, r Reference) []byte {
	dst = binary.BigEndian.AppendUint32(dst, r.Space)
	dst = binary.BigEndian.AppendUint32(dst, r.Page)
	dst = binary.BigEndian.AppendUint32(dst, uint32(r.Offset))
	return binary.BigEndian.AppendUint64(dst, uint64(r.Length))
}

// ClearReference marks an off-page value as freed, as MySQL does.
func ClearReference(b []byte) {
	PutUint32(b[4:], None)
	clear(b[12:ReferenceLen])
}

// PutBlob fills a BLOB page with a part of a value, and marks the page as the value's last.
func PutBlob(p, part []byte) {
	PutUint32(p[DataOffset:], uint32(len(part)))
	SetNextBlob(p, None)
	copy(p[DataOffset+blobHead:], part)
}

// SetNextBlob links a BLOB page to the next one.
func SetNextBlob(p []byte, no uint32) { PutUint32(p[DataOffset+4:], no) }

// OwnsBlob reports whether a reference owns its pages. In MySQL, a delete-marked record can have passed its pages to
// another record.
func OwnsBlob(reference []byte) bool { return reference[12]&0x80 == 0 }
