package innodb

import (
	"errors"

	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// A salvage lets a scan continue past damaged pages. It follows the leaf list up to the first damaged page. The rest
// of the list is then unknown, so the scan visits all unread leaves of the index in file order.
type salvage struct {
	damaged func(error)
	seen    []uint64 // one bit per page
	next    uint32
	broken  bool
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

// nextLeaf returns the next unread leaf in file order, or nil.
func (s *salvage) nextLeaf(t *btree) *buffer.Page {
	for ; s.next < t.space.Pages(); s.next++ {
		if !s.visit(s.next) || isFreePage(t.space, s.next) {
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
			s.next++
			return p
		}
		p.Release()
	}
	return nil
}

// isFreePage reports whether a page is unallocated, so that its contents are stale.
func isFreePage(s *tablespace.Space, no uint32) bool {
	first := page.Descriptor(no, s.Files.PageSize()).Page
	p, err := s.Get(first)
	if err != nil {
		return false
	}
	defer p.Release()
	return page.IsFree(p.Data, no-first)
}
