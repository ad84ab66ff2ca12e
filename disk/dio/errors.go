package dio

import "errors"

var (
	// ErrInUse means that another process holds the folder's lock.
	ErrInUse = errors.New("dio: the folder is in use by another process")
	// ErrUnaligned means that I/O on a file opened with Direct was not aligned to BlockSize.
	ErrUnaligned = errors.New("dio: buffer, offset and length must be multiples of the block size")
	// ErrSyncFailed means that an earlier Sync of this file failed, so data may have been lost.
	ErrSyncFailed = errors.New("dio: an earlier sync failed, so written data may have been lost")
	// ErrPoolBusy means that PoolQueueMax calls are already waiting.
	ErrPoolBusy = errors.New("dio: too many calls are waiting for the disk")
	// ErrPoolClosed means that the Pool is closed or closing.
	ErrPoolClosed = errors.New("dio: the pool is closed")
)
