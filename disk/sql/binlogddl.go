package sql

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/ddl"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/recorder"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// A loggedDDL is a statement that is logged after it has run, but before it releases its locks.
type loggedDDL struct {
	recorder.Definition
	compose func() []byte // builds a Text that is known only under the locks; it returns nil if there is nothing to log
	lock    func() error  // acquires the locks that the statement itself would release too early
	held    []string      // the locks acquired by the lock callback
	intent  binlog.Intent
	unsaved bool  // objects have been added to the intent since it was last saved
	tables  bool  // the tables that the statement locks exclusively are the objects of the intent
	late    bool  // the intent is saved once, before the first table is dropped, instead of after each lock
	advice  bool  // the statement changes no data
	unread  error // an object could not be read before the statement ran, so it may look changed afterwards
	create  *ast.CreateTable
	journal *datadir.RenameJournal // of a RENAME TABLE; it is kept until the statement is in the log
	steps   []definitionStep       // on a replica, the steps that the statement has completed
}

// execDefinition is like execDDL, but also writes to the binary log, if there is one.
func (s *Session) execDefinition(statement ast.Statement, parameters []values.Value, out Output) error {
	if !s.schemaChange().followsClusterRules() || s.client.internal {
		return s.execAndLogDDL(statement, parameters, out)
	}
	if s.replica != nil && s.binlog != nil {
		var held []string
		defer s.locks.manager.Release(&s.locks.owner, &held)
		if err := s.replica.prepareDefinition(statement, &held); err != nil {
			return err
		}
	}
	return s.schemaChange().withReplicatedEngine(statement, func(q ast.Statement) error { return s.execAndLogDDL(q, parameters, out) })
}

func (s *Session) execAndLogDDL(statement ast.Statement, parameters []values.Value, out Output) error {
	statement, err := s.accountChange().withCredentials(statement)
	if err != nil {
		return err
	}
	l := s.binlog
	if q, ok := statement.(*ast.Reset); ok && (l != nil || s.server.BinaryLog() == nil && s.server.Personality().WritesNewerLog()) {
		return s.masterCommands().execReset(q, out)
	}
	if l == nil {
		return s.schemaChange().execDDL(statement, parameters, out)
	}
	if err := cmp.Or(l.checkCreator(statement), l.checkTemporary(statement)); err != nil {
		return err
	}
	run := func(out Output) error { return s.schemaChange().execDDL(statement, parameters, out) }
	switch q := statement.(type) {
	case *ast.Purge:
		return s.sendOK(s.masterCommands().execPurge(q, parameters), out)
	case *ast.Flush:
		if slices.ContainsFunc(q.What, affectsBinaryLog) {
			return s.masterCommands().execFlushLogs(q, out)
		}
	case *ast.DropTable:
		return l.dropTables(q, out, run)
	case *ast.CreateTable:
		if q.Query != nil || q.StartsTransaction || q.Temporary {
			return l.createTable(q, parameters, out, run)
		}
	}
	d, err := l.describe(statement, parameters)
	if err != nil {
		return err
	}
	return l.runLogged(d, out, run)
}

// checkTemporary applies enforce_gtid_consistency to CREATE and DROP TEMPORARY TABLE.
func (l *sessionLog) checkTemporary(statement ast.Statement) error {
	create, _ := statement.(*ast.CreateTable)
	if drop, _ := statement.(*ast.DropTable); create != nil && create.Temporary || drop != nil && drop.Temporary {
		return l.CheckTemporaryDefinition(l.session.calls.inSubStatement())
	}
	return nil
}

// checkCreator refuses a stored program that could make slaves diverge from the master. Slaves run such programs with
// all privileges.
func (l *sessionLog) checkCreator(statement ast.Statement) error {
	s := l.session
	if l.trustsFunctions() {
		return nil
	}
	switch q := statement.(type) {
	case *ast.CreateRoutine:
		if !q.Function {
			return nil
		}
		if isUnsafeFunction(&q.Options) {
			return errno.New(errno.BinlogUnsafeRoutine)
		}
	case *ast.AlterRoutine:
		r := s.server.routines.Get(s.resolveSchema(q.Schema), q.Name, true)
		if q.Function && r != nil && q.Options.Data != "" && isUnsafeFunction(&ast.RoutineOptions{Deterministic: r.Options.Deterministic, Data: q.Options.Data}) {
			return errno.New(errno.BinlogUnsafeRoutine)
		}
		return nil
	case *ast.CreateTrigger:
	default:
		return nil
	}
	if r := s.securityContext(); r != nil && r.RequireGlobalOr(accounts.Super, accounts.SetAnyDefiner) != nil {
		return errno.New(errno.BinlogCreateRoutineNeedSuper)
	}
	return nil
}

