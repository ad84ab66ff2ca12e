package errno

import "maps"

// Codes of MySQL 8.4 for locking clauses, and for InnoDB's undo logs and FULLTEXT indexes.
const (
	UndoRecordTooBig         Code = 1713
	InnodbNoFtTempTable      Code = 1796
	InnodbFtWrongDocidColumn Code = 1797
	UnresolvedTableLock      Code = 3568
	DuplicateTableLock       Code = 3569
	BinlogUnsafeSkipLocked   Code = 3570
	BinlogUnsafeNowait       Code = 3571
	FKDepthExceeded          Code = 3008
	LockNowait               Code = 3572
)

func init() {
	maps.Copy(laterMessages, map[Code]struct{ state, text string }{
		UndoRecordTooBig:         {"HY000", "Undo log record is too big."},
		InnodbNoFtTempTable:      {"HY000", "Cannot create FULLTEXT index on temporary InnoDB table"},
		InnodbFtWrongDocidColumn: {"HY000", "Column '%-.192s' is of wrong type for an InnoDB FULLTEXT index"},
		UnresolvedTableLock:      {"HY000", "Unresolved table name %s in locking clause."},
		DuplicateTableLock:       {"HY000", "Table %s appears in multiple locking clauses."},
		BinlogUnsafeSkipLocked:   {"HY000", "Statement is unsafe because it uses SKIP LOCKED. The set of inserted values is non-deterministic."},
		BinlogUnsafeNowait:       {"HY000", "Statement is unsafe because it uses NOWAIT. Whether the command will succeed or fail is not deterministic."},
		FKDepthExceeded:          {"HY000", "Foreign key cascade delete/update exceeds max depth of %d."},
		LockNowait:               {"HY000", "Statement aborted because lock(s) could not be acquired immediately and NOWAIT is set."},
	})
}
