package datadir

import (
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb"
	"github.com/pandabeardb/panda/disk/partitioned"
)

// A writableEngine is an engine whose tables can be changed.
type writableEngine interface {
	Begin(o disk.TransactionOptions) (disk.Transaction, error)
}

// A transaction combines one transaction for each engine that it has used. InnoDB's comes first.
type transaction struct {
	dir        *Dir
	o          disk.TransactionOptions
	parts      []disk.Transaction
	byEngine   map[disk.EngineKind]disk.Transaction // engines other than InnoDB; also listed in `parts`
	savepoints []savepoint

	// Inline storage for the first elements of `parts` and `savepoints`. Most transactions need no more.
	firstPart      [1]disk.Transaction
	firstSavepoint [4]savepoint
}

// A savepoint has a position for each part. That of an engine that joins later is 0.
type savepoint struct {
	innodb disk.Savepoint
	others []disk.Savepoint
}

// Begin starts a transaction over all tables of the directory. A caller that may write must commit or roll back
// before Close.
func (d *Dir) Begin(o disk.TransactionOptions) (disk.Transaction, error) {
	e, err := innodbOf(d)
	if err != nil {
		return nil, err
	}
	var t disk.Transaction
	all, _ := o.Previous.(*transaction)
	if o.Previous = nil; all != nil && all.dir == d && len(all.parts) == 1 && all.parts[0].(*innodb.Transaction).Renew(o) {
		t = all.parts[0]
	} else if t, err = e.Begin(o); err != nil {
		return nil, err
	} else {
		all = new(transaction)
	}
	*all = transaction{dir: d, o: o, firstPart: [1]disk.Transaction{t}}
	all.parts, all.savepoints = all.firstPart[:], all.firstSavepoint[:1] // savepoint 0 is the beginning
	return all, nil
}

// transactionFor returns the transaction of a table's engine.
func (t *transaction) transactionFor(r disk.OpenTable) (disk.Transaction, error) {
	engine := r.Table().Kind()
	if engine == disk.InnoDB {
		return t.parts[0], nil
	}
	if other := t.byEngine[engine]; other != nil {
		return other, nil
	}
	var e writableEngine
	switch engine {
	case disk.MyISAM:
		e = t.dir.myisam
	case disk.Archive:
		e = t.dir.archive
	case disk.CSV:
		e = t.dir.csv
	default:
		return nil, fmt.Errorf("%s: tables of the engine %s: %w", r.Table(), r.Table().Engine, disk.ErrReadOnly)
	}
	other, err := e.Begin(t.o)
	if err != nil {
		return nil, err
	}
	if t.byEngine == nil {
		t.byEngine = map[disk.EngineKind]disk.Transaction{}
	}
	t.byEngine[engine], t.parts = other, append(t.parts, other)
	return other, nil
}

func (t *transaction) BeginStatement() {
	for _, p := range t.parts {
		p.BeginStatement()
	}
}

// EndStatement implements disk.StatementEnder.
func (t *transaction) EndStatement() {
	if ender, ok := t.byEngine[disk.MyISAM].(disk.StatementEnder); ok {
		ender.EndStatement()
	}
}

func (t *transaction) Scan(r disk.OpenTable, s *disk.Scan, l disk.LockMode) (disk.Cursor, error) {
	if several := partitioned.Of(r); several != nil {
		return several.ScanIn(t, s, l)
	}
	p, err := t.transactionFor(r)
	if err != nil {
		return r.Scan(s) // the table is read-only
	}
	return p.Scan(r, s, l)
}

func (t *transaction) Insert(r disk.OpenTable, values [][]byte) error {
	if several := partitioned.Of(r); several != nil {
		return several.Insert(t, t.Insert, values)
	}
	p, err := t.transactionFor(r)
	if err == nil {
		err = wrapFullError(r, p.Insert(r, values))
	}
	return err
}

// InsertForReplace is Insert for a caller that will modify the conflicting row.
func (t *transaction) InsertForReplace(r disk.OpenTable, values [][]byte) error {
	if several := partitioned.Of(r); several != nil {
		return several.Insert(t, t.InsertForReplace, values)
	}
	p, err := t.transactionFor(r)
	if replacer, ok := p.(disk.Replacer); ok && err == nil {
		return wrapFullError(r, replacer.InsertForReplace(r, values))
	}
	return t.Insert(r, values)
}

