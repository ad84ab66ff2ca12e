package disk

import (
	"errors"
	"slices"
)

// A Form is the byte order in which a Row's values store integers.
type Form uint8

const (
	FormRow   Form = iota // little-endian, as in the server's row buffer and MyISAM's files
	FormIndex             // InnoDB's: big-endian, with the sign bit inverted
)

// A Row holds the values of one row. They point into a page or a buffer of the cursor and are valid until the cursor's
// next call.
type Row struct {
	Form   Form
	Values [][]byte // one per table column; nil: NULL, or not requested
	// ID identifies the row within its table, for Transaction.Update. Engines set it in locking reads.
	ID []byte
	// SemiConsistent reports that another transaction has locked the row and that these are its last committed values (a
	// semi-consistent read). A caller that needs the row calls RowUnlocker.RereadLocked.
	SemiConsistent bool
}

// Clone copies a row so that it outlives the cursor's next call. Only the columns in `used` are copied; nil means all.
func (r *Row) Clone(used []bool) *Row {
	total := len(r.ID)
	for i, v := range r.Values {
		if used == nil || used[i] {
			total += len(v)
		}
	}
	room := make([]byte, 0, total)
	put := func(v []byte) []byte {
		at := len(room)
		room = append(room, v...)
		return slices.Clip(room[at:])
	}
	clone := &Row{Form: r.Form, Values: make([][]byte, len(r.Values))}
	for i, v := range r.Values {
		if v != nil && (used == nil || used[i]) {
			clone.Values[i] = put(v)
		}
	}
	if r.ID != nil {
		clone.ID = put(r.ID)
	}
	return clone
}

// Size returns the total length of the values.
func (r *Row) Size() (n int) {
	for _, v := range r.Values {
		n += len(v)
	}
	return n
}

// packedRowMax limits the values of a row in MyISAM and ARCHIVE, which store a row's length in 32 bits. It leaves room
// for the rest of the record.
const packedRowMax = 1<<32 - 1<<17

// ErrPackedRowTooLong means that a row exceeds packedRowMax.
var ErrPackedRowTooLong = errors.New("a row of a MyISAM or ARCHIVE table must be shorter than 4 GiB")

// CheckPackedRow returns ErrPackedRowTooLong if the values are too long for one record.
func CheckPackedRow(values [][]byte) error {
	if row := (Row{Values: values}); int64(row.Size()) > packedRowMax {
		return ErrPackedRowTooLong
	}
	return nil
}

// A Cursor iterates over rows in index order. It is not safe for concurrent use.
type Cursor interface {
	// Next moves to the next row. It returns nil after the last one.
	Next() (*Row, error)
	// Bytes returns how much of OpenTable.Bytes the cursor has read so far.
	Bytes() int64
	Close()
}

// A RowUnlocker is a locking Cursor that can release a row which does not match the statement's condition.
type RowUnlocker interface {
	// UnlockRow reports that the last row is not needed, so that its lock may be released.
	UnlockRow()
	// RereadLocked makes Next wait for the lock of the last row, after a semi-consistent read of that row. The row may be
	// gone by then.
	RereadLocked()
}

// A Seeker is a Cursor that can restart between new inclusive bounds, as if it had been opened again with the same
// Scan.
type Seeker interface {
	// Seek restarts the cursor; ok is false if it cannot do so now. The bounds must not change until the next Seek.
	Seek(low, high [][]byte) (ok bool, err error)
}

// A Scan describes the index, range and columns to read.
type Scan struct {
	Index   int    // the index to scan; -1: the engine's storage order
	Columns []bool // the columns to return; nil: all
	// Low and High are values of the index's leading columns, in the engine's Form. A nil element is NULL, and an
	// empty slice means no bound. They must not change until Close.
	Low, High         [][]byte
	LowOpen, HighOpen bool // the bound itself is excluded

	Reverse bool       // read the index in descending order; only for a ReverseScanner
	WithIDs bool       // makes InnoDB set Row.ID in consistent reads, too
	Wait    WaitPolicy // for row locks
	// Turns lists the index columns, in ascending order, at which the direction changes. It needs a TurningScanner,
	// a locking read, and bounds that end before the first turn.
	Turns []int
	// Search lets a WordIndexer skip the rows without certain words, and return the others in any order. Index is -1.
	Search *WordSearch
	// FromID is the ID of a row, which may have been deleted. A scan in storage order may skip the rows before that row.
	FromID []byte

	// Parts lists the partitions to read, in ascending order; nil: all. It must not change until Close.
	Parts []int
	// AnyOrder lets a partitioned table read an index in one partition after the other.
	AnyOrder bool
	// OfRange means that the bounds come from a list or a range, and not only from equalities. Only a VirtualTable uses
	// this field.
	OfRange bool
}