// newDDL returns the description of a statement that is logged as it was written.
func (l *sessionLog) newDDL(statement ast.Statement, parameters []values.Value) (*loggedDDL, error) {
	s := l.session
	d := &loggedDDL{intent: binlog.Intent{Connection: s.client.ID, Remedy: remedyLog}}
	d.Tree, d.Began, d.UsesTemporary = statement, s.stmt.startTime, len(s.tempTables) > 0
	described := l.statement(statement, parameters)
	var err error
	d.Text, err = l.Text(&described)
	return d, err
}

// describe returns a description of how to log a statement, or nil if the statement is not logged.
func (l *sessionLog) describe(statement ast.Statement, parameters []values.Value) (*loggedDDL, error) {
	s := l.session
	d, err := l.newDDL(statement, parameters)
	if err != nil {
		return nil, err
	}
	isUnknownToSlaves := func(t *ast.TableName) bool {
		return s.isTemporary(s.resolveSchema(t.Schema), t.Name) && l.LogsRowsOnly()
	}
	switch q := statement.(type) {
	case *ast.CreateTable:
		if d.tables, d.UsesZone = true, l.usesZone(q); s.replica != nil { // a replica can undo CREATE TABLE
			d.intent.Remedy = remedyDrop
		}
		if q.Like != nil && isUnknownToSlaves(q.Like) {
			d.SetGenerated(l.likeText(q, s.tempTables[tempKey(s.resolveSchema(q.Like.Schema), q.Like.Name)].Table))
		}
	case *ast.AlterTable:
		if isUnknownToSlaves(q.Table) {
			return nil, nil
		}
		if (q.Algorithm != "" || q.Lock != "") && s.evalSession.Personality.AltersOnline() { // MySQL makes fewer changes online, and would stop as a replica
			if d.Text, err = parser.WithoutOnlineDemands(d.Text, s.parserOptions()); err != nil {
				return nil, err
			}
		}
		if slices.ContainsFunc(q.Specs, func(c ast.AlterSpec) bool { return c.Column.AutoIncrement }) {
			d.InsertID = s.variables.InsertID
		}
		d.UsesMicroseconds = slices.ContainsFunc(q.Specs, func(c ast.AlterSpec) bool {
			return strings.Contains(c.Column.Type.Name, "time") && c.Column.Type.Length > 0 || c.Column.DefaultExpr != nil
		})
		if d.tables, d.UsesZone = true, true; slices.ContainsFunc(q.Specs, func(c ast.AlterSpec) bool {
			return c.Kind == ast.ChangePartitions && c.Operation == ast.PartitionTruncate
		}) {
			d.intent.Remedy = remedyRepeat
		}
	case *ast.Truncate:
		if isUnknownToSlaves(q.Table) {
			return nil, nil
		}
		d.tables, d.intent.Remedy = true, remedyRepeat
	case *ast.RenameTable:
		if d.tables = true; len(q.Pairs) > 1 {
			d.intent.Remedy = remedyNone
		}
	case *ast.CreateView:
		d.tables, d.UsesZone, d.compose = true, l.hasZoneOffset(q), func() []byte { return l.viewText(q) }
	case *ast.DropView:
		d.tables, d.intent.Remedy = true, remedyFinish
	case *ast.CreateTrigger:
		d.tables, d.Text = true, []byte(programs.TriggerText(q, s.schemaChange().newProgramAttributes().Definer, s.variables.Mode, s.variables.Dialect().Client))
	case *ast.DropTrigger:
		d.tables = true
	case *ast.CreateSchema:
		l.describeSchema(d, q.Name, mdl.SharedNoWrite)
	case *ast.AlterSchema:
		l.describeSchema(d, s.resolveSchema(q.Name), mdl.SharedNoWrite)
	case *ast.DropSchema:
		l.describeDropSchema(d, q.Name)
	case *ast.CreateUser:
		d.Text = l.userText(q, d.Text)
		l.describeCatalog(d, accountsLock, "", binlog.ObjectState{Kind: objectAccounts})
	case *ast.Grant, *ast.DropUser, *ast.RenameUser:
		l.describeCatalog(d, accountsLock, "", binlog.ObjectState{Kind: objectAccounts})
	case *ast.Flush:
		if q.Local || q.ReadLock || slices.Contains(q.What, ast.FlushSlave) {
			return nil, nil
		}
		d.advice = true
	case *ast.Admin:
		return l.describeMaintenance(d, q, isUnknownToSlaves), nil
	default:
		return l.describeProgram(d, statement)
	}
	return d, nil
}

