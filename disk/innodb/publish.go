package innodb

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/redo"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// A mini-transaction commits in two steps: it appends its redo group to the log buffer, and then publishes its pages in the
// buffer pool. Several can be between these steps, on different pages. Until a group's pages are in the flush list, an
// unpublishedGroup keeps the checkpoint from passing it.

// An unpublishedGroup holds the start LSN of a redo group, or 0 if it is free. After a failure it is never freed.
type unpublishedGroup struct {
	_     mvcc.Padding
	start atomic.Uint64
}

// notAppended is the start of a group that the log does not have yet.
const notAppended = math.MaxUint64

// An unpublishedQueue holds the mini-transactions that have found no free unpublishedGroup.
type unpublishedQueue struct {
	_       mvcc.Padding
	waiters atomic.Int32
	mu      sync.Mutex
	changed sync.Cond // a group has become free, or the store has failed
	_       mvcc.Padding
}

// takeUnpublished returns a free unpublishedGroup, usually that of the caller's stripe. It waits if there is none.
func (s *store) takeUnpublished(stripe int) (*unpublishedGroup, error) {
	if u := s.tryUnpublished(stripe); u != nil {
		return u, nil
	}
	q := &s.unpublishedQueue
	q.waiters.Add(1)
	defer q.waiters.Add(-1)
	q.mu.Lock()
	defer q.mu.Unlock()
	for ; ; q.changed.Wait() {
		if u := s.tryUnpublished(stripe); u != nil {
			return u, nil
		}
		if err := cmp.Or(s.fatalError(), s.log.Failed()); err != nil {
			return nil, err
		}
	}
}

func (s *store) tryUnpublished(stripe int) *unpublishedGroup {
	for i := range s.unpublished {
		if u := &s.unpublished[(stripe+i)%len(s.unpublished)]; u.start.CompareAndSwap(0, notAppended) {
			return u
		}
	}
	return nil
}

func (s *store) freeUnpublished(u *unpublishedGroup) {
	u.start.Store(0)
	s.unpublishedQueue.wake((*sync.Cond).Signal)
}

func (q *unpublishedQueue) wake(notify func(*sync.Cond)) {
	if q.waiters.Load() > 0 {
		q.mu.Lock()
		defer q.mu.Unlock()
		notify(&q.changed)
	}
}

// publishedLSN returns an LSN before which the pages of all groups are in the buffer pool and in the flush list. It never
// decreases.
func (s *store) publishedLSN() uint64 {
	lsn := s.log.LSN()
	for i := range s.unpublished {
		if start := s.unpublished[i].start.Load(); start != 0 {
			lsn = min(lsn, start)
		}
	}
	return lsn
}

// commitPages logs a mini-transaction's pages and publishes them. It then runs the callback `shown` under the latch.
func (s *store) commitPages(m *mtr, shown func()) (err error) {
	if err = s.fatalError(); err != nil {
		return err
	}
	defer func() {
		if err != nil && !m.isShared {
			s.reportFailure()
		}
	}()
	places, logged, err := m.logPages()
	if err != nil {
		return err
	}
	if s.needsCleaning() {
		defer s.cleaner.wake()
	}
	if m.keepsVersions && !m.Initialized && !m.Freed {
		m.guard.Enter()
		defer m.guard.Leave()
	} else {
		s.Latch.LockNested()
		defer s.Latch.Unlock()
		s.publishing.Add(1)
		defer s.publishing.Add(1)
	}
	if m.Initialized {
		s.preparations.reshaping.Add(1)
		defer s.preparations.reshaping.Add(1)
	}
	if m.Freed {
		defer s.preparations.frees.Add(1)
	}
	for _, c := range m.commits {
		m.hide(c)
	}
	if err = m.publishPages(places, logged); err == nil {
		shown()
	}
	return err
}

// logPages appends the redo of the mini-transaction, and lists the pages that remain to be published.
func (m *mtr) logPages() (places []tablespace.PageID, logged *unpublishedGroup, err error) {
	if err = m.packPages(); err != nil || m.Misses.Deferred() {
		return nil, nil, cmp.Or(err, tablespace.ErrMiss)
	}
	m.discardLoggedAhead()
	places, fits := m.encode(true)
	if !fits && m.commits == nil { // a transaction spills instead
		if places, fits = m.encode(false); fits {
			err = m.logAhead()
		}
	}
	if !fits || err != nil {
		return nil, nil, cmp.Or(err, redo.ErrGroupTooLarge)
	}
	log := m.store.log
	logged, err = m.appendRedo(&m.group)
	switch {
	case err != nil:
	case m.durability == redoSyncedSoon:
		log.SyncSoon()
	case m.durability == redoSynced:
		err = log.SyncTo(m.end)
	}
	return places, logged, err
}

