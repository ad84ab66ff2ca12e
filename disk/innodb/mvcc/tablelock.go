package mvcc

import "slices"

// A tableLock is a transaction's lock on a whole table, or its intention lock on a table that it may reach through a
// foreign key.
type tableLock struct {
	holder    *Trx
	whole     bool // a table lock, not an intention lock
	exclusive bool // X or IX, not S or IS
}

// eachTableConflict visits every transaction whose table lock conflicts with the wanted one. It stops when the callback
// returns false.
func (r *TableVersions) eachTableConflict(wanted tableLock, each func(*Trx) bool) (more bool) {
	for _, u := range r.tableLocks {
		if u.holder != wanted.holder && (u.whole || wanted.whole) && (u.exclusive || wanted.exclusive) && !each(u.holder) {
			return false
		}
	}
	return true
}

// AcquireTable takes an intention lock or, if `whole` is set, a table lock. If it waited, the table may have been
// replaced meanwhile. The latch is held, except while waiting.
func (t *Trx) AcquireTable(r *TableVersions, whole, exclusive bool) (waited bool, err error) {
	wanted := tableLock{t, whole, exclusive}
	if slices.Contains(r.tableLocks, wanted) {
		return false, nil
	}
	for !r.eachTableConflict(wanted, stopAtFirst) {
		waited = true
		if err = t.waitForLock(&lockRequest{insertIntention: true, shown: shownLock{r, -1, nil, lockMode(!whole, exclusive)},
			eachBlocker: func(each func(*Trx) bool) bool { return r.eachTableConflict(wanted, each) }}); err != nil {
			return true, err
		}
	}
	r.tableLocks, t.lockedTables = append(r.tableLocks, wanted), append(t.lockedTables, r)
	return waited, nil
}

// releaseTables releases the locks of AcquireTable.
func (t *Trx) releaseTables() {
	for _, r := range t.lockedTables {
		r.tableLocks = slices.DeleteFunc(r.tableLocks, func(u tableLock) bool { return u.holder == t })
	}
	t.lockedTables = nil
}
