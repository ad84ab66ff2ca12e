package mvcc

// LockAutoIncrement takes a table's AUTO-INC lock, which lasts until UnlockAutoIncrement or the end of the transaction.
// `acquired` is false if t has it already. The latch is held exclusively, except while waiting.
func (t *Trx) LockAutoIncrement(r *TableVersions) (acquired bool, err error) {
	if r.autoIncrementHolder == t {
		return false, nil
	}
	if err = t.AwaitAutoIncrement(r); err != nil {
		return false, err
	}
	r.autoIncrementHolder, t.releasesExclusively = t, true
	return true, nil
}

// AwaitAutoIncrement waits until no other transaction has a table's AUTO-INC lock. The latch is held, except while
// waiting.
func (t *Trx) AwaitAutoIncrement(r *TableVersions) (err error) {
	for err == nil && !r.eachAutoIncrementHolder(t, stopAtFirst) {
		err = t.waitForLock(&lockRequest{insertIntention: true, shown: shownLock{r, -1, nil, "AUTO_INC"},
			eachBlocker: func(each func(*Trx) bool) bool { return r.eachAutoIncrementHolder(t, each) }})
	}
	return err
}

func (r *TableVersions) eachAutoIncrementHolder(of *Trx, each func(*Trx) bool) (more bool) {
	holder := r.autoIncrementHolder
	return holder == nil || holder == of || holder.Ended != nil || each(holder)
}

// UnlockAutoIncrement releases a table's AUTO-INC lock, if t still has it. The latch is held exclusively.
func (t *Trx) UnlockAutoIncrement(r *TableVersions) {
	if r.autoIncrementHolder == t {
		r.autoIncrementHolder = nil
		t.store.wakeWaiters()
	}
}
