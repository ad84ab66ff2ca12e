package datadir

import (
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb"
)

// EngineStats returns InnoDB's counters and gauges.
func (d *Dir) EngineStats() disk.EngineStats {
	if e, err := innodbOf(d); err == nil {
		return e.Stats()
	}
	return disk.EngineStats{}
}

// LockWaits returns the current waits for InnoDB's row locks, each with its waiting and its blocking connection.
func (d *Dir) LockWaits() []disk.LockWait {
	if e, err := innodbOf(d); err == nil {
		return e.LockWaits()
	}
	return nil
}

// TransactionStates describes those of the given transactions that are still open. They must come from Begin.
func (d *Dir) TransactionStates(all []disk.Transaction) []disk.TransactionState {
	e, err := innodbOf(d)
	if err != nil {
		return nil
	}
	var parts []*innodb.Transaction
	for _, t := range all {
		parts = append(parts, t.(*transaction).firstPart[0].(*innodb.Transaction))
	}
	return e.TransactionStates(parts)
}

// LongestLockWait returns for how long the oldest request for one of InnoDB's row locks has been waiting.
func (d *Dir) LongestLockWait() time.Duration {
	if e, err := innodbOf(d); err == nil {
		return e.LongestLockWait()
	}
	return 0
}

// Deadlocks returns InnoDB's latest deadlocks, oldest first.
func (d *Dir) Deadlocks() []*disk.Deadlock {
	if e, err := innodbOf(d); err == nil {
		return e.Deadlocks()
	}
	return nil
}

// Space returns the free and the total bytes of the directory's disk.
func (d *Dir) Space() (free, total int64, err error) { return d.disk.Space() }
