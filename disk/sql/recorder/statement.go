package recorder

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/bits"
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// A unit is a statement that is being logged, together with the functions and triggers that it runs.
type unit struct {
	active    bool
	rows      bool // its rows are logged
	text      bool // its text is logged
	function  bool // it is the call of a stored function
	opened    bool // it has opened a table for writing
	create    *ast.CreateTable
	created   *planner.Source // the permanent table that it has created
	unchanged bool            // CREATE TABLE … SELECT found that its table already exists

	changedNonTransactional bool
	changedTransactional    bool
	start                   streamMark // of the transaction cache

	// These fields are used only if the text is logged.
	stream       *stream // nil: chosen at the end
	began        time.Time
	header       binlog.Header
	query        binlog.Query
	lastInsertID uint64
	insertID     uint64 // the first generated value; 0: none
	context      []byte // RAND and user variable events
	load         *load

	afterwards [][]byte // events that cannot be placed between its rows
}

// Enabled reports whether the session's changes are logged.
func (r *Recorder) Enabled() bool { return r.variables.BinaryLog }

// InStatement reports whether a statement is being logged.
func (r *Recorder) InStatement() bool { return r.unit.active }

// HasEvents reports whether the open transaction has logged anything.
func (r *Recorder) HasEvents() bool { return r.transaction.cache.Len() > 0 }

// LogsText reports whether the running statement will be repeated by slaves.
func (r *Recorder) LogsText() bool { return r.unit.text }

// LogsRowsOnly reports whether the session logs only rows, so that slaves do not have its temporary tables.
func (r *Recorder) LogsRowsOnly() bool {
	format := r.variables.BinlogFormat
	r.rowsForTemporary = (r.rowsForTemporary || format == variables.FormatRow) && r.host.HasTemporaryTables()
	return format == variables.FormatRow || format == variables.FormatMixed && r.rowsForTemporary
}

// Begin starts to log an INSERT, UPDATE, DELETE, LOAD DATA or CREATE TABLE … SELECT. End must follow, even after an
// error.
func (r *Recorder) Begin(s *Statement) error {
	root := &r.summary
	if s.Reusable || s.Source != nil {
		root = r.summaries.of(s.Tree, s.Source != nil)
	} else {
		root.addStatement(s.Tree)
	}
	create, _ := s.Tree.(*ast.CreateTable)
	var more traits
	hasTwoCharsets := r.variables.LiteralCollation() != r.variables.Connection
	if hasTwoCharsets { // a query event has only the collation of the literals
		more = unsafeSystemVariable
	} else if r.variables.BinlogFormat == variables.FormatMixed && r.losesTypes(s, root) {
		more = needsRows
	}
	if err := r.begin(root, create, more); err != nil || !r.unit.text {
		return err
	}
	if q, ok := s.Tree.(*ast.LoadData); ok {
		return r.beginLoad(q, s.Text)
	}
	text, edits, err := r.findEdits(s, root)
	u := &r.unit
	u.query.Text = applyEdits(text, edits)
	u.context = appendBindings(u.context, u.header, s.Locals != nil && s.Locals.KeepsFractions(), s.KeepsBoundTypes, text, edits)
	if hasTwoCharsets {
		u.context = appendSettings(u.context, u.header, []byte(" "+connectionItem+r.variables.Text("collation_connection")))
	}
	return err
}

// CallFunction runs a stored function that is called outside any logged statement. If the function can write, the call
// is logged.
func (r *Recorder) CallFunction(schema, name string, args []values.Value, types []*values.Type, call func() error) error {
	use := routineUse{schema, name, true}
	if r.readOnlyFunctions[use] {
		return call()
	}
	root := &summary{routines: []routineUse{use}}
	if err := r.footprint.build(root, schema, false); err != nil {
		return err
	}
	if r.footprint.traits&writes == 0 {
		if r.footprint.reset(); r.readOnlyFunctions == nil {
			r.readOnlyFunctions = map[routineUse]bool{}
		}
		r.readOnlyFunctions[use] = true
		return call()
	}
	var more traits
	for i := range args {
		if !convertsLikeLiteral(&args[i], types[i]) {
			more = needsRows
		}
	}
	err := r.begin(root, nil, more)
	if r.unit.function = true; err == nil {
		if u := &r.unit; u.text {
			text, edits := r.renderCall(schema, name, args, types)
			u.query.Text = applyEdits(text, edits)
			u.context = appendBindings(u.context, u.header, false, false, text, edits)
		}
		err = call()
	}
	undoable := r.unit.changedTransactional && (err == nil || r.unit.rows) // the text of a failed call fails on a slave too
	if err = r.finish(err, r.transaction.mark()); undoable {
		r.pending.lastCall = r.transaction.cache.Len()
	}
	return err
}

