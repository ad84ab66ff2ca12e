package innodb

import (
	"cmp"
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
	if err != nil {
		t.Rollback() // if the rollback fails, all later changes report the error
	}
	return err
}

// newRequest does the part of a commit that needs no lock.
func (t *Transaction) newRequest(record disk.CommitRecord, source *disk.SourcePosition) *commitRequest {
	c := &commitRequest{t: t, record: record, source: source}
	c.rows = t.AppendChangedRows(c.fewRows[:0])
	c.syncs, c.prepared = c.changesPages() && !t.Options.DelayedSync, t.store.prepare(c)
	return c
}

// groupCommit passes a transaction through two stages, so that one batch changes pages while the previous ones wait for
// the disk. After errBatchTooLarge the transaction is still active.
func (s *store) groupCommit(c *commitRequest) error {
	defer s.dropPreparation(c)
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
	s.writing.Lock()
	batch := s.queue.take()
	defer s.queue.release(batch)
	defer s.writing.Unlock()
	s.writeBatch(batch)
	s.finishBatch(batch)
}

// leadSync makes the queued commits durable with one write and one sync, and ends them.
func (s *store) leadSync() {
	batch := s.syncQueue.take()
	defer s.syncQueue.release(batch)
	end := uint64(0)
	for _, c := range batch {
		if c.needsSync() {
			end = max(end, c.bufferedTo)
		}
	}
	err := s.log.Flush()
	if err == nil && end > 0 {
		err = s.log.SyncTo(end)
	}
	if err != nil { // the commits are visible, so the server must not continue
		s.writing.Lock()
		s.reportFailure()
		s.writing.Unlock()
	}
	for _, c := range batch {
		c.bufferedTo, c.err = 0, err
	}
	s.finishBatch(batch)
}

// writeBatch commits a batch and sets the error of each request. If the batch fails, it retries each half, because the
// failure may be due to a single transaction.
func (s *store) writeBatch(batch []*commitRequest) {
	err := s.commitBatch(batch)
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

// commitBatch commits several transactions as one mini-transaction:
//
//  1. Their changes are applied to copies of the pages. All checks that can reject a commit run in this step.
//  2. Their records are appended to the commit log.
//  3. The commit log's end is stored in the same mini-transaction, and the redo group is written. That is the commit
//     point.
//  4. The pages are published first, and then the commit log's records.
//
// If the batch has commit log records, the redo is synced before step 4. Otherwise leadSync writes and syncs it, and,
// as in MySQL, other transactions can see a commit a moment before it is durable.
func (s *store) commitBatch(batch []*commitRequest) error {
	if err := s.storeCounters(countersPerMtr); err != nil {
		return err
	}
	if s.replicatedLog != nil {
		return s.commitReplicated(batch)
	}
	if !slices.ContainsFunc(batch, (*commitRequest).changesPages) {
		return s.withRecordsLogged(batch, func(disk.LogPosition) error { return nil })
	}
	m, err := s.startMtr()
	if err != nil {
		return err
	}
	defer m.Drop()
	m.delayedSync = !slices.ContainsFunc(batch, (*commitRequest).needsSync)
	if !slices.ContainsFunc(batch, func(c *commitRequest) bool { return c.record != nil }) {
		m.unsynced = !m.delayedSync
		m.buffered = !slices.ContainsFunc(batch, func(c *commitRequest) bool { return c.source != nil }) // a slave takes an error for a rollback
	}
	if err = m.applyBatch(batch); err != nil {
		return err
	}
	return s.withRecordsLogged(batch, func(end disk.LogPosition) error { return m.commitBatch(batch, end) })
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
			seq = m.store.MarkCommitted(&c.t.Trx, m.trxID)
			if c.t.load.publish(); m.buffered || m.unsynced {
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
	if m.store.commitLog != nil && !m.fitsInGroup() { // this must be known before the log gets the batch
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

// withRecordsLogged appends a batch's records to the commit log, calls `commit` with the log's end, and reports the
// outcome to the log. `end` is zero if there are no records.
func (s *store) withRecordsLogged(batch []*commitRequest, commit func(end disk.LogPosition) error) error {
	records := s.records[:0]
	for _, c := range batch {
		if c.record != nil {
			records = append(records, c.record)
		}
	}
	if len(records) == 0 {
		return commit(disk.LogPosition{})
	}
	end, err := s.commitLog.Append(records)
	clear(records)
	if s.records = records; err != nil {
		return err
	}
	if err = commit(end); err == nil {
		s.commitLog.Publish()
	} else if doubt := cmp.Or(s.fatal, s.log.Failed()); doubt != nil {
		s.commitLog.Abandon(doubt)
	} else {
		s.commitLog.Discard()
	}
	return err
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
			c.t.End(errEnded)
		}
	}
}
