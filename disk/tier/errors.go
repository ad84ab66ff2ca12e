package tier

import "errors"

// Errors returned by Open.
var (
	// ErrSizes means that the page or buffer size is not a multiple of dio.BlockSize, or that a buffer is larger than a
	// page.
	ErrSizes = errors.New("tier: page and buffer sizes must be multiples of 4096, and a buffer must not be larger than a page")
	// ErrNoPage means that a file is smaller than one page, or that there are no files.
	ErrNoPage = errors.New("tier: a file is smaller than one page")
	// ErrTooManyPages means that the files hold more pages than a Ref can address.
	ErrTooManyPages = errors.New("tier: too many pages; use a larger page size")
)

// Errors returned by Read.
var (
	// ErrGone means that the value's page has been dropped.
	ErrGone = errors.New("tier: the value is gone")
	// ErrDamaged means that the data read differs from the data written.
	ErrDamaged = errors.New("tier: the value is damaged")
	// ErrClosed means that the tier is closed.
	ErrClosed = errors.New("tier: closed")
)

// ErrRecord means that the bytes are not a valid record for the given Ref.
var ErrRecord = errors.New("tier: no record")
