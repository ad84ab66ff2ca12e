package innodb

import (
	"cmp"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// A logPipeline commits the transactions that have a record for a commit log. With a disk.LocalLog, one batch writes and
// syncs that log while the previous batch writes and syncs the redo log. Neither holds store.writing meanwhile.
//
//	batch n      | draft | append, sync | commit pages | sync redo, publish           |
//	batch n + 1                                        | draft | append, sync         | commit pages | sync redo, publish |
type logPipeline struct {
	log        disk.LocalLog // nil with a disk.ReplicatedLog
	queue      commitQueue
	appending  sync.Mutex          // held from the drafts to Seal, or to Publish of a disk.ReplicatedLog; taken before completing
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
		return s.sealInParts(batch)
	}()
	if err := s.completeSealed(sealed); err != nil {
		p.appending.Lock()
		defer p.appending.Unlock()
		p.log.Abandon(err)
	}
	s.finishBatch(batch)
}

// sealInParts passes a batch to the commit log. It returns the requests that await completeSealed.
func (s *store) sealInParts(batch []*commitRequest) (sealed []*commitRequest) {
	if s.replicatedLog != nil {
		s.writeInParts(batch, s.commitReplicated)
		return nil
	}
	s.writeInParts(batch, func(part []*commitRequest) error {
		if err := s.completeSealed(sealed); err != nil {
			s.logPipeline.log.Abandon(err)
		}
		err := s.sealBatch(part)
		if sealed = nil; err == nil {
			sealed = part
		}
		return err
	})
	return sealed
}

// sealBatch appends a batch to the commit log, and changes its pages. On success, logPipeline.completing is held.
func (s *store) sealBatch(batch []*commitRequest) (err error) {
	p, changesPages, sealed := &s.logPipeline, slices.ContainsFunc(batch, (*commitRequest).changesPages), false
	if changesPages {
		err = s.draftBatch(batch)
	}
	if err == nil {
		err = p.awaitPrevious(batch)
	}
	if err != nil {
		return err
	}
	end, err := p.append(p.log, batch)
	if err != nil {
		return err
	}
	p.completing.Lock()
	defer func() { // also after a panic
		if !sealed {
			defer p.completing.Unlock()
			s.withdrawBatch()
		}
	}()
	if err = p.doubt; err == nil && changesPages {
		err = s.commitAppended(batch, end)
	}
	if err == nil {
		p.log.Seal()
		sealed = true
	}
	return err
}

// draftBatch checks that a batch can be committed, since it is costly or impossible to withdraw it from a commit log. It
// leaves the mini-transaction suspended.
func (s *store) draftBatch(batch []*commitRequest) error {
	s.lockForCommit()
	defer s.writing.Unlock()
	return s.tryBatch(batch, nil)
}

// commitAppended commits the pages of a batch that a commit log has. The order of the requests is fixed by now, so all of
// them wait for any disk access.
func (s *store) commitAppended(batch []*commitRequest, end disk.LogPosition) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	for {
		err := s.tryBatch(batch, func(m *mtr) error { return m.commitBatch(batch, end) })
		if err != tablespace.ErrMiss {
			return err
		}
		for _, c := range batch {
			if c.needsFetch() {
				s.withoutWriting(c.attempt.fetch)
			}
		}
	}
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

func (p *logPipeline) append(log disk.CommitLog, batch []*commitRequest) (disk.LogPosition, error) {
	p.records = p.records[:0]
	for _, c := range batch {
		if c.record != nil {
			p.records = append(p.records, c.record)
		}
	}
	defer clear(p.records)
	return log.Append(p.records)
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
