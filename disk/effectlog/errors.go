package effectlog

import (
	"errors"
	"fmt"
	"syscall"

	"github.com/pandabeardb/panda/slab/effects/record"
)

var (
	// ErrVersion means that a later version of this program wrote the log.
	ErrVersion = record.ErrVersion
	// ErrFrame means that the bytes are not a valid frame.
	ErrFrame = errors.New("effectlog: damaged frame")
	// ErrSegment means that the file is not a segment, or that its header is damaged.
	ErrSegment = errors.New("effectlog: not a segment, or its header is damaged")
	// ErrGap means that a segment, or the end of one, is missing.
	ErrGap = errors.New("effectlog: a part of the log is missing")
	// ErrFailed means that an earlier write or sync failed. The log accepts no more writes.
	ErrFailed = errors.New("effectlog: an earlier write failed")
	// ErrFull means that a segment does not fit on the disk or within the user's quota.
	ErrFull = errors.New("effectlog: no room for the log on the disk")
	// ErrChunk means that a chunk of several records exceeds 8 MiB.
	ErrChunk = errors.New("effectlog: a chunk is too large")
	// ErrGroup means that a group's number is not above that of the previous group.
	ErrGroup = errors.New("effectlog: a group is out of order")
	// ErrNotRepaired means that the log needs Repair before it can be written.
	ErrNotRepaired = errors.New("effectlog: the log was interrupted and has not been repaired")
)

// checkFull wraps err in ErrFull if it means that the disk or the quota is full.
func checkFull(err error) error {
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return fmt.Errorf("%w: %w", ErrFull, err)
	}
	return err
}

// A DamageError locates corruption in the log.
type DamageError struct {
	File   string
	Offset int64 // file offset of the frame or record
	Record int   // record number in the segment, from 0; -1 for a frame or segment header
	Err    error
}

func (e *DamageError) Error() string {
	if e.Record < 0 {
		return fmt.Sprintf("%s, offset %d: %v", e.File, e.Offset, e.Err)
	}
	return fmt.Sprintf("%s, offset %d, record %d: %v", e.File, e.Offset, e.Record, e.Err)
}

func (e *DamageError) Unwrap() error { return e.Err }
