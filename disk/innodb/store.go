package innodb

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/redo"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
	"github.com/pandabeardb/panda/disk/innodb/undo"
)

// A store is the writing part of an Engine. It logs the pages of each mini-transaction and publishes them, and its cleaner
// writes them later.
type store struct {
	*mvcc.Store
	engine *Engine
	log    *redo.Log
	_      mvcc.Padding // every statement reads the fields above

	writing      mvcc.TimedMutex // held during a mini-transaction: a group commit, a slice of longer work, or DDL
	defining     sync.Mutex      // held during DDL, including its file operations
	cleaner      cleaner
	nextTrxID    uint64 // the next transaction ID
	trxIDLimit   uint64 // lower transaction IDs are covered by the system tablespace
	rowIDLimit   uint64 // lower row IDs are covered by the dictionary
	doublewrite  uint32 // first page of the doublewrite buffer
	groupMax     int    // the maximum redo size of a mini-transaction, in bytes
	diffPagesMax int    // pages per commit that are logged as differences
	extentsMax   int    // how many extents a mini-transaction may free
	group        redo.Group
	spareMtr     *mtr        // the last mini-transaction, whose memory the next one uses
	suspended    *mtr        // see tryMtr
	fatal        error       // a durable commit could not be applied: no more writes
	onFailure    func(error) // Options.Failed

	rollbackSegment      uint32 // the rollback segment's page number
	history              undoHistory
	recovered            []undo.Logs // transactions that Open has yet to roll back
	keepsChangesInMemory atomic.Bool // see spillIfLarge
	budget               *Budget     // nil: the engine does not share the buffer pool

	undoLogs     atomic.Int64  // len(history.logs), for Stats
	publishedLSN atomic.Uint64 // the pages of all groups before this LSN are in the buffer pool
	publishing   atomic.Uint64 // odd while a commit replaces pages: a sequence lock for readers without the latch

	preparations preparations
	queue        commitQueue
	syncQueue    commitQueue
	logPipeline  logPipeline

	replicatedLog disk.ReplicatedLog // may be nil

	nextRowID     atomic.Uint64 // for tables without a primary key
	movedCounters counterQueue
}

// How far IDs may run ahead of the stored ones. MySQL skips the same amount at startup.
const (
	transactionMargin = 256
	rowMargin         = 256
)

func alignUp(n, unit uint64) uint64 { return (n + unit - 1) / unit * unit }

func openStore(e *Engine, folder dio.FS) (*store, error) {
	s := &store{engine: e, Store: mvcc.NewStore(), diffPagesMax: min(e.pool.Pages()/8, batchPagesMax)}
	s.cleaner.pages, s.cleaner.job = map[tablespace.PageID]dirtyPage{}, s.clean
	s.preparations.setRoom(int32(min(e.pool.Pages()/8/preparedPagesMax, preparationsMax)))
	s.history.purger.job, s.WakePurge = s.purgeInBackground, s.history.purger.wake
	p, err := e.system.Get(tablespace.TrxSystemPage)
	if err != nil {
		return nil, err
	}
	ok := false
	s.nextTrxID = alignUp(page.NextTransaction(p.Data), transactionMargin) + 2*transactionMargin
	s.doublewrite, _, ok = page.DoublewriteBlocks(p.Data)
	p.Release()
	if !ok {
		return nil, errNoDoublewrite
	}
	if p, err = e.system.Get(dictionaryPage); err != nil {
		return nil, err
	}
	s.nextRowID.Store(alignUp(page.ParseDictionary(p.Data).RowID, rowMargin) + rowMargin)
	p.Release()
	found, err := undo.Recover(e.system)
	if err != nil {
		return nil, err
	}
	s.rollbackSegment, s.recovered = found.Rollback, found.Active
	for _, log := range found.History {
		s.history.logs = append(s.history.logs, committedLog{Log: log})
	}
	s.schedulePurge() // the end of the first transaction starts the purge
	s.SetIDLimit(s.nextTrxID)
	if s.log, err = redo.Open(folder); err != nil {
		return nil, err
	}
	if err = s.log.Replay(func(*redo.Record) error { return errChanged }); err != nil { // recovery has already emptied the log
		return nil, errors.Join(err, s.log.Close())
	}
	s.groupMax, s.cleaner.checkpoint = int(min(redo.GroupMax, s.log.Usable()/2)), s.log.LSN()
	const extentRedo = 64 // the most redo bytes needed to free one extent
	s.extentsMax = s.groupMax / 4 / extentRedo
	s.publishedLSN.Store(s.log.LSN())
	return s, nil
}

var errChanged = errors.New("BUG: innodb: the log has changed since it was recovered")

var errNoDoublewrite = errors.New("the system tablespace has no doublewrite buffer")

// commitPages logs a mini-transaction's pages and publishes them. It runs the callback `shown` before any reader can see
// the pages.
func (s *store) commitPages(m *mtr, shown func()) (err error) {
	if s.fatal != nil {
		return s.fatal
	}
	defer func() {
		if errors.Is(err, errNeedsRecovery) {
			s.fatal = err
		}
		if err != nil {
			s.reportFailure()
		}
	}()
	if err = m.packPages(); err != nil || m.Misses.Deferred() {
		return cmp.Or(err, tablespace.ErrMiss)
	}
	places, fits := m.encode(true)
	if fits {
		if err = m.awaitLog(&s.group); err != nil {
			return err
		}
	} else {
		if places, fits = m.encode(false); !fits {
			return redo.ErrGroupTooLarge
		}
		if err = s.logAhead(m); err != nil {
			return err
		}
	}
	end, err := s.appendRedo(&s.group)
	switch {
	case err != nil:
	case m.durability == redoSyncedSoon:
		s.log.SyncSoon()
	case m.durability == redoWritten:
		err = s.log.Flush()
	case m.durability == redoSynced:
		err = s.log.SyncTo(end)
	}
	if err != nil {
		return err
	}
	if s.needsCleaning() {
		defer s.cleaner.wake()
	}
	if m.keepsVersions && !m.Initialized && !m.Freed {
		s.Latch.LockPages()
		defer s.Latch.UnlockPages()
	} else {
		s.Latch.LockNested()
		defer s.Latch.Unlock()
	}
	s.publishing.Add(1)
	defer s.publishing.Add(1)
	if m.Initialized {
		s.preparations.reshaping.Add(1)
		defer s.preparations.reshaping.Add(1)
	}
	if m.Freed {
		defer s.preparations.frees.Add(1)
	}
	if err = s.publishPages(places, m.Copies, end); err == nil {
		s.SetIDLimit(s.nextTrxID)
		shown()
	}
	return err
}

