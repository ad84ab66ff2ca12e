package disk

import (
	"errors"
	"math"
	"syscall"
	"time"
)

// A Transaction reads and changes rows. It sees its own changes. Once Commit has returned nil, the changes are durable
// and visible to others. A Transaction is not safe for concurrent use.
//
// A non-transactional engine (MyISAM, MEMORY) applies each change immediately. Rollback and Undo
// cannot revert such a change, and return ErrNotUndone if there was one.
type Transaction interface {
	// BeginStatement starts the next statement. Under READ COMMITTED it sees what others have committed so far. Its
	// changes can be rolled back on their own.
	BeginStatement()
	// Scan reads a table as the transaction sees it and locks the rows in mode l.
	Scan(r OpenTable, s *Scan, l LockMode) (Cursor, error)
	// Insert adds a row with one value per column, in the Form of r. If a unique key conflicts, it returns a
	// *DuplicateError and adds nothing.
	Insert(r OpenTable, values [][]byte) error
	// Update and Delete change a row that a cursor of this transaction returned. The caller may pass a copy of that row.
	// The row must have its ID and all columns.
	Update(r OpenTable, row *Row, values [][]byte) error
	Delete(r OpenTable, row *Row) error
	// Savepoint returns the transaction's current position, to which Undo rolls back.
	Savepoint() Savepoint
	Undo(to Savepoint) error
	Commit() error
	// Rollback discards the changes. After Commit it does nothing.
	Rollback() error
}

// A Savepoint is the number of changes that a transaction had made at some point.
type Savepoint int

// A LockMode selects the row locks that a scan takes.
type LockMode uint8

const (
	LockNone      LockMode = iota // a consistent read
	LockShared                    // LOCK IN SHARE MODE: others cannot change the rows
	LockExclusive                 // FOR UPDATE, DELETE: others cannot lock them either
	LockUpdate                    // UPDATE: exclusive, but see Row.SemiConsistent
)

// An Isolation is a transaction isolation level.
type Isolation uint8

const (
	ReadUncommitted Isolation = iota
	ReadCommitted
	RepeatableRead
	Serializable
)

// TransactionOptions configure a transaction.
type TransactionOptions struct {
	Isolation   Isolation
	ReadOnly    bool          // the transaction makes no changes
	Snapshot    bool          // create the read view now, not at the first read
	DelayedSync bool          // the commit does not wait for the disk: a power failure within a second may undo it
	LockWait    time.Duration // how long to wait for a row lock before ErrLockWaitTimeout
	// Killed returns a channel. Closing the channel ends a lock wait with ErrKilled. Each statement may have its own
	// channel. If Killed is nil, waits cannot be killed.
	Killed func() <-chan struct{}
	// Connection identifies the session in a LockWait.
	Connection uint64
	// Client and Started are shown in a TransactionState. Client may be nil.
	Client  Client
	Started time.Time
	// ReportsCascades makes a CascadeReporter keep the changes of its cascades.
	ReportsCascades bool
	Cascades        CascadeHost // may be nil
	// Previous is an earlier transaction, or nil. If it has ended, the new one may take over its memory.
	Previous Transaction
}

// A DuplicateError reports a duplicate value in a unique key.
type DuplicateError struct {
	Index int   // position in Table.Indexes
	Parts []int // where the other row is, as in Scan.Parts; other members of a MERGE table may have the same key
}

func (e *DuplicateError) Error() string { return ErrDuplicate.Error() }
func (e *DuplicateError) Unwrap() error { return ErrDuplicate }

