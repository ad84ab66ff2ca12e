package innodb

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// cleanRoundPages is how many pages the page cleaner writes before it considers a checkpoint.
const cleanRoundPages = 4 * page.DoublewritePages

// checkpointsPerLog limits the checkpoints of a busy page cleaner to that many for each pass through the redo log, because
// their syncs delay commits.
const checkpointsPerLog = 32

// A cleaner holds the dirty pages, and writes the oldest ones while commits continue. Pinned pages do not change, so the
// cleaner needs neither store.writing nor the latch.
type cleaner struct {
	background
	eager atomic.Bool // a large transaction is writing, so cleaning starts earlier
	idle  atomic.Bool // another engine of the budget needs the room, so all pages are written

	pages *pageTable // has the dirty pages, which are pinned
	_     mvcc.Padding

	mu     sync.Mutex   // taken before pageBucket.mu
	queue  []queuedPage // the flush list: the same pages in the order of their first change
	pinned atomic.Int64 // the total number of pages in c.queue and c.taken
	batch  sync.RWMutex // held while a doublewrite batch is written, so that commits can wait for the room

	flushing   sync.Mutex  // held while pages or a checkpoint are written; guards the rest
	taken      []takenPage // being written; after an error they are the first to be written again
	checkpoint uint64
}

type queuedPage struct {
	at     tablespace.PageID
	oldest uint64 // the LSN before its first change
}

type takenPage struct {
	at   tablespace.PageID
	page dirtyPage
}

// enqueue lists a page that has become dirty. The LSN is the start of the redo group that changed the page. Commits get here
// in almost that order.
func (c *cleaner) enqueue(at tablespace.PageID, lsn uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := len(c.queue)
	for i > 0 && c.queue[i-1].oldest > lsn {
		i--
	}
	c.queue = slices.Insert(c.queue, i, queuedPage{at, lsn})
	c.pinned.Add(1)
}

// take moves the oldest pages to the list `taken`. A page that changes again rejoins the queue.
func (c *cleaner) take(most int) {
	c.mu.Lock()
	n := min(len(c.queue), most)
	oldest := c.queue[:n]
	c.queue = c.queue[n:]
	c.mu.Unlock()
	for _, q := range oldest {
		c.taken = append(c.taken, takenPage{q.at, c.pages.take(q.at)})
	}
	slices.SortFunc(c.taken, func(a, b takenPage) int { return tablespace.ComparePageIDs(a.at, b.at) })
}

// dirtyMax returns the maximum number of dirty pages. The rest of the buffer pool is left to readers.
func (s *store) dirtyMax() int {
	most := s.engine.pool.Pages() / 3
	if s.budget != nil {
		return s.budget.share(s, most)
	}
	return most
}

// isDirtierThan reports whether the used fraction of the redo log, or of the dirty page limit, exceeds eighths/8.
func (s *store) isDirtierThan(eighths int64) bool {
	return 8*s.log.Used() > eighths*s.log.Usable() || 8*s.cleaner.pinned.Load() > eighths*int64(s.dirtyMax())
}

// needsCleaning reports whether the page cleaner should run. The cleaner starts late, because the longer a page stays
// dirty, the more changes one write covers.
func (s *store) needsCleaning() bool {
	if s.cleaner.eager.Load() {
		return s.isDirtierThan(3)
	}
	return s.isDirtierThan(6)
}

// clean is the page cleaner's job. It reports no error; a commit gets the error later, when it has to flush pages
// itself.
func (s *store) clean() {
	if s.budget != nil && 2*s.cleaner.pinned.Load() > int64(s.dirtyMax()) {
		s.budget.reclaim()
	}
	defer s.cleaner.idle.Store(false)
	for (s.needsCleaning() || s.cleaner.idle.Load()) && !s.cleaner.isStopped() {
		if progress, err := s.flushOldest(); err != nil || !progress {
			break
		}
	}
	s.cleaner.eager.Store(false)
}

// flushOldest writes one round of dirty pages, and then writes a fuzzy checkpoint that lies before the oldest unwritten
// change.
// `progress` is false if there was nothing to do.
func (s *store) flushOldest() (progress bool, err error) {
	s.cleaner.flushing.Lock()
	defer s.cleaner.flushing.Unlock()
	return s.flushAndCheckpoint()
}

