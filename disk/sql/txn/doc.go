// Package txn owns the transaction state of a connection: whether a transaction is open, its isolation
// level, its savepoints and its XA branch.
//
// Each sql.Session has one Txn, and only the methods of Txn change that state. Package executor reads rows
// through the Txn, and package dml writes them through it. The Txn passes each call to the transaction
// of the in-memory tables or to that of the data directory. The latter transaction begins at first use (composite.go).
//
// # How a transaction ends
//
//	RunStatement   under autocommit, commits or aborts at the end of the statement
//	Commit         the implicit commit, as before DDL or after SET autocommit = 1
//	Abort          discards the work but stays in the transaction: a deadlock, DDL that cleans up
//	Rollback       like Abort, but leaves the transaction: failed DDL, a panic
//	End            the COMMIT and ROLLBACK statements, with AND CHAIN
//	ExecXA         XA COMMIT and XA ROLLBACK
//	EndPrepared    the same, for a prepared branch whose connection has ended
//	Close          the connection ends
//
// Abort and Rollback leave a prepared branch alone. Every end goes through composite.commit or composite.rollback, and
// every partial rollback through Undo. Metadata locks are not part of a Txn: the session releases them once Active is false.
//
// # The binary log
//
// A Journal (journal.go) supplies the record that a commit carries, and is notified of rollbacks and savepoints.
//
// # XA
//
// xa.go has the state machine of XA START, END, PREPARE, COMMIT and ROLLBACK. The session calls CheckNoXA
// before it begins or ends a transaction in any other way. The server's XARegistry keeps XIDs unique and
// lists the prepared branches for XA RECOVER.
//
// # Invariants
//
//  1. Only the session's goroutine uses a Txn. An XARegistry is safe for concurrent use.
//  2. No named savepoint outlives the changes that it refers to.
//
// # Limits
//
// A session with a prepared branch calls EndPrepared or LeavePrepared before Close. Only the changes of InnoDB's permanent
// tables outlast the server.
package txn
