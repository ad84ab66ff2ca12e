package txn

import (
	"errors"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/memory"
)

// A composite spans the transactions of the data directory, of the temporary tables in files, and of the in-memory tables.
type composite struct {
	begin        func() (disk.Transaction, error) // starts the onDisk transaction when a table of the directory is first used
	beforeCommit func() error                     // called before changes on disk are committed
	beginScratch func() (disk.Transaction, error) // like begin, but for the scratch transaction
	onDisk       disk.Transaction
	scratch      disk.Transaction // of a datadir.Scratch
	diskWrites   int              // how many rows of the directory were written
	lockingScans int              // how many scans of the session have locked rows
	usedInnoDB   bool             // onDisk or scratch has used a transactional table
	irreversible bool             // rows of a non-transactional table were written
	prepared     bool             // the running commit is that of a prepared XA branch, so beforeCommit may not refuse it
	memory       memory.Transaction
	positions    []disk.Savepoint   // one triple per savepoint: the positions in onDisk, memory and scratch
	carried      disk.CommitOptions // what the next commit stores in addition to its rows
	journal      Journal            // nil: there is no binary log
}

// transactionFor returns the transaction that handles a table.
func (t *composite) transactionFor(r disk.OpenTable) (disk.Transaction, error) {
	if _, ok := r.(*memory.Table); ok {
		return &t.memory, nil
	}
	t.usedInnoDB = t.usedInnoDB || r == nil || r.Table().Transactional()
	if r != nil && datadir.InScratch(r) {
		return t.scratchTransaction()
	}
	if t.onDisk == nil {
		stored, err := t.begin()
		if err != nil {
			return nil, err
		}
		t.onDisk = stored
		t.onDisk.BeginStatement()
	}
	return t.onDisk, nil
}

func (t *composite) scratchTransaction() (_ disk.Transaction, err error) {
	if t.scratch == nil {
		t.scratch, err = t.beginScratch()
	}
	return t.scratch, err
}

func (t *composite) countWrite(part disk.Transaction) {
	if part == t.onDisk {
		t.diskWrites++
	}
}

// DiskWrites returns how many rows the transaction has written in the directory, including those that it has undone.
func (t *composite) DiskWrites() int { return t.diskWrites }

// endScratch commits or rolls back the changes of temporary tables in files.
func (t *composite) endScratch(end func(disk.Transaction) error) (err error) {
	if t.scratch != nil {
		err, t.scratch = end(t.scratch), nil
	}
	return err
}

// BeginStatement lets the next reads under READ COMMITTED see what has been committed so far.
func (t *composite) BeginStatement() {
	if t.onDisk != nil {
		t.onDisk.BeginStatement()
	}
	if t.scratch != nil {
		t.scratch.BeginStatement()
	}
}

func (t *composite) Scan(r disk.OpenTable, s *disk.Scan, l disk.LockMode) (disk.Cursor, error) {
	if _, ok := r.(disk.VirtualTable); ok { // a table of information_schema
		return r.Scan(s)
	}
	part, err := t.transactionFor(r)
	if err != nil {
		return nil, err
	}
	if l != disk.LockNone {
		t.lockingScans++
	}
	return part.Scan(r, s, l)
}

func (t *composite) Insert(r disk.OpenTable, values [][]byte) error {
	part, err := t.transactionFor(r)
	if err != nil {
		return err
	}
	t.countWrite(part)
	return part.Insert(r, values)
}

// InsertForReplace is Insert for a caller that will modify the conflicting row.
func (t *composite) InsertForReplace(r disk.OpenTable, values [][]byte) error {
	part, err := t.transactionFor(r)
	if replacer, ok := part.(disk.Replacer); ok && err == nil {
		t.countWrite(part)
		return replacer.InsertForReplace(r, values)
	}
	return t.Insert(r, values)
}

func (t *composite) Update(r disk.OpenTable, row *disk.Row, values [][]byte) error {
	part, err := t.transactionFor(r)
	if err != nil {
		return err
	}
	t.countWrite(part)
	return part.Update(r, row, values)
}