// BeginRows starts a statement that consists of row events of a master. End must follow.
func (r *Recorder) BeginRows() {
	r.unit = unit{active: true, rows: r.Enabled(), opened: true, start: r.transaction.mark()}
}

func (r *Recorder) begin(root *summary, create *ast.CreateTable, more traits) error {
	u, f := &r.unit, &r.footprint
	*u = unit{active: true, create: create, start: r.transaction.mark(), context: u.context[:0]}
	if err := f.build(root, r.session.Schema, true); err != nil {
		return err
	}
	if f.traits |= more; f.traits&usesPassword != 0 && r.variables.Limits.OldPasswords {
		f.traits |= needsRows
	}
	weak := r.host.Isolation() < disk.RepeatableRead
	if r.host.InMultiStatementTransaction() && (create == nil || create.Temporary) {
		t := transactionState{direct: r.variables.BinlogDirect, hasEvents: u.start.length > 0, weakerLevel: weak}
		if f.access.mixesEngines(t) {
			f.traits |= unsafeMixedEngines
		} else if t.hasEvents && !t.direct && f.access&writesNonTransactional != 0 {
			f.traits |= unsafeAfterTransactional
		}
	}
	const writesInnoDB = writesTransactional | writesTemporaryTransactional
	if weak && (create != nil || f.access&(writesInnoDB|readsTransactional) != 0) {
		f.traits |= needsRows
	}
	if r.variables.BinlogFormat == variables.FormatMixed && r.host.InDurableXA() { // a restart releases the locks on the rows that it has only read
		f.traits |= needsRows
	}
	if create != nil && !create.Temporary && r.server.Log.IsNewer() { // MySQL may derive other column types from the query
		f.traits |= needsRows
	}
	if create != nil && f.access&writesNonTransactional != 0 { // its text is not logged after a failure
		f.traits |= needsRows
	}
	u.rows = r.LogsRowsOnly() || create != nil && create.StartsTransaction ||
		r.variables.BinlogFormat == variables.FormatMixed && (f.traits&(unsafe|needsRows) != 0 || r.variables.OverridesUnloggedSettings())
	if err := r.checkEngines(); err != nil || u.rows || !r.server.Filter.Admits(r.session.Schema) {
		return err
	}
	if weak && f.access&writesInnoDB != 0 {
		return errRowsOnlyEngine()
	}
	r.noteContext()
	return nil
}

func errRowsOnlyEngine() error {
	return errno.New(errno.BinlogStmtModeAndRowEngine, " InnoDB is limited to row-logging when transaction isolation level is READ COMMITTED or READ UNCOMMITTED.")
}

// noteContext records the state of the session that the statement can read.
func (r *Recorder) noteContext() {
	u, f := &r.unit, &r.footprint
	u.text, u.began, u.header, u.query, u.lastInsertID = true, time.Now(), r.header(), r.query(nil), r.session.LastInsertID
	u.query.UpdatedTables = f.updatedTables
	if r.variables.AutoIsNull { // on a slave, the option and a logged LAST_INSERT_ID together make IS NULL find the row with that ID
		if r.host.FindsLastInsert() {
			f.traits |= usesLastInsertID
		} else if f.traits&usesLastInsertID != 0 {
			u.query.Flags2 &^= binlog.OptionAutoIsNull
			u.context = appendSettings(u.context, u.header, []byte(" sql_auto_is_null=ON")) // a function may insert a row and then find it
		}
	}
	if f.traits&usesZone != 0 || r.session.Personality.RoundsFractions() { // any string may be a time with a zone offset
		u.query.TimeZone = r.variables.Text("time_zone")
	}
	if f.traits&usesMicroseconds != 0 {
		u.query.Microseconds = uint32(r.session.Now.Nanosecond() / 1000)
	}
	if f.traits&usesRand != 0 {
		u.context = binlog.AppendRand(u.context, u.header, uint64(r.session.Random.A), uint64(r.session.Random.B))
	}
	r.session.ExceededPacket = false
	u.context = appendSettings(u.context, u.header, r.unusualSettings(f.traits, u.create))
	u.context = r.appendUserVariables(u.context, f.variables)
}

