package mvcc

import (
	"slices"
	"sync/atomic"
)

// A commit without undo records takes three steps, and none of them needs the exclusive latch:
//
//  1. MarkWritten, before the pages get the rows.
//  2. Publish, once they are durable. Readers find the commit's number through the versions' transaction.
//  3. FinishCommit, in which the transaction itself copies the number to its versions. Until then they lock their rows.
//
// Any other commit takes the exclusive latch twice: for MarkWritten and MarkLogged, and once it is durable for MarkCommitted.

// MarkWritten notes that the pages are going to hold the uncommitted versions of some rows. From now on, all readers take the
// committed versions from memory, unless the row is Logged. It waits for the readers that hold a row's partition, since they
// may be reading its record.
func (g *Guard) MarkWritten(rows []*VersionChain) {
	for _, r := range rows {
		g.latchOnly(r.home)
		if r.written = true; !r.Logged {
			r.Committed().inPages = false
		}
		r.table.written.Add(1)
	}
	g.releasePartitions()
}

// MarkLogged hides the records of the Logged rows by their DB_TRX_ID. Their uncommitted versions still lock them. The latch
// is held exclusively.
func (s *Store) MarkLogged(rows []*VersionChain, id uint64) {
	s.MarkActive(id)
	for _, r := range rows {
		if r.Logged {
			r.table.Hide(id)
		}
	}
}

// LockCommits precedes calls of Publish. The latch is not held.
func (s *Store) LockCommits() {
	s.Latch.RLock()
	s.commits.Lock()
	s.commitsWatch.Start()
}

// UnlockCommits undoes LockCommits.
func (s *Store) UnlockCommits() {
	s.commitsWatch.Stop(&s.commitsHeld)
	s.commits.Unlock()
	s.Latch.RUnlock()
}

// Publish gives a transaction the next commit number, and so makes all its rows visible at once. `rows` is the result of
// AppendChangedRows.
func (s *Store) Publish(t *Trx, rows []*VersionChain) {
	seq := s.seq.Load() + 1
	atomic.StoreUint64(&t.commitSeq, seq)
	s.seq.Store(seq)
	for _, r := range rows {
		r.markVisible(seq)
	}
}

func (r *VersionChain) markVisible(seq uint64) {
	if r.table.changedSeq = seq; r.written {
		r.written = false
		r.table.written.Add(-1)
	}
}

// IsPublished reports whether Publish has been called. It needs no latch.
func (t *Trx) IsPublished() bool { return t.publishedSeq() != 0 }

func (t *Trx) publishedSeq() uint64 { return atomic.LoadUint64(&t.commitSeq) }

// FinishCommit follows Publish, and must be followed by End in the same hold of the latch.
func (t *Trx) FinishCommit(rows []*VersionChain) {
	t.beginRelease()
	t.DropView()
	t.commitRows(rows, t.publishedSeq())
}

// MarkCommitted turns a transaction's versions into committed ones once the pages hold them, and returns the commit's
// sequence number. `rows` is the result of AppendChangedRows, and `id` the argument of MarkLogged, or 0. The
// latch is held exclusively.
func (s *Store) MarkCommitted(t *Trx, rows []*VersionChain, id uint64) (seq uint64) {
	seq = s.seq.Add(1)
	for _, r := range rows {
		if r.markVisible(seq); r.Logged {
			r.table.show(id, seq)
		}
	}
	if id != 0 {
		s.MarkInactive(id)
	}
	t.commitRows(rows, seq)
	t.leavePages(seq)
	return seq
}

// commitRows marks the transaction's versions as committed. It purges their rows, or adds them to the history list.
func (t *Trx) commitRows(rows []*VersionChain, seq uint64) {
	g, oldest := &t.Guard, t.store.oldestView()
	if seq <= oldest && g.dropAll(rows) {
		for _, r := range rows {
			r.recycle()
		}
		rows = nil
	}
	var few [8]historyEntry
	kept := few[:0]
	for _, r := range slices.Backward(rows) { // a new row's implicit lock also protects its FULLTEXT entries, which follow it
		g.latchOnly(r.home)
		if r.commit(g, seq); seq <= oldest || r.newest.inPages {
			r.purge(g, oldest)
			r.recycle()
		} else if kept = append(kept, historyEntry{seq, r, int64(r.newest.bytes)}); len(kept) == len(few) {
			g.addToHistory(kept)
			kept = few[:0]
		}
	}
	if g.addToHistory(kept); seq > oldest {
		g.purgeStripe(g.stripe, t.store.oldestView()) // the last view may have closed before it could find the entries
	}
	clear(t.changes)
	t.changes = t.changes[:0]
	t.addBytes(-t.bytes)
}
