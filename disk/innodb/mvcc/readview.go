package mvcc

import (
	"math"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk"
)

// A Store holds the state that all transactions share: read views, the history list and the lock queue.
type Store struct {
	Latch Latch
	// MaxBytes limits, approximately, the memory for the changes and locks of all active transactions. 0 means no limit.
	MaxBytes int64
	// SharedBytes counts that memory for all stores that share MaxBytes. It may be nil.
	SharedBytes *atomic.Int64
	// SpillBytes limits the memory of a transaction's changes. Above it, the transaction should spill, that is, move its
	// changes to the pages.
	SpillBytes int64
	// HistoryBytes limits the memory of old versions. Above it, commits should write undo records instead.
	HistoryBytes int64
	// LockBytes limits the memory of a transaction's locks. Above it, neighbouring locks are merged.
	LockBytes int64
	// WakePurge is called when all read views see the commit that was given to PurgeAfter. The latch is held.
	WakePurge func()

	ids      Snapshot // the snapshot that a new read view gets
	purgeSeq uint64   // one more than the argument of PurgeAfter; 0: no request

	activeBytes  int64          // memory of active transactions
	sharedBytes  int64          // this store's part of SharedBytes
	seq          uint64         // sequence number of the last commit
	viewsMu      sync.Mutex     // guards Store.views while the latch is shared
	views        ReadView       // sentinel of the ring of open read views, oldest to newest
	history      []historyEntry // the history list: rows whose old versions await purge
	historyBytes int64          // approximate memory of history
	waiting      []*lockRequest // the lock queue, in arrival order
	spareLocks   []*recordLock
	lockStats    disk.LockStats
	lastDeadlock *disk.Deadlock
}

// A historyEntry is a row that a commit changed.
type historyEntry struct {
	seq   uint64
	row   *VersionChain
	bytes int64
}

const (
	defaultSpillBytes   = 4 << 20  // a few thousand rows, whose commit takes some milliseconds
	defaultHistoryBytes = 8 << 20  // more than ordinary queries need while a busy writer is running
	defaultLockBytes    = 32 << 20 // about 170,000 locks
)

// capped returns `limit`, or a lower value if memory is short.
func (s *Store) capped(limit int64) int64 {
	if s.MaxBytes > 0 {
		return min(limit, s.MaxBytes/4)
	}
	return limit
}

// NewStore returns an empty Store.
func NewStore() *Store {
	s := &Store{SpillBytes: defaultSpillBytes, HistoryBytes: defaultHistoryBytes, LockBytes: defaultLockBytes}
	s.views.older, s.views.newer = &s.views, &s.views
	return s
}

// HistoryLength returns how many committed changes are not purged yet.
func (s *Store) HistoryLength() int { return len(s.history) }

// A ReadView is a snapshot: everything committed up to one point, plus its own transaction's changes.
type ReadView struct {
	seq         uint64
	trx         *Trx     // nil: the view of a whole transaction
	changeLimit int      // how many of the transaction's changes are visible; a statement must not see its own later changes
	latest      bool     // sees the latest committed versions
	dirty       bool     // also sees uncommitted versions
	locking     bool     // belongs to a locking read
	ids         Snapshot // the same point in time, for records in the pages

	older, newer *ReadView // nil: closed
}

func (s *Store) newView() *ReadView {
	v := &ReadView{seq: s.seq, ids: s.ids}
	v.linkAfter(s.views.older)
	return v
}

// linkAfter inserts the view into the ring of open views.
func (v *ReadView) linkAfter(older *ReadView) {
	v.older, v.newer = older, older.newer
	v.older.newer, v.newer.older = v, v
}

func (v *ReadView) unlink() {
	if v.older != nil {
		v.older.newer, v.newer.older = v.newer, v.older
		v.older, v.newer = nil, nil
	}
}

// CopyView opens a read view that sees the same data as another open view. The latch is held, at least shared.
func (s *Store) CopyView(v, of *ReadView) {
	s.viewsMu.Lock()
	defer s.viewsMu.Unlock()
	*v = *of
	v.linkAfter(of)
}

// CloseView closes a read view. The latch is held.
func (s *Store) CloseView(v *ReadView) {
	v.unlink()
	s.purge()
}

// ReleaseView closes a cursor's read view. The latch is not held.
func (s *Store) ReleaseView(v *ReadView) {
	s.Latch.RLock()
	s.viewsMu.Lock()
	v.unlink()
	idle := (len(s.history) == 0 || s.history[0].seq > s.oldestView()) && !s.canPurgeUndo()
	s.viewsMu.Unlock()
	s.Latch.RUnlock()
	if !idle {
		s.Latch.Lock()
		s.purge()
		s.Latch.Unlock()
	}
}

// oldestView returns the newest commit that all open read views see.
func (s *Store) oldestView() uint64 {
	if v := s.views.newer; v != &s.views {
		return v.seq
	}
	return math.MaxUint64
}

// spareHistoryMax is the largest empty history list that keeps its memory.
const spareHistoryMax = 1024

// purge drops the versions that no read view can see any more.
func (s *Store) purge() {
	if s.canPurgeUndo() {
		s.WakePurge()
	}
	if len(s.history) == 0 {
		return
	}
	oldest := s.oldestView()
	n := 0
	for ; n < len(s.history) && s.history[n].seq <= oldest; n++ {
		s.history[n].row.purge(oldest)
		s.history[n].row.recycle()
		s.historyBytes -= s.history[n].bytes
	}
	clear(s.history[:n]) // the array must not keep the purged entries' rows alive
	if n == len(s.history) && cap(s.history) <= spareHistoryMax {
		s.history = s.history[:0]
	} else {
		s.history = s.history[n:]
	}
}

// MarkWritten notes that the pages hold the uncommitted versions of some rows, while their commit waits for the disk. Until
// MarkCommitted, all readers take the committed versions from memory. The latch is held.
func MarkWritten(rows []*VersionChain) {
	for _, r := range rows {
		r.Committed().inPages, r.written = false, true
		r.table.written.Add(1)
	}
}

// MarkCommitted turns a transaction's versions into committed ones once the pages hold them, and returns the commit's
// sequence number. `rows` is the result of AppendChangedRows, and `id` the DB_TRX_ID of those that are Logged. The
// latch is held.
func (s *Store) MarkCommitted(o *Trx, rows []*VersionChain, id uint64) (seq uint64) {
	s.seq++
	for _, r := range rows {
		if r.table.changedSeq = s.seq; r.Logged {
			r.table.noteLogged(id)
			r.table.noteLoggedCommit(s.seq)
		}
		r.commit(s.seq)
	}
	for _, r := range rows {
		if r.written {
			r.written = false
			r.table.written.Add(-1)
		}
		if r.newest.inPages {
			r.purge(s.oldestView())
			continue
		}
		s.history = append(s.history, historyEntry{s.seq, r, int64(r.newest.bytes)})
		s.historyBytes += int64(r.newest.bytes)
	}
	clear(o.changes)
	o.changes = o.changes[:0]
	o.addBytes(-o.bytes)
	o.leavePages(s.seq)
	return s.seq
}
