package tablespace

import (
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// A Space is an open tablespace.
type Space struct {
	*buffer.File
	Files       *Files
	ID          uint32
	Compressed  int // the on-disk page size; 0: uncompressed
	Flags       uint32
	FreedLeaves atomic.Uint64 // commits that have freed leaves; when it changes, a cursor cannot trust its sibling link
	packed      packedPages

	reservation *Reservation // may be nil
	generation  uint64       // the number of calls of Retire

	resizing sync.Mutex   // held while the size of the files changes
	closing  sync.RWMutex // guards closed
	closed   bool
}

// Close closes the files, once the calls of WhileOpen have returned.
func (s *Space) Close() error {
	s.closing.Lock()
	defer s.closing.Unlock()
	s.closed = true
	return s.File.Close()
}

// WhileOpen runs a function unless the tablespace is closed. It serves callers that hold no lock against DDL.
func (s *Space) WhileOpen(do func() error) error {
	s.closing.RLock()
	defer s.closing.RUnlock()
	if s.closed {
		return nil
	}
	return do()
}

// Extend makes the files hold at least the given number of pages.
func (s *Space) Extend(pages uint32) error {
	s.resizing.Lock()
	defer s.resizing.Unlock()
	if pages <= s.Pages() {
		return nil
	}
	err := s.Files.Grow(pages)
	if err == nil {
		s.Grow(s.Files.pagesFor(pages))
	}
	return err
}

// Files are the concatenated files of a tablespace.
type Files struct {
	Batches, BatchPages atomic.Uint64 // totals written by Doublewrite; system tablespace only
	LastWrites          *LastWrites   // system tablespace only; nil: writes are not recorded

	files      []dio.File
	sizes      []int64
	compressed int // as in Space
}

func (j *Files) Size() (total int64, err error) {
	for _, n := range j.sizes {
		total += n
	}
	return total, nil
}

func (j *Files) Close() (err error) {
	for _, f := range j.files {
		if failed := f.Close(); failed != nil {
			err = failed
		}
	}
	return err
}

// end returns the size of a file for reads and writes. The last file is unbounded because it may grow.
func (j *Files) end(i int) int64 {
	if i == len(j.files)-1 {
		return math.MaxInt64
	}
	return j.sizes[i]
}

// ReadVec reads from one file, or from several if the range crosses a file boundary.
func (j *Files) ReadVec(buffers [][]byte, offset int64) (n int, err error) {
	for i := range j.files {
		size := j.end(i)
		if offset >= size {
			offset -= size
			continue
		}
		here, rest := splitBuffers(buffers, size-offset)
		m, err := j.files[i].ReadVec(here, offset)
		n += m
		if err != nil || len(rest) == 0 {
			return n, err
		}
		buffers, offset = rest, 0
	}
	return n, io.EOF
}

// splitBuffers splits buffers at the given byte offset.
func splitBuffers(buffers [][]byte, at int64) (here, rest [][]byte) {
	for i, b := range buffers {
		if int64(len(b)) > at {
			here, rest = slices.Clone(buffers[:i]), slices.Clone(buffers[i:])
			here, rest[0] = append(here, b[:at]), b[at:]
			return here, rest
		}
		at -= int64(len(b))
	}
	return buffers, nil
}

// The method `has` reports whether a page is within the files, which TRUNCATE can shorten.
func (j *Files) has(no uint32) bool {
	size, err := j.Size()
	return err == nil && (int64(no)+1)*int64(j.PageSize()) <= size
}

// Write writes consecutive pages. They are durable once the files are synced.
func (j *Files) Write(no uint32, pages []byte) error {
	offset := int64(no) * int64(j.PageSize())
	for i := range j.files {
		size := j.end(i)
		if offset >= size {
			offset -= size
			continue
		}
		n := min(int64(len(pages)), size-offset)
		if _, err := j.files[i].WriteAt(pages[:n], offset); err != nil {
			return err
		}
		if pages = pages[n:]; len(pages) == 0 {
			return nil
		}
		offset = 0
	}
	return io.ErrUnexpectedEOF
}

// Grow extends the last file with zeros.
func (j *Files) Grow(pages uint32) error {
	total, err := j.Size()
	if err != nil {
		return err
	}
	last := len(j.files) - 1
	size := j.sizes[last] + j.bytesFor(pages) - total
	if size <= j.sizes[last] {
		return nil
	}
	if err = j.files[last].Allocate(j.sizes[last], size-j.sizes[last]); err == nil {
		err = j.files[last].Sync()
	}
	if err == nil {
		j.sizes[last] = size
	}
	return err
}

func (j *Files) Sync() (err error) {
	for _, f := range j.files {
		err = errors.Join(err, f.Sync())
	}
	return err
}

// Open opens the files of one tablespace. `mode` is dio.ReadOnly or 0.
func Open(pool *buffer.Pool, disk dio.FS, names []string, mode dio.Mode, force bool) (*Space, error) {
	j, err := OpenFiles(disk, names, mode)
	if err != nil {
		return nil, err
	}
	head := dio.Aligned(page.Size)
	if n, err := j.files[0].ReadAt(head, 0); n < dio.BlockSize {
		j.Close()
		return nil, fmt.Errorf("%s: the first page cannot be read: %w", names[0], err)
	}
	header := page.ParseSpace(head)
	if err = j.useFlags(disk, names[0], mode, header.Flags); err != nil {
		return nil, errors.Join(err, j.Close())
	}
	return newSpace(pool, j, names[0], header, force)
}

// newSpace registers open files with the buffer pool. On an error it closes them.
func newSpace(pool *buffer.Pool, j *Files, name string, header page.SpaceHeader, force bool) (*Space, error) {
	s := &Space{Files: j, ID: header.Space, Flags: header.Flags, Compressed: page.CompressedSize(header.Flags)}
	size, check := page.Size, buffer.Check(checkPages)
	if s.Compressed > 0 {
		size, check = s.Compressed, checkCompressedPages
	}
	if force {
		check = ignoreDamage(check)
	}
	file, err := pool.Open(name, j, size, s.Compressed > 0, check)
	if err != nil {
		j.Close()
		return nil, err
	}
	s.File = file
	return s, nil
}

// checksPerCall is how many pages' checksums are computed in one go.
const checksPerCall = 16

// checkPages verifies uncompressed pages.
func checkPages(first uint32, raw, _ [][]byte, wrong []error) {
	var sums [checksPerCall]uint32
	for len(raw) > 0 {
		n := min(len(raw), checksPerCall)
		page.NewChecksums(raw[:n], sums[:n])
		for i, p := range raw[:n] {
			wrong[i] = CheckPage(first, p, sums[i])
			first++
		}
		raw, wrong = raw[n:], wrong[n:]
	}
}

func CheckPage(no uint32, p []byte, sum uint32) error {
	if !page.Valid(p, sum) {
		return buffer.ErrDamaged
	}
	return checkNumber(no, p)
}

func checkNumber(no uint32, p []byte) error {
	if page.Number(p) != no && !page.IsZero(p) {
		return fmt.Errorf("%w: its header has the page number %d", buffer.ErrMisplaced, page.Number(p))
	}
	return nil
}

// ignoreDamage wraps a check so that damaged pages are returned to the caller.
func ignoreDamage(check buffer.Check) buffer.Check {
	return func(first uint32, raw, pages [][]byte, wrong []error) {
		check(first, raw, pages, wrong)
		clear(wrong)
	}
}
