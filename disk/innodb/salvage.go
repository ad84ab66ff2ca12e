package innodb

import (
	"cmp"
	"errors"
	"slices"

	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

var errMaybeFreed = errors.New("the record of the free pages is damaged, so deleted rows and old versions of rows may be included; " +
	"the newest version of a row comes first")

// A salvage lets a scan continue past damaged pages. It follows the leaf list up to the first damaged page. The rest
// of the list is then unknown, so the scan visits all unread leaves of the index in file order.
type salvage struct {
	damaged func(error)
	seen    []uint64 // one bit per page
	next    uint32
	broken  bool
	doubted []doubtedLeaf // read last, from the end
}

// A doubtedLeaf may have been freed. Its contents are then older than those of the leaves that have its rows now.
type doubtedLeaf struct {
	no  uint32
	lsn uint64
}

func newSalvage(damaged func(error), pages uint32) *salvage {
	return &salvage{damaged: damaged, seen: make([]uint64, pages/64+1)}
}

// visit marks a page as read and reports whether it was unread.
func (s *salvage) visit(no uint32) bool {
	word, bit := &s.seen[no/64], uint64(1)<<(no%64)
	fresh := *word&bit == 0
	*word |= bit
	return fresh
}

// skipDamaged continues after a damaged page. It returns false if the scan does not salvage.
func (c *cursor) skipDamaged(err error) bool {
	if c.salvage == nil {
		return false
	}
	c.salvage.damaged(err)
	c.salvage.broken = true
	if page := (*buffer.PageError)(nil); errors.As(err, &page) && page.Page < c.space.Pages() {
		c.salvage.visit(page.Page)
	}
	c.releasePage()
	c.page = c.salvage.nextLeaf(&c.btree)
	c.done = c.page == nil
	return true
}

// nextLeaf returns the next unread leaf, or nil. The order is that of the file, followed by the doubted leaves from
// newest to oldest.
func (s *salvage) nextLeaf(t *btree) *buffer.Page {
	if s.next < t.space.Pages() {
		if p := s.nextInFile(t); p != nil {
			return p
		}
	}
	for len(s.doubted) > 0 {
		last := len(s.doubted) - 1
		p, err := t.space.Scan(s.doubted[last].no)
		if s.doubted = s.doubted[:last]; err == nil {
			return p
		}
		s.damaged(err)
	}
	return nil
}

// nextInFile returns the next unread leaf that is in use, and collects the doubted ones. It returns nil only once.
func (s *salvage) nextInFile(t *btree) *buffer.Page {
	for ; s.next < t.space.Pages(); s.next++ {
		if !s.visit(s.next) {
			continue
		}
		isFree, isKnown := isFreePage(t.space, s.next)
		if isFree {
			continue
		}
		p, err := t.space.Scan(s.next)
		if err != nil {
			if s.next > 0 {
				s.damaged(err) // the page may have been a leaf of this index
			}
			continue
		}
		if page.TypeOf(p.Data) == page.TypeIndex && page.IndexID(p.Data) == t.id && page.Level(p.Data) == 0 {
			if isKnown {
				return p // the next call skips it as read
			}
			s.doubted = append(s.doubted, doubtedLeaf{s.next, page.LSN(p.Data)})
		}
		p.Release()
	}
	if len(s.doubted) > 0 {
		s.damaged(t.pageError(page.Descriptor(s.doubted[0].no, t.space.Files.PageSize()).Page, errMaybeFreed))
		slices.SortFunc(s.doubted, func(a, b doubtedLeaf) int { return cmp.Or(cmp.Compare(a.lsn, b.lsn), cmp.Compare(b.no, a.no)) })
	}
	return nil
}

// isFreePage reports whether a page is unallocated, so that its contents are stale. That is unknown if the page with its
// descriptor is damaged or blank.
func isFreePage(s *tablespace.Space, no uint32) (isFree, isKnown bool) {
	first := page.Descriptor(no, s.Files.PageSize()).Page
	p, err := s.Get(first)
	if err != nil {
		return false, false
	}
	defer p.Release()
	return page.IsFree(p.Data, no-first), page.LSN(p.Data) != 0
}
