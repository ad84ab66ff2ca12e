package innodb

import (
	"errors"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/redo"
)

// A commitRequest is a transaction that waits in the group commit queue.
type commitRequest struct {
	t        *Transaction
	record   disk.CommitRecord     // for the commit log; may be nil
	source   *disk.SourcePosition  // a slave's position; may be nil
	rows     []*mvcc.VersionChain  // the rows with changes in memory, without duplicates
	fewRows  [4]*mvcc.VersionChain // inline storage for rows
	prepared *preparation          // may be nil
	turn     sync.WaitGroup        // done when the request has passed a stage, or must lead the next batch
	done     bool
	err      error

	syncs      bool   // the request is answered only once its redo is durable
	bufferedTo uint64 // the end of its redo, while that awaits the second stage; else 0
	awaitsRedo bool   // the pages have its changes, but its versions stay uncommitted until the second stage
}

// changesPages reports whether a request needs a mini-transaction.
func (c *commitRequest) changesPages() bool {
	return len(c.rows) > 0 || c.t.ID != 0 || c.source != nil || c.record != nil && c.record.Atomic()
}

func (c *commitRequest) needsSync() bool { return c.syncs }

// batchPagesMax is the maximum number of pages that one group commit changes. It limits how long other commits wait.
const batchPagesMax = 512

var errBatchTooLarge = errors.New("too many pages for one mini-transaction")

// commit commits a transaction. If the transaction has spilled or changes too many pages, it first writes all its
// changes with undo records, so that the commit itself is short.
func (t *Transaction) commit(record disk.CommitRecord, source *disk.SourcePosition) (err error) {
	if t.reads.Wait(); t.ID == 0 {
		err = t.store.groupCommit(t.newRequest(record, source))
	}
	if t.Ended == nil && (t.ID != 0 || err == errBatchTooLarge && t.load == nil) {
		if err = t.spill(); err == nil {
			err = t.store.groupCommit(t.newRequest(record, source))
		}
	}
	if t.request = (commitRequest{}); err != nil {
		t.Rollback() // if the rollback fails, all later changes report the error
		return err
	}
	t.referenced, t.load, t.spilledTo = t.referenced || t.load != nil, nil, nil // an idle session keeps its transaction
	return nil
}

// newRequest does the part of a commit that needs no lock.
func (t *Transaction) newRequest(record disk.CommitRecord, source *disk.SourcePosition) *commitRequest {
	c := &t.request
	*c = commitRequest{t: t, record: record, source: source}
	c.rows = t.AppendChangedRows(c.fewRows[:0])
	c.syncs, c.prepared = c.changesPages() && !t.Options.DelayedSync, t.store.prepare(c)
	return c
}

// groupCommit passes a transaction through two stages, so that one batch changes pages while the previous ones wait for
// the disk. After errBatchTooLarge the transaction is still active.
func (s *store) groupCommit(c *commitRequest) error {
	defer s.dropPreparation(c)
	if c.record != nil && s.logPipeline.log != nil {
		if s.logPipeline.queue.await(c) {
			s.leadLogged()
		}
		return c.err
	}
	if s.queue.await(c) {
		s.leadCommits()
	}
	if s.dropPreparation(c); c.bufferedTo != 0 && s.syncQueue.await(c) {
		s.leadSync()
	}
	return c.err
}

// leadCommits commits the queued requests in one mini-transaction, and ends those that need no second stage.
func (s *store) leadCommits() {
	s.lockForCommit()
	batch := s.queue.take()
	defer s.queue.release(batch)
	defer s.writing.Unlock()
	s.writeBatch(batch)
	s.finishBatch(batch)
}

// lockForCommit takes store.writing. It first waits for the page cleaner, so that the commit rarely does under the lock.
func (s *store) lockForCommit() {
	s.cleanWhile(s.hasTooManyDirtyPages) // startMtr meets an error again
	s.writing.Lock()
}

func (s *store) leadSync() {
	batch := s.syncQueue.take()
	defer s.syncQueue.release(batch)
	s.syncBatch(batch)
}

// syncBatch makes commits durable with one write and one sync, and ends them.
func (s *store) syncBatch(batch []*commitRequest) (err error) {
	var writeTo, syncTo uint64
	for _, c := range batch {
		if writeTo = max(writeTo, c.bufferedTo); c.needsSync() {
			syncTo = max(syncTo, c.bufferedTo)
		}
	}
	if writeTo > syncTo {
		err = s.log.Flush()
		s.log.SyncSoon()
	}
	if err == nil && syncTo > 0 {
		err = s.log.SyncTo(syncTo)
	}
	if err != nil { // the pages cannot be restored, so the server must not continue
		s.writing.Lock()
		s.reportFailure()
		s.writing.Unlock()
	}
	for _, c := range batch {
		c.bufferedTo, c.err = 0, err
	}
	s.finishBatch(batch)
	return err
}

// writeBatch commits a batch and sets the error of each request. If the batch fails, it retries each half, because the
// failure may be due to a single transaction.
func (s *store) writeBatch(batch []*commitRequest) {
	err := s.commitBatch(batch, func() (disk.LogPosition, error) { return disk.LogPosition{}, nil })
	if err != nil && len(batch) > 1 && !errors.Is(err, disk.ErrCommitUnknown) {
		for _, c := range batch {
			s.dropPreparation(c) // its drafts went with the mini-transaction
		}
		s.writeBatch(batch[:len(batch)/2])
		s.writeBatch(batch[len(batch)/2:])
		return
	}
	for _, c := range batch {
		c.err = err
	}
}

