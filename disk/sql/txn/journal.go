package txn

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/memory"
)

// A Journal collects a transaction's events for the binary log.
type Journal interface {
	// Record returns what a commit is to carry, or nil. Committed follows, whatever becomes of the commit.
	Record() disk.CommitRecord
	Committed()
	// RollBack is called before a rollback releases the locks.
	RollBack()
	// Savepoint returns the value that RollBackTo will receive. nested is set within a function or trigger.
	Savepoint(name string, nested bool) (any, error)
	RollBackTo(name string, at any) error
}

// SetJournal attaches a Journal. No transaction may be open.
func (t *Txn) SetJournal(j Journal) { t.journal = j }

// An autoIncrementLocker is a transaction of the data directory.
type autoIncrementLocker interface {
	LockAutoIncrement(r disk.OpenTable) (acquired bool, err error)
	UnlockAutoIncrement(r disk.OpenTable)
}

// LockAutoIncrement takes an InnoDB table's AUTO-INC lock. acquired is false if the transaction has it already, or if
// the table has none.
func (t *composite) LockAutoIncrement(r disk.OpenTable) (acquired bool, err error) {
	if _, temporary := r.(*memory.Table); temporary || datadir.InScratch(r) {
		return false, nil
	}
	part, err := t.transactionFor(r)
	if locker, ok := part.(autoIncrementLocker); ok && err == nil {
		return locker.LockAutoIncrement(r)
	}
	return false, err
}

// UnlockAutoIncrement releases the lock that LockAutoIncrement has acquired.
func (t *composite) UnlockAutoIncrement(r disk.OpenTable) {
	if locker, ok := t.onDisk.(autoIncrementLocker); ok {
		locker.UnlockAutoIncrement(r)
	}
}
