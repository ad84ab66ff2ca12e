package sql

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/recorder"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// This file chooses the row locks for reads without a locking clause. It does not cover the tables in the FROM clause
// of an UPDATE or DELETE. As in MySQL, the locks depend on the kind of statement, not on where the read appears in it:
// subqueries, derived tables and views are treated alike. SERIALIZABLE adds its own locks in the storage engine.

// A readKind is a class of statements whose reads take the same locks.
type readKind uint8

const (
	readsSnapshot  readKind = iota // SELECT, cursors, and statements that read no rows
	readsForCopy                   // INSERT, REPLACE and CREATE TABLE with SELECT, and a single-table UPDATE
	readsWithLocks                 // other writes, SET, DO, and the expressions of stored programs
)

func readKindOf(statement ast.Statement) readKind {
	switch q := statement.(type) {
	case *ast.Insert:
		if q.Query != nil {
			return readsForCopy
		}
	case *ast.Update:
		if _, single := q.From.(*ast.TableName); single {
			return readsForCopy
		}
	case *ast.CreateTable:
		return readsForCopy
	case *ast.Delete, *ast.LoadData, *ast.SetStatement, *ast.Do:
	default:
		return readsSnapshot
	}
	return readsWithLocks
}

// A lockScope is the statement, from a client or a procedure, for which the session is taking locks. It includes the
// statement's functions and triggers.
type lockScope struct {
	tree       ast.Statement // nil for an expression, or for a statement that reads no rows
	expr       ast.Expr      // an expression of a procedure
	outer      readKind
	inner      readKind // the readKind of the running statement of a function or trigger
	dataLocked bool     // lockData has run
}

// enterScope begins the lock scope of a statement. If statement is nil, it begins the scope of a stored program's
// expression e. The caller passes the result to leaveScope.
func (s *Session) enterScope(statement ast.Statement, e ast.Expr) (previous lockScope) {
	_, query := statement.(*ast.SelectStatement)
	previous, kind := s.stmt.scope, readsWithLocks
	if query {
		kind = readsSnapshot
	} else if statement != nil {
		kind = readKindOf(statement)
	}
	if s.calls.inSubStatement() {
		s.stmt.scope.inner = kind
		return previous
	}
	if s.stmt.atomic { // the scope of the whole statement has begun
		return previous
	}
	if kind == readsSnapshot && !query {
		statement = nil
	}
	s.stmt.scope = lockScope{tree: statement, expr: e, outer: kind}
	return previous
}

func (s *Session) leaveScope(previous lockScope) {
	if s.calls.inSubStatement() {
		s.stmt.scope.inner = previous.inner
		return
	}
	if !s.stmt.atomic {
		s.locks.releaseData()
		s.stmt.scope = previous
	}
}

// readLocks are the row locks of the running statement's reads.
type readLocks struct {
	mode disk.LockMode
	// changedBy is the body of a function or trigger, or nil. Its reads take exclusive locks in the tables that it also
	// changes. Otherwise two sessions that read a counter and then update it would deadlock, or lose an update.
	changedBy ast.Statement
	// serializable is set if the storage engine may lock any read.
	serializable bool
}

// readLocks returns the locks for the statement that is being planned. A locking read sees the latest committed rows,
// which then stay unchanged until the transaction ends.
func (s *Session) readLocks() (locks readLocks) {
	if s.stmt.scope.outer != readsSnapshot || s.calls.inSubStatement() {
		locks = s.chooseReadLocks()
	}
	locks.serializable = s.txn.Isolation() == disk.Serializable
	return locks
}

func (s *Session) chooseReadLocks() (locks readLocks) {
	kind, nested := s.stmt.scope.outer, s.calls.inSubStatement()
	repeated := nested && s.binlog != nil && s.binlog.InStatement() && s.variables.BinlogFormat != variables.FormatRow
	switch {
	case s.onlyReads(): // a read-only session must not block the replicated log
		return locks
	case nested && s.stmt.scope.inner == readsSnapshot && !repeated:
		return locks
	case repeated && kind == readsSnapshot: // a slave must read the same rows
		kind = readsWithLocks
	}
	if kind == readsWithLocks || kind == readsForCopy && s.txn.Isolation() > disk.ReadCommitted {
		locks.mode = disk.LockShared
	}
	if nested && s.calls.locals != nil {
		locks.changedBy = s.calls.locals.Body()
	}
	return locks
}

// addReadLocks tells a planner which locks its reads take.
func (s *Session) addReadLocks(p *planner.Planner) {
	locks := s.readLocks()
	if p.Lock, p.Serializable = locks.mode, locks.serializable; locks.changedBy != nil {
		p.LocksExclusively = func(t *planner.Table) bool { return s.tableFinder().Changes(locks.changedBy, t.Source.Name, t.Alias) }
	}
}

func (s *Session) tableFinder() *recorder.TableFinder {
	if s.locks.data.finder == nil {
		s.locks.data.finder = recorder.NewTableFinder(statementCatalog{s})
	}
	return s.locks.data.finder
}
