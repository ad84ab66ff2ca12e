package aio

import "errors"

// ErrUnsupported is returned by New on systems without Linux's asynchronous I/O.
var ErrUnsupported = errors.New("aio: not supported by this system")

// An Event is the result of one read.
type Event struct {
	Tag   uint64 // as passed to Add
	N     int    // bytes read
	Error error  // a syscall.Errno, or nil
}