// describeMaintenance returns nil unless a statement changes a table's files. It omits from a REPAIR the temporary tables
// that slaves lack, because they would rebuild the permanent tables of those names.
func (l *sessionLog) describeMaintenance(d *loggedDDL, q *ast.Admin, isUnknownToSlaves func(*ast.TableName) bool) *loggedDDL {
	if q.Local || q.Action != ast.AdminAnalyze && q.Action != ast.AdminOptimize && q.Action != ast.AdminRepair {
		return nil
	}
	if d.advice = true; q.Action != ast.AdminRepair || !slices.ContainsFunc(q.Tables, isUnknownToSlaves) {
		return d
	}
	var known []string
	for _, t := range slices.DeleteFunc(slices.Clone(q.Tables), isUnknownToSlaves) {
		known = append(known, l.QualifiedName(t))
	}
	if known == nil {
		return nil
	}
	d.Text = l.toClient(strings.Join(append([]string{"REPAIR TABLE", strings.Join(known, ",")}, q.Options...), " ") + generatedSuffix)
	return d
}

func (l *sessionLog) usesZone(q *ast.CreateTable) bool {
	return q.Partition != nil || l.hasZoneOffset(q) ||
		slices.ContainsFunc(q.Columns, func(c ast.ColumnDefinition) bool { return c.Type.Name == "timestamp" })
}

// hasZoneOffset reports whether a definition has a literal with an offset, which may be converted to the session's time zone.
func (l *sessionLog) hasZoneOffset(q ast.Statement) bool {
	s := &l.session.evalSession
	return s.Personality.RoundsFractions() && ast.Find(q, func(literal *ast.Literal) bool {
		text := values.OfString(literal.Text)
		moved := text.ResolveOffset(s.Zone)
		return moved.IsTemporal()
	})
}

func (l *sessionLog) describeSchema(d *loggedDDL, name string, mode mdl.Mode) {
	d.Schema = name
	d.lock = func() error {
		if !parser.IsValidName(name) { // the statement itself reports the invalid name
			return nil
		}
		if err := l.session.locks.lockSchema(name, mode); err != nil {
			return err
		}
		return l.announce(binlog.ObjectState{Kind: objectSchema, Schema: name})
	}
}

// describeDropSchema describes DROP DATABASE. If that fails halfway, slaves drop only the tables that are gone here.
func (l *sessionLog) describeDropSchema(d *loggedDDL, name string) {
	l.describeSchema(d, name, mdl.Exclusive)
	tables, lock := l.session.server.tables, d.lock
	var before []string
	d.intent.Remedy, d.lock = remedyFinish, func() error {
		err := lock()
		if err == nil {
			before, err = tables.Names(name)
		}
		if err == nil && len(before) == 0 {
			err = l.announceFirstProgram(name)
		}
		return err
	}
	d.compose = func() []byte {
		if s := l.session.server; s.moves.state(name) == MoveSwitched { // slaves keep their copy
			d.Failure, d.IsComment = nil, true
			return fmt.Appendf(nil, "/* This database has moved to shard %d, whose binary log has its further changes. */", s.shardOf(name))
		}
		if d.Failure == nil {
			return d.Text
		}
		var dropped []string
		for _, table := range before {
			if exists, err := tables.Exists(name, table); err != nil {
				l.session.server.master.shared.Log.ReportLostEvents(fmt.Errorf("a failed DROP DATABASE may have dropped %s.%s: %w", name, table, err))
			} else if !exists {
				dropped = append(dropped, frm.QuoteIdentifier(name)+"."+frm.QuoteIdentifier(table))
			}
		}
		if d.Failure = nil; len(dropped) == 0 {
			return nil
		}
		return l.toClient("DROP TABLE IF EXISTS " + strings.Join(dropped, ","))
	}
}

