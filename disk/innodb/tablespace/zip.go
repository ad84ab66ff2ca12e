package tablespace

import (
	"bytes"
	"cmp"
	"compress/zlib"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

var unpackers = sync.Pool{New: func() any { return new(page.Unpacker) }}

func checkCompressedPages(first uint32, raw, pages [][]byte, wrong []error) {
	for i := range raw {
		wrong[i] = CheckCompressed(first+uint32(i), raw[i], pages[i])
	}
}

// CheckCompressed verifies a page of a compressed table, and unpacks it.
func CheckCompressed(no uint32, raw, p []byte) error {
	if !page.ValidCompressed(raw) {
		return buffer.ErrDamaged
	}
	if err := checkNumber(no, raw); err != nil {
		return err
	}
	u := unpackers.Get().(*page.Unpacker)
	defer unpackers.Put(u)
	return u.Unpack(p, raw)
}

// The type `deflated` is an off-page value of a compressed table: one zlib stream over many pages.
type deflated struct {
	space  *Space
	page   *buffer.Page
	part   []byte // the unread rest of the page
	no     uint32
	offset int
	pages  uint32

	cachedOnly bool // see Space.blobPage
}

// Read reads from the current page, or from the next.
func (d *deflated) Read(b []byte) (int, error) {
	for len(d.part) == 0 {
		d.release()
		if d.no == page.None {
			return 0, io.EOF
		}
		if d.pages++; d.pages > d.space.Pages() {
			return 0, ErrCorruptBlob
		}
		p, err := d.space.blobPage(d.no, d.cachedOnly)
		if err != nil {
			return 0, err
		}
		d.page = p
		data := p.Data[:d.space.Compressed]
		if t := page.TypeOf(data); t != page.TypeZBlob && t != page.TypeZBlobNext {
			return 0, fmt.Errorf("%s: page %d: %w: the page has the type %q", d.space.Name(), d.no, ErrCorruptBlob, t)
		}
		if d.part, d.no, err = page.DeflatedBlob(data, d.offset); err != nil {
			return 0, fmt.Errorf("%s: page %d: %w", d.space.Name(), p.No, err)
		}
		d.offset = page.DeflatedOffset
	}
	n := copy(b, d.part)
	d.part = d.part[n:]
	return n, nil
}

func (d *deflated) release() {
	if d.page != nil {
		d.page.Release()
		d.page = nil
	}
}

// appendDeflated appends an off-page value of a compressed table.
func (s *Space) appendDeflated(dst []byte, r page.Reference, cachedOnly bool) ([]byte, error) {
	d := &deflated{space: s, no: r.Page, offset: r.Offset, cachedOnly: cachedOnly}
	defer d.release()
	z, err := zlib.NewReader(d)
	if err != nil {
		return dst, fmt.Errorf("%s: page %d: %w: %w", s.Name(), r.Page, ErrCorruptBlob, err)
	}
	start := len(dst)
	for int64(len(dst)-start) < r.Length {
		if cap(dst)-len(dst) < 4096 { // grow with the actual data, not with the claimed length
			grown := make([]byte, len(dst), 2*cap(dst)+4096)
			copy(grown, dst)
			dst = grown
		}
		n, err := z.Read(dst[len(dst):min(int64(cap(dst)), int64(start)+r.Length)])
		dst = dst[:len(dst)+n]
		if err != nil && int64(len(dst)-start) < r.Length {
			if errors.Is(err, io.EOF) {
				err = io.ErrUnexpectedEOF
			}
			return dst, fmt.Errorf("%s: page %d: %w: %w", s.Name(), r.Page, ErrCorruptBlob, err)
		}
	}
	return dst, nil
}

// packedPages holds the newest images of a compressed tablespace's pages that are not in its file yet.
type packedPages struct {
	mu     sync.Mutex
	images map[uint32][]byte
}

// PublishImage returns the image of a committed page of a compressed table, or nil for an uncompressed table. The
// page's LSN must already be set. The caller passes the image to Flushed after writing it.
func (s *Space) PublishImage(no uint32, d *PageCopy) []byte {
	if s.Compressed == 0 {
		return nil
	}
	image := d.Packed
	if image == nil { // only index pages are compressed
		image = bytes.Clone(d.Data[:s.Compressed])
	}
	page.SetLSN(image, page.LSN(d.Data))
	s.packed.mu.Lock()
	defer s.packed.mu.Unlock()
	if s.packed.images == nil {
		s.packed.images = map[uint32][]byte{}
	}
	s.packed.images[no] = image
	return image
}

// Flushed records that an image has been written to the file.
func (s *Space) Flushed(no uint32, image []byte) {
	s.packed.mu.Lock()
	defer s.packed.mu.Unlock()
	if newest := s.packed.images[no]; newest != nil && &newest[0] == &image[0] {
		delete(s.packed.images, no)
	}
}

// ReadPacked returns a copy of the committed image of a page, which has the given LSN.
func (w *Writer) ReadPacked(at PageID, lsn uint64) ([]byte, error) {
	m := w.Misses
	if image := at.Space.unflushedImage(at.No); image != nil {
		return image, nil
	}
	if !m.Defers() {
		return at.Space.readImage(at.No)
	}
	if kept := m.images[at]; kept != nil && *kept != nil && page.LSN(*kept) == lsn {
		return bytes.Clone(*kept), nil
	}
	if m.images == nil {
		m.images = map[PageID]*[]byte{}
	}
	kept := new([]byte)
	m.images[at] = kept
	return nil, m.deferRead(at.Space, at.No, func() (err error) {
		*kept, err = at.Space.readImage(at.No)
		return err
	})
}

func (s *Space) unflushedImage(no uint32) []byte {
	s.packed.mu.Lock()
	defer s.packed.mu.Unlock()
	return bytes.Clone(s.packed.images[no])
}

func (s *Space) readImage(no uint32) ([]byte, error) {
	image := dio.Aligned(s.Compressed)
	if n, err := s.ReadRaw(no, image); n < len(image) || !page.ValidCompressed(image) {
		return nil, &buffer.PageError{File: s.Name(), Page: no, Err: cmp.Or(err, buffer.ErrDamaged)}
	}
	return image, nil
}
