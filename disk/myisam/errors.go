package myisam

import (
	"errors"
	"fmt"
	"strings"

	"github.com/pandabeardb/panda/disk"
)

var (
	// ErrFormat means that the file lacks the header of a .MYI file.
	ErrFormat = errors.New("not an index file of MyISAM")
	// ErrDamaged means that a file is inconsistent.
	ErrDamaged = errors.New("the table is damaged")
	// ErrDefinition means that the header does not fit the table's definition, so that no row can be read.
	ErrDefinition = errors.New("the files do not fit the table's definition")
	// ErrNoIndex means that the .MYI file is missing.
	ErrNoIndex = errors.New("the table's index file is missing")
	// ErrShort means that the data file is shorter than the table.
	ErrShort = errors.New("the file is truncated; it may have been copied incompletely")
	// ErrChecksum means that a row does not match its checksum.
	ErrChecksum = errors.New("the row is damaged: its checksum is wrong")
	// ErrMismatch means that a block has changed since its checksum was computed.
	ErrMismatch = errors.New("the checksum is wrong; restore the table's files, or use REPAIR TABLE, which keeps the rows as they are now")
	errHeader   = fmt.Errorf("in the header, %w", ErrMismatch)
	errDigest   = fmt.Errorf("the file has changed, or has lost writes, since the crash: %w", ErrMismatch)
	// ErrKeyDisabled means that another program has stopped maintaining an index.
	ErrKeyDisabled = errors.New("it is disabled; ALTER TABLE ... ENABLE KEYS builds it")
	// ErrOpen means that the server that had the table open did not shut down cleanly.
	ErrOpen = errors.New("the table was not closed properly")
	// ErrRowsLost means that a repair after a crash would drop rows.
	ErrRowsLost = errors.New("a repair would lose rows")
	// ErrInUse means that the table is open.
	ErrInUse = errors.New("the table is in use")

	errFull       error = undoneError{disk.ErrFull}
	errOverfilled error = overfilledError{}
)

// A PlaceError names the file and offset that could not be read.
type PlaceError struct {
	File   string
	Offset int64
	Err    error
}

// unknownOffset is the Offset of damage that may be anywhere in the file.
const unknownOffset = -1

func (e *PlaceError) Error() string {
	if e.Offset == unknownOffset {
		return fmt.Sprintf("%s: %v", e.File, e.Err)
	}
	return fmt.Sprintf("%s: offset %d: %v", e.File, e.Offset, e.Err)
}

func (e *PlaceError) Unwrap() error { return e.Err }

// A sizeError means that a closed table's data file does not have the size that its index file gives. It counts as an
// ErrMismatch, since the remedies are the same.
type sizeError struct{ have, want int64 }

func (e sizeError) Error() string {
	return fmt.Sprintf("the file has %d bytes, but the .MYI file says %d; restore the table's files, or use REPAIR TABLE, which keeps the rows as they are now", e.have, e.want)
}

func (sizeError) Is(target error) bool { return target == ErrMismatch }

// An overfilledError means that a data file is too large for its row pointers. Like a sizeError, it counts as an
// ErrMismatch.
type overfilledError struct{}

func (overfilledError) Error() string {
	return "the table is larger than its MAX_ROWS allows; use REPAIR TABLE, or raise MAX_ROWS with ALTER TABLE"
}

func (overfilledError) Is(target error) bool { return target == ErrMismatch }

// A definitionError makes its cause count as an ErrDefinition.
type definitionError struct{ error }

func (e definitionError) Unwrap() []error { return []error{e.error, ErrDefinition} }

// isInData reports whether the first PlaceError in err is a checksum mismatch in a data file.
func isInData(err error) bool {
	place, ok := errors.AsType[*PlaceError](err)
	return ok && errors.Is(place, ErrMismatch) && strings.HasSuffix(place.File, ".MYD")
}
