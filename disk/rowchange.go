package disk

import "errors"

// A RowChange is a replicated change with complete images. An insert has no Before, and a delete has no After.
type RowChange struct {
	Table         OpenTable
	Before, After [][]byte
}

// A ChangeBatch is a sequence of changes that can be spread over several goroutines.
type ChangeBatch struct {
	Changes []RowChange
	Workers int
	// HasCascades says that the master has checked the foreign keys, and that their effects are among the changes.
	HasCascades bool
}

// A BatchTable is an OpenTable whose changes may be part of a ChangeBatch.
type BatchTable interface {
	// AcceptsBatch reports whether the table's changes depend on each other only through its unique keys.
	AcceptsBatch(hasCascades bool) bool
}

// A BatchApplier is a Transaction that applies independent changes in parallel.
type BatchApplier interface {
	// ApplyBatch has the effect of making the changes in order. It does not keep their memory. After an error, the
	// transaction has an arbitrary part of them, and must be rolled back.
	ApplyBatch(b *ChangeBatch) error
}

// ErrBatchMismatch means that a row is not as RowChange.Before says, or that a table no longer accepts batches.
var ErrBatchMismatch = errors.New("the changes do not match the table")