// flushAndCheckpoint is flushOldest for a caller that holds cleaner.flushing.
func (s *store) flushAndCheckpoint() (progress bool, err error) {
	c := &s.cleaner
	written, err := s.flushRound()
	if err != nil {
		return false, err
	}
	progress = written > 0
	lsn := s.publishedLSN() // load this first, because the pages of a later group may not all be queued yet
	c.mu.Lock()
	if len(c.queue) > 0 {
		lsn = min(lsn, c.queue[0].oldest)
	}
	c.mu.Unlock()
	if lsn <= c.checkpoint || written == cleanRoundPages && int64(lsn-c.checkpoint) < s.log.Usable()/checkpointsPerLog {
		return progress, nil
	}
	if err = s.log.CheckpointAt(lsn); err == nil {
		c.checkpoint = lsn
	}
	return true, err
}

// flushRound writes the oldest dirty pages through the doublewrite buffer. cleaner.flushing is held.
func (s *store) flushRound() (written int, err error) {
	c := &s.cleaner
	if len(c.taken) == 0 {
		c.take(cleanRoundPages)
	}
	newest := uint64(0)
	for _, p := range c.taken {
		newest = max(newest, page.LSN(p.page.Data))
	}
	if err = s.log.SyncTo(newest); err != nil {
		return 0, err
	}
	var pages []tablespace.Page
	for written = len(c.taken); len(c.taken) > 0; pages = pages[:0] {
		for _, p := range c.taken[:min(len(c.taken), page.DoublewritePages)] {
			if pages = append(pages, tablespace.Page{Files: p.at.Space.Files, No: p.at.No, Data: p.page.Data}); p.page.image != nil {
				pages[len(pages)-1].Data = p.page.image
			}
		}
		if err = s.flushBatch(pages); err != nil {
			return 0, err
		}
	}
	return written, nil
}

// flushBatch writes and releases the first of the taken pages.
func (s *store) flushBatch(pages []tablespace.Page) error {
	c := &s.cleaner
	c.batch.Lock()
	defer c.batch.Unlock()
	if err := tablespace.Doublewrite(s.engine.system.Files, s.doublewrite, pages); err != nil {
		return err
	}
	for _, p := range c.taken[:len(pages)] {
		if p.page.image != nil {
			p.at.Space.Flushed(p.at.No, p.page.image)
		}
		p.page.Release()
	}
	c.taken = slices.Delete(c.taken, 0, len(pages))
	c.pinned.Add(-int64(len(pages)))
	return nil
}

// awaitBatch waits for the batch that is being written, and reports whether there was one.
func (c *cleaner) awaitBatch() (waited bool) {
	if waited = !c.batch.TryRLock(); waited {
		c.batch.RLock()
	}
	c.batch.RUnlock()
	return waited
}

// cleanWhile helps the page cleaner for as long as a condition holds.
func (s *store) cleanWhile(condition func() bool) error {
	for condition() {
		if s.cleaner.eager.Store(true); s.cleaner.awaitBatch() {
			continue
		}
		s.cleaner.flushing.Lock() // a round that is under way may be enough
		needed := condition()
		s.cleaner.flushing.Unlock()
		if !needed {
			break
		}
		if progress, err := s.flushOldest(); err != nil || !progress {
			return err
		}
	}
	return nil
}

// checkpoint flushes all dirty pages and writes a checkpoint, which frees the whole redo log. store.writing is held.
func (s *store) checkpoint() error {
	c := &s.cleaner
	c.flushing.Lock()
	defer c.flushing.Unlock()
	for c.pinned.Load() > 0 {
		if _, err := s.flushRound(); err != nil {
			return err
		}
	}
	err := s.log.Checkpoint()
	if err == nil {
		c.checkpoint = s.log.LSN()
	}
	return err
}

// checkpointPast moves both checkpoints of the redo log to a result of publishedLSN or beyond. Commits continue meanwhile.
func (s *store) checkpointPast(lsn uint64) error {
	c := &s.cleaner
	c.flushing.Lock()
	defer c.flushing.Unlock()
	for c.checkpoint < lsn {
		if _, err := s.flushAndCheckpoint(); err != nil {
			return err
		}
	}
	return s.log.CheckpointAt(c.checkpoint)
}

// dropDirtyPages discards the dirty pages of a tablespace that is being removed.
func (s *store) dropDirtyPages(gone *tablespace.Space) {
	c := &s.cleaner
	c.flushing.Lock()
	defer c.flushing.Unlock()
	s.engine.system.Files.LastWrites.Forget(gone.ID)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.queue = slices.DeleteFunc(c.queue, func(q queuedPage) bool {
		if q.at.Space == gone {
			c.pages.take(q.at).Release()
		}
		return q.at.Space == gone
	})
	c.taken = slices.DeleteFunc(c.taken, func(p takenPage) bool {
		if p.at.Space == gone {
			p.page.Release()
		}
		return p.at.Space == gone
	})
	c.pinned.Store(int64(len(c.queue) + len(c.taken)))
}