// encode fills mtr.group with the changes of the pages, with or without the unlinked ones, and lists those pages.
// The result `fits` is false if the group would be too large.
func (m *mtr) encode(unlinked bool) (places []tablespace.PageID, fits bool) {
	g := &m.group
	g.Reset()
	places = m.places[:0]
	for at, d := range m.Copies {
		if unlinked || !d.Unlinked {
			places = append(places, at)
		}
	}
	slices.SortFunc(places, tablespace.ComparePageIDs)
	changed := places[:0]
	for _, at := range places {
		before := g.Len()
		if logPage(g, at, m.Copies[at]); g.Len() >= m.store.groupMax {
			return nil, false
		}
		if g.Len() > before {
			changed = append(changed, at)
		}
	}
	m.places = changed
	return changed, true
}

// appendRedo appends a group to the redo log, and sets mtr.end. The result is nil for an empty group. If the log can take the
// group only after a checkpoint or a sync, appendRedo defers that, or else makes room itself.
func (m *mtr) appendRedo(g *redo.Group) (*unpublishedGroup, error) {
	s, bytes := m.store, g.Len()
	if g.Empty() {
		m.end = s.log.LSN()
		return nil, nil
	}
	for hasMadeRoom := false; ; hasMadeRoom = true {
		u, err := s.takeUnpublished(m.guard.Stripe())
		if err != nil {
			return nil, err
		}
		if m.isShared {
			m.appendWatch.Start()
		}
		m.end, err = s.log.Append(g, &u.start)
		if m.appendWatch.Stop(&s.sharing.serialTime); err == nil {
			return u, nil
		}
		if s.freeUnpublished(u); hasMadeRoom || err != redo.ErrLogFull && err != redo.ErrUnsynced {
			return nil, err
		}
		if m.Misses.Defers() {
			return nil, m.Misses.Await(func() error { return s.makeRoomInLog(bytes) })
		}
		if err = s.makeRoomInLog(bytes); err != nil {
			return nil, err
		}
	}
}

func (s *store) makeRoomInLog(bytes int) error {
	if err := s.cleanWhile(func() bool { return !s.log.HasRoom(bytes) }); err != nil {
		return err
	}
	return s.log.SyncForRoom(bytes)
}

// publishPages changes the pages of an appended group in the buffer pool, and passes them to the page cleaner.
func (m *mtr) publishPages(places []tablespace.PageID, logged *unpublishedGroup) error {
	if logged == nil {
		return nil
	}
	s := m.store
	for _, at := range m.publishRuns(places, logged) {
		err := m.publishPage(at, logged)
		for progress := true; progress && errors.Is(err, buffer.ErrFull); {
			if progress, err = s.flushOldest(); err == nil {
				err = m.publishPage(at, logged)
			}
		}
		if err != nil { // the commit is in the log, and recovery will apply it
			err = errors.Join(errNeedsRecovery, err)
			s.fail(err)
			return err
		}
	}
	s.freeUnpublished(logged)
	return nil
}

// publishPage changes a page in place, or replaces it with a copy if it is in use. After an error, it can be called again.
func (m *mtr) publishPage(at tablespace.PageID, logged *unpublishedGroup) error {
	cleaner, d := &m.store.cleaner, m.Copies[at]
	page.SetLSN(d.Data, m.end)
	done, wasDirty := false, false
	if d.Before != nil && at.Space.Compressed == 0 {
		done, wasDirty = cleaner.pages.edit(at, d)
	}
	if !done {
		p, err := at.Space.Replace(at.No, d.Whole())
		if err != nil {
			return err
		}
		wasDirty = cleaner.pages.put(at, dirtyPage{p, at.Space.PublishImage(at.No, d)})
	}
	if !wasDirty {
		cleaner.enqueue(at, logged.start.Load())
	}
	return nil
}
