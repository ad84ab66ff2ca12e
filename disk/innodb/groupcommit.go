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
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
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
	attempt  attempt               // the first request of a batch also has the accesses that belong to no request
	done     bool
	err      error

	hasFailed  bool   // in a try of a batch
	syncs      bool   // the request is answered only once its redo is durable
	bufferedTo uint64 // the end of its redo, while that awaits the second stage; else 0
	loggedID   uint64 // the DB_TRX_ID of its rows in the shared undo log; 0: there are none
	awaitsRedo bool   // the pages have its changes, but its versions stay uncommitted until the second stage
}

// changesPages reports whether a request needs a mini-transaction.
func (c *commitRequest) changesPages() bool {
	return len(c.rows) > 0 || c.t.ID != 0 || c.t.xa != nil || c.source != nil || c.record != nil && c.record.Atomic()
}

func (c *commitRequest) needsSync() bool { return c.syncs }

// batchPagesMax is the maximum number of pages that one group commit changes. It limits how long other commits wait.
const batchPagesMax = 512

var errBatchTooLarge = errors.New("too many pages for one mini-transaction")

// commit commits a transaction. If the transaction has spilled or changes too many pages, it first writes all its
// changes with undo records, so that the commit itself is short. After an error it is rolled back, unless it is prepared.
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
		if t.xa == nil {
			t.Rollback() // if the rollback fails, all later changes report the error
		}
		return err
	}
	if t.xa != nil {
		t.endPrepared()
	}
	t.referenced, t.load, t.spilledTo = t.referenced || t.load != nil, nil, nil // an idle session keeps its transaction
	return nil
}

// newRequest does the part of a commit that needs no lock.
func (t *Transaction) newRequest(record disk.CommitRecord, source *disk.SourcePosition) *commitRequest {
	c := &t.request
	*c = commitRequest{t: t, record: record, source: source, attempt: newAttempt()}
	c.rows = t.AppendChangedRows(c.fewRows[:0])
	c.syncs, c.prepared = c.changesPages() && !t.Options.DelayedSync, t.store.prepare(c)
	return c
}

// groupCommit commits a request. If the request needs the disk first, it leaves its batch, so that no other commit waits
// for the access. After errBatchTooLarge the transaction is still active.
func (s *store) groupCommit(c *commitRequest) error {
	defer c.endIfPublished()
	for tries := 1; ; tries++ {
		if s.passStages(c); c.err != tablespace.ErrMiss {
			return c.err
		}
		if tries == 2 && c.attempt.Missed() { // many more pages may be missing
			c.prefetchLeaves()
		}
		if c.attempt.fetch(); c.attempt.suspended == 0 {
			c.prepared = s.prepare(c)
		}
	}
}

// endIfPublished ends a transaction whose commit is visible. Each one does that itself, in parallel with the others.
func (c *commitRequest) endIfPublished() {
	if t := c.t; t.IsPublished() {
		t.Guard.Enter()
		defer t.Guard.Leave()
		t.FinishCommit(c.rows)
		t.End(errEnded)
	}
}