func (t *composite) Delete(r disk.OpenTable, row *disk.Row) error {
	part, err := t.transactionFor(r)
	if err != nil {
		return err
	}
	t.countWrite(part)
	return part.Delete(r, row)
}

// ApplyBatch implements disk.BatchApplier, for permanent tables.
func (t *composite) ApplyBatch(b *disk.ChangeBatch) error {
	part, err := t.transactionFor(nil)
	if err != nil {
		return err
	}
	t.diskWrites += len(b.Changes)
	return part.(disk.BatchApplier).ApplyBatch(b)
}

// Reread returns the current version of a row that the statement has locked, or nil if a cascade has deleted it.
func (t *composite) Reread(r disk.OpenTable, row *disk.Row) (*disk.Row, error) {
	if rereader, ok := t.onDisk.(disk.Rereader); ok {
		return rereader.Reread(r, row)
	}
	return row, nil
}

// A rewriter is a transaction whose snapshot can hide a row that the transaction itself has locked.
type rewriter interface {
	Rewrite(r disk.OpenTable, row *disk.Row) error
}

// Rewrite makes a locked row of a transactional table visible to the transaction's snapshot, without changing the row.
func (t *composite) Rewrite(r disk.OpenTable, row *disk.Row) error {
	part, err := t.transactionFor(r)
	if rewriter, ok := part.(rewriter); ok && err == nil && part == t.onDisk {
		return rewriter.Rewrite(r, row)
	}
	return err
}

// TakeCascades returns the rows that foreign keys have changed since the previous call.
func (t *composite) TakeCascades() []disk.CascadedChange {
	if reporter, ok := t.onDisk.(disk.CascadeReporter); ok {
		return reporter.TakeCascades()
	}
	return nil
}

// ExpectRows announces that the statement, which has inserted rows into a table, is going to insert more. It changes no result.
func (t *composite) ExpectRows(r disk.OpenTable, rows int) error {
	part, err := t.transactionFor(r)
	if loader, ok := part.(datadir.Loader); ok && err == nil {
		return loader.ExpectRows(r, rows)
	}
	return err
}

// BeginLoad turns the transaction, which has inserted rows into a table, into a bulk load of that table. It returns nil
// if that is not possible.
func (t *composite) BeginLoad(r disk.OpenTable, skipDuplicates bool) (datadir.Load, error) {
	part, err := t.transactionFor(r)
	if loader, ok := part.(datadir.Loader); ok && err == nil {
		return loader.BeginLoad(r, skipDuplicates)
	}
	return nil, err
}

// LockTable locks a table of the directory.
func (t *composite) LockTable(r disk.OpenTable, exclusive bool) error {
	part, err := t.transactionFor(r)
	if locker, ok := part.(disk.TableLocker); ok && err == nil {
		err = locker.LockTable(r, exclusive)
	}
	return err
}

// notBegun is the directory's part of a savepoint taken before the directory's transaction began.
const notBegun = disk.Savepoint(-1)

// rollbackTo implements ROLLBACK TO SAVEPOINT. If the directory's transaction began after the savepoint, that transaction
// ends and releases its locks.
func (t *composite) rollbackTo(to disk.Savepoint) (err error) {
	if t.onDisk != nil && t.positions[to] == notBegun {
		err = t.onDisk.Rollback()
		t.onDisk, t.diskWrites = nil, 0
	}
	if err = errors.Join(err, t.Undo(to)); err == nil && t.irreversible { // MySQL also warns of changes before the savepoint
		return disk.ErrNotUndone
	}
	return err
}

// NoteIrreversible records that the transaction has changed a non-transactional table.
func (t *composite) NoteIrreversible() { t.irreversible = true }

