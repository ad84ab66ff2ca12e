package innodb

import (
	"cmp"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk"
)

// A logPipeline commits the transactions that have a record for a disk.LocalLog. One batch writes and syncs that log while
// the previous batch writes and syncs the redo log. Neither holds store.writing meanwhile.
//
//	batch n      | append, sync | change pages | sync redo, publish |
//	batch n + 1                                | append, sync       | change pages | sync redo, publish |
type logPipeline struct {
	log        disk.LocalLog
	queue      commitQueue
	appending  sync.Mutex          // held from Append to Seal; taken before completing
	records    []disk.CommitRecord // scratch space; guarded by appending
	completing sync.Mutex          // held from the change of pages to Publish; taken before store.writing
	doubt      error               // a sealed batch could not be published; guarded by completing
}

// leadLogged commits the queued requests.
func (s *store) leadLogged() {
	p := &s.logPipeline
	p.appending.Lock()
	batch := p.queue.take()
	defer p.queue.wake(batch)
	sealed := func() []*commitRequest {
		defer p.queue.passLead()
		defer p.appending.Unlock()
		return s.sealOrSplit(batch)
	}()
	if err := s.completeSealed(sealed); err != nil {
		p.appending.Lock()
		defer p.appending.Unlock()
		p.log.Abandon(err)
	}
}

// sealOrSplit seals a batch. If that fails, it commits the halves separately, because the failure may be due to a single
// transaction. It returns the requests that await completeSealed.
func (s *store) sealOrSplit(batch []*commitRequest) []*commitRequest {
	err := s.sealBatch(batch)
	for _, c := range batch {
		s.dropPreparation(c)
		c.err = err
	}
	switch {
	case err == nil:
		return batch
	case len(batch) == 1:
		s.finishBatch(batch)
		return nil
	}
	if err = s.completeSealed(s.sealOrSplit(batch[:len(batch)/2])); err != nil {
		s.logPipeline.log.Abandon(err)
	}
	return s.sealOrSplit(batch[len(batch)/2:])
}

// sealBatch appends a batch to the commit log, and changes its pages. On success, logPipeline.completing is held.
func (s *store) sealBatch(batch []*commitRequest) (err error) {
	p, end, appended, sealed := &s.logPipeline, disk.LogPosition{}, false, false
	appendOnce := func() (_ disk.LogPosition, err error) {
		if !appended {
			end, err = p.append(batch)
			appended = err == nil
		}
		return end, err
	}
	if !s.mayBeTooLarge(batch) { // otherwise the check comes first, since it is costly to withdraw a batch
		if err = p.awaitPrevious(batch); err == nil {
			_, err = appendOnce()
		}
		if err != nil {
			return err
		}
	}
	p.completing.Lock()
	defer func() { // also after a panic
		if !sealed {
			defer p.completing.Unlock()
			if appended {
				s.withdrawBatch()
			}
		}
	}()
	if p.doubt != nil {
		return p.doubt
	}
	s.lockForCommit()
	defer s.writing.Unlock()
	if err = s.commitBatch(batch, appendOnce); err == nil {
		p.log.Seal()
		sealed = true
	}
	return err
}

// mayBeTooLarge guesses whether a batch will fail with errBatchTooLarge.
func (s *store) mayBeTooLarge(batch []*commitRequest) bool {
	entries, bytes := 0, int64(0)
	for _, c := range batch {
		for _, row := range c.rows {
			entries += len(row.EngineTable().(*tableState).indexStates)
		}
		bytes += c.t.ChangeBytes()
	}
	return entries > s.diffPagesMax || bytes > int64(s.groupMax)
}

// awaitPrevious waits for the previous batch if this one has an irreversible change, because recovery cuts the log at the
// first uncommitted transaction.
func (p *logPipeline) awaitPrevious(batch []*commitRequest) error {
	if !slices.ContainsFunc(batch, func(c *commitRequest) bool { return !c.record.Atomic() }) {
		return nil
	}
	p.completing.Lock()
	defer p.completing.Unlock()
	return p.doubt
}

func (p *logPipeline) append(batch []*commitRequest) (disk.LogPosition, error) {
	p.records = p.records[:0]
	for _, c := range batch {
		p.records = append(p.records, c.record)
	}
	defer clear(p.records)
	return p.log.Append(p.records)
}

// withdrawBatch tells the commit log that the appended batch has failed.
func (s *store) withdrawBatch() {
	p := &s.logPipeline
	if doubt := cmp.Or(p.doubt, s.engine.Failed()); doubt != nil {
		p.log.Abandon(doubt)
	} else {
		p.log.Discard()
	}
}

// completeSealed makes a sealed batch durable and visible. After an error, the caller must abandon the commit log.
func (s *store) completeSealed(batch []*commitRequest) error {
	if len(batch) == 0 {
		return nil
	}
	p := &s.logPipeline
	defer p.completing.Unlock()
	p.doubt = errLeaderPanicked
	if p.doubt = s.syncBatch(batch); p.doubt == nil {
		p.log.Publish()
	}
	return p.doubt
}