// announceFirstProgram adds the event or routine that dropPrograms drops first to the intent. In a database without tables,
// nothing else tells recovery that DROP DATABASE has begun.
func (l *sessionLog) announceFirstProgram(schema string) error {
	if all := l.session.server.programsOf(schema); len(all) > 0 {
		return l.announce(all[0])
	}
	return nil
}

// describeCatalog describes a change of accounts, routines or events. The parameter `first` names a metadata lock to
// acquire before the catalog's lock.
func (l *sessionLog) describeCatalog(d *loggedDDL, catalog, first string, object binlog.ObjectState) {
	locks := &l.session.locks
	d.InvokerUser, d.InvokerHost = programs.SplitDefiner(l.session.evalSession.Account)
	d.lock = func() error {
		err := firstError(locks.checkCatalogUnlocked(catalog, mdl.SharedWrite), locks.beginWrite())
		if err == nil && first != "" {
			err = locks.manager.Acquire(&locks.owner, first, mdl.Exclusive, &d.held)
		}
		if rs := l.session.replica; err == nil && rs != nil {
			err = firstError(rs.lockCatalogs(&d.held), l.session.checkNotMoved(object.Schema))
		} else if err == nil {
			err = locks.manager.Acquire(&locks.owner, catalog, mdl.Exclusive, &d.held)
		}
		if err == nil {
			err = locks.lockCatalogTables(mdl.SharedWrite, catalog)
		}
		if err != nil {
			return err
		}
		return l.announce(object)
	}
}

// describeProgram is like `describe`, for routines and events. Their statements name the definer, because the slave
// would otherwise use its own account.
func (l *sessionLog) describeProgram(d *loggedDDL, statement ast.Statement) (_ *loggedDDL, err error) {
	s := l.session
	routine := func(schema, name string, function bool) {
		schema = s.resolveSchema(schema)
		l.describeCatalog(d, programsLock, routineLock(schema, name, function), binlog.ObjectState{Kind: programs.KindOf(function), Schema: schema, Name: name})
		d.InvokerUser, d.InvokerHost = "", ""
	}
	switch q := statement.(type) {
	case *ast.CreateRoutine:
		routine(q.Schema, q.Name, q.Function)
		warnings, count := s.stmt.warnings, s.dmlState.WarningCount
		if made, err := s.schemaChange().defineRoutine(q); err == nil { // if this fails, the statement fails too
			d.Text = made.LoggedCreate(q.Schema != "", q.IfNotExists)
			if made.Definer != s.evalSession.Account && s.client.replicator == nil { // see replicator.grantToCreator
				d.InvokerUser, d.InvokerHost = programs.SplitDefiner(s.evalSession.Account)
			}
		}
		s.stmt.warnings, s.dmlState.WarningCount = warnings, count
	case *ast.AlterRoutine:
		routine(q.Schema, q.Name, q.Function)
	case *ast.DropRoutine:
		routine(q.Schema, q.Name, q.Function)
	case *ast.CreateEvent:
		l.describeCatalog(d, programsLock, "", binlog.ObjectState{Kind: objectEvent, Schema: s.resolveSchema(q.Schema), Name: q.Name})
		if d.UsesZone = true; !q.Alter && q.Definer == nil {
			d.Text, err = l.withDefiner(d.Text)
		}
	case *ast.DropEvent:
		l.describeCatalog(d, programsLock, "", binlog.ObjectState{Kind: objectEvent, Schema: s.resolveSchema(q.Schema), Name: q.Name})
	default:
		return nil, nil
	}
	return d, err
}

func (l *sessionLog) toClient(text string) []byte {
	return []byte(programs.ToClient(text, l.session.variables.Dialect().Client))
}

func definerClause(a frm.Account) string {
	return " DEFINER=" + frm.QuoteIdentifier(a.User) + "@" + frm.QuoteIdentifier(a.Host)
}

func (l *sessionLog) defaultDefiner() frm.Account {
	user, host := programs.SplitDefiner(l.session.schemaChange().newProgramAttributes().Definer)
	return frm.Account{User: user, Host: host}
}

