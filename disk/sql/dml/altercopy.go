package dml

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// CopyRows copies a table's rows into a table that has the new definition, for ALTER TABLE. origin maps each new column
// to its old column, or to -1.
func (w *Writer) CopyRows(from *planner.Source, rows disk.Cursor, origin []int) (copied uint64, err error) {
	w.copying = true
	w.AllowBulkLoad()
	return w.copyRows(from, rows.Next, origin)
}

// CopyRow is like CopyRows for a single row. The transaction can read the row immediately.
func (w *Writer) CopyRow(from *planner.Source, row *disk.Row, origin []int) error {
	_, err := w.copyRows(from, func() (next *disk.Row, _ error) {
		next, row = row, nil
		return next, nil
	}, origin)
	return err
}

func (w *Writer) copyRows(from *planner.Source, next func() (*disk.Row, error), origin []int) (copied uint64, err error) {
	w.MultiRow, w.Inserting, w.copying, w.name = true, true, true, from.Name
	w.AssignsAutoIncrement = w.autoColumn >= 0 && origin[w.autoColumn] >= 0
	w.keepZeroID = w.AssignsAutoIncrement && from.Table.Columns[origin[w.autoColumn]].Check == disk.CheckAutoIncrement
	named := make([]bool, len(w.table.Columns))
	for i := range named {
		c := &w.table.Columns[i]
		getsNow := isLaterAutomatic(w.table, i) || c.DefaultsToNow() && w.EvalSession.Personality.FillsAddedTimestamps()
		named[i] = origin[i] >= 0 || !getsNow && c.Generation != disk.GeneratedDefault // the default of a named column is not computed
	}
	defer w.bulk.close()
	same := w.unchangedColumns(from, origin)
	refusal := cmp.Or(w.checkAddedDates(origin), w.checkAddedGeometries(origin)) // the error does not apply to an empty table
	made := make([][]byte, len(named))
	for {
		row, err := next()
		if err = cmp.Or(err, w.checkKilled()); err != nil {
			return copied, err
		}
		if row == nil {
			skipped, err := w.finishBulkLoad()
			w.Dropped += int(skipped)
			return copied, err
		}
		if refusal != nil {
			return 0, refusal
		}
		w.Row++
		made = w.appendDefaultRow(made[:0], named)
		for i := 0; i < len(made) && err == nil; i++ {
			if same[i] && row.Form == w.form {
				made[i] = row.Values[origin[i]]
			} else if origin[i] >= 0 && !w.table.Columns[i].IsGenerated() {
				made[i], err = w.convertColumn(from, origin[i], i, row)
			}
		}
		if err == nil && w.hasExpressions {
			err = w.completeCopy(made, named, same)
		}
		if err == nil {
			err = w.passExplicitID(w.assignAutoIncrement(made), false)
			w.FirstNumber = cmp.Or(w.FirstNumber, w.generatedID)
		}
		if err == nil {
			err = w.insert(made, false)
		}
		var duplicate *disk.DuplicateError
		switch {
		case errors.As(err, &duplicate) && w.ignore, isNoPartitionError(err) && w.ignore:
			w.Dropped++
		case errors.As(err, &duplicate):
			sqlErr := w.duplicateKeyError(duplicate, made)
			if duplicate.Index == 0 && w.table.Indexes[0].Parts[0].Column == w.autoColumn {
				sqlErr.Text = "ALTER TABLE causes auto_increment resequencing, resulting in d" + sqlErr.Text[1:] // errno.DupEntryAutoincrementCase
			}
			return copied, sqlErr
		case err != nil:
			return copied, err
		}
		copied++
	}
}

// unchangedColumns marks the new columns of an InnoDB table whose values can be copied byte for byte. Date columns are
// excluded under 5.5, whose SQL mode may reject a stored date.
func (w *Writer) unchangedColumns(from *planner.Source, origin []int) []bool {
	p := w.EvalSession.Personality
	same, kept := make([]bool, len(origin)), w.Source.Expressions.KeptColumns(from.Table, w.table, origin, p)
	for i, at := range origin {
		if at < 0 || !w.transactional || !from.Table.Transactional() {
			continue
		}
		a, b := &from.Table.Columns[at], &w.table.Columns[i]
		if b.IsGenerated() || p.AltersOnline() {
			same[i] = kept[i]
			continue
		}
		plain := a.Type.IsInteger() || a.Type.IsBlob() || a.Type == disk.TypeVarChar || a.Type == disk.TypeString || a.Type == disk.TypeDecimal
		same[i] = plain && a.Type == b.Type && a.Length == b.Length && a.Pack == b.Pack && a.SameGeometry(b) &&
			a.Collation == b.Collation && (a.Flags^b.Flags)&^disk.FlagNoDefault == 0
	}
	return same
}

