package sql

import (
	"time"

	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/dml"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor"
	"github.com/pandabeardb/panda/disk/sql/privilege"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A programHost executes the statements of a stored program in a session.
type programHost struct {
	session     *Session
	out         Output
	parameters  []values.Value // of the prepared CALL
	interrupted Output         // the Output of a result set that an error has left open
}

func (s *Session) newProgramHost(out Output) *programHost {
	return &programHost{session: s, out: out}
}

func (h *programHost) Session() *eval.Session { return &h.session.evalSession }

// withLocals runs the callback with the variables of a program in scope.
func (h *programHost) withLocals(l *programs.Locals, do func() error) error {
	locals, usedTable := h.session.calls.locals, h.session.stmt.usedTable
	defer func() { h.session.calls.locals, h.session.stmt.usedTable = locals, usedTable }()
	h.session.calls.locals, h.session.stmt.usedTable = l, false
	isPart := atomicPart{h.session}.isRunning()
	if !isPart { // each step of a program is a statement of its own
		h.session.stmt.tables.beginStatement(h.session.calls.subStatementDepth)
	}
	err := do()
	if h.session.stmt.usedTable {
		h.session.stmt.warnings.ClearEarlier()
	}
	if isPart { // Atomically ends the statement
		return err
	}
	h.session.tableLocking().endIfAborted(err)
	if !h.session.calls.inSubStatement() {
		h.session.releaseStatementLocks()
	}
	return toHandlerError(err, h.session.calls.inSubStatement())
}

// RunStatement executes one statement of a program. Any result set that the statement sends is marked as being followed
// by further results.
func (h *programHost) RunStatement(s ast.Statement, l *programs.Locals) error {
	return h.withLocals(l, func() error {
		if l.InSubStatement() {
			defer func(kept dml.Progress) { h.session.dmlState.Progress = kept }(h.session.dmlState.Progress)
		}
		h.session.dmlState.Begin()
		if h.session.beginProgramStatement(); l.Source != nil && !h.session.calls.inSubStatement() {
			defer h.session.swapProcessQuery(h.session.swapProcessQuery(l.Source.Text))
		}
		out := &programOutput{out: h.out}
		err := h.session.authorizeAndRun(s, nil, out)
		if out.open {
			h.interrupted = out
		}
		h.session.dmlState.StrictWriter, h.session.dmlState.StrictError = nil, nil // the program may evaluate an expression next
		return err
	})
}

// swapProcessQuery sets the statement that SHOW PROCESSLIST shows, and returns the previous one.
func (s *Session) swapProcessQuery(text []byte) (previous []byte) {
	s.processInfo.Lock()
	defer s.processInfo.Unlock()
	previous, s.processInfo.query = s.processInfo.query, text
	return previous
}

// beginProgramStatement starts a statement of a stored program. Inside a function or trigger the current time does
// not advance.
func (s *Session) beginProgramStatement() {
	if s.evalSession.LastInsertSet {
		s.variables.LastInsertID = s.evalSession.LastInsertID
	}
	now := s.evalSession.Now
	if s.syncEvalSession(); s.calls.inSubStatement() {
		s.evalSession.Now = now.In(s.evalSession.Zone)
	}
}

func (h *programHost) AdvanceClock() {
	if h.session.variables.Timestamp == 0 && !h.session.calls.inSubStatement() {
		h.session.evalSession.Now = time.Now().In(h.session.evalSession.Zone)
	}
}

func (h *programHost) InStrictWrite() bool { return h.session.calls.inStrictWrite }

func (h *programHost) Atomically(e ast.Expr, q *ast.Query, l *programs.Locals, do func() error) error {
	s := h.session
	if s.calls.inSubStatement() {
		return do()
	}
	var statement ast.Statement
	if q != nil {
		statement = &ast.SelectStatement{Query: q}
	}
	return h.withLocals(l, func() error {
		defer s.leaveScope(s.enterScope(statement, e))
		return atomicPart{s}.run(do)
	})
}

func (h *programHost) EvalExpr(e ast.Expr, l *programs.Locals) (v values.Value, t *values.Type, err error) {
	err = h.withLocals(l, func() error {
		defer h.session.leaveScope(h.session.enterScope(nil, e))
		v, t, err = h.session.evalExpr(e, h.parameters)
		h.session.stmt.usedTable = false // an expression is not a statement, so reading its tables does not clear the warnings
		return err
	})
	return v, t, err
}

func (h *programHost) OpenCursor(q *ast.Query, l *programs.Locals) (rows programs.Rows, err error) {
	err = h.withLocals(l, func() error {
		defer h.session.leaveScope(h.session.enterScope(&ast.SelectStatement{Query: q}, nil))
		if q.Hints != nil {
			defer h.session.setStatement().applyHints(q.Hints)()
		}
		var cursor *executor.Cursor
		err := atomicPart{h.session}.run(func() (err error) { // derived tables run during planning
			cursor, err = h.session.materializeQuery(q)
			return err
		})
		if err == nil {
			rows = cursor
		} else if cursor != nil {
			cursor.Close()
		}
		return err
	})
	return rows, err
}

// errSecondRow rolls back a program's SELECT … INTO.
var errSecondRow = errno.New(errno.TooManyRows)

// materializeQuery runs a query and buffers its rows, so that later changes do not affect them. It may return rows
// together with an error.
func (s *Session) materializeQuery(q *ast.Query) (rows *executor.Cursor, err error) {
	p := s.newPlanner(nil)
	defer p.Close()
	if err := s.materializeDerived(p, &ast.SelectStatement{Query: q}, nil); err != nil {
		return nil, err
	}
	plan, err := p.PlanQuery(q)
	if err != nil {
		return nil, err
	}
	if err := s.checkLockingReads(p); err != nil {
		return nil, err
	}
	if l := s.calls.locals; l != nil && s.evalSession.Personality.RejectsInvalidValues() {
		executor.MakeItemsStrict(plan, l.AssignsLocal)
	}
	err = s.inTransaction(func() error {
		ctx := s.newEvalContext(p, nil)
		defer executor.ReleaseDerivedTables(ctx)
		var assign executor.Assigner
		var singleRow bool
		if l := s.calls.locals; l != nil {
			assign, singleRow = l.Assign, l.SingleRow
		}
		rows = executor.OpenCursor(ctx, plan, assign, singleRow)
		if !plan.Selects[0].CalcFoundRows {
			s.evalSession.FoundRows = ctx.SkippedRows + int64(rows.Len())
		}
		if singleRow && rows.Len() > 1 && ctx.Err == nil {
			return errSecondRow
		}
		return ctx.Err
	})
	if err == errSecondRow { // the program assigns the first row before it reports the error
		return rows, nil
	}
	return rows, err
}

func (h *programHost) Diagnostics() *programs.DiagnosticsArea { return &h.session.stmt.warnings }

func (h *programHost) EndStep(failure *errno.Error) []programs.Condition {
	if failure != nil {
		h.session.evalSession.RowCount = -1
		h.session.stmt.warnings.AddError(failure, h.session.variables.MaxErrorCount)
	}
	h.session.stmt.publishWarningCounts(h.session.variables)
	return h.session.stmt.warnings.EndStep()
}

func (h *programHost) EndResult() error {
	out := h.interrupted
	if out == nil {
		return nil
	}
	h.interrupted = nil
	st := h.session.okStatus()
	st.EndsResultSet = true
	return out.End(st)
}

// withOwnConditions runs a stored program with its own diagnostics area, and outside the strict mode of the calling
// statement. The conditions that remain in that area are then passed to the caller, unless `silent` is set and the
// program succeeded.
func (s *Session) withOwnConditions(silent bool, do func() error) error {
	caller, progress, warn := s.stmt.warnings, s.dmlState.Progress, s.evalSession.Warn
	warningCount, errorCount := s.variables.WarningCount, s.variables.ErrorCount
	s.stmt.warnings, s.evalSession.Warn = caller.Nested(), s.calls.warn
	s.dmlState.Begin()
	err := do()
	if err != nil || !silent && warn != nil {
		progress.WarningCount += caller.Merge(&s.stmt.warnings, s.variables.MaxErrorCount)
	}
	s.stmt.warnings, s.dmlState.Progress, s.evalSession.Warn = caller, progress, warn
	s.variables.WarningCount, s.variables.ErrorCount = warningCount, errorCount
	return err
}

// programOutput is the Output of a statement in a stored program. It forwards only result sets, and marks each one as
// being followed by another result.
type programOutput struct {
	out  Output
	open bool // a result set has begun and not ended
}

func (i *programOutput) Columns(columns []Column) error {
	if i.out == nil {
		return errno.New(errno.SpNoRetset, "function")
	}
	i.open = true
	return i.out.Columns(columns)
}

func (i *programOutput) Row(row []values.Value) error { return i.out.Row(row) }

func (i *programOutput) End(s *Status) error {
	if i.out == nil || !s.EndsResultSet {
		return nil
	}
	i.open = false
	s.Warnings = 0 // the status of CALL reports them
	return i.out.End(s)
}

func (i *programOutput) File(string, func([]byte) error) error {
	return errno.New(errno.SpBadstatement, "LOAD DATA")
}

// withSchema runs the callback with another database as the current one.
func (s *Session) withSchema(schema string, do func() error) error {
	before := s.schema
	defer func() {
		s.schema = before
		if s.calls.droppedSchema == before && before != "" {
			if exists, _ := s.server.hasSchema(before); !exists {
				s.schema = ""
			}
		}
		s.evalSession.Schema = s.schema
	}()
	s.schema, s.evalSession.Schema = schema, schema
	return do()
}

// runSubStatement runs part of a function or trigger inside the calling statement. Nothing is committed before that
// statement ends.
func (s *Session) runSubStatement(do func(h *programHost) error) error {
	if err := s.calls.enterSubStatement(); err != nil {
		return err
	}
	defer func() { s.calls.subStatementDepth-- }()
	return do(s.newProgramHost(nil))
}

// withSavepointLevel runs a function or trigger in its own database and settings, on a new savepoint level. The program
// cannot see existing savepoints. Its own savepoints, and its values of LAST_INSERT_ID() and FOUND_ROWS(), are
// discarded when it ends.
func (s *Session) withSavepointLevel(schema string, context creationContext, do func() error) error {
	defer func(before bool) { s.calls.inStrictWrite = before }(s.calls.inStrictWrite)
	s.calls.inStrictWrite = s.calls.inStrictWrite || s.dmlState.IsStrictWrite()
	defer func(id, sessionID uint64, set bool, found int64) {
		s.evalSession.LastInsertID, s.variables.LastInsertID, s.evalSession.LastInsertSet, s.evalSession.FoundRows = id, sessionID, set, found
	}(s.evalSession.LastInsertID, s.variables.LastInsertID, s.evalSession.LastInsertSet, s.evalSession.FoundRows)
	defer s.calls.restoreOptions(s.variables, len(s.calls.savedOptions))
	return s.txn.WithSavepointLevel(func() error {
		return s.withSchema(schema, func() error { return s.withCreationContext(context, do) })
	})
}

// A creationContext holds the settings that were in effect when a stored program was created. The program runs with
// these settings.
type creationContext struct {
	mode                         eval.Mode
	client, connection, database uint16 // collations
	isASCII                      bool   // the program's text
}

func creationContextOf(r *programs.Routine, p *programs.Program) creationContext {
	return creationContext{r.Mode, r.Client, r.Connection, r.SchemaCollation, p.IsASCII}
}

// withCreationContext runs a program with the settings that it was created with. The session's settings are restored
// afterwards, even if the program changed them.
func (s *Session) withCreationContext(context creationContext, do func() error) error {
	v := s.variables
	defer s.applyCreationContext(creationContext{mode: v.Mode, client: v.Client, connection: v.Connection})
	if context.database != 0 && context.database != v.Database {
		defer v.RestoreSchemaCollation(v.ReplaceSchemaCollation(context.database))
	}
	s.applyCreationContext(context)
	defer swapDialect(s, swapDialect(s, v.DialectOfText(context.isASCII))) // the program may run SET NAMES
	return do()
}

func (s *Session) applyCreationContext(c creationContext) {
	v := s.variables
	set := func(name string, from, to uint64) {
		if from != to {
			value := values.OfUint(to)
			v.Set(name, ast.ScopeSession, &value)
		}
	}
	set("sql_mode", uint64(v.Mode), uint64(c.mode))
	set("character_set_client", uint64(v.Client), uint64(c.client))
	set("collation_connection", uint64(v.Connection), uint64(c.connection))
	s.evalSession.Mode = v.Mode
	syncDialect(&s.evalSession, s.variables)
}

// execCall executes CALL.
func (s *Session) execCall(q *ast.CallProcedure, parameters []values.Value, out Output) error {
	r, err := s.findRoutine(ast.CallProcedure{Schema: q.Schema, Name: q.Name}, false)
	if err != nil {
		return err
	}
	if err := privilege.CheckExecute(s.securityContext(), r); err != nil {
		return err
	}
	p, err := s.compileRoutine(r)
	if err != nil {
		return err
	}
	if s.calls.inSubStatement() && p.SubStatementErr != nil {
		return p.SubStatementErr
	}
	if err := s.calls.pushRoutine(r, s.variables.MaxRecursionDepth); err != nil {
		return err
	}
	defer s.calls.popRoutine()
	h := s.newProgramHost(out)
	h.parameters = parameters
	caller, moreResults := s.calls.locals, s.stmt.moreResults
	definer, may := privilege.Definer(r)
	s.stmt.moreResults = true                                            // the status of CALL follows the procedure's result sets
	outs, err := p.Call(h, q.Args, caller, func(do func() error) error { // the arguments are evaluated in the caller's context
		return s.withSchema(r.Schema, func() error {
			return s.withCreationContext(creationContextOf(r, p), func() error {
				return s.runAsDefiner(definer, may, func() error { return s.withOwnConditions(false, do) })
			})
		})
	})
	if s.binlog != nil && len(s.calls.routines) == 1 {
		s.binlog.WarnUnsafe()
	}
	affected := uint64(max(s.evalSession.RowCount, 0))
	if err == nil && len(outs) > 0 {
		err = s.returnParameters(outs, out)
	}
	if s.stmt.moreResults = moreResults; err != nil || caller != nil {
		return err
	}
	return s.sendAffected(affected, out)
}

// resolveFunctionUnchecked resolves a call of a stored function without checking privileges.
func (s *Session) resolveFunctionUnchecked(c *ast.Call, args []eval.Expression) (eval.Expression, error) {
	return s.resolveFunction(c, args, nil)
}

// resolveFunction resolves a call of a stored function for a caller with the given privileges.
func (s *Session) resolveFunction(c *ast.Call, args []eval.Expression, by *accounts.SecurityContext) (eval.Expression, error) {
	s.plans.markUncacheable()
	s.stmt.callsFunction = true
	if s.resolveSchema(c.Schema) == "" && !s.evalSession.Personality.HasRevisedFunctions() { // MySQL 8 reports that no database is selected
		return nil, errno.New(errno.SpDoesNotExist, "FUNCTION", c.Name)
	}
	r, err := s.findRoutine(ast.CallProcedure{Schema: c.Schema, Name: c.Name}, true)
	if err == nil {
		err = privilege.CheckExecute(by, r)
	}
	if err == nil {
		err = s.lockData()
	}
	if err != nil {
		return nil, err
	}
	p, err := s.compileRoutine(r)
	if err != nil {
		return nil, err
	}
	h := &functionHost{s.newProgramHost(nil)}
	definer, may := privilege.Definer(r)
	if own := s.securityContext(); definer == "" && by != nil && own != nil && by.Account() != own.Account() { // the invoker is a view's definer
		definer, may = by.Account(), func(*accounts.SecurityContext) error { return nil }
	}
	return p.NewCall(args, func(args []values.Value, types []*values.Type) (v values.Value, err error) {
		if s.stmt.inExplain && s.client.GuardsExplain {
			return v, &errno.Error{Code: errno.NotSupportedYet, State: "42000", Text: "This plan is not shown: it would run the stored function " + r.Schema + "." + r.Name + " with your privileges"}
		}
		if err := s.calls.pushRoutine(r, s.variables.MaxRecursionDepth); err != nil {
			return v, err
		}
		defer s.calls.popRoutine()
		mode := s.evalSession.Mode
		call := func() error {
			return s.runAsDefiner(definer, may, func() error {
				return s.withSavepointLevel(r.Schema, creationContextOf(r, p), func() error {
					return s.withOwnConditions(false, func() (err error) {
						v, err = p.CallFunction(h, mode, args, types)
						return err
					})
				})
			})
		}
		if s.binlog != nil {
			err = s.binlog.callFunction(r, args, types, call)
		} else {
			err = call()
		}
		return v, err
	})
}

// A functionHost runs a stored function, whose statements are part of the calling statement.
type functionHost struct{ *programHost }

func (h *functionHost) RunStatement(q ast.Statement, l *programs.Locals) (err error) {
	return h.session.runSubStatement(func(inner *programHost) error { return inner.RunStatement(q, l) })
}

func (h *functionHost) Atomically(_ ast.Expr, _ *ast.Query, _ *programs.Locals, do func() error) error {
	return do()
}

func (h *functionHost) EvalExpr(e ast.Expr, l *programs.Locals) (v values.Value, t *values.Type, err error) {
	err = h.session.runSubStatement(func(inner *programHost) error {
		v, t, err = inner.EvalExpr(e, l)
		return err
	})
	return v, t, err
}

func (h *functionHost) OpenCursor(q *ast.Query, l *programs.Locals) (rows programs.Rows, err error) {
	err = h.session.runSubStatement(func(inner *programHost) error {
		rows, err = inner.OpenCursor(q, l)
		return err
	})
	return rows, err
}
