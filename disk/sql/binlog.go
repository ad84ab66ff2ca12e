package sql

import (
	"cmp"
	"errors"
	"io"
	"slices"
	"strconv"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/binlog/logfiles"
	"github.com/pandabeardb/panda/disk/binlog/master"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/recorder"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// BinaryLogOptions are the settings of the binary log that are not system variables.
type BinaryLogOptions struct {
	Files         logfiles.Options
	Filter        recorder.Filter
	RowEventBytes int  // binlog-row-event-max-size
	ShowPasswords bool // show-slave-auth-info
	Warn          func(text string)
	Archived      bool              // keeps expired files at startup, when the archiver has not yet protected those that it needs
	MemoryImages  map[string][]byte // the images that will be passed to LoadMemoryImages
	// CountStatements is recorder.Server.CountStatements.
	CountStatements func(n int)
}

// masterState is the state of a server in its role as a replication master.
type masterState struct {
	master.Master
	shared        *recorder.Server // nil: there is no binary log
	history       binlog.History
	showPasswords bool
	lacksServerID bool // server_id was 0 at the start, and has not been set since
}

// OpenBinaryLog recovers and starts the binary log. It must be called after Configure and OpenAccounts, and before any
// session that is to be logged.
func (s *Server) OpenBinaryLog(o BinaryLogOptions) error {
	commits := s.tables.Dir.Commits()
	if commits == nil {
		return errors.New("the binary log needs InnoDB's system tablespace")
	}
	if err := s.checkGTIDOptions(true); err != nil {
		return err
	}
	g := s.variables
	if s.master.lacksServerID = g.Number("server_id") == 0; s.master.lacksServerID {
		o.Warn("log-bin is set without server-id: changes are logged with server ID 1, and slaves are refused until server_id is set")
		if err := g.Configure("server_id", "1"); err != nil {
			return err
		}
		s.serverIDChanged.Store(false)
	}
	o.Filter.AdmitsNoSchema = s.Personality().LogsWithoutDatabase()
	shared := &recorder.Server{Variables: g, Filter: o.Filter, Engine: g.Text("default_storage_engine"), RowEventBytes: o.RowEventBytes, Warn: o.Warn,
		CountStatements: o.CountStatements}
	log, err := binlog.OpenLog(binlog.LogOptions{Files: o.Files, Commits: commits, Version: s.logVersion(), Warn: o.Warn, Settings: s.binaryLogSettings,
		Personality: s.Personality(), History: &s.master.history, Digest: s.replaySettings(shared).Digest()})
	if err != nil {
		return err
	}
	s.master.Serve(log)
	shared.Log, s.master.shared, s.master.showPasswords = log, shared, o.ShowPasswords
	if err := s.resolveIntents(log, o.Warn); err != nil {
		s.master.shared = nil // no stop event is written, so the next start retries the recovery
		return errors.Join(err, log.Files().Close())
	}
	if !o.Archived {
		log.PurgeExpired()
	}
	s.master.SemiSync.Warn = o.Warn
	s.configureSemiSync()
	return errors.Join(s.logEmptiedMemoryTables(o.MemoryImages), s.describeBinaryLog(o.Files.Base, o.Files.Index, o.RowEventBytes))
}

// describeBinaryLog sets the variables that describe the open log.
func (s *Server) describeBinaryLog(base, index string, rowEventBytes int) error {
	g := s.variables
	return errors.Join(g.Configure("log_bin", "ON"), g.Configure("binlog_row_event_max_size", strconv.Itoa(rowEventBytes)),
		g.Configure("log_bin_basename", g.AbsolutePath(base)), g.Configure("log_bin_index", g.AbsolutePath(index)))
}

// OmitBinaryLog is called instead of OpenBinaryLog for a server without a log. It records the gap, so that if the log
// is enabled again later, a restore cannot silently skip the gap.
func (s *Server) OmitBinaryLog() error {
	if err := s.checkGTIDOptions(false); err != nil {
		return err
	}
	if dir := s.journalingDir(); dir != nil { // any intents stay behind, and must not be acted on after this server's changes
		if err := dir.BreakWitness(); err != nil {
			return err
		}
	}
	if commits := s.tables.Dir.Commits(); commits != nil {
		return binlog.NoteUnlogged(commits)
	}
	return nil
}

// logVersion returns the version for format descriptions. Readers choose the layout by it, so it ignores
// panda_reported_version.
func (s *Server) logVersion() string {
	if p := s.Personality(); p.WritesNewerLog() {
		return p.Version() + "-panda-log"
	}
	return Version + "-log"
}

// BinaryLog returns the binary log, or nil.
func (s *Server) BinaryLog() *binlog.Log {
	if s.master.shared == nil {
		return nil
	}
	return s.master.shared.Log
}

// A sessionLog connects a session to its Recorder.
type sessionLog struct {
	*recorder.Recorder
	statementCatalog
	text    []byte // the running statement's text, unless the statement belongs to a stored program
	held    heldEnd
	ddl     *loggedDDL     // the running statement, if it is logged DDL
	created map[string]int // the order in which temporary tables were created

	loggedTemporary bool // slaves may have one of the session's temporary tables

	owned     gtid.ID   // from ownGTID to endGTID
	waiting   []gtid.ID // of a slave's complete groups, until their commit
	skipsGTID bool      // gtid_next is an executed GTID, whose transaction has not ended
}

// startLogging gives a new session its Recorder, if there is a binary log.
func (s *Session) startLogging() {
	if s.server.master.shared == nil || s.client.internal || s.client.follower || s.onlyReads() {
		return
	}
	l := &sessionLog{statementCatalog: statementCatalog{s}}
	l.Recorder = recorder.New(s.server.master.shared, l, s.variables, &s.evalSession, s.counters)
	s.binlog, s.dmlState.Log = l, l.Recorder
	s.txn.SetJournal(l.Recorder)
}

// close rolls back the transaction, and logs the end of the session.
func (l *sessionLog) close() {
	s := l.session
	l.End(errno.Internal()) // after a panic
	s.txn.Rollback()
	l.endGTID(false)
	l.releaseWaitingGTIDs()
	if l.HasTemporaryTables() {
		l.logDroppedTemporaryTables()
	}
	l.Close()
	s.server.master.shared.Log.RotateIfFull()
}

// beginCommand is called before a client's statement runs, and returns the Output that the statement must use.
func (l *sessionLog) beginCommand(text []byte, out Output) Output {
	if l.text = text; !l.session.server.master.SemiSync.Enabled() {
		return out
	}
	l.held = heldEnd{Output: out}
	return &l.held
}

const semiSyncState = "Waiting for semi-sync ACK from slave"

// endCommand is called when a client's statement has released its locks. It waits for a semi-synchronous slave before
// the commit is reported to the client.
func (l *sessionLog) endCommand(err error) error {
	s, held := l.session, l.held
	l.text, l.held = nil, heldEnd{}
	if end := l.TakeWritten(); end.File != "" {
		s.server.master.shared.Log.RotateIfFull()
		if semiSync := &s.server.master.SemiSync; semiSync.Enabled() {
			s.setWaitState(semiSyncState)
			defer s.setWaitState("")
			// Both OK and an error would mislead a client, so it is disconnected. A slave thread must learn that it has committed.
			if !semiSync.Wait(end, s.evalSession.Killed) && s.disconnect != nil && s.client.replicator == nil {
				s.disconnect()
				return errno.New(errno.QueryInterrupted)
			}
		}
	}
	return cmp.Or(held.release(), err)
}

// A heldEnd delays the end of a result until another result begins or heldEnd.release is called.
type heldEnd struct {
	Output
	status  Status
	holding bool
}

func (h *heldEnd) Columns(columns []Column) error {
	if err := h.release(); err != nil {
		return err
	}
	return h.Output.Columns(columns)
}

func (h *heldEnd) End(s *Status) error {
	err := h.release()
	h.status, h.holding = *s, true
	return err
}

func (h *heldEnd) release() error {
	if !h.holding {
		return nil
	}
	h.holding = false
	status := h.status
	return h.Output.End(&status)
}

// statement describes the running statement for the Recorder.
func (l *sessionLog) statement(tree ast.Statement, parameters []values.Value) recorder.Statement {
	s := l.session
	if locals := s.calls.locals; locals != nil && locals.Source != nil {
		return recorder.Statement{Tree: tree, Source: locals.Source, Locals: locals}
	}
	return recorder.Statement{Tree: tree, Reusable: s.stmt.astReusable, Text: l.text, Parameters: parameters,
		DerivesTypes: s.evalSession.Personality.DerivesParameterTypes(), KeepsBoundTypes: s.evalSession.KeepsBoundTypes}
}

// dispatch is like Session.dispatch, but also writes to the binary log.
func (l *sessionLog) dispatch(statement ast.Statement, parameters []values.Value, out Output) (err error) {
	s := l.session
	if s.calls.inSubStatement() {
		return s.dispatch(statement, parameters, out)
	}
	if ast.PropertiesOf(statement).Has(ast.WritesRows) && l.Enabled() {
		described := l.statement(statement, parameters)
		err = l.Begin(&described)
	}
	if err == nil {
		err = s.dispatch(statement, parameters, out)
	}
	if err = l.End(err); err != nil && !l.InMultiStatementTransaction() {
		s.txn.Abort()
	}
	return err
}

// callFunction runs a stored function, and logs the call unless the calling statement is logged.
func (l *sessionLog) callFunction(r *programs.Routine, args []values.Value, types []*values.Type, call func() error) error {
	s := l.session
	if s.variables.BinlogFormat == variables.FormatStatement && !l.trustsFunctions() && isUnsafeFunction(&r.Options) {
		return errno.New(errno.BinlogUnsafeRoutine)
	}
	if !l.Enabled() || l.InStatement() || s.calls.inSubStatement() {
		return call()
	}
	return l.CallFunction(r.Schema, r.Name, args, types, call)
}

func (l *sessionLog) trustsFunctions() bool {
	return l.session.server.variables.Number("log_bin_trust_function_creators") != 0
}

// isUnsafeFunction reports whether a function's declaration allows it to change data unpredictably.
func isUnsafeFunction(o *ast.RoutineOptions) bool {
	return !o.Deterministic && o.Data != "NO SQL" && o.Data != "READS SQL DATA"
}

// loggedFile returns the reader through which LOAD DATA must read its file, so that the contents can be logged.
func (s *Session) loggedFile(file io.Reader) io.Reader {
	if s.binlog == nil {
		return file
	}
	return s.binlog.LogFile(file)
}

// checkLoggingVariable refuses to change the logging settings in the middle of a transaction or statement, even if the
// binary log is off.
func (s setStatement) checkLoggingVariable(c *variables.Change, scope ast.Scope) error {
	codes, guarded := loggingVariables[c.Name()]
	l := s.binlog
	switch {
	case !guarded || scope == ast.ScopeGlobal:
		return nil
	case s.calls.inSubStatement():
		return errno.New(codes.inSubStatement)
	case l != nil && c.Name() == "binlog_format" && l.HasTemporaryTables() && l.LogsRowsOnly() && c.Number() == variables.FormatStatement:
		return errno.New(errno.TempTablePreventsSwitchOutOfRbr)
	case s.txn.InProgress() || l != nil && l.HasEvents() && !s.txn.CommitsAfterStatement():
		return errno.New(codes.inTransaction)
	}
	return nil
}

var loggingVariables = map[string]struct{ inSubStatement, inTransaction errno.Code }{
	"binlog_format": {errno.StoredFunctionPreventsSwitchBinlogFormat, errno.InsideTransactionPreventsSwitchBinlogFormat},
	"sql_log_bin":   {errno.StoredFunctionPreventsSwitchSqlLogBin, errno.InsideTransactionPreventsSwitchSqlLogBin},
	"binlog_direct_non_transactional_updates": {errno.StoredFunctionPreventsSwitchBinlogDirect, errno.InsideTransactionPreventsSwitchBinlogDirect},
}

// setLogOrigin logs the session's events under another server's ID. 0 restores this server's ID.
func (s *Session) setLogOrigin(serverID uint32) {
	if s.binlog != nil {
		s.binlog.Origin = serverID
	}
}

// runRowStatement is like inTransaction, for the row events of one statement of a master. They are logged as rows in
// every format.
func (s *Session) runRowStatement(do func() error) error {
	if s.binlog == nil {
		return s.inTransaction(do)
	}
	s.binlog.BeginRows()
	return s.binlog.End(s.inTransaction(do))
}

// logRow logs a row that runRowStatement has changed. The images are in the table's own Form, and a missing one is nil.
func (s *Session) logRow(source *planner.Source, before, after [][]byte) error {
	if s.binlog == nil {
		return nil
	}
	return s.binlog.RowChanged(source, before, after)
}

// The remaining methods implement recorder.Host.

func (l *sessionLog) IsTemporary(source *planner.Source) bool {
	tables := l.session.tempTables
	return len(tables) > 0 && tables[tempKey(source.Schema, source.Name)] == source
}

func (l *sessionLog) HasTemporaryTables() bool { return l.session.temporaryTableCount() > 0 }

func (l *sessionLog) InMultiStatementTransaction() bool {
	return l.session.txn.Active() || !l.session.variables.Autocommit
}

func (l *sessionLog) Isolation() disk.Isolation          { return l.session.txn.Isolation() }
func (l *sessionLog) ParserOptions() *parser.Options     { return l.session.parserOptions() }
func (l *sessionLog) Warn(level string, e *errno.Error)  { l.session.warn(level, e) }
func (l *sessionLog) ClientError(err error) *errno.Error { return toMySQLError(err) }

func (l *sessionLog) FindsLastInsert() bool { return l.session.generatedInsertID }

func (l *sessionLog) InProcedure() bool {
	return slices.ContainsFunc(l.session.calls.routines, func(r *programs.Routine) bool { return !r.Function })
}
