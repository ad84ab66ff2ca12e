package innodb

import (
	"errors"

	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/redo"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// Long-running work changes pages in slices. A slice is a mini-transaction that is short enough not to delay commits
// noticeably.
const (
	slicePages    = 48
	sliceSteps    = 1000
	draftsPerPage = 8 // partial drafts that count as one page
)

// runSlice runs one slice of a spill, a rollback, a purge or a build. It does not sync the redo log. The callback `do`
// may be retried, so it must defer all other side effects to the publish function that it returns. That function, which
// may be nil, runs under the latch when the pages are published.
func (s *store) runSlice(do func(m *mtr) (publish func(), err error)) error {
	if err := s.throttle(); err != nil {
		return err
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	misses, steps := tablespace.Misses{Left: deferredReadsMax}, sliceSteps
	for {
		err := s.trySlice(func(m *mtr) (func(), error) {
			m.Misses = &misses
			publish, err := do(m)
			if m.Misses = nil; misses.Deferred() {
				steps = min(steps, steps-m.stepsLeft+1) // the next attempt ends after the step that missed a page
				return nil, tablespace.ErrMiss
			}
			return publish, err
		}, steps)
		switch {
		case misses.Deferred():
			s.fetchUnlocked(&misses)
		case errors.Is(err, redo.ErrGroupTooLarge) && steps > 1:
			steps = 1
		default:
			return err
		}
	}
}

// fetchUnlocked releases store.writing while it reads the pages that a slice has missed.
func (s *store) fetchUnlocked(misses *tablespace.Misses) {
	s.fetching.RLock()
	s.writing.Unlock()
	defer s.writing.Lock()
	defer s.fetching.RUnlock()
	misses.Fetch()
}

// throttle does slow I/O ahead of a slice, so that neither the slice nor a commit has to do it under store.writing.
func (s *store) throttle() error {
	s.cleaner.eager.Store(true)
	if _, unsynced := s.log.Backlog(); unsynced > redo.GroupMax/2 {
		if err := s.log.Sync(); err != nil {
			return err
		}
	}
	return s.cleanWhile(func() bool { return s.isDirtierThan(6) })
}

func (s *store) trySlice(do func(m *mtr) (func(), error), steps int) error {
	mt, err := s.startMtr()
	if err != nil {
		return err
	}
	defer mt.Drop()
	mt.durability, mt.stepsLeft, mt.weighAt, mt.horizon = redoWritten, steps, 0, s.Horizon()
	publish, err := do(mt)
	if err != nil {
		return err
	}
	if publish == nil {
		publish = func() {}
	}
	return mt.commit(publish)
}

// isFull counts one step of a slice, and reports whether the slice must end after this step.
func (m *mtr) isFull() bool {
	if m.stepsLeft--; m.stepsLeft <= 0 || len(m.Copies) < m.weighAt {
		return m.stepsLeft <= 0
	}
	partial := 0
	for _, d := range m.Copies {
		if d.Base() != nil {
			partial++
		}
	}
	room := min(slicePages, m.store.groupMax/(2*page.Size)) - (len(m.Copies) - partial) - partial/draftsPerPage
	m.weighAt = len(m.Copies) + room
	return room <= 0
}
