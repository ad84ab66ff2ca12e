package txn

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/memory"
)

// autoIncrementLocker returns the transaction that handles a table's AUTO-INC lock, or nil if the table has none.
func (t *composite) autoIncrementLocker(r disk.OpenTable) (disk.AutoIncrementLocker, error) {
	if _, temporary := r.(*memory.Table); temporary || !r.Table().Transactional() || datadir.InScratch(r) {
		return nil, nil
	}
	part, err := t.transactionFor(r)
	locker, _ := part.(disk.AutoIncrementLocker)
	return locker, err
}

// LockAutoIncrement takes an InnoDB table's AUTO-INC lock. The result `acquired` is false if the transaction already
// holds the lock, or if the table has no such lock.
func (t *composite) LockAutoIncrement(r disk.OpenTable) (acquired bool, err error) {
	locker, err := t.autoIncrementLocker(r)
	if locker == nil {
		return false, err
	}
	return locker.LockAutoIncrement(r)
}

// UnlockAutoIncrement releases the lock that LockAutoIncrement has acquired.
func (t *composite) UnlockAutoIncrement(r disk.OpenTable) {
	if locker, ok := t.onDisk.(disk.AutoIncrementLocker); ok {
		locker.UnlockAutoIncrement(r)
	}
}

// ReserveAutoIncrement reserves values of a disk.AutoIncrementer, once no other transaction holds the table's AUTO-INC
// lock.
func (t *composite) ReserveAutoIncrement(r disk.OpenTable, n int, offset, step uint64) (first uint64, err error) {
	switch locker, err := t.autoIncrementLocker(r); {
	case err != nil:
		return 0, err
	case locker != nil:
		return locker.ReserveAutoIncrement(r, n, offset, step)
	}
	return r.(disk.AutoIncrementer).Reserve(n, offset, step)
}

// AdvanceAutoIncrement raises the counter of a disk.AutoIncrementer, once no other transaction holds the table's
// AUTO-INC lock.
func (t *composite) AdvanceAutoIncrement(r disk.OpenTable, number uint64) error {
	switch locker, err := t.autoIncrementLocker(r); {
	case err != nil:
		return err
	case locker != nil:
		return locker.AdvanceAutoIncrement(r, number)
	}
	r.(disk.AutoIncrementer).AdvancePast(number)
	return nil
}
