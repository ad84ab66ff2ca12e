package page

import "errors"

var (
	// ErrRecord means that a record, according to its field lengths, extends beyond its page.
	ErrRecord = errors.New("a record extends beyond its page")
	// ErrList means that the record list leaves its page or has a cycle.
	ErrList = errors.New("the list of records is broken")
	// ErrCompressed means that a compressed page cannot be decompressed.
	ErrCompressed = errors.New("the compressed page cannot be unpacked")
	// ErrTooManyFields means that a REDUNDANT record or a compressed page cannot describe the fields of an index.
	ErrTooManyFields = errors.New("too many columns for the row format")
)