// commitBatch writes several transactions, and the end of their commit log unless that is zero, as one mini-transaction.
// Its redo group is the commit point. Usually the group stays in the log buffer, for syncBatch. store.writing is held.
// It calls logEnd once the batch has passed all checks.
func (s *store) commitBatch(batch []*commitRequest, logEnd func() (disk.LogPosition, error)) error {
	if err := s.storeCounters(countersPerMtr); err != nil {
		return err
	}
	if s.replicatedLog != nil {
		return s.commitReplicated(batch)
	}
	if !slices.ContainsFunc(batch, (*commitRequest).changesPages) {
		_, err := logEnd()
		return err
	}
	m, err := s.startMtr()
	if err != nil {
		return err
	}
	defer m.Drop()
	if err = m.applyBatch(batch); err != nil {
		return err
	}
	end, err := logEnd()
	switch {
	case err != nil:
		return err
	case !slices.ContainsFunc(batch, (*commitRequest).showsWithPages):
		m.durability = redoBuffered
	case !slices.ContainsFunc(batch, (*commitRequest).needsSync):
		m.durability = redoSyncedSoon
	case end.File == "": // as in MySQL, readers can see such a commit a moment before it is durable
		m.durability = redoWritten
	}
	return m.commitBatch(batch, end)
}

// showsWithPages reports whether an applied commit must become visible together with its pages, because it keeps no old
// versions in memory.
func (c *commitRequest) showsWithPages() bool {
	return c.t.ID != 0 || c.t.load != nil || slices.ContainsFunc(c.rows, func(row *mvcc.VersionChain) bool { return row.Logged })
}

// commitBatch commits the pages of a batch. It also stores the end of the commit log, unless `end` is zero.
func (m *mtr) commitBatch(batch []*commitRequest, end disk.LogPosition) error {
	if end.File != "" {
		if err := m.storePosition(page.BinlogPosition, end, 0); err != nil {
			return err
		}
	}
	err := m.commit(func() {
		seq := uint64(0)
		for _, c := range batch {
			if c.awaitsRedo = m.durability == redoBuffered; c.awaitsRedo {
				mvcc.MarkWritten(c.rows)
			} else {
				seq = m.store.MarkCommitted(&c.t.Trx, c.rows, m.trxID)
				c.t.load.publish()
			}
			if c.awaitsRedo || m.durability == redoWritten {
				c.bufferedTo = m.store.publishedLSN.Load()
			}
		}
		m.store.preparations.trxID.Store(m.trxID)
		m.store.addToHistory(&m.batchUndo, seq)
	})
	if errors.Is(err, redo.ErrGroupTooLarge) {
		return errBatchTooLarge
	}
	return err
}

// applyBatch writes the rows of several transactions, and a slave's position, to copies of the pages.
func (m *mtr) applyBatch(batch []*commitRequest) error {
	m.horizon = m.store.Horizon()
	for _, c := range batch {
		if m.adopt(c.prepared); len(m.Copies) > m.store.diffPagesMax {
			return errBatchTooLarge
		}
	}
	for _, c := range batch {
		if err := c.t.load.writeRoots(m); err != nil {
			return err
		}
		for _, row := range c.rows {
			if c.t.load.covers(row.EngineTable()) {
				continue
			}
			if err := m.applyRow(row, c.prepared); err != nil {
				return row.EngineTable().(*tableState).nameIfFull(err)
			}
			if len(m.Copies) > m.store.diffPagesMax {
				return errBatchTooLarge
			}
		}
		if c.t.ID != 0 {
			if err := m.commitLogs(c.t.logs); err != nil {
				return err
			}
		}
		if c.source != nil {
			if err := m.storePosition(page.MasterPosition, c.source.LogPosition, c.source.Mark); err != nil {
				return err
			}
		}
	}
	m.writeCounters()
	if err := m.packPages(); err != nil {
		return err
	}
	if (m.store.replicatedLog != nil || batch[0].record != nil) && !m.fitsInGroup() { // this must be known before the log gets the batch
		return errBatchTooLarge
	}
	return nil
}

// fitsInGroup reports whether the mini-transaction can be committed, even with a log position added.
func (m *mtr) fitsInGroup() bool {
	const redoPerByteMax, positionRedoMax = 2, 2048
	room, most := m.store.groupMax-positionRedoMax, 0
	for _, d := range m.Copies {
		for from, to := range d.Ranges {
			most += redoPerByteMax * (to - from)
		}
	}
	if most < room {
		return true
	}
	_, fits := m.encode(false)
	return fits && m.store.group.Len() < room
}

// finishBatch completes a stage. It ends the transactions whose commit has succeeded or failed.
func (s *store) finishBatch(batch []*commitRequest) {
	ends := func(c *commitRequest) bool { return c.bufferedTo == 0 && c.err != errBatchTooLarge }
	if slices.ContainsFunc(batch, ends) {
		s.Latch.Lock()
		defer s.Latch.Unlock()
	}
	for _, c := range batch {
		if c.done = true; ends(c) {
			if c.awaitsRedo && c.err == nil {
				s.MarkCommitted(&c.t.Trx, c.rows, 0)
			} else if c.awaitsRedo {
				for _, row := range c.rows { // the old versions hide the pages until the server stops
					c.t.PinRow(row)
				}
			}
			c.t.End(errEnded)
		}
	}
}