// An OpenTable is a storage engine's handle of a table.
type OpenTable interface {
	Table() *Table
	Form() Form
	// Scan opens a cursor. Several cursors may be open, on several goroutines.
	Scan(s *Scan) (Cursor, error)
	// Count returns the number of rows, or -1 if it is unknown.
	Count() int64
	// Bytes estimates how much a full table scan reads, for progress reports.
	Bytes() int64
	Close() error
}

// A ConcurrentInserter is an OpenTable that allows concurrent inserts: rows may be appended while a scan reads the
// existing ones.
type ConcurrentInserter interface {
	// AppendsAtEnd reports whether new rows are currently stored after all existing ones.
	AppendsAtEnd() bool
	// CurrentRows returns a table with the existing rows and none that are inserted later. The caller need not close that
	// table.
	CurrentRows() OpenTable
}

// An Appender is a ConcurrentInserter that can hide the rows of a whole statement.
type Appender interface {
	ConcurrentInserter
	// BeginAppend starts a statement. CurrentRows omits that statement's rows until EndAppend. BeginAppend fails unless
	// AppendsAtEnd is true.
	BeginAppend() (ok bool)
	EndAppend()
}

// A RowOrderResetter is an OpenTable that stores a new row in the space of the most recently deleted row.
type RowOrderResetter interface {
	// ResetRowOrder resets an empty table, so that later rows are stored in insertion order. It does nothing if the table
	// has rows.
	ResetRowOrder() error
}

// A RowEstimator is an OpenTable that keeps no row count but can estimate it.
type RowEstimator interface{ Estimate() int64 }

// KeyDisabler is implemented by an OpenTable that may have ordered indexes which must not be scanned, for example
// because MySQL's DISABLE KEYS or myisamchk has left them unmaintained.
type KeyDisabler interface{ IsKeyDisabled(index int) bool }

// KeyStatistics is implemented by an OpenTable that stores the index cardinalities found by the last analysis.
type KeyStatistics interface {
	// PerKey returns how many rows share a value of an index's leading columns, or 0 if the table was never analyzed.
	PerKey(index, columns int) int64
	// AnalyzeKeys recomputes the statistics. With nullsEqual, NULLs count as equal values. `changed` is false if no row
	// has changed since the last analysis.
	AnalyzeKeys(nullsEqual bool) (changed bool, err error)
}

// A ChangeCounter is an OpenTable that can tell whether its rows have changed while it has been open.
type ChangeCounter interface {
	// Changes returns a number that grows with each change. Unless `settled` is true, reads may give other rows although
	// the number stays.
	Changes() (count uint64, settled bool)
}

// A Discardable is an OpenTable whose Close syncs its rows.
type Discardable interface {
	// ExpectRemoval says that the rows are about to be removed, so Close need not sync them. If they stay after all, the
	// table is checked as after a crash.
	ExpectRemoval()
}

// A RowPrefetcher is an OpenTable that can read the pages of several rows in parallel.
type RowPrefetcher interface {
	// IsCold reports whether the table has recently been read from disk. If not, PrefetchRow must not be called.
	IsCold() bool
	// PrefetchRow starts the reads for finding a row by its primary key, or for checking the unique keys of a new row.
	// Unknown values are nil.
	PrefetchRow(values [][]byte, isNew bool)
}

// A RangeEstimator is an OpenTable that estimates the contents of its indexes by reading a few pages (index dives).
type RangeEstimator interface {
	// RecordsInRange estimates how many rows an index scan reads.
	RecordsInRange(s *Scan) int64
	// RecordsPerKey estimates how many rows share a value of an index's leading columns.
	RecordsPerKey(index, columns int) float64
}

// A ReverseScanner is an OpenTable that supports Scan.Reverse.
type ReverseScanner interface{ ScansInReverse() }

// A TurningScanner is an OpenTable that reports whether it supports Scan.Turns.
type TurningScanner interface{ ScansWithTurns() bool }

// A Sampler is an OpenTable that can return rows from all over the table without reading all of it.
type Sampler interface {
	// Sample calls the function `each` with about n committed rows, or with all rows if there are fewer. The same table
	// always yields the same rows.
	Sample(n int, columns []bool, each func(*Row)) error
}

// An Engine opens tables.
type Engine interface {
	Open(t *Table) (OpenTable, error)
}
