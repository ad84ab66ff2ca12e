package sql

import (
	"maps"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// authorizeAndRun counts a statement, checks privileges and read_only, and runs it.
func (s *Session) authorizeAndRun(statement ast.Statement, parameters []values.Value, out Output) error {
	if s.route != nil {
		if err := s.route.admit(statement, parameters); err != nil {
			return err
		}
	} else if err := checkEventStays(s, statement); err != nil {
		return err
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
	if q, ok := statement.(*ast.DropSchema); ok && s.route != nil && s.server.moves.state(q.Name) == MoveArriving {
		return s.dropPartialCopy(q.Name, out)
	}
	if s.evalSession.Personality.HasNewerVariables() {
		if hints := ast.HintsOf(statement); hints != nil && *hints != nil {
			defer s.setStatement().applyHints(*hints)()
		}
	}
	if s.variables.NextGTID != "" && s.binlog != nil {
		return s.binlog.runWithGTID(statement, parameters, out)
	}
	return s.lockAndRun(statement, parameters, out)
}

// lockAndRun locks the tables that a statement changes, and then dispatches it.
func (s *Session) lockAndRun(statement ast.Statement, parameters []values.Value, out Output) error {
	properties := ast.PropertiesOf(statement)
	if properties.Has(ast.WritesRows) {
		if err := s.lockWriteTargets(statement); err != nil {
			return err
		}
	}
	before, outer := s.stmt.usedTable, s.enterScope(statement, nil)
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
	if !s.calls.inSubStatement() {
		err = s.txn.EndEarly(err)
	}
	if s.leaveScope(outer); len(parameters) > 0 {
		s.evalSession.ParameterContexts = nil
	}
	s.stmt.usedTable = before || properties.Has(ast.ClearsWarnings) || s.stmt.usedTable && !properties.Has(ast.KeepsWarnings)
	return err
}

// dispatch calls the function that executes this type of statement. It first commits, if the statement commits
// implicitly.
func (s *Session) dispatch(statement ast.Statement, parameters []values.Value, out Output) error {
	properties := ast.PropertiesOf(statement)
	if properties.Has(ast.CommitsImplicitly) {
		if err := s.commitImplicitly(statement); err != nil {
			return err
		}
	}
	if properties.Has(ast.RefusedUnderLockTables) && s.locks.lockedTables != nil {
		if _, renames := statement.(*ast.RenameTable); !renames || !s.evalSession.Personality.RenamesLockedTables() {
			return errno.New(errno.LockOrActiveTransaction)
		}
	}
	switch q := statement.(type) {
	case *ast.SelectStatement:
		return s.execSelect(q.Query, parameters, out)
	case *ast.Insert:
		return s.insertStatement().execInsert(q, parameters, out)
	case *ast.Update:
		return s.execUpdate(q, parameters, out)
	case *ast.LoadData:
		return s.fileTransfer().execLoadData(q, parameters, out)
	case *ast.Handler:
		return s.execHandler(q, parameters, out)
	case *ast.Delete:
		return s.execDelete(q, parameters, out)
	case *ast.SetStatement:
		return s.sendOK(s.setStatement().execSet(q, parameters), out)
	case *ast.Show:
		return s.showStatement().execShow(q, parameters, out)
	case *ast.Describe:
		return s.showStatement().execShow(describeAsShow(q), nil, out)
	case *ast.Use:
		return s.sendOK(s.Use(q.Schema), out)
	case *ast.Do:
		return s.sendOK(atomicPart{s}.run(func() error { return s.execDo(q.Exprs, parameters) }), out)
	case *ast.Begin:
		return s.sendOK(s.execBegin(q), out)
	case *ast.EndTransaction:
		return s.sendOK(s.execCommitOrRollback(q), out)
	case *ast.Savepoint:
		return s.sendOK(s.execSavepoint(q), out)
	case *ast.XA:
		return s.xaStatement().execXA(q, out)
	case *ast.CallProcedure:
		return s.execCall(q, parameters, out)
	case *ast.GetDiagnostics:
		return s.showStatement().execGetDiagnostics(q, out)
	case *ast.Signal:
		return s.sendOK(s.withOwnConditions(false, func() error { return programs.ExecAlone(s.newProgramHost(out), q) }), out)
	case *ast.Explain:
		return s.showStatement().execExplain(q, parameters, out)
	case *ast.Help:
		return s.execHelp(q, out)
	case *ast.Comment:
		return s.sendOK(nil, out)
	case *ast.UnlockTables:
		return s.sendOK(s.tableLocking().execUnlockTables(), out)
	case *ast.Replication:
		return s.sendOK(s.slaveCommands().execReplication(q), out)
	case *ast.Binlog:
		return s.sendOK(s.execBinlog(q), out)
	case *ast.Kill:
		return s.sendOK(s.execKill(q, parameters), out)
	case *ast.Prepare:
		return s.sendOK(s.prepareNamed(q), results.WithInfo{Output: out, Info: "Statement prepared"})
	case *ast.Execute:
		return s.executeNamed(q, out)
	case *ast.Deallocate:
		return s.sendOK(s.deallocateNamed(q), out)
	}
	if s.locks.lockedTables != nil && properties.Has(ast.CommitsImplicitly) && properties.Has(ast.Defines) { // nothing else releases the lock of a new name
		if s.evalSession.Personality.RenamesLockedTables() {
			defer s.locks.releaseFormerNames(maps.Clone(s.locks.lockedTables))
		}
		defer s.locks.releaseSince(len(s.locks.owner.TransactionLocks))
	}
	err := s.execDefinition(statement, parameters, out)
	if err != nil && properties.Has(ast.CommitsImplicitly) { // the statement may have copied rows, even into a table that no longer exists
		s.txn.Rollback()
	}
	if properties.Has(ast.Defines) {
		err = firstError(err, s.forgetRemovedTables())
	}
	return err
}

// commitImplicitly ends the transaction before a statement that cannot be rolled back. It then refuses DDL if the
// session holds the global read lock, because an internal session would wait for that lock.
func (s *Session) commitImplicitly(statement ast.Statement) error {
	if err := s.checkMayCommit(); err != nil {
		return err
	}
	if err := s.txn.Commit(); err != nil {
		return err
	}
	s.releaseTransactionMDL()
	s.route.noteImplicitCommit()
	if s.locks.holdsGlobalReadLock() && !ast.PropertiesOf(statement).Has(ast.ReturnsRows) && s.writesPermanentData(statement) {
		return errno.New(errno.CantUpdateWithReadlock)
	}
	return s.replica.resumeCatchUp()
}

// sendOK ends a statement that has no result set, or returns err if that is not nil.
func (s *Session) sendOK(err error, out Output) error {
	if err != nil {
		return err
	}
	s.evalSession.RowCount = 0
	return out.End(s.okStatus())
}

// execGetDiagnostics keeps ROW_COUNT(), and reports only the conditions that it adds.
func (s showStatement) execGetDiagnostics(q *ast.GetDiagnostics, out Output) error {
	earlier := len(s.stmt.warnings.Conditions)
	if err := s.withOwnConditions(false, func() error { return programs.ExecAlone(s.newProgramHost(out), q) }); err != nil {
		return err
	}
	s.dmlState.WarningCount = max(s.dmlState.WarningCount-earlier, 0)
	return out.End(s.okStatus())
}

// execDo evaluates expressions for their side effects.
func (s *Session) execDo(exprs []ast.Expr, parameters []values.Value) error {
	for _, e := range exprs {
		if ast.HasWindowCall(e) { // a window needs the row of a SELECT
			e = &ast.Subquery{Query: ast.AsQuery(&ast.Do{Exprs: []ast.Expr{e}})}
		}
		if _, _, err := s.evalExpr(e, parameters); err != nil {
			return err
		}
	}
	return nil
}

// evalExpr evaluates a standalone expression.
func (s *Session) evalExpr(e ast.Expr, parameters []values.Value) (v values.Value, t *values.Type, err error) {
	p := s.newPlanner(parameters)
	defer p.Close()
	err = atomicPart{s}.run(func() error { // derived tables run during planning
		if err := s.materializeDerived(p, &ast.Do{Exprs: []ast.Expr{e}}, parameters); err != nil {
			return err
		}
		compiled, err := expressions.Compile(e, p.EmptyScope())
		if err = p.DeniedOr(err); err != nil {
			return err
		}
		if eval.ColumnCount(compiled) != 1 {
			return errno.New(errno.OperandColumns, 1)
		}
		if err := s.checkLockingReads(p); err != nil {
			return err
		}
		return s.inTransaction(func() error { // the expression may read tables, and stored functions may change tables
			ctx := s.newEvalContext(p, parameters)
			defer executor.ReleaseDerivedTables(ctx)
			if v = compiled.Eval(ctx); ctx.Reserve(len(v.Bytes()), "a variable") {
				v = v.Clone()
			}
			t = compiled.Type()
			return ctx.Err
		})
	})
	return v, t, err
}
