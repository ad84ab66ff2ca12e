package tablespace

import (
	"errors"

	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// ErrMiss means that a page is not in the buffer pool, and that Misses has deferred its read.
var ErrMiss = errors.New("BUG: innodb: the read of a page was deferred")

// Misses keeps an operation from reading the disk while it holds a lock. The operation fails instead; its caller releases
// the lock, calls Fetch, and repeats the operation. The zero value and a nil pointer defer nothing.
type Misses struct {
	// Left is how many more reads may be deferred. It ends the repetitions if the pool does not keep the pages.
	Left int

	at         PageID
	sequential bool
	blob       page.Reference // the value that the page belongs to, or zero
}

// Check returns ErrMiss if it defers the read of a page. `sequential` asks for read-ahead.
func (m *Misses) Check(s *Space, no uint32, sequential bool) error {
	if m == nil || m.Left == 0 || s.Has(no) {
		return nil
	}
	if !m.Deferred() {
		m.at, m.sequential, m.blob = PageID{s, no}, sequential, page.Reference{}
	}
	return ErrMiss
}

// deferredBlobMax is the longest value that is read twice. The pool might not keep a longer one.
const deferredBlobMax = 4 << 20

// checkBlob is Check for a page of an off-page value. Fetch reads the whole value, but only once.
func (m *Misses) checkBlob(s *Space, no uint32, r page.Reference) error {
	if m == nil || m.blob == r || r.Length > deferredBlobMax || m.Deferred() {
		return nil
	}
	err := m.Check(s, no, true)
	if err != nil {
		m.blob = r
	}
	return err
}

// Deferred reports whether the operation must be repeated, even if it has ignored ErrMiss.
func (m *Misses) Deferred() bool { return m.at.Space != nil }

// Fetch reads the missing pages. They may have been freed since, so it ignores errors.
func (m *Misses) Fetch() {
	switch s := m.at.Space; {
	case m.blob.Length > 0:
		s.AppendBlob(nil, page.AppendReference(nil, m.blob), nil)
	case m.sequential:
		release(s.Scan(m.at.No))
	default:
		release(s.Get(m.at.No))
	}
	m.at, m.Left = PageID{}, m.Left-1
}

func release(p *buffer.Page, err error) {
	if err == nil {
		p.Release()
	}
}
