package tablespace

import (
	"errors"
	"fmt"

	"github.com/pandabeardb/panda/disk/buffer"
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
	kept, err := misses.keptBlob(s, r)
	if err != nil {
		return dst, err
	}
	if kept != nil && kept.value != nil {
		return append(dst, kept.value...), nil
	}
	if dst, err = s.appendOffPage(dst, r, misses.Defers()); errors.Is(err, ErrMiss) {
		return dst, misses.deferBlob(s, r, kept, func(k *keptBlob) (err error) {
			k.value, err = s.appendOffPage(nil, r, false)
			return err
		})
	}
	return dst, err
}

// blobPage returns a page of an off-page value. With `cachedOnly`, it returns ErrMiss instead of reading the page.
func (s *Space) blobPage(no uint32, cachedOnly bool) (*buffer.Page, error) {
	if cachedOnly && !s.Has(no) {
		return nil, ErrMiss
	}
	return s.Scan(no)
}

func (s *Space) appendOffPage(dst []byte, r page.Reference, cachedOnly bool) ([]byte, error) {
	if s.Compressed > 0 {
		return s.appendDeflated(dst, r, cachedOnly)
	}
	start, no, offset := len(dst), r.Page, r.Offset
	for int64(len(dst)-start) < r.Length {
		p, err := s.blobPage(no, cachedOnly)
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

// BlobPages returns the pages of an off-page value. It does not copy them into the Writer.
func (w *Writer) BlobPages(s *Space, r page.Reference) ([]uint32, error) {
	if w.Copies[PageID{s, r.Page}] != nil {
		return s.listBlobPages(r, w.Copies, false)
	}
	kept, err := w.Misses.keptBlob(s, r)
	if err != nil {
		return nil, err
	}
	if kept != nil && kept.pages != nil {
		return kept.pages, nil
	}
	pages, err := s.listBlobPages(r, nil, w.Misses.Defers())
	if errors.Is(err, ErrMiss) {
		return nil, w.Misses.deferBlob(s, r, kept, func(k *keptBlob) (err error) {
			k.pages, err = s.listBlobPages(r, nil, false)
			return err
		})
	}
	return pages, err
}

func (s *Space) listBlobPages(r page.Reference, copies map[PageID]*PageCopy, cachedOnly bool) (pages []uint32, err error) {
	for no, left := r.Page, r.Length; left > 0; {
		if pages = append(pages, no); len(pages) > int(s.Pages())+len(copies) {
			return nil, ErrCorruptBlob
		}
		if d := copies[PageID{s, no}]; d != nil {
			no, left, err = s.passBlobPage(d.Whole(), left)
		} else if p, failed := s.blobPage(no, cachedOnly); failed == nil {
			no, left, err = s.passBlobPage(p.Data, left)
			p.Release()
		} else {
			err = failed
		}
		if err != nil {
			return nil, err
		}
	}
	return pages, nil
}

// passBlobPage returns the page that follows p, and how much of the value is left. A compressed value counts as whole
// until its last page.
func (s *Space) passBlobPage(p []byte, left int64) (next uint32, rest int64, err error) {
	if s.Compressed == 0 {
		part, next, err := page.Blob(p, page.DataOffset)
		if err != nil || len(part) == 0 {
			return 0, 0, ErrCorruptBlob
		}
		return next, left - int64(len(part)), nil
	}
	if kind := page.TypeOf(p); kind != page.TypeZBlob && kind != page.TypeZBlobNext {
		return 0, 0, ErrCorruptBlob
	}
	if next = page.Next(p); next == page.None {
		left = 0
	}
	return next, left, nil
}

// cachedBlobMax is the longest value that Fetch only loads into the pool. The pool might not keep a longer one.
const cachedBlobMax = 4 << 20

// A keptBlob is what Fetch has read of a long value. The pages of a value never change, so the LSN of the first page tells
// it from a later value with the same reference.
type keptBlob struct {
	space *Space
	ref   page.Reference
	lsn   uint64
	value []byte
	pages []uint32
}

// keptBlob returns the entry of a long value, or nil if the value is short or nothing is deferred.
func (m *Misses) keptBlob(s *Space, r page.Reference) (*keptBlob, error) {
	if !m.Defers() || r.Length <= cachedBlobMax {
		return nil, nil
	}
	first, err := m.Get(s, r.Page)
	if err != nil {
		return nil, err
	}
	defer first.Release()
	lsn := page.LSN(first.Data)
	for _, k := range m.blobs {
		if k.space == s && k.ref == r && k.lsn == lsn {
			return k, nil
		}
	}
	return &keptBlob{space: s, ref: r, lsn: lsn}, nil
}

// deferBlob defers the read of a value. `kept` receives the result, unless it is nil.
func (m *Misses) deferBlob(s *Space, r page.Reference, kept *keptBlob, read func(*keptBlob) error) error {
	if kept == nil {
		return m.deferRead(s, r.Page, func() error { return read(new(keptBlob)) })
	}
	m.blobs = append(m.blobs, kept)
	return m.deferRead(s, r.Page, func() error {
		if err := read(kept); err != nil {
			*kept = keptBlob{}
			return err
		}
		return release(s.Get(r.Page))
	})
}

// DropBlobs frees the long values that Fetch has read.
func (m *Misses) DropBlobs() {
	if m != nil {
		m.blobs = nil
	}
}
