package eval

import (
	"bytes"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// subqueryComparison compares a column with the result of an uncorrelated subquery. At run time the result is
// converted to the column's type like a constant; if that fails, both are compared unconverted.
type subqueryComparison struct {
	column     *Column
	operand    Expression // the column or its ColumnProxy
	value      Expression
	sign       int // -1: the column is the right operand
	comparator Comparator
	isMinMax   bool // the value comes from a subquery row: first a NULL, if there is one, then the minimum or maximum
}

// WithoutConversion returns a comparator for comparing a column with many values, none of which is converted to the
// column's type.
func (c Comparator) WithoutConversion() Comparator {
	c.subqueryConstant = nil
	return c
}

// ConvertListItem converts a constant of an IN list to the type of a temporal column.
func ConvertListItem(s *Session, c *Column, constant *Expression) {
	if c.typ.IsTemporal() && (*constant).Type().Class() != values.ClassString || c.Definition.Type == disk.TypeYear {
		var column Expression = c
		InlineParameter(s, constant)
		convertConstant(s, &column, constant, true)
	}
}

// newSubqueryComparison returns nil if no conversion is needed.
func newSubqueryComparison(column, value Expression, sign int) *subqueryComparison {
	c, ok := ColumnOf(column)
	switch {
	case !ok:
		return nil
	case c.Definition.Type == disk.TypeYear: // in a variable, 99 means 1999; in a subquery's result it does not
		if !runtimeNumber(value) {
			return nil
		}
	case ConvertsAtRunTime(c, value):
	case !c.typ.IsTemporal() && c.Definition.Type != disk.TypeLongLong, !isSubqueryConstant(value):
		return nil
	}
	if value.Type().Fraction > 0 {
		return nil
	}
	l := &subqueryComparison{column: c, operand: column, value: value, sign: sign, comparator: ComparatorFor(&c.typ)}
	if k, ok := value.(*Cached); ok {
		l.value = k.X
	}
	l.isMinMax = isSubqueryMinMax(l.value)
	return l
}

// ConvertsAtRunTime reports whether a temporal column is compared with a value that has another type, is the same for
// all rows, and is unknown to the planner. A date needs no conversion to be compared with a string.
func ConvertsAtRunTime(column, value Expression) bool {
	c, ok := ColumnOf(column)
	t := value.Type()
	return ok && c.typ.IsTemporal() && !t.IsTemporal() && t.Column != disk.TypeNull && (!c.typ.HasDate() || t.Class() != values.ClassString) &&
		IsInvariant(value) && !IsFoldable(value)
}

// isSubqueryConstant reports whether a value comes from an uncorrelated subquery.
func isSubqueryConstant(e Expression) bool {
	if k, ok := e.(*Cached); ok {
		e = k.X
	}
	if isSubqueryMinMax(e) {
		return true
	}
	_, query := e.(SubqueryValue)
	return query && ColumnCount(e) == 1 && IsConstant(e)
}

// runtimeNumber reports whether a value is a number that is the same for all rows, but is not known to the planner.
func runtimeNumber(e Expression) bool {
	return ColumnCount(e) == 1 && e.Type().Class() != values.ClassString && !IsConstant(e) && IsInvariant(e)
}

// isSubqueryMinMax reports whether a value is the minimum or maximum of a subquery, which MySQL 5.5 treats as a
// constant.
func isSubqueryMinMax(e Expression) (is bool) {
	Walk(e, func(e Expression) bool {
		c, cell := e.(*Cell)
		is = is || cell && c.IsMinMax
		return !is
	})
	return is
}

// convertedValue is a value converted to a column's type.
type convertedValue struct {
	values.Value
	fits bool
}

func (l *subqueryComparison) compare(ctx *Context) (order int, null, fits bool) {
	if l.isMinMax {
		if v := l.value.Eval(ctx); v.IsNull() {
			return 0, true, true
		}
	}
	kept, ok := ctx.State(l.value).(*convertedValue)
	if !ok {
		kept = l.convert(ctx)
	}
	if !kept.fits {
		return 0, false, false
	}
	v := l.operand.Eval(ctx)
	if v.IsNull() || kept.IsNull() {
		return 0, true, true
	}
	if kept.Kind == values.String { // a time compared with a date
		return bytes.Compare(ctx.ToString(&v, &l.column.typ), kept.Bytes()) * l.sign, false, true
	}
	return l.comparator.CompareValues(ctx, &v, &kept.Value, &l.column.typ, &l.column.typ) * l.sign, false, true
}

// convert evaluates the subquery and converts its result to the column's type.
func (l *subqueryComparison) convert(ctx *Context) *convertedValue {
	v := l.value.Eval(ctx)
	kept := &convertedValue{fits: true}
	ctx.SetState(l.value, kept)
	if v.IsNull() {
		return kept
	}
	c := l.column
	t := l.value.Type()
	span := v.Kind == values.Time && c.typ.HasDate()
	definition := c.Definition
	if definition.Type == disk.TypeTimestamp && span { // convert it as a DATETIME
		dated := *definition
		dated.Type, definition = disk.TypeDateTime, &dated
	}
	text := span || v.Kind == values.Date && c.typ.Column == disk.TypeTime
	if text {
		v, t = values.OfString(ctx.ToString(&v, nil)), &values.Type{Column: disk.TypeVarString, Collation: collation.Binary}
	}
	value, problem, err := values.Store(nil, &v, t, definition, disk.FormRow, ctx.Session.StoreOptions())
	if kept.fits = err == nil && (problem.Code == 0 || !c.typ.IsTemporal() && problem.Code != errno.WarnDataOutOfRange); !kept.fits {
		if err == nil && c.typ.IsTemporal() && ctx.Session.Warn != nil && !problem.Note {
			ctx.Session.Warn("Warning", problem.Error(c.Definition.Name, ctx.rowNumber(), true))
		}
		if text {
			kept.Value, kept.fits = v.Clone(), true
		}
		return kept
	}
	stored := values.FromColumn(definition, disk.FormRow, value, ctx.Session.Zone)
	if definition.Type == disk.TypeLongLong { // a fraction must not be rounded away
		x, y := stored.Decimal(), v.Decimal()
		kept.fits = x.Compare(&y) == 0
	}
	kept.Value = stored.Clone()
	return kept
}

// stringFallback compares a date with the string result of an uncorrelated subquery. If the string is not a date,
// both are compared as strings.
type stringFallback struct {
	Expression // the text
	date       *values.Type
	x, y       Expression
	comparator Comparator
	err        error
}

// newStringFallback returns nil unless the string comes from a subquery.
func newStringFallback(s *Session, name string, x, y *Expression) *stringFallback {
	u := &stringFallback{Expression: *y, date: (*x).Type(), x: *x, y: *y}
	if (*y).Type().HasDate() {
		u.Expression, u.date = *x, (*y).Type()
	}
	if t := u.Type(); name == "IN" || s.Personality.RejectsInvalidValues() || isSubqueryMinMax(u.Expression) || !isSubqueryConstant(u.Expression) || t.Class() != values.ClassString || t.IsTemporal() {
		return nil
	}
	won, err := AggregateCollations(s, name, true, &u.x, &u.y)
	u.comparator.CompareStrings, u.err = collation.Comparer(won.Info.ID), err
	return u
}

// The method `applies` reports whether the string is not a date.
func (u *stringFallback) applies(ctx *Context) bool {
	if is, ok := ctx.State(u).(bool); ok {
		return is
	}
	v := u.Eval(ctx)
	is := !v.IsDate()
	if ctx.SetState(u, is); is && !v.IsNull() && u.err == nil {
		ctx.AddWarning("Warning", invalidDateWarning(u.date, temporalWarningText(v.Text(nil)), ctx.rowNumber()))
	}
	return is
}

func (u *stringFallback) compare(ctx *Context) (order int, null bool) {
	if u.err != nil {
		ctx.Fail(u.err)
		return 0, true
	}
	return u.comparator.Compare(ctx, u.x, u.y)
}
