package datadir

import (
	"errors"

	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/myisam"
)

var (
	// ErrRunning means that a server has the directory open.
	ErrRunning = errors.New("a MySQL server is running on this directory; stop it first, or copy its files after it has stopped")
	// ErrNoTables means that the directory has neither tables nor databases.
	ErrNoTables = errors.New("there are no MySQL tables here (no .frm files)")
	// ErrNoTable means that the table does not exist.
	ErrNoTable = errors.New("there is no such table")
	// ErrAmbiguousTable means that a name matches several tables.
	ErrAmbiguousTable = errors.New("there are several such tables")
	// ErrTableExists means that a table of this name already exists.
	ErrTableExists = errors.New("the table already exists")
	// ErrNotEmpty means that a database still has tables.
	ErrNotEmpty = errors.New("the database has tables")
	// ErrBadMergeTable means that an underlying table of a MERGE table is missing or defined differently.
	ErrBadMergeTable = errors.New("a table of the union is missing, or defined differently")
	// ErrNoPartitions means that the files of a partitioned table are missing.
	ErrNoPartitions = errors.New("both the table's partition list and the partitions' files are missing")
	// ErrUnsupportedEngine means that the rows of this engine's tables cannot be read.
	ErrUnsupportedEngine = errors.New("tables of this engine cannot be read")
)

// A PartlyEmptiedError is the error of a truncation that may have removed rows before it failed.
type PartlyEmptiedError struct{ Err error }

func (e PartlyEmptiedError) Error() string { return e.Err.Error() }
func (e PartlyEmptiedError) Unwrap() error { return e.Err }

// IsWrongChecksum reports whether err means that a page has a wrong checksum. IsDamage also covers pages that could not
// be read.
func IsWrongChecksum(err error) bool { return errors.Is(err, buffer.ErrDamaged) }

// IsDamage reports whether an error concerns a damaged part of a file, which Options.Force would skip.
func IsDamage(err error) bool {
	var page *buffer.PageError
	var place *myisam.PlaceError
	return errors.As(err, &page) || errors.As(err, &place)
}
