package persist

import (
	"errors"

	"github.com/pandabeardb/panda/disk/effectlog"
	"github.com/pandabeardb/panda/disk/snapshot"
)

// Errors returned by Open.
var (
	// ErrVersion means that another version of the program wrote the folder.
	ErrVersion = errors.New("keyspace: the data folder was written by another version")
	// ErrFolder means that the KEYSPACE file cannot be parsed.
	ErrFolder = errors.New("keyspace: the data folder's KEYSPACE file is damaged")
	// ErrSnapshot means that the newest snapshot is missing.
	ErrSnapshot = errors.New("keyspace: the newest snapshot is missing")
	// ErrMemory means that the folder's data does not fit in the store, and the store may not evict.
	ErrMemory = errors.New("keyspace: the data do not fit into the memory limit")
	// ErrHeld means that the saved store does not match the folder, because one of them has since been used without the
	// other. The caller should open the folder with an empty store.
	ErrHeld = errors.New("keyspace: the saved memory does not match the data folder")
)

// IsDamage reports whether an error from Open means that a file is damaged or missing.
func IsDamage(err error) bool {
	var log *effectlog.DamageError
	var file *snapshot.DamageError
	return errors.As(err, &log) || errors.As(err, &file) || errors.Is(err, ErrSnapshot)
}

// IsVersion reports whether an error from Open means that a later version of the program wrote one of the files.
func IsVersion(err error) bool {
	return errors.Is(err, ErrVersion) || errors.Is(err, effectlog.ErrVersion) || errors.Is(err, snapshot.ErrVersion)
}

// Errors returned by Snapshot and Close, or reported in a Note.
var (
	// ErrFull means that the disk has no space for the log. Writes wait until there is space.
	ErrFull = errors.New("keyspace: the disk is full")
	// ErrSpace means that the disk will be full soon.
	ErrSpace = errors.New("keyspace: the disk is nearly full")
	// ErrClosed means that the keyspace is closed.
	ErrClosed = errors.New("keyspace: closed")
	// ErrBusy means that a snapshot is in progress.
	ErrBusy = errors.New("keyspace: a snapshot is being taken")
)