// Savepoint returns the index of a new triple of savepoints.
func (t *composite) Savepoint() disk.Savepoint {
	stored := notBegun
	if t.onDisk != nil {
		stored = t.onDisk.Savepoint()
	}
	scratch := disk.Savepoint(0)
	if t.scratch != nil {
		scratch = t.scratch.Savepoint()
	}
	t.positions = append(t.positions, stored, t.memory.Savepoint(), scratch)
	return disk.Savepoint(len(t.positions) - 3)
}

// Undo rolls back to a position that Savepoint returned.
func (t *composite) Undo(to disk.Savepoint) (err error) {
	if int(to) >= len(t.positions) { // the transaction has been rolled back since
		return nil
	}
	if t.onDisk != nil {
		err = t.onDisk.Undo(max(t.positions[to], 0))
	}
	if t.scratch != nil {
		err = errors.Join(err, t.scratch.Undo(t.positions[to+2]))
	}
	return errors.Join(err, t.memory.Undo(t.positions[to+1]))
}

// release drops a savepoint that can no longer be referred to, and all later ones.
func (t *composite) release(from disk.Savepoint) {
	t.positions = t.positions[:from]
}

// Flush writes the changes of non-transactional tables now, so that a failure is the statement's and not the commit's.
func (t *composite) Flush() error {
	if f, ok := t.onDisk.(datadir.Flusher); ok {
		return f.Flush()
	}
	return nil
}

func (t *composite) commit() (err error) {
	if t.diskWrites > 0 && !t.prepared || t.carried.Source != nil {
		if err = t.beforeCommit(); err != nil {
			return errors.Join(err, t.rollback())
		}
	}
	if t.journal != nil {
		t.carried.Record = t.journal.Record()
		defer t.journal.Committed()
	}
	switch {
	case t.carried != disk.CommitOptions{}:
		err = t.commitCarried()
	case t.onDisk != nil:
		err = t.onDisk.Commit()
	}
	t.onDisk, t.positions, t.diskWrites, t.irreversible, t.usedInnoDB, t.carried = nil, t.positions[:0], 0, false, false, disk.CommitOptions{}
	return errors.Join(err, t.memory.Commit(), t.endScratch(disk.Transaction.Commit))
}

// commitPrepared commits the stored part of a prepared branch, with its events. After an error, nothing has changed.
func (t *composite) commitPrepared() error {
	var record disk.CommitRecord
	if t.journal != nil {
		record = t.journal.Record()
	}
	err := t.onDisk.(disk.Preparer).CommitPrepared(record)
	if err == nil && t.journal != nil {
		t.journal.Committed()
	}
	return err
}

// commitCarried commits the directory's transaction with the options in t.carried. It begins a transaction if there is
// none.
func (t *composite) commitCarried() error {
	part, err := t.transactionFor(nil)
	if err != nil {
		return err
	}
	committer, ok := part.(disk.LoggedCommitter)
	if !ok {
		return errors.Join(disk.ErrReadOnly, part.Rollback())
	}
	t.carried.DelayedSync = t.carried.DelayedSync && t.carried.Record == nil
	return committer.CommitWith(t.carried)
}

// CarrySource makes the next commit store a slave's position atomically with its rows. With delayedSync, that commit
// does not wait for the disk, unless it is written to the binary log. A rollback discards the position.
func (t *composite) CarrySource(at disk.SourcePosition, delayedSync bool) {
	t.carried.Source, t.carried.DelayedSync = &at, delayedSync
}

// CarryRecord makes the next commit pass a record to the commit log. It is for a session without a Journal.
func (t *composite) CarryRecord(r disk.CommitRecord) { t.carried.Record = r }

func (t *composite) rollback() (err error) {
	if t.journal != nil {
		t.journal.RollBack()
	}
	if t.onDisk != nil {
		err = t.onDisk.Rollback()
	}
	t.onDisk, t.positions, t.diskWrites, t.irreversible, t.usedInnoDB, t.carried = nil, t.positions[:0], 0, false, false, disk.CommitOptions{}
	return errors.Join(err, t.memory.Rollback(), t.endScratch(disk.Transaction.Rollback))
}
