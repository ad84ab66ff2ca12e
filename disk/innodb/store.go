package innodb

import (
	"errors"
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk"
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
	fatal  atomic.Pointer[error] // a logged commit could not be applied: no more writes
	_      mvcc.Padding          // every statement reads the fields above

	// writing is held during a mini-transaction. A parallelCommit holds it shared. A batch of commits, a slice of longer
	// work and DDL hold it exclusively, and "store.writing is held" means that mode.
	writing      mvcc.StripedMutex
	sharing      sharing
	helpers      helpers
	unpublished  [mvcc.StripesMax]unpublishedGroup
	guard        mvcc.Guard // of the exclusive holder of `writing`
	defining     sync.Mutex // held during DDL, including its file operations
	cleaner      cleaner
	nextTrxID    uint64      // the next transaction ID
	trxIDLimit   uint64      // lower transaction IDs are covered by the system tablespace
	rowIDLimit   uint64      // lower row IDs are covered by the dictionary
	doublewrite  uint32      // first page of the doublewrite buffer
	groupMax     int         // the maximum redo size of a mini-transaction, in bytes
	diffPagesMax int         // pages per commit that are logged as differences
	extentsMax   int         // how many extents a mini-transaction may free
	spareMtr     *mtr        // the last mini-transaction, whose memory the next one uses
	ahead        *aheadLog   // may be nil
	suspended    *mtr        // see tryMtr
	onFailure    func(error) // Options.Failed

	rollbackSegment      uint32 // the rollback segment's page number
	history              undoHistory
	recovered            []undo.Logs  // transactions that Open has yet to roll back
	recoveredPrepared    []undo.Logs  // until ResumePrepared
	preparedCount        atomic.Int32 // XA transactions
	keepsChangesInMemory atomic.Bool  // see spillIfLarge
	budget               *Budget      // nil: the engine does not share the buffer pool

	undoLogs   atomic.Int64 // len(history.logs), for Stats
	_          mvcc.Padding
	publishing atomic.Uint64 // odd while pages change under the exclusive latch: a sequence lock for readers without the latch
	_          mvcc.Padding

	unpublishedQueue unpublishedQueue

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
	s.cleaner.pages, s.cleaner.job, s.guard = new(pageTable), s.clean, s.NewGuard(0)
	s.writing.Init(s.Store)
	s.unpublishedQueue.changed.L = &s.unpublishedQueue.mu
	s.sharing.init(s)
	s.helpers = helpers{workersMax: runtime.GOMAXPROCS(0), changesMin: helperChangesMin, pagesMin: helperPagesMin}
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
	return s, nil
}

var errChanged = errors.New("BUG: innodb: the log has changed since it was recovered")

var errNoDoublewrite = errors.New("the system tablespace has no doublewrite buffer")

func (s *store) hasTooManyDirtyPages() bool { return s.cleaner.pinned.Load() >= int64(s.dirtyMax()) }

func (s *store) awaitCleaner() error { return s.cleanWhile(s.hasTooManyDirtyPages) }

// fail stops all further changes, unless the error is nil. The first error stays.
func (s *store) fail(err error) {
	if err != nil {
		s.fatal.CompareAndSwap(nil, new(err))
		s.unpublishedQueue.wake((*sync.Cond).Broadcast)
	}
}

func (s *store) fatalError() error {
	if err := s.fatal.Load(); err != nil {
		return *err
	}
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
	return errors.Join(e.store.fatalError(), e.store.log.Failed())
}

// reportFailure calls Options.Failed if no change is possible any more. The caller holds store.writing.
func (s *store) reportFailure() {
	if err := errors.Join(s.fatalError(), s.log.Failed()); err != nil && s.onFailure != nil {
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

// SyncLog makes all earlier commits and rollbacks durable.
func (e *Engine) SyncLog() error {
	if e.store == nil {
		return nil
	}
	return e.store.checkLog(e.store.log.Sync())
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
	if s.dropSuspended(); s.fatalError() != nil { // skip the checkpoint, which would make recovery miss the last commit
		return errors.Join(s.fatalError(), s.log.Close())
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