// isNoPartitionError reports whether err says that a row fits no partition.
func isNoPartitionError(err error) bool {
	var sqlErr *errno.Error
	return errors.As(err, &sqlErr) && (sqlErr.Code == errno.NoPartitionForGivenValue || sqlErr.Code == errno.RowOutsidePartitions)
}

// convertColumn converts the value of an old column to the type of the new one.
func (w *Writer) convertColumn(from *planner.Source, old, now int, row *disk.Row) ([]byte, error) {
	c := &from.Table.Columns[old]
	v := w.EvalSession.FromColumn(c, row.Form, row.Values[old])
	t, revised := values.TypeOf(c), w.EvalSession.Personality.RejectsInvalidValues()
	switch to := w.table.Columns[now].Type; {
	case v.IsNull():
	case copiesAsInteger(c, to):
		var loss *errno.Error
		if v, loss = w.copiedInteger(v, &t, c); loss != nil {
			if w.isStrict() {
				return nil, loss
			}
			w.Warn("Warning", loss)
		}
		t = values.Type{Column: disk.TypeLongLong, Collation: collation.Binary}
	case revised && v.IsTemporal() && to == disk.TypeYear: // all its digits, whereas an assignment takes the year
		v, t = values.OfUint(v.Uint()), values.Type{Column: disk.TypeLongLong, Collation: collation.Binary}
	case revised && v.IsJSON() && to != disk.TypeJSON && to != disk.TypeDecimal: // the quotes of a JSON string count
		v = values.OfString(v.Bytes())
	case revised && w.keepsPadding(from, c, now):
		v = values.OfString(fmt.Appendf(nil, "%s%*s", v.Bytes(), max(c.Length-len(v.Bytes()), 0), ""))
	case revised && w.isStrict() && c.Type == disk.TypeVarChar && onlyShortens(c, &w.table.Columns[now]):
		if most := values.TypeOf(&w.table.Columns[now]); len(values.Prefix(v.Bytes(), int(most.Length), most.Collation)) < len(v.Bytes()) { // even if only spaces are lost
			return nil, errno.New(errno.WarnDataTruncated, most.Name, w.rowNumber())
		}
	case copiesAsText(c.Type, to):
		v, t = values.OfString(values.AppendString(nil, &v, &t, w.EvalSession.Personality)), values.Type{Column: disk.TypeVarString, Collation: collation.DefaultOf("ascii")}
	}
	value, err := w.convertValue(now, &v, &t)
	sqlErr, refused := err.(*errno.Error)
	switch to := &w.table.Columns[now]; { // for these conversions, ALTER TABLE uses different error codes than INSERT
	case refused && sqlErr.Code == errno.DataTooLong && onlyShortens(c, to):
		err = errno.New(errno.WarnDataTruncated, to.Name, w.rowNumber())
	case refused && sqlErr.Code == errno.TruncatedWrongValueForField && to.Type == disk.TypeDecimal && hasNumericPrefix(&v, &t):
		err = errno.New(errno.TruncatedWrongValue, "DECIMAL", values.Printable(values.Narrow(v.Text(nil), &t)))
	}
	return value, err
}

// copiedInteger converts a value for copiesAsInteger. The result `loss` is an error only in strict mode.
func (w *Writer) copiedInteger(v values.Value, t *values.Type, c *disk.Column) (_ values.Value, loss *errno.Error) {
	revised := w.EvalSession.Personality.RejectsInvalidValues()
	switch {
	case v.IsEnum():
		return values.OfUint(v.Uint()), nil
	case v.IsJSON() && revised:
		n, ok := v.JSONInteger()
		if !ok {
			loss = errno.New(errno.InvalidJSONValueForCast, "INTEGER", c.Name, w.rowNumber())
		}
		return n, loss
	case v.Kind == values.String && !v.IsJSON():
		v = values.OfString(values.Narrow(v.Bytes(), t))
		if _, _, lost := v.ToInteger(); (bool(lost) || len(v.Bytes()) == 0) && !c.Type.IsBlob() {
			loss = errno.New(errno.TruncatedWrongValue, "INTEGER", values.Printable(v.Bytes()))
		}
	case v.Kind == values.Double && revised:
		if _, _, lost := v.ToInteger(); lost {
			loss = errno.New(errno.TruncatedWrongValue, "INTEGER", string(v.Text(nil)))
		}
	}
	return v.AsInteger(), loss
}

// keepsPadding reports whether a CHAR becomes a BINARY with its trailing spaces. MySQL 8 makes that change without
// touching the rows.
func (w *Writer) keepsPadding(from *planner.Source, c *disk.Column, now int) bool {
	to := &w.table.Columns[now]
	if c.Type != disk.TypeString || to.Type != c.Type || !c.IsText() || to.IsText() || c.Length != to.Length {
		return false
	}
	isKey := func(x disk.Index) bool {
		return slices.ContainsFunc(x.Parts, func(p disk.KeyPart) bool { return p.Column == now })
	}
	changesType := func(b disk.Column) bool {
		at := from.Table.Column(b.Name)
		return at >= 0 && from.Table.Columns[at].Type != b.Type
	}
	return w.transactional && from.Table.Transactional() && eval.CollationInfo(c.Collation).CharMax == 1 &&
		!slices.ContainsFunc(w.table.Indexes, isKey) && !slices.ContainsFunc(w.table.Columns, changesType)
}

