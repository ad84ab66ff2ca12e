package sql

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// isProfiled reports whether a statement is recorded for SHOW PROFILES. Statements that show profiles are not.
func isProfiled(statement ast.Statement) bool {
	show, ok := statement.(*ast.Show)
	return !ok || show.What != "profiles" && show.What != "profile"
}

// authorizeAndRun counts a statement, checks privileges and server options, and runs it.
func (s *Session) authorizeAndRun(statement ast.Statement, parameters []values.Value, out Output) error {
	if s.route != nil {
		if err := s.route.admit(statement, parameters); err != nil {
			return err
		}
	}
	if err := s.checkVirtualWrite(statement); err != nil {
		return err
	}
	if c, ok := variables.CommandCounter(statement); ok {
		s.counters.Add(c, 1)
	}
	if err := s.authorize(statement); err != nil {
		return err
	}
	if err := s.checkReadOnly(statement); err != nil {
		return err
	}
	if err := s.checkServerOptions(statement); err != nil {
		return err
	}
	return s.lockAndRun(statement, parameters, out)
}

// lockAndRun locks the tables that a statement changes, and then dispatches it.
func (s *Session) lockAndRun(statement ast.Statement, parameters []values.Value, out Output) error {
	switch statement.(type) {
	case *ast.Insert, *ast.Update, *ast.Delete, *ast.LoadData:
		if err := s.lockWriteTargets(statement); err != nil {
			return err
		}
	}
	before := s.stmt.usedTable
	s.stmt.usedTable = false
	var err error
	if s.binlog != nil {
		err = s.binlog.dispatch(statement, parameters, out)
	} else {
		err = s.dispatch(statement, parameters, out)
	}
	if e, ok := err.(*errno.Error); ok && e.Code == errno.BadFieldError {
		err = firstError(s.newPlanner(parameters).CheckTables(statement), err)
	}
	if err != nil && !s.calls.inSubStatement() {
		s.txn.AbortAutocommit()
	}
	s.stmt.usedTable = before || clearsWarnings(statement, s.stmt.usedTable)
	return err
}

// dispatch calls the function that executes a statement's type. Before DDL it commits implicitly.
func (s *Session) dispatch(statement ast.Statement, parameters []values.Value, out Output) error {
	switch q := statement.(type) {
	case *ast.SelectStatement:
		return s.execSelect(q.Query, parameters, out)
	case *ast.Insert:
		return s.execInsert(q, parameters, out)
	case *ast.Update:
		return s.execUpdate(q, parameters, out)
	case *ast.LoadData:
		return s.execLoadData(q, parameters, out)
	case *ast.Handler:
		return s.execHandler(q, parameters, out)
	case *ast.Delete:
		return s.execDelete(q, parameters, out)
	case *ast.SetStatement:
		return s.sendOK(s.execSet(q, parameters), out)
	case *ast.Show:
		return s.execShow(q, parameters, out)
	case *ast.Describe:
		return s.execShow(describeAsShow(q), nil, out)
	case *ast.Use:
		return s.sendOK(s.Use(q.Schema), out)
	case *ast.Do:
		return s.sendOK(s.execDo(q.Exprs, parameters), out)
	case *ast.Begin:
		return s.sendOK(s.execBegin(q), out)
	case *ast.EndTransaction:
		return s.sendOK(s.execCommitOrRollback(q), out)
	case *ast.Savepoint:
		return s.sendOK(s.execSavepoint(q), out)
	case *ast.XA:
		return s.execXA(q, out)
	case *ast.CallProcedure:
		return s.execCall(q, parameters, out)
	case *ast.Signal:
		return s.sendOK(programs.ExecSignal(s.newProgramHost(out), q), out)
	case *ast.Explain:
		return s.execExplain(q, parameters, out)
	case *ast.Admin, *ast.Help:
		return s.execAdmin(q, out)
	case *ast.Comment:
		return s.sendOK(nil, out)
	case *ast.UnlockTables:
		return s.sendOK(s.execUnlockTables(), out)
	case *ast.Replication:
		return s.sendOK(s.execReplication(q), out)
	case *ast.Binlog:
		return s.sendOK(s.execBinlog(q), out)
	case *ast.Kill:
		return s.sendOK(s.execKill(q, parameters), out)
	case *ast.Prepare, *ast.Execute, *ast.Deallocate:
		return s.execDynamicSQL(q, out)
	}
	if isTempTableDDL(statement) {
		return s.execDefinition(statement, parameters, out)
	}
	if s.calls.inSubStatement() { // a function or a trigger is part of a statement
		return errno.New(errno.CommitNotAllowedInSfOrTrg)
	}
	if err := s.checkAllowedUnderLocks(statement); err != nil {
		return err
	}
	if err := s.txn.CheckNoXA(); err != nil {
		return err
	}
	if err := s.txn.Commit(); err != nil { // DDL cannot be rolled back
		return err
	}
	s.releaseTransactionMDL()
	err := s.execDefinition(statement, parameters, out)
	if err != nil { // it may have copied rows, even into a table that no longer exists
		s.txn.Rollback()
	}
	return err
}

// checkAllowedUnderLocks refuses statements that cannot run under LOCK TABLES or the session's own global read lock.
func (s *Session) checkAllowedUnderLocks(statement ast.Statement) error {
	switch statement.(type) {
	case *ast.Flush, *ast.LockTables:
		return nil
	case *ast.CreateView, *ast.DropView, *ast.RenameTable, *ast.CreateSchema, *ast.AlterSchema, *ast.DropSchema:
		if s.locks.lockedTables != nil {
			return errno.New(errno.LockOrActiveTransaction)
		}
	}
	if s.locks.holdsGlobalReadLock() { // an internal session would wait for this one
		return errno.New(errno.CantUpdateWithReadlock)
	}
	return nil
}

// isTempTableDDL reports whether a statement creates or drops a temporary table, which causes no implicit commit.
func isTempTableDDL(statement ast.Statement) bool {
	switch q := statement.(type) {
	case *ast.CreateTable:
		return q.Temporary
	case *ast.DropTable:
		return q.Temporary
	}
	return false
}

// sendOK ends a statement that has no result set, or returns err if that is not nil.
func (s *Session) sendOK(err error, out Output) error {
	if err != nil {
		return err
	}
	s.evalSession.RowCount = 0
	return out.End(s.okStatus())
}

// execDo evaluates expressions for their side effects.
func (s *Session) execDo(exprs []ast.Expr, parameters []values.Value) error {
	for _, e := range exprs {
		if _, _, err := s.evalExpr(e, parameters); err != nil {
			return err
		}
	}
	return nil
}

// evalExpr evaluates a standalone expression.
func (s *Session) evalExpr(e ast.Expr, parameters []values.Value) (values.Value, *values.Type, error) {
	p := s.newPlanner(parameters)
	defer p.Close()
	if err := s.materializeDerived(p, &ast.Do{Exprs: []ast.Expr{e}}, parameters); err != nil {
		return values.Value{}, nil, err
	}
	compiled, err := expressions.Compile(e, p.EmptyScope())
	if err = p.DeniedOr(err); err != nil {
		return values.Value{}, nil, err
	}
	var v values.Value
	err = s.inTransaction(func() error { // it may read tables, and functions may change some
		f := s.newEvalContext(p, parameters)
		if v = compiled.Eval(f); f.Reserve(len(v.Bytes()), "a variable") {
			v = v.Clone()
		}
		return f.Err
	})
	return v, compiled.Type(), err
}