// withDefiner inserts the definer after a statement's first word.
func (l *sessionLog) withDefiner(text []byte) ([]byte, error) {
	at := 0
	_, err := parser.Tokens(text, l.ParserOptions(), func(_ lexer.Kind, _, to int) { at = cmp.Or(at, to) })
	return slices.Concat(text[:at], l.toClient(definerClause(l.defaultDefiner())), text[at:]), err
}

// viewText returns CREATE or ALTER VIEW with all its defaults spelled out.
func (l *sessionLog) viewText(q *ast.CreateView) []byte {
	verb, algorithm, definer, security := "CREATE", cmp.Or(q.Algorithm, "UNDEFINED"), l.defaultDefiner(), cmp.Or(q.Security, "DEFINER")
	if q.Replace {
		verb += " OR REPLACE"
	}
	if q.Alter {
		verb = "ALTER"
		if old, err := l.session.server.tables.Open(l.session.resolveSchema(q.View.Schema), q.View.Name); err == nil && old.View != nil {
			v := old.View.Definition
			for name, number := range viewAlgorithms {
				if algorithm == "UNDEFINED" && number == v.Algorithm {
					algorithm = name
				}
			}
			if q.Definer == nil {
				definer = v.Definer
			}
			if q.Security == "" && v.Security == securityInvoker {
				security = "INVOKER"
			}
		}
	}
	if q.Definer != nil && !q.Definer.Current {
		definer = frm.Account{User: q.Definer.User, Host: q.Definer.Host}
	}
	text := verb + " ALGORITHM=" + algorithm + definerClause(definer) + " SQL SECURITY " + security + " VIEW " + l.QualifiedName(q.View)
	if len(q.Columns) > 0 {
		text += "(" + joinQuoted(q.Columns, ", ") + ")"
	}
	logged := append(l.toClient(text+" AS "), q.Text...)
	if q.Check != "" {
		logged = append(logged, " WITH "+q.Check+" CHECK OPTION"...)
	}
	return logged
}

func joinQuoted(names []string, separator string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = frm.QuoteIdentifier(name)
	}
	return strings.Join(quoted, separator)
}

// DefinitionOf implements recorder.Host.
func (l *sessionLog) DefinitionOf(source *planner.Source) (text []byte, newRules bool) {
	var details *disk.Details
	if d, ok := source.Rows.(disk.Describer); ok {
		details, _ = d.Details()
	}
	return l.createText(l.ddl.create, source.Table, details), l.ddl.NewRules
}

// likeText is createText for the table that CREATE TABLE … LIKE makes from a model.
func (l *sessionLog) likeText(q *ast.CreateTable, model *disk.Table) []byte {
	t := *model
	t.Name, t.Checks = q.Table.Name, ddl.RenumberChecks(t.Checks)
	return l.createText(q, &t, nil)
}

// createText returns a CREATE TABLE statement for a definition whose source is not available on slaves. If the original
// statement omits the engine or the character set, the result omits it too.
func (l *sessionLog) createText(q *ast.CreateTable, t *disk.Table, details *disk.Details) []byte {
	s := l.session
	format := frm.Format{Personality: s.evalSession.Personality, Exact: true}
	text := string(format.AppendCreate(nil, frm.InZone(t, s.evalSession.Zone), details))
	columns, options, _ := strings.Cut(strings.TrimPrefix(text, "CREATE TABLE "+frm.QuoteIdentifier(t.Name)), "\n) ENGINE=")
	engine := options[:strings.IndexAny(options+" ", " \n")]
	if q.Options.Engine == "" && sameName(engine, s.variables.Engine) {
		options = options[len(engine):]
	} else {
		options = " ENGINE=" + options
	}
	id, err := s.server.schemaCollation(s.resolveSchema(q.Table.Schema), s.serverCollation())
	if err == nil && id == t.Collation && q.Options.Charset+q.Options.Collation == "" {
		options = strings.Replace(options, format.CharsetOptions(id), "", 1)
	}
	head := "CREATE TABLE "
	if q.IfNotExists {
		head += "IF NOT EXISTS "
	}
	return []byte(head + l.QualifiedName(q.Table) + columns + "\n)" + options)
}