func (r *Recorder) appendUserVariables(events []byte, names []string) []byte {
	if len(names) == 0 {
		return events
	}
	seen := map[string]bool{settingsVariable: true, bindingsVariable: true} // these names are reserved in the log
	for _, name := range names {
		if !seen[name] {
			seen[name] = true
			events = binlog.AppendUserVar(events, r.header(), r.userVariable(name))
		}
	}
	return events
}

func (r *Recorder) userVariable(name string) *binlog.UserVar {
	v := r.session.Variables[name]
	e := &binlog.UserVar{Name: name, Collation: uint32(collation.DefaultOf("latin1"))}
	switch v.Kind {
	case values.Null:
		e.Null = true
	case values.Int, values.Uint:
		e.Type, e.Unsigned, e.Value = binlog.VarInt, v.Kind == values.Uint, binary.LittleEndian.AppendUint64(nil, v.Uint64())
	case values.Double:
		e.Type, e.Value = binlog.VarReal, binary.LittleEndian.AppendUint64(nil, math.Float64bits(v.Double()))
	case values.DecimalKind:
		d := v.Decimal()
		precision := max(d.IntDigits+d.Scale, 1)
		e.Type, e.Value = binlog.VarDecimal, d.AppendColumn([]byte{precision, d.Scale}, int(precision), int(d.Scale))
	case values.String:
		e.Type, e.Collation, e.Value = binlog.VarString, uint32(cmp.Or(r.session.VariableTypes[name].Collation, collation.Binary)), v.Bytes()
	default:
		e.Type, e.Value = binlog.VarString, v.Text(nil)
	}
	return e
}

// Opened is called when the statement, or one of its functions or triggers, opens a table for writing. The parameter
// `nested` is set within a function or trigger.
func (r *Recorder) Opened(source *planner.Source, nested bool) error {
	if !r.Enabled() {
		r.noteUnlogged(source)
	}
	u := &r.unit
	if !u.active {
		return nil
	}
	if u.opened = u.opened || !nested || u.function; nested || u.create == nil {
		r.BeginIrreversible(source)
		return nil
	}
	transactional := source.Table.Transactional()
	if u.text && transactional && r.host.Isolation() < disk.RepeatableRead {
		return errRowsOnlyEngine()
	}
	if u.changedTransactional = u.changedTransactional || transactional; u.create.Temporary {
		return nil
	}
	if err := r.checkCreated(source); err != nil {
		return err
	}
	u.created = source
	if !u.rows || !r.server.Filter.Admits(source.Schema) {
		return nil
	}
	r.pending.createsTable, r.pending.changedInnoDB = true, r.pending.changedInnoDB || transactional
	if err := r.transaction.endRows(); err != nil {
		return r.cacheError(&r.transaction, err)
	}
	text, newRules := r.host.DefinitionOf(source)
	if transactional && r.server.Log.IsNewer() {
		text = withStartTransaction(text)
	}
	h, q := r.header(), r.query(text)
	if newRules {
		h.Flags = binlog.FlagNewRules
	}
	adaptToGenerated(&q)
	q.TimeZone = r.variables.Text("time_zone")
	if !r.server.Filter.Admits(q.Schema) {
		q.Schema = source.Schema
	}
	settings := appendSettings(nil, r.header(), r.unusualSettings(0, u.create))
	return r.cacheError(&r.transaction, r.transaction.cache.Append(binlog.AppendQuery(settings, h, &q)))
}

// Generated notes an AUTO_INCREMENT value.
func (r *Recorder) Generated(id uint64) {
	if r.unit.insertID == 0 {
		r.unit.insertID = id
	}
}

