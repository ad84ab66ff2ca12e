package mvcc

import (
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk"
)

// yieldMin is the least time for which a new intention lock lets a waiting table lock go first.
const yieldMin = time.Second

// A tableLock is a transaction's lock on a whole table, or its intention lock on a table that it may reach through a
// foreign key. Intention locks never conflict with each other, so each is listed only in the stripe of its holder.
type tableLock struct {
	table     *TableVersions
	holder    *Trx
	whole     bool // a table lock, not an intention lock
	exclusive bool // X or IX, not S or IS
}

// A tableRequest is a lock on a whole table that a transaction is waiting for.
type tableRequest struct {
	tableLock
	since time.Time
	ended chan struct{}
}

// eachTableConflict visits every transaction whose table lock conflicts with the wanted one. It stops when the callback
// returns false. For a lock on the whole table, the latch is held exclusively.
func (s *Store) eachTableConflict(wanted tableLock, each func(*Trx) bool) (more bool) {
	stops := func(u tableLock) bool {
		return u.table == wanted.table && u.holder != wanted.holder && (u.exclusive || wanted.exclusive) && !each(u.holder)
	}
	more = !slices.ContainsFunc(wanted.table.tableLocks, stops)
	for i := 0; i < len(s.stripes) && more && wanted.whole; i++ {
		more = !slices.ContainsFunc(s.stripes[i].intentions, stops)
	}
	return more
}

// AcquireTable takes an intention lock or, if `whole` is set, a table lock. If it waited, the table may have been
// replaced meanwhile. The latch is held, except while waiting.
func (t *Trx) AcquireTable(r *TableVersions, whole, exclusive bool) (waited bool, err error) {
	s, wanted := t.store, tableLock{r, t, whole, exclusive}
	if slices.Contains(t.tableLocks, wanted) {
		return false, nil
	}
	if whole {
		t.Guard.Upgrade()
		request := &tableRequest{wanted, time.Now(), make(chan struct{})}
		r.tableRequests = append(r.tableRequests, request)
		defer func() {
			r.tableRequests = slices.DeleteFunc(r.tableRequests, func(other *tableRequest) bool { return other == request })
			close(request.ended)
		}()
	} else if waited, err = t.yieldToTableLock(wanted); err != nil {
		return waited, err
	}
	for !s.eachTableConflict(wanted, stopAtFirst) {
		waited = true
		if err = t.waitForLock(&lockRequest{insertIntention: true, shown: shownLock{r, -1, nil, lockMode(!whole, exclusive)},
			eachBlocker: func(each func(*Trx) bool) bool { return s.eachTableConflict(wanted, each) }}); err != nil {
			return true, err
		}
	}
	if t.tableLocks = append(t.tableLocks, wanted); whole {
		r.tableLocks, t.releasesExclusively = append(r.tableLocks, wanted), true
		return waited, nil
	}
	p := t.Guard.stripe
	p.mu.Lock()
	defer p.mu.Unlock()
	p.intentions = append(p.intentions, wanted)
	return waited, nil
}

// yieldToTableLock lets a waiting table lock go before an intention lock, because overlapping transactions would starve
// it. The table lock may indirectly wait for t, even through metadata locks, so the wait is limited. The limit grows with
// the wait of the table lock, until the transactions that use the table can end within it.
func (t *Trx) yieldToTableLock(wanted tableLock) (waited bool, err error) {
	r := wanted.table
	at := slices.IndexFunc(r.tableRequests, func(w *tableRequest) bool {
		blocks := func(u tableLock) bool { return u.table == r && (u.exclusive || w.exclusive) }
		return blocks(wanted) && !slices.ContainsFunc(t.tableLocks, blocks)
	})
	if at < 0 {
		return false, nil
	}
	if t.NoWait {
		return false, ErrWouldWait
	}
	request := r.tableRequests[at]
	limit := min(max(yieldMin, time.Since(request.since)), t.Options.LockWait)
	t.Guard.Without(func() {
		var killed <-chan struct{}
		if t.Options.Killed != nil {
			killed = t.Options.Killed()
		}
		select {
		case <-request.ended:
		case <-time.After(limit):
		case <-killed:
			err = disk.ErrKilled
		}
	})
	if t.Ended != nil {
		return true, t.Ended
	}
	return true, err
}

// releaseTables releases the locks of AcquireTable.
func (t *Trx) releaseTables() {
	if t.tableLocks == nil {
		return
	}
	isOwn := func(u tableLock) bool { return u.holder == t }
	for _, u := range t.tableLocks {
		if u.whole {
			u.table.tableLocks = slices.DeleteFunc(u.table.tableLocks, isOwn)
		}
	}
	p := t.Guard.stripe
	p.mu.Lock()
	defer p.mu.Unlock()
	p.intentions, t.tableLocks = slices.DeleteFunc(p.intentions, isOwn), nil
}
