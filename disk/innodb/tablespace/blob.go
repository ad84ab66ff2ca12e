package tablespace

import (
	"fmt"

	"github.com/pandabeardb/panda/disk/innodb/page"
)

// blobMax is the longest value that a column can have.
const blobMax = 1<<32 - 1

// AppendBlob appends an off-page column, given its prefix and reference from the record. `misses` may be nil.
func (s *Space) AppendBlob(dst, value []byte, misses *Misses) ([]byte, error) {
	if len(value) < page.ReferenceLen {
		return dst, fmt.Errorf("%s: %w: its reference is truncated", s.Name(), ErrCorruptBlob)
	}
	head := len(value) - page.ReferenceLen
	dst = append(dst, value[:head]...)
	r := page.ParseReference(value[head:])
	if r.Length == 0 {
		return dst, nil
	}
	if r.Length < 0 || r.Length > blobMax || r.Length > int64(s.Pages())*page.Size && s.Compressed == 0 {
		return dst, fmt.Errorf("%s: page %d: %w: its length would be %d", s.Name(), r.Page, ErrCorruptBlob, r.Length)
	}
	if s.Compressed > 0 {
		if err := misses.checkBlob(s, r.Page, r); err != nil {
			return dst, err
		}
		return s.appendDeflated(dst, r)
	}
	start, no, offset := len(dst), r.Page, r.Offset
	for int64(len(dst)-start) < r.Length {
		if err := misses.checkBlob(s, no, r); err != nil {
			return dst, err
		}
		p, err := s.Scan(no)
		if err != nil {
			return dst, err
		}
		part, next, err := page.Blob(p.Data, offset)
		if err == nil && (len(part) == 0 || int64(len(dst)-start+len(part)) > r.Length) {
			err = ErrCorruptBlob
		}
		if err != nil {
			p.Release()
			return dst, fmt.Errorf("%s: page %d: %w", s.Name(), no, err)
		}
		dst = append(dst, part...)
		p.Release()
		no, offset = next, page.DataOffset
	}
	return dst, nil
}
