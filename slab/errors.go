package slab

import "errors"

// Errors of New.
var (
	// ErrLimit means that the memory limit is below MinLimit.
	ErrLimit = errors.New("slab: memory limit too small")
	// ErrShards means that the number of shards is not a power of two, or exceeds Slots.
	ErrShards = errors.New("slab: shards must be a power of two up to 16,384")
	// ErrGroups means that Groups.Bounds is too long, is not sorted, or has a bound that is not a multiple of 8.
	ErrGroups = errors.New("slab: invalid size group bounds")
)

// Errors of Reserve and SetLimit.
var (
	// ErrNoMemory means that no memory is free and nothing can be evicted.
	ErrNoMemory = errors.New("slab: out of memory")
	// ErrTooLarge means that the item would not fit even into an empty store.
	ErrTooLarge = errors.New("slab: item larger than the store")
	// ErrBounds means that the limit is below MinLimit or exceeds the address space reserved at startup.
	ErrBounds = errors.New("slab: limit out of bounds")
)

// ErrChange means that the change of an object is malformed, or does not fit the object because an earlier one is missing.
var ErrChange = errors.New("slab: a change does not fit the key's value")

// ErrLost means that the tier has dropped a value, so its key counts as evicted.
var ErrLost = errors.New("slab: the value was evicted from flash")
