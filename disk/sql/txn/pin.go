package txn

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
)

// Scan opens a cursor in the transaction that handles a table.
func (t *Txn) Scan(r disk.OpenTable, s *disk.Scan, l disk.LockMode) (disk.Cursor, error) {
	if t.xa.refusesLocks() && l != disk.LockNone {
		return nil, t.CheckNoXA()
	}
	if t.SkipsShareLocks && l == disk.LockShared {
		l = disk.LockNone
	}
	if _, virtual := r.(disk.VirtualTable); t.pinned != nil && !virtual {
		if part, err := t.transactionFor(r); err == nil && part == t.onDisk {
			return t.pinned.Scan(r, s, l)
		}
	}
	return t.composite.Scan(r, s, l)
}

// LockRow is a Scan for one row with an exclusive lock; see datadir.KeyReader.Lock.
func (t *Txn) LockRow(r disk.OpenTable, reader datadir.KeyReader, key [][]byte) (*disk.Row, error) {
	part, err := t.transactionFor(r)
	if err != nil || t.pinned != nil || t.xa.refusesLocks() {
		return nil, err
	}
	t.lockingScans++
	return reader.Lock(part, key)
}

// Pin takes a snapshot of the directory. All reads use that snapshot until Unpin, across transactions. It is for a
// session that cannot write.
func (t *Txn) Pin() error {
	pinned, err := t.host.BeginOnDisk(disk.TransactionOptions{Isolation: disk.RepeatableRead, Snapshot: true})
	if err == nil {
		t.pinned = pinned
	}
	return err
}

// Unpin releases the snapshot of Pin, if there is one.
func (t *Txn) Unpin() {
	if t.pinned != nil {
		t.pinned.Rollback() // it has changed nothing
		t.pinned = nil
	}
}

// WithSnapshot runs a callback whose reads share one snapshot and take no locks, at any isolation level.
func (t *Txn) WithSnapshot(read func() error) error {
	if t.pinned == nil {
		if err := t.Pin(); err != nil {
			return err
		}
		defer t.Unpin()
	}
	return read()
}
