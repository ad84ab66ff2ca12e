package innodb

import (
	"errors"

	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// A mini-transaction does not use the disk under store.writing, shared or not. If it needs a page that is not cached, it drops its
// drafts; its caller releases the lock, reads the page, and tries again.
//
// If the drafts are complete, and only a file's growth, room in the redo log or the append to a commit log must come before
// the commit, an exclusive mini-transaction is suspended instead. Its caller resumes it afterwards, unless another
// mini-transaction has started in between. That one drops the suspended drafts, so it never waits for them.

// An attempt is what the caller of a mini-transaction keeps between two tries.
type attempt struct {
	tablespace.Misses
	suspended uint64 // the trxID of its suspended mini-transaction, or 0
	requests  int    // the size of that mini-transaction's batch
}

func newAttempt() attempt { return attempt{Misses: tablespace.Misses{Left: deferredReadsMax}} }

// fetch makes the deferred disk accesses. store.writing is not held.
func (a *attempt) fetch() {
	if !a.TryFetch() { // the drafts may refer to pages that the file lacks
		a.suspended = 0
	}
}

// tryMtr makes one try: `apply` drafts the changes, and `commit` commits them. If `commit` is nil, the mini-transaction is
// suspended. tablespace.ErrMiss asks for a fetch and another try. store.writing is held.
func (s *store) tryMtr(a *attempt, requests int, apply, commit func(*mtr) error) (err error) {
	m, resumes := s.suspended, s.canResume(a, requests)
	if a.suspended = 0; resumes {
		s.suspended = nil
	} else if m, err = s.startMtr(&a.Misses); err != nil {
		return a.outcome(err)
	}
	defer func() {
		if s.suspended != m {
			m.Drop()
		}
	}()
	if !resumes {
		if err = apply(m); err == nil && !a.Missed() {
			err = m.packPages()
		}
	}
	if err != nil || a.Missed() {
		return a.outcome(err)
	}
	if commit != nil && !a.Deferred() {
		if err = commit(m); err == nil || a.Missed() || !a.Deferred() {
			return a.outcome(err)
		}
	}
	if s.suspended, a.suspended, a.requests = m, m.trxID, requests; a.Deferred() {
		return tablespace.ErrMiss
	}
	return nil
}

func (s *store) canResume(a *attempt, requests int) bool {
	return s.suspended != nil && s.suspended.trxID == a.suspended && a.requests == requests
}

// outcome returns tablespace.ErrMiss if a try has failed for want of a deferred access, and otherwise its own error.
func (a *attempt) outcome(err error) error {
	if a.Missed() || errors.Is(err, tablespace.ErrMiss) {
		return tablespace.ErrMiss
	}
	a.Cancel()
	return err
}

// dropSuspended drops the suspended mini-transaction, if there is one. store.writing is held.
func (s *store) dropSuspended() {
	if m := s.suspended; m != nil {
		s.suspended = nil
		m.Drop()
	}
}

// withoutWriting releases store.writing while a function runs.
func (s *store) withoutWriting(do func()) {
	s.writing.Unlock()
	defer s.writing.Lock()
	do()
}

// goOnAfterMiss ignores tablespace.ErrMiss, for a step that no later step depends on. The mini-transaction cannot commit any
// more, but it finds its other missing pages in the same try.
func goOnAfterMiss(err error) error {
	if err == tablespace.ErrMiss {
		return nil
	}
	return err
}
