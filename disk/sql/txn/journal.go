package txn

import "github.com/pandabeardb/panda/disk"

// A Journal collects a transaction's events for the binary log.
type Journal interface {
	// Record returns the record to write with a commit, or nil. Committed is called afterwards, whether or not the
	// commit succeeds, unless the transaction stays prepared.
	Record() disk.CommitRecord
	Committed()
	// RollBack is called before a rollback releases the locks.
	RollBack()
	// Savepoint returns the value that RollBackTo will receive. The parameter `nested` is set within a function or
	// trigger.
	Savepoint(name string, nested bool) (any, error)
	RollBackTo(name string, at any) error
}

// SetJournal attaches a Journal. No transaction may be open.
func (t *Txn) SetJournal(j Journal) { t.journal = j }
