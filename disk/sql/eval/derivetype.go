package eval

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// DeriveParameters converts the string parameters among the operands of arithmetic, or among the possible results of a
// function such as COALESCE, if the other operands are all numbers or all dates. Many drivers send every value as a
// string, and `amount - ?` must not be computed in floating point. A string that is no such value stays a string.
func DeriveParameters(s *Session, operands ...*Expression) {
	if !s.Personality.DerivesParameterTypes() || s.LiteralsAreParameters {
		return
	}
	numbers, dates := false, false
	for _, e := range operands {
		switch t := (*e).Type(); {
		case stringParameter(*e) != nil, t.Column == disk.TypeNull:
		case t.HasDate():
			dates = true
		case t.Class() == values.ClassString:
			return
		default:
			numbers = true
		}
	}
	for _, e := range operands {
		switch v := stringParameter(*e); {
		case v == nil || numbers == dates:
		case numbers:
			deriveNumber(s, e, v)
		default:
			deriveDate(s, e, v)
		}
	}
}

// stringParameter returns the value of a parameter that is a string, and nil for any other expression.
func stringParameter(e Expression) *values.Value {
	switch e := e.(type) {
	case *Parameter:
		if e.value != nil && e.value.Kind == values.String {
			return e.value
		}
	case *Literal:
		if e.IsParameter && e.Value.Kind == values.String {
			return &e.Value
		}
	}
	return nil
}

func deriveNumber(s *Session, e *Expression, v *values.Value) {
	t := NumberType(disk.TypeLongLong, IntDigits, 0, false)
	if p, ok := (*e).(*Parameter); ok {
		if _, whole := values.ParseCanonicalInteger(v); whole { // the plan cache tells such strings from others
			*e = &Parameter{Index: p.Index, typ: t, value: v, asInteger: true}
			return
		}
	}
	s.PlanTimeValues++
	d, end, cut := values.ParseDecimal(v.Bytes())
	if end == 0 || cut || !values.IsNumeric(v.Bytes()) || d.Scale > values.ScaleMax || int(d.IntDigits)+int(d.Scale) > values.PrecisionMax {
		return
	}
	if n, unsigned, lost := d.ToInteger(); d.Scale == 0 && !lost {
		t.Unsigned = unsigned
		*e = NewLiteral(values.OfInteger(n, unsigned), t)
		return
	}
	t.Column = disk.TypeDecimal
	t.SetPrecision(max(int(d.IntDigits), 1)+int(d.Scale), d.Scale)
	*e = NewLiteral(values.OfDecimal(&d), t)
}

func deriveDate(s *Session, e *Expression, v *values.Value) {
	s.PlanTimeValues++
	local := v.ResolveOffset(s.Zone)
	switch m, kind, flaw := local.ToFractionalDateTime(values.AllowZeroParts | s.dateMode()); {
	case flaw != values.TimeOK:
	case kind == values.Date:
		*e = NewLiteral(values.OfDate(&m), values.TemporalType(disk.TypeDate, 0, false))
	case kind == values.DateTime:
		*e = NewLiteral(values.OfFractional(kind, m, disk.FractionMax), values.TemporalType(disk.TypeDateTime, disk.FractionMax, false))
	}
}
