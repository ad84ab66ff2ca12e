package sql

import (
	"errors"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// txnHost connects a session's Txn to the data directory, the locks and the warnings.
type txnHost struct{ session *Session }

func (s txnHost) BeginOnDisk(o disk.TransactionOptions) (disk.Transaction, error) {
	o.Connection, o.Isolation = s.session.client.ID, s.session.limitIsolation(o.Isolation)
	o.ReportsCascades = s.session.replica != nil && s.session.binlog != nil
	if s.session.killed == nil {
		s.session.killed = func() <-chan struct{} { return s.session.evalSession.Killed }
	}
	o.Killed, o.Previous = s.session.killed, s.withdrawTransaction(o.Previous)
	o.Client, o.Cascades, o.Started = s, s, s.session.stmt.startTime
	t, err := s.session.server.tables.Dir.Begin(o)
	if err != nil {
		return nil, err
	}
	if s.session.client.replicator != nil {
		datadir.MarkAsApplier(t)
	}
	s.session.publishTransaction(t)
	return t, nil
}

// AwaitCommit waits for the end of a global read lock.
func (s txnHost) AwaitCommit() error {
	if s.session.route != nil {
		if err := s.session.route.router.AnnounceWrite(); err != nil {
			return err
		}
	}
	return s.session.locks.acquireGlobalIntention()
}

// CheckCommit is like AwaitCommit, but also refuses changes that were made before read_only was set.
func (s txnHost) CheckCommit() error {
	if err := s.AwaitCommit(); err != nil {
		return err
	}
	return s.session.checkWritable()
}

func (s txnHost) RollsBackOnTimeout() bool {
	return s.session.server.variables.Number("innodb_rollback_on_timeout") != 0
}

func (s txnHost) Warn(e *errno.Error) { s.session.warn("Warning", e) }

// inTransaction runs the part of a statement that reads or changes rows. See txn.Txn.RunStatement.
func (s *Session) inTransaction(do func() error) error {
	if (atomicPart{s}).isRunning() {
		defer s.txn.ActivateIfUsed() // the rest of a SET checks whether a transaction is open
		return do()
	}
	nested, run := s.calls.inSubStatement(), do
	if r := s.client.replicator; r != nil && r.conflict != nil && !nested {
		run = func() error { return firstError(do(), r.conflict) }
	}
	if s.binlog != nil {
		return s.txn.RunStatement(nested, func() error { return s.binlog.Run(nested, run) })
	}
	return s.txn.RunStatement(nested, run)
}

// An atomicPart joins several calls of inTransaction into one, so that an error undoes the changes of all the stored
// functions that a statement has called.
type atomicPart struct{ session *Session }

// run runs the callback as an atomicPart. In a function or trigger it only calls the callback, because MySQL keeps the
// changes there if a handler catches the error.
func (a atomicPart) run(do func() error) error {
	s := a.session
	if s.calls.inSubStatement() || s.stmt.atomic {
		return do()
	}
	return s.inTransaction(func() error {
		s.stmt.atomic = true
		defer func() { s.stmt.atomic = false }()
		return do()
	})
}

// isRunning reports whether the callback of run is executing, and not one of the stored functions that it calls.
func (a atomicPart) isRunning() bool {
	return a.session.stmt.atomic && !a.session.calls.inSubStatement()
}

// endIfAborted rolls back and ends the transaction after an error such as a deadlock. MySQL 5.5 stays within BEGIN.
func (s tableLocking) endIfAborted(err error) {
	l, t := &s.session.locks, s.session.txn
	if err == nil || !l.owner.IsClient || s.session.calls.inSubStatement() || !t.IsAbortedBy(err) {
		return
	}
	if t.EndAfter(err, !l.favorsDDL); l.lockedTables == nil && !t.IsPrepared() { // or the winner would still wait
		l.releaseTransaction()
	}
}

// checkMayCommit refuses to begin or end a transaction in a stored function, a trigger or an XA transaction.
func (s *Session) checkMayCommit() error {
	if s.calls.inSubStatement() {
		return errno.New(errno.CommitNotAllowedInSfOrTrg)
	}
	return s.txn.CheckNoXA()
}

// execBegin executes BEGIN and START TRANSACTION.
func (s *Session) execBegin(q *ast.Begin) error {
	if err := s.checkMayCommit(); err != nil {
		return err
	}
	level := s.txn.Isolation() // in MySQL, BEGIN within a transaction keeps its level
	if err := errors.Join(s.endLockTables(), s.txn.Commit()); err != nil {
		return err
	}
	s.releaseTransactionMDL()
	s.route.noteBegin(q)
	if err := s.replica.resumeCatchUp(); err != nil {
		return err
	}
	if err := errors.Join(s.txn.SetNextIsolation(level), s.txn.SetNextAccess(q.Access)); err != nil {
		return err
	}
	return s.txn.Begin(q.Snapshot)
}

// The values of completion_type, which apply to a COMMIT or ROLLBACK that has no option of its own.
const (
	completionChain   = 1
	completionRelease = 2
)

// execCommitOrRollback executes COMMIT, ROLLBACK and ROLLBACK TO SAVEPOINT. With RELEASE the connection ends.
func (s *Session) execCommitOrRollback(q *ast.EndTransaction) error {
	if q.To != "" {
		return s.rollbackToSavepoint(q.To)
	}
	if err := s.checkMayCommit(); err != nil {
		return err
	}
	if err := s.txn.End(q.Rollback, q.Chain || s.variables.Completion == completionChain && !q.NoChain); err != nil {
		return err
	}
	s.mustDisconnect = q.Release || s.variables.Completion == completionRelease && !q.NoRelease
	return nil
}

// rollbackToSavepoint executes ROLLBACK TO SAVEPOINT. It also releases the tables that were first read after the
// savepoint, so that mysqldump --single-transaction does not block DDL on the tables that it has finished. Row locks
// outlast the rollback, so the tables stay locked if the transaction may have locked any row since the savepoint. They
// also stay locked if the transaction has events for the binary log, such as CREATE TEMPORARY TABLE ... LIKE, because
// those events must be logged before any DDL on their tables.
func (s *Session) rollbackToSavepoint(name string) error {
	if err := s.xaStatement().checkNotEnded(); err != nil {
		return err
	}
	count, onlyRead := s.txn.OnlyReadSince(name)
	err := s.txn.RollbackToSavepoint(name)
	if err == nil && onlyRead && s.locks.lockedTables == nil && !s.calls.inSubStatement() && (s.binlog == nil || !s.binlog.HasEvents()) {
		s.locks.releaseSince(count)
	}
	return err
}

// execSavepoint executes SAVEPOINT and RELEASE SAVEPOINT.
func (s *Session) execSavepoint(q *ast.Savepoint) error {
	if err := s.xaStatement().checkNotEnded(); err != nil {
		return err
	}
	if q.Release {
		return s.txn.ReleaseSavepoint(q.Name)
	}
	return s.txn.SetSavepoint(q.Name, s.calls.inSubStatement(), len(s.locks.owner.TransactionLocks))
}