// runLogged runs a statement and, unless d is nil, logs it. A failed statement is logged with its error if it changed
// anything.
func (l *sessionLog) runLogged(d *loggedDDL, out Output, run func(Output) error) error {
	if d == nil || d.advice && !l.Enabled() {
		return run(out)
	}
	if !l.Admits(&d.Definition) {
		return l.runUnlogged(out, run)
	}
	s := l.session
	held := &heldEnd{Output: out}
	err := l.withIntent(d, func() error {
		if d.lock != nil {
			if err := d.lock(); err != nil {
				return err
			}
		}
		err := run(held)
		if errors.As(err, &datadir.PartlyEmptiedError{}) && s.replica == nil { // no statement describes what has happened
			s.server.master.shared.Log.ReportLostEvents(fmt.Errorf("a failed TRUNCATE may have removed rows: %w", err))
			return err
		}
		var unread error // set if it is unknown whether the failed statement has changed anything
		if d.Failure = err; err != nil {
			if changed, unknown, cause := s.server.compareObjects(d.intent.Objects); changed+unknown == 0 {
				return err
			} else if changed == 0 {
				unread = cause
			} else {
				unread = cmp.Or(d.unread, s.server.findNewDamage(d.intent.Objects))
			}
		}
		if err != nil && s.replica != nil && !s.replica.failsEverywhere(d, err) {
			return err
		}
		if d.compose != nil {
			if d.Text = d.compose(); d.Text == nil {
				return err
			}
		}
		if unread != nil && s.replica == nil { // a slave would run the whole statement before it compares the errors
			s.server.master.shared.Log.ReportLostEvents(fmt.Errorf("a statement has failed, and its effect is unknown: %w", unread))
			return err
		}
		return cmp.Or(err, l.WriteDefinition(&d.Definition, len(d.intent.Objects) > 0))
	})
	if err != nil {
		return err
	}
	return held.release()
}

func (l *sessionLog) withIntent(d *loggedDDL, do func() error) error {
	s := l.session
	l.ddl = d
	defer func() {
		l.ddl = nil
		s.locks.manager.Release(&s.locks.owner, &d.held)
	}()
	err := do()
	if s.replica != nil {
		s.replica.endDefinition(d, err)
	}
	if failed := s.server.master.shared.Log.RemoveIntent(&d.intent); failed != nil && err == nil { // recovery finds the statement in the log
		s.warn("Warning", toMySQLError(failed))
	}
	return cmp.Or(err, d.journal.Remove())
}

// noteExclusiveLock is called when the session has locked a table's name exclusively, before it changes the table.
func (s *Session) noteExclusiveLock(schema, name string) error {
	if s.binlog == nil || s.binlog.ddl == nil || !s.binlog.ddl.tables || disk.IsAlterCopy(name) {
		return nil
	}
	return s.binlog.announce(binlog.ObjectState{Kind: objectTable, Schema: schema, Name: name})
}

// announce adds a locked object to the intent of the running statement.
func (l *sessionLog) announce(o binlog.ObjectState) error {
	d := l.ddl
	if slices.ContainsFunc(d.intent.Objects, func(known binlog.ObjectState) bool { return known.Schema == o.Schema && known.Name == o.Name }) {
		return nil
	}
	digest, err := l.session.server.examine(&o)
	if disk.IsOutOfDescriptors(err) { // the object would look changed as soon as it can be read again
		return err
	}
	d.unread = cmp.Or(d.unread, err)
	o.Digest, o.TableID = digest, l.session.server.tableID(&o)
	if d.intent.Objects, d.unsaved = append(d.intent.Objects, o), true; d.late {
		return nil
	}
	return l.session.saveIntent()
}

// saveIntent makes the intent of the running statement durable, if it has one.
func (s *Session) saveIntent() error {
	if s.binlog == nil || s.binlog.ddl == nil || !s.binlog.ddl.unsaved {
		return nil
	}
	d, log := s.binlog.ddl, s.server.master.shared.Log
	if d.compose != nil {
		d.Text = d.compose()
	}
	in := &d.intent
	in.GTID = s.binlog.GTID
	if in.Thread, d.unsaved = uint32(s.variables.ThreadID), false; d.create == nil {
		in.Text, in.Events = d.Text, s.binlog.Event(&d.Definition)
	}
	if s.replica != nil {
		in.Start = log.Files().End()
		return s.replica.setMark(&s.replica.ddlMark, in)
	}
	if err := cmp.Or(s.server.addWitness(in), s.server.syncCommits()); err != nil { // recovery may repeat the statement
		return err
	}
	return log.SaveIntent(in)
}

