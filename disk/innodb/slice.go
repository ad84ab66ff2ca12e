package innodb

import (
	"errors"

	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/redo"
)

// Long-running work changes pages in slices. A slice is a mini-transaction that is short enough not to delay commits
// noticeably.
const (
	slicePages = 48
	sliceSteps = 1000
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
	err := s.trySlice(do, sliceSteps)
	if errors.Is(err, redo.ErrGroupTooLarge) {
		err = s.trySlice(do, 1)
	}
	return err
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
	mt.unsynced, mt.stepsLeft, mt.horizon = true, steps, s.Horizon()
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
	m.stepsLeft--
	return m.stepsLeft <= 0 || len(m.Copies) >= min(slicePages, m.store.groupMax/(2*page.Size))
}
