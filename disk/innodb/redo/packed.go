package redo

import (
	"encoding/binary"
	"fmt"

	"github.com/pandabeardb/panda/disk/innodb/page"
)

// kindPacked (MLOG_ZIP_PAGE_COMPRESS) replaces a whole compressed index page, because MySQL does not apply kindWrite to
// such pages:
//
//	2 bytes    the length of the head
//	2 bytes    the length of the tail
//	8 bytes    the previous and next pages
//	head       the page, starting at its type field
//	tail       its last bytes; those in between are zero
const kindPacked = 51

const (
	siblingsOffset, siblingsBytes = 8, 8
	headOffset                    = 24
	packedFixedBytes              = 4 + siblingsBytes
)

// PackedPage logs the whole image of a compressed index page. `fresh` says that the page is newly allocated.
func (g *Group) PackedPage(space, no uint32, z []byte, fresh bool) {
	if fresh {
		g.records = appendNumber(appendNumber(append(g.records, kindNew), space), no)
	}
	from, to := longestGap(z)
	g.records = appendNumber(appendNumber(append(g.records, kindPacked), space), no)
	g.records = binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint16(g.records, uint16(from-headOffset)), uint16(len(z)-to))
	g.records = append(append(append(g.records, z[siblingsOffset:siblingsOffset+siblingsBytes]...), z[headOffset:from]...), z[to:]...)
}

// longestGap returns the longest run of zeros after the page header.
func longestGap(z []byte) (from, to int) {
	from, to = len(z), len(z)
	for start, i := page.DataOffset, page.DataOffset; i < len(z); i++ {
		if z[i] != 0 {
			start = i + 1
		} else if i+1-start > to-from {
			from, to = start, i+1
		}
	}
	return from, to
}

// packedLength returns the length of the body of a kindPacked record, or 0 if b has only a part of it.
func packedLength(b []byte) int {
	if len(b) < packedFixedBytes {
		return 0
	}
	if n := packedFixedBytes + int(binary.BigEndian.Uint16(b)) + int(binary.BigEndian.Uint16(b[2:])); n <= len(b) {
		return n
	}
	return 0
}

// Apply applies the record to a page. len(p) must be the page size on disk.
func (r *Record) Apply(p []byte) error {
	head, body := r.Offset, r.Data
	if r.Packed {
		head, body = headOffset, r.Data[packedFixedBytes:]
	}
	if head+len(body) > len(p) {
		return fmt.Errorf("%w (a record extends beyond its page)", ErrForeign)
	}
	if r.New {
		clear(p)
		page.InitHeader(p, r.Space, r.Page, page.TypeAllocated)
	}
	if r.Packed {
		tail := body[binary.BigEndian.Uint16(r.Data):]
		body = body[:len(body)-len(tail)]
		clear(p[headOffset:])
		copy(p[siblingsOffset:], r.Data[4:packedFixedBytes])
		copy(p[len(p)-len(tail):], tail)
	}
	copy(p[head:], body)
	page.SetLSN(p, r.End)
	return nil
}
