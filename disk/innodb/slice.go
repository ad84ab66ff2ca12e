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
	if _, err := s.runMtr(do); err != nil {
		return err
	}
	return s.checkLog(s.log.Flush())
}

// runDurably is runMtr for a change that must be durable. Its pages are published a moment earlier.
func (s *store) runDurably(do func(m *mtr) (publish func(), err error)) error {
	end, err := s.runMtr(do)
	if err != nil {
		return err
	}
	return s.checkLog(s.log.SyncTo(end))
}

// runMtr runs a mini-transaction, and returns the end of its redo, which is still in the log buffer. For `do`, see runSlice.
func (s *store) runMtr(do func(m *mtr) (publish func(), err error)) (end uint64, err error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	err = s.retryMtr(do, sliceSteps)
	return s.log.LSN(), err
}

// trySlice is runSlice without the throttle, for a caller that holds store.writing. It releases that lock meanwhile.
func (s *store) trySlice(do func(m *mtr) (publish func(), err error), steps int) error {
	err := s.retryMtr(do, steps)
	if err == nil {
		s.withoutWriting(func() { err = s.checkLog(s.log.Flush()) })
	}
	return err
}

// retryMtr tries a mini-transaction until it has all that it needs from the disk. It releases store.writing between tries.
func (s *store) retryMtr(do func(m *mtr) (publish func(), err error), steps int) error {
	a, publish := newAttempt(), func() {}
	defer s.endAheadLog(&a.Misses)
	apply := func(m *mtr) (err error) {
		m.stepsLeft, m.weighAt, m.horizon = steps, 0, s.Horizon()
		if publish, err = do(m); a.Missed() {
			steps = min(steps, steps-m.stepsLeft+1) // the next try ends after the step that missed a page
		}
		return err
	}
	for {
		switch err := s.tryMtr(&a, 0, apply, func(m *mtr) error { return m.commit(publish) }); {
		case err == tablespace.ErrMiss:
			s.withoutWriting(a.fetch)
		case errors.Is(err, redo.ErrGroupTooLarge) && steps > 1:
			steps = 1
		default:
			return err
		}
	}
}

// throttle does slow I/O ahead of a slice, so that neither the slice nor a commit has to do it under store.writing.
func (s *store) throttle() error {
	s.cleaner.eager.Store(true)
	if s.log.Unsynced() > redo.GroupMax/2 {
		if err := s.log.Sync(); err != nil {
			return err
		}
	}
	return s.cleanWhile(func() bool { return s.isDirtierThan(6) })
}

// isFull counts one step of a slice, and reports whether the slice must end after this step.
func (m *mtr) isFull() bool {
	if m.stepsLeft--; m.stepsLeft <= 0 || m.Misses.Missed() {
		return true
	}
	if len(m.Copies) < m.weighAt {
		return false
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
