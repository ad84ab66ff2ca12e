package myisam

import (
	"errors"
	"fmt"
	"strings"
)

var (
	// ErrFormat: the file does not begin as a .MYI does.
	ErrFormat = errors.New("not an index file of MyISAM")
	// ErrDamaged: a file contradicts itself.
	ErrDamaged = errors.New("the table is damaged")
	// ErrNoIndex: the .MYI is not there.
	ErrNoIndex = errors.New("the table's index file is missing")
	// ErrShort: the data file has not all of the table.
	ErrShort = errors.New("the file ends here, and the table does not: was it copied whole?")
	// ErrChecksum: a row is not as it was written.
	ErrChecksum = errors.New("the row is damaged: its checksum is wrong")
	// ErrMismatch means that a block has changed since its checksum was computed.
	ErrMismatch = errors.New("the checksum is wrong; restore the table's files, or use REPAIR TABLE, which keeps the rows as they are now")
	errHeader   = fmt.Errorf("in the header, %w", ErrMismatch)
	// ErrOpen: the server that had the table was not stopped cleanly.
	ErrOpen = errors.New("the table was not closed properly")
	// ErrRowsLost: a repair after a crash would drop rows.
	ErrRowsLost = errors.New("a repair would lose rows")
	// ErrInUse: somebody has the table open.
	ErrInUse = errors.New("the table is in use")
)

// A PlaceError names the place that could not be read.
type PlaceError struct {
	File   string
	Offset int64
	Err    error
}

func (e *PlaceError) Error() string { return fmt.Sprintf("%s: offset %d: %v", e.File, e.Offset, e.Err) }
func (e *PlaceError) Unwrap() error { return e.Err }

// isInData reports whether an error begins with a wrong checksum in a data file.
func isInData(err error) bool {
	place, ok := errors.AsType[*PlaceError](err)
	return ok && errors.Is(place, ErrMismatch) && strings.HasSuffix(place.File, ".MYD")
}