// hasNumericPrefix reports whether a value's text starts with a number.
func hasNumericPrefix(v *values.Value, t *values.Type) bool {
	_, end, _ := values.ParseDecimal(values.Narrow(v.Text(nil), t))
	return end > 0
}

// onlyShortens reports whether two string columns differ only in their length, and are stored alike.
func onlyShortens(from, to *disk.Column) bool {
	const oneLengthByte = 255
	return from.Type == to.Type && from.Collation == to.Collation &&
		(from.Type == disk.TypeString || from.Type == disk.TypeVarChar && from.Length > oneLengthByte == (to.Length > oneLengthByte))
}

// checkAddedDates returns an error if the existing rows would get a zero date that NO_ZERO_DATE forbids.
func (w *Writer) checkAddedDates(origin []int) error {
	if w.EvalSession.Mode&eval.ModeNoZeroDate == 0 || !w.isStrict() && w.EvalSession.Personality.ZeroDatesNeedStrictMode() {
		return nil
	}
	for i, at := range origin {
		c := &w.table.Columns[i]
		if at >= 0 || c.Nullable() || c.Flags&disk.FlagNoDefault == 0 || c.Type != disk.TypeDate && c.Type.WholeSeconds() != disk.TypeDateTime {
			continue
		}
		t := values.TypeOf(c)
		zero := t.Zero()
		if _, problem, _ := values.Store(nil, &zero, &t, c, w.form, w.EvalSession.StoreOptions()); problem.Code != 0 {
			return problem.Error(c.Name, 1, true)
		}
	}
	return nil
}

// checkAddedGeometries returns an error if the existing rows would get an empty string, which no dump could restore.
func (w *Writer) checkAddedGeometries(origin []int) error {
	for i, at := range origin {
		c := &w.table.Columns[i]
		if at < 0 && c.Type == disk.TypeGeometry && !c.Nullable() && c.Generation == disk.NotGenerated && w.EvalSession.Personality.HasStandardGeometry() {
			return errno.New(errno.InvalidUseOfNull)
		}
	}
	return nil
}

// copiesAsInteger reports whether ALTER TABLE converts a column to or from BIT by numeric value rather than byte for
// byte.
func copiesAsInteger(from *disk.Column, to disk.Type) bool {
	return to == disk.TypeBit || from.Type == disk.TypeBit && !to.IsBlob() || to == disk.TypeYear && (from.Type == disk.TypeFloat || from.Type == disk.TypeDouble)
}

// copiesAsText reports whether ALTER TABLE converts a number through its displayed text. For example, 1 becomes the
// ENUM member '1' rather than the first member, the FLOAT 1.1 becomes '1.1', ZEROFILL keeps its zeros, and 1301011200
// becomes noon on 2013-01-01.
func copiesAsText(from, to disk.Type) bool {
	number := from.IsInteger() || from == disk.TypeYear || from == disk.TypeDecimal || from == disk.TypeFloat || from == disk.TypeDouble
	switch to.WholeSeconds() {
	case disk.TypeEnum, disk.TypeSet, disk.TypeDate, disk.TypeDateTime, disk.TypeTimestamp, disk.TypeTime:
		return number
	}
	return number && to.IsString()
}

// A foundCursor is a disk.Cursor over rows of one table that were collected earlier.
type foundCursor struct{ *executor.FoundRows }

// NewFoundCursor returns a cursor over the given rows. Closing the cursor also closes the rows.
func NewFoundCursor(found *executor.FoundRows) disk.Cursor { return foundCursor{found} }

func (foundCursor) Bytes() int64 { return 0 }

func (c foundCursor) Next() (*disk.Row, error) {
	rows, err := c.FoundRows.Next()
	if rows == nil {
		return nil, err
	}
	return rows[0], nil
}

// isLaterAutomatic reports whether a column has a CURRENT_TIMESTAMP default that MySQL 5.5 does not allow. Adding such
// a column gives existing rows the current time, as in 5.7. Adding the single automatic TIMESTAMP that 5.5 allows sets
// it to zero in those rows.
func isLaterAutomatic(t *disk.Table, at int) bool {
	for i := range t.Columns {
		if c := &t.Columns[i]; i != at && (c.DefaultsToNow() || c.UpdatesToNow()) {
			return t.Columns[at].DefaultsToNow()
		}
	}
	return t.Columns[at].DefaultsToNow() && t.Columns[at].Type != disk.TypeTimestamp
}
