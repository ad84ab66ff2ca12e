package mvcc

import (
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk"
)

// lockWaitsMax limits the edges that LockWaits returns, because n waiters for one row produce n²/2 edges.
const lockWaitsMax = 1000

// AddStats fills in the figures on transactions and locks.
func (s *Store) AddStats(stats *disk.EngineStats) {
	s.Latch.RLock()
	defer s.Latch.RUnlock()
	stats.UncommittedBytes, stats.HistoryLength, stats.Locks = s.activeBytes(), s.HistoryLength(), s.lockStats
	for _, r := range s.waiting {
		if !r.woken {
			stats.Locks.Waiting++
		}
	}
}

// SerialTime estimates for how long locks were held that all writers of a table may share: the exclusive latch, the lock of
// the commit numbers, and the last partitions of the clustered indexes. That time bounds the rate of writes on any number of cores.
func (s *Store) SerialTime() time.Duration {
	return time.Duration(s.Latch.held.Load() + s.commitsHeld.Load())
}

// LockWaits returns the wait-for graph, the longest waits first.
func (s *Store) LockWaits() (waits []disk.LockWait) {
	s.Latch.Lock()
	defer s.Latch.Unlock()
	for _, r := range s.waiting {
		first := len(waits)
		r.eachBlocker(func(by *Trx) bool {
			if w := (disk.LockWait{Waiter: r.trx.Options.Connection, Blocker: by.Options.Connection}); !slices.Contains(waits[first:], w) {
				waits = append(waits, w)
			}
			return len(waits) < lockWaitsMax
		})
		if len(waits) >= lockWaitsMax {
			break
		}
	}
	return waits
}

// countWait adds a finished lock wait to the statistics. The latch is held.
func (s *Store) countWait(took time.Duration) {
	s.lockStats.Waited += took
	s.lockStats.Longest = max(s.lockStats.Longest, took)
}

// A Describer is a TableVersions.EngineTable that can name its locks.
type Describer interface {
	DescribeLock(order int, key [][]byte) disk.AwaitedLock
}

// A shownLock describes the lock that a request waits for. `order` is the index's position, or -1 for the table.
type shownLock struct {
	table *TableVersions
	order int
	key   [][]byte
	mode  string
}

func lockMode(intention, exclusive bool) string {
	mode := "IS"
	if exclusive {
		mode = "IX"
	}
	if intention {
		return mode
	}
	return mode[1:]
}

// blockersMax bounds the owners that are listed for one request.
const blockersMax = 32

// States describes those of the given transactions that have not ended.
func (s *Store) States(all []*Trx) (states []disk.TransactionState) {
	s.Latch.Lock()
	defer s.Latch.Unlock()
	for _, t := range all {
		if t.Ended == nil {
			states = append(states, t.state())
		}
	}
	return states
}

// LongestLockWait returns for how long the oldest lock request has been waiting.
func (s *Store) LongestLockWait() (longest time.Duration) {
	s.Latch.RLock()
	defer s.Latch.RUnlock()
	for _, r := range s.waiting {
		if !r.woken {
			longest = max(longest, time.Since(r.since))
		}
	}
	return longest
}

// deadlocksMax bounds the history of deadlocks. Each takes a few kilobytes.
const deadlocksMax = 100

// Deadlocks returns the latest deadlocks, oldest first. Its elements are immutable.
func (s *Store) Deadlocks() []*disk.Deadlock {
	s.Latch.RLock()
	defer s.Latch.RUnlock()
	return slices.Clone(s.deadlocks)
}

func (s *Store) noteDeadlock(first, second, victim *Trx) {
	s.lockStats.Deadlocks++
	d := &disk.Deadlock{At: time.Now(), Transactions: [2]disk.TransactionState{first.state(), second.state()}}
	if victim == second {
		d.Victim = 1
	}
	if len(s.deadlocks) == deadlocksMax {
		s.deadlocks = slices.Delete(s.deadlocks, 0, 1)
	}
	s.deadlocks = append(s.deadlocks, d)
}

// state describes the transaction. The latch is held exclusively.
func (t *Trx) state() disk.TransactionState {
	state := disk.TransactionState{Connection: t.Options.Connection, Started: t.Options.Started, Isolation: t.Options.Isolation,
		Changes: t.Changes(), Locks: len(t.locks), LockBytes: t.lockBytes, Tables: len(t.tableLocks)}
	if t.Options.Client != nil {
		state.ClientState = t.Options.Client.DescribeClient()
	}
	if r := t.request; r != nil && !r.eachBlocker(stopAtFirst) {
		state.Wait = r.describe()
	}
	return state
}

func (r *lockRequest) describe() *disk.AwaitedLock {
	shown := r.shown
	if r.index != nil {
		shown = shownLock{r.index.versions, r.index.at, r.key, lockMode(false, r.exclusive)}
	}
	var lock disk.AwaitedLock
	if d, ok := shown.table.EngineTable.(Describer); ok {
		lock = d.DescribeLock(shown.order, shown.key)
	}
	lock.Mode, lock.Since = shown.mode, r.since
	var owners []*Trx
	r.eachBlocker(func(by *Trx) bool {
		if !slices.Contains(owners, by) {
			owners = append(owners, by)
		}
		return len(owners) < blockersMax
	})
	for _, by := range owners {
		lock.Blockers = append(lock.Blockers, disk.LockOwner{Connection: by.Options.Connection, Mode: r.modeOf(by)})
	}
	return &lock
}

// modeOf returns the mode in which a transaction blocks the request. It is known only for locks on records.
func (r *lockRequest) modeOf(by *Trx) string {
	switch o := r.index; {
	case o == nil:
		return "UNKNOWN"
	case !r.exclusive || o.holdsLock(by, r.key, true) || o.lockedImplicitly(by, r.key):
		return "X"
	case o.holdsLock(by, r.key, false):
		return "S"
	case by.request != nil && by.request.index == o:
		return lockMode(false, by.request.exclusive)
	}
	return "UNKNOWN"
}