// passStages passes a request through two stages, so that commits change pages while earlier ones wait for the disk.
func (s *store) passStages(c *commitRequest) {
	defer s.dropPreparation(c)
	if c.record != nil && s.logPipeline.log != nil || (c.record != nil || c.source != nil) && s.replicatedLog != nil {
		if s.logPipeline.queue.await(c) {
			s.leadLogged()
		}
		return
	}
	if !s.commitInParallel(c) && s.queue.await(c) {
		s.leadCommits()
	}
	if s.dropPreparation(c); c.bufferedTo != 0 && s.syncQueue.await(c) {
		s.leadSync()
	}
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

// lockForCommit takes store.writing. It first waits for the page cleaner, so that the commit rarely has to try again.
func (s *store) lockForCommit() {
	s.awaitCleaner() // startMtr meets an error again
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
	s.checkLog(err)
	for _, c := range batch {
		c.bufferedTo, c.err = 0, err
	}
	if slices.ContainsFunc(batch, (*commitRequest).hasHiddenUndo) { // for the history list
		s.writing.Lock()
		defer s.writing.Unlock()
		s.fail(err) // the undo logs in the pages no longer allow a rollback
	}
	s.finishBatch(batch)
	return err
}

// keepsVersions reports whether versions in memory can hide all changes of an applied commit.
func (c *commitRequest) keepsVersions() bool {
	return c.t.ID == 0 && c.loggedID == 0 && c.t.load == nil
}

// hasHiddenUndo reports whether a commit is in the pages, where only its transaction ID hides it.
func (c *commitRequest) hasHiddenUndo() bool { return c.awaitsRedo && !c.keepsVersions() }

// hide keeps readers from seeing a commit whose pages are about to be published. The latch is held, exclusively unless the
// commit keepsVersions.
func (m *mtr) hide(c *commitRequest) {
	c.awaitsRedo = true
	if m.guard.MarkWritten(c.rows); c.loggedID != 0 {
		m.store.MarkLogged(c.rows, c.loggedID)
	}
	c.t.load.hide()
}

// show undoes hide. The latch is held exclusively, and so is store.writing if the commit hasHiddenUndo.
func (s *store) show(c *commitRequest) {
	id := cmp.Or(c.t.ID, c.loggedID)
	s.showInHistory(id, s.MarkCommitted(&c.t.Trx, c.rows, c.loggedID))
	c.t.load.publish()
	c.awaitsRedo = false
}

// writeBatch commits a batch that no commit log gets, and sets the error of each request. Its redo group is the commit
// point, and stays in the log buffer for syncBatch. store.writing is held.
func (s *store) writeBatch(batch []*commitRequest) {
	s.writeInParts(batch, func(batch []*commitRequest) error {
		if s.replicatedLog != nil {
			if err := checkUnlogged(batch); err != nil {
				return err
			}
		}
		if !slices.ContainsFunc(batch, (*commitRequest).changesPages) {
			return nil
		}
		return s.tryBatch(batch, func(m *mtr) error { return m.commitBatch(batch, disk.LogPosition{}) })
	})
}

// writeInParts calls `write` with a batch, and sets the error of each request. A request that needs the disk gets
// tablespace.ErrMiss, and the rest is written without it. After another error it retries each half, because the failure
// may be due to a single transaction.
func (s *store) writeInParts(batch []*commitRequest, write func([]*commitRequest) error) {
	err := write(batch)
	for _, c := range batch {
		c.err = err
	}
	switch {
	case err == nil || len(batch) == 1 || errors.Is(err, disk.ErrCommitUnknown):
	case err == tablespace.ErrMiss:
		// The requests that were not reached go first, so that those already applied are applied only once more.
		next := slices.IndexFunc(batch, (*commitRequest).needsFetch) + 1
		if rest := slices.DeleteFunc(slices.Concat(batch[next:], batch[:next]), (*commitRequest).needsFetch); len(rest) > 0 {
			s.writeInParts(rest, write)
		}
	default:
		s.writeInParts(batch[:len(batch)/2], write)
		s.writeInParts(batch[len(batch)/2:], write)
	}
}

func (c *commitRequest) needsFetch() bool { return c.attempt.Deferred() }

// tryBatch is tryMtr for a batch of commits. After tablespace.ErrMiss, at least one request needs a fetch.
func (s *store) tryBatch(batch []*commitRequest, commit func(*mtr) error) error {
	for a := &batch[0].attempt; ; {
		if !s.canResume(a, len(batch)) {
			if err := s.storeCounters(countersPerMtr); err != nil {
				return err
			}
		}
		leaves := false // a request needs the disk for its own changes
		err := s.tryMtr(a, len(batch), func(m *mtr) error {
			m.horizon = s.Horizon()
			err := m.applyRequests(batch)
			if leaves = err == tablespace.ErrMiss; err != nil {
				return err
			}
			return m.completeDrafts(batch)
		}, commit)
		for _, c := range batch {
			s.dropPreparation(c) // its drafts went with the mini-transaction, so another try must not adopt them
			c.hasFailed = c.hasFailed || err != nil
		}
		if err != tablespace.ErrMiss || len(batch) == 1 || leaves {
			return err
		}
		s.withoutWriting(a.fetch) // all requests need this, such as room in the redo log
	}
}

// commitBatch commits the pages of a batch. It also stores the end of the commit log, unless `end` is zero.
func (m *mtr) commitBatch(batch []*commitRequest, end disk.LogPosition) error {
	if end.File != "" {
		if err := m.storePosition(page.BinlogPosition, end, 0); err != nil {
			return err
		}
	}
	s := m.store
	m.commits, m.keepsVersions = batch, !slices.ContainsFunc(batch, func(c *commitRequest) bool { return !c.keepsVersions() })
	isDurable := s.replicatedLog != nil // that log has the batch already
	err := m.commit(func() {
		if !m.isShared {
			s.preparations.trxID.Store(m.trxID)
			s.addToHistory(&m.batchUndo)
		}
		for _, c := range batch {
			if c.bufferedTo, c.syncs = m.end, c.syncs && !isDurable; isDurable && !m.keepsVersions {
				s.show(c)
			}
		}
	})
	if err == nil && isDurable && m.keepsVersions {
		s.publish(batch, func(*commitRequest) bool { return true })
	}
	if errors.Is(err, redo.ErrGroupTooLarge) {
		return errBatchTooLarge
	}
	return err
}

// applyRequests writes the rows of several transactions, and a slave's position, to copies of the pages. It stops at the
// first request that needs the disk.
func (m *mtr) applyRequests(batch []*commitRequest) error {
	for _, c := range batch {
		m.adopt(c.prepared)
		if err := m.checkSize(); err != nil {
			return err
		}
	}
	m.draftParts(batch)
	for _, c := range batch {
		m.Misses = &c.attempt.Misses
		err := m.applyRequest(c)
		if m.Misses = &batch[0].attempt.Misses; err != nil || c.attempt.Missed() {
			return c.attempt.outcome(err)
		}
		if c.needsFetch() && len(batch) > 1 {
			return tablespace.ErrMiss
		}
	}
	return nil
}

// completeDrafts makes the changes of a batch that belong to no request.
func (m *mtr) completeDrafts(batch []*commitRequest) error {
	m.writeCounters()
	if m.store.replicatedLog == nil && batch[0].record == nil {
		return nil
	}
	_, err := m.Patch(m.store.engine.system, tablespace.TrxSystemPage) // for the end of the commit log
	if err == nil && !m.Misses.Missed() {
		err = m.packPages()
	}
	if err == nil && !m.Misses.Missed() && !m.fitsInGroup() { // this must be known before the log gets the batch
		return errBatchTooLarge
	}
	return err
}

func (m *mtr) applyRequest(c *commitRequest) error {
	if err := c.t.load.writeRoots(m); err != nil {
		return err
	}
	m.loggedID = 0
	for _, row := range c.rows {
		if ts := row.EngineTable().(*tableState); c.t.load.covers(ts) || slices.Contains(m.drafted, ts.space) {
			continue
		}
		if err := m.applyRow(row, c.prepared); err != nil {
			return row.EngineTable().(*tableState).nameIfFull(err)
		}
		if err := m.checkSize(); err != nil {
			return err
		}
	}
	if c.loggedID = m.loggedID; c.t.ID != 0 {
		if err := m.commitLogs(c.t.logs); err != nil {
			return err
		}
	}
	if c.t.xa != nil {
		if err := m.undo.Free(c.t.xa.saved.Insert); err != nil {
			return err
		}
	}
	if c.source == nil {
		return nil
	}
	return m.storePosition(page.MasterPosition, c.source.LogPosition, c.source.Mark)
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
	_, fits := m.encode(true) // a commit logs no page ahead
	return fits && m.group.Len() < room
}

// publish makes some commits of a batch visible, whose rows are in the pages and in memory.
func (s *store) publish(batch []*commitRequest, isDurable func(*commitRequest) bool) {
	if !slices.ContainsFunc(batch, isDurable) {
		return
	}
	s.LockCommits()
	defer s.UnlockCommits()
	for _, c := range batch {
		if isDurable(c) {
			s.Publish(&c.t.Trx, c.rows)
		}
	}
}

// finishBatch completes a stage. It publishes or ends the transactions whose commit has succeeded or failed. store.writing is
// held if a request hasHiddenUndo.
func (s *store) finishBatch(batch []*commitRequest) {
	ends := func(c *commitRequest) bool {
		return !c.done && c.bufferedTo == 0 && c.err != errBatchTooLarge && c.err != tablespace.ErrMiss && !c.t.IsPublished()
	}
	s.publish(batch, func(c *commitRequest) bool { return ends(c) && c.awaitsRedo && c.err == nil && c.keepsVersions() })
	if slices.ContainsFunc(batch, ends) {
		s.Latch.Lock()
		defer s.Latch.Unlock()
	}
	for _, c := range batch {
		if ends(c) {
			if c.awaitsRedo && c.err == nil {
				s.show(c)
			} else if c.awaitsRedo {
				for _, row := range c.rows { // the old versions hide the pages until the server stops
					c.t.PinRow(row)
				}
			}
			if c.err == nil || c.t.xa == nil {
				c.t.End(errEnded)
			}
		}
		c.done = true
	}
}
