package dml

import (
	"bytes"
	"cmp"
	"errors"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/jsondoc"
	"github.com/pandabeardb/panda/disk/sql/computed"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// A Writer converts values and writes the rows of one table for one statement.
type Writer struct {
	*Statement
	Source               *planner.Source
	Inserting            bool  // rows are new, so missing AUTO_INCREMENT values are generated
	AssignsAutoIncrement bool  // the statement names the AUTO_INCREMENT column
	HasTriggers          bool  // the table has triggers
	NamedParts           []int // the partitions that may get rows; nil: all

	ctx              *eval.Context
	table            *disk.Table
	form             disk.Form
	transactional    bool     // an InnoDB table
	ignore           bool     // IGNORE: errors become warnings
	defaults         [][]byte // see columnDefaults
	autoColumn       int      // the AUTO_INCREMENT column, or -1
	idBytes          [8]byte  // the current row's generated value
	firstGeneratedID uint64   // the first AUTO_INCREMENT value that the statement generated
	storedID         uint64   // the first generated value whose row was written
	reserved         struct{ next, left uint64 }
	intervals        int             // number of reservations of AUTO_INCREMENT values
	expectedRows     int             // 0 if unknown
	announcedRows    int             // rows still expected by the current InnoDB reservation
	generatedID      uint64          // the AUTO_INCREMENT value that was generated for the current row, or 0
	explicitID       uint64          // the value that the current row supplied explicitly, or 0
	updatesAlone     bool            // a single-table UPDATE, in which STRICT_TRANS_TABLES applies to every row of any engine
	wroteRow         bool            // LOAD DATA has written its row, and checks the rest of the line
	copying          bool            // ALTER TABLE copies the rows
	keepZeroID       bool            // 0 is an ordinary AUTO_INCREMENT value, because rows are being copied
	view             *planner.Source // the view that rows are inserted through, or nil
	bulk             bulkLoad
	buffer           *rowBuffer // see reuseRow; may be nil
	room             []byte     // empty; its capacity is the free part of the buffer
	replaced         []byte     // during convertAssigned, the column's old value

	name           string              // of the table, or of the one that ALTER TABLE copies
	evaluator      *computed.Evaluator // see expressions
	hasExpressions bool
	defersNulls    bool   // see resolveNulls
	loading        bool   // LOAD DATA, which may omit a column without a default even in strict mode
	wasNull        []bool // by column, before the BEFORE triggers of the current row
}

// Open prepares a Writer for a table that the session has locked.
func (w *Writer) Open(s *Statement, ctx *eval.Context, source *planner.Source, ignore, triggered bool) {
	*w = Writer{buffer: w.buffer, Statement: s, Source: source, HasTriggers: triggered, ctx: ctx, table: source.Table, form: source.Rows.Form(), transactional: source.Table.Transactional(), ignore: ignore, autoColumn: -1}
	w.name, w.hasExpressions = source.Name, w.table.HasExpressions()
	w.defersNulls = triggered && s.EvalSession.Personality.ChecksNullAfterTriggers()
	ctx.IgnoreErrors = ctx.IgnoreErrors || ignore
	for i := range w.table.Columns {
		if w.table.Columns[i].Check == disk.CheckAutoIncrement {
			w.autoColumn = i
		}
	}
}

// columnDefaults returns the default of each column. UPDATE and DELETE rarely need them.
func (w *Writer) columnDefaults() [][]byte {
	if w.defaults == nil {
		w.defaults = make([][]byte, len(w.table.Columns))
		for i := range w.defaults {
			w.defaults[i] = w.columnDefault(&w.table.Columns[i])
		}
	}
	return w.defaults
}

// runsPrograms reports whether triggers or stored functions run between the rows of the statement.
func (w *Writer) runsPrograms() bool { return w.HasTriggers || w.CallsFunction() }

func (w *Writer) fireTriggers(when, event string, old, changed [][]byte) error {
	if !w.HasTriggers {
		return nil
	}
	return w.FireTriggers(w, when, event, old, changed)
}

// fireBefore runs the BEFORE trigger of an INSERT or UPDATE. The trigger may change the row. It sees 0 for an
// AUTO_INCREMENT value that is still to be generated. `assigned` marks the columns that an INSERT supplies.
func (w *Writer) fireBefore(event string, old, row [][]byte, assigned []bool) error {
	if !w.HasTriggers {
		return nil
	}
	w.previewGenerated(row, 0, len(row))
	var zero []byte
	if w.autoColumn >= 0 && row[w.autoColumn] == nil && old == nil {
		zero = w.implicitDefault(&w.table.Columns[w.autoColumn])
		row[w.autoColumn] = zero
	}
	if w.defersNulls {
		w.noteNulls(row)
	}
	if err := w.FireTriggers(w, "BEFORE", event, old, row); err != nil {
		return err
	}
	if zero != nil && bytes.Equal(row[w.autoColumn], zero) {
		row[w.autoColumn] = nil
	}
	if w.defersNulls {
		return w.resolveNulls(row, assigned)
	}
	for i := range row {
		switch c := &w.table.Columns[i]; {
		case row[i] != nil || c.Nullable() || c.IsGenerated() || i == w.autoColumn && old == nil:
		case w.takesNowForNull(c):
			row[i] = w.currentTimestamp(c)
		default:
			return errno.New(errno.BadNullError, c.Name)
		}
	}
	return nil
}

// columnDefault returns a column's default in the table's storage format. nil means NULL.
func (w *Writer) columnDefault(c *disk.Column) []byte {
	value := c.FromRow(w.table.Defaults, make([]byte, 0, 8))
	if value == nil || w.form == disk.FormRow || c.Type.IsFractional() {
		return value
	}
	v := values.FromColumn(c, disk.FormRow, value, w.EvalSession.Zone)
	t := values.TypeOf(c)
	turned, _, err := values.Store(nil, &v, &t, c, w.form, w.EvalSession.StoreOptions())
	if err != nil {
		return value
	}
	return turned
}

// isStrict reports whether a value that does not fit its column is an error.
func (w *Writer) isStrict() bool {
	if w.ignore {
		return false
	}
	if w.EvalSession.Mode&eval.ModeStrictAllTables != 0 {
		return true
	}
	return w.EvalSession.Mode&eval.ModeStrictTransTables != 0 && (w.table.Transactional() || w.copying || w.Row == 1 && !w.wroteRow || w.updatesAlone)
}

// convertValue converts a value to a column's storage format. Any loss raises a warning, or an error in strict mode.
func (w *Writer) convertValue(column int, v *values.Value, t *values.Type) ([]byte, error) {
	c := &w.table.Columns[column]
	if v.IsNull() {
		return w.convertNull(column)
	}
	if t.Name != "" && w.assignsByNumber(v, t, c.Type) {
		number := values.OfUint(v.Uint()) // an integer from a column is copied as a number, not as its displayed text
		v, t = &number, &values.Type{Column: disk.TypeLongLong, Collation: collation.Binary}
	}
	if t.VariableScale && t.Class() == values.ClassString && v.Kind == values.String && v.IsEnum() {
		text := values.OfString(v.Bytes()) // IF and CASE yield only the string of an ENUM or a hexadecimal literal
		v = &text
	}
	value, problem, err := w.store(v, t, c)
	if err != nil {
		return nil, err
	}
	if w.EvalSession.Personality.RejectsInvalidValues() && v.Kind == values.String && problem.Code == 0 && w.isStrict() {
		problem = w.checkNewText(value, v, t, c)
	}
	if values.NeedsRevision(c, w.EvalSession.Personality) {
		if deprecated := problem.Revise(v, c, w.rowNumber(), w.isStrict()); deprecated != nil {
			w.Warn("Warning", deprecated)
		}
	}
	if value == nil && (c.Type.IsTimestamp() || !c.Nullable()) && problem.Code != 0 && !w.isStrict() { // the conversion gave NULL
		w.warnTruncated("Warning", problem.Error(c.Name, w.rowNumber(), false))
		return w.convertNull(column)
	}
	value = values.PadBinary(c, value)
	if problem.Code == 0 {
		return value, nil
	}
	strict := w.isStrict() && problem.FailsInStrictMode()
	sqlErr := problem.Error(c.Name, w.rowNumber(), strict)
	if strict {
		return nil, sqlErr
	}
	level := "Warning"
	if problem.Note {
		level = "Note"
	}
	w.warnTruncated(level, sqlErr)
	if v.Kind == values.DecimalKind && (c.Type.IsInteger() && c.Type != disk.TypeLongLong || c.Type == disk.TypeBit) {
		if d := v.Decimal(); overflowsInt64(&d) { // the decimal is first converted to an integer, which overflows too
			w.warnTruncated(level, sqlErr)
		}
	}
	return value, nil
}

// checkNewText returns the problem of characters that MySQL 8 refuses, but that a table may have. What a column already
// holds can still be copied and changed, and a replica stores what its source has stored.
func (w *Writer) checkNewText(stored []byte, v *values.Value, t *values.Type, c *disk.Column) (problem values.StoreWarning) {
	copied := t.Name != "" || w.copying
	if !copied {
		problem = values.CheckUTF8MB3(v, t, c)
	}
	if problem.Code == 0 && (!copied || t.Collation == collation.Binary) && !c.IsGenerated() {
		if problem = values.CheckSurrogates(stored, c); problem.Code != 0 && values.CheckSurrogates(w.replaced, c).Code != 0 {
			return values.StoreWarning{}
		}
	}
	if problem.Code != 0 && (w.Replicates || w.Variables.ReplaysLog()) {
		return values.StoreWarning{}
	}
	return problem
}

// convertAssigned is like convertValue, for an expression that is assigned to a column of an existing row. A date
// column that is assigned to itself keeps its value, even if sql_mode would reject that value.
func (w *Writer) convertAssigned(column int, row [][]byte, e eval.Expression, v *values.Value) ([]byte, error) {
	c := &w.table.Columns[column]
	if from, ok := e.(*eval.Column); ok && v.IsTemporal() && from.Definition == c && row[column] != nil {
		if current := values.FromColumn(c, w.form, row[column], w.EvalSession.Zone); current.AsTemporal() == v.AsTemporal() {
			return row[column], nil
		}
	}
	w.replaced = row[column]
	value, err := w.convertValue(column, v, e.Type())
	w.replaced = nil
	return value, err
}

// assignsByNumber reports whether the value of a column is assigned to another column as a number rather than as bytes.
func (w *Writer) assignsByNumber(v *values.Value, from *values.Type, to disk.Type) bool {
	isBit := from.Column == disk.TypeBit && from.Class() == values.ClassInt
	switch to.WholeSeconds() {
	case disk.TypeBit, disk.TypeYear:
		if v.IsTemporal() && w.EvalSession.Personality.RoundsFractions() {
			return to == disk.TypeBit || v.Kind == values.Time
		}
		return isBit && to == disk.TypeYear || v.Kind == values.String && v.IsEnum() && !from.VariableScale
	case disk.TypeEnum, disk.TypeSet, disk.TypeTime:
		return isBit
	}
	return to.IsString() && !to.IsBlob() && (isBit || from.Class() == values.ClassInt && from.Zerofill)
}

// warnTruncated raises and counts a warning about a value that did not fit its column.
func (w *Writer) warnTruncated(level string, e *errno.Error) {
	if e.Code == errno.WarnDataOutOfRange || e.Code == errno.WarnDataTruncated || e.Code == errno.BadNullError {
		w.TruncationCount++
	}
	w.Warn(level, e)
}

// overflowsInt64 reports whether a decimal is outside the range of 64-bit integers.
func overflowsInt64(d *values.Decimal) bool {
	_, _, lost := d.ToInteger()
	return lost
}

// convertNull returns the value that a column stores for NULL, or an error if the column accepts no substitute.
func (w *Writer) convertNull(column int) ([]byte, error) {
	c := &w.table.Columns[column]
	switch {
	case c.Nullable() || c.Check == disk.CheckAutoIncrement && w.Inserting:
		return nil, nil
	case w.takesNowForNull(c):
		return w.currentTimestamp(c), nil
	case w.defersNulls && !c.IsGenerated():
		return nil, nil
	case w.hasSpatialIndex(c) && (w.MultiRow && !w.isStrict() || w.ignore):
		return nil, errno.New(errno.CantCreateGeometryObject)
	case w.StrictError != nil: // the cause of the NULL, such as a division by zero
		return nil, w.StrictError
	case w.MultiRow && !w.isStrict():
		w.warnTruncated("Warning", errno.New(errno.BadNullError, c.Name))
		return w.implicitDefault(c), nil
	case w.ignore:
		w.warnTruncated("Error", errno.New(errno.BadNullError, c.Name))
		return w.implicitDefault(c), nil
	}
	if w.copying && w.EvalSession.Personality.AltersOnline() {
		return nil, errno.New(errno.InvalidUseOfNull)
	}
	if w.copying {
		return nil, errno.New(errno.WarnDataTruncated, c.Name, w.rowNumber())
	}
	return nil, errno.New(errno.BadNullError, c.Name)
}

// implicitDefault returns the zero value of a column's type.
func (w *Writer) implicitDefault(c *disk.Column) []byte {
	if c.Type == disk.TypeJSON {
		return jsondoc.Value{}.AppendBinary(nil)
	}
	v, t := values.OfInt(0), values.Type{Column: disk.TypeLongLong, Collation: collation.Binary}
	if c.Type.IsString() {
		v, t = values.OfString([]byte{}), values.Type{Column: disk.TypeVarString, Collation: max(c.Collation, 1)}
	}
	value, _, _ := values.Store(nil, &v, &t, c, w.form, w.EvalSession.StoreOptions())
	return values.PadBinary(c, value)
}

// currentTimestamp returns the statement's start time in the format of a TIMESTAMP or DATETIME column.
func (w *Writer) currentTimestamp(c *disk.Column) []byte {
	return values.AppendNow(nil, c, w.form, w.EvalSession.Now)
}

// rowNumber returns the row number for warnings. If the statement reads rows, this is the number of rows read.
func (w *Writer) rowNumber() int {
	if w.ctx.RowNumber > 0 {
		return w.ctx.RowNumber
	}
	return w.Row
}

// checkOmittedColumns reports the columns that have no default and are not assigned by the statement.
func (w *Writer) checkOmittedColumns(named []bool) error {
	strict := !w.ignore && w.EvalSession.Mode&(eval.ModeStrictAllTables|eval.ModeStrictTransTables) != 0
	for i := range w.table.Columns {
		c := &w.table.Columns[i]
		if named[i] || i == w.autoColumn || c.DefaultsToNow() || w.defersNulls && lacksDefault(c) {
			continue
		}
		if err := w.checkHasDefault(c, w.view, strict); err != nil {
			return err
		}
	}
	return nil
}

// explicitDefault returns the value that the keyword DEFAULT assigns to a column.
func (w *Writer) explicitDefault(at int, row [][]byte) ([]byte, error) {
	c := &w.table.Columns[at]
	if c.IsGenerated() {
		return row[at], nil
	}
	if c.Generation == disk.GeneratedDefault {
		return w.computeColumn(at, row)
	}
	if c.Check == disk.CheckTimestampInsert || c.Check == disk.CheckTimestampAlways {
		return w.currentTimestamp(c), nil
	}
	return w.columnDefaults()[at], w.checkHasDefault(c, nil, w.isStrict())
}

// checkHasDefault raises a warning, or an error in strict mode, if a column has no default. If a view is given, the
// message names the view, since the view may hide the column.
func (w *Writer) checkHasDefault(c *disk.Column, view *planner.Source, strict bool) error {
	if c.Flags&disk.FlagNoDefault == 0 || c.Type == disk.TypeEnum {
		return nil
	}
	sqlErr := errno.New(errno.NoDefaultForField, c.Name)
	if view != nil {
		sqlErr = errno.New(errno.NoDefaultForViewField, view.Schema, view.Name)
	}
	if strict {
		return sqlErr
	}
	if w.hasSpatialIndex(c) {
		return errno.New(errno.CantCreateGeometryObject)
	}
	w.Warn("Warning", sqlErr)
	return nil
}

// hasSpatialIndex reports whether a column has an R-tree, which cannot hold the empty implicit default.
func (w *Writer) hasSpatialIndex(c *disk.Column) bool {
	return c.Type == disk.TypeGeometry && slices.ContainsFunc(w.table.Indexes, func(x disk.Index) bool {
		return !x.Ordered() && &w.table.Columns[x.Parts[0].Column] == c
	})
}

// appendDefaultRow fills an empty row with defaults. The slice `given` marks the columns that the statement assigns.
func (w *Writer) appendDefaultRow(row [][]byte, given []bool) [][]byte {
	row = append(row, w.columnDefaults()...)
	for i := range w.table.Columns {
		c := &w.table.Columns[i]
		switch {
		case i == w.autoColumn:
			row[i] = nil
		case given[i]: // until the column is assigned, expressions see its default
		case w.defersNulls && !w.loading && lacksDefault(c):
			row[i] = nil
		case c.Check == disk.CheckTimestampInsert || c.Check == disk.CheckTimestampAlways:
			row[i] = w.currentTimestamp(c)
		}
	}
	return row
}

// duplicateKeyError returns ER_DUP_ENTRY with the conflicting key.
func (w *Writer) duplicateKeyError(d *disk.DuplicateError, row [][]byte) *errno.Error {
	x := &w.table.Indexes[d.Index]
	return errno.New(errno.DupEntry, values.AppendKey(nil, w.table, x, w.form, row, w.EvalSession.Zone), w.EvalSession.Personality.ShownKey(w.name, x.Name))
}

// skipsOrphan reports whether err is the violation of a foreign key that IGNORE skips. If so, it raises a warning.
func (w *Writer) skipsOrphan(err error) bool {
	refused, ok := errors.AsType[*disk.ForeignKeyError](err)
	if !ok || !w.EvalSession.Personality.WarnsOfIgnoredRows() {
		return false
	}
	code := errno.NoReferencedRow2
	if refused.Parent {
		code = errno.RowIsReferenced2
	}
	w.Warn("Warning", errno.New(code, frm.ConstraintText(refused, false)))
	return true
}

// skipsMisplaced is like skipsOrphan, for a row that fits no partition.
func (w *Writer) skipsMisplaced(err error) bool {
	if !isNoPartitionError(err) {
		return false
	}
	if e, _ := errors.AsType[*errno.Error](err); w.EvalSession.Personality.WarnsOfIgnoredRows() {
		w.Warn("Warning", e)
	}
	return true
}

// warnOfDuplicate reports a row that IGNORE skips, if the personality does so.
func (w *Writer) warnOfDuplicate(d *disk.DuplicateError, row [][]byte) {
	if w.EvalSession.Personality.WarnsOfIgnoredRows() {
		w.Warn("Warning", w.duplicateKeyError(d, row))
	}
}

// findDuplicate finds and locks the row that has the same key in an index.
func (w *Writer) findDuplicate(d *disk.DuplicateError, row [][]byte) (*disk.Row, error) {
	x := &w.table.Indexes[d.Index]
	key := make([][]byte, len(x.Parts))
	for i, p := range x.Parts {
		key[i] = row[p.Column]
	}
	c, err := w.Transaction.Scan(w.Source.Rows, &disk.Scan{Index: d.Index, Parts: d.Parts, Low: key, High: key}, disk.LockExclusive)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	found, err := c.Next()
	if err != nil || found == nil {
		return nil, err
	}
	return found.Clone(nil), nil
}

// reread returns the current version of a row that the statement has found earlier, or nil if a cascade has deleted it.
func (w *Writer) reread(row *disk.Row) (*disk.Row, error) {
	return w.Transaction.Reread(w.Source.Rows, row)
}

// rereadAfterProgram is like `reread`, for an update whose BEFORE trigger or stored function may have caused a cascade.
// In the row `changed`, the columns that the update does not modify receive their current values.
func (w *Writer) rereadAfterProgram(row *disk.Row, changed [][]byte) (*disk.Row, error) {
	now, err := w.reread(row)
	if now == nil {
		return nil, cmp.Or(err, error(errno.New(errno.KeyNotFound, w.Source.Name)))
	}
	for i := 0; now != row && i < len(changed); i++ {
		if (changed[i] == nil) == (row.Values[i] == nil) && bytes.Equal(changed[i], row.Values[i]) {
			changed[i] = now.Values[i]
		}
	}
	return now, nil
}

// checkKilled runs before each row's change, because many statements write after their scan has ended, or have no scan.
// In a table without transactions, only LOAD DATA and a copy stop here. A partial statement cannot be rolled back there, and
// would stop the slaves.
func (w *Writer) checkKilled() error {
	if (w.transactional || w.loading || w.copying) && w.ctx.IsKilled() {
		return disk.ErrKilled
	}
	return nil
}

// The methods `insert`, `update` and `remove` are the only functions that change rows; they also update the status
// counters. The parameter `over` means that the caller will modify a conflicting row, if there is one.
func (w *Writer) insert(values [][]byte, over bool) error {
	err := w.checkNamedParts(values)
	switch {
	case err != nil:
	case over:
		err = w.Transaction.InsertForReplace(w.Source.Rows, values)
	case w.bulk.allowed:
		err = w.insertInBulk(w.Source.Rows, values)
	default:
		err = w.Transaction.Insert(w.Source.Rows, values)
	}
	return w.countWrite(w.logChange(err, nil, values), variables.HandlerWrite, variables.InnodbRowsInserted)
}

func (w *Writer) update(row *disk.Row, values [][]byte) (err error) {
	if w.HasTriggers || w.CallsFunction() {
		if row, err = w.rereadAfterProgram(row, values); err != nil {
			return err
		}
	}
	if err = w.checkNamedParts(values); err != nil {
		return err
	}
	err = w.logChange(w.Transaction.Update(w.Source.Rows, row, values), row.Values, values)
	if err == nil && len(w.table.Partitions) > 0 {
		w.passUpdatedID(row.Values, values)
	}
	return w.countWrite(err, variables.HandlerUpdate, variables.InnodbRowsUpdated)
}

func (w *Writer) checkNamedParts(values [][]byte) error {
	if w.NamedParts == nil {
		return nil
	}
	if belongs, err := w.Source.Rows.(disk.PartLocator).BelongsIn(w.NamedParts, values); belongs || err != nil {
		return err
	}
	return errno.New(errno.RowOutsidePartitions)
}

func (w *Writer) remove(row *disk.Row) error {
	err := w.logChange(w.Transaction.Delete(w.Source.Rows, row), row.Values, nil)
	return w.countWrite(err, variables.HandlerDelete, variables.InnodbRowsDeleted)
}

func (w *Writer) countWrite(err error, all, innodb variables.Counter) error {
	if errors.Is(err, disk.ErrReadOnly) {
		return errno.New(errno.OpenAsReadonly, w.Source.Name)
	}
	if err != nil {
		return err
	}
	w.Counts.Add(all, 1)
	w.Source.Statistics.CountChange()
	if w.transactional {
		w.Counts.Add(innodb, 1)
	} else {
		w.Transaction.NoteIrreversible()
	}
	return nil
}

// takesNowForNull reports whether a NOT NULL column stores the current time in place of NULL.
func (w *Writer) takesNowForNull(c *disk.Column) bool {
	return c.Type.IsTimestamp() && (!w.Variables.ExplicitTimestamps || w.copying && !w.isStrict() && w.EvalSession.Personality.FillsAddedTimestamps())
}