func (t *transaction) Update(r disk.OpenTable, row *disk.Row, values [][]byte) error {
	if several := partitioned.Of(r); several != nil {
		return several.Update(t, row, values)
	}
	p, err := t.transactionFor(r)
	if err == nil {
		err = wrapFullError(r, p.Update(r, row, values))
	}
	return err
}

// ExpectRows is innodb.Transaction.ExpectRows. It does nothing for a table of another engine.
func (t *transaction) ExpectRows(r disk.OpenTable, rows int) error {
	if !isInnoDB(r.Table()) {
		return nil
	}
	return wrapFullError(r, t.parts[0].(*innodb.Transaction).ExpectRows(r, rows))
}

// BeginLoad is innodb.Transaction.BeginLoad. It returns nil for a table of another engine.
func (t *transaction) BeginLoad(r disk.OpenTable, skipDuplicates bool) (Load, error) {
	if partitioned.Of(r) != nil || !isInnoDB(r.Table()) {
		return nil, nil
	}
	load, err := t.parts[0].(*innodb.Transaction).BeginLoad(r, skipDuplicates)
	if load == nil {
		return nil, err
	}
	return load, err
}

// wrapFullError adds the table's name to an out-of-space error.
func wrapFullError(r disk.OpenTable, err error) error {
	if errors.Is(err, disk.ErrFull) || errors.Is(err, syscall.ENOSPC) {
		return &disk.FullError{Table: r.Table().Name, Err: err}
	}
	return err
}

func (t *transaction) Delete(r disk.OpenTable, row *disk.Row) error {
	if several := partitioned.Of(r); several != nil {
		return several.Delete(t, row)
	}
	p, err := t.transactionFor(r)
	if err == nil {
		err = p.Delete(r, row)
	}
	return err
}

// LockTable locks an InnoDB table.
func (t *transaction) LockTable(r disk.OpenTable, exclusive bool) error {
	p, err := t.transactionFor(r)
	if locker, ok := p.(disk.TableLocker); ok && err == nil {
		err = locker.LockTable(r, exclusive)
	}
	return err
}

// LockAutoIncrement takes the AUTO-INC lock of an InnoDB table. The lock of the first partition covers all partitions.
func (t *transaction) LockAutoIncrement(r disk.OpenTable) (acquired bool, err error) {
	return t.parts[0].(*innodb.Transaction).LockAutoIncrement(firstPart(r))
}

// UnlockAutoIncrement releases the lock that LockAutoIncrement has acquired.
func (t *transaction) UnlockAutoIncrement(r disk.OpenTable) {
	t.parts[0].(*innodb.Transaction).UnlockAutoIncrement(firstPart(r))
}

// ReserveAutoIncrement reserves AUTO_INCREMENT values of an InnoDB table under its AUTO-INC lock.
func (t *transaction) ReserveAutoIncrement(r disk.OpenTable, n int, offset, step uint64) (first uint64, err error) {
	several := partitioned.Of(r)
	if several == nil {
		return t.parts[0].(*innodb.Transaction).ReserveAutoIncrement(r, n, offset, step)
	}
	acquired, err := t.LockAutoIncrement(r)
	if err != nil {
		return 0, err
	}
	if acquired {
		defer t.UnlockAutoIncrement(r)
	}
	return several.Reserve(n, offset, step)
}

// AdvanceAutoIncrement raises the counter of an InnoDB table under its AUTO-INC lock.
func (t *transaction) AdvanceAutoIncrement(r disk.OpenTable, number uint64) error {
	several := partitioned.Of(r)
	if several == nil {
		return t.parts[0].(*innodb.Transaction).AdvanceAutoIncrement(r, number)
	}
	acquired, err := t.LockAutoIncrement(r)
	if err == nil {
		several.AdvancePast(number)
	}
	if acquired {
		t.UnlockAutoIncrement(r)
	}
	return err
}

// Reread returns the current version of a row. It supports only unpartitioned InnoDB tables, since only they have
// foreign keys.
func (t *transaction) Reread(r disk.OpenTable, row *disk.Row) (*disk.Row, error) {
	return t.parts[0].(*innodb.Transaction).Reread(r, row)
}

// Rewrite creates a new version of an InnoDB row in this transaction, with the same values.
func (t *transaction) Rewrite(r disk.OpenTable, row *disk.Row) error {
	return t.parts[0].(*innodb.Transaction).Rewriting(func() error { return t.Update(r, row, row.Values) })
}

