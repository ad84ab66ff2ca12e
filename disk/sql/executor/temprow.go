package executor

import (
	"bytes"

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
		value, err := encodeTempColumn(ctx, nil, row[i], from[i].Type, &t.Columns[i])
		if err != nil {
			return nil, err
		}
		stored[i] = value
	}
	return stored, nil
}

// encodeTempColumn is EncodeTempRow for one value. It writes to the empty buffer dst, which may be nil.
func encodeTempColumn(ctx *eval.Context, dst []byte, v values.Value, from *values.Type, c *disk.Column) ([]byte, error) {
	v = ctx.ParseDateResult(mergedBitsAsNumber(v, from), from)
	if v.IsNull() {
		return nil, nil
	}
	switch to := c.Type; {
	case from.Column == disk.TypeBit && to != disk.TypeBit && !to.IsBlob(), // other column types store a BIT as a number
		from.Zerofill && (c.IsText() || to == disk.TypeVarChar) && !to.IsBlob() && from.Class() == values.ClassInt:
		v = v.AsInteger()
		plain := *from
		plain.Zerofill = false
		from = &plain
	case v.Kind == values.Time && to == disk.TypeDateTime2:
		v = ctx.ToFractional(&v, values.DateTime, disk.FractionMax)
	case v.Kind == values.Time && to == disk.TypeDateTime: // a time of the current day
		v = ctx.ToFractional(&v, values.DateTime, 0)
	case (v.Kind == values.Date || v.Kind == values.Time) && from.HasDate() && from.Merged && to.IsString(): // the value keeps its own format
		v = values.OfString(v.Text(nil))
	case from.Column == disk.TypeDateTime && c.Type.IsString(): // formatted as a DATETIME column would return it
		v = truncateToSeconds(v)
	}
	return ctx.EncodeTempValue(dst, &v, from, c)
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