// RowChanged records an inserted, updated or deleted row. The row `before` is nil for an insert, and the row `after` is
// nil for a delete.
func (r *Recorder) RowChanged(source *planner.Source, before, after [][]byte) (err error) {
	var caused []disk.CascadedChange
	if r.server.Replicated && before != nil {
		if caused, err = r.host.TakeCascades(); err != nil {
			return err
		}
	}
	u := &r.unit
	transactional, temporary := source.Table.Transactional(), r.host.IsTemporary(source)
	r.pending.changedInnoDB = r.pending.changedInnoDB || transactional && !temporary
	if u.active && !r.Enabled() { // the BINLOG statement does not call Opened for its tables
		r.noteUnlogged(source)
	}
	switch {
	case !u.active:
		return nil
	case transactional:
		u.changedTransactional = true
	case source != u.created:
		u.changedNonTransactional, r.pending.changedNonTransactional = true, true
	}
	if !u.rows || temporary || !r.server.Filter.Admits(source.Schema) || IsLogTable(source.Schema, source.Name) {
		return nil
	}
	s := r.rowStream(source)
	err = r.cacheError(s, r.addRow(s, source, before, after, caused))
	if err != nil && s == &r.statement {
		r.lost = err
	}
	return err
}

// IsLogTable reports whether a table is the general or the slow query log.
func IsLogTable(schema, name string) bool {
	return schema == "mysql" && (name == "general_log" || name == "slow_log")
}

// Run calls the callback, which performs the part of a statement that is undone after an error. Run then logs the
// statement before the commit. The parameter `nested` is set within a function or trigger.
func (r *Recorder) Run(nested bool, do func() error) error {
	mark := r.transaction.mark()
	err := do()
	switch u := &r.unit; {
	case nested || u.active && !u.opened:
		if err != nil {
			r.undoNested(mark)
		}
		return err
	case u.active:
		err = r.finish(err, mark)
	case err != nil: // the statement failed, but its function calls may already be logged
		r.undoCalls(mark)
	}
	return cmp.Or(err, r.flushStatement())
}

// undoCalls removes the function calls that were logged since a mark. Calls with irreversible changes must stay, so a
// savepoint undoes their transactional changes on a slave.
func (r *Recorder) undoCalls(to streamMark) {
	const name = "panda_failed_statement"
	p, cache := &r.pending, &r.transaction.cache
	cache.Truncate(max(to.length, p.keep))
	r.transaction.cascades.Truncate(to.cascades)
	if min(p.keep, p.lastCall) <= to.length || !r.host.InMultiStatementTransaction() { // under autocommit, the group ends with ROLLBACK
		return
	}
	r.lost = errors.Join(r.lost, cache.Insert(to.length, r.savepointEvent("SAVEPOINT ", name)), cache.Append(r.savepointEvent("ROLLBACK TO ", name)))
	p.keep = cache.Len()
}

// End ends a statement, whether or not it has reached Run. The statement's non-transactional tables must stay locked
// until End. Under autocommit, a statement that reads those tables and changes InnoDB is not logged until its commit.
func (r *Recorder) End(err error) error {
	if r.unit.active {
		r.unit.unchanged = r.unit.create != nil
		err = r.finish(err, r.transaction.mark())
	}
	err = cmp.Or(err, r.flushStatement())
	r.endIrreversible()
	return err
}

// finish appends the unit's remaining events. If the unit failed, the transaction is about to be rolled back to `mark`.
func (r *Recorder) finish(failure error, mark streamMark) error {
	u := &r.unit
	var err error
	switch {
	case u.rows:
		err = r.finishRows(failure, mark)
	case !u.text:
	case u.unchanged || u.function && !u.opened && r.footprint.traits&definesTemporary == 0:
	case failure == nil || u.changedNonTransactional && u.create == nil:
		err = r.finishText(failure)
	case u.load != nil:
		u.load.discard()
	}
	if cap(u.context) > idleBufferMax {
		u.context = nil
	}
	*u = unit{context: u.context}
	r.footprint.reset()
	r.summary.reset()
	return cmp.Or(failure, err)
}

func (r *Recorder) finishRows(failure error, mark streamMark) error {
	u := &r.unit
	if !u.function { // the functions in its derived tables have run before the mark
		mark = u.start
	}
	if failure != nil {
		r.transaction.undo(mark)
	}
	if err := r.statement.endRows(); err != nil {
		r.lost = err
	}
	err := r.transaction.endRows()
	if err != nil {
		r.transaction.undo(u.start)
	}
	for _, event := range u.afterwards {
		if failed := r.transaction.cache.Append(event); failed == nil {
			r.pending.keep = r.transaction.cache.Len()
		}
	}
	r.rowsForTemporary = r.variables.BinlogFormat == variables.FormatMixed && r.host.HasTemporaryTables()
	return r.cacheError(&r.transaction, errors.Join(err, r.lost))
}