// ApplyBatch implements disk.BatchApplier.
func (t *transaction) ApplyBatch(b *disk.ChangeBatch) error {
	return t.parts[0].(*innodb.Transaction).ApplyBatch(b)
}

// TakeCascades implements disk.CascadeReporter.
func (t *transaction) TakeCascades() []disk.CascadedChange {
	return t.parts[0].(*innodb.Transaction).TakeCascades()
}

func firstPart(r disk.OpenTable) disk.OpenTable {
	if several := partitioned.Of(r); several != nil && len(several.Parts()) > 0 {
		return several.Parts()[0]
	}
	return r
}

// A LockWaiter is a transaction whose TransactionOptions.LockWait can change between statements.
type LockWaiter interface {
	SetLockWait(d time.Duration)
}

var _ LockWaiter = (*transaction)(nil)

// SetLockWait changes how long the transaction waits for a row lock.
func (t *transaction) SetLockWait(d time.Duration) {
	t.parts[0].(*innodb.Transaction).Options.LockWait = d
}

// MarkAsApplier calls innodb.Transaction.MarkAsApplier, if Dir.Begin has returned the transaction.
func MarkAsApplier(begun disk.Transaction) {
	if t, ok := begun.(*transaction); ok {
		t.parts[0].(*innodb.Transaction).MarkAsApplier()
	}
}

// CheckForeignKeys turns foreign key checks on or off.
func (t *transaction) CheckForeignKeys(check bool) {
	for _, p := range t.parts {
		if checker, ok := p.(disk.ForeignChecker); ok {
			checker.CheckForeignKeys(check)
		}
	}
}

func (t *transaction) Savepoint() disk.Savepoint {
	now := savepoint{innodb: t.parts[0].Savepoint()}
	for _, p := range t.parts[1:] {
		now.others = append(now.others, p.Savepoint())
	}
	if n := len(t.savepoints); t.savepoints[n-1].innodb == now.innodb && slices.Equal(t.savepoints[n-1].others, now.others) {
		return disk.Savepoint(n - 1)
	}
	t.savepoints = append(t.savepoints, now)
	return disk.Savepoint(len(t.savepoints) - 1)
}

func (t *transaction) Undo(to disk.Savepoint) (err error) {
	err = t.parts[0].Undo(t.savepoints[to].innodb)
	for i, p := range t.parts[1:] {
		at := disk.Savepoint(0)
		if i < len(t.savepoints[to].others) {
			at = t.savepoints[to].others[i]
		}
		err = errors.Join(err, p.Undo(at))
	}
	t.savepoints = t.savepoints[:to+1]
	return err
}

// A Flusher is a transaction that can write its irreversible changes before it commits.
type Flusher interface{ Flush() error }

var _ Flusher = (*transaction)(nil)

// Flush writes the changes of the engines other than InnoDB, which persist even if the transaction is rolled back.
func (t *transaction) Flush() (err error) {
	for _, p := range t.parts[1:] {
		err = errors.Join(err, p.Commit())
	}
	return err
}

// Commit commits InnoDB's changes last, so that they are rolled back if the caller gets an error.
func (t *transaction) Commit() error {
	if err := t.Flush(); err != nil {
		return errors.Join(err, t.parts[0].Rollback())
	}
	return t.parts[0].Commit()
}

// CommitWith is like Commit, but attaches a binary log record or a slave's position to InnoDB's commit. A slave or a replica
// commits even if Flush fails, because the rows stay in their tables and must not be applied again.
func (t *transaction) CommitWith(o disk.CommitOptions) error {
	err := t.Flush()
	if err != nil && o.Source == nil && !t.dir.o.Replica {
		return errors.Join(err, t.parts[0].Rollback())
	}
	return errors.Join(t.parts[0].(disk.LoggedCommitter).CommitWith(o), err)
}

// Commits returns the stage through which all commits pass, or nil if InnoDB cannot be written.
func (d *Dir) Commits() disk.CommitPipeline {
	e, err := innodbOf(d)
	if err != nil {
		return nil
	}
	return e.Commits()
}

func (t *transaction) Rollback() (err error) {
	for _, p := range t.parts {
		err = errors.Join(err, p.Rollback())
	}
	return err
}
