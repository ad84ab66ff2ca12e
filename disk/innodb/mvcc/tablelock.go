package mvcc

import "slices"

// A tableLock is a transaction's lock on a whole table, or its intention lock on a table that it may reach through a
// foreign key. Intention locks never conflict with each other, so each is listed only in the stripe of its holder.
type tableLock struct {
	table     *TableVersions
	holder    *Trx
	whole     bool // a table lock, not an intention lock
	exclusive bool // X or IX, not S or IS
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