// encode fills store.group with the changes of the pages, with or without the unlinked ones, and lists those pages.
// The result `fits` is false if the group would be too large.
func (m *mtr) encode(unlinked bool) (places []tablespace.PageID, fits bool) {
	g := &m.store.group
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

// logAhead logs the pages of long values, each in a separate group, when they do not fit in the mini-transaction's
// group. They remain free pages until the mini-transaction's group is logged, so a crash in between changes nothing.
func (s *store) logAhead(m *mtr) error {
	var g redo.Group
	for _, at := range slices.SortedFunc(maps.Keys(m.Copies), tablespace.ComparePageIDs) {
		if !m.Copies[at].Unlinked {
			continue
		}
		g.Reset()
		logPage(&g, at, m.Copies[at])
		end, err := s.appendRedo(&g)
		if err == nil {
			err = s.publishPages([]tablespace.PageID{at}, m.Copies, end)
		}
		if err == nil {
			err = s.awaitCleaner()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *store) hasTooManyDirtyPages() bool { return s.cleaner.pinned.Load() >= int64(s.dirtyMax()) }

func (s *store) awaitCleaner() error { return s.cleanWhile(s.hasTooManyDirtyPages) }

// appendRedo appends a group to the redo log, after making room if the page cleaner has fallen behind.
func (s *store) appendRedo(g *redo.Group) (end uint64, err error) {
	if g.Empty() {
		return s.log.LSN(), nil
	}
	if end, err = s.log.Append(g); !errors.Is(err, redo.ErrLogFull) {
		return end, err
	}
	if err = s.cleanWhile(func() bool { return !s.log.HasRoom(g.Len()) }); err != nil {
		return 0, err
	}
	return s.log.Append(g)
}

// publishPages changes the pages in the buffer pool, and passes them to the page cleaner. A page that is in use is
// replaced by a copy.
func (s *store) publishPages(places []tablespace.PageID, drafts map[tablespace.PageID]*tablespace.PageCopy, end uint64) error {
	start := s.publishedLSN.Load()
	for _, at := range places {
		d := drafts[at]
		page.SetLSN(d.Data, end)
		if d.Before != nil && at.Space.Compressed == 0 && s.cleaner.edit(at, d, start) {
			continue
		}
		p, err := at.Space.Replace(at.No, d.Whole())
		for progress := true; progress && errors.Is(err, buffer.ErrFull); {
			if progress, err = s.flushOldest(); err == nil {
				p, err = at.Space.Replace(at.No, d.Data)
			}
		}
		if err != nil { // the commit is in the log, and recovery will apply it
			return errors.Join(errNeedsRecovery, err)
		}
		s.cleaner.add(at, dirtyPage{p, at.Space.PublishImage(at.No, d)}, start)
	}
	s.publishedLSN.Store(end)
	return nil
}

var errNeedsRecovery = errors.New("a commit is only in the redo log; restart the server to recover it")

// Failed returns the error that prevents all changes until a restart, or nil. Only recovery can determine whether
// the last DDL statement committed.
func (e *Engine) Failed() error {
	if e.store == nil {
		return nil
	}
	e.store.writing.Lock()
	defer e.store.writing.Unlock()
	return errors.Join(e.store.fatal, e.store.log.Failed())
}

// reportFailure calls Options.Failed if no change is possible any more. The caller holds store.writing.
func (s *store) reportFailure() {
	if err := errors.Join(s.fatal, s.log.Failed()); err != nil && s.onFailure != nil {
		s.onFailure(err)
	}
}

// checkLog passes on the result of a write or a sync of the redo log, and reports a failure. The published pages cannot be
// restored, so the server must not continue. store.writing is not held.
func (s *store) checkLog(err error) error {
	if err != nil {
		s.writing.Lock()
		defer s.writing.Unlock()
		s.reportFailure()
	}
	return err
}

// stopBackground ends purging and page cleaning in the background.
func (s *store) stopBackground() {
	s.history.purger.stop()
	s.cleaner.stop()
}

// close performs a clean shutdown: all pages are flushed, and the redo log and the system tablespace record the same
// LSN.
func (s *store) close() error {
	s.stopBackground()
	if s.budget != nil {
		defer s.budget.leave(s)
		defer s.cleaner.releaseAll() // needed after a failure, since the pool outlives the engine
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	if s.dropSuspended(); s.fatal != nil { // skip the checkpoint, which would make recovery miss the last commit
		return errors.Join(s.fatal, s.log.Close())
	}
	err := errors.Join(s.storeCounters(0), s.checkpoint())
	if err == nil {
		err = tablespace.MarkClean(s.engine.system.Files, s.log.LSN())
	}
	if err == nil {
		err = unmarkInUse(s.engine.disk)
	}
	return errors.Join(err, s.log.Close())
}
