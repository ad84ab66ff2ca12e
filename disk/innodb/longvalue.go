package innodb

import (
	"hash/maphash"
	"maps"
	"slices"

	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// If the off-page values of a slice do not fit in its redo group, their pages are logged ahead, each in a group of its own.
// They remain free pages until the slice commits, so a crash in between changes nothing.
//
// The slice releases store.writing meanwhile, and reserves the allocation of their tablespaces. If it has to be drafted again,
// it therefore gets the same pages, and leaves out those that already have the right contents. Only mini-transactions that
// allocate or free pages in these tablespaces wait, and those with long values of their own.

// An aheadLog is the state of the one slice that logs ahead. store.writing guards it, and its owner may use it while it
// holds that lock shared.
type aheadLog struct {
	tablespace.Reservation
	hashes map[tablespace.PageID]uint64 // of the logged pages
}

var pageSeed = maphash.MakeSeed()

// ownAheadLog returns the aheadLog if it belongs to the mini-transaction's attempt, and otherwise nil.
func (s *store) ownAheadLog(misses *tablespace.Misses) *aheadLog {
	if s.ahead == nil || s.ahead.Owner != misses {
		return nil
	}
	return s.ahead
}

// endAheadLog ends the reservation of an attempt, if it has one. store.writing is held.
func (s *store) endAheadLog(misses *tablespace.Misses) {
	if l := s.ownAheadLog(misses); l != nil {
		l.End()
		s.ahead = nil
	}
}

// discardLoggedAhead removes the pages that an earlier try has logged.
func (m *mtr) discardLoggedAhead() {
	l := m.store.ownAheadLog(m.Misses)
	if l == nil {
		return
	}
	if l.Broken {
		m.store.endAheadLog(m.Misses)
		return
	}
	for at, d := range m.Copies {
		if hash, ok := l.hashes[at]; ok && d.Unlinked && hash == maphash.Bytes(pageSeed, d.Data) {
			m.Discard(at.Space, at.No)
		}
	}
}

// logAhead takes the unlinked pages out of the mini-transaction, and logs them or defers that.
func (m *mtr) logAhead() error {
	s, l := m.store, m.store.ownAheadLog(m.Misses)
	if l == nil && s.ahead != nil && m.Misses.Defers() {
		return m.Misses.AwaitEnd(&s.ahead.Reservation)
	}
	pages := new(newMtr())
	pages.store, pages.guard = s, new(s.NewGuard(0))
	for at, d := range m.Copies {
		if d.Unlinked {
			pages.Copies[at] = d
			delete(m.Copies, at)
		}
	}
	if !m.Misses.Defers() {
		return pages.eachPage(func(at tablespace.PageID) error {
			if err := s.awaitCleaner(); err != nil {
				return err
			}
			return pages.logFreePage(at)
		})
	}
	if l == nil {
		l = &aheadLog{tablespace.NewReservation(m.Misses), map[tablespace.PageID]uint64{}}
		s.ahead = l
	}
	for at := range pages.Copies {
		l.Add(at.Space)
		delete(l.hashes, at)
	}
	return m.Misses.Await(func() error {
		return pages.eachPage(func(at tablespace.PageID) error { return l.logPage(pages, at) })
	})
}

// eachPage visits the pages in the order of their files, and then drops them.
func (m *mtr) eachPage(do func(tablespace.PageID) error) error {
	defer m.Writer.Drop()
	for _, at := range slices.SortedFunc(maps.Keys(m.Copies), tablespace.ComparePageIDs) {
		if err := do(at); err != nil {
			return err
		}
	}
	return nil
}

// logPage is logFreePage for a caller that does not hold store.writing.
func (l *aheadLog) logPage(pages *mtr, at tablespace.PageID) error {
	s, a, hash := pages.store, newAttempt(), maphash.Bytes(pageSeed, pages.Copies[at].Data)
	try := func() (err error) {
		s.writing.RLock(0)
		defer s.writing.RUnlock(0)
		if l.Broken { // the slice's drafts are gone, too
			return nil
		}
		if err = pages.logFreePage(at); err == nil {
			l.hashes[at] = hash
		}
		return err
	}
	err := s.throttle()
	if pages.Misses = &a.Misses; err == nil {
		for err = try(); err == tablespace.ErrMiss; err = try() {
			a.fetch()
		}
	}
	return s.checkLog(err)
}

// logFreePage logs and publishes one page to which nothing refers.
func (m *mtr) logFreePage(at tablespace.PageID) error {
	if err := m.store.fatalError(); err != nil {
		return err
	}
	m.group.Reset()
	logPage(&m.group, at, m.Copies[at])
	logged, err := m.appendRedo(&m.group)
	if err != nil {
		return err
	}
	return m.publishPages([]tablespace.PageID{at}, logged)
}
