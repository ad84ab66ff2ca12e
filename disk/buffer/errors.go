package buffer

import (
	"errors"
	"fmt"
	"syscall"
)

var (
	// ErrFull means that all pages of a shard are pinned.
	ErrFull = errors.New("buffer: all pages are in use; the pool is too small for so many readers")
	// ErrDamaged means that a page's checksum is wrong.
	ErrDamaged = errors.New("the page is damaged: its checksum is wrong")
	// ErrMisplaced means that a page is intact but belongs at another position.
	ErrMisplaced = errors.New("the page is not the one that belongs here")
	// ErrPastEOF means that the file ends before the page.
	ErrPastEOF = errors.New("the file ends before the page")
)

// IsTransient reports whether a read has failed for a reason that says nothing about the page, so that another may succeed.
func IsTransient(err error) bool {
	_, isSystemError := errors.AsType[syscall.Errno](err)
	return isSystemError || errors.Is(err, ErrFull)
}

// A PageError names the page that could not be read.
type PageError struct {
	File string
	Page uint32
	Err  error
	Pool *Pool // the pool that the page was read into; nil for a direct read
}

func (e *PageError) Error() string { return fmt.Sprintf("%s: page %d: %v", e.File, e.Page, e.Err) }
func (e *PageError) Unwrap() error { return e.Err }
