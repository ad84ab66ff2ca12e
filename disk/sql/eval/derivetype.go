package eval

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// In MySQL 8, a ? takes its type from its context. Many drivers send every value as a string, and `amount - ?` must not be
// computed in floating point, nor `GREATEST(time, ?)` on text. A value that does not suit the context keeps its own type.

// TakesTypeFromContext reports whether an expression is such a parameter.
func TakesTypeFromContext(s *Session, e Expression) bool {
	return s.Personality.DerivesParameterTypes() && !s.LiteralsAreParameters && boundValue(e) != nil
}

// boundValue returns the value of a parameter, and nil for any other expression.
func boundValue(e Expression) *values.Value {
	switch e := e.(type) {
	case *Parameter:
		return e.value
	case *Literal:
		if e.IsParameter {
			return &e.Value
		}
	}
	return nil
}

// DeriveParameters gives the parameters among the operands of arithmetic, or among the possible results of a function such
// as COALESCE, the common type of the other operands.
func DeriveParameters(s *Session, operands ...*Expression) {
	if s.ParameterTypes == nil && !slices.ContainsFunc(operands, func(e *Expression) bool { return TakesTypeFromContext(s, *e) }) {
		return
	}
	context, unsigned := disk.TypeNull, true
	for _, e := range operands {
		if t := (*e).Type(); IsBound(*e) {
			continue
		} else if t.Class() == values.ClassString || t.Column == disk.TypeBit && slices.ContainsFunc(operands, isBoundNull) {
			context = MergeTypes(context, t.Column)
		} else {
			context, unsigned = MergeTypes(context, ClassType(t.Class(), 0)), unsigned && t.Unsigned
		}
	}
	for _, e := range operands {
		if _, late := (*e).(*Parameter); late && context == disk.TypeDouble { // arithmetic converts it, so the plan can be cached
			continue
		}
		isText := IsBoundString(s, *e)
		DeriveParameter(s, e, context)
		if l, ok := (*e).(*Literal); ok && l.IsParameter && l.Value.Kind <= values.Int && context == disk.TypeLongLong && unsigned {
			if l.Value.IsNull() {
				l.typ.Unsigned = true
			} else if l.Value.Int() >= 0 {
				l.Value, l.typ.Unsigned = values.OfUint(l.Value.Uint64()), true
			} else if isText {
				deriveNumber(s, e, true)
			}
		}
	}
}

func isBoundNull(e *Expression) bool { return IsBound(*e) && (*e).Type().Column == disk.TypeNull }

// DeriveParameter converts a parameter for a context that expects the given type. It ignores other expressions.
func DeriveParameter(s *Session, e *Expression, context disk.Type) {
	if p, ok := (*e).(*Parameter); ok && p.Index < len(s.ParameterTypes) && p.value == nil && context == disk.TypeLongLong {
		s.ParameterTypes[p.Index], p.typ = byte(context), NumberType(context, IntDigits, 0, true)
	}
	if !TakesTypeFromContext(s, *e) {
		return
	}
	switch context {
	case disk.TypeDouble:
		deriveDouble(s, e)
	case disk.TypeLongLong, disk.TypeDecimal:
		deriveNumber(s, e, context == disk.TypeDecimal)
	case disk.TypeDate, disk.TypeTime, disk.TypeDateTime:
		deriveTemporal(s, e, context)
	case disk.TypeTimestamp:
		deriveTemporal(s, e, disk.TypeDateTime)
	}
}

func deriveDouble(s *Session, e *Expression) {
	if v := boundValue(*e); v.Kind != values.Double && !v.IsNull() {
		s.PlanTimeValues++
		if x, lost := v.ToDouble(); !lost {
			*e = &Literal{Value: values.OfDouble(x), typ: NumberType(disk.TypeDouble, DoubleLength, values.NotFixedDecimals, false), IsParameter: true}
		}
	}
}

func deriveNumber(s *Session, e *Expression, asDecimal bool) {
	given := boundValue(*e)
	v, ok := exactNumber(given)
	if !ok {
		if given.Kind == values.String { // the next one may be a number
			s.PlanTimeValues++
		}
		return
	}
	t := NumberType(disk.TypeLongLong, IntDigits, 0, v.IsNull())
	if t.Unsigned = v.Kind == values.Uint && !asDecimal; asDecimal || v.Kind == values.DecimalKind {
		d := v.Decimal()
		t.Column, t.VariableScale = disk.TypeDecimal, true
		t.SetPrecision(values.PrecisionMax, min(values.ScaleMax, values.PrecisionMax-d.IntDigits))
	}
	_, whole := values.ParseCanonicalInteger(given) // the plan cache tells such strings from others
	if p, ok := (*e).(*Parameter); ok && (whole || given.Kind != values.String) {
		*e = &Parameter{Index: p.Index, typ: t, value: given, asInteger: whole}
		return
	}
	s.PlanTimeValues++
	*e = &Literal{Value: v, typ: t, IsParameter: true}
}

// exactNumber converts a value to NULL, an integer or a DECIMAL, if it is one or is the text of one.
func exactNumber(v *values.Value) (_ values.Value, ok bool) {
	if v.Kind != values.String && v.Kind != values.DecimalKind {
		return *v, v.Kind <= values.Uint
	}
	text := v.Text(nil)
	d, end, cut := values.ParseDecimal(text)
	if end == 0 || cut || !values.IsNumeric(text) || d.Scale > values.ScaleMax || int(d.IntDigits)+int(d.Scale) > values.PrecisionMax {
		return *v, false
	}
	if n, unsigned, lost := d.ToInteger(); d.Scale == 0 && !lost && v.Kind == values.String {
		return values.OfInteger(n, unsigned), true
	}
	return values.OfDecimal(&d), true
}

// deriveTemporal never drops the date or the time of a value.
func deriveTemporal(s *Session, e *Expression, column disk.Type) {
	s.PlanTimeValues++
	v := boundValue(*e).ResolveOffset(s.Zone)
	_, kind, flaw := v.ToFractionalDateTime(values.AllowZeroParts | s.dateMode())
	switch {
	case v.IsNull():
	case column == disk.TypeTime:
		if _, kind, flaw = v.ToTime(); kind != values.Time || flaw != values.TimeOK {
			return
		}
	case kind == values.DateTime:
		column = disk.TypeDateTime
	case kind != values.Date || flaw != values.TimeOK:
		return
	}
	t, ctx := values.TemporalType(column, disk.FractionMax, v.IsNull()), Context{Session: s}
	if column != disk.TypeTime && flaw != values.TimeOK { // the warning must come at run time, where strict mode applies
		*e = &dateOfText{*e, t}
		return
	}
	*e = NewLiteral(ctx.ToTemporal(v, &t), t)
}
