package rdb

import "errors"

var (
	// ErrDamaged means that the data is not valid RDB.
	ErrDamaged = errors.New("rdb: damaged")
	// ErrEnd means that the file is truncated.
	ErrEnd = errors.New("rdb: the file ends too early")
	// ErrSum means that the checksum does not match.
	ErrSum = errors.New("rdb: CRC error: the checksum does not match")
	// ErrVersion means that the file, or something in it, has an unknown version.
	ErrVersion = errors.New("rdb: unknown version")
	// ErrTooLong means that a string is longer than the store can hold.
	ErrTooLong = errors.New("rdb: a string is too long")
	// ErrModule means that a key holds a module value, which is skipped.
	ErrModule = errors.New("rdb: module values are not supported")

	// errEmpty means that a container has no elements. Redis does not load such a key.
	errEmpty = errors.New("rdb: the value is empty")
)
