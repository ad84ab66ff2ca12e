package tablespace

import (
	"bytes"
	"cmp"
	"errors"
	"maps"
	"sync"

	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/redo"
)

// A PageID identifies one page of a tablespace.
type PageID struct {
	Space *Space
	No    uint32
}

// A Writer holds a mini-transaction's modified copies of pages.
type Writer struct {
	Copies map[PageID]*PageCopy
	// DiffPagesMax is the number of pages whose before-image stays pinned in the buffer pool, so that only their
	// differences are logged. Further pages are logged whole, which lets a transaction change more than the pool holds.
	DiffPagesMax int
	// Freed means that a page has been freed. A newly allocated page may then have old contents that are needed until
	// the commit.
	Freed bool
	// Initialized means that InitPage has been called.
	Initialized bool
	// PatchesOnly makes Modify fail. That keeps the Writer from allocating, freeing, splitting and merging pages.
	PatchesOnly bool
	// ExtentsMax is how many full extents may be freed before the rest is Postponed. 0 means no limit.
	ExtentsMax int
	Postponed  []Postponed
	Misses     *Misses // may be nil

	extentsFreed int
}

// NewWriter returns an empty Writer.
func NewWriter() *Writer { return &Writer{Copies: map[PageID]*PageCopy{}} }

// A PageCopy is a page being modified. Its bytes are valid until Writer.Drop.
type PageCopy struct {
	Before *buffer.Page // nil for a new page
	page.Draft
	Fresh bool // the whole page counts as changed
	// Unlinked says that the page was free before the mini-transaction, so that it may be logged ahead of the others.
	Unlinked bool
	// Packed is the compressed form of an index page, once the mini-transaction has made it.
	Packed []byte
	// Redo holds the changes of a detached page. It is emptied when the page may change again.
	Redo redo.Group
}

// IsUnchanged reports whether the page is as it was.
func (d *PageCopy) IsUnchanged() bool { return !d.Fresh && bytes.Equal(d.Before.Data, d.Whole()) }

// pageCopies recycles the page copies of earlier commits, to reduce garbage collection.
var pageCopies = sync.Pool{New: func() any { return &PageCopy{Draft: page.Draft{Data: make([]byte, page.Size)}} }}

func newPageCopy() *PageCopy { return pageCopies.Get().(*PageCopy) }

func (d *PageCopy) unpin() {
	if d.Before != nil {
		d.Before.Release()
		d.Before = nil
	}
}

func (d *PageCopy) recycle() {
	d.unpin()
	d.Begin(nil)
	d.Redo.Reset()
	d.Fresh, d.Unlinked, d.Packed = false, false, nil
	pageCopies.Put(d)
}

// ErrPatchesOnly means that a Writer with PatchesOnly cannot make a change.
var ErrPatchesOnly = errors.New("the change needs a whole page")

// Modify returns the writer's whole copy of a page, making it on first use.
func (w *Writer) Modify(s *Space, no uint32) (*PageCopy, error) {
	if w.PatchesOnly {
		return nil, ErrPatchesOnly
	}
	d, err := w.Patch(s, no)
	if err == nil {
		d.Whole()
	}
	return d, err
}

// Patch is like Modify, but the copy may be a partial page.Draft.
func (w *Writer) Patch(s *Space, no uint32) (*PageCopy, error) {
	at := PageID{s, no}
	if d := w.Copies[at]; d != nil {
		d.Packed = nil
		d.Redo.Reset()
		return d, nil
	}
	p, err := w.Misses.Get(s, no)
	if err != nil {
		return nil, err
	}
	d := newPageCopy()
	d.Begin(p.Data)
	if d.Before = p; s.Compressed > 0 {
		d.Whole()
	} else if d.Fresh = len(w.Copies) >= w.DiffPagesMax; d.Fresh {
		d.Whole()
		d.unpin()
	}
	w.Copies[at] = d
	return d, nil
}

// Read returns a page as the writer sees it, without copying it. The caller must release p if it is not nil. A nil
// Writer reads the buffer pool.
func (w *Writer) Read(s *Space, no uint32) (data []byte, p *buffer.Page, err error) {
	var misses *Misses
	if w != nil {
		if d := w.Copies[PageID{s, no}]; d != nil {
			return d.Whole(), nil, nil
		}
		misses = w.Misses
	}
	if p, err = misses.Get(s, no); err != nil {
		return nil, nil, err
	}
	return p.Data, p, nil
}

// InitPage returns a zeroed copy of a newly allocated page.
func (w *Writer) InitPage(s *Space, no uint32, kind page.Type) *PageCopy {
	at := PageID{s, no}
	w.Discard(s, no)
	d := newPageCopy()
	clear(d.Data)
	d.Fresh, w.Initialized = true, true
	page.InitHeader(d.Data, s.ID, no, kind)
	w.Copies[at] = d
	return d
}

// Discard drops the changes to a page whose contents no longer matter.
func (w *Writer) Discard(s *Space, no uint32) {
	at := PageID{s, no}
	if d := w.Copies[at]; d != nil {
		d.Whole() // the caller may still read it
		d.unpin()
	}
	delete(w.Copies, at)
}

// Borrow starts an empty Writer with another one's pages in a tablespace. It only reads that Writer, which must Forget these
// pages before it is used again.
func (w *Writer) Borrow(from *Writer, s *Space) {
	for at, d := range from.Copies {
		if at.Space == s {
			w.Copies[at] = d
		}
	}
}

// Forget removes the pages of a tablespace, which another Writer has borrowed.
func (w *Writer) Forget(s *Space) {
	maps.DeleteFunc(w.Copies, func(at PageID, _ *PageCopy) bool { return at.Space == s })
}

// Absorb takes over all pages of a Writer that has postponed nothing. The two must have no page in common.
func (w *Writer) Absorb(other *Writer) {
	maps.Copy(w.Copies, other.Copies)
	clear(other.Copies)
	w.Freed, w.Initialized = w.Freed || other.Freed, w.Initialized || other.Initialized
}

// keptCopiesMax is the largest number of pages for which a Writer reuses its map.
const keptCopiesMax = 64

// Drop releases all pages. The Writer can be used again.
func (w *Writer) Drop() {
	for _, d := range w.Copies {
		d.recycle()
	}
	w.Freed, w.Initialized, w.Postponed, w.extentsFreed = false, false, nil, 0
	if len(w.Copies) > keptCopiesMax {
		w.Copies = map[PageID]*PageCopy{}
	}
	clear(w.Copies)
}

// ComparePageIDs orders pages as they are in their files.
func ComparePageIDs(a, b PageID) int {
	return cmp.Or(cmp.Compare(a.Space.ID, b.Space.ID), cmp.Compare(a.No, b.No))
}
