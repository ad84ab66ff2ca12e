package sql

import (
	"bytes"
	"strings"
	"sync"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/admin"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/dml"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor"
	"github.com/pandabeardb/panda/disk/sql/infoschema"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/txn"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// A Session holds the state of one connection. Only one goroutine may use it at a time.
type Session struct {
	server         *Server
	client         *Client
	disconnect     func()
	mustDisconnect bool // the connection ends after this statement, as for COMMIT RELEASE
	detached       bool // the connection has ended, and left a prepared XA branch
	schema         string
	variables      *variables.Session
	evalSession    eval.Session           // the session state that expressions can read
	killed         func() <-chan struct{} // for disk.TransactionOptions
	privileges     privilegeCache

	txn        *txn.Txn
	locks      tableLocks
	stmt       statement
	dmlState   dml.Statement
	calls      callStack
	parseCache parseCache
	plans      planCache
	route      *Route          // nil outside a cluster
	binlog     *sessionLog     // nil: the session is not logged
	replica    *replicaSession // nil outside a cluster, and for the server's own sessions

	tempTables        map[string]*planner.Source
	parkedTempTables  map[uint64]map[string]*planner.Source // the temporary tables of other values of pseudo_thread_id
	handlers          map[string]*admin.Handler
	prepared          map[string]*Prepared
	preparedCount     int  // open prepared statements, including unnamed ones
	generatedInsertID bool // the previous INSERT generated an ID, which "column IS NULL" may find

	editedPrograms  bool // it has locked mysql.proc or mysql.event for writing; see reloadEditedPrograms
	registeredSlave bool // it has sent COM_REGISTER_SLAVE

	command     string // the Command column of SHOW PROCESSLIST while a statement runs
	processInfo processInfo
	counters    *variables.SessionStatus
	profiles    infoschema.Profiler
	usage       *accounts.Usage // resource usage of the account; nil: not counted
}

// A statement is the state of the statement that is running. A session reuses one for all its statements.
type statement struct {
	startTime            time.Time // regardless of SET TIMESTAMP
	warnings             programs.DiagnosticsArea
	reads, previousReads eval.HandlerStats
	scope                lockScope
	tables               tablesInUse
	usedTable            bool   // it names a table, and therefore clears the previous warnings
	astReusable          bool   // its AST may run again, so its plan is worth caching
	readsNoRows          bool   // it opens its table only for the definition
	inShow               bool   // it is a SHOW that is being answered from information_schema
	callsFunction        bool   // it calls a stored function
	atomic               bool   // an atomicPart is running
	lacksInput           bool   // LOAD DATA cannot open its file, and has the same error as a table without its file
	inExplain            bool   // it is an EXPLAIN
	outParameters        bool   // the current result has the OUT parameters of a CALL
	moreResults          bool   // another result follows the current one
	status               Status // reused by point selects and UPDATE, so that they allocate no Status
}

func (st *statement) reset() {
	st.warnings.BeginStatement()
	st.usedTable, st.tables.hasMerge, st.callsFunction, st.lacksInput, st.scope = false, false, false, false, lockScope{}
	st.tables.beginStatement(0)
}

// publishWarningCounts sets @@warning_count and @@error_count, if the conditions have changed.
func (st *statement) publishWarningCounts(v *variables.Session) {
	if st.warnings.Changed {
		v.WarningCount, v.ErrorCount = uint64(st.warnings.Total), uint64(st.warnings.Errors)
	}
}

// publishCounters adds the statement's reads to the status counters.
func (st *statement) publishCounters(counters *variables.SessionStatus) {
	counters.AddReads(&st.reads)
	st.previousReads, st.reads = st.reads, eval.HandlerStats{}
	counters.Publish()
}

// processInfo is the part of a session that other sessions see, for SHOW PROCESSLIST and KILL.
type processInfo struct {
	sync.Mutex
	schema    string
	query     []byte // the running statement's text, borrowed from the statement; empty if the session is idle
	waitState string // the state to show while a function waits
	inTxn     bool
	kill      chan struct{} // closed to kill the running statement; nil once closed
	since     time.Time

	onDisk            disk.Transaction // the latest transaction, which may have ended; nil in an idle session without a transaction
	checksForeignKeys bool             // foreign_key_checks at the start of that transaction
	monitored         bool             // a monitoring query has seen onDisk
}

// setProcessInfo publishes the running statement for SHOW PROCESSLIST. An empty text means that the session is
// idle.
func (s *Session) setProcessInfo(text []byte) {
	since := s.stmt.startTime
	if len(text) == 0 {
		since = time.Now()
	}
	s.processInfo.Lock()
	defer s.processInfo.Unlock()
	s.processInfo.schema, s.processInfo.query, s.processInfo.since, s.processInfo.inTxn = s.schema, text, since, s.txn.Active()
	if len(text) == 0 && !s.processInfo.inTxn {
		s.processInfo.onDisk = nil
	}
	if s.processInfo.kill == nil {
		s.processInfo.kill = make(chan struct{})
		s.evalSession.Killed = s.processInfo.kill
	}
}

// warn records a note, warning or error of the current statement.
func (s *Session) warn(level string, e *errno.Error) {
	if level == "Note" && !s.variables.Notes {
		return
	}
	s.dmlState.RecordWarning(level, e)
	if s.dmlState.StrictError != nil && level == "Warning" {
		level = "Error"
	}
	s.stmt.warnings.Add(level, e, s.variables.MaxErrorCount)
}

// noteOrError returns e, or only records it as a note if the statement has IF EXISTS or IF NOT EXISTS.
func (s *Session) noteOrError(ifClause bool, e *errno.Error) error {
	if !ifClause {
		return e
	}
	s.warn("Note", e)
	return nil
}

// Run executes the statements of `text` in order, and stops at the first error.
func (s *Session) Run(text []byte, out Output) error {
	defer func() { s.stmt.moreResults = false }()
	for {
		if s.variables.Profiling {
			s.profiles.MarkReceived()
		}
		s.stmt.moreResults = false
		if q, parameters := s.lookupParseCache(text); q != nil {
			return s.runCached(q, text, parameters, out)
		}
		dialect := s.parserOptions()
		dialect.NoPlaceholders = true
		statement, rest, err := parser.Parse(text, dialect)
		if err != nil {
			s.resetStatement(nil)
			return s.recordError(err)
		}
		if parser.IsBlank(rest) {
			rest = nil
		}
		more := len(rest) > 0 && s.client.MultiStatements
		if len(rest) > 0 && !more {
			s.resetStatement(nil)
			return s.recordError(errno.New(errno.ParseError, syntaxErrorMessage, rest, 1))
		}
		s.stmt.moreResults = more
		if more { // `rest` is a suffix of the parser's input
			text = bytes.TrimRight(text, lexer.Whitespace+";")
		}
		killed := s.evalSession.Killed // after a KILL, the field gets a new channel when the statement ends
		if err := s.runStatement(statement, text[:len(text)-len(rest)], nil, out); err != nil {
			return err
		}
		if !more {
			return nil
		}
		if isClosed(killed) {
			return s.recordError(disk.ErrKilled)
		}
		if s.route != nil {
			if err := s.route.router.StatementEnded(len(text) - len(rest)); err != nil {
				return err
			}
		}
		text = rest
	}
}

const syntaxErrorMessage = "You have an error in your SQL syntax; check the manual that corresponds to your MySQL server version for the right syntax to use"

// resetStatement clears the state of the previous statement.
func (s *Session) resetStatement(text []byte) {
	s.stmt.reset()
	s.dmlState.Begin()
	s.evalSession.LastRowNumber = 0
	s.syncEvalSession()
	s.setProcessInfo(text)
}

// runStatement executes one parsed statement atomically, and then updates counters, warnings and locks.
func (s *Session) runStatement(statement ast.Statement, text []byte, parameters []values.Value, out Output) (err error) {
	defer s.recoverPanic(&err)
	properties := ast.PropertiesOf(statement)
	if properties.Has(ast.ShowsWarnings) {
		s.dmlState.WarningCount = 0 // SHOW WARNINGS raises no warnings itself
		s.syncEvalSession()
	} else {
		s.resetStatement(text)
	}
	s.counters.Add(variables.Questions, 1)
	if s.variables.StatementID = 0; !properties.Has(ast.Administrative) {
		s.variables.OrdinaryStatements++
	}
	defer s.stmt.publishCounters(s.counters)
	defer s.setProcessInfo(nil)
	if s.variables.Profiling && !properties.Has(ast.NotProfiled) {
		s.profiles.Begin(text, s.WithoutPasswords)
		defer func() {
			s.profiles.EndStage("cleaning up")
			s.profiles.End(s.variables.ProfilingHistorySize, s.variables.Profiling)
		}()
	}
	if out, err = s.beginStatement(statement, text, out); err == nil {
		err = s.checkResourceLimits(statement)
	}
	s.profiles.EndStage("starting")
	if err == nil {
		err = limitedStatement{s}.runWithTimeLimit(statement, parameters, out)
	}
	s.profiles.EndStage("executing")
	if s.variables.OneShot {
		err = firstError(err, s.endOneShot(statement))
	}
	if s.evalSession.LastInsertSet {
		s.variables.LastInsertID = s.evalSession.LastInsertID
	}
	err = s.endStatement(err)
	checkLeaks(s, text)
	if err == nil && properties.Has(ast.ShowsWarnings) {
		return nil
	}
	if err = s.recordError(err); err != nil && properties.Has(ast.DiscardsError) {
		s.stmt.warnings = programs.DiagnosticsArea{}
	}
	return err
}

// runAsStatement runs work that no client sent, such as an event, as if it were one statement.
func (s *Session) runAsStatement(text []byte, do func() error) (err error) {
	defer s.recoverPanic(&err)
	s.resetStatement(text)
	defer s.stmt.publishCounters(s.counters)
	defer s.setProcessInfo(nil)
	if _, err = s.beginStatement(nil, text, nil); err == nil {
		err = do()
	}
	err = s.endStatement(err)
	return s.recordError(err)
}

// releaseStatementLocks releases the locks that last for one client statement or one step of a procedure.
func (s *Session) releaseStatementLocks() {
	s.releaseTransactionMDL()
	s.locks.releaseStatement()
}

// beginStatement prepares the logging and replication of a statement, and returns the Output that the statement must
// use. For internal work, which no client sent, the parameters `statement` and `out` are nil.
func (s *Session) beginStatement(statement ast.Statement, text []byte, out Output) (Output, error) {
	if s.binlog != nil && statement != nil {
		out = s.binlog.beginCommand(text, out)
	}
	if s.replica != nil {
		return out, s.replica.begin(statement)
	}
	return out, nil
}

// endStatement releases the locks of a statement that has ended with err, and completes its logging and replication.
func (s *Session) endStatement(err error) error {
	s.tableLocking().endIfAborted(err)
	s.releaseStatementLocks()
	if s.binlog != nil {
		err = s.binlog.endCommand(err)
	}
	if s.replica != nil {
		err = s.replica.end(err)
	}
	s.reloadEditedPrograms()
	return err
}

// recordError completes the diagnostics area of a statement that has ended. It returns err as a MySQL error.
func (s *Session) recordError(err error) error {
	if err != nil {
		e := toMySQLError(err)
		if !s.stmt.lacksInput {
			s.server.damage.note(err, e)
		}
		s.stmt.warnings.AddError(e, s.variables.MaxErrorCount)
		err, s.evalSession.RowCount = e, -1
	} else if s.stmt.usedTable || s.evalSession.Personality.StacksDiagnostics() {
		s.stmt.warnings.ClearEarlier()
	}
	s.stmt.publishWarningCounts(s.variables)
	return err
}

// newEvalContext returns the context in which the statement's expressions are evaluated.
func (s *Session) newEvalContext(p *planner.Planner, parameters []values.Value) *eval.Context {
	return bindContext(s, new(eval.Context), p, parameters)
}

// bindContext prepares an empty context for the running statement.
func bindContext(s *Session, ctx *eval.Context, p *planner.Planner, parameters []values.Value) *eval.Context {
	ctx.Session, ctx.Parameters = &s.evalSession, parameters
	ctx.Reader, ctx.Reads, ctx.RowNumber = statementReader{s}, &s.stmt.reads, s.evalSession.LastRowNumber
	if s.calls.locals != nil {
		ctx.Variables = s.calls.locals.Values
	}
	executor.Prepare(ctx, p)
	return ctx
}

func (s *Session) newPlanner(parameters []values.Value) *planner.Planner {
	p := &planner.Planner{Catalog: tableOpener{s}, Session: &s.evalSession, Schema: s.schema, Parameters: parameters, NewSubquery: executor.NewSubquery,
		DefineTable: defineResultTable, SystemVariable: s.systemVariable, Function: s.resolveFunctionUnchecked}
	if s.variables.AutoIsNull && s.generatedInsertID {
		p.AutoIsNull, p.LastInsertID = &s.generatedInsertID, s.evalSession.LastInsertID
	}
	if !s.variables.BigSelects && !s.stmt.inShow {
		p.MaxJoinSize = float64(s.variables.MaxJoinSize)
	}
	if s.calls.locals != nil {
		p.Variable, p.VariableValues = s.calls.locals.Variable, s.calls.locals.Values
	}
	p.KeepsFractions = s.calls.locals != nil && s.calls.locals.KeepsFractions() || s.server.variables.ReportsLaterVersion()
	s.addReadLocks(p)
	s.addPrivilegeChecks(p)
	return p
}

// newCheckingPlanner returns a planner for plans that only check names and describe columns, and for HANDLER, which stops
// at its limit. max_join_size does not apply to them, and they do not use up sql_auto_is_null.
func newCheckingPlanner(s *Session, parameters []values.Value) *planner.Planner {
	p := s.newPlanner(parameters)
	p.MaxJoinSize, p.AutoIsNull = 0, nil
	return p
}

// okStatus returns the status of a successful statement.
func (s *Session) okStatus() *Status {
	st := s.newStatus()
	return &st
}

func (s *Session) newStatus() Status {
	st := Status{Warnings: s.dmlState.WarningCount, Flags: s.statusFlags()}
	if time.Since(s.stmt.startTime) > s.variables.LongQueryTime {
		st.Flags |= results.StatusSlow
	}
	return st
}

func (s *Session) statusFlags() (f results.StatusFlags) {
	if s.txn.Active() {
		f |= results.StatusInTransaction
	}
	if s.stmt.outParameters {
		f |= results.StatusOutParameters
	}
	if s.stmt.moreResults {
		f |= results.StatusMoreResults
	}
	if s.variables.Autocommit {
		f |= results.StatusAutocommit
	}
	if s.variables.Mode&eval.ModeNoBackslashEscapes != 0 {
		f |= results.StatusNoBackslashEscapes
	}
	return f
}

// Find locks and opens a table that has no alias.
func (s *Session) Find(schema, name string) (*planner.Source, error) {
	return s.OpenTable(schema, name, name)
}

// OpenTable locks and opens a table for the planner.
func (s *Session) OpenTable(schema, name, alias string) (*planner.Source, error) {
	return tableOpener{s}.OpenTable(schema, name, alias)
}

// A tableOpener is a Session as the planner's catalog.
type tableOpener struct{ session *Session }

var _ planner.FunctionCatalog = tableOpener{}

func (s tableOpener) HasFunction(schema, name string) bool {
	return s.session.HasFunction(schema, name)
}

func (s tableOpener) OpenTable(schema, name, alias string) (*planner.Source, error) {
	return s.open(schema, name, alias, mdl.SharedRead)
}

// OpenForUpdate implements planner.LockingCatalog.
func (s tableOpener) OpenForUpdate(schema, name, alias string) (*planner.Source, error) {
	return s.open(schema, name, alias, s.forUpdateMode())
}

func (s tableOpener) open(schema, name, alias string, mode mdl.Mode) (*planner.Source, error) {
	s.session.stmt.usedTable = true
	if schema == "" {
		return nil, errno.New(errno.NoDbError)
	}
	if strings.EqualFold(schema, infoschema.Schema) {
		if r := s.session.securityContext(); r != nil && len(name) > 7 && strings.EqualFold(name[:7], "innodb_") {
			if err := r.RequireGlobal(accounts.Process); err != nil {
				return nil, err
			}
		}
		if t := s.session.infoSchema().Find(name); t != nil {
			return t, nil
		}
		return nil, errno.New(errno.UnknownTable, name, infoschema.Schema)
	}
	if s.session.server.isPerformanceSchema(schema) {
		return infoSchemaHost{s.session}.openPerformanceTable(name)
	}
	if f := s.session.server.virtualSchema; f != nil && schema == f.Name {
		if t := f.Find(name); t != nil {
			return t, nil
		}
		return nil, errno.New(errno.NoSuchTable, schema, name)
	}
	if t := s.session.tempTables[tempKey(schema, name)]; t != nil && alias != "" { // a view reads the permanent table
		if err := s.session.xaStatement().checkNotEnded(); err != nil {
			return nil, err
		}
		s.session.plans.openedTables = append(s.session.plans.openedTables, t)
		s.session.stmt.tables.add(t, s.session.calls.subStatementDepth)
		return t, nil
	}
	at, err := s.session.server.tables.ResolveName(schema, name)
	if err != nil && s.session.locks.lockedTables == nil { // ALTER TABLE may be about to install the table under this name
		if s.session.locks.awaitDDL(schema + "." + name) {
			at, err = s.session.server.tables.ResolveName(schema, name)
		}
	}
	if err != nil {
		if s.session.locks.lockedTables != nil && alias != "" && !s.session.calls.inSubStatement() {
			err = errno.New(errno.TableNotLocked, alias)
		}
		s.session.replica.noteOpenError(schema, name, err)
		return nil, err
	}
	if err := s.session.acquireMDL(at.Schema, at.Table, alias, mode); err != nil {
		return nil, err
	}
	if snapshot := s.session.locks.readLocalSnapshots[mdl.NewTableRef(at.Schema, at.Table, alias)]; snapshot != nil {
		return snapshot, nil
	}
	found, err := s.session.server.tables.Open(schema, name)
	if err == nil && found.Table != nil && isMergeTable(found.Table) {
		if err = s.session.lockMergeChildren(found, mode); err == nil { // DDL on a child table may have closed the MERGE table meanwhile
			found, err = s.session.server.tables.Open(schema, name)
		}
	}
	if err == nil {
		err = s.session.checkReadable(found)
	} else {
		s.session.replica.noteOpenError(schema, name, err)
	}
	if err == nil {
		err = s.session.lockDataOf(found)
	}
	if err == nil {
		s.session.plans.openedTables = append(s.session.plans.openedTables, found)
		s.session.stmt.tables.add(found, s.session.calls.subStatementDepth)
	}
	return found, err
}
