package object

import "errors"

var (
	// ErrWrongType: the key has a value of another type.
	ErrWrongType = errors.New("object: the key has another type")
	// ErrMemory: there is no memory for the change, and nothing was changed.
	ErrMemory = errors.New("object: out of memory")
	// ErrTooLong: a key, or a string, is longer than the store takes.
	ErrTooLong = errors.New("object: too long")
	// ErrOldPeers: a node of the cluster could not apply the change. See slab.Store.SetOldPeers.
	ErrOldPeers = errors.New("object: a node of the cluster runs an older release")
	// ErrElsewhere: a string is on flash, and its command has not had it recalled.
	ErrElsewhere = errors.New("object: the value is on flash; name its key in the command")
	// ErrDamaged: packed entries that are not what AppendPacked writes.
	ErrDamaged = errors.New("object: packed entries are damaged")
)
