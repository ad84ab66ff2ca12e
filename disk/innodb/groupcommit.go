package innodb

import (
	"cmp"
	"errors"
	"slices"
	"sync"
	"syscall"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/internal/memlimit"
)

// A commitRequest is a transaction that waits in the group commit queue.
type commitRequest struct {
	t       *Transaction
	partial bool                 // the transaction continues afterwards
	record  disk.CommitRecord    // for the commit log; may be nil
	source  *disk.SourcePosition // a slave's position; may be nil
	rows    []*mvcc.VersionChain // the changed rows, without duplicates
	turn    sync.WaitGroup       // done once the request is finished, or is to lead the next batch
	done    bool
	err     error
}

// changesPages reports whether a request needs a mini-transaction.
func (c *commitRequest) changesPages() bool {
	return len(c.rows) > 0 || c.source != nil || c.record != nil && c.record.Atomic()
}

// A commitQueue collects the commits that arrive while a batch is being written.
type commitQueue struct {
	sync.Mutex
	waiting []*commitRequest
	spare   []*commitRequest // the memory of the previous batch
	leading bool             // a leader is at work, and will wake the first waiting request
}

// join adds a request and reports whether it has to wait for a leader.
func (q *commitQueue) join(c *commitRequest) (follows bool) {
	q.Lock()
	defer q.Unlock()
	q.waiting = append(q.waiting, c)
	if follows, q.leading = q.leading, true; follows {
		c.turn.Add(1)
	}
	return follows
}

// take removes all waiting requests. The first one is the leader's.
func (q *commitQueue) take() (batch []*commitRequest) {
	q.Lock()
	defer q.Unlock()
	batch, q.waiting, q.spare = q.waiting, q.spare, nil
	return batch
}

var errLeaderPanicked = errors.New("BUG: innodb: a group commit was interrupted")

// release wakes the followers of a batch, and then the leader of the next one.
func (q *commitQueue) release(batch []*commitRequest) {
	for _, c := range batch[1:] {
		if !c.done {
			c.done, c.err = true, errLeaderPanicked
		}
		c.turn.Done()
	}
	clear(batch)
	q.Lock()
	defer q.Unlock()
	q.spare = batch[:0]
	if q.leading = len(q.waiting) > 0; q.leading {
		q.waiting[0].turn.Done()
	}
}

// groupCommit queues a transaction for commit. The first in the queue is the leader, and commits the whole queue with
// one redo write. If that batch fails, each transaction is retried alone.
func (s *store) groupCommit(c *commitRequest) error {
	s.Latch.RLock()
	c.rows = c.t.ChangedRows()
	s.Latch.RUnlock()
	if s.queue.join(c) {
		if c.turn.Wait(); c.done { // committed in another transaction's batch
			return c.err
		}
	}
	s.writing.Lock()
	batch := s.queue.take()
	defer s.queue.release(batch)
	defer s.writing.Unlock()
	err := s.commitBatch(batch)
	if err != nil && len(batch) > 1 && !errors.Is(err, disk.ErrCommitUnknown) { // retry singly, since only one may be at fault
		for i := range batch {
			s.finishBatch(batch[i:i+1], s.commitBatch(batch[i:i+1]))
		}
		return c.err
	}
	s.finishBatch(batch, err)
	return c.err
}

// commitBatch commits several transactions as one mini-transaction:
//
//  1. Their changes are applied to copies of the pages. Whatever can refuse a commit does so here.
//  2. Their records are appended to the commit log.
//  3. The log's end is stored in the same pages, and the redo group is written. That is the commit point.
//  4. The pages are published, and then the records.
func (s *store) commitBatch(batch []*commitRequest) error {
	if s.replicatedLog != nil {
		return s.commitReplicated(batch)
	}
	if !slices.ContainsFunc(batch, (*commitRequest).changesPages) {
		return s.withRecordsLogged(batch, func(disk.LogPosition) error { return nil })
	}
	w, err := s.startMtr()
	if err != nil {
		return err
	}
	defer w.Drop()
	w.delayedSync = !slices.ContainsFunc(batch, func(c *commitRequest) bool { return c.changesPages() && !c.t.Options.DelayedSync })
	if err = w.applyBatch(batch); err != nil {
		return err
	}
	return s.withRecordsLogged(batch, func(end disk.LogPosition) error { return w.commitBatch(batch, end) })
}

// commitBatch commits the pages of a batch together with the end of the commit log, unless that is zero.
func (w *mtr) commitBatch(batch []*commitRequest, end disk.LogPosition) error {
	if end.File != "" {
		if err := w.storePosition(page.BinlogPosition, end, 0); err != nil {
			return err
		}
	}
	return w.commit(func() {
		for _, c := range batch {
			w.store.MarkCommitted(&c.t.Trx, c.partial)
			c.t.load.publish()
		}
	})
}

// smallCommitPages is how many pages a commit may change however short memory is.
const smallCommitPages = 64

// applyBatch writes the rows of several transactions, and a slave's position, to copies of the pages.
func (w *mtr) applyBatch(batch []*commitRequest) error {
	var meter memlimit.Meter
	limit := w.store.MaxBytes
	for _, c := range batch {
		if err := c.t.load.writeRoots(w); err != nil {
			return err
		}
		for _, row := range c.rows {
			if c.t.load.covers(row.EngineTable()) {
				continue
			}
			drafts := len(w.Copies)
			err := w.applyRow(row)
			if errors.Is(err, syscall.ENOSPC) {
				err = &disk.FullError{Table: row.EngineTable().(*tableState).table.Name, Err: err}
			}
			if err == nil && limit > 0 && int64(len(w.Copies))*page.Size > limit { // scattered rows modify too many pages
				err = disk.ErrTransactionTooLarge
			}
			if err == nil && !meter.Add((len(w.Copies)-drafts)*page.Size) && len(w.Copies) > smallCommitPages {
				err = disk.ErrTransactionTooLarge
			}
			if err != nil {
				return err
			}
		}
		if c.source != nil {
			if err := w.storePosition(page.MasterPosition, c.source.LogPosition, c.source.Mark); err != nil {
				return err
			}
		}
	}
	return nil
}

// withRecordsLogged appends a batch's records to the commit log, calls commit with the log's end, and reports the
// outcome to the log. end is zero if there are no records.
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

// finishBatch ends transactions whose commit succeeded or failed.
func (s *store) finishBatch(batch []*commitRequest, err error) {
	s.Latch.Lock()
	defer s.Latch.Unlock()
	for _, c := range batch {
		if c.done {
			continue
		}
		if c.done, c.err = true, err; !c.partial {
			c.t.End(errEnded)
		}
	}
	s.ExpireViews()
}