// createTable runs and logs CREATE TEMPORARY TABLE and CREATE TABLE … SELECT.
func (l *sessionLog) createTable(q *ast.CreateTable, parameters []values.Value, out Output, run func(Output) error) error {
	s := l.session
	l.loggedTemporary = l.loggedTemporary || q.Temporary && !l.LogsRowsOnly()
	if !l.Enabled() && !q.Temporary {
		return l.runUnlogged(out, run)
	}
	if !l.Enabled() || s.calls.inSubStatement() {
		return run(out)
	}
	key := tempKey(s.resolveSchema(q.Table.Schema), q.Table.Name)
	if q.Temporary {
		l.noteCreated(key)
	}
	if q.Query != nil || q.StartsTransaction {
		d := &loggedDDL{create: q, tables: !q.Temporary, intent: binlog.Intent{Connection: s.client.ID, Remedy: remedyDrop}}
		held := &heldEnd{Output: out}
		err := l.withIntent(d, func() error {
			described := l.statement(q, parameters)
			err := l.Begin(&described)
			if err == nil {
				err = run(held)
			}
			return l.End(err)
		})
		if err != nil {
			return err
		}
		return held.release()
	}
	d, err := l.newDDL(q, parameters)
	if err != nil {
		return err
	}
	if l.LogsRowsOnly() || !l.Admits(&d.Definition) {
		return run(out)
	}
	held := &heldEnd{Output: out}
	if err = run(held); err == nil {
		d.UsesTemporary, d.UsesZone = true, l.usesZone(q)
		err = l.WriteTemporaryDefinition(&d.Definition, s.tempTables[key].Table.Transactional())
	}
	if err != nil {
		return err
	}
	return held.release()
}

func (l *sessionLog) noteCreated(key string) {
	maps.DeleteFunc(l.created, func(known string, _ int) bool { return l.session.tempTables[known] == nil })
	if l.created == nil {
		l.created = map[string]int{}
	}
	l.created[key] = l.session.plans.tempTableVersion
}

const generatedSuffix = " /* generated by server */"

// dropTables runs DROP TABLE, and logs it as up to three statements. Temporary tables are logged separately, because
// slaves may not have them. Transactional temporary tables are logged with their transaction.
func (l *sessionLog) dropTables(q *ast.DropTable, out Output, run func(Output) error) error {
	s := l.session
	if !l.Admits(&recorder.Definition{}) {
		if q.Temporary || !slices.ContainsFunc(q.Tables, func(t *ast.TableName) bool { return !s.isTemporary(s.resolveSchema(t.Schema), t.Name) }) {
			return run(out)
		}
		return l.runUnlogged(out, run)
	}
	var permanent []string
	temporary := map[*ast.TableName]*planner.Source{}
	for _, t := range q.Tables {
		if source := s.tempTables[tempKey(s.resolveSchema(t.Schema), t.Name)]; source != nil || q.Temporary && q.IfExists {
			temporary[t] = source
		} else if !q.Temporary {
			permanent = append(permanent, l.QualifiedName(t))
		}
	}
	ifExists := map[bool]string{true: "IF EXISTS "}
	verb := "DROP TEMPORARY TABLE " + ifExists[q.IfExists || l.LogsRowsOnly() || l.InStatement()]
	drop := func(out Output) error {
		err := run(out)
		for _, transactional := range []bool{false, true} {
			var names []string
			for _, t := range q.Tables {
				source, ok := temporary[t]
				if ok && transactional == (source == nil || source.Table.Transactional()) && !s.isTemporary(s.resolveSchema(t.Schema), t.Name) {
					names = append(names, l.QualifiedName(t))
				}
			}
			if len(names) == 0 || !l.mayHaveLoggedTemporary() {
				continue
			}
			d := &recorder.Definition{Text: l.toClient(verb + strings.Join(names, ",") + generatedSuffix), UsesTemporary: true}
			if q.Temporary {
				err = cmp.Or(err, l.WriteTemporaryDefinition(d, transactional))
			} else {
				err = cmp.Or(err, l.WriteDefinition(d, false))
			}
		}
		return err
	}
	if len(permanent) == 0 {
		held := &heldEnd{Output: out}
		if err := drop(held); err != nil {
			return err
		}
		return held.release()
	}
	d := &loggedDDL{tables: true, late: true, intent: binlog.Intent{Connection: s.client.ID, Remedy: remedyFinish}}
	d.Text, d.Began = l.toClient("DROP TABLE "+ifExists[q.IfExists]+strings.Join(permanent, ",")+generatedSuffix), s.stmt.startTime
	return l.runLogged(d, out, drop)
}

