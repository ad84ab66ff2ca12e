package dml

import (
	"errors"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/executor"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// CopyRows inserts a table's rows into its new definition, for ALTER TABLE. origin maps each new column to its old
// column, or to -1.
func (w *Writer) CopyRows(from *planner.Source, rows disk.Cursor, origin []int) (copied uint64, err error) {
	w.MultiRow, w.Inserting, w.copying = true, true, true
	w.AssignsAutoIncrement = w.autoColumn >= 0 && origin[w.autoColumn] >= 0
	w.keepZeroID = w.AssignsAutoIncrement && from.Table.Columns[origin[w.autoColumn]].Check == disk.CheckAutoIncrement
	named := make([]bool, len(w.table.Columns))
	for i := range named {
		named[i] = origin[i] >= 0 || !isLaterAutomatic(w.table, i) // a named column does not get the current time
	}
	w.AllowBulkLoad()
	defer w.bulk.close()
	same := w.unchangedColumns(from, origin)
	made := make([][]byte, len(named))
	for {
		row, err := rows.Next()
		if err != nil {
			return copied, err
		}
		if row == nil {
			skipped, err := w.finishBulkLoad()
			w.Dropped += int(skipped)
			return copied, err
		}
		w.Row++
		made = w.appendDefaultRow(made[:0], named)
		for i := 0; i < len(made) && err == nil; i++ {
			if same[i] && row.Form == w.form {
				made[i] = row.Values[origin[i]]
			} else if origin[i] >= 0 {
				made[i], err = w.convertColumn(from, origin[i], i, row)
			}
		}
		if err == nil {
			err = w.assignAutoIncrement(made)
		}
		if err == nil {
			err = w.insert(made, false)
		}
		var duplicate *disk.DuplicateError
		switch {
		case errors.As(err, &duplicate) && w.ignore, isNoPartitionError(err) && w.ignore:
			w.Dropped++
		case errors.As(err, &duplicate):
			told := w.duplicateKeyError(duplicate, made)
			if duplicate.Index == 0 && w.table.Indexes[0].Parts[0].Column == w.autoColumn {
				told.Text = "ALTER TABLE causes auto_increment resequencing, resulting in d" + told.Text[1:] // errno.DupEntryAutoincrementCase
			}
			return copied, told
		case err != nil:
			return copied, err
		}
		copied++
	}
}

// unchangedColumns marks the new columns of an InnoDB table that can take the bytes of their old ones. Dates are not
// among them, because the SQL mode may refuse a stored one.
func (w *Writer) unchangedColumns(from *planner.Source, origin []int) []bool {
	same := make([]bool, len(origin))
	for i, at := range origin {
		if at < 0 || !w.transactional || !from.Table.Transactional() {
			continue
		}
		a, b := &from.Table.Columns[at], &w.table.Columns[i]
		plain := a.Type.IsInteger() || a.Type.IsBlob() || a.Type == disk.TypeVarChar || a.Type == disk.TypeString || a.Type == disk.TypeDecimal
		same[i] = plain && a.Type == b.Type && a.Length == b.Length && a.Pack == b.Pack && a.Collation == b.Collation && (a.Flags^b.Flags)&^disk.FlagNoDefault == 0
	}
	return same
}

// isNoPartitionError reports whether err says that a row fits no partition.
func isNoPartitionError(err error) bool {
	var told *errno.Error
	return errors.As(err, &told) && told.Code == errno.NoPartitionForGivenValue
}

// convertColumn converts the value of an old column to the type of the new one.
func (w *Writer) convertColumn(from *planner.Source, old, now int, row *disk.Row) ([]byte, error) {
	c := &from.Table.Columns[old]
	v := values.FromColumn(c, row.Form, row.Values[old], w.EvalSession.Zone)
	t := values.TypeOf(c)
	switch to := w.table.Columns[now].Type; {
	case v.IsNull():
	case copiesAsInteger(c, to):
		v, t = v.AsInteger(), values.Type{Column: disk.TypeLongLong, Collation: collation.Binary}
	case copiesAsText(c.Type, to):
		v, t = values.OfString(values.AppendText(nil, &v, &t)), values.Type{Column: disk.TypeVarString, Collation: collation.DefaultOf("ascii")}
	}
	return w.convertValue(now, &v, &t)
}

// copiesAsInteger reports whether ALTER TABLE converts a column to or from BIT by its number, and not by its bytes.
func copiesAsInteger(from *disk.Column, to disk.Type) bool {
	if to == disk.TypeBit {
		return from.IsText() || from.Type == disk.TypeEnum || from.Type == disk.TypeSet
	}
	return from.Type == disk.TypeBit && !to.IsBlob()
}

// copiesAsText reports whether ALTER TABLE converts a number as it is displayed. So 1 becomes the member '1' of an
// ENUM, and not its first member, and the FLOAT 1.1 becomes '1.1'.
func copiesAsText(from, to disk.Type) bool {
	if to == disk.TypeEnum || to == disk.TypeSet {
		return from.IsInteger() || from == disk.TypeYear || from == disk.TypeDecimal || from == disk.TypeFloat || from == disk.TypeDouble
	}
	return from == disk.TypeFloat && to.IsString()
}

// A foundCursor is a disk.Cursor over rows of one table that were collected earlier.
type foundCursor struct{ *executor.FoundRows }

// NewFoundCursor returns a cursor that closes the rows with itself.
func NewFoundCursor(found *executor.FoundRows) disk.Cursor { return foundCursor{found} }

func (foundCursor) Bytes() int64 { return 0 }

func (c foundCursor) Next() (*disk.Row, error) {
	rows, err := c.FoundRows.Next()
	if rows == nil {
		return nil, err
	}
	return rows[0], nil
}

// isLaterAutomatic reports whether a column has a CURRENT_TIMESTAMP default that MySQL 5.5 does not allow. Adding one
// gives existing rows the current time, as in 5.7, whereas 5.5's one automatic TIMESTAMP gives them zero.
func isLaterAutomatic(t *disk.Table, at int) bool {
	for i := range t.Columns {
		if c := &t.Columns[i]; i != at && (c.DefaultsToNow() || c.UpdatesToNow()) {
			return t.Columns[at].DefaultsToNow()
		}
	}
	return t.Columns[at].DefaultsToNow() && t.Columns[at].Type != disk.TypeTimestamp
}
