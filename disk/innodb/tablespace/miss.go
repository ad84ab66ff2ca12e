package tablespace

import (
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk/buffer"
)

// ErrMiss means that an operation needs a disk access, and that Misses has deferred it.
var ErrMiss = errors.New("BUG: innodb: a disk access was deferred")

// Misses keeps an operation from using the disk while it holds a lock. The operation notes the access instead; its caller
// releases the lock, calls Fetch, and repeats the operation. The zero value and a nil pointer defer nothing.
//
// A deferred read invalidates the operation's result. The operation may go on all the same, to find more missing pages.
// A deferred write, such as the growth of a file, only has to precede the commit.
type Misses struct {
	// Left is how many more times Fetch may be needed. It ends the repetitions if the pool does not keep the pages.
	Left int

	blocked bool // see AwaitEnd
	reads   []deferredRead
	growth  []PageID // the sizes that files must have
	waits   []func() error
	blobs   []*keptBlob
	images  map[PageID]*[]byte // compressed pages as Fetch has found them in their files
}

type deferredRead struct {
	at   PageID
	read func() error
}

// Defers reports whether the operation must leave its disk accesses to Fetch.
func (m *Misses) Defers() bool { return m != nil && m.Left > 0 }

// Missed reports whether a read was deferred, even if the operation has ignored ErrMiss.
func (m *Misses) Missed() bool { return m != nil && (len(m.reads) > 0 || m.blocked) }

// Deferred reports whether Fetch has work to do.
func (m *Misses) Deferred() bool { return m != nil && len(m.reads)+len(m.growth)+len(m.waits) > 0 }

// Get is Space.Get, but returns ErrMiss if it defers the read.
func (m *Misses) Get(s *Space, no uint32) (*buffer.Page, error) {
	if !m.Defers() {
		return s.Get(no)
	}
	if p := s.GetCached(no); p != nil {
		return p, nil
	}
	return nil, m.deferRead(s, no, func() error { return release(s.Get(no)) })
}

// Read is Get for a reader of the tablespace.
func (m *Misses) Read(s *Space, r *buffer.Reader, no uint32) ([]byte, error) {
	if !m.Defers() {
		return r.Read(no)
	}
	if data := r.ReadCached(no); data != nil {
		return data, nil
	}
	return nil, m.deferRead(s, no, func() error { return release(s.Get(no)) })
}

// Scan is Get with read-ahead.
func (m *Misses) Scan(s *Space, no uint32) (*buffer.Page, error) {
	if m.Defers() && !s.Has(no) {
		return nil, m.deferRead(s, no, func() error { return release(s.Scan(no)) })
	}
	return s.Scan(no)
}

func (m *Misses) deferRead(s *Space, no uint32, read func() error) error {
	if at := (PageID{s, no}); !slices.ContainsFunc(m.reads, func(r deferredRead) bool { return r.at == at }) {
		m.reads = append(m.reads, deferredRead{at, read})
	}
	return ErrMiss
}

// Await defers a function that makes room for the operation. It returns ErrMiss.
func (m *Misses) Await(wait func() error) error {
	m.waits = append(m.waits, wait)
	return ErrMiss
}

// pagesOf returns the size that a file will have after Fetch.
func (m *Misses) pagesOf(s *Space) uint32 {
	pages := s.Pages()
	for i := 0; m != nil && i < len(m.growth); i++ {
		if m.growth[i].Space == s {
			pages = max(pages, m.growth[i].No)
		}
	}
	return pages
}

// extend is Space.Extend, unless it is deferred.
func (m *Misses) extend(s *Space, pages uint32) error {
	if !m.Defers() {
		return s.Extend(pages)
	}
	m.growth = append(slices.DeleteFunc(m.growth, func(at PageID) bool { return at.Space == s }), PageID{s, pages})
	return nil
}

// Cancel forgets the deferred accesses of an operation that has failed.
func (m *Misses) Cancel() { m.reads, m.growth, m.waits, m.blocked = nil, nil, nil, false }

// Fetch makes the deferred accesses. After an error nothing more is deferred, so that the operation meets the error itself.
func (m *Misses) Fetch() { m.TryFetch() }

// TryFetch is like Fetch, and reports whether all accesses have succeeded.
func (m *Misses) TryFetch() (ok bool) {
	ok = readAll(m.reads)
	for _, at := range m.growth {
		ok = ok && at.Space.WhileOpen(func() error { return at.Space.Extend(at.No) }) == nil
	}
	for _, wait := range m.waits {
		ok = ok && wait() == nil
	}
	m.Cancel()
	if m.Left--; !ok {
		m.Left = 0
	}
	return ok
}

// parallelReadsMax limits the reads that one Fetch has under way, because each one occupies a thread.
const parallelReadsMax = 32

func readAll(reads []deferredRead) (ok bool) {
	var next atomic.Int32
	var failed atomic.Bool
	work := func() {
		for i := int(next.Add(1)); i <= len(reads); i = int(next.Add(1)) {
			if r := reads[i-1]; r.at.Space.WhileOpen(r.read) != nil {
				failed.Store(true)
			}
		}
	}
	var others sync.WaitGroup
	for range min(len(reads), parallelReadsMax) - 1 {
		others.Go(work)
	}
	work()
	others.Wait()
	return !failed.Load()
}

func release(p *buffer.Page, err error) error {
	if err == nil {
		p.Release()
	}
	return err
}
