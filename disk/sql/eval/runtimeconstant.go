package eval

import (
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// convertAtRunTime is convertConstant for a value that is the same in all rows but unknown to the planner, such as a
// routine's variable.
func convertAtRunTime(c *Column, value *Expression) {
	e, year := *value, c.Definition.Type == disk.TypeYear
	if !year && !c.typ.IsTemporal() || ColumnCount(e) != 1 || !IsInvariant(e) || isSubqueryConstant(e) {
		return
	}
	t := e.Type()
	switch text := t.Column.IsString(); {
	case c.typ.Column == disk.TypeTime && text:
		*value = NewTimeOfString(e, &c.typ)
	case IsConstant(e):
	case year && text:
		*value = &fullDigits{e, c, *t}
	case (year || c.typ.HasDate()) && t.Class() == values.ClassInt && t.Column != disk.TypeYear:
		made := &fullDigits{e, c, NumberType(disk.TypeLongLong, IntDigits, 0, t.Unsigned)}
		made.typ.Nullable = t.Nullable
		*value = made
	}
}

// fullDigits completes a number that is compared with a YEAR or date column: 99 becomes 1999, and 20240105 becomes
// 20240105000000 beside a DATETIME. A value that the column cannot hold stays as it is.
type fullDigits struct {
	x      Expression
	column *Column
	typ    values.Type
}

func (f *fullDigits) Operands() []Expression   { return []Expression{f.x} }
func (f *fullDigits) Type() *values.Type       { return &f.typ }
func (f *fullDigits) Print(b *strings.Builder) { Print(b, f.x) }

func (f *fullDigits) Eval(ctx *Context) values.Value {
	v := f.x.Eval(ctx)
	if v.IsNull() {
		return v
	}
	definition, zone := f.column.Definition, ctx.Session.Zone
	stored, problem, err := values.Store(ctx.Buffer(numberBytes), &v, f.x.Type(), definition, disk.FormRow, values.StoreOptions{Zone: zone, DateMode: values.AllowInvalid})
	if err != nil || problem.Code != 0 {
		return v
	}
	kept := values.FromColumn(definition, disk.FormRow, stored, zone)
	if v.Kind == values.String {
		return values.OfString(ctx.ToString(&kept, &f.column.typ))
	}
	return kept.AsInteger()
}