// textStream returns the cache for a statement's text. A statement that changes only non-transactional tables is logged
// at once, unless it may depend on the transaction's earlier changes.
func (r *Recorder) textStream(transactional bool) *stream {
	if transactional || !r.variables.BinlogDirect && r.transaction.cache.Len() > 0 {
		return &r.transaction
	}
	return &r.statement
}

func (r *Recorder) unitStream() *stream {
	f := &r.footprint
	return r.textStream(r.unit.changedTransactional || f.access&(writesTransactional|writesTemporaryTransactional) != 0 || f.traits&unsafeMixedEngines != 0)
}

func (r *Recorder) finishText(failure error) error {
	u, f := &r.unit, &r.footprint
	if u.load != nil && !u.load.started { // the file was empty
		return nil
	}
	r.logUnsafe(f.traits & unsafe)
	if r.unreported |= f.traits & unsafe; !r.host.InProcedure() {
		r.WarnUnsafe()
	}
	if failure != nil {
		u.query.ErrorCode = uint16(r.host.ClientError(failure).Code)
	}
	s := u.stream
	unframed := u.create != nil && (!u.create.Temporary || !r.host.InMultiStatementTransaction())
	if u.query.BeginsGroup = unframed; unframed {
		s = &r.transaction
	} else if s == nil {
		s = r.unitStream()
	}
	err := s.cache.Append(r.textEvents())
	switch permanent := u.changedNonTransactional || f.traits&definesTemporary != 0; {
	case err != nil && u.load != nil:
		u.load.discard()
		fallthrough
	case err != nil:
		if u.changedNonTransactional && u.create == nil {
			r.lost = err
		}
	case unframed:
		r.pending.unframed, r.pending.createsTable = true, u.created != nil
	case permanent && s == &r.transaction:
		r.pending.keep = s.cache.Len()
	}
	return r.cacheError(s, err)
}

// logUnsafe reports an unsafe statement in the error log, unless a variable turns that off.
func (r *Recorder) logUnsafe(why traits) {
	if why == 0 || r.server.Warn == nil || r.server.Variables.Number("log_warnings") == 0 || r.server.Variables.Number("log_statements_unsafe_for_binlog") == 0 {
		return
	}
	now, last := time.Now().Unix(), r.server.unsafeLogged.Load()
	if now == last || !r.server.unsafeLogged.CompareAndSwap(last, now) { // at most one message per second, so that the messages cannot fill the disk
		return
	}
	reason := errno.Text(unsafeReasons[bits.TrailingZeros64(uint64(why))])
	r.server.Warn(fmt.Sprintf("%s Statement: %.1000s", errno.New(errno.BinlogUnsafeStatement, reason).Text, r.unit.query.Text))
}

// WarnUnsafe raises one note for each reason why statements were unsafe. The notes for a procedure's statements are
// deferred until the end of CALL.
func (r *Recorder) WarnUnsafe() {
	for i, reason := range unsafeReasons {
		if r.unreported&(1<<i) != 0 {
			r.host.Warn("Note", errno.New(errno.BinlogUnsafeStatement, errno.Text(reason)))
		}
	}
	r.unreported = 0
}

// textEvents returns the statement's context events, followed by its own event.
func (r *Recorder) textEvents() []byte {
	u, traits, events := &r.unit, r.footprint.traits, r.scratch[:0]
	if traits&usesLastInsertID != 0 {
		events = binlog.AppendIntVar(events, u.header, binlog.LastInsertID, u.lastInsertID)
	}
	if u.insertID != 0 {
		events = binlog.AppendIntVar(events, u.header, binlog.InsertID, u.insertID)
	}
	events = append(slices.Grow(events, len(u.context)+len(u.query.Text)), u.context...)
	events = appendSettings(events, u.header, r.appendExceededPacket(nil))
	h := u.header
	if traits&usesThread != 0 {
		h.Flags |= binlog.FlagThreadSpecific
	}
	u.query.ExecTime = uint32(time.Since(u.began) / time.Second)
	if u.load != nil {
		events = binlog.AppendExecuteLoad(events, h, &u.query, u.load.Load)
	} else {
		events = binlog.AppendQuery(events, h, &u.query)
	}
	r.scratch = events
	return events
}
