package innodb

import (
	"bytes"
	"errors"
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
)

// A store writes redo at commit and flushes dirty pages later through the doublewrite buffer, from which recovery
// repairs torn pages.
type store struct {
	engine       *Engine
	log          *redo.Log
	writing      sync.Mutex // held while pages are changed: by a group commit or by DDL
	dirty        map[tablespace.PageID]*buffer.Page
	nextTrxID    uint64 // the next transaction ID
	trxIDLimit   uint64 // lower transaction IDs are covered by the system tablespace
	rowIDLimit   uint64 // lower row IDs are covered by the dictionary
	doublewrite  uint32 // first page of the doublewrite buffer
	groupMax     int    // largest commit, in bytes, that goes through the redo log
	diffPagesMax int    // pages per commit that are logged as differences
	group        redo.Group
	spareMtr     *mtr  // the last mini-transaction, whose memory the next one uses
	fatal        error // a durable commit could not be applied: no more writes

	dirtyCount   atomic.Int64  // len(dirty), for Stats
	publishedLSN atomic.Uint64 // the end of the last commit's redo, likewise
	publishing   atomic.Uint64 // odd while a commit replaces pages: a sequence lock for readers without the latch

	queue     commitQueue
	commitLog disk.CommitLog      // nil: commits have no records
	records   []disk.CommitRecord // scratch space for one batch

	replicatedLog disk.ReplicatedLog // commitLog, if it is one

	// Its latch guards row versions and locks, and is held exclusively while new pages replace old ones.
	*mvcc.Store
	nextRowID uint64 // for tables without a primary key
}

// How far IDs may run ahead of the stored ones. MySQL skips the same amount at startup.
const (
	transactionMargin = 256
	rowMargin         = 256
)

func alignUp(n, unit uint64) uint64 { return (n + unit - 1) / unit * unit }

func openStore(e *Engine, folder dio.FS) (*store, error) {
	s := &store{engine: e, dirty: map[tablespace.PageID]*buffer.Page{}, Store: mvcc.NewStore(), groupMax: redo.GroupMax, diffPagesMax: e.pool.Pages() / 8}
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
	s.nextRowID = alignUp(page.ParseDictionary(p.Data).RowID, rowMargin) + rowMargin
	p.Release()
	if s.log, err = redo.Open(folder); err == nil {
		if err = s.log.Replay(func(*redo.Record) error { return errChanged }); err != nil { // recovery has already emptied the log
			err = errors.Join(err, s.log.Close())
		}
	}
	return s, err
}

var errChanged = errors.New("BUG: innodb: the log has changed since it was recovered")

var errNoDoublewrite = errors.New("the shared space has no room for copies of pages")

// commitPages makes modified pages durable and publishes them. It calls shown before any reader can see them. With
// later, the redo log is synced only a moment afterwards.
func (s *store) commitPages(drafts map[tablespace.PageID]*tablespace.PageCopy, later bool, shown func()) (err error) {
	if s.fatal != nil {
		return s.fatal
	}
	defer func() {
		if errors.Is(err, errNeedsRecovery) {
			s.fatal = err
		}
	}()
	places := make([]tablespace.PageID, 0, len(drafts))
	for at, d := range drafts {
		if d.Fresh || !bytes.Equal(d.Before.Data, d.Data) {
			places = append(places, at)
		}
	}
	slices.SortFunc(places, tablespace.ComparePageIDs)
	g := &s.group
	g.Reset(later)
	for _, at := range places {
		if d := drafts[at]; d.Fresh {
			g.InitPage(at.Space.ID, at.No, d.Data)
		} else {
			g.Diff(at.Space.ID, at.No, d.Before.Data, d.Data)
		}
		if g.Len() >= s.groupMax {
			break
		}
	}
	show := func(end uint64, dirty bool) error { // the latch is held
		err := s.publishPages(places, drafts, end, dirty)
		if err == nil {
			shown()
		}
		return err
	}
	if g.Len() >= s.groupMax {
		return s.commitLarge(places, drafts, func(end uint64) error { return show(end, false) })
	}
	end, err := s.appendRedo(g)
	if err != nil {
		return err
	}
	s.Latch.Lock()
	defer s.Latch.Unlock()
	s.publishing.Add(1)
	defer s.publishing.Add(1)
	return show(end, true)
}

