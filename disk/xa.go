package disk

import "io"

// An XID identifies a branch of an XA transaction.
type XID struct {
	FormatID     uint64
	GTRID, BQual string
}

// A Preparer is a Transaction that supports two-phase commit.
type Preparer interface {
	Transaction
	// Prepare makes the changes durable without committing them, together with the note that the callback writes. The
	// transaction can then only read and end. If it has no changes, nothing is stored. After an error it must be rolled back.
	Prepare(id XID, writeNote func(io.Writer) error) (stored bool, err error)
	// CommitPrepared commits what Prepare has stored, and Commit must follow. After an error the transaction is still
	// prepared. The record may be nil.
	CommitPrepared(record CommitRecord) error
	// LeavePrepared ends the use of a stored transaction, before its directory is closed. It stays prepared in the files.
	LeavePrepared()
}

// A RecoveredTransaction was prepared before its directory was opened. It locks the rows that it has changed.
type RecoveredTransaction interface {
	Preparer
	// ReadNote copies the note of Prepare.
	ReadNote(w io.Writer) error
	// SetClient sets TransactionOptions.Connection and TransactionOptions.Client.
	SetClient(connection uint64, c Client)
}

// RollBackPreparedAdvice ends the message of a server that cannot start because of a prepared transaction.
const RollBackPreparedAdvice = "start once with --tc-heuristic-recover=ROLLBACK, which rolls back all prepared XA transactions"