var (
	// ErrDuplicate means that another row has the same unique key.
	ErrDuplicate = errors.New("another row has the same key")
	// ErrReadOnly means that the table or the whole data directory is read-only.
	ErrReadOnly = errors.New("the table or data directory is read-only")
	// ErrNotUndone means that changes to non-transactional tables could not be rolled back.
	ErrNotUndone = errors.New("changes to non-transactional tables could not be rolled back")
	// ErrLockWaitTimeout means that another transaction held a row lock for too long.
	ErrLockWaitTimeout = errors.New("timed out waiting for a row lock")
	// ErrDeadlock means that the transaction was rolled back as the victim of a deadlock.
	ErrDeadlock = errors.New("deadlock between transactions")
	// ErrTransactionTooLarge means that memory cannot hold the transaction's changes or locks. The
	// transaction was rolled back, or must be.
	ErrTransactionTooLarge = errors.New("not enough memory for the transaction")
	// ErrKilled means that the statement was killed.
	ErrKilled = errors.New("the statement was killed")
	// ErrFull means that the table has no space for another row.
	ErrFull = errors.New("the table is full")
	// ErrRowTooLong means that a row does not fit half a page, even with its long values stored elsewhere.
	ErrRowTooLong = errors.New("the row is too long, even without its TEXT and BLOB values")
	// ErrForeignKey means that a change violates a foreign key constraint.
	ErrForeignKey = errors.New("a foreign key constraint fails")
	// ErrCascadeTooDeep means that the actions of foreign keys nest more than CascadeMax times.
	ErrCascadeTooDeep = errors.New("a foreign key cascade is too deep")
	// ErrNoRow means that the row no longer exists, for example after a cascading delete.
	ErrNoRow = errors.New("the row no longer exists")
	// ErrDuplicateForeignKey means that another foreign key in the same database has the same name.
	ErrDuplicateForeignKey = errors.New("another foreign key has the same name")
)

// A Replacer is a Transaction that can lock a duplicate row exclusively during an insert, for statements that go on
// to change that row.
type Replacer interface {
	InsertForReplace(r OpenTable, values [][]byte) error
}

// IOErrno returns the errno of a disk failure (EIO, ENOSPC, EDQUOT or EROFS), or 0 for any other error.
func IOErrno(err error) int {
	for _, number := range []syscall.Errno{syscall.EIO, syscall.ENOSPC, syscall.EDQUOT, syscall.EROFS} {
		if errors.Is(err, number) {
			return int(number)
		}
	}
	return 0
}

// IsOutOfDescriptors reports whether a call has failed because the process or the system has too many open files.
func IsOutOfDescriptors(err error) bool {
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE)
}

// A FullError names a table that has no space for another row. It matches ErrFull.
type FullError struct {
	Table string
	Err   error
}

func (e *FullError) Error() string   { return e.Table + ": " + e.Err.Error() }
func (e *FullError) Unwrap() []error { return []error{ErrFull, e.Err} }

// CascadeMax is the maximum depth of a cascade (FK_MAX_CASCADE_DEL).
const CascadeMax = 15

// A ForeignKeyError names the foreign key constraint that a change violates.
type ForeignKeyError struct {
	Schema, Table string // the child table, which has the constraint
	Key           ForeignKey
	Parent        bool // a referenced row was to be updated or deleted
}

func (e *ForeignKeyError) Error() string { return ErrForeignKey.Error() }
func (e *ForeignKeyError) Unwrap() error { return ErrForeignKey }

// A StatementEnder is a Transaction that must know when a statement ends without a commit.
type StatementEnder interface {
	EndStatement()
}

// A ForeignChecker is a Transaction that supports foreign_key_checks.
type ForeignChecker interface {
	CheckForeignKeys(check bool)
}

// A PartLocator is an OpenTable whose rows are stored in several partitions or tables.
type PartLocator interface {
	// InSamePart reports whether an update from one row to the other leaves the row in its part.
	InSamePart(old, now [][]byte) bool
	// BelongsIn reports whether a row belongs in one of the given parts.
	BelongsIn(parts []int, values [][]byte) (bool, error)
}

// A Rereader is a Transaction whose cascades can change rows that a statement has already read.
type Rereader interface {
	// Reread returns the current version of a row that the statement has locked. It returns the row itself if no
	// cascade has reached its table, and nil if the row was deleted.
	Reread(r OpenTable, row *Row) (*Row, error)
}

// A CascadeCounter is an OpenTable whose rows a foreign key can update or delete.
type CascadeCounter interface {
	// CountCascades returns a number that grows whenever that happens.
	CountCascades() uint64
}