// appendRedo appends a group to the redo log, after a checkpoint if the log is full.
func (s *store) appendRedo(g *redo.Group) (end uint64, err error) {
	if g.Empty() {
		return s.log.LSN(), nil
	}
	end, err = s.log.Append(g)
	if errors.Is(err, redo.ErrLogFull) {
		if err = s.checkpoint(); err == nil {
			end, err = s.log.Append(g)
		}
	}
	return end, err
}

// publishPages replaces the old pages in the buffer pool. dirty means that they still have to be flushed. The latch
// is held.
func (s *store) publishPages(places []tablespace.PageID, drafts map[tablespace.PageID]*tablespace.PageCopy, end uint64, dirty bool) error {
	s.publishedLSN.Store(end)
	for _, at := range places {
		d := drafts[at]
		if dirty { // otherwise the page already has its LSN, and readers may be using it
			page.SetLSN(d.Data, end)
		}
		p, err := at.Space.Replace(at.No, d.Data)
		if errors.Is(err, buffer.ErrFull) { // flush without a checkpoint: only the log has the rest of this commit
			if err = s.flushDirtyPages(); err == nil {
				p, err = at.Space.Replace(at.No, d.Data)
			}
		}
		if err != nil { // the commit is in the log, and recovery will apply it
			return errors.Join(errNeedsRecovery, err)
		}
		if !dirty {
			p.Release()
			continue
		}
		if old := s.dirty[at]; old != nil {
			old.Release()
		}
		s.dirty[at] = p
		s.dirtyCount.Store(int64(len(s.dirty)))
	}
	return nil
}

var errNeedsRecovery = errors.New("what was committed is in the log only: the server has to be started anew")

// checkpoint flushes all dirty pages and writes a checkpoint, which frees the redo log before it.
func (s *store) checkpoint() error {
	if err := s.flushDirtyPages(); err != nil {
		return err
	}
	return s.log.Checkpoint()
}

func (s *store) flushDirtyPages() error {
	err := s.log.Sync()
	places := make([]tablespace.PageID, 0, len(s.dirty))
	for at := range s.dirty {
		places = append(places, at)
	}
	slices.SortFunc(places, tablespace.ComparePageIDs)
	for _, some := range slices.Collect(slices.Chunk(places, page.DoublewritePages)) {
		if err == nil {
			err = s.flushPages(some)
		}
	}
	return err
}

// flushPages writes one batch of dirty pages through the doublewrite buffer.
func (s *store) flushPages(places []tablespace.PageID) error {
	pages := make([]tablespace.Page, len(places))
	for i, at := range places {
		pages[i] = tablespace.Page{Files: at.Space.Files, No: at.No, Data: s.dirty[at].Data}
	}
	if err := tablespace.Doublewrite(s.engine.system.Files, s.doublewrite, pages); err != nil {
		return err
	}
	for _, at := range places {
		s.dirty[at].Release()
		delete(s.dirty, at)
		s.dirtyCount.Store(int64(len(s.dirty)))
	}
	return nil
}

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

// close performs a clean shutdown: all pages are flushed, and the redo log and the system tablespace record the same
// LSN.
func (s *store) close() error {
	s.writing.Lock()
	defer s.writing.Unlock()
	if s.fatal != nil { // no checkpoint, or recovery would miss the last commit
		return errors.Join(s.fatal, s.log.Close())
	}
	err := s.checkpoint()
	if err == nil {
		err = tablespace.MarkClean(s.engine.system.Files, s.log.LSN())
	}
	return errors.Join(err, s.log.Close())
}
