package object

import (
	"errors"

	"github.com/pandabeardb/panda/slab"
)

var (
	// ErrWrongType means that the key holds a value of another type.
	ErrWrongType = errors.New("object: the key has another type")
	// ErrMemory means that there is no memory for the change. Nothing was changed.
	ErrMemory = errors.New("object: out of memory")
	// ErrTooLong means that a key or string exceeds the store's limit.
	ErrTooLong = errors.New("object: too long")
	// ErrOldPeers means that a node of the cluster runs an older release and would be unable to apply the change. See
	// slab.Store.SetOldPeers.
	ErrOldPeers = errors.New("object: a node of the cluster runs an older release")
	// ErrElsewhere means that a string is on flash and was not loaded before the command ran.
	ErrElsewhere = errors.New("object: the value is on flash; name its key in the command")
	// ErrDamaged means that a change is not in the format that AppendPacked writes, or does not fit its container.
	ErrDamaged = slab.ErrChange
)