// A CascadedChange is a row that a foreign key has updated or deleted. Its values are in FormIndex.
type CascadedChange struct {
	Table         *Table
	Before, After [][]byte // After is nil for a delete
}

// A CascadeReporter is a Transaction whose foreign keys can change rows.
type CascadeReporter interface {
	// TakeCascades returns the changes since the previous call. Each change precedes the changes that it caused. The
	// changes of a failed Update or Delete are omitted.
	TakeCascades() []CascadedChange
}

// A TableLocker is a Transaction that can lock a whole table against transactions that would reach it through
// foreign keys.
type TableLocker interface {
	LockTable(r OpenTable, exclusive bool) error
}

// NextAutoIncrement returns the first value after `last` that equals `offset` plus a multiple of `step`. If `offset`
// exceeds `last` and `step`, the unsigned 64-bit arithmetic wraps around as in MySQL 5.5 and yields a different series.
func NextAutoIncrement(last, offset, step uint64) uint64 {
	if next := (last+step-offset)/step*step + offset; next > last {
		return next
	}
	return math.MaxUint64 // no such value exists
}

// AutoIncrementAfter returns the next value of a series after n values were reserved, starting at `first`. With an
// offset, InnoDB treats all n as one step, so fewer than n values may be reserved.
func AutoIncrementAfter(first uint64, n int, offset, step uint64) uint64 {
	all := uint64(n) * step
	next := first + all
	if offset > 1 && offset <= step {
		next = first - (first-offset)%all + all
	}
	if next < first { // overflow
		return math.MaxUint64
	}
	return next
}

// An AutoIncrementer is an OpenTable with an AUTO_INCREMENT column.
type AutoIncrementer interface {
	// Reserve allocates n values: first, first+step and so on. Each equals `offset` plus a multiple of `step`.
	Reserve(n int, offset, step uint64) (first uint64, err error)
	// AdvancePast moves the counter past a value that a statement assigned explicitly.
	AdvancePast(number uint64)
}

// An AutoIncrementLocker is a Transaction with InnoDB's AUTO-INC lock, under which a statement gets consecutive values
// without knowing how many it needs.
type AutoIncrementLocker interface {
	// LockAutoIncrement takes the lock. The result `acquired` is false if the transaction already holds the lock.
	LockAutoIncrement(r OpenTable) (acquired bool, err error)
	UnlockAutoIncrement(r OpenTable)
	// ReserveAutoIncrement and AdvanceAutoIncrement are like the methods of AutoIncrementer, but wait while another
	// transaction has the lock.
	ReserveAutoIncrement(r OpenTable, n int, offset, step uint64) (first uint64, err error)
	AdvanceAutoIncrement(r OpenTable, number uint64) error
}

// A GroupAutoIncrementer numbers rows per key prefix, when the AUTO_INCREMENT column is not the first of its key.
type GroupAutoIncrementer interface {
	// ReserveWithin returns the value for a row. If ok is false, the table has a single counter; use Reserve.
	ReserveWithin(values [][]byte, offset, step uint64) (number uint64, ok bool, err error)
}

// A Definer executes DDL: it creates, drops, renames and truncates tables.
type Definer interface {
	// Create creates an empty table and its definition. It uses AutoIncrement and ForeignKeys of d.
	Create(t *Table, d *Details) error
	Drop(t *Table) error
	// Rename moves a table. The definition `to` has its new schema, name and path.
	Rename(t, to *Table) error
	// Truncate removes all rows of a table.
	Truncate(t *Table) error
}

// A Partitioned is an OpenTable that is stored in several tables with the same definition.
type Partitioned interface {
	// Route sets the function `place`, which maps a row's values to its partition. The function `finds` reports whether
	// `place` also locates an existing row with the given values; MySQL may have stored that row elsewhere. If `finds`
	// is nil, `place` is never used to locate rows.
	Route(place func(values [][]byte) (part int, err error), finds func(values [][]byte) bool)
	Parts() []OpenTable
}
