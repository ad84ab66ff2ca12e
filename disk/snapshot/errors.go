package snapshot

import (
	"errors"

	"github.com/pandabeardb/panda/disk/effectlog"
)

// Errors returned by a Writer.
var (
	// ErrFailed means that an earlier call failed and the file has been removed.
	ErrFailed = errors.New("snapshot: an earlier write failed")
	// ErrOver means that the snapshot has already been finished, published or abandoned.
	ErrOver = errors.New("snapshot: already finished or abandoned")
	// ErrNotFinished means that Publish was called before Finish.
	ErrNotFinished = errors.New("snapshot: not finished")
	// ErrRecords means that a call passed no records, or several that together exceed 8 MiB.
	ErrRecords = errors.New("snapshot: an append must have one record, or several of up to 8 MiB in total")
	// ErrSlots means that Finish did not receive one sequence number for each slot.
	ErrSlots = errors.New("snapshot: expected the sequence numbers of 16,384 slots")
	// ErrGroup means that a snapshot's Begin precedes that of the newest snapshot, or that its End precedes its own Begin.
	ErrGroup = errors.New("snapshot: a group is out of order")
	// ErrNotRemoved means that the snapshot is published, but an older one could not be removed.
	ErrNotRemoved = errors.New("snapshot: published, but an older snapshot could not be removed")
)

// Errors in a file. They are wrapped in a DamageError, which gives the location.
var (
	// ErrHead means that the file is not a snapshot, or that its header is damaged.
	ErrHead = errors.New("snapshot: not a snapshot, or its header is damaged")
	// ErrFrame means that the bytes are not a valid frame.
	ErrFrame = errors.New("snapshot: damaged frame")
	// ErrOrder means that a frame is missing before this one, or that this one is a duplicate.
	ErrOrder = errors.New("snapshot: a frame is missing or out of order")
	// ErrTrailer means that the trailer is damaged, or missing because the file is truncated.
	ErrTrailer = errors.New("snapshot: its trailer is damaged or missing")
	// ErrVersion means that a later version of this program wrote the file.
	ErrVersion = errors.New("snapshot: written by a later version")
)

// A DamageError locates corruption in a file. File is the name that the caller passed, and Record counts from the start
// of the file.
type DamageError = effectlog.DamageError