// mayHaveLoggedTemporary reports whether slaves must be told to drop the session's temporary tables. A cluster's slaves
// never have any. MySQL 5.5 always tells them.
func (l *sessionLog) mayHaveLoggedTemporary() bool {
	s := l.session
	return s.replica == nil && (l.loggedTemporary || !s.server.BinaryLog().IsNewer())
}

// logDroppedTemporaryTables logs that all temporary tables are dropped, with one statement for each thread and
// database.
func (l *sessionLog) logDroppedTemporaryTables() {
	s := l.session
	if s.variables.BinlogFormat == variables.FormatRow && !l.loggedTemporary {
		return
	}
	s.syncEvalSession()
	threads := map[uint64]map[string]*planner.Source{s.variables.ThreadID: s.tempTables}
	maps.Copy(threads, s.parkedTempTables)
	defer func(id uint64) { s.variables.ThreadID, s.evalSession.Schema = id, s.schema }(s.variables.ThreadID)
	for _, thread := range slices.Sorted(maps.Keys(threads)) {
		bySchema := map[string][]string{}
		for _, key := range slices.SortedFunc(maps.Keys(threads[thread]), func(a, b string) int { return cmp.Or(l.created[b]-l.created[a], cmp.Compare(a, b)) }) {
			t := threads[thread][key]
			bySchema[t.Schema] = append(bySchema[t.Schema], t.Name)
		}
		for _, schema := range slices.Sorted(maps.Keys(bySchema)) {
			s.variables.ThreadID, s.evalSession.Schema = thread, schema
			if s.server.master.shared.Filter.Admits(schema) {
				text := "DROP /*!40005 TEMPORARY */ TABLE IF EXISTS " + joinQuoted(bySchema[schema], ",")
				l.WriteCleanup(&recorder.Definition{Text: []byte(text), Charset: utf8ID, UsesTemporary: true})
			}
		}
	}
}

// setPassword runs SET PASSWORD, and logs it with the account and the hash.
func (l *sessionLog) setPassword(account *ast.Account, hash string, run func() error) error {
	s := l.session
	user, host := programs.SplitDefiner(s.evalSession.Account)
	if account != nil && !account.Current {
		user, host = account.User, account.Host
	}
	d := &loggedDDL{intent: binlog.Intent{Connection: s.client.ID, Remedy: remedyLog}}
	d.Text = slices.Concat([]byte("SET PASSWORD FOR "), l.Quote(user), []byte("@"), l.Quote(host), []byte("="), l.Quote(hash))
	l.describeCatalog(d, accountsLock, "", binlog.ObjectState{Kind: objectAccounts})
	return l.runLogged(d, nil, func(Output) error { return run() })
}

// logOwnStatement logs a statement that describes a change made by the server itself.
func (s *Server) logOwnStatement(schema, text string) error {
	shared := s.master.shared
	if shared == nil || !shared.Filter.Admits(schema) {
		return nil
	}
	q := binlog.Query{Schema: schema, Text: []byte(text), ClientCharset: utf8ID, ConnectionCollation: utf8ID, ServerCollation: uint16(s.variables.Number("collation_server")),
		UTF8MB4Collation: shared.Log.UTF8MB4Collation()}
	if strings.HasPrefix(text, replayNote) {
		return shared.Log.Write(&binlog.Group{Head: shared.Log.AppendComment(nil, shared.Log.Header(), q)})
	}
	return shared.Log.Write(&binlog.Group{Head: binlog.AppendQuery(nil, shared.Log.Header(), &q)})
}

// LogDroppedEvent logs that the scheduler has dropped an event after its last execution.
func (s *Server) LogDroppedEvent(d *programs.EventDefinition) error {
	return s.logOwnStatement(d.Schema, "DROP EVENT IF EXISTS "+frm.QuoteIdentifier(d.Schema)+"."+frm.QuoteIdentifier(d.Name))
}
