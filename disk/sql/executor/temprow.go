package executor

import (
	"bytes"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// EncodeTempRow converts values to the storage format of a temporary table's columns.
func EncodeTempRow(ctx *eval.Context, t *disk.Table, row []values.Value, from []planner.Column) ([][]byte, error) {
	stored := make([][]byte, len(row))
	for i := range row {
		if row[i].IsNull() {
			continue
		}
		v := ctx.ParseDateResult(mergedBitsAsNumber(row[i], from[i].Type), from[i].Type)
		if v.IsNull() {
			continue
		}
		switch to := t.Columns[i].Type; {
		case from[i].Type.Column == disk.TypeBit && to != disk.TypeBit && !to.IsBlob(), // other column types store a BIT as a number
			from[i].Type.Zerofill && (t.Columns[i].IsText() || to == disk.TypeVarChar) && !to.IsBlob() && from[i].Type.Class() == values.ClassInt:
			v = v.AsInteger()
			plain := *from[i].Type
			plain.Zerofill = false
			from = slices.Clone(from)
			from[i].Type = &plain
		case v.Kind == values.Time && to == disk.TypeDateTime2:
			v = ctx.ToFractional(&v, values.DateTime, disk.FractionMax)
		case v.Kind == values.Time && to == disk.TypeDateTime: // a time of the current day
			v = ctx.ToFractional(&v, values.DateTime, 0)
		case (v.Kind == values.Date || v.Kind == values.Time) && from[i].Type.HasDate() && from[i].Type.Merged && to.IsString(): // the value keeps its own format
			v = values.OfString(v.Text(nil))
		case from[i].Type.Column == disk.TypeDateTime && t.Columns[i].Type.IsString(): // formatted as a DATETIME column would return it
			v = truncateToSeconds(v)
		}
		value, err := ctx.EncodeTempValue(&v, from[i].Type, &t.Columns[i])
		if err != nil {
			return nil, err
		}
		stored[i] = value
	}
	return stored, nil
}

// mergedBitsAsNumber converts the BIT result of a numeric IF or CASE into the number that a temporary table
// stores.
func mergedBitsAsNumber(v values.Value, t *values.Type) values.Value {
	if v.Kind == values.String && v.IsEnum() && t.Column.IsString() && t.Class() != values.ClassString {
		return v.AsInteger()
	}
	return v
}

// truncateToSeconds removes the microseconds from a date or time.
func truncateToSeconds(v values.Value) values.Value {
	if m := v.AsTemporal(); v.IsTemporal() && m.Micros != 0 && v.Fraction() == 0 {
		m.Micros = 0
		return values.OfTemporal(v.Kind, &m)
	}
	if text, fraction, ok := bytes.Cut(v.Bytes(), []byte(".")); v.Kind == values.String && ok && len(fraction) == 6 {
		return values.OfString(text)
	}
	return v
}
